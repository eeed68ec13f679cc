"""Random JSON values whose numbers are texts, so that a changed digit shows."""

import dataclasses
import json
import random
from typing import Any

from support.documents.values import dump_scalar

# Most of these names have a meaning in the envelope of a value.
NAMES = ("a", "b", "", "1", "json", "value", "hash", "set", "key", "ttl", "é")
PIECES = ("a", " ", "1.10", "null", '"', "\\", "\\t", "/", "\n", "\r", "\t",
          "\x01", "\x7f", "\x85", "\xad", "\u2028", "\ufeff", "é", "😀", "%41",
          "},", "]", ":", '"hash":{"a":1}')
NUMBERS = ("0", "-0", "1.10", "1.000000000000000001", "1e2", "1E+2", "0.1",
           "9007199254740993", "-9223372036854775809", "25e-02", "1e-400")


@dataclasses.dataclass(frozen=True)
class Number:
    text: str


parse = json.JSONDecoder(parse_int=Number, parse_float=Number).decode


def dump(value: Any, spell_string=dump_scalar, blank=lambda: "") -> str:
    """By default, returns the text that a node stores for a document."""
    def inner(item: Any) -> str:
        return blank() + dump(item, spell_string, blank) + blank()
    if isinstance(value, list):
        return "[%s]" % ",".join(map(inner, value))
    if isinstance(value, dict):
        return "{%s}" % ",".join(inner(name) + ":" + inner(item)
                                 for name, item in value.items())
    if isinstance(value, str):
        return spell_string(value)
    return value.text if isinstance(value, Number) else dump_scalar(value)


def as_string(scalar: Any) -> str:
    """Returns what a collection stores for a scalar."""
    return scalar if isinstance(scalar, str) else dump(scalar)


class RandomJson:
    def __init__(self, chance: random.Random) -> None:
        self.chance = chance
        self.pick = chance.choice

    def spell(self, value: Any) -> str:
        """Returns the text, with random blanks and escapes."""
        return dump(
            value, lambda text: self.pick((dump_scalar, json.dumps))(text),
            lambda: self.pick(("", "", "", " ", "\t")))

    def several(self, make, least: int = 0) -> list:
        return [make() for _ in range(self.chance.randint(least, 5))]

    def digits(self) -> str:
        return str(self.chance.randrange(10 ** self.chance.randint(1, 30)))

    def number(self) -> Number:
        if self.chance.random() < 0.4:
            return Number(self.pick(NUMBERS))
        return Number(self.pick(("", "-")) + self.digits() +
                      self.pick(("", "." + self.digits() + "0")) +
                      self.pick(("", "", "e7", "E-07")))

    def string(self) -> str:
        return "".join(self.several(lambda: self.pick(PIECES)))

    def name(self) -> str:
        return self.pick((*NAMES, self.string()))

    def scalar(self) -> Any:
        return self.pick((self.number(), self.number(), self.string(),
                          self.pick((True, False))))

    def object(self, depth: int) -> dict:
        return dict(self.several(lambda: (self.name(), self.value(depth - 1))))

    def value(self, depth: int) -> Any:
        if self.chance.random() >= 0.3 * depth:
            return self.pick((None, "\0", self.scalar(), self.scalar()))
        if self.chance.random() < 0.3:
            return self.several(lambda: self.value(depth - 1))
        return self.object(depth)

    def entry_value(self, kind: str) -> Any:
        """Returns the value of the member `kind` of a PUT."""
        if kind == "value":
            return self.string()
        if kind == "hash":
            return dict(self.several(lambda: (self.name(), self.scalar()), 1))
        if kind == "stream":
            return [{"id": "1-1", "fields": dict(self.several(
                lambda: (self.name(), self.string()), 1))}]
        items = self.several(self.scalar, 1)
        if kind != "zset":
            return items
        return [{"member": member, "score": self.number()}
                for member in {as_string(one): one for one in items}.values()]
