"""The programs of earlier releases, and clusters that mix releases."""

import functools
import os
import shutil
import subprocess
import unittest
from contextlib import closing

from support.nodes.cluster_nodes import SETTINGS, Cluster
from support.nodes.node import KVCTL, PATIENCE
from support.clients.resp_client import RespClient, RespError

HERE = os.path.dirname(os.path.abspath(__file__))
RELEASES = ("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0")
PREVIOUS = RELEASES[-1]
# A leader keeps an eighth of its disk in the log for a member that is down.
DISK_BYTES = 256 << 20
SMALL_DISK = {"data": DISK_BYTES}
# The refusal in the words of this release, and of 0.3.0.
NOT_REPORTED = "has not reported its release yet|has not been heard yet"


@functools.cache
def released(release):
    """The directory with the programs of a release, which are built once."""
    return subprocess.run(
        [os.path.join(HERE, "../support/nodes/released.sh"), release],
        text=True, stdout=subprocess.PIPE, check=True).stdout.strip()


def released_or_skip(release):
    try:
        return released(release)
    except subprocess.CalledProcessError as error:
        if error.returncode != os.EX_UNAVAILABLE:
            raise
        raise unittest.SkipTest("this checkout lacks release " + release)


def install(node, programs):
    """As `make install` does: other files in the same place."""
    directory = os.path.join(node.folder, "bin")
    os.makedirs(directory, exist_ok=True)
    for name in os.listdir(programs):
        path = os.path.join(directory, name)
        shutil.copy(os.path.join(programs, name), path + ".new")
        os.rename(path + ".new", path)
    node.programs = directory


def kvctl(node, *words, program=KVCTL):
    """Runs a verb on the node's data directory, also inside its mounts."""
    where = [node.data] if words[0] == "db" else ["--data-dir", node.data]
    return subprocess.run(
        [program, *words, *where], text=True, capture_output=True,
        preexec_fn=node.prepare, timeout=9 * PATIENCE)


class MixedNodes(Cluster):
    """A cluster whose members compare digests of their stores all the time."""

    def __init__(self, test, settings="", audit_rate="8MiB",
                 write_timeout="5s", **options):
        super().__init__(test, settings=SETTINGS.replace(
            "{", "{audit_interval: 200ms, audit_rate: %s, write_timeout: %s, "
            % (audit_rate, write_timeout)) + settings, **options)

    def make_another(self, programs):
        """A further node, which is neither started nor a member yet."""
        self.names.append("node%d" % (len(self.names) + 1))
        self.ports.append(self.ports[-1] + 1)
        self.nodes.append(self.make(len(self.nodes)))
        self.nodes[-1].programs = programs
        return self.nodes[-1]

    def replace(self, node, programs):
        node.end()
        node.programs = programs
        node.start()
        self.wait_for_leader()

    def lead(self, name):
        """Makes a node the leader, whichever release it runs."""
        node = self.nodes[self.names.index(name)]

        def leads():
            kvctl(self.running()[0], "cluster", "transfer", name)
            return self.leader() is node
        node.wait_for(leads)

    def wait_for_all_types(self):
        """A new cluster refuses collections until each member has reported
        that it can apply them."""
        def accepts(node):
            with closing(RespClient(node.address("tcp"), PATIENCE)) as client:
                try:
                    return client.call("ZADD", "probe", 1, "a") is not None
                except RespError as error:
                    self.test.assertRegex(str(error), NOT_REPORTED)
                    return False

        for node in self.running():
            node.wait_for(lambda node=node: accepts(node))

    def outrun_log(self):
        """Writes more than the log keeps on a SMALL_DISK."""
        value = os.urandom(128 << 10)
        with closing(RespClient(self.wait_for_leader().address("tcp"),
                                PATIENCE)) as client:
            for _ in range(DISK_BYTES // 5 // len(value)):
                client.call("SET", "filler", value)

    def catch_up_by_snapshot(self, stopped):
        """Starts a member after the log has dropped the entries it lacks."""
        self.outrun_log()
        stopped.start(wait=False)
        stopped.wait_for(lambda: "event=copy_taken" in stopped.log() and
                         stopped.state() == "ready", 3 * PATIENCE)
        self.wait_until_equal()

    def check_digests(self):
        """Waits for more comparisons, and asserts that no stores differ."""
        def total(name):
            return sum(self.metric(node, "kvstore_replication_" + name)
                       for node in self.running())

        before = total("audit_rounds_total")
        self.running()[0].wait_for(
            lambda: total("audit_rounds_total") >= before + 3, 3 * PATIENCE)
        self.test.assertEqual(total("digest_mismatches_total"), 0)
        self.test.assertEqual(total("differing_nodes"), 0)
