"""Replaces a release by this build while clients keep working, each with a
model of its acknowledged writes. Then it rolls back to the previous release,
and upgrades again."""

import os
import random
import subprocess
import threading
import time
import unittest
from collections.abc import Callable

from documents import Documents
from later_features import LaterFeatures
from releases import PREVIOUS, install, released
from support.clients.resp_client import RespClient, RespError
from support.nodes.node import PATIENCE, PROGRAMS, Node
from support.values.all_types import AllTypes

NEW = subprocess.run(
    [os.path.join(PROGRAMS, "server"), "-version"], text=True,
    stdout=subprocess.PIPE, check=True).stdout.split()[1]
SEED = int(os.environ.get("TEST_SEED") or random.getrandbits(31))
CLIENTS = 4
KEYS = 200  # of each client
# Small memtables: each release writes tables, and compacts the other's.
SETTINGS = """
memory: {max_mem_size: 256KiB}
"""


def programs_of(version: str) -> str:
    return PROGRAMS if version == NEW else released(version)


def restart(node: Node) -> None:
    node.end()
    node.start()


def crash(node: Node) -> None:
    node.kill()
    node.start()


def reload(node: Node) -> None:
    pid = node.ask("status")["pid"]
    assert node.ask("reload")["ok"], node.log()[-4000:]
    node.wait_for(node.is_settled)
    assert node.ask("status")["pid"] == pid


class Client(threading.Thread):
    """Changes keys of its own, and compares what it reads with its model."""

    def __init__(self, number, nodes, user):
        super().__init__(daemon=True)
        self.user = user
        self.nodes = nodes
        self.number = number
        self.random = random.Random(SEED + number)
        self.model = {}  # what each key may hold
        self.keys = ["%d:%d" % (number, i) for i in range(KEYS)]
        self.acknowledged = self.unknown = 0
        self.counts_begun = self.counts_done = 0
        self.connection = self.error = None
        self.is_ending = False

    def call(self, *words):
        """OSError or RespError: it is not known what became of it."""
        try:
            if self.connection is None:
                node = self.random.choice(self.nodes)
                self.connection = RespClient(node.address("tcp"), PATIENCE,
                                             user=self.user)
            return self.connection.call(*words)
        except (OSError, ValueError, KeyError, RespError):
            self.leave()
            raise

    def leave(self):
        if self.connection is not None:
            self.connection.close()
        self.connection = None

    def write(self, place):
        key = self.keys[place]
        before = self.model.get(key, {None})
        value = None
        words = ["DEL", key]
        if self.random.random() < 0.8:
            value = self.random.randbytes(self.random.randrange(1, 3000))
            words = ["SET", key, value]
            if self.random.random() < 0.3:
                words += ["EX", 100000]
        self.model[key] = before | {value}
        self.call(*words)
        self.model[key] = {value}
        self.acknowledged += 1

    def count(self):
        """Both counters change in one transaction, so they are always equal."""
        keys = ["%d:%s" % (self.number, name) for name in ("first", "second")]
        self.call("MULTI")
        for key in keys:
            self.call("INCR", key)
        self.counts_begun += 1
        first, second = self.call("EXEC")
        if isinstance(first, RespError):
            raise first
        self.counts_done += 1
        if first != second or not (
                self.counts_done <= first <= self.counts_begun):
            self.error = "counters %r and %r after %d of %d transactions" % (
                first, second, self.counts_done, self.counts_begun)

    def step(self):
        place = self.random.randrange(KEYS)
        key = self.keys[place]
        try:
            kind = self.random.random()
            if kind < 0.4:
                self.check(key, self.call("GET", key))
            elif kind < 0.6:
                self.count()
            else:
                self.write(place)
        except (OSError, ValueError, KeyError, RespError):
            # It may still take effect, whenever: the key is left as it is.
            if len(self.model.get(key, ())) > 1:
                self.unknown += 1
                self.keys[place] = "%d:%d+%d" % (self.number, place,
                                                 self.unknown)
            time.sleep(0.01)

    def check(self, key, value):
        if value not in self.model.get(key, {None}):
            self.error = "%s holds %.40r, not %.80r" % (key, value,
                                                        self.model[key])

    def run(self):
        while not self.is_ending and self.error is None:
            self.step()
        self.leave()


class UpgradeCase(unittest.TestCase):
    old: str  # the release
    user: tuple[str, str] | None = None  # as which the clients log in
    writes_per_step = 300  # of each client, in go_on()

    def setUp(self):
        print("TEST_SEED=%d" % SEED, flush=True)
        self.clients = []

    def begin(self, nodes):
        self.clients = [Client(i, nodes, self.user) for i in range(CLIENTS)]
        for client in self.clients:
            client.start()
            self.addCleanup(setattr, client, "is_ending", True)

    def go_on(self):
        """Until each client has had many more answers."""
        counts = [client.acknowledged for client in self.clients]
        deadline = time.monotonic() + 3 * PATIENCE
        while any(client.acknowledged < count + self.writes_per_step
                  for client, count in zip(self.clients, counts)):
            self.assertLess(time.monotonic(), deadline, "clients are stuck")
            self.assertEqual([client.error for client in self.clients],
                             [None] * CLIENTS)
            time.sleep(0.02)

    def end(self, nodes):
        """All that was acknowledged is on each of the nodes."""
        for client in self.clients:
            client.is_ending = True
            client.join()
        print("acknowledged: %d, unknown: %d" % (
            sum(client.acknowledged for client in self.clients),
            sum(client.unknown for client in self.clients)), flush=True)
        for node in nodes:
            connection = RespClient(node.address("tcp"), PATIENCE,
                                    user=self.user)
            for client in self.clients:
                for key in client.model:
                    client.check(key, connection.call("GET", key))
                self.assertIsNone(client.error)
            connection.close()

    def check_replacement(self, replace: Callable[[Node], None]) -> None:
        node = Node(self, SETTINGS)
        install(node, released(self.old))
        self.begin([node.start()])
        for version in NEW, PREVIOUS, NEW:
            self.go_on()
            install(node, programs_of(version))
            replace(node)
            self.assertEqual(node.ask("status")["version"], version)
        self.go_on()
        self.end([node])
        node.end_clean()


class WithDocuments(UpgradeCase):
    """Each release also changes the other's values of every type, up to JSON
    documents and a search index."""

    def begin(self, nodes):
        self.nodes = nodes
        self.workloads = [kind(self, SEED)
                          for kind in (AllTypes, LaterFeatures, Documents)]
        super().begin(nodes)

    def go_on(self):
        super().go_on()
        for workload in self.workloads:
            workload.change(self.nodes[0])
            workload.check(*self.nodes)
