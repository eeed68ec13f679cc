"""Compares the replies of a node and a redis-server as raw bytes, and defines
the permitted differences."""

import re

from support.nodes.node import PATIENCE
from support.redis import references
from support.redis.redis_grammar import calls_of
from support.clients.resp_client import BULK_SIZES, connect, encode


class Connection:
    def __init__(self, address):
        self.socket = connect(address, PATIENCE)
        self.input = self.socket.makefile("rb", 1 << 18)

    def close(self):
        self.input.close()
        self.socket.close()

    def reply(self):
        read_line, read = self.input.readline, self.input.read
        parts = []
        left = 1
        while left > 0:
            left -= 1
            line = read_line()
            parts.append(line)
            size = BULK_SIZES.get(line)
            if size is None:
                if line[-2:] != b"\r\n":
                    raise ConnectionResetError("closed behind %r" % line)
                kind = line[0]
                if kind not in b"$=*~%>" or (size := int(line[1:])) < 0:
                    continue
                if kind not in b"$=":
                    left += 2 * size if kind in b"%" else size
                    continue
            data = read(size + 2)
            if len(data) < size + 2:
                raise ConnectionResetError("closed in a text")
            parts.append(data)
        return b"".join(parts)

    def ask(self, data, count):
        """Sends the data, and returns `count` replies."""
        self.socket.sendall(data)
        return [self.reply() for _ in range(count)]


# What may differ, and what it is made to be before replies are compared: times,
# what is known of memory and use, the version of a DUMP, and how a longer one
# is packed. Redis knows how a value came about, too: OBJECT says so.
NUMBER = (re.compile(rb":\d{3,}\r\n"), b":many\r\n")
SHAPES = {
    b"ttl": NUMBER,
    b"pttl": NUMBER,
    b"httl": NUMBER,
    b"hpttl": NUMBER,
    b"expiretime": NUMBER,
    b"pexpiretime": NUMBER,
    b"memory": (re.compile(rb":\d+\r\n|\$-1\r\n|_\r\n"), b":many\r\n"),
    b"object": (re.compile(rb":\d+\r\n|\$\d+\r\n"
                           rb"(int|embstr|raw|intset|listpack(ex)?|hashtable|"
                           rb"quicklist|skiplist|stream)\r\n|"
                           rb"\*\d+\r\n(\+.*\r\n)+"), b"about it\r\n"),
    # Human-readable notes.
    b"command": (re.compile(rb"\*8\r\n\$5\r\nnotes\r\n\$\d+\r\n.*\r\n"),
                 b"*6\r\n"),
    b"xadd": (re.compile(rb"\d{13}-\d+"), b"now"),
    b"xgroup": (re.compile(rb"\*\d+\r\n(\+.*\r\n)+"), b"help"),
    b"xtrim about": (re.compile(rb":\d+"), b":some"),
    # How it is kept; and what HELP says.
    b"xinfo": (re.compile(rb"(?<=radix-tree-)(keys|nodes)\r\n:\d+|"
                          rb"\*\d+\r\n(\+.*\r\n)+"), b"many"),
}

NEWER_FIELD = re.compile(rb"\$\d+\r\n(?:idmp|pids|iids)-\w+\r\n:\d+\r\n")
GROUP_TIMES = (b"seen-time", b"active-time", b"idle", b"inactive")
IDLE_TIME = re.compile(rb"\r\n:(\d+)\r\n(:\d+\r\n)")
REWORDED_ERROR = re.compile(
    rb"-ERR (Unbalanced|The \+ ID|Invalid stream ID).*\r\n")
MINUS_ZERO = re.compile(rb"(\$\d\r\n|,)-?0\r\n")

# Commands with unordered replies, and the number of items per element.
UNORDERED = {b"smembers": 1, b"sinter": 1, b"sunion": 1, b"sdiff": 1,
             b"hkeys": 1, b"hvals": 1, b"hgetall": 2, b"keys": 1,
             b"places": 1, b"unsorted": 1}
# Who replies with some elements at random: only how many there are counts.
RANDOM = (b"srandmember", b"hrandfield", b"spop", b"randomkey", b"zrandmember",
          b"any places")
# Whose reply has a cursor before its elements.
SCANS = {b"scan": 1, b"sscan": 1, b"hscan": 2, b"zscan": 2}


