"""A database with random documents and indexes, on one node or on several."""

import functools
import random
import unittest

from support.clients.binary_client import BinaryClient
from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.node import PATIENCE, Node
from support.search.case import call_when_loaded
from support.search.oracle import Oracle
from support.search.scan import scan
from support.search.vectors import Shape
from support.search.writes import PREFIX, Writes, is_misfit


class Database(Oracle):
    def __init__(self, test: unittest.TestCase, chance: random.Random,
                 key_count: int, number: int, shape: Shape) -> None:
        super().__init__(chance, shape, lambda known: scan(
            self.binary, self.clients[0].pipeline, known), [])
        self.number = number
        self.writes = Writes(chance, key_count, shape)
        self.connections: list[RespClient | BinaryClient] = []
        test.addCleanup(self.disconnect)

    def connect(self, *nodes: Node) -> "Database":
        """The first node gets the writes and scans. All get each query."""
        def open_client(node: Node, kind: type) -> RespClient | BinaryClient:
            self.connections.append(
                kind(node.address("tcp"), 6 * PATIENCE, self.number))
            return self.connections[-1]

        self.disconnect()
        self.documents = {}
        self.binary = open_client(nodes[0], BinaryClient)
        self.clients = [open_client(node, RespClient) for node in nodes]
        for client in self.clients:
            client.call("HELLO", self.chance.choice((2, 3)))
        self.call = self.clients[0].call
        self.calls = [functools.partial(call_when_loaded, client)
                      for client in self.clients]
        return self

    def disconnect(self) -> None:
        while self.connections:
            self.connections.pop().close()

    def send(self, commands: list[tuple]) -> None:
        client = self.clients[0]
        client.socket.sendall(b"".join(map(encode, commands)))
        for command in commands:
            reply = client.receive()
            assert not isinstance(reply, RespError) or is_misfit(reply), \
                "%.200r: %s" % (command, reply)
            # The scan must not rely on a write's changing the sequence.
            for word in command[1:4]:
                self.documents.pop(word, None)

    def create_indexes(self) -> None:
        for index in self.indexes:
            self.call(*index.create_command())

    def fill(self, prefix: str = PREFIX) -> None:
        self.send(self.writes.fill(prefix))

    def write(self, count: int) -> None:
        self.send(self.writes.commands(count))
