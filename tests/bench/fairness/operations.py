"""The heavy operations beside which bystanders are timed."""

import contextlib
import json
import random
import ssl
import threading
from collections.abc import Callable, Iterable
from typing import NamedTuple

from peers.rows import MILLION, VALUE, InvalidRun
from support.clients.resp_client import connect, encode

MIB = 1 << 20
LAST_REPLY = b"+PONG\r\n"
SPIN = ("local x = 0 for i = 1, ARGV[1] do x = x + i % 7 end "
        "return redis.call('INCR', KEYS[1])")

Commands = Callable[[], Iterable[tuple]]


class Operation(NamedTuple):
    title: str
    fill: Commands = list
    commands: Commands = list
    connections: int = 1  # each sends the commands
    is_handshake: bool = False
    is_cold: bool = False
    has_peer: bool = True


def bulk(prefix: str, count: int, element: Callable, size: int = 1000) -> list:
    return [(*prefix.split(), *(word for i in range(first, first + size)
                                for word in element(i)))
            for first in range(0, count, size)]


def times(count: int, *commands: str) -> Commands:
    return lambda: [tuple(command.split()) for command in commands] * count


def large_hash() -> list:
    return bulk("HSET hash", MILLION, lambda i: (i, i))


def scores(key: str, count: int = 200000, size: int = 1000) -> list:
    return bulk("ZADD " + key, count, lambda i: (i * 7919 % count, i), size)


def string(size: int) -> Commands:
    return lambda: [("SET", "page", random.randbytes(size // 2).hex())]


def pages(prefix: str) -> Commands:
    return lambda: bulk(prefix, 100000,
                        lambda i: (i, random.randbytes(350).hex()))


def document() -> list:
    return [("JSON.SET", "document", "$", json.dumps(
        [{"id": i, "text": VALUE[:30]} for i in range(20000)]))]


OPERATIONS = {
    "keys": Operation("KEYS over 1 M",
                      lambda: bulk("MSET", MILLION, lambda i: (i, i)),
                      times(1, "KEYS *")),
    "hgetall": Operation("HGETALL of 1 M", large_hash,
                         times(1, "HGETALL hash")),
    "del": Operation("DEL of that hash", large_hash, times(1, "DEL hash")),
    "copy": Operation("COPY of 200,000 members", lambda: scores("a"),
                      times(1, "COPY a b")),
    "union": Operation("ZUNIONSTORE of twice 200,000",
                       lambda: scores("a") + scores("b"),
                       times(1, "ZUNIONSTORE c 2 a b")),
    "script": Operation("one long script", commands=lambda: [
        ("EVAL", SPIN, 1, "done", 40 * MILLION)]),
    "scripts": Operation("400 pipelined scripts", commands=lambda: [
        ("EVAL", SPIN, 1, "done", 100000)] * 400),
    "json": Operation("30 JSON.GETs that search 1 MB", document,
                      times(30, "JSON.GET document $..[?(@.id==7)]"),
                      has_peer=False),
    "sinter": Operation("1,000 SINTERs of 1,000 members", lambda: [
        ("SADD", key, *("m%d" % i for i in range(first, first + 1000)))
        for key, first in (("a", 0), ("b", 990))], times(1000, "SINTER a b")),
    "ttl": Operation(
        "2,000 of STRLEN, TTL, EXISTS and TYPE on 1 MiB", string(MIB),
        times(500, "STRLEN page", "TTL page", "EXISTS page", "TYPE page")),
    "large-gets": Operation("eight GETs of 16 MiB", string(16 * MIB),
                            times(8, "GET page")),
    "rename": Operation("a string of 16 MiB, renamed twice", string(16 * MIB),
                        times(1, "RENAME page other", "RENAME other page")),
    "sets": Operation("200,000 pipelined SETs", commands=lambda: [
        ("SET", i, VALUE) for i in range(200000)]),
    "zadds": Operation("300 ZADDs of 500 members",
                       commands=lambda: scores("a", 150000, 500)),
    "handshakes": Operation("500 TLS handshakes", connections=500,
                            is_handshake=True),
    "logins": Operation(
        "1,000 logins", times(1, "ACL SETUSER app on >secret-of-app +@all"),
        times(1, "AUTH app secret-of-app"), connections=1000),
    "cold-gets": Operation("5,000 GETs from the disk", pages("MSET"), lambda: [
        ("GET", i * 7919 % 100000) for i in range(5000)],
        is_cold=True, has_peer=False),
    "cold-multi": Operation(
        "a MULTI of 1,000 HGETs from the disk", pages("HSET hash"), lambda: [
            ("MULTI",), *(("HGET", "hash", 97 * i) for i in range(1000)),
            ("EXEC",)], is_cold=True, has_peer=False),
}


def encode_work(operation: Operation) -> bytes:
    if not operation.is_handshake:
        return b"".join(map(encode, [*operation.commands(), ("PING",)]))
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(
            ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
    return hello.read()


def discard_replies(receive: Callable[[int], bytes]) -> None:
    """Parses nothing, which leaves the processors to the server."""
    data = b"\n"
    while not data.endswith(LAST_REPLY):
        more = receive(MIB)
        data = data[-len(LAST_REPLY):] + more
        if not more or b"\n-" in data:
            raise InvalidRun("unexpected reply: %r" % data[-200:])


def run_work(port: int, operation: Operation, work: bytes) -> None:
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(connect(("127.0.0.1", port), 600))
                   for _ in range(operation.connections)]
        sender = threading.Thread(
            target=lambda: [each.sendall(work) for each in sockets])
        sender.start()
        for each in sockets:
            if not operation.is_handshake:
                discard_replies(each.recv)
            elif each.recv(1) != work[:1]:
                raise InvalidRun("a handshake was refused")
        sender.join()
