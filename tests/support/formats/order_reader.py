"""Lists, sorted sets and streams, per common/engine/types/FORMAT.md: how a
store holds them, and how a batch changes them.

Like format_reader.py, this is written from the specification. Mutations are
applied to plain Python lists, to check that trees and heads have the same
contents.
"""

import struct

from support.formats.format_reader import Input, bucket_of, need, varint_size

SORTED_SET, LIST, STREAM = 3, 4, 5
HASH = 1
LAST = b"\xff" * 16


def take_element(fields, kind):
    """(member, rest): of a list the rest is empty, of a sorted set a score."""
    if kind == STREAM:
        size = fields.varint()
        return fields.bytes(16), fields.bytes(size)
    member = fields.bytes(fields.varint())
    if kind == SORTED_SET:
        return member, struct.unpack("<d", fields.bytes(8))[0]
    return member, b""


def take_row(data, kind):
    fields, row = Input(data), []
    while fields.left() > 0:
        row.append(take_element(fields, kind))
    return row


def row_bytes(row, kind):
    """As the head counts them: of a sorted set those of its hash."""
    rest = {SORTED_SET: 9, LIST: 0}
    return sum(len(member) + (len(value) + varint_size(len(value))
                              if kind == STREAM else
                              varint_size(len(member)) + rest[kind])
               for member, value in row)


# -- Reading ----------------------------------------------------------------


class Tree:
    """A large value of a store, whose entries are given by their keys."""

    sparse_end = 0  # for bucket_of()

    def __init__(self, entry, entries, mark):
        self.entries, self.kind = entries, entry.type
        self.space = b"\xff" * mark + b"\x02"
        fields = Input(entry.value)
        first = fields.number(1)
        has_ends = first == 0x60 | LIST
        need(first == 0x20 | self.kind or has_ends and self.kind == LIST,
             "large value: head")
        self.version = fields.u64()
        self.seed = fields.bytes(8) if self.kind == SORTED_SET else b""
        self.count, self.bytes = fields.varint(), fields.varint()
        self.buckets = fields.varint() if self.kind == SORTED_SET else 0
        _, self.next, self.level = (fields.varint() for _ in range(3))
        for _ in range(4 if self.kind == LIST else 0):
            fields.varint()
        ends = [fields.varint() for _ in range(4 if has_ends else 0)]
        ends = [self.read_end(fields, *ends[i:i + 2])
                for i in range(0, len(ends), 2)] or [[], []]
        self.nodes = 0
        self.row = ends[0] + self.read_row(
            fields.bytes(fields.left()), self.level) + ends[1]

    def read_end(self, fields, count, size):
        """The first or the last elements of a list."""
        row = take_row(fields.bytes(size), LIST)
        need(len(row) == count, "large value: elements at an end")
        return row

    def beside(self, number):
        return self.entries[self.space + b"\x01" + struct.pack(
            ">QI", self.version, number)]

    def read_node(self, number, level):
        entry = self.beside(2 * number + 1)
        need(entry.type == self.kind and number < self.next, "node")
        self.nodes += 1
        fields = Input(entry.value)
        need(fields.number(1) == (0x40 if level else 0) | self.kind, "node")
        count = fields.varint() if level == 0 else None
        row = self.read_row(fields.bytes(fields.left()), level)
        need(count in (None, len(row)), "leaf: count")
        return row

    def read_row(self, data, level):
        """All elements below the children of a node, or those of a leaf."""
        if level == 0:
            return take_row(data, self.kind)
        fields, found = Input(data), []
        while fields.left() > 0:
            number, count, bound = fields.u32(), fields.u32(), None
            if self.kind == SORTED_SET:
                member, score = take_element(fields, SORTED_SET)
                bound = score, member
            elif self.kind == STREAM:
                bound = fields.bytes(16)
            below = self.read_node(number, level - 1)
            need(len(below) == count, "node: count")
            if bound is not None and found:
                need(self.place(found[-1]) < bound <= self.place(below[0]),
                     "node: bound")
            found += below
        return found

    def place(self, element):
        return (element[0] if self.kind == STREAM else
                (element[1], element[0]))

    def check(self):
        """Whether all that the head says is so, and nothing is left over."""
        need(len(self.row) == self.count, "large value: count")
        need(row_bytes(self.row, self.kind) == self.bytes, "its bytes")
        name = self.space + b"\x01" + struct.pack(">Q", self.version)
        others = [key for key in self.entries if key.startswith(name) and
                  len(key) > len(name)]
        if self.kind == SORTED_SET:
            hashed = {}
            for key in others:
                number, = struct.unpack(">I", key[len(name):])
                if number % 2 == 0:
                    hashed.update(self.read_bucket(number))
            need(hashed == dict(self.row), "sorted set: its hash")
        trees = [key for key in others if key[-1] % 2 == 1]
        need(len(trees) == self.nodes, "nodes that nobody has")

    def read_bucket(self, number):
        fields, found = Input(self.beside(number).value), {}
        need(fields.number(1) == HASH, "bucket")
        for _ in range(fields.varint()):
            member_size, value_size = fields.varint(), fields.varint()
            member = fields.bytes(member_size)
            need(value_size == 8 and bucket_of(self, member) == number,
                 "bucket: a member that is elsewhere")
            found[member], = struct.unpack("<d", fields.bytes(8))
        fields.end()
        return found


