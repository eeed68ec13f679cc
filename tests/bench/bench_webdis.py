#!/usr/bin/python3
"""POST /-/command, compared with Webdis in front of a Redis that syncs each
write. wrk keeps one request in flight on each connection. Keys are random, and
values have 100 bytes. Clients and servers share all processors.
"""

import argparse
import json
import os
import statistics
import sys
import tempfile
import unittest
from collections.abc import Callable
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from load import Peer, cpu_until_idle, run_wrk, start_redis
from support.clients.http_wire import HttpWire
from support.clients.resp_client import RespClient
from support.nodes.node import PATIENCE, Node
from support.nodes.ports import free_port

KEYS = 100000
VALUE = "x" * 100
COMMANDS = {"GET": ("GET", "key:%d"), "SET": ("SET", "key:%d", VALUE),
            "INCR": ("INCR", "counter:%d")}
# The requests are made in advance, so that wrk leaves the CPU to the servers.
SCRIPT = """
local requests, last = {}, 0
function init()
    for i = 1, %d do
        requests[i] = wrk.format("POST", "%s", nil,
            string.format([=[%s]=], i))
    end
end
function request()
    last = (last + 7919) %% #requests
    return requests[last + 1]
end
"""


class Server(NamedTuple):
    port: int
    redis_address: tuple[str, int]
    pids: list[int]
    path: str
    encode: Callable[[tuple[str, ...]], str]


def start_kvstore(case: unittest.TestCase) -> Server:
    node = Node(case).start()
    return Server(node.address("http")[1], node.address("tcp"), node.pids(),
                  "/-/command", json.dumps)


def start_webdis(case: unittest.TestCase, folder: str) -> Server:
    redis = start_redis(folder, "always")
    case.addCleanup(redis.end)
    port = free_port()
    config = os.path.join(folder, "webdis.json")
    with open(config, "w") as file:
        json.dump({"redis_host": "127.0.0.1", "redis_port": redis.port,
                   "http_host": "127.0.0.1", "http_port": port,
                   "threads": os.cpu_count(), "daemonize": False,
                   "verbosity": 0, "logfile": os.devnull}, file)
    webdis = Peer(["webdis", config], port)
    case.addCleanup(webdis.end)
    return Server(port, ("127.0.0.1", redis.port), redis.pids() + webdis.pids(),
                  "/", "/".join)


def fill(server: Server) -> None:
    client = RespClient(server.redis_address)
    list(client.pipeline(("SET", "key:%d" % number, VALUE)
                         for number in range(1, KEYS + 1)))
    client.close()


def check_effect(server: Server, words: tuple[str, ...]) -> None:
    """Webdis answers a failed command with 200, which wrk would accept."""
    with HttpWire(("127.0.0.1", server.port), PATIENCE) as wire:
        result, = wire.call("POST", server.path,
                            server.encode(words) % 1).json().values()
    assert result in (VALUE, "OK", [True, "OK"]) or type(result) is int, result


def measure(server: Server, words: tuple[str, ...], folder: str,
            options: argparse.Namespace) -> tuple[float, float]:
    """Returns the rate, and the servers' microseconds for each request."""
    check_effect(server, words)
    before = cpu_until_idle(server.pids)
    load = run_wrk(SCRIPT % (KEYS, server.path, server.encode(words)),
                   "http://127.0.0.1:%d" % server.port, options.connections,
                   options.seconds, folder)
    return load.rate, 1e6 * (cpu_until_idle(server.pids) - before) / load.count


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--connections", type=int, default=50)
    options = parser.parse_args()
    case = unittest.TestCase()
    try:
        folder = case.enterContext(tempfile.TemporaryDirectory())
        servers = start_kvstore(case), start_webdis(case, folder)
        for server in servers:
            fill(server)
        print("| command | kvstore, per s | Webdis, per s | ratio "
              "| kvstore, CPU in us | Webdis and Redis, CPU in us |\n" +
              "|---" * 6 + "|")
        for name, words in COMMANDS.items():
            rounds = [[measure(server, words, folder, options)
                       for server in servers] for _ in range(options.rounds)]
            ours, theirs = ([statistics.median(column) for column in zip(*runs)]
                            for runs in zip(*rounds))
            print("| %s | %.0f | %.0f | %.2f | %.1f | %.1f |" % (
                name, ours[0], theirs[0], ours[0] / theirs[0], ours[1],
                theirs[1]), flush=True)
    finally:
        case.doCleanups()


if __name__ == "__main__":
    main()
