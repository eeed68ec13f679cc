"""Finds the differences between the outcomes of a cell on kvstore and Redis."""

import collections
import fnmatch
import re
import time

from matrix.contexts import EXEC, MULTI
from matrix.state import describe_deadline, normalize_stream
from matrix.values import DEADLINE_MS
from support.redis.redis_replies import (
    RANDOM, SCANS, UNORDERED, in_order, outline_of, parts_of, text_of,
    without_idle_times)

# `aspect` is "reply", "blocked", "state" or "events"; the others are texts.
Difference = collections.namedtuple("Difference", "aspect ours theirs")

# These describe the server. Only the RESP type of their replies is compared,
# and the text of errors.
SERVER_SPECIFIC = (
    "*|help", "acl|cat", "acl|genpass", "acl|getuser", "acl|list", "acl|log",
    "acl|users", "client|id", "client|info", "client|list", "command",
    "command|count", "command|docs", "command|list", "config|get *",
    "function|dump", "hello", "info", "lastsave", "latency|doctor",
    "latency|histogram", "memory|*", "object|idletime", "role", "slowlog|*",
    "time", "wait")
MILLISECONDS = {"ttl": 1000, "pttl": 1}
AGGREGATES = {b"*": "[%s]", b"~": "set[%s]", b"%": "map[%s]", b">": "push[%s]"}


def is_server_specific(example):
    return str(example) in SERVER_SPECIFIC or any(
        fnmatch.fnmatchcase(example.command, name) for name in SERVER_SPECIFIC)


def join(line, parts):
    return line + b"\r\n" + b"".join(parts)


def sort_maps(reply):
    """Lua returns the entries of a map in any order."""
    if b"%" not in reply or reply[:1] not in AGGREGATES:
        return reply
    line, parts = parts_of(reply)
    parts = list(map(sort_maps, parts))
    if line.startswith(b"%"):
        parts = sorted(map(b"".join, zip(parts[::2], parts[1::2])))
    return join(line, parts)


def sort_elements(reply, width):
    line, parts = parts_of(reply)
    return join(line, [in_order(parts, width)])


def hide_choice(cell, reply):
    """Replaces the elements that a command has picked at random, provided that
    the key had them."""
    known = {b"9", b"9000"}  # from Value.write()
    if not cell.value.is_missing and cell.value.kind != "string":
        known.update(word for number, name in cell.value.elements
                     for word in (b"%d" % number, name))
    if cell.example.uses_all_keys:
        known = set(map(cell.key, [*cell.initial, "counter", "stored"]))
    return re.sub(rb"(?:\$\d+\r\n|(,))(.*)\r\n", lambda found: (
        (found[1] or b"+") + b"any\r\n" if found[2] in known else found[0]),
        reply)


def normalize(cell, reply):
    """The command's reply without what two correct servers may differ in."""
    command = cell.example.command
    if reply.startswith((b"-", b"$-1", b"_", b"+QUEUED")):
        return reply
    if is_server_specific(cell.example):
        return b"+any %s\r\n" % reply[:1]
    if command in MILLISECONDS and re.fullmatch(rb":\d+\r\n", reply):
        deadline = time.time() * 1000 + int(reply[1:]) * MILLISECONDS[command]
        if abs(deadline - DEADLINE_MS) < 600000:
            deadline = DEADLINE_MS
        return b"+expires %s\r\n" % describe_deadline(deadline).encode()
    outline = outline_of([word.encode() for word in
                          (command, *cell.example.arguments)])
    if outline == b"xpending":
        return without_idle_times(reply)
    if outline in RANDOM:
        return hide_choice(cell, reply)
    if outline in UNORDERED:
        return sort_elements(reply, UNORDERED[outline])
    if outline in SCANS:
        line, parts = parts_of(reply)
        return join(line, parts[:1] + [sort_elements(part, SCANS[outline])
                                       for part in parts[1:]])
    # Lua flattens a map for RESP2 in an order that depends on all its keys.
    return sort_maps(normalize_stream(
        reply, sorted if cell.context.base == "lua3" else list))


def normalize_replies(cell, replies):
    """Normalizes the command's reply, which may be part of that of EXEC."""
    requests, index = cell.context.requests(cell, ())
    replies = list(replies)
    if MULTI not in requests[:index]:
        replies[index:index + 1] = [
            normalize(cell, reply) for reply in replies[index:index + 1]]
    elif len(replies) >= len(requests):
        position = index - requests.index(MULTI) - 1
        line, parts = parts_of(replies[requests.index(EXEC)])
        parts[position:position + 1] = [
            normalize(cell, part) for part in parts[position:position + 1]]
        if parts:
            replies[requests.index(EXEC)] = join(line, parts)
    return replies


