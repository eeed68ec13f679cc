"""Stands in for a server that the tests cannot run, as the source of an import.
It has one database, and refuses the commands for which it has no data."""

import socketserver
import struct
import threading
import unittest
from collections.abc import Mapping, Sequence

from support.redis.rdb_writer import crc64

Reply = bytes | int | list["Reply"]

RUN_ID = b"a" * 40


def payload(version: int, value: bytes) -> bytes:
    """The reply to DUMP for a value that begins with its type."""
    body = value + struct.pack("<H", version)
    return body + struct.pack("<Q", crc64(body))


def encode_reply(reply: Reply) -> bytes:
    if isinstance(reply, int):
        return b":%d\r\n" % reply
    if isinstance(reply, bytes):
        return b"$%d\r\n%s\r\n" % (len(reply), reply)
    return b"*%d\r\n" % len(reply) + b"".join(map(encode_reply, reply))


class Session(socketserver.StreamRequestHandler):
    def read_word(self) -> bytes:
        return self.rfile.read(int(self.rfile.readline()[1:]) + 2)[:-2]

    def handle(self) -> None:
        for line in self.rfile:
            if line.startswith(b"*"):
                words = [self.read_word() for _ in range(int(line[1:]))]
                self.wfile.write(self.server.answer(words))


class ScriptedSource(socketserver.ThreadingTCPServer):
    """`replies` has encoded ones, for whole commands or their names."""

    daemon_threads = True

    def __init__(self, test: unittest.TestCase, info: Sequence[bytes] = (),
                 dumps: Mapping[bytes, bytes] | None = None,
                 replies: Mapping[bytes, bytes] | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Session)
        dumps = dumps or {}
        self.url = "redis://%s:%d" % self.server_address
        self.replies = {
            b"INFO": encode_reply(b"\r\n".join([
                b"# Keyspace", *info, b"role:master", b"master_repl_offset:0",
                b"run_id:" + RUN_ID, b""])),
            b"SELECT": b"+OK\r\n", b"REPLCONF": b"+OK\r\n",
            b"REPLCONF ACK": b"", b"PTTL": encode_reply(-1),
            b"SCAN": encode_reply([b"0", list(dumps)]),
            **{b"DUMP " + key: encode_reply(dumps[key]) for key in dumps},
            **(replies or {})}
        threading.Thread(target=self.serve_forever, args=(0.01,),
                         daemon=True).start()
        test.addCleanup(self.stop)

    def replicate(self, snapshot: bytes, stream: bytes) -> None:
        self.replies[b"PSYNC"] = b"+FULLRESYNC %s 0\r\n$%d\r\n%s%s" % (
            RUN_ID, len(snapshot), snapshot, stream)

    def answer(self, words: list[bytes]) -> bytes:
        for count in range(len(words), 0, -1):
            if (line := b" ".join(words[:count])) in self.replies:
                return self.replies[line]
        return b"-ERR unknown command\r\n"

    def stop(self) -> None:
        self.shutdown()
        self.server_close()
