"""The clients of an aging node. The live data has a constant size, but each
visit uses names that no earlier one has used."""

import contextlib
import json
import random
import socket
import struct
from collections.abc import Iterator

from support.clients.binary_client import BinaryClient
from support.clients.http_client import HttpClient, HttpError
from support.clients.http_watch import Watch
from support.clients.resp_client import RespClient, RespError, connect, encode
from support.nodes.node import PATIENCE, Node
from support.nodes.users import hash_rule

CACHE_DATABASE, SCRATCH_DATABASE, SCAN_DATABASE = 1, 2, 3
# With fewer keys, SCAN stores no cursor. Stored cursors begin at 2^53.
SCAN_KEYS = 2500
CACHE_BYTES = 64 << 10
# The keys of each kind, and the elements of each collection.
COUNT = 200
CHANGES = 20
HOUR_S = 3600
LIBRARY = ("#!lua name=aging\nredis.register_function('visit', "
           "function(keys) redis.call('SET', keys[1], %d) end)")
RESET_ON_CLOSE = struct.pack("ii", 1, 0)


def resp(*commands: str) -> tuple[str, bytes]:
    return "tcp", b"".join(encode(command.split()) for command in commands)


def http(target: str, rest: str = "\r\n") -> tuple[str, bytes]:
    return "http", ("%s HTTP/1.1\r\nHost: localhost\r\n%s" %
                    (target, rest)).encode()


def create_user(name: str) -> tuple:
    return "ACL", "SETUSER", name, "on", hash_rule("secret"), "~*", "+@all"


def unfinished_requests(name: str) -> list[tuple[str, bytes]]:
    """Each leaves a connection in a state that its client abandons."""
    return [
        resp("BLPOP %s 0" % name),
        resp("BZPOPMIN %s 60" % name),
        resp("XREAD BLOCK 0 STREAMS %s $" % name),
        resp("SUBSCRIBE " + name, "PSUBSCRIBE %s*" % name,
             "SSUBSCRIBE " + name),
        resp("WATCH " + name, "MULTI", "SET %s 1" % name),
        resp("HELLO 3", "CLIENT TRACKING ON", "GET " + name),
        resp("HELLO 3", "CLIENT TRACKING ON BCAST PREFIX " + name),
        resp("MONITOR"),
        resp(*["GET long"] * 100),
        ("tcp", resp("SET %s value" % name)[1][:-4]),
        ("tcp", b"*1\r\nmalformed\r\n"),
        ("tcp", b""),
        http("GET /-/watch?prefix=" + name),
        http("GET /-/watch?wait=60&prefix=" + name),
        http("PUT /" + name, "Content-Length: 100\r\n\r\n{"),
        ("exporter", b"GET /metr")]


class Resident:
    """A client that stays for the whole run, and discards what it receives. It
    connects again if the node has closed its connection."""

    def __init__(self, node: Node, port: str, request: bytes) -> None:
        self.address = node.address(port)
        self.request = request
        self.open()

    def open(self) -> None:
        self.socket = connect(self.address, PATIENCE)
        self.socket.sendall(self.request)
        self.socket.setblocking(False)

    def drain(self) -> None:
        with contextlib.suppress(BlockingIOError):
            with contextlib.suppress(ConnectionError):
                while self.socket.recv(1 << 20):
                    pass
            self.socket.close()
            self.open()


