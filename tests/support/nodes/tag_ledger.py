"""Remembers every entity tag that a store has issued, across its restores."""

import itertools
from contextlib import closing

from support.clients.http_client import HttpClient, path_of
from support.nodes.node import PATIENCE, Node


def parse_tag(header: str) -> int:
    return int(header.strip('"').removesuffix("-raw"))


class TagLedger:
    """Each write has a value of its own."""

    def __init__(self) -> None:
        self.values: dict[tuple[str, int], bytes] = {}
        self.highest: dict[str, int] = {}
        self.numbers = itertools.count()

    def write(self, node: Node, *keys: str) -> int:
        """Asserts that each key's tag rises. Returns the last tag."""
        with closing(HttpClient(node.address("http"), PATIENCE)) as client:
            for key in keys:
                value = b"value %d" % next(self.numbers)
                fields, _ = client.put_raw(key.encode(), value)
                tag = parse_tag(fields["ETag"])
                assert tag > self.highest.get(key, 0), (
                    "the tag of %s fell from %d to %d" % (
                        key, self.highest[key], tag))
                assert tag < 1 << 52, tag
                self.highest[key] = tag
                self.values[key, tag] = value
        return tag

    def read(self, node: Node, key: str) -> bytes | None:
        """Asserts that the key's tag was never issued for another value."""
        with closing(HttpClient(node.address("http"), PATIENCE)) as client:
            status, fields, value = client.request(
                "GET", path_of(key.encode()),
                headers={"Accept": "application/octet-stream"})
        if status == 404:
            return None
        assert status == 200, (status, value)
        tag = parse_tag(fields["ETag"])
        known = self.values.setdefault((key, tag), value)
        assert known == value, "the tag %d of %s stands for %r and %r" % (
            tag, key, known, value)
        return value
