"""Reads a data directory by storaged/FORMAT.md,
common/engine/command/FORMAT.md and common/engine/types/FORMAT.md.

Written from these texts, not from the code: that it reads what the engine has
written shows that they say everything. It checks every checksum and rule that
it meets; what does not hold raises Broken.
"""

import collections
import glob
import os
import struct

import xxhash

MASK = (1 << 64) - 1
GOLDEN_RATIO = 0x9e3779b97f4a7c15
PUT, TOMBSTONE, TYPED = 1, 2, 3
STRING, HASH, SET = 0, 1, 2

Entry = collections.namedtuple("Entry",
                               "key kind type sequence deadline value")
Head = collections.namedtuple(
    "Head", "kind version seed count bytes buckets sparse_end", defaults=[0])
Range = collections.namedtuple("Range", "start end sequence")
Record = collections.namedtuple("Record", "first count payload")
Command = collections.namedtuple(
    "Command", "sequence op flags database key value condition expiry delta "
    "source group_end")
State = collections.namedtuple("State", "clock mark since rules seed writers")


class Broken(Exception):
    """The bytes are not as the format says."""


def need(condition, what):
    if not condition:
        raise Broken(what)


def hash64(data, seed=0):
    return xxhash.xxh3_64_intdigest(data, seed=seed & MASK)


def read(*parts):
    with open(os.path.join(*parts), "rb") as file:
        return file.read()


class Input:
    """Takes fields off the front of bytes."""

    def __init__(self, data):
        self.data = data
        self.at = 0

    def left(self):
        return len(self.data) - self.at

    def number(self, size):
        return int.from_bytes(self.bytes(size), "little")

    def u32(self):
        return self.number(4)

    def u64(self):
        return self.number(8)

    def bytes(self, size):
        need(size <= self.left(), "cut short")
        self.at += size
        return self.data[self.at - size:self.at]

    def varint(self):
        value = shift = 0
        while True:
            byte = self.number(1)
            value |= (byte & 0x7f) << shift
            shift += 7
            if byte < 0x80:
                need(byte != 0 or shift == 7, "a varint is too long")
                need(value <= MASK, "a varint is over 64 bits")
                return value

    def zigzag(self):
        value = self.varint()
        return value >> 1 if value % 2 == 0 else -(value + 1 >> 1)

    def sized(self):
        return self.bytes(self.varint())

    def end(self):
        need(self.left() == 0, "bytes behind the end")


def varint_size(value):
    return max(value.bit_length() + 6, 7) // 7


def store_id(folder):
    data = read(folder, "store")
    need(len(data) == 40 and data[:8] == b"kvstore\n", "store")
    need(data[8:16] == struct.pack("<II", 1, 0), "store: version")
    need(hash64(data[:32]) == int.from_bytes(data[32:], "little"),
         "store: checksum")
    return data[16:32]


# -- Manifest ---------------------------------------------------------------

TABLE_FIELDS = ("level", "number", "size", "entries", "tombstones", "ranges",
                "raw_bytes", "sequence_min", "sequence_max", "deadline_min",
                "deadline_max", "expiring", "flags")


def take_table(fields):
    table = {name: fields.varint() for name in TABLE_FIELDS}
    table["first"] = fields.sized()
    table["last"] = fields.sized()
    table["steps"] = [tuple(fields.varint() for _ in range(3))
                      for _ in range(fields.varint())]
    return table


class Manifest:
    def __init__(self, shard, identity):
        line = read(shard, "current")
        name, check = line[:-1].split(b" ")
        need(line[-1:] == b"\n" and name[:9] == b"manifest-", "current")
        number = int(name[9:], 16)
        need(line == b"manifest-%016x %016x\n" %
             (number, hash64(struct.pack("<Q", number))), "current")
        data = read(shard, name.decode())
        magic, self.version, zero = struct.unpack_from("<8sII", data)
        need(magic == b"KVSVMAN1" and self.version in (1, 2) and zero == 0,
             "manifest")
        need(data[16:40] == struct.pack("<Q", number) + identity, "identity")
        need(hash64(data[:56], int.from_bytes(data[:8], "little")) ==
             int.from_bytes(data[56:64], "little"), "manifest: header")
        self.tables = {}
        self.sequence = self.clock = self.index = self.ceiling = 0
        self.state = b""
        at = 64
        while len(data) - at > 16:
            size, zero, check = struct.unpack_from("<IIQ", data, at)
            payload = data[at + 16:at + 16 + size]
            if (size == 0 or zero != 0 or len(payload) < size or
                    hash64(payload, number * GOLDEN_RATIO + at) != check):
                break
            self.apply(Input(payload))
            at += 16 + size
        need(at > 64, "manifest: no record")

    def apply(self, fields):
        while fields.left() > 0:
            tag = fields.number(1)
            if tag == 1:
                table = take_table(fields)
                self.tables[table["number"]] = table
            elif tag == 2:
                del self.tables[fields.varint()]
            elif tag == 3:
                self.sequence = fields.varint()
                self.clock = fields.varint()
                self.index = fields.varint()
                self.state = fields.sized()
                self.term = self.batches = 0
            elif tag == 5:
                self.term = fields.varint()
                self.batches = fields.varint()
            else:
                need(tag == 4, "manifest: tag %d" % tag)
                self.ceiling = fields.varint()


