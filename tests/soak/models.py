"""A model of one value of each type.

A method that has the name of a command takes the command's arguments without
the key, changes the model, and returns the expected reply. choose() returns a
random command, with KEY in the place of the key. READS return the whole value.
"""

import dataclasses
import itertools
import random
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

KEY = object()
OK = b"OK"
YEAR_S = 365 * 24 * 3600
# A collection grows to about this many elements, far above the inline size.
ELEMENTS = 600


@dataclass
class Unordered:
    """Equals a list of the same items, or groups of `width`, in any order."""

    items: Iterable
    width: int = 1

    def __eq__(self, reply: Any) -> bool:
        return isinstance(reply, list) and sorted(self.items) == sorted(
            reply if self.width == 1 else zip(reply[::2], reply[1::2]))


@dataclass
class Between:
    low: float
    high: float

    def __eq__(self, reply: Any) -> bool:
        return isinstance(reply, int) and self.low <= reply <= self.high


def text(chance: random.Random) -> bytes:
    return chance.randbytes(chance.choice((1, 8, 8, 40, 40, 300)))


def members(chance: random.Random, count_max: int = 20) -> list[bytes]:
    return [b"m%d" % n for n in chance.sample(
        range(ELEMENTS), chance.randint(1, count_max))]


class Model:
    READS: tuple = ()
    # The command that must precede all others, if the type needs one.
    CREATE: tuple | None = None

    def apply(self, command: tuple) -> Any:
        name = "delete" if command[0] == "DEL" else command[0].lower()
        return getattr(self, name)(
            *(word for word in command[1:] if word is not KEY))

    def choose(self, chance: random.Random) -> tuple:
        raise NotImplementedError

    def delete(self) -> int:
        empty = type(self)()
        existed = self != empty
        for part in dataclasses.fields(self):
            setattr(self, part.name, getattr(empty, part.name))
        return int(existed)


@dataclass
class String(Model):
    """Beyond 5 KiB, an edit or a renewal stores it in chunks."""

    data: bytearray = field(default_factory=bytearray)
    READS = (("GET", KEY),)

    def choose(self, chance: random.Random) -> tuple:
        offset = chance.randrange(len(self.data) + 2000)
        if len(self.data) > 60000:
            return "SET", KEY, text(chance)
        if chance.random() < 0.1:
            return "SET", KEY, chance.randbytes(6000), "EX", YEAR_S
        return chance.choice((
            ("APPEND", KEY, text(chance)), ("STRLEN", KEY), ("BITCOUNT", KEY),
            ("SETRANGE", KEY, offset, text(chance) * 10),
            ("SETBIT", KEY, 8 * offset + 3, chance.randrange(2)),
            ("GETEX", KEY, "EX", YEAR_S),
            ("GETRANGE", KEY, offset, offset + 3000)))

    def get(self) -> bytes | None:
        return bytes(self.data) or None

    def getex(self, *_: Any) -> bytes | None:
        return self.get()

    def set(self, value: bytes, *_: Any) -> bytes:
        self.data = bytearray(value)
        return OK

    def append(self, value: bytes) -> int:
        self.data += value
        return len(self.data)

    def strlen(self) -> int:
        return len(self.data)

    def bitcount(self) -> int:
        return int.from_bytes(self.data, "big").bit_count()

    def setrange(self, offset: int, value: bytes) -> int:
        self.data = self.data.ljust(offset, b"\0")
        self.data[offset:offset + len(value)] = value
        return len(self.data)

    def setbit(self, offset: int, bit: int) -> int:
        place, mask = offset // 8, 0x80 >> offset % 8
        self.data = self.data.ljust(place + 1, b"\0")
        old = self.data[place] & mask
        self.data[place] ^= old ^ mask * bit
        return int(old != 0)

    def getrange(self, first: int, last: int) -> bytes:
        return bytes(self.data[first:last + 1])


@dataclass
class HyperLogLog(Model):
    added: set = field(default_factory=set)
    READS = (("PFCOUNT", KEY),)

    def choose(self, chance: random.Random) -> tuple:
        return "PFADD", KEY, *members(chance, 3)

    def pfadd(self, *elements: bytes) -> Any:
        is_known = self.added.issuperset(elements)
        self.added.update(elements)
        return 0 if is_known else Between(0, 1)

    def pfcount(self) -> Between:
        # The margin includes writes of unknown outcome, which no reply reveals.
        count = len(self.added)
        return Between(0.95 * count - 50, 1.05 * count + 50)


