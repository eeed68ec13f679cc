"""Reads and compares all that a server stores under a prefix."""

from collections.abc import Iterator
from typing import Any

from support.clients.resp_client import RespClient
from support.edges.arguments import FIRST_DEADLINE_MS
from support.edges.requests import abridged
from support.edges.thresholds import MIB
from support.redis.write_workload import as_map, parse_value, read_command

DATABASES = (0, 1)
DOCUMENT_TYPE = b"ReJSON-RL"


def comparable_deadline(deadline_ms: int) -> int | str:
    """Two servers compute different deadlines from one time to live."""
    return "relative" if 0 < deadline_ms < FIRST_DEADLINE_MS else deadline_ms


def batches_of(fields: dict) -> Iterator[list[bytes]]:
    batch, size = [], 0
    for field in fields:
        if size > MIB:
            yield batch
            batch, size = [], 0
        batch.append(field)
        size += len(field) + 16
    yield batch


def read_field_deadlines(client: RespClient, key: bytes, fields: dict) -> dict:
    return {field: comparable_deadline(deadline)
            for batch in batches_of(fields)
            for field, deadline in zip(batch, client.call(
                "HPEXPIRETIME", key, "FIELDS", len(batch), *batch))
            if deadline != -1}


def read_keys(client: RespClient, keys: list[bytes],
              has_field_expiry: bool) -> Iterator[tuple]:
    kinds = list(client.pipeline(("TYPE", key) for key in keys))
    deadlines = list(client.pipeline(("PEXPIRETIME", key) for key in keys))
    replies = list(client.pipeline(
        ("JSON.GET", key) if kind == DOCUMENT_TYPE else read_command(kind, key)
        for kind, key in zip(kinds, keys)))
    for key, kind, deadline, reply in zip(keys, kinds, deadlines, replies):
        value, details = parse_value(kind, reply), None
        if kind == b"hash" and has_field_expiry:
            details = read_field_deadlines(client, key, value)
        elif kind == b"zset":
            details = reply[::2]  # the order
        elif kind == b"stream":
            details = [[consumer[1] for consumer in as_map(group)[b"consumers"]]
                       for group in as_map(reply)[b"groups"]]
        yield kind, value, comparable_deadline(deadline), details


def read_contents(client: RespClient, prefix: bytes,
                  has_field_expiry: bool) -> dict:
    """Returns (type, value, deadline, details) by (database, key). Changes the
    client's database."""
    contents = {}
    for database in DATABASES:
        client.call("SELECT", database)
        keys = client.call("KEYS", prefix + b"*")
        contents.update(zip(((database, key) for key in keys),
                            read_keys(client, keys, has_field_expiry)))
    if b"database:".startswith(prefix):  # the family that changes libraries
        for library in map(as_map, client.call("FUNCTION", "LIST", "WITHCODE")):
            contents[None, library[b"library_name"]] = (
                b"library", library[b"library_code"], -1, None)
    return contents


def describe_difference(ours: Any, theirs: Any) -> str:
    """Descends to the first part in which two unequal values differ."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        parts = ((key, ours.get(key), theirs.get(key))
                 for key in {**ours, **theirs})
    elif isinstance(ours, (list, tuple)) and type(ours) is type(theirs):
        parts = zip(range(len(ours)), ours, theirs)
    else:
        parts = ()
    for place, one, other in parts:
        if one != other:
            return "at %s %s" % (abridged(place),
                                 describe_difference(one, other))
    return "the node has %s, and the oracle %s" % (abridged(ours),
                                                   abridged(theirs))


def assert_equal(subject: str, ours: Any, theirs: Any) -> None:
    assert ours == theirs, "%s: %s" % (subject,
                                       describe_difference(ours, theirs))
