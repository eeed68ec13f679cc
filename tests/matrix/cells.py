"""A cell of the matrix: one example, in one context, on one value."""

import hashlib

from matrix.values import Value
from support.redis.rdb_writer import crc64

SCRIPT = b"return redis.call('type', KEYS[1])"
LIBRARY = b"""#!lua name=matrix
redis.register_function{function_name='type', flags={'no-writes'},
    callback=function(keys) return redis.call('type', keys[1]) end}"""
KEY_ROLES = ("K", "O", "D", "W")


def library_dump():
    """What FUNCTION DUMP returns for LIBRARY."""
    body = b"\xf5" + (0x4000 | len(LIBRARY)).to_bytes(2, "big") + LIBRARY + \
        b"\x0a\x00"
    return body + crc64(body).to_bytes(8, "little")


def split_key(key):
    """Returns the role of a key and the number of its cell, or None for a key
    that no cell has named."""
    role, _, number = key.partition(b"#")
    return (role.decode(), int(number)) if number.isdigit() else None


class Cell:
    """Cells that run together have different numbers, and so their own keys."""

    def __init__(self, example, context, value):
        self.example = example
        self.context = context
        self.value = value
        self.number = 0
        # The type that the command is meant for.
        self.kind = value.kind if value.kind in example.kinds else \
            example.kinds[0]
        # The values of the keys, by role, before the command runs.
        self.initial = {"K": value}
        if "O" in example.arguments:
            self.initial["O"] = Value("other", self.kind)
        if "W" in example.arguments:
            self.initial["W"] = Value("other", "hash")
        if context.base == "multi_store":
            self.initial["source"] = Value("other", "set")

    def __str__(self):
        return "%s, in %s, on %s" % (self.example, self.context,
                                     self.value.name)

    def key(self, role):
        return b"%s#%d" % (role.encode(), self.number)

    def command(self, dump_of):
        """The command's words. dump_of(value) is the server's dump."""
        words = self.example.command.split("|")
        for word in self.example.arguments:
            if word in KEY_ROLES:
                word = self.key(word)
            elif word.startswith("DUMP:"):
                word = dump_of(Value("other", word[len("DUMP:"):]))
            elif word == "SCRIPT":
                word = SCRIPT
            elif word == "LIBRARY":
                word = LIBRARY
            elif word == "LIBRARIES":
                word = library_dump()
            elif word == "SHA":
                word = hashlib.sha1(SCRIPT).hexdigest()
            elif word == "TIMEOUT":
                word = "0.001" if self.value.is_missing else "1000"
            words.append(word)
        return tuple(words)
