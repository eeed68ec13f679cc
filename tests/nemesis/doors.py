"""What a client of the cluster can do, alike through each protocol.

A door does one operation at a time. It returns what the server said, or raises
Refused (surely not applied) or Unanswered (nobody knows; the door is closed).
All that it reads is of one consistency, "quorum" or "lease".

A key whose first letter is doubled is a pair: two keys in the store that are
only ever written together, alike. So it has one value at each moment, as every
key has; who finds another in each half has seen what nobody wrote.

A key of f is a field of a hash, which it shares with others: f3.7 is the field
7 of f3. So is one of c, whose value is a number. A key of s is a set, and its
value how many members that has: each increment adds one. A key of z is the same
as a sorted set, whose batch counts the members for a read among writes.
"""

import collections
import json

from support.clients import binary_client as binary
from support.clients.binary_client import BinaryClient
from support.clients.http_client import path_of
from support.clients.http_wire import HttpWire
from support.clients.resp_client import RespClient, RespError, encode

# `condition`: None, "absent", "present", or the sequence that it must have, as
# an Answer told it.
# `wants_old`: what stood there is to be returned.
Write = collections.namedtuple("Write", "action value condition ttl wants_old")

# `seen`: None if nothing was said, "-" nothing was there, "+" something was,
# else the value; of an increment the sum. `sequence` is None if not said.
Answer = collections.namedtuple("Answer", "is_met seen sequence")
UNMET = Answer(False, None, None)

READS = ("GET", "HGET", "SCARD", "ZCARD")


class Refused(Exception):
    """The write was not applied and never will be, or nothing was read."""


class Unanswered(Exception):
    """The write may have been applied, or may yet be."""


def seen(value):
    if isinstance(value, int):
        return "%d" % value if value else "-"  # how many members there are
    return "-" if value is None else value.decode(errors="backslashreplace")


def keys_of(key):
    """What it is in the store. The keys of a pair share a hash slot."""
    return [b"x{%s}" % key, b"y{%s}" % key] if key[0] == key[1] else [key]


def has_elements(key):
    return key[:1] in (b"f", b"c", b"s", b"z")


def field_of(key):
    """The hash and its field; the set and nothing."""
    return (key, b"") if key[:1] in b"sz" else tuple(key.split(b"."))


def agreed(said):
    """What is said of each of its keys: one word, unless they differ."""
    return "|".join(dict.fromkeys(said))


class BinaryDoor:
    @staticmethod
    def can(key, write):
        """Whether it can do that."""
        return not has_elements(key) or not (
            key[:1] == b"z" or write.ttl or write.wants_old or
            write.condition not in (None, "absent"))

    def __init__(self, address, timeout, consistency):
        self.client = BinaryClient(address, timeout)
        self.consistency = binary.CONSISTENCIES[consistency]

    def close(self):
        self.client.close()

    def ask(self, opcode, payload, flags=0):
        try:
            return self.client.call(opcode, payload, flags)
        except OSError as error:
            raise Unanswered(error) from error
        except binary.Failure as failure:
            if failure.status in ("condition_failed", "not_found"):
                return None
            if failure.outcome == binary.UNKNOWN:
                raise Unanswered(failure) from failure
            assert failure.outcome == binary.NOT_APPLIED, failure
            raise Refused(failure) from failure

    def get_element(self, key):
        name, field = field_of(key)
        fields = self.ask(binary.GET, binary.packed(name),
                          self.consistency | binary.WITH_TYPES)
        there = binary.take_elements(binary.take_entry(fields)) \
            if fields else {}
        return Answer(True, seen(there.get(field) if field else len(there)),
                      None)

    def write_element(self, key, write):
        name, field = field_of(key)
        op, members = {
            "put": (binary.PUT_NEW if write.condition else 0,
                    {field: write.value}),
            "delete": (binary.REMOVE, {field: None}),
            "increment": (binary.ADD, {field: b"1"}) if field else
            (0, [write.value])}[write.action]
        said = binary.take_result(self.ask(
            binary.ELEMENTS, binary.elements(name, members, op=op))).old
        if op == binary.ADD:
            return Answer(True, seen(said), None)
        if op == binary.REMOVE:
            return Answer(True, "+" if said != b"\0" else "-", None)
        return UNMET if op == binary.PUT_NEW and said == b"\0" else \
            Answer(True, None, None)

    def get(self, key):
        if has_elements(key):
            return self.get_element(key)
        keys = keys_of(key)
        if len(keys) == 1:
            fields = self.ask(binary.GET, binary.packed(key), self.consistency)
            entries = [fields and binary.take_entry(fields)]
        else:
            fields = self.ask(binary.MULTI_GET, binary.multi_get(keys),
                              self.consistency)
            entries = [binary.take_entry(fields) if fields.take("<B") else None
                       for _ in range(fields.take("<I"))]
        return Answer(True, agreed(seen(entry and entry.value)
                                   for entry in entries),
                      entries[0] and entries[0].sequence)

    @staticmethod
    def operation(key, write, flags, sequence):
        if write.action == "put":
            return binary.PUT, flags, binary.put(key, write.value, write.ttl,
                                                 sequence)
        if write.action == "delete":
            return binary.DELETE, flags, binary.delete(key, sequence)
        return binary.INCREMENT, flags, binary.increment(key)

    @staticmethod
    def said(result, write):
        if write.action == "increment":
            return "%d" % result.number
        if write.action == "delete":
            return "+" if result.affected else "-"
        return seen(result.old)

    def write(self, key, write):
        if has_elements(key):
            return self.write_element(key, write)
        flags = {None: 0, "absent": binary.IF_ABSENT,
                 "present": binary.IF_PRESENT}.get(write.condition,
                                                   binary.IF_SEQUENCE)
        sequence = write.condition if flags == binary.IF_SEQUENCE else 0
        is_put = write.action == "put"
        old = binary.RETURN_OLD if is_put and write.wants_old else 0
        keys = keys_of(key)
        if len(keys) == 1:
            opcode, flags, payload = self.operation(key, write, flags | old,
                                                    sequence)
            fields = self.ask(opcode, payload, flags)
            results = [fields and binary.take_result(fields)]
        else:
            writes = [self.operation(one, write, old, 0) for one in keys]
            if flags:
                writes.insert(0, (binary.CHECK, flags,
                                  binary.check(keys[0], sequence)))
            fields = self.ask(binary.BATCH, binary.batch(writes))
            results = [binary.take_result(fields) for _ in
                       range(fields.take("<I"))][-2:] if fields else [None]
        if results[0] is None:
            return UNMET
        return Answer(True, None if is_put and not old else agreed(
            self.said(result, write) for result in results),
            results[0].sequence)


