"""Random Redis commands, valid and invalid, on a few keys."""

import os
import re

from support.redis import redis_commands, references
from support.redis.redis_stock import Aid, Stock
from support.redis.redis_type_words import TypeWords
from support.redis.redis_words import (
    GEOS, HASHES, KEYS, LEXES, LISTS, OTHERS, SETS, STREAMS, STRINGS, ZSETS)

# Whose keys there are to each part of redis_commands.py.
PARTS = {"strings": [STRINGS], "hashes": [HASHES], "sets": [SETS],
         "lists": [LISTS], "sorted_sets": [ZSETS, LEXES], "geo": [GEOS],
         "streams": [STREAMS], "sort": [], "blocking": [], "keys": [],
         "server": []}
# The newer servers let these commands of Redis 7.0 leave other data.
if references.current() in references.NEWER:
    del PARTS["geo"], PARTS["sort"], PARTS["blocking"], PARTS["server"]
# Valkey is the reference only for commands on strings.
if references.current() in references.VALKEY:
    PARTS = {"strings": PARTS["strings"]}
TYPES = os.environ.get("TYPES", ",".join(PARTS)).split(",")
WITHOUT = os.environ.get("WITHOUT", "").split(",")  # commands
GROUPS = [group for name in TYPES for group in PARTS[name]]

# Commands that a script may not call, or that abort it.
NOT_IN_SCRIPTS = (b"WATCH", b"UNWATCH", b"MULTI", b"EXEC", b"DISCARD",
                  b"SELECT", b"FOO")
# Where the time for which to wait stands, if not at the end.
BLOCKING = {b"BLPOP": -1, b"BRPOP": -1, b"BRPOPLPUSH": -1, b"BLMOVE": -1,
            b"BZPOPMIN": -1, b"BZPOPMAX": -1, b"BLMPOP": 1, b"BZMPOP": 1}

# These write here, and so abort an EXEC after WATCH. In Redis they do not.
GROUP_WRITES = (b"XGROUP", b"XREADGROUP", b"XACK", b"XCLAIM", b"XAUTOCLAIM",
                b"XACKDEL", b"XDELEX")
# A random word in their arguments could be an idle time of a few milliseconds.
NOT_SPOILT = (b"SORT", b"XCLAIM", b"XAUTOCLAIM", b"XPENDING")

# Calls the commands in order. Each is preceded by its number of words.
SCRIPT = b"""
local replies, at = {}, 1
while at <= #ARGV do
    local last = at + ARGV[at]
    replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last))
    at = last + 1
end
return replies
"""


def script_of(commands):
    return [b"EVAL", SCRIPT, b"0"] + sum((
        [b"%d" % len(command), *command] for command in commands), [])


def calls_of(script):
    """The commands that script_of() was given."""
    words = script[3:]
    while words:
        end = int(words[0]) + 1
        yield words[1:end]
        words = words[end:]


def would_wait(command):
    """Whether it may take longer than a moment outside of a MULTI."""
    if command[0] in (b"XREAD", b"XREADGROUP"):
        options = [word.upper() for word in command]
        at = options.index(b"BLOCK") + 1 if b"BLOCK" in options else 0
        return 0 < at < len(command) and command[at] not in (b"1", b"5")
    return command[0] in BLOCKING and len(command) > 1 and \
        command[BLOCKING[command[0]]] in (b"0", b"1.5", b"inf")


def items_of(text, comma=","):
    """The parts of a text, but for commas in brackets."""
    items, depth = [""], 0
    for letter in text:
        depth += (letter in "[{<") - (letter in "]}>")
        if letter == comma and depth == 0:
            items.append("")
        else:
            items[-1] += letter
    return items


def lines_of(parts):
    """The lines of these parts of redis_commands.py, as lists of words."""
    return [line.split() for name in parts for line in getattr(
        redis_commands, name.upper()).strip().split("\n")
        if line.split()[0] not in WITHOUT]


