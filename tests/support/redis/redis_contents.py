"""All that a server has which speaks the Redis protocol, to be compared."""

from support.nodes.node import PATIENCE
from support.clients.resp_client import RespClient

READERS = {b"string": ["GET"], b"hash": ["HGETALL"], b"set": ["SMEMBERS"],
           b"list": ["LRANGE", 0, -1], b"stream": ["XRANGE", "-", "+"],
           b"zset": ["ZRANGE", 0, -1, "WITHSCORES"]}


def read_all(address, databases, *but):
    """Value and deadline by database and key, without some keys."""
    client = RespClient(address, PATIENCE)
    found = {}
    for database in databases:
        client.call("SELECT", database)
        keys = sorted(set(client.scan("COUNT", 1000)) - set(but))
        types = list(client.pipeline(("TYPE", key) for key in keys))
        there = [(key, READERS[kind]) for key, kind in zip(keys, types)
                 if kind != b"none"]
        values = client.pipeline((reader[0], key, *reader[1:])
                                 for key, reader in there)
        ends = client.pipeline(("PEXPIRETIME", key) for key, _ in there)
        for (key, reader), value in zip(there, list(values)):
            if reader[0] == "HGETALL":
                value = sorted(zip(value[::2], value[1::2]))
            elif reader[0] == "SMEMBERS":
                value = sorted(value)
            elif reader[0] == "ZRANGE":
                # Redis 7.0 writes more digits, and has a score of -0.
                value[1::2] = map(float, value[1::2])
            found[database, key] = [value]
        for (key, _), end in zip(there, list(ends)):
            found[database, key].append(end)
    client.close()
    # What expired while it was read has neither.
    return {key: entry for key, entry in found.items() if entry[1] != -2}


def part_of(ours, theirs):
    """The part of a value in which it differs."""
    if not isinstance(ours, list) or not isinstance(theirs, list):
        return ours, theirs
    at = next((i for i, pair in enumerate(zip(ours, theirs))
               if pair[0] != pair[1]), min(len(ours), len(theirs)))
    return "from %d" % at, ours[at:at + 3], theirs[at:at + 3]


def differences(ours, theirs):
    """How many there are, and some of them for people."""
    keys = [key for key in {**ours, **theirs}
            if ours.get(key) != theirs.get(key)]
    none = (None, None)
    return len(keys), "\n".join(str((
        key, *part_of(ours.get(key, none)[0], theirs.get(key, none)[0]),
        ours.get(key, none)[1], theirs.get(key, none)[1]))[:500]
        for key in keys[:10])