def command_of(action, key, value=b""):
    """What does it by the Redis protocol."""
    if key[:1] == b"s":
        return {"get": ["SCARD", key],
                "increment": ["SADD", key, value]}[action]
    if key[:1] == b"z":
        return {"get": ["ZCARD", key],
                "increment": ["ZADD", key, 0, value]}[action]
    if has_elements(key):
        return {"get": ["HGET", *field_of(key)],
                "put": ["HSET", *field_of(key), value],
                "delete": ["HDEL", *field_of(key)],
                "increment": ["HINCRBY", *field_of(key), 1]}[action]
    return {"get": ["GET", key], "put": ["SET", key, value],
            "delete": ["DEL", key], "increment": ["INCR", key]}[action]


class TransactionDoor:
    """All in MULTI and EXEC, conditions by WATCH. What it takes for a sequence
    is the value itself, since no value comes twice."""

    @staticmethod
    def can(key, write):
        return not has_elements(key) or not write.ttl

    def __init__(self, address, timeout, consistency):
        self.client = RespClient(address, timeout)
        self.client.call("CLIENT", "CONSISTENCY", consistency)

    def close(self):
        self.client.close()

    def ask(self, *commands, wanted=-1):
        """Sends them in one go; the reply to the one at index `wanted`."""
        try:
            self.client.socket.sendall(b"".join(map(encode, commands)))
            reply = [self.client.receive() for _ in commands][wanted]
        except OSError as error:
            raise Unanswered(error) from error
        if not isinstance(reply, RespError):
            return reply
        if str(reply).startswith("UNKNOWN"):
            raise Unanswered(reply)
        raise Refused(reply)

    def do(self, keys, condition, commands):
        """Does them as one if the condition holds for the keys, which the first
        of them read: their replies, or None."""
        is_element = has_elements(keys[0])
        if condition is not None:
            there = [self.ask(["WATCH", field_of(keys[0])[0]], commands[0])] \
                if is_element else self.ask(["WATCH", *keys], ["MGET", *keys])
            value = agreed(map(seen, there))
            if not {"absent": value == "-", "present": value != "-"}.get(
                    condition, value == condition):
                self.ask(["UNWATCH"])
                return None
        replies = self.ask(["MULTI"], *commands, ["EXEC"])
        if replies is None and (is_element or
                                condition in ("absent", "present")):
            # It may have been written between WATCH and MGET, and the condition
            # have held ever since. Or another element was written.
            raise Refused("a watched key was written")
        for error in replies or ():
            # A read that met damage; the writes around it took effect.
            if isinstance(error, RespError):
                raise (Refused if all(command[0] in READS for
                                      command in commands)
                       else Unanswered)(error)
        return replies

    def get(self, key):
        keys = keys_of(key)
        value = agreed(map(seen, self.do(
            keys, None, [command_of("get", one) for one in keys])))
        return Answer(True, value, None if value == "-" else value)

    def write(self, key, write):
        keys = keys_of(key)
        reads = [command_of("get", one) for one in keys]
        life = ["PX", write.ttl] if write.ttl else []
        replies = self.do(keys, write.condition, reads + [
            command_of(write.action, one, write.value) + life
            for one in keys] + reads)
        if replies is None:
            return UNMET
        before, after = (agreed(map(seen, some)) for some in (
            replies[:len(keys)], replies[-len(keys):]))
        if write.action == "increment":
            return Answer(True, after, None)
        is_done = after == ("-" if write.action == "delete" else
                            write.value.decode())
        return Answer(True, before if is_done else "then:" + after, after)


