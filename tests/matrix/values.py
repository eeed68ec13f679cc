"""The values that a key has before a command runs: one axis of the matrix."""

import functools
import itertools
from dataclasses import dataclass

from support.values.sparse_hashes import conversion

# The types of Redis, and kinds of values that are stored as one of them. All
# members of "lex" have the same score. "timed" is a hash in which the fields at
# odd positions have deadlines. "groups" is a stream with consumer groups.
BASIC_TYPES = ("string", "hash", "set", "list", "zset", "stream")
STORED_AS = {"hll": "string", "geo": "zset", "lex": "zset", "timed": "hash",
             "groups": "stream"}

# `full` is the largest value that is stored inline, and `over` has one byte
# more. The elements of `huge` exceed what a frontend returns in one step.
# Only a hash can be `sparse`.
SIZES = ("inline", "full", "over", "large", "huge", "sparse")
DEADLINE_MS = 4102444800000

# From common/engine/types/FORMAT.md: the bytes that the elements of an inline
# value may have, and the bytes of an element besides its member and number.
INLINE_BYTES = {"hash": 2046, "set": 2046, "list": 2040, "zset": 2040,
                "stream": 2040 - 22}
ELEMENT_OVERHEAD = {"hash": 2, "set": 1, "list": 1, "zset": 9, "stream": 19}

# A string is chunked only if an edit leaves it over the inline limit, so
# `large` is inline until a command edits it. A HyperLogLog is sparse up to
# `over`, and dense above it.
CHUNKED_SIZES = ("over", "huge")
STRING_BYTES = {"full": 5120, "over": 16385, "large": 20000, "huge": 300000}
HLL_COUNTS = {"inline": 5, "full": 500, "over": 1000, "large": 5000,
              "huge": 20000}
# A document of the size `over` is detached. A script worker reads a `huge` one.
DOCUMENT = (b'{"number":%s,"string":"%s","flag":true,"array":[1,2,3,4,5],'
            b'"object":{"number":2}}')


def member(number, width):
    """Members are numbers that sort in the same order as text."""
    if number <= 5:
        return b"%d" % number
    return (b"6.%06d" % number).ljust(width, b"0")


def members(count, width):
    return [member(number, width) for number in range(1, count + 1)]


def members_at_limit(kind, excess):
    """Members whose elements have `excess` bytes more than fit inline."""
    has_number = kind in ("hash", "stream")
    room = INLINE_BYTES[kind] + excess
    found = []
    for number in itertools.count(1):
        room -= ELEMENT_OVERHEAD[kind] + has_number * len(str(number))
        if room < 120:
            return found + [member(number, room)]
        found.append(member(number, 50))
        room -= len(found[-1])


def additions(kind, key, numbered):
    """The commands that add the (number, member) pairs to a collection."""
    if kind in ("stream", "groups"):
        return [("XADD", key, number, name, number)
                for number, name in numbered]
    command, words = {
        "hash": ("HSET", lambda number, name: (name, number)),
        "timed": ("HSET", lambda number, name: (name, number)),
        "set": ("SADD", lambda number, name: (name,)),
        "list": ("RPUSH", lambda number, name: (name,)),
        "zset": ("ZADD", lambda number, name: (number, name)),
        "lex": ("ZADD", lambda number, name: (0, name)),
        "hll": ("PFADD", lambda number, name: (name,)),
        "geo": ("GEOADD", lambda number, name: (
            "%.5f" % (10 + number * 1e-3), "%.5f" % (50 + number * 2e-4), name))
    }[kind]
    return [(command, key, *itertools.chain.from_iterable(
        itertools.starmap(words, numbered)))]


def group_setup(key, count):
    """Creates the group g, in which alice has the entry 1 and the deleted entry
    2, and bob all others but the last two; and h, which has read nothing."""
    read = ("COUNT", max(1, count - 4), "STREAMS", key, ">")
    return [("XGROUP", "CREATE", key, "g", 0),
            ("XGROUP", "CREATE", key, "h", 0),
            ("XREADGROUP", "GROUP", "g", "alice", "COUNT", 2, *read[2:]),
            ("XREADGROUP", "GROUP", "g", "bob", *read),
            ("XDEL", key, 2)]


@dataclass(frozen=True)
class Value:
    """`size` is one of SIZES, "absent", "expired", or "other": a small value
    for a command's second key, which overlaps the others."""

    size: str
    kind: str

    @property
    def name(self):
        return self.size if self.is_missing else self.size + "-" + self.kind

    @property
    def is_missing(self):
        return self.size in ("absent", "expired")

    @property
    def stored_as(self):
        return STORED_AS.get(self.kind, self.kind)

    @property
    def deadline_ms(self):
        """One size has a deadline, which commands must keep or clear."""
        return DEADLINE_MS if self.size == "over" else 0

    @functools.cached_property
    def elements(self):
        """The (number, member) pairs of a collection."""
        if self.size == "other":
            return [(2, b"2"), (3, b"3"), (7, b"7")]
        if self.kind == "hll":
            names = members(HLL_COUNTS[self.size], 0)
        elif self.size in ("full", "over"):
            names = members_at_limit(self.stored_as, self.size == "over")
        else:
            names = members(*{"inline": (5, 0), "large": (700, 16),
                              "huge": (600, 500),
                              "sparse": (1100, 250)}[self.size])
        return list(enumerate(names, 1))

    def creation(self, key):
        """The commands that create the value, without its deadline."""
        if self.kind == "timed":
            names = [name for _, name in self.elements[::2]]
            return [*additions(self.kind, key, self.elements),
                    ("HPEXPIREAT", key, DEADLINE_MS, "FIELDS", len(names),
                     *names)]
        if self.kind == "groups":
            return additions(self.kind, key, self.elements) + \
                group_setup(key, len(self.elements))
        if self.kind == "json":
            text = b"x" * STRING_BYTES.get(self.size, 5)
            number = b"7" if self.size == "other" else b"1"
            return [("JSON.SET", key, "$", DOCUMENT % (number, text))]
        if self.kind != "string":
            return additions(self.kind, key, self.elements)
        text = {"inline": b"12345", "other": b"237"}.get(self.size)
        text = text or (b"1234567 " * 40000)[:STRING_BYTES[self.size]]
        if self.size in CHUNKED_SIZES:
            return [("SET", key, text[:1]), ("APPEND", key, text[1:])]
        return [("SET", key, text)]

    def completion(self, key):
        """The commands that give a restored value its final form."""
        if self.kind == "json" and self.deadline_ms:
            return [("PEXPIREAT", key, self.deadline_ms)]
        return conversion(key) if self.size == "sparse" else []

    def write(self, key):
        """A write that keeps the type of the value, or the key missing."""
        if self.is_missing:
            return ("DEL", key)
        if self.kind == "string":
            return ("SETRANGE", key, 0, 9)
        if self.kind in ("hll", "json"):
            return ("PEXPIREAT", key, DEADLINE_MS)
        return additions(self.kind, key, [(9000, b"9")])[0]


def values_for(kinds, sizes, wrong_sizes):
    """The values for a command that works on these kinds."""
    # Redis leaves the result of a lexicographical range open if scores differ.
    own = ["zset" if kind == "lex" else kind for kind in kinds]
    if "hash" in kinds:
        kinds = [*kinds, "timed"]
    values = [Value("absent", kinds[0]), Value("expired", kinds[0]),
              *(Value(size, kind) for kind in kinds for size in sizes),
              *(Value(size, kind) for kind in BASIC_TYPES if kind not in own
                for size in wrong_sizes)]
    return [value for value in values
            if value.size != "sparse" or value.stored_as == "hash"]
