"""Writes RDB files byte by byte, in the formats of Redis releases that the
tests cannot run."""

import base64
import struct

CRC_POLYNOMIAL = 0x95ac9329ac4bc9b5
END = b"\xff"
MODULE = 7  # the type of a module's value


def crc64(data):
    table = []
    for byte in range(256):
        for _ in range(8):
            byte = byte >> 1 ^ (CRC_POLYNOMIAL if byte & 1 else 0)
        table.append(byte)
    total = 0
    for byte in data:
        total = table[(total ^ byte) & 0xff] ^ total >> 8
    return total


def size(number):
    if number < 1 << 6:
        return bytes([number])
    if number < 1 << 14:
        return struct.pack(">H", 0x4000 | number)
    if number < 1 << 32:
        return b"\x80" + struct.pack(">I", number)
    return b"\x81" + struct.pack(">Q", number)


def text(data):
    """As it is, even if it is a number."""
    return size(len(data)) + data


def module_id(name, encoding):
    """The nine letters of a name have the values that base64 gives them."""
    letters = base64.urlsafe_b64decode(name + b"AAA")[:8]
    return size(int.from_bytes(letters, "big") | encoding)


def document(saved, encoding=3):
    """A value of RedisJSON: text, or CBOR in encoding 4."""
    return module_id(b"ReJSON-RL", encoding) + b"\x05" + text(saved) + b"\x00"


def integer(number):
    for kind, form in enumerate("bhi"):
        if -1 << (8 << kind) - 1 <= number < 1 << (8 << kind) - 1:
            return bytes([0xc0 + kind]) + struct.pack("<" + form, number)
    raise ValueError(number)


def repeated(byte, count):
    """LZF: the byte, and then what came one byte before, over and over."""
    parts = [b"\x00" + byte]
    left = count - 1
    while left >= 3:
        length = min(left, 264)
        parts.append(bytes([(length - 2) << 5, 0]) if length < 9 else
                     bytes([7 << 5, length - 9, 0]))
        left -= length
    if left:
        parts.append(bytes([left - 1]) + byte * left)
    packed = b"".join(parts)
    return b"\xc3" + size(len(packed)) + size(count) + packed


def intset(width, *numbers):
    form = {2: "h", 4: "i", 8: "q"}[width]
    return struct.pack("<II%d%s" % (len(numbers), form), width, len(numbers),
                       *numbers)


def zipmap(*pairs):
    """Fields with their values, behind some of which bytes are free."""
    def length(data):
        return bytes([len(data)]) if len(data) < 254 else \
            b"\xfe" + struct.pack("<I", len(data))
    parts = [bytes([min(len(pairs), 254)])]
    for number, (field, value) in enumerate(pairs):
        free = number % 3
        parts += [length(field), field, length(value), bytes([free]), value,
                  b"?" * free]
    return b"".join(parts) + END


def ziplist_entry(item):
    if isinstance(item, bytes):
        head = bytes([len(item)]) if len(item) < 64 else \
            struct.pack(">H", 0x4000 | len(item)) if len(item) < 16384 else \
            b"\x80" + struct.pack(">I", len(item))
        return head + item
    if 0 <= item <= 12:
        return bytes([0xf1 + item])
    for head, width in ((0xfe, 1), (0xc0, 2), (0xf0, 3), (0xd0, 4), (0xe0, 8)):
        if -1 << 8 * width - 1 <= item < 1 << 8 * width - 1:
            return bytes([head]) + item.to_bytes(width, "little", signed=True)
    raise ValueError(item)


def ziplist(*items):
    parts = []
    before = 0
    for item in items:
        head = bytes([before]) if before < 254 else \
            b"\xfe" + struct.pack("<I", before)
        parts.append(head + ziplist_entry(item))
        before = len(parts[-1])
    body = b"".join(parts)
    return struct.pack("<IIH", len(body) + 11, 10 + len(body) - before,
                       len(items)) + body + END


def listpack_entry(item):
    if isinstance(item, bytes):
        head = bytes([0x80 | len(item)]) if len(item) < 64 else \
            struct.pack(">H", 0xe000 | len(item)) if len(item) < 4096 else \
            b"\xf0" + struct.pack("<I", len(item))
        return head + item
    if 0 <= item < 128:
        return bytes([item])
    if -4096 <= item < 4096:
        return struct.pack(">H", 0xc000 | item & 0x1fff)
    for head, width in ((0xf1, 2), (0xf2, 3), (0xf3, 4), (0xf4, 8)):
        if -1 << 8 * width - 1 <= item < 1 << 8 * width - 1:
            return bytes([head]) + item.to_bytes(width, "little", signed=True)
    raise ValueError(item)


def listpack(*items):
    parts = []
    for item in items:
        entry = listpack_entry(item)
        parts.append(entry)
        # The entry is followed by its size, which is read backwards.
        length = len(entry)
        back = [length & 0x7f]
        while length > 127:
            length >>= 7
            back.append(length & 0x7f | 0x80)
        parts.append(bytes(reversed(back)))
    body = b"".join(parts)
    return struct.pack("<IH", len(body) + 7, len(items)) + body + END


class RdbFile:
    """Parts in a row, and the keys that are to come of them."""

    def __init__(self, version):
        self.version = version
        self.parts = [b"REDIS%04d" % version if version < 80 else
                      b"VALKEY%03d" % version]
        self.expected = []  # as `kvctl export` writes them

    def add(self, *parts):
        self.parts += parts

    def key(self, kind, name, value, expected, deadline_ms=None):
        self.add(bytes([kind]), text(name.encode()), value)
        if expected is not None:
            self.expected.append(
                {"key": name, **expected, "deadline_ms": deadline_ms})

    def bytes(self):
        data = b"".join(self.parts) + b"\xff"
        if self.version >= 5:
            data += struct.pack("<Q", crc64(data))
        return data