def printable(data):
    return repr(data)[2:-1].replace("\\'", "'")


def render(reply):
    """A reply on one line: +OK, -ERR text, :1, "text", [:1, nil]."""
    if reply in (b"$-1\r\n", b"*-1\r\n", b"_\r\n"):
        return {b"$": "nil", b"*": "nil[]", b"_": "null"}[reply[:1]]
    if reply[:1] in AGGREGATES:
        return AGGREGATES[reply[:1]] % ", ".join(map(render,
                                                     parts_of(reply)[1]))
    if reply[:1] in b"$=":
        return '%s"%s"' % ("=" * reply.startswith(b"="),
                           printable(text_of(reply)))
    return printable(reply[:-2])


def reply_differences(ours, theirs):
    """Yields the smallest parts that differ in two lists of replies."""
    if len(ours) != len(theirs):
        yield tuple(" | ".join(map(render, side)) for side in (ours, theirs))
        return
    for our, their in zip(ours, theirs):
        if our == their:
            continue
        if our[:1] in AGGREGATES and \
                our.split(b"\r", 1)[0] == their.split(b"\r", 1)[0]:
            yield from reply_differences(parts_of(our)[1], parts_of(their)[1])
        else:
            yield render(our), render(their)


def key_name(key):
    database, role = key
    return role if database == 0 else "%s@%d" % (role, database)


def describe_entries(key, ours, theirs):
    """Describes only what differs in two states of a key."""
    if ours is None or theirs is None or ours.type != theirs.type:
        texts = [entry.type if entry else "absent" for entry in (ours, theirs)]
    elif ours.deadline != theirs.deadline:
        texts = ["deadline " + entry.deadline for entry in (ours, theirs)]
    else:
        start = next((index for index, (our, their) in enumerate(zip(
            ours.contents, theirs.contents)) if our != their), 0)
        start = max(0, start - 8)
        texts = ["%s from byte %d: %s" % (
            entry.type, start, printable(entry.contents[start:start + 60]))
            for entry in (ours, theirs)]
    return ["%s: %s" % (key_name(key), text) for text in texts]


def state_differences(cell, ours, theirs):
    for key in sorted({*ours, *theirs}):
        entries = [ours.get(key), theirs.get(key)]
        if cell.example.command == "spop":
            entries = [entry._replace(contents=b"%d members" % len(
                entry.contents.split())) if entry and entry.type == "set"
                else entry for entry in entries]
        if entries[0] != entries[1]:
            yield describe_entries(key, *entries)


def event_differences(ours, theirs):
    """Yields the keys whose events differ; if there are none, their order."""
    def of_key(events, key):
        return "%s: %s" % (key_name(key), " ".join(
            event for other, event in events if other == key) or "none")
    if ours == theirs:
        return []
    pairs = [(of_key(ours, key), of_key(theirs, key))
             for key in sorted({key for key, _ in ours + theirs})]
    return [pair for pair in pairs if pair[0] != pair[1]] or [[
        "order: " + ", ".join("%s %s" % (event, key_name(key))
                              for key, event in events)
        for events in (ours, theirs)]]


def compare(cell, ours, theirs):
    """Returns the differences between two outcomes."""
    if ours == theirs:
        return []
    replies = [] if ours.replies == theirs.replies else list(reply_differences(
        normalize_replies(cell, ours.replies),
        normalize_replies(cell, theirs.replies)))
    # A refusal without any effect is a single difference.
    is_refused = replies and any(reply.startswith(b"-")
                                 for reply in ours.replies)
    is_aborted = any(reply.startswith(b"-EXECABORT") for reply in ours.replies)
    if is_refused and (is_aborted or len(replies) == 1) and \
            ours.state == ours.initial and not ours.events:
        return [Difference("reply", *replies[0])]
    found = {
        "reply": replies,
        "blocked": reply_differences(ours.blocked_replies,
                                     theirs.blocked_replies),
        "state": state_differences(cell, ours.state, theirs.state),
        "events": event_differences(ours.events, theirs.events)}
    return list(dict.fromkeys(Difference(aspect, *pair)
                              for aspect, pairs in found.items()
                              for pair in pairs))
