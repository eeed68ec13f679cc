"""Tests of a cluster that mixes this build with a release from 0.4.0 on."""

import os
import random
import unittest
from concurrent.futures import ThreadPoolExecutor

from later_features import LaterFeatures, connect
from releases import SMALL_DISK, MixedNodes
from support.nodes.node import PROGRAMS
from support.values.all_types import AllTypes
from support.values.caches import transact

SEED = int(os.environ.get("TEST_SEED") or 1)
SETTINGS = "memory: {max_mem_size: 1MiB}\n"
CASES_DATABASE = 8
ROUNDS = 100
SORTING_SCRIPT = """local least = redis.call('SORT', KEYS[2])[1]
return redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]) or 0) + least)"""


class WorkloadCase(unittest.TestCase):
    def setUp(self):
        print("TEST_SEED=%d" % SEED, flush=True)
        self.random = random.Random(SEED)
        self.workloads = AllTypes(self, SEED), LaterFeatures(self, SEED)

    def change(self, node):
        for workload in self.workloads:
            workload.change(node)

    def check(self, *nodes):
        for workload in self.workloads:
            workload.check(*nodes)


class MixedMembers:
    """A mixin for a WorkloadCase. `old` has the programs of the release."""

    old: str

    def start(self, *programs, settings=SETTINGS, **options):
        self.cluster = MixedNodes(self, settings, **options)
        for node, directory in zip(self.cluster.nodes, programs):
            node.programs = directory
        self.cluster.start().wait_for_all_types()
        return self.cluster.nodes

    def check_all(self):
        self.check(*self.cluster.nodes)
        self.cluster.check_digests()

    def test_each_release_leads_and_forwards(self):
        new, _, old = self.start(PROGRAMS, PROGRAMS, self.old)
        for leader in "node1", "node3":
            self.cluster.lead(leader)
            for node in new, old:
                self.change(node)
            self.check_all()
        self.cluster.end_clean()

    def check_contended_transactions(self, nodes):
        """After conflicts they run on the leader, which has either release."""
        def contend(node):
            with connect(node, CASES_DATABASE) as client:
                for _ in range(ROUNDS):
                    client.call("EVAL", SORTING_SCRIPT, 2, "total", "numbers")
                    first, second = transact(
                        client, ("HINCRBY", "pair", "first", 1),
                        ("HINCRBY", "pair", "second", 1))
                    self.assertEqual(first, second)

        with connect(nodes[0], CASES_DATABASE) as client:
            client.call("DEL", "total", "pair")
            client.call("SADD", "numbers", 1, 2)
            with ThreadPoolExecutor(2 * len(nodes)) as pool:
                list(pool.map(contend, 2 * nodes))
            count = b"%d" % (2 * len(nodes) * ROUNDS)
            self.assertEqual(client.call("GET", "total"), count)
            self.assertEqual(client.call("HVALS", "pair"), [count] * 2)

    def check_blocked_consumers(self, nodes):
        """Each job reaches exactly one of the consumers on all nodes."""
        def consume(node):
            bodies = []
            with connect(node, CASES_DATABASE) as client:
                while b"end" not in bodies:
                    (_, [(_, (_, body))]), = client.call(
                        "XREADGROUP", "GROUP", "g", "c", "COUNT", 1, "BLOCK",
                        0, "STREAMS", "jobs", ">")
                    bodies.append(body)
            return bodies

        jobs = [b"%d" % n for n in range(ROUNDS)] + [b"end"] * len(nodes)
        with connect(nodes[0], CASES_DATABASE) as client, \
                ThreadPoolExecutor(len(nodes)) as pool:
            client.call("DEL", "jobs")
            client.call("XGROUP", "CREATE", "jobs", "g", "$", "MKSTREAM")
            shares = pool.map(consume, nodes)
            for job in jobs:
                client.call("XADD", "jobs", "*", "body", job)
            self.assertCountEqual(sum(shares, []), jobs)

    def test_clients_of_both_releases_compete(self):
        nodes = self.start(PROGRAMS, PROGRAMS, self.old)
        for leader in "node1", "node3":
            self.cluster.lead(leader)
            self.check_contended_transactions(nodes)
            self.check_blocked_consumers(nodes)
        self.cluster.check_digests()
        self.cluster.end_clean()

    def check_snapshot(self, majority, minority):
        leader, _, follower = self.start(majority, majority, minority,
                                         mounts=SMALL_DISK)
        self.cluster.lead("node1")
        self.change(follower)
        follower.end()
        self.change(leader)
        self.cluster.catch_up_by_snapshot(follower)
        self.cluster.lead("node3")
        self.change(follower)
        self.check_all()
        self.cluster.end_clean()

    def test_old_follower_catches_up_by_snapshot(self):
        self.check_snapshot(PROGRAMS, self.old)

    def test_new_follower_catches_up_by_snapshot(self):
        self.check_snapshot(self.old, PROGRAMS)
