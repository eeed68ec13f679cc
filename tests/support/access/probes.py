"""Requests that find out what a client may read and change at each port.

A probe makes one attempt on a new connection. It returns True if the node has
served it, and False if the node has refused it. Any other reply is an error, so
a broken probe cannot pass for a refusal.
"""

import http.client
import json
import ssl
from collections.abc import Callable
from contextlib import closing
from typing import NamedTuple

from support.clients.binary_client import (
    AUTH, GET, PUT, BinaryClient, Failure, packed, put)
from support.clients.http_client import authorization
from support.clients.resp_client import RespClient, RespError
from support.nodes.node import PATIENCE

# The store has SECRET as the string "card", and in the list "cards".
SECRET = b"4111-1111-1111-1111"
# A probe that writes creates its `key`, or appends that to this list.
EDITED = "edited"
REDIS_REFUSALS = ("DENIED", "NOAUTH", "NOPERM", "WRONGPASS")


class Attempt(NamedTuple):
    address: tuple[str, int]
    login: tuple[str, str] | None  # a token has an empty name
    tls: ssl.SSLContext | None
    key: str


class Probe(NamedTuple):
    """`right` is "r" or "w" for data, and "f" for a failover. A page without
    data has "p"."""
    name: str
    right: str
    send: Callable[[Attempt], bool]


def redis(right: str, command: str, wanted: bytes,
          hello: bool = False) -> Probe:
    def send(attempt: Attempt) -> bool:
        with closing(RespClient(attempt.address, PATIENCE,
                                tls=attempt.tls)) as client:
            try:
                if attempt.login and hello and attempt.login[0]:
                    client.call("HELLO", 3, "AUTH", *attempt.login)
                elif attempt.login:
                    client.call("AUTH", *filter(None, attempt.login))
                reply = client.call(
                    *command.replace("KEY", attempt.key).split())
            except RespError as error:
                if str(error).startswith(REDIS_REFUSALS):
                    return False
                reply = error
        assert wanted in repr(reply).encode(), reply
        return True

    return Probe(command, right, send)


def binary(right: str, opcode: int, payload: Callable[[bytes], bytes],
           wanted: bytes) -> Probe:
    def send(attempt: Attempt) -> bool:
        requests = [(opcode, payload(attempt.key.encode()))]
        if attempt.login:
            requests.insert(0, (AUTH, b"".join(
                packed(word.encode()) for word in attempt.login)))
        with closing(BinaryClient(attempt.address, PATIENCE,
                                  tls=attempt.tls)) as client:
            for request in requests:
                client.send(*request)
                client.flush()
                # The refusal of a connection has no request's ID.
                reply = client.receive_frame()
                if reply.status != 0:
                    assert Failure(reply).status == "forbidden", reply
                    return False
        assert wanted in reply.payload, reply
        return True

    return Probe("binary operation %#x" % opcode, right, send)


def web(right: str, request: str, wanted: bytes, body: object = None) -> Probe:
    def send(attempt: Attempt) -> bool:
        connection = http.client.HTTPSConnection(
            *attempt.address, timeout=PATIENCE, context=attempt.tls
        ) if attempt.tls else http.client.HTTPConnection(
            *attempt.address, PATIENCE)
        login = attempt.login
        with closing(connection):
            connection.request(
                *request.replace("KEY", attempt.key).split(),
                body and json.dumps(body).replace("KEY", attempt.key),
                authorization(login[1] if login and not login[0] else login))
            response = connection.getresponse()
            answer = (response.readline if "/-/watch" in request
                      else response.read)()
            response.close()
        # A pipeline reports the refusal of a command with the status 200.
        if response.status in (401, 403) or b'"NOPERM' in answer:
            assert SECRET not in answer, answer
            return False
        assert response.status < 300 and wanted in answer, (
            response.status, answer[:500])
        return True

    return Probe(request, right, send)


REDIS = (
    redis("r", "GET card", SECRET),
    redis("w", "SET KEY 1", b"OK", hello=True),
)
BINARY = (
    binary("r", GET, lambda key: packed(b"card"), SECRET),
    binary("w", PUT, lambda key: put(key, b"1"), b""),
)
SENTINEL = (
    redis("r", "SENTINEL get-master-addr-by-name mymaster", b"9090"),
    # The node has no other voter, so this error shows the permission.
    redis("f", "SENTINEL FAILOVER mymaster", b"NOGOODSLAVE"),
)
REST = (
    web("r", "GET /card", SECRET),
    web("r", "GET /-/keys?prefix=card&values=true", SECRET),
    web("r", "GET /-/watch", b"place"),
    web("w", "PUT /KEY", b"", {"value": "1"}),
    web("w", "POST /-/batch", b"results",
        {"write": [{"op": "increment", "key": "KEY"}]}),
)
COMMANDS = (
    web("r", "POST /-/command", SECRET, ["GET", "card"]),
    web("w", "POST /-/command/pipeline", b"OK", [["SET", "KEY", "1"]]),
    web("w", "POST /-/command/multi-exec", b"OK", [["SET", "KEY", "1"]]),
)
CONSOLE = (
    web("p", "GET /-/", b"<title>"),
    web("r", "GET /-/elements?key=cards", SECRET),
    web("w", "POST /-/edit", b"changed",
        {"op": "add", "key": EDITED, "type": "list", "new": {"value": "KEY"}}),
)
MONITORING = (
    web("r", "GET /metrics", b"kvstore_"),
    web("r", "GET /", b"<title>"),
    web("r", "GET /status.json", b"version"),
    web("r", "GET /livez", b"alive"),
)
