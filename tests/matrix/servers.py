"""The servers that the matrix compares, and its connections to them."""

import functools
import os
import re

from support.clients.resp_client import RespClient, encode
from support.nodes import handover
from support.nodes.cluster_nodes import Cluster
from support.nodes.kvctl import kvctl_text
from support.nodes.node import BUILD, PATIENCE, Node
from support.redis import redis_server, references
from support.redis.redis_replies import Connection
from support.values.typed_values import takes_large

# A reply on a large value can take long on an overloaded machine.
TIMEOUT = 6 * PATIENCE
MARK = b"$14\r\nend of replies\r\n"

# The same requests recur all the time.
encode_cached = functools.lru_cache(maxsize=8192)(encode)

# A busy machine must cause neither an election nor a timeout.
SETTINGS = """
scripts: {timeout: 20s}
tcp: {workers: %d}
"""
NODE_SETTINGS = "journal: {sync: never}\n"
COLD_DISK = os.path.join(BUILD, "tests/support/disk/cold_disk.so")


def redis_version(test):
    """The name of the reference, like "7.0". Skips the test if the matrix does
    not know how that version replies."""
    reason = redis_server.lacks(references.DEBIAN + references.NEWER)
    if reason is not None:
        test.skipTest(reason)
    return references.current()


class Client(Connection):
    """Returns replies as the bytes that they came in."""

    def __init__(self, address, protocol=2):
        super().__init__(address)
        self.socket.settimeout(TIMEOUT)
        if protocol == 3:
            self.send([("HELLO", 3)])

    def send(self, requests):
        return self.ask(b"".join(map(encode_cached, requests)), len(requests))

    def send_raw(self, requests):
        """Returns the replies in one piece, which is much faster than parsing
        them."""
        self.socket.sendall(b"".join(map(
            encode_cached, [*requests, ("ECHO", "end of replies")])))
        return self.read_until(MARK)[:-len(MARK)]

    def prepare(self, requests):
        """Like send_raw(), for requests that must succeed."""
        replies = self.send_raw(requests)
        error = re.search(rb"\r\n-[A-Z]{3,} .*", b"\r\n" + replies)
        assert error is None, error[0]
        return replies

    def read_until(self, end):
        """All bytes up to `end`, which must be the last that the server
        sends."""
        data = bytearray()
        while not data.endswith(end):
            received = self.input.read1()
            if not received:
                raise ConnectionResetError("closed by the server")
            data += received
        return bytes(data)


def worker_addresses(node, count):
    """Each worker of the Redis port also has a socket of its own."""
    folder = node.ask("status")["runtime_dir"]
    return [os.path.join(folder, "tcp-%d.sock" % worker)
            for worker in range(count)]


class Deployment:
    """A running kvstore. `addresses` has one for each worker of the node that
    the clients use."""

    def __init__(self, test, name):
        workers = 4 if name == "workers" else 1
        self.cluster = None
        self.name = name
        redis_server.match_number_format()
        if name == "follower":
            self.cluster = Cluster(
                test, 2, SETTINGS % workers).start()
            self.nodes = self.cluster.nodes
            leader = self.cluster.wait_for_leader()
            self.node = next(node for node in self.nodes if node is not leader)
        else:
            self.node = Node(test, SETTINGS % workers + NODE_SETTINGS)
            self.nodes = [self.node.start(env=self.disk_variables())]
        self.addresses = [self.node.address("tcp")]
        if workers > 1:
            self.addresses = worker_addresses(self.node, workers)
        client = RespClient(self.addresses[0], PATIENCE)
        self.node.wait_for(lambda: takes_large(client))
        client.close()
        self.pids = self.worker_pids()

    def disk_variables(self):
        """On the simulated disk, a new table is not in memory."""
        if self.name != "cold":
            return {}
        disk = os.path.join(self.node.folder, "disk")
        with open(disk, "wb") as file:
            file.write(bytes(8))
        return {"LD_PRELOAD": COLD_DISK, "COLD_DISK": disk}

    def after_setup(self):
        if self.name == "cold":
            kvctl_text(self.node, "flush")

    def hand_over(self):
        """The next request of each connection goes to a new process."""
        assert not self.has_lost_a_worker(), "a worker has exited"
        handover.restart(self.node, "tcp-0")
        self.pids = self.worker_pids()

    def worker_pids(self):
        return [pid for node in self.nodes for pid in node.pids()]

    def has_lost_a_worker(self):
        """A cheap check, which can notice the loss late."""
        return not all(os.path.exists("/proc/%d" % pid) for pid in self.pids)

    def logs(self):
        return "\n".join(node.log()[-3000:] for node in self.nodes)

    def end(self):
        """Fails if a worker has restarted."""
        assert self.worker_pids() == self.pids, \
            "a worker has restarted:\n" + self.logs()
        for node in self.nodes:
            node.end_clean()


def start_redis(test):
    # Redis notices the timeout of a blocked client only `hz` times a second.
    return redis_server.RedisServer(test, "--hz", "100")