class ScriptDoor(TransactionDoor):
    """The same by a script."""

    SCRIPT = """
        local commands = cjson.decode(ARGV[2])
        local there = {}
        for i = 1, #KEYS do
            there[i] = redis.call(unpack(commands[i]))
        end
        local value = there[1] or '-'
        local condition = ARGV[1]
        if there[2] ~= nil and there[2] ~= there[1] then
            value = value .. '|' .. (there[2] or '-')
        end
        if condition == 'absent' and value ~= '-' or
                condition == 'present' and value == '-' or
                condition:find('^v') and condition ~= value then
            return false
        end
        local replies = {}
        for i, command in ipairs(commands) do
            replies[i] = redis.call(unpack(command))
        end
        return replies
    """

    def do(self, keys, condition, commands):
        words = [[word.decode() if isinstance(word, bytes) else word
                  for word in command] for command in commands]
        names = [field_of(key)[0] if has_elements(key) else key
                 for key in keys]
        return self.ask(["EVAL", self.SCRIPT, len(keys), *names,
                         condition or "", json.dumps(words)])


class RespDoor(TransactionDoor):
    """Plain commands, where there is one that does it."""

    def get(self, key):
        if len(keys_of(key)) > 1:
            return super().get(key)
        value = seen(self.ask(command_of("get", key)))
        return Answer(True, value, None if value == "-" else value)

    def write(self, key, write):
        if len(keys_of(key)) > 1 or write.condition not in (
                None, "absent", "present"):
            return super().write(key, write)
        command = command_of(write.action, key, write.value)
        if has_elements(key):
            return self.write_element(write, command) or \
                super().write(key, write)
        if write.action == "increment":
            return Answer(True, "%d" % self.ask(command), None)
        if write.action == "delete" and write.wants_old:
            return Answer(True, seen(self.ask(["GETDEL", key])), None)
        if write.action == "delete":
            return Answer(True, "+" if self.ask(command) else "-", None)
        if write.ttl:
            command += ["PX", write.ttl]
        if write.condition:
            command += [{"absent": "NX", "present": "XX"}[write.condition]]
        elif write.wants_old:
            return Answer(True, seen(self.ask(command + ["GET"])),
                          write.value.decode())
        is_met = self.ask(command) is not None
        return Answer(is_met, None, write.value.decode())

    def write_element(self, write, command):
        """None where one command does not do it."""
        if write.condition == "absent" and command[0] == "HSET":
            is_met = self.ask(["HSETNX", *command[1:]]) == 1
            return Answer(is_met, None, write.value.decode())
        if write.condition or write.wants_old:
            return None
        reply = self.ask(command)
        return Answer(True, {"HDEL": "+" if reply else "-",
                             "HINCRBY": "%d" % reply}.get(command[0]), None)


class ListingDoor(RespDoor):
    """Puts by a script that never reads the key, and finds out from a range
    whether it exists. Only the check of that range makes this atomic."""

    SCRIPT = """
        local listed = redis.call(unpack(cjson.decode(ARGV[2])))
        local there = '-'
        if cjson.encode(listed):find('"' .. KEYS[1] .. '"', 1, true) then
            there = '+'
        end
        if ARGV[1] ~= '' and ARGV[1] ~= there then
            return false
        end
        redis.call('SET', KEYS[1], unpack(ARGV, 3))
        return there
    """

    def write(self, key, write):
        wanted = {None: "", "absent": "-", "present": "+"}.get(write.condition)
        if len(keys_of(key)) > 1 or has_elements(key) or \
                write.action != "put" or wanted is None:
            return super().write(key, write)
        name = key.decode()
        listings = (["KEYS", name[:-1] + "*"], ["KV.LIST", name],
                    ["SCAN", "0", "MATCH", name, "COUNT", "100"])
        there = self.ask([
            "EVAL", self.SCRIPT, 1, key, wanted,
            json.dumps(listings[write.value[-1] % len(listings)]), write.value,
            *(["PX", write.ttl] if write.ttl else [])])
        return UNMET if there is None else \
            Answer(True, there.decode(), write.value.decode())


