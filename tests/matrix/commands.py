"""The server's commands, each with examples of its arguments: one axis of the
matrix. COMMAND lists the rows of the command table."""

import collections
import functools
import os
from dataclasses import dataclass

from matrix.values import BASIC_TYPES

EXAMPLES = os.path.join(os.path.dirname(__file__), "examples.txt")
KINDS_BY_CATEGORY = {
    "@string": "string", "@bitmap": "string", "@hyperloglog": "hll",
    "@hash": "hash", "@set": "set", "@list": "list", "@sortedset": "zset",
    "@geo": "geo", "@stream": "stream", "@json": "json"}
GROUP_COMMANDS = ("xack", "xautoclaim", "xclaim", "xdelex", "xgroup",
                  "xinfo|consumers", "xinfo|groups", "xpending", "xreadgroup")
# These also run on a stream with consumer groups.
KEEPING_GROUPS = ("copy", "move", "rename", "xadd", "xdel", "xinfo|stream",
                  "xlen", "xrange", "xread", "xrevrange", "xsetid", "xtrim")


@dataclass(frozen=True)
class Example:
    """A command and its arguments, with the placeholders of examples.txt."""

    command: str
    arguments: tuple
    categories: frozenset

    def __str__(self):
        return " ".join((self.command, *self.arguments))

    @property
    def words(self):
        return (*self.command.split("|"), *self.arguments)

    @functools.cached_property
    def is_data_command(self):
        return bool(self.categories & {"@read", "@write"})

    @property
    def uses_all_keys(self):
        """As KEYS and FLUSHALL do."""
        return self.is_data_command and "@keyspace" in self.categories and \
            "K" not in self.arguments

    @property
    def has_values(self):
        return "K" in self.arguments or self.uses_all_keys

    @functools.cached_property
    def kinds(self):
        """The types that the command works on."""
        if self.command.endswith(("bylex", "lexcount")):
            return ["lex"]
        if self.command.startswith(GROUP_COMMANDS):
            return ["groups"]
        kinds = [kind for category, kind in KINDS_BY_CATEGORY.items()
                 if category in self.categories] or list(BASIC_TYPES)
        return kinds + ["groups"] * (self.command in KEEPING_GROUPS)


def read_examples():
    """Returns {command: [arguments]}."""
    examples = collections.defaultdict(list)
    with open(EXAMPLES) as file:
        for words in map(str.split, file):
            if words and not words[0].startswith("#"):
                examples[words[0]].append(tuple(words[1:]))
    return examples


def default_arguments(name, arity, first, last, step):
    """As few as the command takes: K for its first key, O for other keys, and
    1 for the rest."""
    last = abs(arity) + last if last < 0 else last
    keys = range(first, last + 1, step) if first > 0 else ()
    return tuple("K" if index == first else "O" if index in keys else "1"
                 for index in range(len(name.split("|")), abs(arity)))


def table_rows(rows):
    """Yields (name, arity and key positions, categories), also of
    subcommands."""
    for name, arity, _, first, last, step, categories, _, _, children in rows:
        yield (name.decode(), (arity, first, last, step),
               frozenset(map(bytes.decode, categories)))
        yield from table_rows(children)


def list_examples(client):
    """The examples of all commands of the server that `client` is for."""
    written = read_examples()
    examples = []
    for name, form, categories in sorted(table_rows(client.call("COMMAND"))):
        # Redis answers it with a file, and then with an endless stream.
        if name == "sync":
            continue
        lines = written.pop(name, None)
        if lines is None:
            lines = [default_arguments(name, *form)]
            # A made-up argument could be taken for a host to connect to.
            assert not lines[0] or "@admin" not in categories, \
                "%s needs a line in %s" % (name, EXAMPLES)
        examples += [Example(name, line, categories) for line in lines]
    assert not written, "%s has unknown commands: %s" % (EXAMPLES,
                                                         list(written))
    return examples
