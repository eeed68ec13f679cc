"""Random JSON commands. A path is derived from the location of a value that
suits the command, so most paths match."""

import collections
import json
import random
import re
from collections.abc import Sequence
from typing import Any

from support.clients.resp_client import RespError
from support.documents.model import Documents
from support.documents.paths import LEGACY_ROOT, ORDERS, ROOT, Path
from support.documents.values import (
    NUMBERS, children, descendants, dump_scalar, type_of)

ARRAY, OBJECT, STRING = ("array",), ("object",), ("string",)
# The types that each command works on, if not all.
READS = {"GET": (), "MGET": (), "TYPE": (), "RESP": (), "DEBUG": (),
         "STRLEN": STRING, "OBJKEYS": OBJECT, "OBJLEN": OBJECT,
         "ARRLEN": ARRAY, "ARRINDEX": ARRAY}
WRITES = {"SET": (), "MSET": (), "MERGE": (), "DEL": (), "FORGET": (),
          "CLEAR": (), "TOGGLE": ("boolean",), "NUMINCRBY": NUMBERS,
          "NUMMULTBY": NUMBERS, "STRAPPEND": STRING, "ARRAPPEND": ARRAY,
          "ARRINSERT": ARRAY, "ARRPOP": ARRAY, "ARRTRIM": ARRAY}
COMMANDS = READS | WRITES
OPTIONAL_PATH = ("GET", "TYPE", "RESP", "DEBUG", "STRLEN", "OBJKEYS", "OBJLEN",
                 "ARRLEN", "DEL", "FORGET", "CLEAR", "STRAPPEND", "ARRPOP")
PATH_FEATURES = ("names", "indexes", "union", "slice", "wildcard", "descent",
                 "filter", "escape")

NAMES = ("a", "b", "c", "ab", "d_1") * 4 + (
    "", "é", "x y", "a.b", 'q"', "it's", "\\", "]", "*", "😀")
STRINGS = ("", "a", "b", "ab", "1", "é", "😀", '"', "\\", "a/b", "],{", "\n\t",
           "\0\x1f")
NUMBER_TEXTS = ("0", "1", "1", "2", "3", "-1", "-7", "100", "1.0", "0.5",
                "-2.25", "1.50", "1e2", "25E-2")
LARGE_NUMBER_TEXTS = ("9223372036854775807", "-9223372036854775808",
                      "9007199254740993", "1e308")
# A document with a number of values outside this range is soon replaced.
VALUE_COUNTS = range(8, 100)


def name_of(command: Sequence) -> str:
    return command[0].removeprefix("JSON.")


def paths_of(command: Sequence) -> list[Path]:
    return [word for word in command if isinstance(word, Path)]


def key_of(command: Sequence) -> str:
    return command[1 + (name_of(command) == "DEBUG")]


def is_literal(value: Any) -> bool:
    """Whether Redis's paths have a short notation for the value."""
    if isinstance(value, str):
        return len(value) < 100 and value.isprintable()
    return value is None or isinstance(value, (int, float)) and \
        (value == 0 or 1e-4 < abs(value) < 1e15)


