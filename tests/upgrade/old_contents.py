"""All kinds of data that a release can store, with a model of them."""

import random
import time
import unittest
from contextlib import closing

from documents import Documents
from later_features import LaterFeatures
from support.clients.resp_client import RespClient
from support.nodes.node import PATIENCE, Node
from support.values.all_types import AllTypes

KEYS = 600
DAY_MS = 86400 * 1000


class Strings:
    """Uses only the commands of release 0.1.0."""

    def __init__(self, test: unittest.TestCase, seed: int,
                 database: int) -> None:
        self.test = test
        self.random = random.Random(seed)
        self.database = database
        self.model: dict[bytes, tuple[bytes, int]] = {}  # with the deadline

    def connect(self, node: Node) -> closing:
        return closing(RespClient(node.address("tcp"), PATIENCE, self.database))

    def change(self, node: Node) -> None:
        deadline = int(time.time() * 1000) + DAY_MS
        commands = []
        for number in self.random.sample(range(KEYS), KEYS // 2):
            key = b"string:%d" % number
            value = self.random.randbytes(
                100000 if number % 100 == 0 else number * 3)
            if key in self.model and self.random.random() < 0.3:
                commands.append(("DEL", key))
                del self.model[key]
                continue
            expiry = ("PXAT", deadline) if number % 2 else ()
            commands.append(("SET", key, value, *expiry))
            self.model[key] = value, deadline if expiry else -1
        with self.connect(node) as client:
            for reply in client.pipeline(commands, 32):
                self.test.assertIn(reply, (b"OK", 1))

    def check(self, *nodes: Node) -> None:
        for node in nodes:
            with self.connect(node) as client:
                keys = client.call("KEYS", "string:*")
                self.test.assertCountEqual(keys, self.model)
                deadlines = list(client.pipeline(
                    ("PEXPIRETIME", key) for key in keys))
                self.test.assertTrue(self.model == dict(zip(
                    keys, zip(client.call("MGET", *keys), deadlines))))


class OldContents:
    def __init__(self, test: unittest.TestCase, seed: int,
                 release: str) -> None:
        self.workloads = [Strings(test, seed, 0)]
        if release >= "0.2.0":
            self.workloads.append(Strings(test, seed + 1, 2))
        if release >= "0.3.0":
            self.workloads.append(AllTypes(test, seed))
        if release >= "0.4.0":
            self.workloads.append(LaterFeatures(test, seed))
        if release >= "0.6.0":
            self.workloads.append(Documents(test, seed))

    def change(self, node: Node) -> None:
        for workload in self.workloads:
            workload.change(node)

    def check(self, *nodes: Node) -> None:
        for workload in self.workloads:
            workload.check(*nodes)
