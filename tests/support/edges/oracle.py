"""The reference: a redis-server, with models of the commands that it lacks.

It runs the commands of a transaction one by one, since it has no other client.
A JSON document is a string that refers to a value of the JSON model, so Redis
renames, copies and expires it.
"""

import contextlib
import os
import unittest
from collections.abc import Iterator
from typing import Any

from support.clients.resp_client import RespError, encode
from support.documents.model import Documents, text_of
from support.edges.arguments import Key
from support.edges.contents import DATABASES, DOCUMENT_TYPE, read_contents
from support.edges.index_model import Indexes
from support.edges.requests import command_flags, size_of
from support.edges.rules import name_of
from support.edges.thresholds import MIB
from support.nodes.connections import connect
from support.nodes.node import PATIENCE
from support.redis import references
from support.redis.redis_server import RedisServer, installed

DOCUMENT_MARK = b"document number "
# One delivery has "about 4 MiB", which includes its pending entries. Those of
# a transaction share at least 8 MiB, with the stored data that they rewrite.
DELIVERY_BYTES_MIN, SHARED_DELIVERY_BYTES_MIN = 3 * MIB, 8 * MIB
PENDING_ENTRY_BYTES = 64
DELIVERIES = ("XREADGROUP", "XAUTOCLAIM")
# Runs a command for each key with a prefix. "KEY" stands for the key.
FOR_EACH_KEY = """
redis.call('SELECT', ARGV[1])
local keys = redis.call('KEYS', ARGV[2] .. '*')
for _, key in ipairs(keys) do
    local words = {}
    for i = 3, #ARGV do words[i - 2] = ARGV[i] == 'KEY' and key or ARGV[i] end
    redis.call(unpack(words))
end
return #keys
"""


def newest_redis(test: unittest.TestCase) -> str:
    if "REDIS_SERVER" not in os.environ:
        with contextlib.suppress(unittest.SkipTest):
            return installed(test, "redis-server")
    return references.PROGRAM


def keys_of(command: list) -> list[Key]:
    return [word for word in command if isinstance(word, Key)]


