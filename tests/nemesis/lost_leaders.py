#!/usr/bin/python3
"""Leaders are lost while a follower lags; another node must take over soon.

    DEATHS=200 SEED=1 lost_leaders.py

A follower is cut off from the leader and misses 1 to 1,000 entries. Then the
leader is lost and the follower is reconnected; the other nodes have the entries
that it lacks. Clusters of three and of five nodes lose their leaders in turn by
a kill, by a cut link, by a pause, and by a kill while every link loses 3 % of
its packets. The test measures the time until a write that began after the loss
is acknowledged by another node. The exit code is 0 if none took more than
LIMIT_S.
"""

import collections
import os
import random
import statistics
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from nemesis.faults import hold_between
from support.nodes.node import PATIENCE
from support.clients.resp_client import RespClient, RespError
from nemesis.torn_cluster import TornCluster

LIMIT_S = 2
LOSS_PERCENT = 3
WRITERS = 8
WAYS = ("kill", "cut", "pause", "loss")


class LostLeaders:
    def __init__(self, test, nodes, seed):
        self.random = random.Random(seed)
        self.cluster = TornCluster(test, nodes, has_namespaces=True)
        self.places = range(nodes)

    def connect(self, place):
        with self.cluster.network.inside(place):
            return RespClient(self.cluster.door(place, "tcp"), PATIENCE)

    def write(self, place, count):
        """Makes `count` writes through several clients of a node."""
        def work(share):
            client = self.connect(place)
            for _ in range(share):
                client.call("SET", "w", "1")
            client.close()
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(work, [len(range(i, count, WRITERS))
                                 for i in range(WRITERS)]))

    def lose(self, place, way):
        """The leader goes; what is returned brings it back."""
        if way == "cut":
            return hold_between(self.cluster, [place], self.places)
        if way == "pause":
            node = self.cluster.nodes[place]
            pids = [node.process.pid] + [pid for pid in node.pids() if pid]
            self.cluster.pause(pids)
            return lambda: self.cluster.resume(pids)
        self.cluster.kill(place)
        return lambda: self.cluster.restart(place)

    def next_write(self, places, begin):
        """How long it takes until one of these nodes takes a write."""
        took = []

        def work(place):
            while not took and time.monotonic() < begin + PATIENCE:
                try:
                    client = self.connect(place)
                    client.call("SET", "w", "2")
                    took.append(time.monotonic() - begin)
                    client.close()
                except (OSError, RespError):
                    time.sleep(0.01)
        with ThreadPoolExecutor(len(places)) as pool:
            list(pool.map(work, places))
        return min(took, default=PATIENCE)

    def play(self, way):
        """One death: by how much a follower was behind, and the time."""
        cluster, network = self.cluster, self.cluster.network
        leader = cluster.nodes.index(cluster.wait_for_leader())
        others = [place for place in self.places if place != leader]
        behind = self.random.choice(others)
        count = round(10 ** self.random.uniform(0, 3))
        hold_between(cluster, [leader], [behind])
        self.write(leader, count)
        network.heal()
        if way == "loss":
            for speaker, hearer in network.pairs():
                network.lose(speaker, hearer, LOSS_PERCENT)
        begin = time.monotonic()
        bring_back = self.lose(leader, way)
        took = self.next_write(others, begin)
        bring_back()
        network.heal()
        cluster.wait_for_leader()
        cluster.wait_until_equal()
        return count, took


def main():
    seed = int(os.environ.get("SEED") or random.getrandbits(31))
    deaths = int(os.environ.get("DEATHS") or 200)
    print("seed %d" % seed, flush=True)
    times = collections.defaultdict(list)

    class Lost(unittest.TestCase):
        def test_leaders(self):
            for nodes in (3, 5):
                lost = LostLeaders(self, nodes, seed + nodes)
                lost.cluster.start()
                for death in range(deaths // 2):
                    way = WAYS[death % len(WAYS)]
                    count, took = lost.play(way)
                    times[nodes, way].append(took)
                    if took > LIMIT_S:
                        print("%d nodes, %s, %d writes behind: %.1f s" % (
                            nodes, way, count, took), flush=True)
                lost.cluster.end_clean()
            late = [took for row in times.values() for took in row
                    if took > LIMIT_S]
            self.assertEqual(late, [])

    result = unittest.TextTestRunner(warnings="ignore").run(
        Lost("test_leaders"))
    for (nodes, way), row in times.items():
        print("%d nodes, %-5s %3d deaths: next write after %.2f s at the "
              "median, %.2f s at most" % (nodes, way + ":", len(row),
                                          statistics.median(row), max(row)))
    sys.exit(0 if result.wasSuccessful() else 1)


if __name__ == "__main__":
    main()
