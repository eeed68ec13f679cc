"""Reads and assigns the slot table of a store directly, as kvctl does."""

import struct
from collections.abc import Sequence
from contextlib import closing

from support.clients.binary_client import BinaryClient, Fields, packed
from support.nodes.node import PATIENCE, Node

SLOTS = 0x28
SERVED, RELEASED = 1, 2
FENCE_OUTDATED = (1 << 64) - 3
SHARD_SEQUENCES = 1 << 44
# First slot, last slot, state and epoch.
Range = tuple[int, int, int, int]
# The slot of a key with the tag LOW is 3300, and with HIGH 15495.
LOW, HIGH = "{b}", "{a}"
ALL_SLOTS = [(0, 16383, SERVED, 1)]
LOWER_HALF = [(0, 8191, SERVED, 1), (8192, 16383, RELEASED, 1)]
CLAIMED_AGAIN = [(0, 8191, SERVED, 1), (8192, 16383, SERVED, 2)]


def varint(number: int) -> bytes:
    if number < 0x80:
        return bytes([number])
    return bytes([number & 0x7f | 0x80]) + varint(number >> 7)


def read_ids(node: Node) -> tuple[bytes, bytes] | None:
    """Returns the ids of the deployment and the instance in the table."""
    with closing(BinaryClient(node.address("tcp"), PATIENCE, 255)) as client:
        entry = client.get(b"slots")
    if entry is None:
        return None
    fields = Fields(entry.value[17:])
    fields.varint()
    return entry.value[1:17], struct.pack("<Q", fields.take("<Q"))


def encode_request(node: Node, shard: int, ranges: Sequence[Range],
                   fence: int | None = None) -> bytes:
    """Returns the payload of SLOTS. A first table gets ids that no instance
    has, which only a node with shards.enabled minds."""
    deployment, instance = read_ids(node) or (b"d" * 16, b"i" * 8)
    if fence is not None:
        instance = struct.pack("<Q", fence)
    table = b"\1" + deployment + varint(shard) + instance + varint(len(ranges))
    for first, last, state, epoch in ranges:
        table += varint(first) + varint(last) + bytes([state]) + varint(epoch)
    return struct.pack("<Q", 0) + packed(table)


def assign(node: Node, shard: int, ranges: Sequence[Range]) -> None:
    """Replaces the ranges."""
    with closing(BinaryClient(node.address("tcp"), PATIENCE)) as client:
        client.call(SLOTS, encode_request(node, shard, ranges))
