"""Counts the Redis commands and options that have returned something other than
an error, nil, 0 or an empty reply. The full list comes from Redis itself."""

import collections
import re

from support.redis import references
from support.redis.redis_grammar import TYPES, WITHOUT, calls_of, lines_of
from support.redis.redis_replies import parts_of, text_of
from support.redis.redis_stock import Aid

# By the categories of ACLs.
CATEGORIES = {"strings": (b"string", b"bitmap"), "hashes": (b"hash",),
              "sets": (b"set",), "lists": (b"list",),
              "sorted_sets": (b"sortedset",), "geo": (b"geo",),
              "streams": (b"stream",)}
# Options that only the newer servers have.
UNSUPPORTED_OPTIONS = {b"IFDEQ", b"IFDNE", b"CLAIM"}
NOTHING = re.compile(rb"([*~%>]-?\d+\r\n|\$-1\r\n|_\r\n|[:,]0\r\n|"
                     rb"\$0\r\n\r\n|\$1\r\n0\r\n|-.*\r\n)*")


class Coverage:
    def __init__(self, ask):
        """`ask` has Redis answer a command."""
        self.ask = ask
        self.said = collections.Counter()
        self.count = 0
        self.errors = collections.Counter()
        self.wanted = {}
        for name in self.names():
            if name.decode().upper() not in WITHOUT:
                self.wanted[name] = self.options(name)

    def names(self):
        names = set()
        for part in TYPES:
            for category in CATEGORIES.get(part, ()):
                listed = self.ask([b"COMMAND", b"LIST", b"FILTERBY", b"ACLCAT",
                                   category])
                names |= {text_of(name).split(b"|")[0]
                          for name in parts_of(listed)[1]}
        if references.current() in references.NEWER:
            names = set(filter(references.has_row, names)) & {
                line[0].lower().encode() for line in lines_of(TYPES)}
        if "sort" not in TYPES:
            names -= {b"sort", b"sort_ro"}
        if "blocking" not in TYPES:
            names -= {name for name in names if name.startswith(b"b") and
                      b"pop" in name + b"pop" * (name == b"blmove")}
        return names

    def options(self, name):
        """All words that it knows."""
        docs = self.ask([b"COMMAND", b"DOCS", name])
        return set(re.findall(rb"\$5\r\ntoken\r\n\$\d+\r\n(.*)\r\n",
                              docs)) - UNSUPPORTED_OPTIONS

    def note(self, command, reply, queued):
        """`queued` is what an EXEC has answered."""
        if command[0] in (b"EXEC", b"EVAL"):
            calls = queued if command[0] == b"EXEC" else list(calls_of(command))
            parts = parts_of(reply)[1]
            if len(parts) == len(calls):
                for call, part in zip(calls, parts):
                    self.note(call, part, ())
            return
        if reply == b"+QUEUED\r\n":
            return
        name = command[0].lower()
        self.count += not isinstance(command, Aid)
        if reply.startswith(b"-"):
            self.errors[name] += not isinstance(command, Aid)
        elif NOTHING.fullmatch(reply) is None:
            self.said[name] += 1
            for option in self.wanted.get(name, set()) & set(
                    map(bytes.upper, command)):
                self.said[name, option] += 1

    def error_share(self):
        return sum(self.errors.values()) / max(1, self.count)

    def counts(self):
        """How often each has said something, the rarest first."""
        wanted = list(self.wanted) + [
            (name, option) for name, options in self.wanted.items()
            for option in options]
        return sorted(((self.said[one], one) for one in wanted),
                      key=lambda pair: pair[0])