class Generator:
    """Makes commands for the current state of `model`. `legacy_share` is the
    probability of a legacy path."""

    commands = (*COMMANDS, "GET", "GET", "SET", "SET", "MERGE")
    numbers = NUMBER_TEXTS * 6 + LARGE_NUMBER_TEXTS
    # The probability of a notation that only Redis knows.
    dialect_share = 0.2

    def __init__(self, chance: random.Random, model: Documents, keys: Sequence,
                 legacy_share: float) -> None:
        self.chance = chance
        self.pick = chance.choice
        self.model = model
        self.keys = keys
        self.legacy_share = legacy_share

    def maybe(self, probability: float) -> bool:
        return self.chance.random() < probability

    def index(self) -> int:
        return self.pick((0, 0, 1, 1, 2, 3, 9, -1, -1, -2, -9))

    # JSON text, with blanks, optional escapes and repeated names

    def string(self, choices: Sequence = STRINGS) -> str:
        string = self.pick(choices)
        if self.maybe(0.8):
            return dump_scalar(string)
        return '"\\u0061"' if string == "a" else \
            json.dumps(string).replace("/", "\\/")

    def member_names(self, count: int) -> list[str]:
        return [self.string(NAMES) for _ in range(count)]

    def container(self, depth: int, count: int) -> str:
        blank = self.pick(("", "", "", " ", "\r\n\t"))
        items = [blank + self.value(depth - 1) + blank for _ in range(count)]
        if self.maybe(0.4):
            return "[%s%s]" % (blank, ",".join(items))
        return "{%s%s}" % (blank, ",".join(map(
            (blank + ":").join, zip(self.member_names(count), items))))

    def value(self, depth: int = 2) -> str:
        if self.maybe(0.3 * depth):
            return self.container(depth, self.chance.randrange(6))
        if self.maybe(0.3):
            return self.string()
        return self.pick(self.numbers if self.maybe(0.6) else
                         ("true", "false", "null"))

    # Paths. Each part is returned as its text and its meaning.

    def quote(self, string: str) -> str:
        mark = self.pick("'\"")
        return mark + re.sub(r"[\\%s]" % mark, r"\\\g<0>", string) + mark

    def listing(self, names: list) -> tuple:
        comma = self.pick((",", ", "))
        if isinstance(names[0], int):
            return "[%s]" % comma.join(map(str, names)), ("indexes", names)
        if len(names) == 1 and names[0].isidentifier() and \
                names[0].isascii() and self.maybe(0.8):
            return "." + names[0], ("names", names)
        return "[%s]" % comma.join(map(self.quote, names)), ("names", names)

    def operand(self, text: str, value: Any) -> tuple[Path, Any]:
        """Returns a path that starts at `value`, and a value that it has."""
        steps = []
        while children(value) and self.maybe(0.9):
            name, value = self.pick(list(children(value).items()))
            part, step = (".*", ("wildcard", None)) \
                if self.maybe(self.dialect_share / 2) else self.listing([name])
            text += part
            steps.append(step)
        return Path(text, steps), value

    def comparison(self, current: Any, root: Any) -> tuple:
        path, value = self.operand("@", current)
        if self.maybe(0.15):
            return path, ("exists", path)
        if isinstance(value, str) and self.maybe(2 * self.dialect_share):
            pattern = self.pick(("", "^", ".", "(?i)^A|", "[^a-c]+")) + \
                re.escape(value[self.pick((0, 1)):][:2])
            return f"{path} =~ {self.quote(pattern)}", ("=~", path, pattern)
        if self.maybe(0.15):
            text = value = self.operand(
                *self.pick((("@", current), ("$", root))))[0]
        else:
            if not is_literal(value) or self.maybe(0.2):
                value = self.pick((0, 1, 1.0, 2.5, "a", True, None))
            text = self.quote(value) if isinstance(value, str) else \
                dump_scalar(value)
        sign = self.pick(("==", "==", "==", "!=", *ORDERS))
        blank = self.pick(("", " "))
        if self.maybe(0.15):
            return blank.join((text, sign, path)), (sign, value, path)
        return blank.join((path, sign, text)), (sign, path, value)

    def condition(self, current: Any, root: Any, outer: str = "") -> tuple:
        if self.maybe(0.06):
            text, part = self.condition(current, root)
            return ("!%s" if part[0] == "exists" else "!(%s)") % text, \
                ("!", part)
        if self.maybe(0.75):
            return self.comparison(current, root)
        sign = self.pick(("&&", "||"))
        texts, parts = zip(*(self.condition(current, root, sign)
                             for _ in range(2)))
        text = self.pick((sign, " %s " % sign)).join(texts)
        if (outer, sign) == ("&&", "||") or self.maybe(0.2):
            text = "(%s)" % text
        return text, (sign, *parts)

    def slice_around(self, index: int, length: int) -> tuple:
        bounds = [self.pick((None, index, index - length, self.index())),
                  self.pick((None, index + 1, length + 1, self.index()))]
        bounds += self.pick(([], [], [1], [2], [3]))
        return "[%s]" % ":".join("" if bound is None else str(bound)
                                 for bound in bounds), ("slice", slice(*bounds))

    def step(self, parent: Any, name: str | int, root: Any) -> tuple:
        """Returns a step that probably matches parent[name]."""
        is_index = isinstance(name, int)
        if self.maybe(0.1):
            return self.pick((".*", "[*]")), ("wildcard", None)
        if self.maybe(0.15):
            text, condition = self.condition(parent[name], root)
            form = "[?%s]" if self.maybe(self.dialect_share) else "[?(%s)]"
            return form % text, ("filter", condition)
        if is_index and self.maybe(0.2):
            return self.slice_around(name, len(parent))
        names = [name - len(parent) if is_index and self.maybe(0.3) else name]
        while self.maybe(0.12):
            names.insert(self.pick((0, 1)),
                         self.index() if is_index else self.pick(NAMES))
        return self.listing(names)

    def spell(self, parts: list[tuple]) -> Path:
        text = ""
        for part, _ in parts:
            if text.endswith(".."):
                part = part.removeprefix(".")
            elif part[0] == "[" and self.maybe(self.dialect_share / 2):
                part = "." + part
            text += part
        if not self.maybe(self.legacy_share):
            text = "$" + text
        elif not text.startswith("..") and self.maybe(0.5):
            text = text.removeprefix(".")
        return Path(text or ".", (step for _, step in parts))

    def path(self, key: str, types: tuple = (),
             extension_share: float = 0.04) -> tuple[Path, Any]:
        """Also returns the value that the path was derived from. A random step
        is appended with the probability `extension_share`."""
        value = root = self.model.roots.get(key, {"a": 1})
        is_extended = self.maybe(extension_share)
        types = OBJECT if is_extended else types
        found = descendants(root)
        if types and self.maybe(0.92):
            found = [one for one in found if type_of(one[1]) in types] or found
        location = self.pick(found)[0]
        parts = []
        for name in location:
            parts.append(self.step(value, name, root))
            value = value[name]
        if parts and self.maybe(0.15):
            first, end = sorted(self.chance.choices(range(len(parts)), k=2))
            parts[first:end] = [("..", ("descent", None))]
        if is_extended:
            parts.append(self.listing(
                [self.index() if self.maybe(0.1) else self.pick(NAMES)]))
        return self.spell(parts), value

    # Commands

    def layout(self) -> list[str]:
        options = [("INDENT", self.pick(("\t", "  "))), ("NEWLINE", "\n"),
                   ("SPACE", " ")]
        return [word for option in self.chance.sample(
            options, self.pick((0, 0, 0, 1, 2, 3))) for word in option]

    def operands(self, name: str, key: str, target: Any) -> list:
        """Returns the arguments after the path."""
        more = range(self.pick((0, 0, 1, 2)))
        if name == "GET":
            return [self.path(key)[0] for _ in more]
        if name == "SET":
            return [self.value(), *self.pick(((), (), ("NX",), ("XX",)))]
        if name == "MSET":
            keys = [self.pick(self.keys) for _ in more]
            return [self.value(), *(word for other in keys for word in (
                other, self.path(other)[0], self.value()))]
        if name == "ARRINDEX":
            wanted = json.dumps(self.pick([1, *children(target).values()]))
            return [wanted, *(self.index() for _ in more)]
        if name in ("ARRAPPEND", "ARRINSERT"):
            return [self.index()] * (name == "ARRINSERT") + \
                [self.value(), *(self.value(1) for _ in more)]
        if name.startswith("NUM"):
            return [self.pick(self.numbers)]
        makers = {"MERGE": [self.value], "STRAPPEND": [self.string],
                  "ARRTRIM": [self.index] * 2,
                  "ARRPOP": [self.index] * bool(more)}
        return [make() for make in makers.get(name, ())]

    def command(self) -> tuple:
        key = self.pick(self.keys)
        size = len(descendants(self.model.roots.get(key)))
        if self.maybe(0.01 if size in VALUE_COUNTS else 0.4):
            return "JSON.SET", key, self.spell([]), self.container(3, 6)
        name = self.pick(self.commands)
        if name in ("SET", "MSET", "MERGE"):
            path, target = self.path(key, self.pick(((), OBJECT)), 0.25)
        else:
            path, target = self.path(key, COMMANDS[name])
        words = [path, *self.operands(name, key, target)]
        if path == LEGACY_ROOT and name in OPTIONAL_PATH and \
                len(words) == 1 + (name == "STRAPPEND") and self.maybe(0.5):
            del words[0]
        if name == "GET":
            words[:0] = self.layout()
        if name == "MGET":
            words[:0] = self.chance.choices(self.keys, k=self.pick((0, 1, 3)))
        return ("JSON." + name, *["MEMORY"] * (name == "DEBUG"), key, *words)


class Coverage:
    """Counts the commands that succeed with a path that matches something."""

    def __init__(self) -> None:
        self.sent: collections.Counter = collections.Counter()
        self.matched: collections.Counter = collections.Counter()

    def note(self, command: tuple, roots: dict, reply: Any) -> None:
        """`roots` has the documents before the command."""
        name, key = name_of(command), key_of(command)
        path = (paths_of(command) or [ROOT])[0]
        labels = {"all", name, *["escape"] * ("\\" in path), *(
            "union" if isinstance(argument, list) and argument[1:] else kind
            for kind, argument in path.steps)}
        self.sent.update(labels)
        if key in roots and not isinstance(reply, RespError) and any(
                not COMMANDS[name] or type_of(value) in COMMANDS[name]
                for _, value in path.find(roots[key])):
            self.matched.update(labels)

    def check(self, commands: Sequence[str]) -> None:
        print("count: %d commands, of which %d matched a suitable value" % (
            self.sent["all"], self.matched["all"]), flush=True)
        assert self.matched["all"] > 0.65 * self.sent["all"], "too few match"
        rare = [label for label in (*commands, *PATH_FEATURES)
                if self.matched[label] <= 0.2 * self.sent[label]]
        assert not rare, "these rarely match: %s" % rare
