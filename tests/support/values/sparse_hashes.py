"""Sparse hashes (common/engine/types/FORMAT.md), for testing their readers."""

import itertools

from support.clients.resp_client import RespClient

# What MEMORY USAGE counts for each stored entry.
ENTRY_BYTES = 48
# A write converts twice its size, so this one converts up to 480 KB.
PADDING = "padding", b"." * 240000

Fields = dict[bytes, bytes]


def long_fields(count: int) -> Fields:
    """From 2,400 fields on, their hash is large enough to become sparse."""
    return {b"f%06d" % number: (b"%d." % number * 60)[:100 + number % 20]
            for number in range(count)}


def conversion(key: str | bytes) -> list[tuple]:
    """Commands that advance a conversion, and leave the fields unchanged."""
    return [("HSET", key, *PADDING), ("HDEL", key, PADDING[0])]


def put_fields(client: RespClient, key: str, fields: Fields) -> None:
    items = list(fields.items())
    for start in range(0, len(items), 1000):
        client.call("HSET", key, *itertools.chain(*items[start:start + 1000]))


def bucket_count(client: RespClient, key: str, fields: Fields) -> int:
    """The fields must be shorter than 128 bytes. The count is too high by the
    nodes of the tree of deadlines, and by up to 3 for the metadata."""
    size = sum(len(name) + len(value) + 2 for name, value in fields.items())
    return (client.call("MEMORY", "USAGE", key) - size) // ENTRY_BYTES


def is_sparse(client: RespClient, key: str, fields: Fields) -> bool:
    return bucket_count(client, key, fields) >= len(fields)


def make_sparse(client: RespClient, key: str, fields: Fields) -> None:
    put_fields(client, key, fields)
    for _ in range(1 + len(fields) // 3000):
        list(client.pipeline(conversion(key)))
    assert is_sparse(client, key, fields), key


def read_hash(client: RespClient, key: str) -> Fields:
    return as_fields(client.call("HGETALL", key))


def as_fields(words: list[bytes]) -> Fields:
    fields = dict(zip(words[::2], words[1::2]))
    assert 2 * len(fields) == len(words), "a field is repeated"
    return fields