def outline_of(command):
    """Returns the name of a command, or of those that a script calls. A command
    whose options leave its reply unspecified gets a special name."""
    if command[0] == b"EVAL":
        return tuple(map(outline_of, calls_of(command)))
    name = command[0].lower()
    options = [word.upper() for word in command[2:]]
    if name.startswith((b"georadius", b"geosearch")):
        if b"ANY" in options:
            return b"any places"
        if not {b"ASC", b"DESC", b"COUNT"} & set(options):
            return b"places"
    elif name in (b"sort", b"sort_ro") and b"NOSORT" in options:
        return b"unsorted"
    elif name == b"hscan" and b"NOVALUES" in options:
        return b"sscan"
    elif name == b"xtrim" and b"~" in options:
        return b"xtrim about"
    return name


def parts_of(reply):
    """The line of a reply, and those in it, as they came."""
    at = reply.index(b"\r\n")
    line = reply[:at]
    at += 2
    parts = []
    is_aggregate = line[:1] in b"*~%>"
    while is_aggregate and at < len(reply):
        end = end_of(reply, at)
        parts.append(reply[at:end])
        at = end
    return line, parts


def text_of(reply):
    return reply.split(b"\r\n", 1)[1][:-2]


def end_of(data, at):
    """Where the reply ends that begins there."""
    left = 1
    while left > 0:
        left -= 1
        start, at = at, data.index(b"\r\n", at) + 2
        size = BULK_SIZES.get(data[start:at])
        if size is not None:
            at += size + 2
            continue
        kind = data[start]
        if kind in b"$=*~%>" and (size := int(data[start + 1:at])) >= 0:
            if kind in b"$=":
                at += size + 2
            else:
                left += 2 * size if kind in b"%" else size
    return at


def in_order(parts, width):
    return b"".join(sorted(b"".join(parts[i:i + width])
                           for i in range(0, len(parts), width)))


def without_order(name, reply):
    """The reply to that command without what is at random."""
    line, parts = parts_of(reply)
    if name in UNORDERED:
        return line + in_order(parts, UNORDERED[name])
    if name in SCANS and len(parts) == 2:
        elements = parts_of(parts[1])
        if name == b"zscan":  # a small set has 0 and 100000000000000000 for
            # what is -0 and 1e+17 in a large one
            elements[1][1::2] = [repr(float(text_of(score)) + 0.0).encode()
                                 for score in elements[1][1::2]]
        return parts[0] + elements[0] + in_order(elements[1], SCANS[name])
    if name in RANDOM and line[:1] in b"$*~" and line != b"$-1":
        return line[:1] + (b"" if line[:1] == b"$" else line[1:])
    return reply


# Strings, and the forms of all other types.
DUMPED = tuple(bytes([number]) for number in (
    0, 1, 2, 3, 4, 5, 11, 14, 15, 16, 17, 18, 19, 21))
VERSIONS = tuple(bytes([number, 0]) for number in (6, 8, 9, 10, 11))


def without_dumps(reply):
    """The reply without those that Redis may pack, and versions of others."""
    parts = []
    at = 0
    for found in re.finditer(rb"\$(\d+)\r\n", reply):
        end = found.end() + int(found[1])
        data = reply[found.end():end]
        if found.start() >= at and data[:1] in DUMPED and \
                data[-10:-8] in VERSIONS:
            is_packed = data[0] != 0 or data[1] == 0xc3 or len(data) > 32
            parts += [reply[at:found.start()], b"a dump",
                      b"" if is_packed else data[:-10]]
            at = end
    return b"".join(parts) + reply[at:]


def without_newer_details(name, reply):
    """Hides what the newer servers have changed in older replies: the fields
    of XINFO STREAM, and the wording of some errors."""
    if references.current() not in references.NEWER:
        return reply
    if reply.startswith(b"-ERR Unbalanced"):
        return b"-ERR Unbalanced\r\n"
    if reply.startswith(b"-"):  # Valkey's errors do not name Redis.
        return reply.replace(b"Redis command", b"command")
    return without_newer_fields(reply) if name == b"xinfo" else reply


def without_newer_fields(reply):
    """Removes the fields of idempotent producers from XINFO STREAM."""
    reply, count = NEWER_FIELD.subn(b"", reply)
    if count == 0:
        return reply
    line, rest = reply.split(b"\r\n", 1)
    width = 1 if line.startswith(b"%") else 2
    return b"%s%d\r\n%s" % (line[:1], int(line[1:]) - width * count, rest)


