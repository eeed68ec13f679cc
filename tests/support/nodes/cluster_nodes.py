"""Several nodes of one cluster on loopback, each a real server (node.py).

Each cluster has an address of its own in 127.0.0.0/8, by which its nodes reach
each other on the ports that their settings name: so clusters of several tests
do not meet, and no other connection ever has such a port.
"""

import json
import random
import subprocess
import time

from support.nodes.metrics import metric
from support.nodes.node import KVCTL, PATIENCE, PROGRAMS, SLOWNESS, Node
from support.nodes.node_clock import detecting_silence
from support.nodes.store_status import store_status
from support.polling import is_overdue

REPLICATION_PORT = 10000
# Elections are for slow builds, and for machines that have much else to do.
SETTINGS = """
cluster: {election_timeout: %dms, heartbeat: %dms}
""" % (500 * SLOWNESS, 50 * SLOWNESS)


def has_floor(node):
    """Returns true if the store reports the floor of its node's release."""
    status = store_status(node.runtime_path("sink-0.sock"), PATIENCE) or {}
    floor = 4 if status.get("apply_version_max", 0) > 4 else 2
    return (status.get("apply_version", 1) >= floor and
            status["entry_checksums"])


class Cluster:
    """`count` nodes, "node1" and so on; none is started yet.

    Each has `mounts` of its own, as node.Node has.
    """

    def __init__(self, test, count=3, settings=SETTINGS, flags=(),
                 first_port=REPLICATION_PORT + 1, mounts=None):
        self.test = test
        self.mounts = mounts
        self.settings = settings
        self.host = "127.%d.%d.%d" % tuple(
            random.SystemRandom().randrange(1, 255) for _ in range(3))
        self.names = ["node%d" % (i + 1) for i in range(count)]
        self.ports = [first_port + i for i in range(count)]
        self.nodes = [self.make(i, flags) for i in range(count)]

    def address(self, place):
        """Where peers reach the node, "host:port"."""
        return "%s:%d" % (self.host, self.ports[place])

    def make(self, place, flags=()):
        """The node at this place, with the others as its peers."""
        peers = ",".join("%s=%s" % (name, self.address(i))
                         for i, name in enumerate(self.names) if i != place)
        return Node(self.test, self.settings, [
            "-node-id", self.names[place],
            "-replication-addr", self.address(place),
            *(["-peers", peers] if peers else []), *flags],
            mounts=self.mounts)

    def start(self):
        """Starts all, and returns when they take writes."""
        for node in self.nodes:
            node.start(wait=False)
        for node in self.nodes:
            node.wait_for(lambda node=node: node.state() == "ready")
        self.wait_until_started()
        return self

    def wait_until_started(self) -> None:
        self.wait_for_leader()
        # With an older member, a cluster may never get the floor.
        if all(node.programs == PROGRAMS for node in self.nodes):
            self.wait_for_floor()

    def wait_for_floor(self) -> None:
        """A new cluster first writes its format, which needs the leader's
        store. A test that injects a fault earlier would race with that."""
        for node in self.nodes:
            node.wait_for(lambda node=node: has_floor(node))

    def running(self):
        return [node for node in self.nodes
                if node.process is not None and node.process.poll() is None]

    def leads(self, node):
        try:
            return self.metric(node, 'kvstore_replication_role'
                                     '{role="leader"}') == 1
        except (OSError, KeyError):  # it has only just been started
            return False

    def leader(self):
        """The node that says that it leads; None if none does, or several."""
        leaders = [node for node in self.running() if self.leads(node)]
        return leaders[0] if len(leaders) == 1 else None

    def detecting_silence(self):
        """Returns a context in which a silent member counts as down, and a
        silent leader is replaced."""
        return detecting_silence("member", *self.nodes)

    def wait_for_leader(self, other_than=None, patience=PATIENCE):
        started = time.monotonic()
        while True:
            leader = self.leader()
            if leader is not None and leader is not other_than:
                return leader
            assert not is_overdue(started, patience), (
                "nobody leads:\n" + "\n".join(
                    node.log()[-4000:] for node in self.running()))
            # Each check scrapes every node, and an election takes a second.
            time.sleep(0.1)

    # A subclass may have to enter the node's network first.
    metric = staticmethod(metric)

    def status(self, node: Node) -> dict:
        """Returns the current `kvctl cluster status`: that of the leader, if
        the node reaches one. Returns {} if the node does not reply."""
        done = subprocess.run(
            [KVCTL, "cluster", "status", "-o", "json", "--data-dir", node.data],
            capture_output=True, preexec_fn=node.prepare, timeout=4 * PATIENCE)
        return json.loads(done.stdout or "{}")

    def wait_until_all_up(self) -> None:
        """Returns when each running node has a leader that reaches them all."""
        names = {self.names[self.nodes.index(node)] for node in self.running()}

        def reaches_all(node: Node) -> bool:
            status = self.status(node)
            return status.get("role") == "leader" and names <= {
                member["name"] for member in status["members"] if member["up"]}

        for node in self.running():
            node.wait_for(lambda node=node: reaches_all(node))

    def commit_index(self, node: Node) -> int:
        """Asks the node, because the metric may be older than the last write.
        A new leader first has to commit the entries of its predecessor."""
        first = status = self.status(node)

        def is_known() -> bool:
            nonlocal status
            voters = sum(member["up"] and member["role"] == "voter"
                         for member in status.get("members", []))
            if (status.get("role") != "leader" or
                    status["term"] != first["term"] or
                    voters < status["quorum_size"] or
                    status["commit_index"] >= first["last_index"]):
                return True
            status = self.status(node)
            return False

        node.wait_for(is_known)
        return status.get("commit_index", 0)

    def wait_until_equal(self, patience=PATIENCE):
        """Returns when all that run have applied all that is committed."""
        leader = self.leader()
        wanted = max(map(self.commit_index,
                         [leader] if leader else self.running()))
        deadline = time.monotonic() + patience
        while any((self.metric(node, "kvstore_replication_applied_index") or 0)
                  < wanted for node in self.running()):
            assert time.monotonic() < deadline, "a node stays behind"
            time.sleep(0.02)

    def end_clean(self):
        """Ends all in order, and asserts that they leave nothing behind."""
        for node in self.running():
            node.end_clean()
