"""Requests near the size limits, for test_size_limits.

Sizes lie around the thresholds of the releases: 48 MiB, from which an estimate
sends a transaction to a script worker, and the 64 MiB of a batch, in which a
new collection counts two to four times.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

MIB = 1 << 20
ELEMENT_BYTES_MAX = 16711680
DEADLINE = 1 << 33

Command = tuple[str | bytes | int, ...]
Commands = Callable[[], Iterable[Command]]

# Adds one element to a key.
ADD: dict[str, Callable[[str, int, bytes], Command]] = {
    "hash": lambda key, n, data: ("HSET", key, n, data),
    "timed hash": lambda key, n, data: (
        "HSETEX", key, "EXAT", DEADLINE, "FIELDS", 1, n, data),
    "set": lambda key, n, data: ("SADD", key, data),
    "list": lambda key, n, data: ("RPUSH", key, data),
    "sorted set": lambda key, n, data: ("ZADD", key, n, data),
    "stream": lambda key, n, data: ("XADD", key, n + 1, "f", data),
}


@dataclass
class Case:
    name: str
    commands: Commands
    setup: Commands = tuple
    is_transaction: bool = True
    # Why this release may refuse what an earlier one has accepted.
    exception: str = ""


TORN = "0.4.0 applied it in several batches, which readers and crashes split"


def data(number: int, size: int) -> bytes:
    return (b"%d:" % number).ljust(size, b"x")


def elements(kind: str, mebibytes: int, size: int, per_key: int,
             first: int = 0) -> Commands:
    """Adds that much in elements of `size`, to the keys k0, k1 and so on."""
    return lambda: (ADD[kind]("k%d" % (n // per_key), n, data(n, size))
                    for n in range(first, first + mebibytes * MIB // size))


def strings(count: int, size: int) -> Commands:
    return lambda: (("SET", "k%d" % n, data(n, size)) for n in range(count))


def each_key(count: int, name: str, *arguments: str | bytes | int) -> Commands:
    return lambda: ((name, "k%d" % n, *arguments) for n in range(count))


def each(count: int, make: Callable[[int], Command]) -> Commands:
    return lambda: map(make, range(count))


def only(*command: str | bytes | int) -> Commands:
    return lambda: [command]


def chain(*parts: Commands) -> Commands:
    return lambda: (command for part in parts for command in part())


def skewed_hash(large_count: int) -> Commands:
    """Its average field is small, so estimates by the average are far off."""
    return chain(
        each(100, lambda n: ("HSET", "k0", *(
            word for i in range(1000) for word in ("s%d:%d" % (n, i), 1)))),
        each(large_count, lambda n: ("HSET", "k0", n, data(n, MIB))))


def new_collections() -> Iterator[Case]:
    for kind in ADD:
        yield Case(f"47 MiB of new {kind} keys", elements(kind, 47, 30000, 1))
    for kind in "hash", "list", "sorted set":
        yield Case(f"40 MiB of {kind} keys, just too large to be inline",
                   elements(kind, 40, 2500, 1))
        yield Case(f"40 MiB of {kind} keys, of three commands each",
                   elements(kind, 40, 30000, 3))
    yield Case("60 MiB of new hashes", elements("hash", 60, 30000, 1))
    yield Case("45 MiB of hashes of 5 MiB", elements("hash", 45, 5 * MIB, 1))
    yield Case("47 MiB of inline hashes", elements("hash", 47, 1900, 1))
    yield Case("30 MiB of inline sorted sets",
               elements("sorted set", 30, 1900, 1))
    yield Case("40 MiB of inline sorted sets",
               elements("sorted set", 40, 1900, 1), exception=TORN)
    yield Case("new hashes with deadlines", chain(
        elements("hash", 35, 30000, 1), each_key(1200, "EXPIREAT", DEADLINE)))
    yield Case("new hashes of many fields", each(1200, lambda n: (
        "HSET", "k%d" % n,
        *(word for i in range(30) for word in (i, data(n, 1000))))))
    yield Case("new hashes beside strings", chain(
        elements("hash", 35, 30000, 1),
        each(25, lambda n: ("SET", "s%d" % n, data(n, MIB)))))


def stored_collections() -> Iterator[Case]:
    yield Case("small hashes that become large",
               elements("hash", 40, 30000, 1), each_key(1400, "HSET", "f", 1))
    yield Case("large hashes that are overwritten",
               each_key(1300, "HSET", "f", bytes(30000)),
               each_key(1300, "HSET", "f", data(0, 30000)))
    for kind in "hash", "list", "stream":
        yield Case(f"60 MiB added to one {kind}",
                   elements(kind, 60, 100000, MIB))
    for kind in "hash", "list", "sorted set", "stream":
        yield Case(f"20 MiB added to a {kind} of 50 MiB",
                   elements(kind, 20, 100000, MIB, first=1000),
                   elements(kind, 50, 100000, MIB))
    yield Case("60 MiB popped", each(60, lambda n: ("LPOP", "k0")),
               elements("list", 61, MIB, MIB))
    yield Case("large fields deleted among small ones",
               each(70, lambda n: ("HDEL", "k0", n)), skewed_hash(70))
    yield Case("one large field overwritten repeatedly", each(
        40, lambda n: ("HSET", "k0", 0, data(n, MIB))), skewed_hash(1))
    yield Case("over 64 MiB of fields get deadlines", each(70, lambda n: (
        "HEXPIREAT", "k0", DEADLINE, "FIELDS", 1, n)), skewed_hash(70),
        exception=TORN)


def long_strings() -> Iterator[Case]:
    yield Case("63 MiB of strings", strings(63, MIB))
    yield Case("47 MiB returned", each_key(47, "GETDEL"), strings(47, MIB))
    yield Case("63 MiB returned", each_key(63, "GETDEL"), strings(63, MIB))
    yield Case("63 MiB get deadlines", each_key(1000, "EXPIREAT", DEADLINE),
               strings(1000, 63 * MIB // 1000))
    yield Case("47 MiB appended to", each_key(47, "APPEND", "y"),
               strings(47, MIB))
    yield Case("47 MiB renamed",
               each(47, lambda n: ("RENAME", "k%d" % n, "new%d" % n)),
               strings(47, MIB))
    yield Case("45 MiB of zeroes", each_key(45, "SETRANGE", MIB, "y"))


def single_requests() -> Iterator[Case]:
    def alone(name: str, commands: Commands, setup: Commands = tuple) -> Case:
        return Case(name, commands, setup, is_transaction=False)

    yield alone("the largest string is edited", chain(
        strings(1, 16 * MIB - 1), only("APPEND", "k0", "y"),
        only("EXPIREAT", "k0", DEADLINE), only("SETBIT", "k0", 7, 1),
        only("RENAME", "k0", "k1"), only("COPY", "k1", "k2"),
        only("BITOP", "XOR", "k3", "k1", "k2")))
    yield alone("the largest elements", lambda: (
        ADD[kind](kind, 0, data(0, ELEMENT_BYTES_MAX - 100))
        for kind in ("hash", "set", "list", "stream")))
    yield alone("MSET of 63 MiB", lambda: [("MSET", *(
        word for n in range(63) for word in ("k%d" % n, data(n, MIB))))])
    yield alone("RPUSH and LPOP of 60 MiB", lambda: [
        ("RPUSH", "k0", *(data(n, MIB) for n in range(60))),
        ("LPOP", "k0", 59)])
    yield alone("a script writes 30 MB of new hashes", only(
        "EVAL", "for n = 1, 1000 do "
        "redis.call('HSET', 'k' .. n, 'f', ARGV[1]) end", 0, data(0, 30000)))


CASES = [*new_collections(), *stored_collections(), *long_strings(),
         *single_requests()]
