"""Random documents, and random commands that change them."""

import json
import random
import re
from typing import Any

from support.clients.resp_client import RespError
from support.search.schema import MEMBERS
from support.search.vectors import Shape
from support.search.words import TAGS, random_text

PREFIX = "doc:"
KINDS = ("book", "film", "game", "song", "")
PRICES = (-1e15, -2.5, -0.0, 0, 0.001, 0.1, 9.99, 10, 1700000000123, 1e15)
# Two towns, the antimeridian, and the far north.
PLACES = ((-0.1, 51.5), (151.2, -33.9), (180, 0), (20, 84))
# A hash of over 64 KiB keeps its fields in entries of their own.
PADDING = {"pad%d" % number: "." * 9000 for number in range(8)}
# Each key is in one of these groups. An index covers some of them.
GROUPS = ("a:", "a:", "ab:", "b:", "c:")
SCRIPT = "return redis.call(ARGV[1], KEYS[1], unpack(ARGV, 2))"
MISFIT = re.compile(r"WRONGTYPE|wrong Redis type|no such key|at the root|"
                    r"doesn't exist|not an integer|not a float|are the same")


def is_misfit(reply: Any) -> bool:
    """A random write may meet a missing key, or a value of another type."""
    return isinstance(reply, RespError) and bool(MISFIT.search(str(reply)))


def random_place(chance: random.Random) -> tuple[float, float]:
    longitude, latitude = chance.choice(PLACES)
    return (round((longitude + chance.uniform(179, 181)) % 360 - 180, 4),
            round(latitude + chance.uniform(-1, 1), 4))


class Writes:
    def __init__(self, chance: random.Random, key_count: int,
                 shape: Shape) -> None:
        self.chance = chance
        self.shape = shape
        self.keys = ["%s%s%d" % (PREFIX, chance.choice(GROUPS), number)
                     for number in range(key_count)]

    def key(self) -> str:
        return self.chance.choice(self.keys)

    def items(self, member: str) -> list:
        """Returns one value, or several if the member may have several."""
        chance = self.chance
        count = chance.randint(1, 3)
        match member:
            case "title" | "note":
                return [random_text(chance, 4)]
            case "text":
                return [random_text(chance, 7) for _ in range(count)]
            case "tags" | "code":
                return chance.choices(TAGS, k=count)
            case "kind":
                return [chance.choice(KINDS)]
            case "n":
                return [chance.randint(-20, 20)]
            case "cost":
                return chance.choices([*PRICES, chance.uniform(-9, 9)], k=count)
        return ["%s,%s" % random_place(chance) for _ in range(count)]

    def hash_value(self, member: str) -> str | bytes:
        if member in ("n", "v", "place") and self.chance.random() < 0.01:
            return "wrong"
        if member == "v":
            return self.shape.encode(self.shape.random_vector(self.chance))
        items = self.items(member)
        separator = {"tags": self.chance.choice((",", " , ", ",,")),
                     "code": ";", "text": " "}.get(member)
        return separator.join(items) if separator else str(items[0])

    def json_value(self, member: str) -> Any:
        if self.chance.random() < 0.02:
            return self.chance.choice(
                (None, {"tags": True, "n": "7", "title": 7, "v": [1]}.get(
                    member)))
        if member == "v":
            return self.shape.random_vector(self.chance)
        items = self.items(member)
        return items if len(items) > 1 else items[0]

    def document(self, key: str, is_json: bool) -> tuple:
        chance = self.chance
        make = self.json_value if is_json else self.hash_value
        members = {member: make(member) for member in chance.sample(
            MEMBERS, len(MEMBERS) - chance.choice((0, 0, 1, 1, 2, 2, 3, 9)))}
        if chance.random() < 0.03:
            members.update(PADDING)
        if is_json:
            return "JSON.SET", key, "$", json.dumps(members)
        return "HSET", key, *(word for pair in members.items() for word in pair)

    def replace(self, key: str) -> list[tuple]:
        return [("DEL", key), self.document(key, self.chance.random() < 0.5)]

    def fill(self, prefix: str = PREFIX) -> list[tuple]:
        return [command for key in self.keys if key.startswith(prefix)
                for command in self.replace(key)]

    def edit_hash(self, key: str) -> tuple:
        member = self.chance.choice(MEMBERS)
        value = self.hash_value(member)
        return self.chance.choice((
            ("HSET", key, member, value), ("HSET", key, member, value),
            ("HSETNX", key, member, value), ("HSET", key, "other", value),
            ("HINCRBY", key, "n", 1), ("HINCRBYFLOAT", key, "n", "0.5"),
            ("HDEL", key, member), ("HGETDEL", key, "FIELDS", 1, member)))

    def edit_json(self, key: str) -> tuple:
        member = self.chance.choice(MEMBERS)
        value = self.json_value(member)
        return self.chance.choice((
            ("JSON.SET", key, "$." + member, json.dumps(value)),
            ("JSON.MERGE", key, "$", json.dumps({member: value})),
            ("JSON.DEL", key, "$." + member),
            ("JSON.NUMINCRBY", key, "$.n", -1),
            ("JSON.STRAPPEND", key, "$.title", '" zebra"'),
            ("JSON.ARRAPPEND", key, "$.tags", '"grey"')))

    def change_deadline(self, key: str) -> tuple:
        ms = self.chance.choice((1, 5, 30, 200, 2000, 10 ** 8))
        member = self.chance.choice(MEMBERS)
        return self.chance.choice((
            ("PEXPIRE", key, ms), ("PERSIST", key),
            ("HPEXPIRE", key, ms, "FIELDS", 1, member),
            ("HPEXPIRE", key, ms, "FIELDS", len(MEMBERS), *MEMBERS),
            ("HSETEX", key, "PX", ms, "FIELDS", 1, member,
             self.hash_value(member)),
            ("HPERSIST", key, "FIELDS", 1, member)))

    def of_one_key(self) -> list[tuple]:
        key = self.key()
        match self.chance.randrange(12):
            case 0:
                return [self.chance.choice((
                    ("DEL", key), ("UNLINK", key), ("SET", key, "red")))]
            case 1 | 2:
                return [self.change_deadline(key)]
            case 3 | 4 | 5 | 6:
                return [self.edit_json(key), self.edit_hash(key)]
        return self.replace(key)

    def of_any_kind(self) -> list[tuple]:
        match self.chance.randrange(12):
            case 0:
                return [("RENAME", self.key(), self.key())]
            case 1:
                return [("COPY", self.key(), self.key(), "REPLACE")]
            case 2:
                return [("MULTI",), *self.of_one_key(), *self.of_one_key(),
                        ("EXEC",)]
            case 3:
                return [("EVAL", SCRIPT, 1, key, name, *rest)
                        for name, key, *rest in self.of_one_key()]
        return self.of_one_key()

    def commands(self, count: int) -> list[tuple]:
        return [command for _ in range(count) for command in self.of_any_kind()]