class Clients:
    """The clients of one node."""

    def __init__(self, node: Node, chance: random.Random) -> None:
        self.chance = chance
        self.addresses = {port: node.address(port)
                          for port in ("tcp", "http", "exporter")}
        self.pooled = RespClient(self.addresses["tcp"], PATIENCE)
        self.residents = [Resident(node, *request) for request in (
            resp("PSUBSCRIBE __key*__:* visit*"),
            resp("HELLO 3", "CLIENT TRACKING ON BCAST PREFIX session:"),
            http("GET /-/watch?prefix=session:"))]
        self.abandoned: list[socket.socket] = []
        self.serial = 0
        self.name = ""

    def close(self) -> None:
        self.close_abandoned()
        self.pooled.close()
        for resident in self.residents:
            resident.socket.close()

    def close_abandoned(self) -> None:
        for connection in self.abandoned:
            if self.chance.random() < 0.5:
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                                      RESET_ON_CLOSE)
            connection.close()
        self.abandoned = []

    def open(self, kind: type = RespClient, port: str = "tcp",
             **options: object) -> contextlib.closing:
        return contextlib.closing(
            kind(self.addresses[port], timeout=PATIENCE, **options))

    def text(self, size: int = 100) -> str:
        return self.chance.randbytes(size // 2).hex()

    def populate(self) -> None:
        """Creates the live data. One node of a cluster does that."""
        self.run([
            create_user("probe"),
            ("CONFIG", "SET", "notify-keyspace-events", "KEA"),
            ("FT.CREATE", "items", "PREFIX", 1, "item:", "SCHEMA", "name",
             "TEXT", "tag", "TAG", "price", "NUMERIC", "SORTABLE", "vector",
             "VECTOR", "HNSW", 6, "TYPE", "FLOAT32", "DIM", 2,
             "DISTANCE_METRIC", "L2"),
            ("XGROUP", "CREATE", "stream", "workers", "$", "MKSTREAM"),
            ("SET", "long", self.text(40000)),
            *self.change_data(range(COUNT))])
        with self.open(database=SCAN_DATABASE) as client:
            self.run([("SET", key, "") for key in range(SCAN_KEYS)], client)

    def run(self, commands: list, client: RespClient | None = None) -> list:
        return list((client or self.pooled).pipeline(commands))

    def is_served(self) -> bool:
        """A jump may cause an election, and makes the last contact with the
        leader seem too old for a login or a watch."""
        try:
            with self.open(user=("probe", "secret")) as client:
                client.call("SET", "probe", 1)
            Watch(self.addresses["http"], "probe").close()
            return True
        except HttpError as error:
            if error.status != 503:
                raise
            return False
        except RespError as error:
            if not str(error).startswith(("LOADING ", "UNKNOWN ")):
                raise
            return False

    def change_data(self, numbers: range) -> Iterator[tuple]:
        """Each number replaces the one that is COUNT lower."""
        for number in numbers:
            old = number - COUNT
            yield from [
                ("SET", "session:%d" % self.chance.randrange(COUNT),
                 self.text(400), "EX", 48 * HOUR_S),
                ("SET", "event:%012d" % number, self.text(), "EX", HOUR_S),
                ("HSET", "item:%d" % number, "name", "chair " + self.text(12),
                 "tag", self.text(12), "price", number, "vector",
                 struct.pack("2f", self.chance.random(), self.chance.random())),
                ("JSON.SET", "document:%d" % (number % COUNT), "$",
                 json.dumps({self.text(8): [number]})),
                ("DEL", "item:%d" % old),
                ("HSET", "hash", number, self.text()), ("HDEL", "hash", old),
                ("SADD", "set", "%020d" % number),
                ("SREM", "set", "%020d" % old),
                ("ZADD", "ranks", number, self.text(40)),
                ("ZREVRANGE", "ranks", 0, 9),
                ("ZREMRANGEBYSCORE", "ranks", "-inf", old),
                ("LPUSH", "queue", self.text()), ("LTRIM", "queue", 0, COUNT),
                ("HSETEX", "fields", "EX", HOUR_S, "FIELDS", 1, number,
                 self.text(200)),
                ("XADD", "stream", "MAXLEN", COUNT, "*", "job", self.text())]

    def visit(self, serial: int) -> None:
        """`serial` counts the visits to all nodes, from 0."""
        self.serial = serial
        self.name = "visit%d" % serial
        first = COUNT + serial * CHANGES
        self.run(list(self.change_data(range(first, first + CHANGES))))
        for activity in (self.use_temporary_values, self.use_cache,
                         self.use_group, self.use_scripts, self.use_cursors,
                         self.use_account, self.use_http, self.use_binary,
                         self.abandon_connections):
            activity()
        for resident in self.residents:
            resident.drain()

    def use_temporary_values(self) -> None:
        """Large values end in every way, and so does an index."""
        name, members = self.name, [self.text(40) for _ in range(100)]
        self.run([
            ("SADD", name + ":deleted", *members),
            ("SUNIONSTORE", name + ":expiring", name + ":deleted", "set"),
            ("EXPIRE", name + ":expiring", HOUR_S),
            ("COPY", name + ":deleted", name + ":renamed"),
            ("RENAME", name + ":renamed", "overwritten"),
            ("KV.DELPREFIX", name + ":d"),
            ("SETRANGE", "long", self.chance.randrange(30000), self.text()),
            ("SET", name + ":renewed", self.text(6000), "EX", 60),
            ("EXPIRE", name + ":renewed", HOUR_S),
            ("APPEND", name + ":edited", self.text(6000)),
            ("EXPIRE", name + ":edited", HOUR_S),
            ("FT.CREATE", name, "PREFIX", 1, "item:", "SCHEMA", "tag", "TAG"),
            ("FT.DROPINDEX", name),
            ("PUBLISH", name, "message")])
        with self.open(database=SCRATCH_DATABASE) as client:
            self.run([("RPUSH", name, *members), ("FLUSHDB",)], client)

    def use_cache(self) -> None:
        with self.open(database=CACHE_DATABASE) as client:
            for key in ("%s:%d" % (self.name, i) for i in range(5)):
                self.run([("SET", key, self.text(1000)), ("GET", key)], client)

    def use_group(self) -> None:
        self.run([
            ("XREADGROUP", "GROUP", "workers", self.name, "STREAMS", "stream",
             ">"),
            ("XGROUP", "DELCONSUMER", "stream", "workers", self.name),
            ("XGROUP", "CREATE", "stream", self.name, "$"),
            ("XGROUP", "DESTROY", "stream", "visit%d" % (self.serial - 1))])

    def use_scripts(self) -> None:
        with self.open() as client:
            self.run([
                ("EVAL", "return redis.call('INCR', KEYS[1])", 1, "counter"),
                ("EVAL", "return redis.call('SET', KEYS[1], '%s')" % self.name,
                 1, "scripted"),
                ("FUNCTION", "LOAD", "REPLACE", LIBRARY % self.serial),
                ("FCALL", "visit", 1, "called"),
                ("WATCH", "counter"), ("MULTI",), ("INCR", "counter"),
                ("EXEC",)], client)

    def use_cursors(self) -> None:
        """Finishes one iteration of each kind, and abandons another."""
        aggregate = ("FT.AGGREGATE", "items", "chair", "LOAD", 1, "@price",
                     "WITHCURSOR", "COUNT", COUNT * 3 // 4)
        with self.open(database=SCAN_DATABASE) as client:
            assert len(set(client.scan())) == SCAN_KEYS
            assert int(client.call("SCAN", 0)[0]) >= 1 << 53
        with self.open() as client:
            _, (_, cursor), _, (count, *_) = self.run([
                ("HSCAN", "hash", 0), aggregate, aggregate,
                ("FT.SEARCH", "items", "*=>[KNN 3 @vector $to]", "PARAMS", 2,
                 "to", bytes(8), "NOCONTENT", "DIALECT", 2)], client)
            assert count == 3, count
            assert client.call("FT.CURSOR", "READ", "items", cursor)[1] == 0

    def use_account(self) -> None:
        self.pooled.call(*create_user(self.name))
        with self.open(user=(self.name, "secret")) as client:
            self.run([("CLIENT", "SETNAME", self.name), ("DBSIZE",),
                      ("CLIENT", "LIST"), ("INFO",)], client)
        self.pooled.call("ACL", "DELUSER", self.name)

    def use_http(self) -> None:
        key = self.name.encode()
        with self.open(HttpClient, "http") as client, contextlib.closing(
                Watch(self.addresses["http"], self.name)) as watch:
            watch.next()
            client.put(key, b"value", ttl=HOUR_S)
            assert watch.changes(1)[0]["event"] in ("put", "gap")
            assert client.get(key) == b"value"
            assert len(list(client.keys(prefix="item:", limit=150))) == COUNT
            client.good("POST", "/-/query",
                        json.dumps({"index": "items", "q": "chair"}))
            assert client.delete(key)
        with self.open(HttpClient, "exporter") as client:
            for page in "/metrics", "/readyz", "/":
                client.request("GET", page)

    def use_binary(self) -> None:
        key = self.name.encode()
        with self.open(BinaryClient) as client:
            client.put(key, b"value")
            assert client.get(key).value == b"value"
            client.delete(key)

    def abandon_connections(self) -> None:
        """They stay open while the clock jumps, until the next visit."""
        self.close_abandoned()
        for port, request in unfinished_requests(self.name):
            self.abandoned.append(connect(self.addresses[port], PATIENCE))
            self.abandoned[-1].sendall(request)
