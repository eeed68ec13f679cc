"""The verbs on a node, on a cluster, and on a stopped node's directory."""

import json
import os
import pathlib
import shutil
from typing import Any

from support.disk.disk_damage import flip_byte, largest_table
from support.nodes.cluster_nodes import Cluster
from support.nodes.deployment import WORKERS
from support.nodes.handover import install_other_build, make_upgradable
from support.nodes.kvctl import kvctl
from support.nodes.node import Node
from support.nodes.sync_points import SyncPoints
from support.options.connection import CLOSED_PORT, CONNECTION, Sends
from support.options.data_modes import SCHEMA, Keys, connect, fill
from support.options.evidence import Differs, PrintsJson, Sooner
from support.options.fixture import Fixture
from support.options.modes import LOCAL, NODE, Mode
from support.search.case import kill_worker


class Running(Keys):
    def reset(self) -> None:
        shutil.rmtree(self.folder + "/copy", True)
        super().reset()


class Reconfigured(Fixture):
    """Its configuration file has a change that it has not applied."""

    def start(self) -> None:
        self.node = Node(self.test).start(env=WORKERS)
        self.address(self.node)
        with open(self.node.config, "w") as config:
            config.write("limits: {value_size: 2KiB}\n")

    def observe(self) -> Any:
        return self.node.ask("reload dry")["changed"]


class Members(Fixture):
    """node1 leads a cluster of three."""

    size = 3

    def start(self) -> None:
        self.cluster = Cluster(self.test, self.size)
        for node in self.cluster.nodes:
            node.variables.update(WORKERS)
            self.configure(node)
        self.first = self.cluster.start().nodes[0]
        self.address(self.first)
        self.reset()

    def configure(self, node: Node) -> None:
        pass

    def reset(self) -> None:
        self.cluster.wait_until_all_up()
        self.kvctl("cluster transfer node1" + LOCAL)
        self.lives = self.read_lives()

    def status(self) -> dict:
        return self.cluster.status(self.first)

    def read_lives(self) -> list[int]:
        return [node.worker("replicator-0")["pid"]
                for node in self.cluster.nodes]

    def observe(self) -> Any:
        status = self.status()
        return status["leader"], self.read_lives() == self.lives, [
            (member["name"], member["role"]) for member in status["members"]]


class Alone(Members):
    size = 1


class Joining(Members):
    """node4 waits to be added."""

    def start(self) -> None:
        self.new: Node | None = None
        super().start()

    def reset(self) -> None:
        if self.new is None:
            self.cluster.names.append("node4")
            self.cluster.ports.append(self.cluster.ports[-1] + 1)
        else:
            self.new.kill()
            kvctl(self.first, "cluster", "remove", "node4")
        self.new = self.cluster.make(3).start(env=WORKERS)
        self.admit()
        self.kvctl("cluster transfer node1" + LOCAL)
        self.lives = self.read_lives()

    def admit(self) -> None:
        pass


class Standby(Joining):
    def admit(self) -> None:
        self.kvctl("cluster add node4" + LOCAL)
        self.first.wait_for(lambda: all(
            member["up"] and member["match_index"] > 0
            for member in self.status()["members"]))


class Installed(Alone):
    """Other programs are installed."""

    def configure(self, node: Node) -> None:
        self.points = SyncPoints(make_upgradable(node))

    def reset(self) -> None:
        super().reset()
        install_other_build(self.first)


class StuckIndex(Installed):
    """The index can no longer be rebuilt."""

    def start(self) -> None:
        super().start()
        client = connect(self, self.first.address("tcp"))
        fill(client)
        client.call("FT.CREATE", "shop", *SCHEMA.split())
        client.call("FT.SEARCH", "shop", "*")
        self.test.enterContext(self.points.skipped("index_add"))
        kill_worker(self.first, "indexer")
        self.first.wait_for(self.first.is_settled)
        self.lives = self.read_lives()


class Founder(Fixture):
    """A node with data, which is ready to become a cluster."""

    def start(self) -> None:
        self.node = Node(self.test, flags=["-node-id", "node1"])
        self.node.start(env=WORKERS)
        fill(connect(self, self.node.address("tcp")))
        self.node.end()
        self.node.start("-replication-addr", Cluster(self.test, 1).address(0),
                        env=WORKERS)
        self.address(self.node)

    def observe(self) -> Any:
        return kvctl(self.node, "cluster", "status").returncode


