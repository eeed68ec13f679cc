"""Restricted users, and nodes with data that those users must not reach."""

import hashlib
from dataclasses import dataclass

from matrix.cells import LIBRARY, SCRIPT
from matrix.servers import NODE_SETTINGS, SETTINGS, Client
from matrix.values import DOCUMENT, Value, additions, group_setup
from support.nodes.node import Node
from support.redis.redis_replies import text_of

OWN, FOREIGN = "own:", "foreign:"
DATABASES = (0, 1)
SCRATCH_DATABASE = 9
# Every secret contains this number, and no request does.
CANARY = b"90210357"
HIDDEN_KEY = FOREIGN + "{hidden}" + CANARY.decode()
ALL_COMMANDS = "+@all -acl|setuser -acl|deluser"
ACCESS_SETTINGS = "auth: {access: users}\n"


@dataclass(frozen=True)
class User:
    """`foreign` has its permissions on the keys that begin with FOREIGN."""

    name: str
    rules: str
    foreign: str
    databases: tuple = DATABASES

    def may(self, permission, database, prefix):
        return database in self.databases and (
            prefix == OWN or permission in self.foreign)


USERS = (User("prefix", "~own:*", ""),
         User("reader", "~own:* %R~*", "R"),
         User("writer", "~own:* %W~*", "W"),
         User("database", "~* db:0", "RW", (0,)))


def secret_creation(kind, key, secret):
    """The commands that create a value. Values with different secrets have the
    same size, and compare alike with the arguments of the examples."""
    if kind == "string":
        return [("SET", key, secret)]
    if kind == "json":
        return [("JSON.SET", key, "$", DOCUMENT % (secret, secret))]
    if kind in ("stream", "groups"):
        entries = additions(kind, key, [(n, secret) for n in range(1, 6)])
        return entries + (group_setup(key, 5) if kind == "groups" else [])
    members = [secret + b"0", secret + b"1", b"1", b"2", b"3", secret + b"2"]
    if kind in ("hash", "zset"):
        numbers = [secret if kind == "hash" else b"%d.%s" % (n, secret)
                   for n in range(len(members))]
    else:
        numbers = [n + int(secret[-1:]) / 10 for n in range(len(members))]
    return additions(kind, key, list(zip(numbers, members)))


class World:
    """A node with the USERS. Two worlds differ only in the data that the user
    under test may not read, so any difference in its replies is a leak."""

    def __init__(self, test, digit):
        settings = (SETTINGS % 1).replace(
            "tcp: {", "tcp: {cluster_addr: '127.0.0.1:0', ")
        self.node = Node(
            test, settings + NODE_SETTINGS + ACCESS_SETTINGS).start()
        self.ports = {port: self.node.address(port)
                      for port in ("tcp", "cluster", "http")}
        self.secret = CANARY + b"%d" % digit
        self.socket = self.node.ask("status")["runtime_dir"] + "/tcp-0.sock"
        self.observer = Client(self.socket)
        test.addCleanup(lambda: self.observer.close())
        self.dumps = {}
        for user in USERS:
            self.set_user(user.name, user.rules, ALL_COMMANDS, "&*")
        self.load_scripts()

    def load_scripts(self):
        self.observer.prepare([
            ("SCRIPT", "LOAD", SCRIPT),
            ("FUNCTION", "LOAD", "REPLACE", LIBRARY + b" -- original")])

    def set_user(self, name, *rules):
        self.observer.prepare([("ACL", "SETUSER", name, "reset", "on", "nopass",
                                *" ".join(rules).split())])

    def connect(self, user, port="tcp"):
        client = Client(self.ports[port])
        assert client.send([("AUTH", user.name, "any")]) == [b"+OK\r\n"]
        return client

    def reconnect_observer(self):
        self.observer.close()
        self.observer = Client(self.socket)

    def dump_of(self, kind, size, is_secret=False):
        if (kind, size, is_secret) not in self.dumps:
            creation = (secret_creation(kind, "key", self.secret) if is_secret
                        else Value(size, kind).creation("key"))
            self.observer.prepare([("SELECT", SCRATCH_DATABASE), *creation])
            self.dumps[kind, size, is_secret] = text_of(
                self.observer.prepare([("DUMP", "key")]))
            self.observer.prepare([("DEL", "key"), ("SELECT", 0)])
        return self.dumps[kind, size, is_secret]

    def fill(self, user, kind, public):
        """Creates the keys K and O of examples.txt for both prefixes, and a
        string that the member 1 names. The world `public` provides the values
        that the user may read."""
        requests = [("FLUSHALL",)]
        for database in reversed(DATABASES):
            requests.append(("SELECT", database))
            for prefix in OWN, FOREIGN:
                is_secret = not user.may("R", database, prefix)
                keys = [(prefix + "K", kind, "inline"),
                        (prefix + "O", kind, "other"),
                        (prefix + "1", "string", "inline")]
                if is_secret and prefix == FOREIGN:
                    keys.append((HIDDEN_KEY, "string", "inline"))
                source = self if is_secret else public
                requests += [
                    ("RESTORE", key, 0, source.dump_of(*value, is_secret))
                    for key, *value in keys]
        self.observer.prepare(requests)

    def protected_state(self, user):
        """The keys that the user may not write, and what all users share."""
        requests = [("FUNCTION", "LIST", "WITHCODE"),
                    ("SCRIPT", "EXISTS", hashlib.sha1(SCRIPT).hexdigest()),
                    ("ACL", "USERS")]
        for database in reversed(DATABASES):
            requests.append(("SELECT", database))
            for prefix in OWN, FOREIGN:
                if user.may("W", database, prefix):
                    continue
                requests.append(("KEYS", prefix + "*"))
                requests += [(command, prefix + name) for name in "KO1"
                             for command in ("DUMP", "PEXPIRETIME")]
        return self.observer.send_raw(requests)