def without_idle_times(reply):
    """Replaces the idle times in a reply of XPENDING by short or long."""
    return IDLE_TIME.sub(lambda found: b"\r\n+%s\r\n%s" % (
        b"long" if int(found[1]) > 10 ** 8 else b"short", found[2]), reply)


def without_group_details(reply, order=list):
    """Hides the times in the groups and consumers that XINFO shows. For
    Debian's Redis it also hides what later releases have added or corrected.
    `order` arranges the fields of each group and consumer."""
    if b"\r\nname\r\n" not in reply or reply[:1] not in b"*%":
        return reply
    line, parts = parts_of(reply)
    if not {b"$4\r\nname\r\n"} & set(parts[::2]):
        return line + b"\r\n" + b"".join(
            without_group_details(part, order) for part in parts)
    fields = dict(zip(map(text_of, parts[::2]), parts[1::2]))
    fields.pop(b"nacked-count", None)  # of XNACK, which kvstore lacks
    if references.current() in references.DEBIAN:
        for name in (b"active-time", b"inactive", b"entries-read", b"lag"):
            fields.pop(name, None)
    for name, value in fields.items():
        if name in GROUP_TIMES and value != b":-1\r\n":
            fields[name] = b":0\r\n"
        elif name == b"pending":
            fields[name] = re.sub(rb":\d{13}\r\n", b":0\r\n", value)
        elif name == b"consumers":
            fields[name] = without_group_details(value, order)
    return b"%s%d\r\n" % (line[:1], len(fields) * (1 + (line[:1] == b"*"))) + \
        b"".join(b"+%s\r\n%s" % field for field in order(fields.items()))


def shape(name, reply):
    """The reply to that command without what may differ."""
    reply = without_order(name, without_newer_details(name, reply))
    if name == b"xinfo":
        reply = without_group_details(reply)
    elif name == b"xpending":
        return without_idle_times(reply)
    elif name in (b"xread", b"xreadgroup") and \
            references.current() in references.DEBIAN:
        return REWORDED_ERROR.sub(b"-ERR reworded\r\n", reply)
    if name == b"dump":
        return without_dumps(reply)
    if name.lstrip(b"b").startswith(b"z"):
        # Redis keeps the sign of -0 in a large sorted set only.
        reply = MINUS_ZERO.sub(b"zero\r\n", reply)
    if name in SHAPES:
        pattern, text = SHAPES[name]
        return pattern.sub(text, reply)
    return reply


def difference(outline, ours, theirs):
    """The least part of two replies that differs, as its outline and what is
    there; None if none does. A script and an EXEC have in theirs those of
    what they did."""
    if ours == theirs or outline is None:
        return None
    if isinstance(outline, tuple):
        (line, parts), (other, others) = parts_of(ours), parts_of(theirs)
        if line == other and len(parts) == len(outline):
            return next(filter(None, map(difference, outline, parts, others)),
                        None)
    elif shape(outline, ours) == shape(outline, theirs):
        return None
    return outline, ours, theirs


READERS = {b"+string\r\n": [b"GET"], b"+hash\r\n": [b"HGETALL"],
           b"+set\r\n": [b"SMEMBERS"], b"+list\r\n": [b"LRANGE", b"0", b"-1"],
           b"+zset\r\n": [b"ZRANGE", b"0", b"-1", b"WITHSCORES"],
           b"+ReJSON-RL\r\n": [b"JSON.GET"],
           b"+stream\r\n": [b"XINFO", b"STREAM", b"FULL", b"COUNT", b"0"]}


def reader_of(key, kind):
    """Shows all of the key."""
    name, *options = READERS[kind]
    at = 1 if name == b"XINFO" else 0
    return [name] + options[:at] + [key] + options[at:]


def view_of(connection, keys):
    """All that these keys have, and the names of all others: pairs of a command
    and its reply."""
    view = []
    for number in (b"1", b"0"):
        looks = [[b"SELECT", number], [b"KEYS", b"*"]] + [
            [b"TTL", key] for key in keys] + [[b"TYPE", key] for key in keys]
        for _ in range(2):
            replies = connection.ask(b"".join(map(encode, looks)), len(looks))
            view += zip(looks, replies)
            looks = [reader_of(key, kind) for key, kind in
                     zip(keys, replies[-len(keys):]) if kind in READERS]
    return view


def view_difference(ours, theirs):
    """Of two views of the same keys; None if there is none."""
    return next(filter(None, (
        difference(outline_of(command), reply, other)
        for (command, reply), (_, other) in zip(ours, theirs))), None)
