"""The effect of mutations on large values, per common/engine/types/FORMAT.md.

Like format_reader.py, this is written from the specification. That it produces
the same entries as the engine shows that another program could apply the same
log. It covers the contents of tests/golden/batch-large: successful groups, in
collection format version 2.
"""

import struct

from support.formats.format_reader import (
    HASH, MASK, STRING, Head, bucket_of, read_head, read_list, read_packed,
    varint_size)

SMALL_BYTES_MAX = 2048
LOOK_MS = 600000
PUT, POP, READ, COLLECT = 0, 6, 7, 9


def splitmix64(state):
    while True:
        state = state + 0x9e3779b97f4a7c15 & MASK
        mixed = (state ^ state >> 30) * 0xbf58476d1ce4e5b9 & MASK
        mixed = (mixed ^ mixed >> 27) * 0x94d049bb133111eb & MASK
        yield mixed ^ mixed >> 31


def varint(value):
    return bytes([value >> 7 * i & 0x7f | 0x80 for i in
                  range(varint_size(value) - 1)] +
                 [value >> 7 * (varint_size(value) - 1)])


def element(kind, member, value):
    sizes = varint(len(member)) + (varint(len(value)) if kind == HASH else b"")
    return sizes + member + value


def size_of(kind, elements):
    return sum(len(element(kind, *each)) for each in elements.items())


def write_packed(kind, elements):
    return bytes([kind]) + varint(len(elements)) + b"".join(
        element(kind, *each) for each in elements.items())


def write_head(head):
    return (bytes([0x20 | head.kind]) + struct.pack("<Q", head.version) +
            head.seed + varint(head.count) + varint(head.bytes) +
            varint(head.buckets))


def needed(count, size):
    return max(1, min(size // 256, count, 1 << 31))


class Store:
    """The entries are (type, value, sequence), by their keys in the store."""

    def __init__(self, mark, seed, now_ms):
        self.space = b"\xff" * mark + b"\x02"
        self.seed, self.now_ms = seed, now_ms
        self.entries = {}

    def apply(self, command, is_move):
        self.sequence = command.sequence
        if command.op == 2:
            self.leave(command.key)
            del self.entries[command.key]
        elif command.op == 7:
            assert is_move
            kind, value, _ = self.entries[command.value]
            self.put(command.key, kind, value)
            self.put(self.owner(read_head(value, kind).version), STRING,
                     command.key)
        else:
            op, kind, listed = read_list(command.value)
            if op == COLLECT:
                self.collect(*listed)
            elif command.key in self.entries:
                self.change(command.key, op, kind, listed)
            else:
                self.make(command.key, kind, named(kind, listed))

    def put(self, key, kind, value):
        self.entries[key] = kind, value, self.sequence

    def owner(self, version):
        return self.space + b"\x01" + struct.pack(">Q", version)

    def due(self, time_ms, version):
        return self.space + b"\0" + struct.pack(">QQ", time_ms, version)

    def leave(self, key):
        kind, value, _ = self.entries[key]
        version = read_head(value, kind).version
        self.put(self.due(self.now_ms | 1, version), STRING, bytes(8))

    def read(self, head, number):
        entry = self.entries.get(self.owner(head.version) +
                                 struct.pack(">I", number))
        return {} if entry is None else named(
            head.kind, read_packed(entry[1], head.kind))

    def write(self, head, number, elements):
        """If it has changed."""
        key = self.owner(head.version) + struct.pack(">I", number)
        if elements:
            self.put(key, head.kind, write_packed(head.kind, elements))
        else:
            self.entries.pop(key, None)

    def make(self, key, kind, elements):
        size = size_of(kind, elements)
        assert size > SMALL_BYTES_MAX
        head = Head(kind, self.sequence, self.seed, len(elements), size,
                    needed(len(elements), size))
        for number, part in self.sort(head, elements):
            self.write(head, number, part)
        self.put(self.owner(head.version), STRING, key)
        due_ms = (self.now_ms + LOOK_MS + 1) & ~1
        self.put(self.due(due_ms, head.version), STRING,
                 struct.pack("<Q", LOOK_MS))
        self.put(key, kind, write_head(head))

    def sort(self, head, elements):
        parts = {}
        for member, value in elements.items():
            parts.setdefault(bucket_of(head, member), {})[member] = value
        return sorted(parts.items())

    def change(self, key, op, kind, listed):
        head = read_head(self.entries[key][1], kind)
        if op == READ:
            return
        if op == POP:
            head = self.pop(head, *listed)
        else:
            for number, part in self.sort(head, named(kind, listed)):
                old = self.read(head, number)
                new = ({**old, **part} if op == PUT else
                       {member: old[member] for member in old
                        if member not in part})
                head = self.replace(head, number, old, new)
        while head.buckets < needed(head.count, head.bytes):
            head = self.halve(head)
        while head.buckets // 4 > needed(head.count, head.bytes):
            head = self.join(head)
        self.put(key, kind, write_head(head))

    def replace(self, head, number, old, new):
        """PUT in a hash writes also what is as before."""
        if new != old or head.kind == HASH:
            self.write(head, number, new)
        return head._replace(
            count=head.count + len(new) - len(old),
            bytes=head.bytes + size_of(head.kind, new) -
            size_of(head.kind, old))

    def pop(self, head, count, state):
        numbers = splitmix64(state)
        for _ in range(min(count, head.count)):
            place, own = next(numbers) >> 32, splitmix64(next(numbers))
            starts = self.numbers(head)
            at = max(i for i, start in enumerate(starts) if start <= place)
            while not self.read(head, starts[at]):
                at = (at + 1) % len(starts)
            old = self.read(head, starts[at])
            taken = next(member for left, member in
                         zip(range(len(old), 0, -1), old)
                         if next(own) % left < 1)
            head = self.replace(head, starts[at], old, {
                member: old[member] for member in old if member != taken})
        return head

    @staticmethod
    def numbers(head):
        """Those of all buckets, in order."""
        level = head.buckets.bit_length() - 1
        halved = head.buckets - (1 << level)
        return sorted([n << 32 - level for n in range(1 << level)] +
                      [(2 * n + 1) << 31 - level for n in range(halved)])

    @staticmethod
    def halves(buckets):
        """The two halves of the split that raised the count to `buckets`."""
        level = (buckets - 1).bit_length() - 1
        first = buckets - 1 - (1 << level) << 32 - level
        return first, first + (1 << 31 - level)

    def halve(self, head):
        first, second = self.halves(head.buckets + 1)
        old = self.read(head, first)
        head = head._replace(buckets=head.buckets + 1)
        moved = {member: old[member] for member in old
                 if bucket_of(head, member) == second}
        if moved:
            self.write(head, first, {member: old[member] for member in old
                                     if member not in moved})
            self.write(head, second, moved)
        return head

    def join(self, head):
        first, second = self.halves(head.buckets)
        moved = self.read(head, second)
        if moved:
            self.write(head, first, {**self.read(head, first), **moved})
            self.write(head, second, {})
        return head._replace(buckets=head.buckets - 1)

    def collect(self, version, time_ms, flags, buckets):
        owner = self.owner(version)
        kind, value, _ = self.entries.get(self.entries[owner][1],
                                          (STRING, b"", 0))
        assert kind == STRING or read_head(value, kind).version != version
        assert self.due(time_ms, version) in self.entries
        assert flags == 3 and not buckets
        for key in [key for key in self.entries if key.startswith(owner)]:
            del self.entries[key]
        del self.entries[self.due(time_ms, version)]


def named(kind, elements):
    """Members of a set have no values."""
    return elements if kind == HASH else dict.fromkeys(elements, b"")
