"""The data on which the survey's rows run, in sizes that a seed draws."""

import functools
import hashlib
import math
import random
from collections.abc import Iterator

from peers.client import UNLIMITED, Slot
from peers.rows import COUNTER_SCRIPT
from support.clients.resp_client import encode

# For each size, the ranges of the number of keys, of the elements in a key, and
# of the bytes in a value. Redis packs values of up to 64 bytes in a small
# collection.
STRING_SIZES = {
    "small": ((40000, 60000), (1, 1), (60, 140)),
    "many": ((270000, 330000), (1, 1), (16, 32)),
    "few": ((900, 1100), (1, 1), (60, 140)),
    "10k": ((400, 600), (1, 1), (9000, 13000)),
    "100k": ((80, 120), (1, 1), (90000, 110000)),
    "1m": ((8, 12), (1, 1), (900000, 1100000)),
}
COLLECTION_SIZES = {
    "small": ((2000, 3000), (16, 32), (16, 48)),
    "medium": ((2, 2), (9000, 11000), (16, 48)),
    "large": ((1, 1), (90000, 110000), (16, 48)),
}
STRING_KINDS = "none", "string", "counter", "expiring", "document"
ELEMENTS_PER_COMMAND = 1000
BYTES_PER_COMMAND = 100000
RANGE_LENGTH = 10
# Of keys or elements. Redis still stores that many as a large collection.
SCALED_COUNT_MIN = 600
DAY = 86400

# The counter script of a rate limiter, and the usual release of a lock.
SCRIPTS = {
    "counter": COUNTER_SCRIPT,
    "release": "if redis.call('GET', KEYS[1]) == ARGV[1] then "
               "return redis.call('DEL', KEYS[1]) end return 0",
    "reader": "return redis.call('GET', KEYS[1])",
}
LIBRARY = "#!lua name=survey\n" + "".join(
    "redis.register_function{function_name='%s', flags={%s}, "
    "callback=function(KEYS, ARGV) %s end}\n" % (
        name, "'no-writes'" * (name == "reader"), text)
    for name, text in SCRIPTS.items())


def scattering_step(count: int) -> int:
    """Its multiples visit each number below `count`, far from the last."""
    step = round(count * 0.618)
    while math.gcd(step, count) != 1:
        step += 1
    return step


def positions(count: int) -> range:
    """Returns the longest range below `count` whose numbers have equally many
    digits. A slot has a fixed width, and Redis refuses leading zeros."""
    return max((range(10 ** width if width else 0,
                      min(count, 10 ** (width + 1)))
                for width in range(len(str(count)))), key=len)


def position_slot(source: str, numbers: range) -> Slot:
    return Slot(source, len(str(numbers[0])), numbers[0], len(numbers))


