"""Tests that define the index "i" themselves, over keys that are numbers."""

import json
from collections.abc import Iterator
from typing import Any

from support.clients.resp_client import RespError
from support.nodes.connections import NodeCase
from support.nodes.node import PATIENCE, Node
from support.search.case import call_when_loaded
from support.search.replies import Hit, parse_hits


class TextCase(NodeCase):
    client_timeout = 6 * PATIENCE
    settings = ""

    def setUp(self) -> None:
        self.node = Node(self, self.settings).start()
        self.client = self.connect()
        self.call = self.client.call

    def kinds(self) -> Iterator[str]:
        """Yields each type of key in each protocol, with an empty store."""
        for protocol in 2, 3:
            self.call("HELLO", protocol)
            for kind in "HASH", "JSON":
                self.call("FLUSHALL")
                yield kind

    def create(self, kind: str, *fields: str, options: str = "") -> None:
        self.is_json = kind == "JSON"
        self.call("FT.CREATE", "i", "ON", kind, *options.split(), "SCHEMA", *(
            word for name, *rest in map(str.split, fields)
            for word in ("$." * self.is_json + name, "AS", name, *rest)))

    def put(self, key: int, **values: Any) -> None:
        if self.is_json:
            self.call("JSON.SET", key, "$",
                      json.dumps(values, ensure_ascii=False))
        else:
            self.call("HSET", key, *(
                str(word) if isinstance(word, float) else word
                for pair in values.items() for word in pair))

    def search(self, *words: Any) -> list[Hit]:
        command = ("FT.SEARCH", "i", words[0], "LIMIT", 0, 100, "TIMEOUT", 0,
                   *words[1:])
        return parse_hits(command, call_when_loaded(self.client, *command))[1]

    def contents(self, *words: Any) -> list[dict[str, bytes]]:
        return [hit.content for hit in self.search(*words)]

    def assert_keys(self, keys: list[int], *words: Any) -> None:
        self.assertEqual(
            sorted(int(hit.key) for hit in self.search(*words, "NOCONTENT")),
            keys, words)

    def assert_refused(self, pattern: str, *words: Any) -> None:
        with self.assertRaisesRegex(RespError, pattern, msg="%.99r" % (words,)):
            self.search(*words)
