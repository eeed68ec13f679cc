"""A private Valkey cluster, of the servers of redis_server.py."""

import time
from collections.abc import Sequence
from contextlib import closing
from typing import Any
from unittest import TestCase

from support.clients.resp_client import RespClient
from support.nodes.node import PATIENCE
from support.nodes.ports import free_port
from support.redis.redis_server import RedisServer


def call(server: RedisServer, *command: Any) -> Any:
    with closing(RespClient(server.address, PATIENCE)) as client:
        return client.call(*command)


def start_valkey_cluster(test: TestCase, program: str, slots: Sequence[range],
                         *settings: str) -> list[RedisServer]:
    """Returns a master for each range, which may be empty."""
    servers: list[RedisServer] = []
    for own in slots:
        bus = free_port()
        server = RedisServer(
            test, "--cluster-enabled", "yes", "--cluster-port", str(bus),
            "--cluster-announce-ip", "127.0.0.1", "--repl-diskless-sync-delay",
            "0", *settings, program=program)
        call(server, "CLUSTER", "SET-CONFIG-EPOCH", len(servers) + 1)
        if own:
            call(server, "CLUSTER", "ADDSLOTSRANGE", own[0], own[-1])
        for other in servers:
            call(other, "CLUSTER", "MEET", *server.address, bus)
        servers.append(server)

    def has_joined(server: RedisServer) -> bool:
        nodes = call(server, "CLUSTER", "NODES")
        return (b"cluster_state:ok" in call(server, "CLUSTER", "INFO") and
                nodes.count(b"master") == len(servers))

    deadline = time.monotonic() + PATIENCE
    while not all(map(has_joined, servers)):
        if time.monotonic() > deadline:
            raise TimeoutError("the Valkey cluster has not formed")
        time.sleep(0.05)
    return servers
