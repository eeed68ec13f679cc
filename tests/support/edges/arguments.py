"""Draws the arguments of rules, around one size and one count.

Data is bytes, keywords and JSON are str, and numbers are int.
"""

import functools
import random
from collections.abc import Callable

from support.documents.paths import Path
from support.edges import thresholds
from support.edges.thresholds import STATED

# An argument takes about as much time as this many bytes of a value.
ARGUMENT_COST = 64
FIRST_DEADLINE_MS = 4 * 10 ** 12
INDEXED_FIELDS = (b"text", b"tag")
ALPHABETS = {"binary": bytes(range(256)), "one letter": b"x" * 256,
             "words": b"abcdefghijklmn ," * 16}
DOCUMENT = '{"text":"%s","list":[1,2,3],"number":9,"flag":true}'
LIBRARY = (b"#!lua name=edges\nredis.register_function('store', function(k, a) "
           b"return redis.call('SET', k[1], a[1]) end) --")


class Key(bytes):
    """An argument that is a key."""


@functools.cache
def block_of(alphabet: str) -> bytes:
    # The size is prime, so a chunk that is stored at a wrong offset differs.
    return random.Random(0).randbytes(100003).translate(ALPHABETS[alphabet])


def filler(alphabet: str, size: int) -> bytes:
    block = block_of(alphabet)
    count, rest = divmod(max(size, 0), len(block))
    return b"".join([block] * count + [block[:rest]])


def literal(word: str) -> str | int:
    if word.startswith("$"):
        return Path(word, [("wildcard", None) if name == "*" else
                           ("names", [name]) for name in word.split(".")[1:]])
    return int(word) if word.isdigit() else word


