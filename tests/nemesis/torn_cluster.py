"""A cluster of real servers (cluster_nodes.py) to which anything may happen."""

import glob
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from support.nodes.cluster_nodes import SETTINGS, Cluster
from nemesis.networks import HubNetwork, NamespaceNetwork
from support.nodes.node import KVCTL, PATIENCE, Node, alive
from support.nodes.node_clock import detecting_silence

DATA_BYTES = 512 << 20  # of a node whose disk may run full
ROLES = ("tcp", "http")
# Damage is found at once.
SCRUB = "storage: {scrub_rate: 50MiB, scrub_interval: 1s}\n"


class TornCluster(Cluster):
    """With namespaces and small disks as root, else on loopback alone."""

    def __init__(self, test, count, has_namespaces=False,
                 settings=SETTINGS + SCRUB):
        self.has_namespaces = has_namespaces
        self.network = None
        self.doors = {}  # (place, role): address, while the node is up
        self.corrupted = set()  # places whose tables were
        super().__init__(test, count, settings)

    def make_network(self):
        if self.has_namespaces:
            return NamespaceNetwork(self.test, len(self.names))
        return HubNetwork(self.test, self.host, self.ports)

    def make(self, place, flags=()):
        if self.network is None:
            self.network = self.make_network()
        peers = ",".join("%s=%s" % (name, self.network.address(place, i))
                         for i, name in enumerate(self.names) if i != place)
        node = Node(self.test, self.settings, [
            "-node-id", self.names[place], "-peers", peers,
            "-replication-addr", self.network.listens_at(place), *flags],
            mounts={"data": DATA_BYTES} if self.has_namespaces else None)
        node.set_clock(0)
        self.test.enterContext(detecting_silence("member", node))
        return node

    def start(self):
        for place in range(len(self.nodes)):
            self.restart(place)
        for node in self.nodes:
            node.wait_for(lambda node=node: node.state() == "ready")
        self.wait_for_leader()
        return self

    def restart(self, place):
        """Starts a node; it may take part at once, or later."""
        node = self.nodes[place]
        log = os.path.join(node.folder, "stderr")
        if os.path.exists(log):
            node.check_exits()
            os.rename(log, "%s-%d" % (log, len(glob.glob(log + "*"))))
        with self.network.inside(place):
            node.start(wait=False)
        node.wait_for(lambda: node.state() is not None)
        for role in ROLES:
            self.doors[place, role] = node.address(role)

    def kill(self, place):
        for role in ROLES:
            self.doors.pop((place, role), None)
        self.nodes[place].kill()

    def wipe(self, place):
        """Empties the disk of a node that is down."""
        data = self.nodes[place].inside(self.nodes[place].data)
        for name in os.listdir(data):
            path = os.path.join(data, name)
            if os.path.isdir(path):
                shutil.rmtree(path)
            else:
                os.unlink(path)

    def change(self, place, *words):
        """Has kvctl cluster do it through this node, however often it takes."""
        node = self.nodes[place]
        deadline = time.monotonic() + 3 * PATIENCE
        while True:
            done = subprocess.run(
                [KVCTL, "cluster", *words, "--data-dir", node.data,
                 "--timeout", "10s"], capture_output=True, text=True,
                preexec_fn=node.prepare)
            if done.returncode == 0:
                return
            assert time.monotonic() < deadline, (words, done.stderr)
            time.sleep(0.1)

    def flush(self, place):
        """Whether what the node holds is in tables now. The replicator may be
        paused, so kvctl gets a directory in which the sink is storaged."""
        node = self.nodes[place]
        runtime = node.ask("status")["runtime_dir"]
        with tempfile.TemporaryDirectory(dir=node.folder) as folder:
            Path(folder, "runtime").write_text(folder + "\n")
            Path(folder, "sink-0.sock").symlink_to(runtime + "/storaged-0.sock")
            return subprocess.run(
                [KVCTL, "flush", "--data-dir", folder, "--timeout", "10s"],
                capture_output=True, preexec_fn=node.prepare).returncode == 0

    def replace(self, place):
        """Starts a wiped node, and makes it a member in its own place."""
        other = (place + 1) % len(self.nodes)
        self.change(other, "remove", self.names[place])
        self.restart(place)
        self.change(other, "add", self.names[place], "--voter")

    def door(self, place, role):
        """The address of a door of the node, OSError if it is down."""
        if (place, role) not in self.doors:
            raise ConnectionRefusedError("node%d is down" % (place + 1))
        return self.doors[place, role]

    def metric(self, node, name):
        with self.network.inside(self.nodes.index(node)):
            return super().metric(node, name)

    def end_clean(self):
        for place, node in enumerate(self.nodes):
            with self.network.inside(place):
                node.end_clean()

    @staticmethod
    def pause(pids):
        for pid in filter(alive, pids):
            os.kill(pid, signal.SIGSTOP)

    @staticmethod
    def resume(pids):
        for pid in filter(alive, pids):
            os.kill(pid, signal.SIGCONT)

    def logs(self):
        """What each node said, by its name, all its lives in their order."""
        texts = {}
        for name, node in zip(self.names, self.nodes):
            texts[name] = ""
            log = os.path.join(node.folder, "stderr")
            old = sorted(glob.glob(log + "-*"),
                         key=lambda path: int(path.rsplit("-", 1)[1]))
            for path in old + [log]:
                with open(path, errors="replace") as file:
                    texts[name] += file.read() + "--- the end of this life\n"
        return texts