@dataclass
class Hash(Model):
    fields: dict = field(default_factory=dict)
    READS = (("HGETALL", KEY), ("HLEN", KEY))

    def choose(self, chance: random.Random) -> tuple:
        names = members(chance)
        pairs = [word for name in names for word in (name, text(chance))]
        return chance.choice((
            ("HSET", KEY, *pairs), ("HSET", KEY, *pairs), ("HDEL", KEY, *names),
            ("HMGET", KEY, *names), ("HINCRBY", KEY, b"n" + names[0][:2], 3)))

    def hset(self, *pairs: bytes) -> int:
        before = len(self.fields)
        self.fields.update(zip(pairs[::2], pairs[1::2]))
        return len(self.fields) - before

    def hdel(self, *names: bytes) -> int:
        return sum(self.fields.pop(name, None) is not None for name in names)

    def hmget(self, *names: bytes) -> list:
        return [self.fields.get(name) for name in names]

    def hincrby(self, name: bytes, amount: int) -> int:
        self.fields[name] = b"%d" % (int(self.fields.get(name, 0)) + amount)
        return int(self.fields[name])

    def hgetall(self) -> Unordered:
        return Unordered(list(self.fields.items()), 2)

    def hlen(self) -> int:
        return len(self.fields)


@dataclass
class Set(Model):
    members: set = field(default_factory=set)
    READS = (("SMEMBERS", KEY), ("SCARD", KEY))

    def choose(self, chance: random.Random) -> tuple:
        if chance.random() < 0.05:
            return "SUNIONSTORE", KEY, KEY
        return (chance.choice(("SADD", "SADD", "SREM", "SMISMEMBER")), KEY,
                *(name * 4 for name in members(chance)))

    def sadd(self, *names: bytes) -> int:
        before = len(self.members)
        self.members.update(names)
        return len(self.members) - before

    def srem(self, *names: bytes) -> int:
        before = len(self.members)
        self.members.difference_update(names)
        return before - len(self.members)

    def smismember(self, *names: bytes) -> list:
        return [int(name in self.members) for name in names]

    def smembers(self) -> Unordered:
        return Unordered(list(self.members))

    def scard(self) -> int:
        return len(self.members)

    sunionstore = scard


@dataclass
class List(Model):
    items: list = field(default_factory=list)
    READS = (("LRANGE", KEY, 0, -1), ("LLEN", KEY))

    def choose(self, chance: random.Random) -> tuple:
        values = [text(chance) for _ in range(chance.randint(1, 10))]
        index = chance.randrange(ELEMENTS)
        return chance.choice((
            ("RPUSH", KEY, *values), ("LPUSH", KEY, *values), ("RPOP", KEY),
            ("LPOP", KEY, len(values)), ("LINDEX", KEY, index),
            ("LTRIM", KEY, 1, ELEMENTS), ("LMOVE", KEY, KEY, "LEFT", "RIGHT")))

    def rpush(self, *values: bytes) -> int:
        self.items += values
        return len(self.items)

    def lpush(self, *values: bytes) -> int:
        self.items[:0] = reversed(values)
        return len(self.items)

    def rpop(self) -> bytes | None:
        return self.items.pop() if self.items else None

    def lpop(self, count: int) -> list | None:
        taken, self.items = self.items[:count], self.items[count:]
        return taken or None

    def lindex(self, index: int) -> bytes | None:
        return self.items[index] if index < len(self.items) else None

    def ltrim(self, first: int, last: int) -> bytes:
        self.items = self.items[first:last + 1]
        return OK

    def lmove(self, *_: str) -> bytes | None:
        self.items = self.items[1:] + self.items[:1]
        return self.items[-1] if self.items else None

    def lrange(self, *_: int) -> list:
        return list(self.items)

    def llen(self) -> int:
        return len(self.items)