class Arguments:
    """`budget` is roughly the number of bytes that all commands may have.
    `ask_oracle` runs a command on the reference."""

    def __init__(self, chance: random.Random, key_prefix: bytes, budget: int,
                 ask_oracle: Callable) -> None:
        self.chance = chance
        self.key_prefix = key_prefix
        self.ask_oracle = ask_oracle
        self.size_edge = self.pick_threshold(budget // 2, (
            thresholds.STATED_SIZES, thresholds.INTERNAL_SIZES))
        self.count_edge = self.pick_threshold(budget // 2 // ARGUMENT_COST, (
            thresholds.STATED_COUNTS, *[thresholds.INTERNAL_COUNTS] * 9))
        self.shapes = chance.choice((
            ["large"], ["many", "parts"], ["large", "large", "many", "parts"]))
        self.alphabet = chance.choice(list(ALPHABETS))
        self.shares_prefixes = chance.random() < 0.3
        self.own_database = chance.choice((0, 0, 1))
        self.keys = [Key(self.padded(key_prefix + letter, thresholds.KEY_SIZES,
                                     share))
                     for letter, share in ((b"a", .1), (b"b", .2), (b"c", .6))]
        self.names = [self.padded(key_prefix + letter, thresholds.NAME_SIZES,
                                  0.5) for letter in (b"m", b"n")]
        self.members: list[bytes] = []
        self.serial = self.last_id = 0
        self.begin("small", 1)

    def aim_at_largest_values(self) -> None:
        self.size_edge = STATED[self.chance.choice(
            ("VALUE_BYTES_MAX", "ELEMENT_BYTES_MAX"))]
        self.shapes = ["large"]

    def pick_threshold(self, highest: int, tables: tuple) -> int:
        fitting = [[value for value in table if value <= highest]
                   for table in tables]
        return self.chance.choice(self.chance.choice([*filter(None, fitting)]))

    def padded(self, text: bytes, sizes: list[int], share: float) -> bytes:
        if self.chance.random() >= share:
            return text
        size = self.chance.choice(sizes) + self.chance.choice((-1, 0, 0, 1))
        return text.ljust(size, b"k")

    def near(self, edge: int) -> int:
        """Just below, at or just above the edge, or a little over half of it.
        The product may count a header, so some are a few bytes away."""
        header = self.chance.randint(2, min(edge // 2, 32))
        return self.chance.choice((
            edge - header, edge - 1, edge, edge + 1, edge // 2 - header + 1,
            edge // 2, edge // 2 + 1, edge // 2 + header))

    def begin(self, shape: str, count: int) -> None:
        """Starts a series of `count` elements or commands. Their shape is
        "large": sizes near the edge; "parts": sizes whose sum is near it; or
        "many" or "small": a few bytes."""
        self.shape = shape
        self.item_size = self.chance.choice((0, 8, 40, 70))
        if shape == "parts":
            self.item_size = -(-self.near(self.size_edge) // count)
        elif count * self.item_size > STATED["VALUE_BYTES_MAX"]:
            self.item_size = 0
        self.position = self.chance.choice((0, self.chance.randrange(1 << 20)))
        self.stride = self.chance.choice((1, 1, 7))
        self.field_size = 0

    def draw_command(self, words: list[str], is_small: bool) -> list:
        shape = "small" if is_small else self.chance.choice(self.shapes)
        count = self.chance.choice((1, 1, 2, 3))
        if "[" not in words:
            count = 1
        elif shape in ("many", "parts"):
            count = self.near(self.count_edge)
        elif shape == "large" and self.size_edge > STATED["VALUE_BYTES_MAX"]:
            # Only several values together can reach this edge.
            shape, count = "parts", self.chance.choice((4, 5, 8))
        self.begin(shape, count)
        return self.expand(words, count)

    def draw_half(self, words: list[str]) -> list:
        """Returns a command on the first key, with over half the edge's size.
        So any two such commands together exceed the edge."""
        self.begin("parts", 1)
        self.item_size = self.size_edge // 2 + 1
        return [self.keys[0] if isinstance(word, Key) else word
                for word in self.expand(words, 1)]

    def expand(self, words: list[str], count: int) -> list:
        if "[" in words:
            start, end = words.index("["), words.index("]")
            makers = self.makers_of(words[start + 1:end], count)
            return [*self.expand(words[:start], count),
                    *(make() for _ in range(count) for make in makers),
                    *self.expand(words[end + 1:], count)]
        return [make() for make in self.makers_of(words, count)]

    def makers_of(self, words: list[str], count: int) -> list[Callable]:
        chosen = [part.replace("#", str(count)) for word in words for part in
                  self.chance.choice(word.split("|")).split(",") if part]
        return [getattr(self, word) if word.islower() and hasattr(self, word)
                else lambda value=literal(word): value for word in chosen]

    def draw_size(self) -> int:
        return self.near(self.size_edge) if self.shape == "large" else \
            self.item_size

    def unique(self, size: int, alphabet: str) -> bytes:
        self.serial += 1
        mark = b"%d" % self.serial
        if size <= len(mark):
            return mark
        rest = filler(alphabet, size - len(mark))
        return rest + mark if self.shares_prefixes else mark + rest

    def printable(self, size: int) -> str:
        return self.unique(
            size, self.alphabet.replace("binary", "words")).decode()

    def next_position(self, count: int) -> int:
        self.position += self.stride
        return (self.position - self.stride) % count

    # The words of rules

    def key(self) -> Key:
        return self.chance.choices(self.keys, (6, 3, 1))[0]

    def many_keys(self) -> Key:
        if self.shape in ("small", "large"):
            return self.key()
        return Key(b"%s%d" % (self.key_prefix,
                              self.next_position(2 * self.count_edge)))

    def prefix(self) -> bytes:
        return self.key_prefix

    def database(self) -> int:
        return 1 - self.own_database

    def new(self) -> bytes:
        self.members.append(self.unique(self.draw_size(), self.alphabet))
        return self.members[-1]

    def old(self) -> bytes:
        """An earlier member, unless it is too large for the shape."""
        if self.members:
            member = self.members[-1 - self.next_position(len(self.members))]
            if self.shape == "large" or len(member) <= 2 * self.item_size + 70:
                return member
        return self.unique(0, self.alphabet)

    def field(self) -> bytes:
        """Takes none, half or all of the element's size from its value."""
        size = self.draw_size() * self.chance.choice((0, 0, 1, 2)) // 2
        if size == 0 and self.shape in ("small", "large"):
            field = self.chance.choice(
                (*INDEXED_FIELDS, self.unique(0, self.alphabet)))
        else:
            field = self.unique(size, self.alphabet)
        self.members.append(field)
        self.field_size = len(field)
        return field

    def value(self) -> bytes:
        size, self.field_size = self.draw_size() - self.field_size, 0
        return self.unique(size, self.alphabet) if size > 0 else b""

    def bound(self) -> bytes:
        return self.chance.choice((b"[", b"(")) + self.old()

    def count(self) -> int:
        return self.chance.choice((1, 2, self.near(self.count_edge)))

    def index(self) -> int:
        return self.chance.choice((0, -1, -2, self.count()))

    def offset(self) -> int:
        return max(0, self.near(self.size_edge) -
                   self.chance.choice((0, self.draw_size())))

    def bit(self) -> int:
        return max(0, 8 * self.near(self.size_edge) -
                   self.chance.choice((0, 1, 8, 64)))

    def score(self) -> int:
        return self.chance.choice((1, self.serial, self.chance.randrange(100)))

    def degrees(self) -> int:
        return self.chance.randrange(20)

    def session(self) -> bytes:
        """A renewal detaches a string of over 5 KiB."""
        return self.chance.randbytes(self.chance.choice((5120, 5121, 16384)))

    def seconds(self) -> int:
        return 10 ** 6

    def milliseconds(self) -> int:
        return 1000 * self.seconds()

    def deadline(self) -> int:
        return self.chance.choice((
            1, FIRST_DEADLINE_MS, STATED["STAMP_MS_MAX"] + 1,
            STATED["TIME_MS_MAX"] - 1, STATED["TIME_MS_MAX"]))

    def field_deadline(self) -> int:
        return FIRST_DEADLINE_MS + self.chance.choice((0, self.serial))

    def new_id(self) -> str:
        self.last_id += 1
        return "%d-1" % self.last_id

    def old_id(self) -> str:
        return "%d-1" % (1 + self.next_position(self.last_id + 1))

    def group(self) -> bytes:
        return self.names[0]

    def name(self) -> bytes:
        return self.chance.choice(self.names)

    def alias(self) -> bytes:
        return self.name().upper()

    def attribute(self) -> bytes:
        return self.unique(self.draw_size(), "one letter")

    def dump(self) -> bytes:
        return self.ask_oracle("DUMP", self.key()) or b""

    def library(self) -> bytes:
        return LIBRARY + filler("words", self.draw_size() - len(LIBRARY))

    def libraries(self) -> bytes:
        return self.ask_oracle("FUNCTION", "DUMP")

    def document(self) -> str:
        return DOCUMENT % self.printable(self.draw_size() - len(DOCUMENT % ""))

    def json_string(self) -> str:
        return '"%s"' % self.printable(self.draw_size() - 2)

    def json_number(self) -> str:
        return str(self.count())

    def json(self) -> str:
        if self.shape == "small" and self.chance.random() < 0.3:
            depth = self.near(thresholds.DOCUMENT_DEPTH_MAX - 1)
            return "[" * depth + "]" * depth
        return self.json_string()