def read_state(data):
    """Of the writers it has id, last number and replies."""
    fields = Input(data)
    version, rules = fields.number(1), fields.number(1)
    need(version in (1, 2, 3, 4, 5, 6), "applied state: version")
    need(fields.bytes(2) == bytes(2), "applied state: zeroes")
    features = fields.u32()
    need((features != 0) == (version == 6), "applied state: features")
    features = features or (1 << version - 1) - 1
    need(rules == (features >> 1 & 7).bit_length(), "applied state: rules")
    clock = fields.u64()
    spaces = fields.u64() if version >= 2 else 0
    need((spaces & 0xff > 0) == (version >= 2), "applied state: spaces")
    seed = fields.bytes(8) if rules > 0 else b""
    need(rules == 0 or any(seed), "applied state: seed")
    writers = []
    for _ in range(fields.u32()):
        identity, last, answered, seen = (
            fields.bytes(8), fields.u64(), fields.u64(), fields.u64())
        need(answered <= last <= answered + 8 and seen <= clock, "writer")
        replies = [fields.bytes(fields.u32()) for _ in range(last - answered)]
        writers.append((identity, last, replies))
    fields.end()
    return State(clock, spaces & 0xff, spaces >> 8, rules, seed, writers)


# -- Hashes and sets --------------------------------------------------------


def take_elements(fields, kind):
    """Up to the end; a dictionary for a hash, a list for a set."""
    found = []
    while fields.left() > 0:
        sizes = [fields.varint() for _ in range(2 if kind == HASH else 1)]
        found.append(tuple(fields.bytes(size) for size in sizes))
    return dict(found) if kind == HASH else [member for member, in found]


def read_packed(data, kind):
    """The elements of a value, or of a bucket, which may have more bytes."""
    fields = Input(data)
    need(kind in (HASH, SET) and fields.number(1) == kind, "packed value: head")
    count = fields.varint()
    elements = take_elements(fields, kind)
    need(len(elements) == len(set(elements)) == count > 0, "packed value")
    return elements


def is_large(entry):
    """Whether the value is the head of a large one."""
    return entry.type != STRING and entry.value[0] >> 5 in (1, 5)


def read_head(data, kind):
    fields = Input(data)
    first = fields.number(1)
    need(first in (0x20 | kind, 0xa0 | HASH), "large value: head")
    head = Head(kind, fields.u64(), fields.bytes(8), fields.varint(),
                fields.varint(), fields.varint())
    if first >> 5 == 5:
        need(kind == HASH and 1 <= fields.varint() <= 1 << 19,
             "large value: removed fields")
    fields.end()
    head = head._replace(buckets=head.buckets % (1 << 32),
                         sparse_end=2 * (head.buckets >> 32))
    need(head.count > 0 and 1 <= head.buckets <= 1 << 31, "large value: head")
    return head


def bucket_of(head, member):
    """The number of the bucket that has the member."""
    value = hash64(member, int.from_bytes(head.seed, "little")) & 0xffffffff
    if value < head.sparse_end:
        return value - value % 2
    level = head.buckets.bit_length() - 1
    is_halved = value >> 32 - level < head.buckets - (1 << level)
    rest = 32 - level - is_halved
    return value >> rest << rest