@dataclass
class SortedSet(Model):
    scores: dict = field(default_factory=dict)
    READS = (("ZRANGE", KEY, 0, -1, "WITHSCORES"), ("ZCARD", KEY))

    def choose(self, chance: random.Random) -> tuple:
        names = members(chance)
        pairs = [word for name in names
                 for word in (chance.randrange(1000), name)]
        return chance.choice((
            ("ZADD", KEY, *pairs), ("ZADD", KEY, *pairs), ("ZREM", KEY, *names),
            ("ZINCRBY", KEY, 7, names[0]), ("ZRANK", KEY, names[0]),
            ("ZPOPMIN", KEY, 3), ("ZCOUNT", KEY, 100, 500),
            ("ZREVRANGE", KEY, 0, 9, "WITHSCORES")))

    def order(self) -> list:
        return sorted(self.scores, key=lambda name: (self.scores[name], name))

    def with_scores(self, names: list) -> list:
        return [word for name in names
                for word in (name, b"%d" % self.scores[name])]

    def zadd(self, *pairs: Any) -> int:
        before = len(self.scores)
        self.scores.update(zip(pairs[1::2], pairs[::2]))
        return len(self.scores) - before

    def zrem(self, *names: bytes) -> int:
        return sum(self.scores.pop(name, None) is not None for name in names)

    def zincrby(self, amount: int, name: bytes) -> bytes:
        self.scores[name] = self.scores.get(name, 0) + amount
        return b"%d" % self.scores[name]

    def zrank(self, name: bytes) -> int | None:
        return self.order().index(name) if name in self.scores else None

    def zpopmin(self, count: int) -> list:
        reply = self.with_scores(self.order()[:count])
        self.zrem(*reply[::2])
        return reply

    def zcount(self, low: int, high: int) -> int:
        return sum(low <= score <= high for score in self.scores.values())

    def zrange(self, *_: Any) -> list:
        return self.with_scores(self.order())

    def zrevrange(self, first: int, last: int, _: str) -> list:
        return self.with_scores(self.order()[::-1][first:last + 1])

    def zcard(self) -> int:
        return len(self.scores)


@dataclass
class Stream(Model):
    """A stream with the group "g". An id is a number with the suffix "-1"."""

    entries: dict = field(default_factory=dict)
    last_delivered: int = 0
    pending: dict = field(default_factory=dict)  # the consumer of each id
    NUMBERS = itertools.count(1)
    CREATE = ("XGROUP", "CREATE", KEY, "g", 0, "MKSTREAM")
    READS = (("XRANGE", KEY, "-", "+"), ("XPENDING", KEY, "g"))

    def choose(self, chance: random.Random) -> tuple:
        consumer = chance.choice((b"ann", b"bob"))
        ids = [b"%d-1" % n for n in chance.sample(
            sorted(self.pending), min(len(self.pending), 3))] or [b"0-1"]
        oldest = min(self.pending, default=self.last_delivered)
        add = ("XADD", KEY, b"%d-1" % next(self.NUMBERS), b"f", text(chance))
        return chance.choice((
            add, add, add, add, ("XACK", KEY, "g", *ids),
            ("XREADGROUP", "GROUP", "g", consumer, "COUNT", 4, "STREAMS", KEY,
             ">"),
            ("XCLAIM", KEY, "g", consumer, 0, ids[0], "JUSTID"),
            ("XTRIM", KEY, "MINID", max(oldest - 1000, 0))))

    def listed(self, numbers: Iterable[int]) -> list:
        return [[b"%d-1" % n, [b"f", self.entries[n]]] for n in numbers]

    def xadd(self, entry_id: bytes, _: bytes, value: bytes) -> bytes:
        self.entries[int(entry_id[:-2])] = value
        return entry_id

    def xreadgroup(self, *words: Any) -> Any:
        consumer, count = words[2], words[4]
        due = [n for n in self.entries if n > self.last_delivered][:count]
        self.pending.update(dict.fromkeys(due, consumer))
        self.last_delivered = max(due, default=self.last_delivered)
        return [[AnyKey(), self.listed(due)]] if due else None

    def xack(self, _: str, *ids: bytes) -> int:
        return sum(self.pending.pop(int(entry_id[:-2]), None) is not None
                   for entry_id in ids)

    def xclaim(self, *words: Any) -> list:
        consumer, entry_id = words[1], words[3]
        if int(entry_id[:-2]) not in self.pending:
            return []
        self.pending[int(entry_id[:-2])] = consumer
        return [entry_id]

    def xtrim(self, _: str, first: int) -> int:
        before = len(self.entries)
        self.entries = {n: value for n, value in self.entries.items()
                        if n >= first}
        return before - len(self.entries)

    def xrange(self, *_: str) -> list:
        return self.listed(self.entries)

    def xpending(self, _: str) -> list:
        owners = list(self.pending.values())
        if not owners:
            return [0, None, None, None]
        return [len(owners), b"%d-1" % min(self.pending),
                b"%d-1" % max(self.pending),
                [[name, b"%d" % owners.count(name)]
                 for name in sorted(set(owners))]]


class AnyKey:
    def __eq__(self, reply: Any) -> bool:
        return isinstance(reply, bytes)