def read_value(entry, entries, mark):
    """The elements of a list, a sorted set or a stream, in their order."""
    if entry.value[0] >> 5 in (1, 3):
        tree = Tree(entry, entries, mark)
        tree.check()
        return tree.row
    fields = Input(entry.value)
    need(fields.number(1) == entry.type, "packed value")
    count = fields.varint()
    row = take_row(fields.bytes(fields.left()), entry.type)
    need(len(row) == count, "packed value: count")
    return row


# -- What lists do ----------------------------------------------------------


def cut(row, first, last):
    """Returns the elements between two ranks, and the rest."""
    first += len(row) if first < 0 else 0
    last += len(row) if last < 0 else 0
    first, last = max(first, 0), min(last, len(row) - 1)
    if first > last:
        return [], row
    return row[first:last + 1], row[:first] + row[last + 1:]


def change_list(row, op, flags, first, second, named):
    if op == 0:
        return row + named if flags & 1 else named[::-1] + row
    if op == 1:
        taken, left = ((row[-first:], row[:-first]) if flags & 1 else
                       (row[:first], row[first:]))
        return taken + left if flags & 8 else left + taken * (flags // 16)
    if op == 2:
        order = row[::-1] if first < 0 else row[:]
        for _ in range(abs(first) or len(row)):
            if named[0] in order:
                order.remove(named[0])
        return order[::-1] if first < 0 else order
    if op == 3:
        return cut(row, first, second)[0]
    if op == 4:
        if -len(row) <= first < len(row):
            row = row[:]
            row[first] = named[0]
        return row
    if op == 5 and named[0] in row:
        at = row.index(named[0]) + flags % 2
        return row[:at] + named[1:2] + row[at:]
    return named if op == 8 else row


def change_sorted_set(row, op, flags, first, second, named):
    scores = {} if op == 8 else dict(row)
    if op in (0, 8):
        for member, score in named:
            if flags & (1 if member in scores else 2):
                continue
            scores[member] = score + (scores.get(member, 0) if flags & 32
                                      else 0)
    elif op == 1:
        return row[:-first] if flags & 1 else row[first:]
    elif op == 2:
        for member, _ in named:
            scores.pop(member, None)
    elif op == 3 and flags & 1:
        low, high = named[0][1], named[1][1]
        return [(member, score) for member, score in row if not (
            low <= score <= high and not (flags & 4 and score == low) and
            not (flags & 8 and score == high))]
    elif op == 3:
        return cut(row, first, second)[1]
    return sorted(scores.items(), key=lambda item: (item[1], item[0]))


def varints(*numbers):
    out = b""
    for number in numbers:
        while number > 127:
            out += bytes([number & 127 | 128])
            number >>= 7
        out += bytes([number])
    return out


def change_stream(row, op, flags, first, second, named):
    state = Input(row[-1][1]) if row else None
    state = [state.varint() if row else 0 for _ in range(5)]
    entries = row[:-1]
    if op == 0:
        added = named[:-1] if flags & 16 else named
        last = struct.pack(">QQ", *state[:2])
        if added[0][0] <= last:
            return row
        entries = entries + added
        state[:2] = struct.unpack(">QQ", added[-1][0])
        state[4] += len(added)
    if op == 2:
        gone = {member for member, _ in named} & {key for key, _ in entries}
        entries = [entry for entry in entries if entry[0] not in gone]
        if gone:
            state[2:4] = max(tuple(state[2:4]),
                             struct.unpack(">QQ", max(gone)))
    if op == 4:
        state[:2] = struct.unpack(">QQ", named[0][0])
        if first >= 0:
            state[4] = first
    surplus = 0
    if flags & 8:
        surplus = max(len(entries) - first, 0)
    if flags & 16:
        surplus = sum(key < named[-1][0] for key, _ in entries)
    mark = LAST, varints(*state)
    if flags & 32 and surplus < len(entries):
        size = row_bytes(entries + [mark], STREAM) // (len(entries) + 1)
        surplus -= surplus % max(1, min(100, 4096 // (size - 16)))
    return entries[surplus:] + [mark]


CHANGES = {SORTED_SET: change_sorted_set, LIST: change_list,
           STREAM: change_stream}


def apply(commands):
    """The values that a batch of such lists makes of nothing."""
    values = {}
    for command in commands:
        fields = Input(command.value)
        head = fields.number(1)
        op, kind = head & 15, head >> 4
        flags, first, second = fields.varint(), fields.zigzag(), \
            fields.zigzag()
        named = take_row(fields.bytes(fields.left()), kind)
        row = values.get(command.key, [])
        if kind == LIST and flags & 2 and op == 0 and not row:
            continue
        values[command.key] = CHANGES[kind](row, op, flags, first, second,
                                            named)
    return {key: row for key, row in values.items() if row}
