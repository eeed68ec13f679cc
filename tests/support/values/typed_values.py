"""A node's values and a model of them. The model is a dictionary of bytes,
dictionaries, frozen sets and, for lists and sorted sets, tuples. Its values are
never modified, so a copy of the model is a snapshot."""

import itertools
import time

from support.clients.resp_client import RespError

# An element is no longer: at first a hash or a set has up to 64 KiB.
ELEMENT_BYTES = 1000

# This many elements of 50 bytes make a large value, where those are supported.
MANY = 60

READERS = {b"string": (["GET"], lambda value: value),
           b"hash": (["HGETALL"], lambda value: dict(zip(value[::2],
                                                         value[1::2]))),
           b"set": (["SMEMBERS"], frozenset),
           b"list": (["LRANGE", 0, -1], tuple),
           b"zset": (["ZRANGE", 0, -1, "WITHSCORES"],
                     lambda value: tuple(zip(map(float, value[1::2]),
                                             value[::2])))}


def takes_large(client):
    """Whether a hash may have over 64 KiB: once all nodes know of such."""
    halves = [b"x" * 40000, b"y" * 40000]
    try:
        client.call("HSET", "large", "a", halves[0], "b", halves[1])
    except RespError as error:
        assert b"at most" in str(error).encode(), error
        return False
    client.call("DEL", "large")
    return True


def await_large(client):
    while not takes_large(client):
        time.sleep(0.1)


def elements_of(key, value):
    """One, or as many as make a value large: the last byte but one decides."""
    if key[-2] % 5 != 1:
        return {value[:1]: value[:ELEMENT_BYTES]}
    return {b"%s:%d" % (value[:1], number): b"%d:%s" % (number, value[:50])
            for number in range(MANY)}


def put_ordered(client, model, key, elements):
    """Recreates a list, or writes members with scores."""
    if key[-1] % 8 == 3:
        members = list(elements.values())
        for _ in client.pipeline([("MULTI",), ("DEL", key),
                                  ("RPUSH", key, *members, "last"),
                                  ("LPUSH", key, "first"),
                                  ("LREM", key, 1, members[0]), ("EXEC",)]):
            pass
        model[key] = (b"first", *members[1:], b"last")
        return
    scores = {member: score for score, member in model.get(key, ())}
    scores.update({member: float(len(member) % 7) for member in elements})
    client.call("ZADD", key, *itertools.chain(*(
        (b"%d" % scores[member], member) for member in elements)))
    model[key] = tuple(sorted((score, member) for member, score in
                              scores.items()))


def put(client, model, key, value, has_order=True):
    """Stores it, or adds it as elements: the last byte of the key decides.
    Done twice it comes to the same. Older releases have no order."""
    elements = elements_of(key, value)
    if has_order and key[-1] % 4 == 3:
        put_ordered(client, model, key, elements)
        return
    if key[-1] % 4 == 1:
        client.call("HSET", key, *itertools.chain(*elements.items()))
        model[key] = {**model.get(key, {}), **elements}
    elif key[-1] % 4 == 2:
        client.call("SADD", key, *elements.values())
        model[key] = model.get(key, frozenset()) | set(elements.values())
    else:
        client.call("SET", key, value)
        model[key] = value


def take(client, model, key):
    """Removes the key, or one element."""
    value = model.pop(key, None)
    if isinstance(value, dict):
        client.call("HDEL", key, next(iter(value)))
        value = dict(list(value.items())[1:])
    elif isinstance(value, frozenset):
        value -= {client.call("SPOP", key)}
    elif isinstance(value, tuple):
        client.call("LPOP" if key[-1] % 8 == 3 else "ZPOPMIN", key)
        value = value[1:]
    else:
        client.call("DEL", key)
        value = None
    if value:
        model[key] = value


def read_all(client):
    """Reads the whole database in the form of a model."""
    keys = client.call("KEYS", "*")
    readers = [READERS[kind] for kind in
               client.pipeline([("TYPE", key) for key in keys])]
    values = client.pipeline([(command[0], key, *command[1:])
                              for (command, _), key in zip(readers, keys)])
    return {key: read(value) for key, (_, read), value in
            zip(keys, readers, values)}
