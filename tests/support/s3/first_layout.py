"""Uploads a standalone node's archive as release 0.5.0 did
(kvctl/backup/bucket/FORMAT.md, "The archive's first layout")."""

import hashlib
import json
import os
import struct
import time

import xxhash

from support.nodes.node import Node
from support.s3.follower import spool
from support.s3.mock import MockS3

HEADER_BYTES = 64
CHUNK_BYTES = 50000
SEGMENTS_KEPT = 2


def checksum(payload: bytes) -> int:
    return xxhash.xxh3_64_intdigest(payload) & 0xffffffff


def varint(segment: bytes, offset: int) -> tuple[int, int]:
    """Returns the number, and the offset after it."""
    number = shift = 0
    while True:
        byte = segment[offset]
        number |= (byte & 0x7f) << shift
        offset, shift = offset + 1, shift + 7
        if byte < 0x80:
            return number, offset


def last_record(segment: bytes, first: int) -> list[int]:
    """Returns its last sequence, and the checksum of its payload."""
    offset, sequence, payload = HEADER_BYTES, first - 1, b""
    while offset < len(segment):
        head, offset = varint(segment, offset)
        count, offset = varint(segment, offset) if head & 1 else (2, offset)
        for _ in range(2 if head & 6 else 1):
            _, offset = varint(segment, offset)
        payload = segment[offset + 10:offset + 10 + (head >> 3)]
        offset, sequence = offset + 10 + len(payload), sequence + count
    return [sequence, checksum(payload) if payload else 0]


def read(*path: str) -> bytes:
    with open(os.path.join(*path), "rb") as file:
        return file.read()


def upload(bucket: MockS3, node: Node) -> None:
    """The node is stopped. Removes uploaded segments, as `follow` does."""
    name, = os.listdir(spool(node))
    timeline = os.path.join(spool(node), name)
    writer = read(timeline, "writer").decode()
    prefix = "shop/%s/archive/%s/" % (writer.split()[2], name)
    stored = bucket.objects.get(prefix + "state")
    state = json.loads(stored[65:]) if stored else {"segments": [], "gaps": ""}
    rows = {row[0]: row for row in state["segments"]}
    local = {int(each[:16], 16): os.path.join(timeline, each)
             for each in sorted(os.listdir(timeline)) if each.endswith(".log")}
    generation = time.time_ns() // 1000000
    archived_s = rows[max(rows)][4] if rows else 0
    if rows and min(local) > max(rows):
        state["gaps"] += read(timeline, "archived").decode()
    for number in [each for each in local if each >= max(rows, default=0)]:
        segment = read(local[number])
        first, = struct.unpack_from("<Q", segment, 40)
        for offset in range(0, len(segment), CHUNK_BYTES):
            bucket.objects["%s%016x.%016x.%016x" % (
                prefix, number, generation, offset)] = segment[
                    offset:offset + CHUNK_BYTES]
        rows[number] = [
            number, generation, len(segment), first, archived_s,
            rows[number][5] if number in rows
            else number > 1 and number - 1 not in local,
            hashlib.sha256(segment).hexdigest(), *last_record(segment, first)]
    rows[max(rows)][4] = int(read(timeline, "archived"))
    text = json.dumps(state | {"version": 1, "log": False, "writer": writer,
                               "segments": list(rows.values())}).encode()
    bucket.objects[prefix + "state"] = b"%s\n%s" % (
        hashlib.sha256(text).hexdigest().encode(), text)
    for number in list(local)[:-SEGMENTS_KEPT]:
        os.remove(local[number])