class Data:
    """Keys of one kind and size. With `has_others`, each key has a twin that
    shares half of its elements."""

    def __init__(self, kind: str, size: str, has_others: bool, seed: int,
                 scale: float = 1) -> None:
        sizes = STRING_SIZES if kind in STRING_KINDS else COLLECTION_SIZES
        draw = random.Random("%d %s" % (seed, size))
        self.kind = kind
        self.has_others = has_others
        self.keys, self.elements, self.value_bytes = (
            draw.randint(*bounds) for bounds in sizes[size])
        self.keys, self.elements = (
            max(min(count, SCALED_COUNT_MIN), int(count * scale))
            for count in (self.keys, self.elements))
        self.text = draw.randbytes(self.value_bytes).hex()[
            :self.value_bytes - 12]

    def __str__(self) -> str:
        if self.kind == "none":
            return "-"
        if self.kind == "counter":
            return "%d keys" % self.keys
        if self.kind in STRING_KINDS:
            return "%d x %d B" % (self.keys, self.value_bytes)
        return "%d x %d" % (self.keys, self.elements)

    def placeholders(self) -> dict[str, tuple[str | Slot, ...]]:
        """README.md describes them."""
        key = Slot("n", 12, 0, self.keys, scattering_step(self.keys))
        member = Slot("r", 12, 0, self.elements)
        serial = Slot("n", 12, UNLIMITED)
        indexes = positions(self.value_bytes if self.kind in STRING_KINDS
                            else self.elements)
        starts = indexes[:max(1, len(indexes) - RANGE_LENGTH + 1)]
        start = position_slot("u", starts)
        return {
            "key": ("key:", key), "other": ("other:", key),
            "out": ("out:", key),
            "any": ("key:", Slot("r", 12, 0, self.keys)),
            "member": ("m:", member), "new": ("m:", serial),
            "serial": (serial,), "value": (serial, self.text),
            "stored": (Slot("r", 12, 0, self.elements), self.text),
            "index": (position_slot("r", indexes),),
            "bit": (position_slot("r", positions(8 * self.value_bytes)),),
            "start": (start,),
            "stop": (start._replace(base=start.base + RANGE_LENGTH - 1),),
            "digits": (Slot("r", 4, 0, 10000),),
            "library": (LIBRARY,),
            **{name: (text,) for name, text in SCRIPTS.items()},
            **{name + "_sha": (hashlib.sha1(text.encode()).hexdigest(),)
               for name, text in SCRIPTS.items()}}

    def value(self, number: int) -> str:
        return "%012d%s" % (number, self.text)

    def string_commands(self, prefix: str) -> Iterator[list]:
        keys = ["%s:%012d" % (prefix, i) for i in range(self.keys)]
        if self.kind == "expiring":
            yield from (["SET", key, self.value(0), "EX", DAY] for key in keys)
        elif self.kind == "document":
            yield from (["JSON.SET", key, "$", '{"n":%d,"text":"word%d %s"}' % (
                i, i % 100, self.text)] for i, key in enumerate(keys))
        elif self.kind != "none":
            value = "1000000" if self.kind == "counter" else self.value(0)
            step = max(1, BYTES_PER_COMMAND // (len(value) + 100))
            for first in range(0, self.keys, step):
                yield ["MSET", *(word for key in keys[first:first + step]
                                 for word in (key, value))]

    def element_commands(self, key: str, numbers: range) -> Iterator[list]:
        members = ["m:%012d" % i for i in numbers]
        values = map(self.value, numbers)
        step = scattering_step(self.elements)
        if self.kind in ("stream", "group"):
            yield from (["XADD", key, "%d-1" % i, "field", value]
                        for i, value in zip(numbers, values))
            return
        name, *columns = {
            "hash": ("HSET", members, values),
            "fields": ("HSET", members, values),
            "set": ("SADD", members),
            "hll": ("PFADD", members),
            "list": ("RPUSH", values),
            "zset": ("ZADD", (i * step % self.elements for i in numbers),
                     members),
            "lex": ("ZADD", (0 for _ in numbers), members),
            "geo": ("GEOADD", *self.coordinates(numbers), members),
        }[self.kind]
        yield [name, key, *(word for row in zip(*columns) for word in row)]
        if self.kind == "fields":
            yield ["HEXPIRE", key, DAY, "FIELDS", len(members), *members]

    def coordinates(self, numbers: range) -> tuple[Iterator, Iterator]:
        """A square grid near the equator, with about 1.1 km between points."""
        side = math.isqrt(self.elements) + 1
        return (("%.2f" % (10 + i % side / 100) for i in numbers),
                ("%.2f" % (i // side / 100) for i in numbers))

    def collection_commands(self, prefix: str) -> Iterator[list]:
        first = self.elements // 2 if prefix == "other" else 0
        numbers = range(first, first + self.elements)
        for key in ("%s:%012d" % (prefix, i) for i in range(self.keys)):
            for at in range(0, self.elements, ELEMENTS_PER_COMMAND):
                yield from self.element_commands(
                    key, numbers[at:at + ELEMENTS_PER_COMMAND])
            if self.kind == "group":
                yield ["XGROUP", "CREATE", key, "group", 0]
                yield from [["XREADGROUP", "GROUP", "group", "reader", "COUNT",
                             ELEMENTS_PER_COMMAND, "STREAMS", key, ">"]] * -(
                    -self.elements // ELEMENTS_PER_COMMAND)

    @functools.cached_property
    def requests(self) -> list[bytes]:
        """The commands that store the data."""
        commands = self.string_commands if self.kind in STRING_KINDS \
            else self.collection_commands
        return [encode(command)
                for prefix in ["key"] + ["other"] * self.has_others
                for command in commands(prefix)]