def read_large(key, entries, mark):
    """All elements of the value that a key has. `entries` are those that hold,
    by their keys as they stand in the store; `mark` is the size of the mark."""
    space = b"\xff" * mark + b"\x02"
    head = read_head(entries[key].value, entries[key].type)
    name = space + b"\x01" + struct.pack(">Q", head.version)
    need(entries[name].value == key, "large value: its key")
    need(any(other.startswith(space + b"\0") and other[-8:] == name[-8:]
             for other in entries), "large value: nobody looks at it")
    found, size = [], 0
    for other in sorted(entries):
        if not other.startswith(name) or other == name:
            continue
        number, = struct.unpack(">I", other[len(name):])
        elements = read_packed(entries[other].value, head.kind)
        need(all(bucket_of(head, member) == number for member in elements),
             "large value: an element in another bucket")
        found += elements.items() if head.kind == HASH else elements
        # What stands before the elements is their number, and a byte.
        size += len(entries[other].value) - 1 - varint_size(len(elements))
    need((len(found), size) == (head.count, head.bytes), "large value: count")
    wanted = max(min(size // 256, len(found), 1 << 31),
                 256 if head.sparse_end else 1)
    need(head.buckets // 4 <= wanted <= head.buckets, "large value: buckets")
    return dict(found) if head.kind == HASH else found


def read_list(data):
    """Operation, type and elements of the list of an ELEMENTS; of a POP how
    many, and the state that it begins with; of a COLLECT its fields."""
    fields = Input(data)
    head = fields.number(1)
    op, kind = head & 15, head >> 4
    need(op <= 9 and kind in (HASH, SET), "list")
    if op == 6:
        elements = fields.u32(), fields.u64()
        fields.end()
        return op, kind, elements
    if op == 9:
        need(kind == HASH, "list: type")
        elements = fields.u64(), fields.u64(), fields.number(1), [
            fields.u32() for _ in range(fields.left() // 4)]
        fields.end()
        need(elements[2] < 4 and len(elements[3]) <= 1024, "list: COLLECT")
        return op, kind, elements
    elements = take_elements(fields, SET if op in (2, 3, 7) else kind)
    need(len(data) <= (1 << 20 if len(elements) == 1 else 1 << 18), "list")
    return op, kind, elements


# -- Tables -----------------------------------------------------------------

CHECKSUM = 0x40
SMALL_VALUE = 1024


def lz4_block(data):
    """Unpacks an LZ4 block."""
    out = bytearray()
    fields = Input(data)

    def length(nibble):
        total = nibble
        more = 255 if nibble == 15 else 0
        while more == 255:
            more = fields.number(1)
            total += more
        return total

    while True:
        token = fields.number(1)
        out += fields.bytes(length(token >> 4))
        if fields.left() == 0:
            break
        offset = fields.number(2)
        count = length(token & 15) + 4
        need(0 < offset <= len(out), "LZ4: offset")
        for _ in range(count):
            out.append(out[-offset])
    return bytes(out)


def unpack_block(data, size):
    """The raw bytes of a block from the packed ones."""
    fields = Input(data)
    count, bits, least = fields.number(2), fields.number(1), fields.u64()
    need(bits <= 56, "packed: bits")
    stream = int.from_bytes(fields.bytes((count * bits + 7) // 8), "little")
    sequences = [least + (stream >> i * bits & (1 << bits) - 1)
                 for i in range(count)]
    need(not count or max(sequences) - least >> max(bits - 1, 0) == (bits > 0)
         and min(sequences) == least, "packed: sequences")
    shapes = [(fields.number(1), fields.u32(), fields.number(2))
              for _ in range(count)]
    deadlines = [fields.bytes(8) if flags & 4 else b""
                 for flags, _, _ in shapes]
    shared = [fields.number(1) for _ in range(count)]
    keys, before = [], b""
    for common, (_, _, key_size) in zip(shared, shapes):
        need(common <= min(len(before), key_size), "packed: keys")
        before = before[:common] + fields.bytes(key_size - common)
        keys.append(before)
    raw, places = b"", b""
    for index, (flags, value_size, key_size) in enumerate(shapes):
        places += struct.pack("<H", len(raw) // 4)
        raw += struct.pack("<QIH", sequences[index] << 8 | flags, value_size,
                           key_size)
        checksum = bytes(4 if flags & CHECKSUM else 0)
        raw += checksum + deadlines[index] + keys[index]
        raw += fields.bytes(value_size) + checksum * (value_size > SMALL_VALUE)
        raw += bytes(-len(raw) % 4)
    fields.end()
    raw += places + bytes(2 * (count % 2 == 0)) + struct.pack("<H", count)
    need(len(raw) == size, "packed: size")
    return raw


def make_entry(key, tag, deadline, value):
    """What the tag of a table or memtable says with it."""
    kind, what = tag & 3, tag >> 3 & 31
    need(kind > 0 and (kind == TYPED) == (what > 0), "entry: flags")
    need(what in (0, 1, 2, 3, 4, 5, 7), "entry: type")
    return Entry(key, kind, what, tag >> 8, deadline, value)


def take_entries(raw):
    """(position, entry) of each entry in the raw bytes of a block."""
    count = int.from_bytes(raw[-2:], "little")
    array = (2 * count + 2 + 3) & ~3
    need(count > 0 and array <= len(raw), "block: count")
    end = len(raw) - array
    at = 0
    for index in range(count):
        place = int.from_bytes(raw[end + 2 * index:][:2], "little") * 4
        need(place == at, "block: places")
        tag, value_size, key_size = struct.unpack_from("<QIH", raw, at)
        deadline = 0
        need(key_size > 0, "block: entry")
        start = at
        at += 18 if tag & CHECKSUM else 14
        if tag & 4:
            deadline, = struct.unpack_from("<Q", raw, at)
            at += 8
        key, value = raw[at:at + key_size], raw[at + key_size:][:value_size]
        at += key_size + value_size
        at += 4 if tag & CHECKSUM and value_size > SMALL_VALUE else 0
        need(not any(raw[at:(at + 3) & ~3]), "block: padding")
        at = (at + 3) & ~3
        yield start, make_entry(key, tag & ~CHECKSUM, deadline, value)
    need(at == end, "block: bytes behind the entries")


class Table:
    """All that a table's file says; everything is checked against the rest."""

    BLOCKS, RANGES, KEYS, SEPARATORS, TABLE, INDEX, SUMS = range(7)

    def __init__(self, path, number, identity):
        self.data = data = read(path)
        footer = data[-208:]
        need(footer[-8:] == b"VKTABLE\n", "footer: magic")
        self.version, size = struct.unpack_from("<II", footer, 192)
        need(self.version in (1, 2, 3) and size == 208, "footer")
        self.number, = struct.unpack_from("<Q", footer)
        need(self.number == number and footer[8:24] == identity, "identity")
        need(self.check(footer[:184], 8, 0) ==
             int.from_bytes(footer[184:192], "little"), "footer: checksum")
        numbers = struct.unpack_from("<4Q14Q4I", footer, 24)
        need(numbers[0] == len(data), "footer: size")
        self.tail = data[numbers[1]:numbers[1] + numbers[2]]
        need(numbers[1] + numbers[2] == len(data) - 208, "tail: place")
        need(self.check(self.tail, 7, 0) == numbers[3], "tail: checksum")
        self.places = list(zip(numbers[4:18:2], numbers[5:18:2]))
        self.bits, self.common, self.kind, self.salt = numbers[18:]
        need((self.version == 3) == (self.salt != 0), "footer: salt")
        need((self.kind == 0) == (self.bits == 0), "footer: compression")
        self.read_tail()
        self.read_blocks()
        need(self.version == 3 or (self.version == 2) == any(
            entry.kind == TYPED for entry in self.entries), "footer: version")
        self.read_ranges()
        self.check_separators()
        self.check_index()

    def check(self, data, what, index):
        return hash64(data, self.number * GOLDEN_RATIO + (what << 40) + index)

    def salted(self, data, offset, fields=0):
        """A checksum of version 3."""
        context = ((self.salt << 32) + offset) * GOLDEN_RATIO + fields
        return ((hash64(data) ^ context) * GOLDEN_RATIO & MASK) >> 32

    def entry_checksums(self, data, start):
        """Offset and right value of each checksum of the entry at `start`."""
        tag, value_size, key_size = struct.unpack_from("<QIH", data, start)
        value = start + (26 if tag & 4 else 18) + key_size
        end = value + value_size
        is_large = value_size > SMALL_VALUE
        yield start + 14, self.salted(
            bytes(data[start + 18:value if is_large else end]), start,
            tag + (value_size + (key_size << 32)) * 0xc2b2ae3d27d4eb4f)
        if is_large:
            yield end, self.salted(bytes(data[value:end]), value)

    def need_checksum(self, offset, checksum, what):
        need(self.data[offset:offset + 4] == struct.pack("<I", checksum),
             what + ": checksum")

    def section(self, which):
        offset, size = self.places[which]
        return self.data[offset:offset + size]

    def read_tail(self):
        fields = Input(self.tail)
        summary = Input(fields.bytes(fields.u32()))
        names = TABLE_FIELDS[3:9] + ("expiring", "deadline_min",
                                     "deadline_max")
        self.summary = {name: summary.u64() for name in names}
        self.summary["flags"] = summary.u32()
        first, last, steps = summary.u32(), summary.u32(), summary.u32()
        self.summary["steps"] = [
            (summary.u64(), summary.u64(), summary.u64())
            for _ in range(steps)]
        self.summary["first"] = summary.bytes(first)
        self.summary["last"] = summary.bytes(last)
        summary.end()
        end = 0
        for which, (offset, size) in enumerate(self.places):
            need(offset % 64 == 0 and offset >= end, "section: place")
            end = offset + size
            sums = Input(self.section(self.SUMS)) if which == 0 else fields
            for piece in range((size + 4095) // 4096):
                part = self.section(which)[4096 * piece:][:4096]
                need(self.check(part, which, piece) & 0xffffffff ==
                     sums.u32(), "section %d: checksum" % which)
            if which == 0:
                need(offset == 0, "blocks: place")
                sums.end()
        fields.end()

    def read_blocks(self):
        self.entries, self.block_keys, self.locators = [], [], []
        self.sealed_entries = []
        expected = 0
        records = self.section(self.TABLE)
        for index in range(len(records) // 16):
            offset, stored, size = struct.unpack_from("<QII", records,
                                                      16 * index)
            need(offset == expected, "blocks: a gap")
            data = self.data[offset:offset + stored]
            need(stored == size or self.kind == 1, "only LZ4 is read here")
            raw = (data if stored == size
                   else unpack_block(lz4_block(data), size))
            self.take_block(index, offset, raw, stored == size)
            expected = offset + stored
            if self.salt:
                self.need_checksum(expected, self.salted(
                    data[-2:] if stored == size else data, offset,
                    (index << 32) + size), "block")
                expected += 4
        for start in self.sealed_entries:
            for offset, checksum in self.entry_checksums(self.data, start):
                self.need_checksum(offset, checksum, "entry")
        need(expected == self.places[self.BLOCKS][1], "blocks: size")

    def take_block(self, index, offset, raw, is_stored_raw):
        keys = []
        for position, entry in take_entries(raw):
            need(not self.entries or self.entries[-1].key < entry.key,
                 "keys do not ascend")
            need(bool(raw[position] & CHECKSUM) == bool(self.salt),
                 "entry: version")
            if self.salt and is_stored_raw:
                self.sealed_entries.append(offset + position)
            self.entries.append(entry)
            keys.append(entry.key)
            self.locators.append(
                (offset + position) // 4 if self.bits == 0
                else (index << self.bits) + position // 4)
        self.block_keys.append((keys[0], keys[-1]))

    def read_ranges(self):
        fields = Input(self.section(self.RANGES))
        self.ranges = []
        while fields.left() > 0:
            sequence, start, end = fields.u64(), fields.u32(), fields.u32()
            self.ranges.append(
                Range(fields.bytes(start), fields.bytes(end), sequence))

    def check_separators(self):
        keys, records = self.section(self.KEYS), self.section(self.SEPARATORS)
        common = keys[:self.common]
        need(len(records) // 16 == max(len(self.block_keys) - 1, 0),
             "separators: number")
        for index in range(len(records) // 16):
            first, offset, size = struct.unpack_from("<QII", records,
                                                     16 * index)
            rest = keys[offset:offset + size]
            need(first == int.from_bytes(rest[:8].ljust(8, b"\0"), "big"),
                 "separator: first bytes")
            need(self.block_keys[index][1] < common + rest <=
                 self.block_keys[index + 1][0], "separator: order")

    def check_index(self):
        section = self.section(self.INDEX)
        lines = len(section) // 64
        load = (8 if self.bits == 0 else 10) - (self.version == 3)
        for line in range(lines if self.salt else 0):
            data = section[64 * line:64 * line + 60]
            need(data[11] == 0, "index: the last slot")
            self.need_checksum(self.places[self.INDEX][0] + 64 * line + 60,
                               self.salted(data, line), "index")
        need(lines == (len(self.entries) + load - 1) // load, "index: lines")
        used = sum(byte != 0 for line in range(lines)
                   for byte in section[64 * line:64 * line + 12])
        need(used == len(self.entries), "index: slots")
        for entry, locator in zip(self.entries, self.locators):
            value = hash64(entry.key)
            fingerprint = value & 0xff or 1
            mark = 1 << (value >> 8 & 31)
            line = (value >> 32) * lines >> 32
            while True:
                data = section[64 * line:64 * line + 64]
                places = struct.unpack_from("<12I", data, 16)
                if (fingerprint, locator) in zip(data, places[:12]):
                    break
                need(struct.unpack_from("<I", data, 12)[0] & mark,
                     "index: an entry is missing")
                line = (line + 1) % lines


# -- Journal and batches ----------------------------------------------------


def read_segment(data, identity):
    """The first sequence, and the records up to the first that is none."""
    need(data[:16] == b"kvjournl" + struct.pack("<II", 1, 0), "segment")
    need(data[16:32] == identity, "segment: identity")
    number, first, size, seed = struct.unpack_from("<4Q", data, 32)
    need(hash64(data[:56]) == seed and size % 4096 == 0, "segment: header")
    records = []
    at = 64
    while at < len(data) and data[at] != 0:
        fields = Input(data)
        fields.at = at
        try:
            head = fields.varint()
            count = fields.varint() if head & 1 else 2
            sequence = first + fields.varint()
            durable = (8 * fields.varint() if head & 2 else
                       at - fields.varint() if head & 4 else at)
            seeded = hash64(data[at:fields.at], seed + at)
            check, payload_check = fields.number(2), fields.u64()
            payload = fields.bytes(head >> 3)
        except Broken:
            break
        if (len(payload) == 0 or seeded & 0xffff != check or
                hash64(payload, seeded) != payload_check):
            break
        need(0 <= durable <= at, "record: durable bytes")
        records.append(Record(sequence, count, payload))
        at = fields.at
    return number, first, records


def read_journal(shard, identity, after):
    """The records above `after`, in order, without a gap."""
    segments = []
    for path in glob.glob(os.path.join(shard, "journal", "*.log")):
        number, first, records = read_segment(read(path), identity)
        need(os.path.basename(path) == "%016x.log" % number, "segment: name")
        segments.append((number, first, records))
    segments.sort()
    found = []
    for _, first, records in segments:
        for record in records:
            need(not found or found[-1].first + found[-1].count ==
                 record.first, "journal: a gap")
            found.append(record)
    return [record for record in found
            if record.first + record.count - 1 > after]


def take_command(fields, sequence):
    head = fields.number(1)
    need(head & 0x80 == 0, "command: head")
    op = head & 7 | head >> 3 & 8
    flags = fields.number(2) if head & 0x10 else 0
    need((flags > 0) == (head & 0x10 > 0) and flags < 0x1000, "command: flags")
    database = fields.number(1) if head & 0x20 else 0
    need((database > 0) == (head & 0x20 > 0), "command: database")
    key_size = fields.varint()
    value_size = fields.varint() if op == 1 or op >= 6 else 0
    key, value = fields.bytes(key_size), fields.bytes(value_size)
    condition = fields.varint() if flags & 0x04 else None
    expiry = fields.zigzag() if flags & 0x60 else None
    delta = fields.zigzag() if op == 3 or op >= 9 else None
    source = fields.number(1) if op == 7 else None
    need(1 <= op <= 13 and (op != 13 or delta in (1, 2, 3)),
         "command: operation")
    return Command(sequence, op, flags, database, key, value, condition,
                   expiry, delta, source, bool(head & 8))


def command_version(command):
    """The first version of a batch that can have it."""
    if command.op == 13:
        return 2 + command.delta
    return 2 if (command.database or command.flags & 0x800 or
                 command.op >= 7) else 1


def read_batch(data, first_sequence):
    """The commands of a batch that starts at `first_sequence`."""
    fields = Input(data)
    head = fields.number(1)
    fields.number(6)  # the stamp
    version = head & 7
    kind, before = head >> 3 & 3, head >> 5
    if kind > 0:
        need(any(fields.bytes(8)), "batch: writer")
    need(kind < 3 and (fields.varint() > before if kind == 2 else before == 0),
         "batch: number")
    commands = []
    while fields.left() > 0:
        commands.append(
            take_command(fields, first_sequence + 1 + len(commands)))
    need(version == max(map(command_version, commands), default=1),
         "batch: version")
    need(bool(commands) == (kind == 2), "batch: commands")
    need(not commands or commands[-1].group_end, "batch: groups")
    return commands


# -- The runtime directory --------------------------------------------------


def read_control(path):
    data = read(path)
    need(len(data) == 4096 and data[:8] == b"kvkctrl\0", "control")
    need(hash64(data[:56], int.from_bytes(data[:8], "little")) ==
         int.from_bytes(data[56:64], "little"), "control: checksum")
    names = ("view", "sequence", "clock", "offset", "write_state",
             "incarnation")
    return data[16:32], dict(zip(names, struct.unpack_from("<6Q", data, 64)))


def read_view(path):
    """Numbers of the memtables and, of the tables, (number, level)."""
    data = read(path)
    number, = struct.unpack_from("<Q", data, 32)
    need(data[:8] == b"\x01kvview\0", "view: magic")
    need(hash64(data[:-8], number) == int.from_bytes(data[-8:], "little"),
         "view: checksum")
    memtables, tables, size = struct.unpack_from("<IIQ", data, 72)
    need(size == len(data) == 88 + 8 * memtables + 112 * tables + 8,
         "view: size")
    numbers = struct.unpack_from("<%dQ" % memtables, data, 88)
    places = [88 + 8 * memtables + 112 * i for i in range(tables)]
    return number, list(numbers), [
        (struct.unpack_from("<Q", data, at)[0], data[at + 40])
        for at in places]


class Memtable:
    """The newest entry of each key, found along both ways of the file."""

    def __init__(self, path, identity):
        self.data = data = read(path)
        need(data[:12] == struct.pack("<QI", 0x6c6261746d656d6b, 1), "magic")
        need(data[24:40] == identity, "memtable: identity")
        need(hash64(data[:64]) == self.number(64, 8), "memtable: checksum")
        need(self.number(48, 8) == len(data), "memtable: size")
        self.buckets = self.number(56, 4)
        self.entries = {}
        places = []
        node = self.number(192, 4)
        while node:
            places.append(node)
            entry = self.entry(node)
            self.entries[entry.key] = entry
            need(node in self.chain(entry.key), "memtable: bucket")
            need(self.number(8 * node + 4, 4) < node, "memtable: chain")
            node = self.number(8 * node + 4, 4)
        need(len(places) == len(self.entries), "memtable: a key twice")
        self.check_order(set(places))

    def number(self, at, size):
        return int.from_bytes(self.data[at:at + size], "little")

    def entry(self, node):
        at = 8 * node
        size = self.number(at + 16, 4)
        key = self.data[at + 20:at + 20 + size]
        at = 8 * self.number(at + 8, 4)
        tag, value_size = self.number(at, 8), self.number(at + 12, 4)
        at += 16
        deadline = 0
        if tag & 4:
            deadline = self.number(at, 8)
            at += 8
        return make_entry(key, tag, deadline, self.data[at:at + value_size])

    def chain(self, key):
        value = hash64(key)
        bucket = self.number(256 + 8 * (value % self.buckets), 8)
        need(bucket >> 32 & 1 << (value >> 59), "memtable: mark")
        node = bucket & 0xffffffff
        while node:
            yield node
            node = self.number(8 * node, 4)

    def check_order(self, places):
        """Runs ascend, and cover all nodes but at most 32."""
        covered = []
        order = 8 * self.number(196, 4)
        for index in range(self.number(order + 12, 4) if order else 0):
            run = 8 * self.number(order + 16 + 4 * index, 4)
            count, prefix = self.number(run, 4), self.number(run + 4, 4)
            nodes = [self.number(run + 8 + count + 4 * i, 4)
                     for i in range(count)]
            keys = [self.entry(node).key for node in nodes]
            need(keys == sorted(keys), "memtable: order")
            need(len({key[:prefix] for key in keys}) == 1, "memtable: prefix")
            for i, key in enumerate(keys[::8]):
                rest = key[prefix:prefix + 8].ljust(8, b"\0")
                need(self.number(run + 8 + 8 * i, 8) ==
                     int.from_bytes(rest, "big"), "memtable: fence")
            covered += nodes
        need(len(set(covered)) == len(covered), "memtable: covered twice")
        need(set(covered) <= places and
             len(places) - len(covered) <= 32, "memtable: covered")