class Oracle:
    def __init__(self, test: unittest.TestCase) -> None:
        # A high frequency ends the timeouts of blocking commands sooner.
        server = RedisServer(test, "--hz", "100", "--rdbcompression", "no",
                             program=newest_redis(test))
        self.client = connect(test, server.address, timeout=10 * PATIENCE)
        self.is_newer = "msetex" in command_flags(self.client)
        self.left_out: set[str] = set()
        self.documents: list = []
        self.indexes = Indexes()
        self.database = 0
        self.delivered_bytes = 0
        self.delivery_count = 0

    def is_supported(self, command: list) -> bool:
        if self.is_newer or references.references_of(
                command[:5]) != references.REDIS_8:
            return True
        self.left_out.add(name_of(command))
        return False

    def ask(self, *command: Any) -> Any:
        """Returns an error instead of raising it."""
        self.client.socket.sendall(encode(command))
        return self.client.receive()

    def select(self, database: int) -> None:
        self.database = database
        self.client.call("SELECT", database)

    def for_each_key(self, database: int, prefix: bytes, *command: Any) -> int:
        return self.client.call("EVAL", FOR_EACH_KEY, 0, database, prefix,
                                *command)

    def delete_prefix(self, prefix: bytes) -> None:
        for database in DATABASES:
            self.for_each_key(database, prefix, "DEL", "KEY")

    @contextlib.contextmanager
    def rolling_back(self, prefix: bytes) -> Iterator[None]:
        """Undoes the changes to the keys with the prefix."""
        spare = len(DATABASES)
        for database in DATABASES:
            self.for_each_key(database, prefix, "COPY", "KEY", "KEY", "DB",
                              spare + database)
        yield
        self.delete_prefix(prefix)
        for database in DATABASES:
            self.for_each_key(spare + database, prefix, "MOVE", "KEY", database)

    def document_at(self, reference: bytes) -> Any:
        return self.documents[int(reference.removeprefix(DOCUMENT_MARK))]

    def contents(self, prefix: bytes) -> dict:
        contents = read_contents(self.client, prefix, self.is_newer)
        self.select(self.database)
        for key, (kind, value, *rest) in contents.items():
            if kind == b"string" and value.startswith(DOCUMENT_MARK):
                contents[key] = (DOCUMENT_TYPE,
                                 text_of(self.document_at(value)), *rest)
        return contents

    def read_documents(self, keys: list[Key]) -> dict:
        return {key: self.document_at(reference) for key, reference in
                zip(keys, self.client.call("MGET", *keys)) if reference}

    def apply_json(self, command: list) -> Any:
        model = Documents()
        before = model.roots = self.read_documents(keys_of(command))
        reply = model.apply(tuple(command))
        writes = [("DEL", key) for key in before if key not in model.roots]
        for key, root in model.roots.items():
            writes.append(("SET", key, DOCUMENT_MARK + b"%d" % len(
                self.documents), "KEEPTTL"))
            self.documents.append(root)
        list(self.client.pipeline(writes))
        return reply

    def pop_same_members(self, command: list, popped: Any) -> Any:
        """SPOP chooses at random, so the oracle removes the node's choice."""
        members = popped if isinstance(popped, list) else [popped]
        own = self.ask("SRANDMEMBER", *command[1:])
        is_valid = type(own) is type(popped) and (
            len(command) == 2 or len(own) == len(members)) and self.ask(
            "SREM", command[1], *members) == len(members)
        return popped if is_valid else own

    def deliver_same_count(self, command: list, reply: list) -> Any:
        """The node may end a delivery early, if the next entry is too much."""
        is_claim = command[0] == "XAUTOCLAIM"
        entries = reply[1] if is_claim else reply[0][1]
        if entries:
            start = reply[0] if is_claim else b"(" + entries[-1][0]
            following = self.ask("XRANGE", *keys_of(command), start, "+",
                                 "COUNT", 1)
            size = size_of([entries, following]) + len(entries) * (
                PENDING_ENTRY_BYTES + 2 * size_of(command[2:4]))
            share = size + self.ask(
                "MEMORY", "USAGE", *keys_of(command), "SAMPLES", 0)
            self.delivered_bytes += share
            total = max(self.delivered_bytes, share * self.delivery_count)
            if size > DELIVERY_BYTES_MIN or total > SHARED_DELIVERY_BYTES_MIN:
                command, at = command.copy(), command.index("COUNT") + 1
                command[at] = min(command[at], len(entries) +
                                  (len(reply[2]) if is_claim else 0))
        return self.ask(*command)

    def apply(self, command: list, node_reply: Any = None) -> Any:
        """`node_reply` decides where the node has a choice."""
        name = command[0]
        if name.startswith("JSON."):
            return self.apply_json(command)
        if name.startswith("FT."):
            return self.indexes.apply(self.database, command)
        if name == "KV.DELPREFIX":
            return self.for_each_key(self.database, command[1], "DEL", "KEY")
        if name == "DELIFEQ":
            value = self.ask("GET", command[1])
            if isinstance(value, RespError):
                return value
            return self.ask("DEL", command[1]) if value == command[2] else 0
        if node_reply and not isinstance(node_reply, RespError):
            if name == "SPOP":
                return self.pop_same_members(command, node_reply)
            if name in DELIVERIES:
                return self.deliver_same_count(command, node_reply)
        if name.startswith("FLUSH"):
            self.indexes.flush(
                DATABASES if name == "FLUSHALL" else [self.database])
        return self.ask(*command)

    def apply_all(self, commands: list[list], node_replies: list) -> list:
        self.delivered_bytes = 0
        self.delivery_count = sum(
            command[0] in DELIVERIES for command in commands)
        return list(map(self.apply, commands, node_replies))
