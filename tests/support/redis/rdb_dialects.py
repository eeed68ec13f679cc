"""The values and records that only some servers write to an RDB file. A value
begins with its type."""

import itertools
import struct
from collections.abc import Sequence

from support.redis.rdb_writer import RdbFile, listpack, size, text

DRAGONFLY_EPOCH_S = 1675209600
NUMBER = bytes(8)


def sizes(*numbers: int) -> bytes:
    return b"".join(map(size, numbers))


def texts(*items: bytes) -> bytes:
    return b"".join(map(text, items))


def aux(name: bytes, value: bytes) -> bytes:
    return b"\xfa" + texts(name, value)


def entry(key: bytes, value: bytes) -> bytes:
    return value[:1] + text(key) + value[1:]


def make_file(version: int, *parts: bytes) -> bytes:
    """Each part is followed by a string key, named after its position."""
    file = RdbFile(version)
    for number, part in enumerate(parts):
        file.add(part, entry(b"after%d" % number, b"\x00" + text(b"v")))
    return file.bytes()


def template(number: int, *names: bytes) -> bytes:
    return b"\xf2" + sizes(number, len(names)) + texts(*names)


def template_hashes(number: int, names: Sequence[bytes],
                    values: Sequence[bytes]) -> list[bytes]:
    """The two forms that refer to a template, and the four of a DUMP."""
    packed, plain = text(listpack(number, *values)), texts(*values)
    inline = [size(0) + text(listpack(*names)),
              sizes(1, len(names)) + texts(*names)]
    return [b"\x1e" + packed, b"\x20" + size(number) + plain,
            *(b"\x1d" + head + packed for head in inline),
            *(b"\x1f" + head + plain for head in inline)]


def roaring_container(bits: list[int], as_runs: bool) -> bytes:
    if as_runs:
        runs = [[bit for _, bit in run] for _, run in itertools.groupby(
            enumerate(bits), lambda pair: pair[1] - pair[0])]
        return struct.pack("<H", len(runs)) + b"".join(
            struct.pack("<HH", run[0], len(run) - 1) for run in runs)
    if len(bits) <= 4096:
        return struct.pack("<%dH" % len(bits), *bits)
    return sum(1 << bit for bit in bits).to_bytes(8192, "little")


def roaring(bits: Sequence[int], with_runs: Sequence[int] = ()) -> bytes:
    """A 32-bit bitmap. `with_runs` has the positions of run containers."""
    groups = [(high, [bit & 0xffff for bit in group]) for high, group in
              itertools.groupby(sorted(bits), lambda bit: bit >> 16)]
    count = len(groups)
    head = struct.pack("<HH", 12347, count - 1) + sum(
        1 << at for at in with_runs).to_bytes((count + 7) // 8, "little") \
        if with_runs else struct.pack("<II", 12346, count)
    head += b"".join(struct.pack("<HH", high, len(low) - 1)
                     for high, low in groups)
    bodies = [roaring_container(low, at in with_runs)
              for at, (_, low) in enumerate(groups)]
    if count >= 4 or not with_runs:
        head += struct.pack("<%dI" % count, *itertools.accumulate(
            map(len, bodies[:-1]), initial=len(head) + 4 * count))
    return head + b"".join(bodies)


def bitmap(length: int, bits: Sequence[int],
           with_runs: Sequence[int] = ()) -> bytes:
    saved = struct.pack("<QI", 1, 0) + roaring(bits, with_runs) if bits \
        else bytes(8)
    return b"\x21" + size(length) + text(saved)


def redis_timed_sets(past_ms: int, future_ms: int) -> list[bytes]:
    """With the members past, future and lasting."""
    first = struct.pack("<Q", past_ms)
    return [b"\x22" + first + text(listpack(
                b"past", past_ms, b"future", future_ms, b"lasting", 0)),
            b"\x23" + first + sizes(3, 1) + text(b"past") +
            size(future_ms - past_ms + 1) + text(b"future") + size(0) +
            text(b"lasting")]


def dragonfly_deadline(deadline_ms: int) -> bytes:
    return b"%d" % (deadline_ms // 1000 - DRAGONFLY_EPOCH_S)


def dragonfly_timed_set(past_ms: int, future_ms: int) -> bytes:
    return b"\x20" + size(3) + texts(
        b"past", dragonfly_deadline(past_ms), b"future",
        dragonfly_deadline(future_ms), b"lasting", b"-1")


def dragonfly_timed_hashes(deadline_ms: int) -> list[bytes]:
    """With the fields timed and lasting."""
    return [b"\x1f" + size(2) + texts(
                b"timed", b"1", dragonfly_deadline(deadline_ms),
                b"lasting", b"2", b"-1"),
            b"\x16" + size(2) + texts(b"timed", b"1") +
            struct.pack("<q", deadline_ms) + texts(b"lasting", b"2") +
            struct.pack("<q", -1)]


def keydb_deadline(member: bytes, deadline_ms: int) -> bytes:
    return aux(b"keydb-subexpire-key", member) + \
        aux(b"keydb-subexpire-when", b"%d" % deadline_ms)


BLOOM_HEADER = size(0) + 2 * NUMBER + sizes(0, 5, 100)
CHUNKS = size(5) + texts(b"abc", b"de")

# The RDB version, the name and a value of each type that a node lacks.
FOREIGN = [
    (14, "array", b"\x1c" + sizes(4, 1, 3) + sizes(0, 0) + text(b"long" * 9) +
     sizes(1, 1) + NUMBER + sizes(2, 2) + NUMBER + sizes(70000, 3) +
     text(b"s")),
    (81, "path hash", b"\x17" + size(2) + text(b"/a") + size(1) +
     texts(b"f", b"v") + text(b"/b") + size(0)),
    (9, "cron job", b"\x40" + text(b"return 1") + 2 * NUMBER + size(1) +
     text(b"key") + size(2) + texts(b"a", b"b")),
    (9, "Bloom filter", b"\x21" + BLOOM_HEADER + sizes(1, 7) + text(b"bits")),
    (9, "Bloom filter", b"\x22" + BLOOM_HEADER + sizes(1, 7) + CHUNKS),
    (9, "count-min sketch", b"\x23" + sizes(3, 2, 9) + 6 * NUMBER),
    (9, "top-k", b"\x24" + sizes(0, 2, 1, 1) + NUMBER + size(1) +
     text(b"item") + size(4) + text(bytes(4))),
    (9, "cuckoo filter", b"\x25" + sizes(2, 20, 1, 4, 1, 0, 2) + 2 * CHUNKS),
]
