"""The servers that the frameworks run on, and their faults: a node, a cluster,
or Redis. Clients reach them through a forwarder."""

import os
import random
import signal
import time

from support.nodes.cluster_nodes import Cluster
from forwarder import Forwarder
from support.nodes.node import PATIENCE, Node
from support.redis.redis_server import RedisServer
from support.clients.resp_client import RespClient

# Those that end no connection when they are killed: they are back before a
# client's patience ends.
QUIET = ("storaged", "http", "indexer", "exporter")


class Servers:
    """What both have: the faults, in order, with their times."""

    def __init__(self):
        self.faults = []

    def note(self, fault):
        self.faults.append("%s %s" % (time.strftime("%H:%M:%S"), fault))


class OurNodes(Servers):
    """One node, or several as a cluster."""

    def __init__(self, test, count):
        super().__init__()
        if count == 1:
            self.cluster = None
            self.nodes = [Node(test).start()]
        else:
            self.cluster = Cluster(test, count).start()
            self.nodes = self.cluster.nodes
        self.flags = {}
        for node in self.nodes:
            self.flags[node] = [
                word for listener in node.ask("status")["listeners"]
                for word in (listener["flag"], listener["address"])]
        self.addresses = [node.address("tcp") for node in self.nodes]
        self.forwarder = Forwarder(test, self.addresses)
        self.address = self.forwarder.address

    def suffer(self, fault):
        """Returns whether connections ended."""
        return {"processes": self.kill_process,
                "nodes": self.kill_node}[fault]()

    def kill_process(self):
        node = random.choice(self.nodes)
        worker = random.choice(node.ask("worker list")["workers"])
        os.kill(worker["pid"], signal.SIGKILL)
        self.note("killed %s" % worker["name"])
        return worker["role"] not in QUIET

    def kill_node(self):
        """The leader, as often as not; it is back a second later."""
        down = random.choice(self.nodes)
        if self.cluster and random.random() < 0.5:
            down = self.cluster.leader() or down
        down.kill()
        time.sleep(1)
        down.start(*self.flags[down])
        self.note("killed node %d" % (self.nodes.index(down) + 1))
        return True

    def end(self):
        for node in self.nodes:
            node.end_clean()


class Redis(Servers):
    """A redis-server and its replica, which follows it when it is killed: with
    what had reached it by then, over a network that takes `lag_s`."""

    def __init__(self, test, lag_s):
        super().__init__()
        self.test = test
        self.lag_s = lag_s
        self.master = RedisServer(test)
        self.addresses = [self.master.address]
        self.forwarder = Forwarder(test, self.addresses)
        self.address = self.forwarder.address
        self.replica = None

    def suffer(self, fault):
        assert fault == "failover", fault
        self.add_replica()
        # So that the kill strikes when it has caught up.
        time.sleep(random.random())
        return self.fail_over()

    def add_replica(self):
        network = Forwarder(self.test, [self.master.address], self.lag_s)
        self.replica = RedisServer(self.test, "--replicaof",
                                   *network.address.split(":"))
        client = RespClient(self.replica.address)
        deadline = time.monotonic() + 10 * PATIENCE  # it copies all jobs
        while b"master_link_status:up" not in client.call("INFO"):
            assert time.monotonic() < deadline, "the replica does not follow"
            time.sleep(0.01)
        client.close()

    def fail_over(self):
        self.master.process.kill()
        self.master = self.replica
        client = RespClient(self.master.address)
        client.call("REPLICAOF", "NO", "ONE")
        client.close()
        self.forwarder.move([self.master.address])
        self.note("failed over")
        return True

    def end(self):
        pass
