"""A base for the tests of FT commands, which are written as lines of words."""

from typing import Any

from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.connections import NodeCase
from support.nodes.node import Node


def create(name: str, prefix: str = "doc:") -> str:
    return "FT.CREATE %s PREFIX 1 %s SCHEMA tag TAG" % (name, prefix)


def send(client: RespClient, *lines: str) -> None:
    client.socket.sendall(b"".join(encode(line.split()) for line in lines))


class CatalogCase(NodeCase):
    clients: tuple[RespClient, ...] = ()

    def connect(self, *arguments: Any, **options: Any) -> RespClient:
        self.clients += (super().connect(*arguments, **options),)
        return self.clients[-1]

    def start(self, settings: str = "", **options: Any) -> None:
        self.node = Node(self, settings, **options).start()
        self.client = self.connect()

    def end(self) -> None:
        """A stop would wait for the connections that the test has left."""
        for client in self.clients:
            client.close()
        self.node.end_clean()

    def call(self, *lines: str, client: RespClient | None = None) -> Any:
        """Pipelines the commands, and returns the last reply."""
        return list((client or self.client).pipeline(map(str.split, lines)))[-1]

    def refuses(self, line: str, error: str,
                client: RespClient | None = None) -> None:
        with self.assertRaisesRegex(RespError, "^" + error, msg=line[:80]):
            self.call(line, client=client)

    def fill(self, count: int, prefix: str = "doc:") -> None:
        self.call(*("HSET %s%d tag a" % (prefix, i) for i in range(count)))
