"""The verbs that change a deployment of shards."""

import contextlib
import json
import shutil
import socket
import threading
from typing import Any

from support.clients.resp_client import RespError
from support.nodes.deployment import PORT_FLAGS, Deployment, key_slot
from support.nodes.kvctl import kvctl
from support.nodes.node import PATIENCE
from support.options.command import Command
from support.options.evidence import Differs, Later
from support.options.fixture import Fixture
from support.options.modes import NODE, Mode
from support.polling import poll_until


class Stores(Fixture):
    """Two empty stores. {first} and {second} are their addresses."""

    addressed = 1
    lacks_http: int | None = None  # the number of a store without that port

    def start(self) -> None:
        deployment = Deployment(self.test, 2)
        if self.lacks_http is not None:
            flags = deployment.shard(self.lacks_http).nodes[0].flags
            flags[flags.index(PORT_FLAGS["http"]) + 1] = "off"
        self.use(deployment.start(init=False))

    def use(self, deployment: Deployment) -> None:
        self.deployment = deployment
        self.first, self.second = deployment.shards
        self.address(deployment.shard(self.addressed).nodes[0])
        self.values.update(first=self.first.endpoint(),
                           second=self.second.endpoint())

    def fill(self) -> None:
        """The keys are in the first slots, so bytes and slots differ."""
        keys = (key for key in self.first.keys(400) if key_slot(key) < 4000)
        list(self.first.client().pipeline(
            ("SET", key, "v" * 5000) for key in keys))

    def observe(self) -> Any:
        found = []
        for shard in self.deployment.shards:
            if not shard.running():
                continue
            status = json.loads(kvctl(
                "shard", "status", "-o", "json", "--endpoint",
                shard.endpoint()).stdout or "{}")
            found.append((
                [(row["shard"], row["state"], row["slot_count"])
                 for row in status.get("shards", [])],
                sum(move["stage"] not in ("cancelling", "purging")
                    for move in status.get("moves", []))))
        return found


class Single(Stores):
    """The first store is the only shard."""

    def start(self) -> None:
        super().start()
        self.kvctl("shard init" + NODE)


class CrossingSlots(Single):
    """A client keeps sending a command across slots."""

    def start(self) -> None:
        super().start()
        client, done = self.first.client(), threading.Event()

        def read() -> None:
            while not done.wait(0.02):
                with contextlib.suppress(RespError):
                    client.call("MGET", "a", "b")

        client.call("MGET", "a", "b")
        reader = threading.Thread(target=read)
        reader.start()
        self.test.addCleanup(reader.join)
        self.test.addCleanup(done.set)


class Grown(Single):
    """Shard 2 has no slots yet."""

    def start(self) -> None:
        super().start()
        self.fill()
        list(self.first.client().pipeline(
            ("SET", key, "v" * 1000) for key in self.second.keys(50)))
        self.kvctl("shard add {second}" + NODE)


class GrownWithoutPort(Grown):
    lacks_http = 2


class Moving(Grown):
    def start(self) -> None:
        super().start()
        with self.spawn(Command.parse(
                "shard move 0-3999 --to 2 --rate 200" + NODE)) as run:
            poll_until(lambda: self.observe()[0][1] > 0, PATIENCE, run.errors)


class Even(Stores):
    def start(self) -> None:
        super().start()
        self.deployment.init()
        for shard in self.deployment.shards:
            list(shard.client().pipeline(
                ("SET", key, "v" * 5000) for key in shard.keys(100)))


class EvenWithoutPort(Even):
    lacks_http = 1


class DifferentUsers(Even):
    def start(self) -> None:
        super().start()
        self.clients = self.first.client(), self.second.client()
        self.clients[1].call("ACL", "SETUSER", "shop")

    def observe(self) -> Any:
        return [client.call("ACL", "USERS") for client in self.clients]


class Restored(Even):
    """The originals are stopped, and both shards run on a backup."""

    restored = 1, 2

    def start(self) -> None:
        super().start()
        self.kvctl("shard backup backups" + NODE)
        self.kvctl("shard restore backups restored")
        self.old_address = self.second.address()
        for number in self.restored:
            shard = self.deployment.shard(number)
            node, = shard.nodes
            node.kill()
            node.data = "%s/restored/shard-%d" % (self.folder, number)
            shard.assign_ports(node)
            node.start()
        self.use(self.deployment)


class SecondRestored(Restored):
    addressed = 2
    restored = 2,


class FirstLost(SecondRestored):
    def start(self) -> None:
        super().start()
        self.first.kill()


class SecondLost(Restored):
    restored = 1,

    def start(self) -> None:
        super().start()
        self.second.kill()


class Unowned(SecondLost):
    """The slots of the lost shard have no owner."""

    def start(self) -> None:
        super().start()
        self.deployment.kvctl("shard", "clone", "--without", "2", "--yes")


class SecondEmptied(Even):
    addressed = 2

    def start(self) -> None:
        super().start()
        self.second.kill()
        shutil.rmtree(self.second.nodes[0].data)
        self.second.start()


class AddressReused(Restored):
    """Another program listens at the old address of shard 2."""

    meets_silence = True

    def start(self) -> None:
        super().start()
        self.test.enterContext(socket.create_server(self.old_address))
        self.values["reused"] = "%s:%d" % self.old_address


class SecondAddressReused(AddressReused):
    addressed = 2
    restored = 2,


SLOW = Later("--rate 1KB")


def leave_out(verb: str) -> list[Differs]:
    return [Differs(sample, beside=beside, words=verb, fixture=SecondLost)
            for sample, beside in (("--without 2", "--yes"),
                                   ("--yes", "--without 2"))]


MODES = [
    Mode("shard init" + NODE, Stores),
    Mode("shard init {second}" + NODE, Stores),
    Mode("shard add {second}" + NODE, Single,
         Differs("--force", fixture=CrossingSlots)),
    Mode("shard move 0-3999 --to 2" + NODE, Grown, SLOW,
         Differs("--to 2", instead="--to 1"),
         Differs("--force", fixture=GrownWithoutPort)),
    Mode("shard balance --apply" + NODE, Grown, SLOW,
         Differs("--by bytes", beside="--dry-run"),
         Differs("--force", fixture=GrownWithoutPort)),
    Mode("shard remove 2" + NODE, Even, SLOW,
         Differs("--force", fixture=EvenWithoutPort)),
    Mode("shard cancel" + NODE, Moving, "--from 2"),
    Mode("shard status" + NODE, Even),
    Mode("shard sync" + NODE, DifferentUsers, "--from 2"),
    Mode("shard rejoin" + NODE, SecondRestored, "--without 2",
         Differs("--all", words="shard rejoin {second}", fixture=Restored),
         Differs("--claim", fixture=Unowned),
         Differs("--empty 2", beside="--yes", words="shard rejoin {first}",
                 fixture=SecondEmptied),
         Differs("--yes", beside="--empty 2", words="shard rejoin {first}",
                 fixture=SecondEmptied),
         Differs("--lost 1", fixture=FirstLost),
         Differs("--reused {reused}", fixture=SecondAddressReused)),
    Mode("shard rejoin {second} --all" + NODE, Restored, "--empty 2",
         "--lost 2", *leave_out("shard rejoin"),
         Differs("--reused {reused}", fixture=AddressReused)),
    Mode("shard clone {second}" + NODE, Restored, *leave_out("shard clone")),
]