class Stopped(Fixture):
    """`stopped` is a data directory with a table and a journal."""

    def start(self) -> None:
        self.node = self.start_node()
        client = connect(self, self.node.address("tcp"))
        fill(client)
        client.call("SET", "large", os.urandom(20000))
        self.address(self.node)
        self.kvctl("flush" + LOCAL)
        client.call("DEL", "a1", "large")
        self.values["batch"] = str(json.loads(
            self.kvctl("put kept v -o json" + NODE))["sequence"] + 1)
        client.call("SET", "last", "v")
        self.stop_node()
        self.reset()

    def start_node(self) -> Node:
        return Node(self.test).start(env=WORKERS)

    def stop_node(self) -> None:
        self.node.kill()

    def reset(self) -> None:
        for name in os.listdir(self.folder):
            shutil.rmtree(os.path.join(self.folder, name))
        shutil.copytree(self.node.data, self.folder + "/stopped")


class Damaged(Stopped):
    def stop_node(self) -> None:
        self.node.end()
        flip_byte(largest_table(self.node.data))


class Survivor(Stopped):
    def start_node(self) -> Node:
        return Cluster(self.test, 1).start().nodes[0]


class Outvoted(Stopped):
    """The other two voters are running."""

    def start_node(self) -> Node:
        return Cluster(self.test).start().nodes[0]


class Switched(Members):
    def reset(self) -> None:
        self.cluster.wait_until_all_up()
        self.first.wait_for(lambda: kvctl(
            self.first, "cluster", "promote", "node3").returncode == 0)
        super().reset()


class Reported(Running):
    def reset(self) -> None:
        pathlib.Path(self.folder, "bundle.json").unlink(missing_ok=True)
        super().reset()

    def observe(self) -> Any:
        return os.path.exists(self.folder + "/bundle.json")


# kvctl config makes no connection, and prints the settings instead.
SHOWN = [Differs(item.sample.replace("{", "").replace("}", ""))
         for item in CONNECTION if isinstance(item, Sends)]
LOSSES = PrintsJson("--output json", beside="--skip {batch}")

MODES = [
    Mode("help", Fixture),
    Mode("completion bash", Fixture),
    Mode("config", Fixture, *SHOWN, "--endpoint " + CLOSED_PORT,
         Differs("--data-dir missing", fails="missing")),
    *(Mode(verb + place, Running)
      for verb in ("status", "index list", "worker list")
      for place in (LOCAL, NODE)),
    *(Mode("doctor" + place, Reported, "--bundle bundle.json")
      for place in (LOCAL, NODE)),
    Mode("reload" + LOCAL, Reconfigured),
    Mode("worker restart http-0" + LOCAL, Running),
    Mode("flush" + LOCAL, Running),
    Mode("compact" + LOCAL, Running),
    Mode("upgrade-format" + LOCAL, Running),
    Mode("checkpoint copy" + LOCAL, Running),

    Mode("cluster status" + LOCAL, Members),
    Mode("cluster status" + NODE, Members),
    Mode("cluster transfer node2" + LOCAL, Members),
    Mode("cluster drain" + LOCAL, Members),
    Mode("cluster found" + LOCAL, Founder),
    Mode("cluster add node4" + LOCAL, Joining),
    Mode("cluster promote node4" + LOCAL, Standby),
    Mode("cluster remove node4" + LOCAL, Standby),
    Mode("cluster restart" + LOCAL, Alone),
    Mode("cluster upgrade" + LOCAL, Installed,
         Sooner("--force", beside="--timeout 1h", fixture=StuckIndex)),
    Mode("cluster switch node1 node2" + LOCAL, Switched),
    Mode("cluster recover stopped", Survivor,
         Differs("--force", beside="--apply", fixture=Outvoted)),

    Mode("db check stopped", Stopped),
    *(Mode("db dump stopped" + raw, Stopped, "--db 1", "--prefix a",
           "--start b", "--end b", "--limit 1") for raw in ("", " --raw")),
    Mode("db repair stopped", Damaged),
    Mode("db salvage stopped", Stopped, LOSSES,
         Differs("--skip {batch}", fails="nothing was written")),
    Mode("db salvage stopped copy", Stopped, LOSSES, "--skip {batch}"),
]
