"""A connection that takes commands and shows replies as redis-cli does.

redis-cli itself marks no end of a reply, and what it prints for a subscription
depends on its version.
"""

import os
import re

from support.clients.resp_client import RespClient, encode
from support.nodes.node import PATIENCE

ARGUMENT = re.compile(r'''"((?:\\.|[^"\\])*)"|'([^']*)'|(\S+)''')
ESCAPES = {ord("\\"): r"\\", ord('"'): r'\"', ord("\n"): r"\n",
           ord("\r"): r"\r", ord("\t"): r"\t"}


def split_arguments(line: str) -> list[bytes]:
    """Escapes count only between double quotes."""
    return [os.fsencode(escaped).decode("unicode_escape").encode("latin-1") +
            os.fsencode(literal + word)
            for escaped, literal, word in ARGUMENT.findall(line)]


def quote(data: bytes) -> str:
    return '"%s"' % "".join(
        ESCAPES.get(byte) or (chr(byte) if 32 <= byte < 127 else
                              r"\x%02x" % byte) for byte in data)


class RedisSession(RespClient):
    """Speaks RESP2 only."""

    def __init__(self, address: tuple[str, int]) -> None:
        super().__init__(address, 4 * PATIENCE)
        self.unanswered = 0

    def __enter__(self) -> "RedisSession":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def send(self, line: str) -> None:
        self.socket.sendall(encode(split_arguments(line)))
        self.unanswered += 1

    def receive(self) -> list[str]:
        """Returns the lines of the next reply or message."""
        self.unanswered = max(0, self.unanswered - 1)
        return self._read_lines()

    def _read_lines(self) -> list[str]:
        line = self.input.readline().decode()
        kind, text = line[:1], line[1:-2]
        if kind in ("+", "-", ":"):
            return [{"+": "", "-": "(error) ", ":": "(integer) "}[kind] + text]
        assert kind in ("$", "*"), "not a reply of RESP2: %r" % line
        if int(text) < 0:
            return ["(nil)"]
        if kind == "$":
            return [quote(self._read_bulk(int(text)))]
        lines = []
        for number in range(1, int(text) + 1):
            label = "%*d) " % (len(text), number)
            first, *rest = self._read_lines()
            lines += [label + first, *(" " * len(label) + one for one in rest)]
        return lines or ["(empty array)"]