class Grammar:
    def __init__(self, chosen):
        self.chosen = chosen
        self.words = words = TypeWords(chosen)
        words.groups = GROUPS
        words.mixed = [key for key in sum(GROUPS, ())
                       if key not in LEXES + GEOS]
        self.stock = Stock(words, TYPES)
        self.lines = lines_of(TYPES)
        # With a newer server, a third of the commands are those that it is
        # the reference for.
        self.newer_lines = [
            line for line in self.lines
            if references.current() in references.NEWER and
            references.has_row(line[0])]
        self.left_out = set()
        self.may_watch = False
        self.kinds = {
            "k": words.key, "H": words.hash, "S": words.set, "K": words.any,
            "m": words.member, "L": words.limit, "v": words.value,
            "i": words.integer, "s": words.small, "d": words.dump,
            "b": words.bit_field, "M": self.many, "G": self.thousands}
        for name in set(" ".join(sum(self.lines, [])).translate(
                str.maketrans("[]{},", "     ")).split()):
            if name.islower() and name not in self.kinds and \
                    hasattr(words, name):
                self.kinds[name] = getattr(words, name)

    def many(self):
        return [b"%d" % i for i in range(2 * self.chosen.randrange(300))]

    def thousands(self):
        first = self.chosen.randrange(3000)
        return [b"%d" % i for i in range(
            first, first + 2 * self.chosen.randrange(1500))]

    def choice(self, words):
        word = self.chosen.choice(words.split("|"))
        # Not twice the same: who is first by a millisecond would matter.
        # Nor does any end before the test, be it seconds or milliseconds.
        if word in ("100000", "55555555", "99999999"):
            word = "%d" % (int(word) + 10 ** 8 + self.chosen.randrange(10 ** 7))
        # Options have no case.
        if word.isupper() and self.chosen.random() < 0.1:
            word = word.lower()
        return [word.encode()]

    def argument(self, kind):
        if kind.startswith("["):
            if self.chosen.random() < 0.5:
                return []
            return sum(map(self.argument, items_of(kind[1:-1])), [])
        if kind.startswith("{"):
            return sum((self.argument(item) for _ in
                        range(self.chosen.randrange(1, 5))
                        for item in items_of(kind[1:-1])), [])
        if kind.startswith("<"):
            return self.choice(kind[1:-1])
        if kind in self.kinds:
            made = self.kinds[kind]()
            return made if isinstance(made, list) else [made]
        return [kind.encode()]

    def command(self):
        is_newer = self.newer_lines and self.chosen.random() < 1 / 3
        name, *kinds = self.chosen.choice(
            self.newer_lines if is_newer else self.lines)
        # So that there is something most of the time.
        while name in ("FLUSHDB", "FLUSHALL") and self.chosen.random() < 0.9:
            name, *kinds = self.chosen.choice(self.lines)
        command = [name.encode()]
        for kind in kinds:
            command += self.argument(kind)
        return command

    def spoil(self, command):
        """Makes it another one, now and then; True if it did."""
        dice = self.chosen.random()
        if dice < 0.02:
            command.append(self.words.word())
        elif dice < 0.04 and len(command) > 1:
            command.pop()
        elif dice < 0.06 and len(command) > 2 and \
                not command[0].startswith(NOT_SPOILT):
            command[self.chosen.randrange(2, len(command))] = self.words.word()
        # Redis shows large ones page by page.
        if command[0] in (b"HSCAN", b"SSCAN", b"ZSCAN"):
            command += [b"COUNT", b"10000"]
        return dice < 0.06

    def before(self, command):
        """What makes sure of the reply."""
        if command[0] == b"WATCH":
            self.may_watch = True
            return list(map(self.presence, command[1:]))
        if command[0] in (b"SORT", b"SORT_RO"):
            # Redis finds no number in range behind one that was not, until a
            # command like this one forgets that.
            return [*self.contents(command),
                    Aid([b"INCRBYFLOAT", b"w_f", b"0"])]
        if command[0] in GROUP_WRITES:
            return self.contents(command) + self.group_aids(command)
        return self.contents(command)

    def group_aids(self, command):
        """Makes the command a change for WATCH in Redis too, and creates its
        consumer, which Redis 7.0 does only when it gets an entry."""
        keys = [word for word in command[1:] if word in KEYS + OTHERS]
        aids = []
        if self.may_watch:
            aids = [[b"EXPIRE", key, b"100000000"] for key in keys]
        if references.current() == "7.0" and command[0] in (
                b"XREADGROUP", b"XCLAIM", b"XAUTOCLAIM"):
            aids += [[b"XGROUP", b"CREATECONSUMER", key, *command[2:4]]
                     for key in keys]
        return list(map(Aid, aids))

    def contents(self, command):
        """For the keys that it names."""
        if command[0].startswith(b"SORT") and b"deck" in command[1:2]:
            return self.stock.deck(command)
        keys = [word for word in command[1:] if word in KEYS]
        commands = []
        if b"~" in command and keys:
            return self.stock.pages(keys[0])
        if keys and self.chosen.random() < 0.5:
            commands = self.stock.fill(self.chosen.choice(keys))
        if command[0] == b"PERSIST" and keys:
            commands.append(Aid([b"EXPIRE", keys[0], b"100000000"]))
        return commands

    @staticmethod
    def after(command, is_spoilt):
        """What settles that behind which two stores would differ, since each
        takes what it likes: elements at random, the time as an id, as much as
        is easily cut off, or places that lie somewhere near."""
        name = command[0]
        options = set(map(bytes.upper, command[2:]))
        if name == b"SPOP" or name in (b"XADD", b"XTRIM") and \
                options & {b"*", b"~"}:
            return [Aid([b"DEL", key]) for key in command[1:2]]
        if name.startswith(b"GEO") and b"ANY" in options and (
                name == b"GEOSEARCHSTORE" or
                options & {b"STORE", b"STOREDIST"}):
            return [Aid([b"DEL", command[1], *command[-1:]])]
        if is_spoilt:
            return [Aid([b"DEL", key]) for key in command[1:2]
                    if key in LEXES + GEOS]
        return []

    def some(self, least, most, without=()):
        """Returns `least` to `most` commands, with their supporting
        commands."""
        commands = []
        for _ in range(self.chosen.randint(least, most)):
            command = self.command()
            is_spoilt = self.spoil(command)
            if command[0] in without or without and \
                    command[0] in BLOCKING and self.chosen.random() < 0.9:
                continue
            if without and references.current() == "7.0" and (
                    command[0].lower() in references.NOSCRIPT_IN_7_0 or
                    b"BLOCK" in map(bytes.upper, command)):
                continue
            if not references.is_available(command):
                self.left_out.add(command[0].decode().lower())
                continue
            commands += filter(references.is_available, self.before(command))
            if references.current() == "7.0" and \
                    self.may_set_low_id(command, is_spoilt):
                commands += [Aid(aid) for key in command[1:2] for aid in (
                    [b"DEL", key], [b"XADD", key, b"1-1", b"f", b"v"])]
            commands.append(command)
            commands += self.after(command, is_spoilt)
        return commands

    @staticmethod
    def may_set_low_id(command, is_spoilt):
        """Redis 7.0 accepts an XSETID below the id of a deleted entry."""
        return command[0] == b"XSETID" and (
            is_spoilt or not re.fullmatch(rb"[1-9]\d*-[09]", command[2]))

    @staticmethod
    def presence(key):
        """Makes sure that there is something: an absent key that was written
        and is absent again has not changed here."""
        if key in HASHES:
            return [b"HSETNX", key, b"field", b"0"]
        if key in LISTS:
            return [b"RPUSH", key, b"0"]
        if key in ZSETS:
            return [b"ZADD", key, b"NX", b"0", b"0"]
        if key in STREAMS:
            return [b"XADD", key, b"0-1", b"f", b"v"]
        return [b"SADD", key, b"0"] if key in SETS else [b"SETNX", key, b"0"]

    def several(self, least, most):
        """The same, some of them called by a script."""
        commands = []
        for _ in range(self.chosen.randint(least, most)):
            commands += self.some(1, 1) if self.chosen.random() < 0.95 else [
                script_of(self.some(1, 6, NOT_IN_SCRIPTS))]
        return commands

    def commands(self):
        """Returns one unit to send: a command, several, a script, or a
        transaction."""
        dice = self.chosen.random()
        if dice < 0.35:
            return self.some(1, 1)
        if dice < 0.45:
            return [script_of(self.some(1, 6, NOT_IN_SCRIPTS))]
        if dice < 0.7:
            return self.several(2, 20)
        return [[b"MULTI"]] + self.several(0, 8) + [[b"EXEC"]]