class SharedDoor(RespDoor):
    """Sends each read between two writes, as on a connection that a whole
    application shares."""

    def get(self, key):
        keys = keys_of(key)
        read = ["MGET", *keys] if len(keys) > 1 else command_of("get", key)
        name = field_of(key)[0] if has_elements(key) else key
        write = ["DEL", b"absent{%s}" % name]
        reply = self.ask(write, read, write, wanted=1)
        value = agreed(map(seen, reply if len(keys) > 1 else [reply]))
        return Answer(True, value, None if value == "-" else value)


class HttpDoor:
    @staticmethod
    def can(key, write):
        """It writes no elements."""
        return not has_elements(key)

    def __init__(self, address, timeout, consistency):
        self.wire = HttpWire(address, timeout)
        self.query = "?consistency=" + consistency

    def close(self):
        self.wire.close()

    def ask(self, method, target, body=None, headers=()):
        try:
            response = self.wire.call(method, target, body, headers=headers)
        except (OSError, EOFError) as error:
            raise Unanswered(error) from error
        if response.status < 300 or response.status in (404, 412):
            return response
        if response.json().get("outcome") == "unknown":
            raise Unanswered(response)
        raise Refused(response)

    def ask_batch(self, name, items, query=""):
        """The results; None if a condition does not hold."""
        response = self.ask("POST", "/-/batch" + query,
                            json.dumps({name: items}))
        return None if response.status == 412 else response.json()["results"]

    def get(self, key):
        keys = keys_of(key)
        if len(keys) > 1:
            entries = self.ask_batch("get", [one.decode() for one in keys],
                                     self.query)
            return Answer(True, agreed(entry.get("value", "-")
                                       for entry in entries),
                          entries[0].get("etag"))
        name, field = field_of(key) if has_elements(key) else (key, b"")
        response = self.ask("GET", path_of(name) + self.query)
        if response.status == 404:
            return Answer(True, "-", None)
        if has_elements(key):
            there = response.json()
            return Answer(True, there["hash"].get(field.decode(), "-") if field
                          else "%d" % len(there.get("set") or there["zset"]),
                          None)
        return Answer(True, response.json()["value"],
                      response.headers["etag"].strip('"'))

    def write_batch(self, keys, write):
        items = [{"op": write.action, "key": key.decode()} for key in keys]
        if write.action == "put":
            for item in items:
                item["value"] = write.value.decode()
                item.update({"ttl": write.ttl / 1000} if write.ttl else {})
        if write.condition:
            name, value = {"absent": ("if_none_match", "*"),
                           "present": ("if_match", "*")}.get(
                               write.condition, ("if_match", write.condition))
            items.insert(0, {"op": "check", "key": keys[0].decode(),
                             name: value})
        results = self.ask_batch("write", items)
        if results is None:
            return UNMET
        said = {"put": lambda result: None,
                "delete": lambda result: "+" if result["deleted"] else "-",
                "increment": lambda result: "%d" % result["number"]}
        words = [said[write.action](result) for result in results[-len(keys):]]
        return Answer(True, agreed(words) if words[0] else None,
                      results[-len(keys)].get("etag"))

    def write(self, key, write):
        keys = keys_of(key)
        if len(keys) > 1 or write.action == "increment":
            return self.write_batch(keys, write)
        headers = {None: [], "absent": [("If-None-Match", "*")],
                   "present": [("If-Match", "*")]}.get(
                       write.condition, [("If-Match", '"%s"' %
                                          write.condition)])
        if write.action == "delete":
            response = self.ask("DELETE", path_of(key), headers=headers)
            if response.status == 412:
                return UNMET
            return Answer(True, "-" if response.status == 404 else "+", None)
        document = {"value": write.value.decode()}
        if write.ttl:
            document["ttl"] = write.ttl / 1000
        response = self.ask("PUT", path_of(key), json.dumps(document), headers)
        return UNMET if response.status == 412 else Answer(
            True, None, response.headers["etag"].strip('"'))


# Each with the role of the worker behind it.
DOORS = ((BinaryDoor, "tcp"), (RespDoor, "tcp"), (HttpDoor, "http"),
         (TransactionDoor, "tcp"), (ScriptDoor, "tcp"), (SharedDoor, "tcp"),
         (ListingDoor, "tcp"))
