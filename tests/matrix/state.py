"""Reads all keys of a server, in a form that can be compared."""

import collections
import functools
import re
import time

from support.redis import references
from support.redis.redis_replies import (
    READERS, reader_of, without_group_details, without_newer_fields)

DATABASES = (0, 1)
# For the keys that the matrix needs for itself.
SPARE_DATABASE = 9
SEPARATOR = b"$9\r\nseparator\r\n"
RADIX_TREE = re.compile(rb"(radix-tree-(?:keys|nodes)\r\n:)\d+")
GENERATED_ID = re.compile(rb"\$15\r\n\d{13}-0")
GROUPS_FIELD = b"$6\r\ngroups\r\n"
TIME = re.compile(rb":\d{13}\r\n")

# `contents` is the reply that shows the value; for a hash or set, its sorted
# elements.
Entry = collections.namedtuple("Entry", "type contents deadline")


def describe_deadline(deadline_ms):
    """Servers that are given a relative time compute different deadlines, so
    those of the next month are rounded."""
    left = deadline_ms / 1000 - time.time()
    if 0 < left < 30 * 86400:
        return "in %d s" % round(left, -4)
    return "none" if deadline_ms == -1 else "at %d" % deadline_ms


# Most commands leave a stream unchanged, and a large one is slow to parse.
@functools.lru_cache(maxsize=1024)
def normalize_stream(reply, order=list):
    """Hides how a stream is stored, and the time in an id that XADD chose."""
    reply = without_group_details(without_newer_fields(reply), order)
    return GENERATED_ID.sub(b"$5\r\nnow-0", RADIX_TREE.sub(rb"\g<1>0", reply))


@functools.lru_cache(maxsize=128)
def normalize(kind, reply):
    if kind == "stream":
        # Without their times, the groups recur even if the entries differ.
        entries, name, groups = reply.rpartition(GROUPS_FIELD)
        return normalize_stream(entries + name) + normalize_stream(
            TIME.sub(b":0\r\n", groups))
    if kind not in ("hash", "set") or not reply.startswith(b"*"):
        return reply
    words = reply.split(b"\r\n")[2::2]
    if kind == "hash":
        words = map(b"=".join, zip(words[::2], words[1::2]))
    return b" ".join(sorted(words))


def readers_of(key, kind):
    """Field deadlines are read only if the reference has them."""
    readers = [("PEXPIRETIME", key), tuple(reader_of(key, kind))]
    if kind == b"+hash\r\n" and references.current() in references.REDIS_8:
        readers.insert(1, ("HPEXPIRETIME", key, "FIELDS", 5, 1, 2, 3, 8, 9))
    return readers


def split_field_deadlines(replies):
    """Returns a description of the deadlines, and the replies after them."""
    if not replies.startswith(b"*5\r\n:"):
        return "", replies
    _, *deadlines, rest = replies.split(b"\r\n", 6)
    return "".join(", " + describe_deadline(int(deadline[1:]))
                   for deadline in deadlines), rest


def ask_each(client, questions):
    """Returns the replies to each (database, requests), in one piece."""
    requests, selected = [], 0
    for database, more in [*questions, (0, [])]:
        if database != selected:
            requests.append(("SELECT", database))
            selected = database
        requests += [*more, ("ECHO", "separator")]
    return [replies.removeprefix(b"+OK\r\n") for replies in
            client.prepare(requests).split(SEPARATOR)[:-2]]


def read_state(client, named=()):
    """Returns {(database, key): Entry}. The keys in `named` are looked up in
    database 0 even if KEYS does not list them."""
    listings = ask_each(client, [(database, [("KEYS", "*")])
                                 for database in DATABASES])
    listed = {(database, key) for database, reply in zip(DATABASES, listings)
              for key in reply.split(b"\r\n")[2::2]}
    keys = sorted(listed.union((0, key) for key in named))
    types = ask_each(client, [(database, [("TYPE", key)])
                              for database, key in keys])
    found = {key: kind for key, kind in zip(keys, types) if kind in READERS}
    assert set(found) == listed, \
        "KEYS and TYPE disagree on %s" % (listed ^ set(found))
    values = ask_each(client, [
        (database, readers_of(key, kind))
        for (database, key), kind in found.items()])
    state = {}
    for (key, kind), replies in zip(found.items(), values):
        deadline, contents = replies.split(b"\r\n", 1)
        fields, contents = split_field_deadlines(contents)
        kind = kind[1:-2].decode()
        state[key] = Entry(kind, normalize(kind, contents),
                           describe_deadline(int(deadline[1:])) + fields)
    return state
