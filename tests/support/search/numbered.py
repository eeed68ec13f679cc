"""An index of numbered hashes, for tests that know each answer beforehand."""

from collections.abc import Iterable
from typing import Any

from support.clients.resp_client import RespClient, RespError, encode
from support.clients.socket_queues import wait_until_read
from support.nodes.connections import NodeCase
from support.nodes.node import PATIENCE, Node
from support.search.case import call_when_loaded
from support.search.replies import pairs

SCHEMA = ("SCHEMA", "n", "NUMERIC", "tag", "TAG", "text", "TEXT",
          "place", "GEO", "v", "VECTOR", "FLAT", 6, "TYPE", "FLOAT32", "DIM", 2,
          "DISTANCE_METRIC", "L2")


class NumberedCase(NodeCase):
    """The index "i" covers the keys doc:0, doc:1 and so on."""

    client_timeout = 6 * PATIENCE
    clients: tuple = ()

    def connect(self, **options: Any) -> Any:
        self.clients += (super().connect(**options),)
        return self.clients[-1]

    def stop(self, *nodes: Node) -> None:
        """A stop would wait a second for an open connection."""
        for client in self.clients:
            client.close()
        for node in nodes:
            node.end_clean()

    def use(self, node: Node) -> None:
        self.node = node
        self.client = self.connect()
        self.call = self.client.call

    def create_index(self, node: Node) -> None:
        self.use(node)
        self.call("FT.CREATE", "i", "PREFIX", 1, "doc:", *SCHEMA)

    def run_all(self, commands: Iterable[tuple]) -> None:
        list(self.client.pipeline(commands))

    def write(self, numbers: Iterable[int], tag: str) -> None:
        self.run_all(("HSET", "doc:%d" % n, "n", n, "tag", tag)
                     for n in numbers)

    def query(self, *command: Any) -> Any:
        return call_when_loaded(self.client, *command)

    def count(self, text: str, *options: Any, index: str = "i") -> int:
        return self.query("FT.SEARCH", index, text, "LIMIT", 0, 0, "TIMEOUT", 0,
                          *options)[0]

    def info(self, index: str = "i") -> dict[str, Any]:
        return pairs(self.call("FT.INFO", index))

    def assert_finds(self, text: str, numbers: Iterable[int]) -> None:
        keys = [b"doc:%d" % n for n in numbers]
        self.assertEqual(
            self.query("FT.SEARCH", "i", text, "NOCONTENT", "SORTBY", "n",
                       "LIMIT", 0, 10000), [len(keys), *keys])

    def assert_refused(self, pattern: str, *command: Any) -> None:
        with self.subTest("%.150r" % (command,)), \
                self.assertRaisesRegex(RespError, pattern):
            self.query(*command)

    def wait_until_accepted(self, pattern: str, *command: Any) -> None:
        def is_accepted() -> bool:
            try:
                self.query(*command)
                return True
            except RespError as error:
                self.assertRegex(str(error), pattern)
                return False

        self.node.wait_for(is_accepted)

    def begin(self, *command: Any) -> RespClient:
        """Returns a new client whose command the node has read."""
        client = self.connect()
        client.call("PING")
        client.socket.sendall(encode(command))
        wait_until_read(self.node, client.socket)
        return client
