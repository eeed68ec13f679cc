#!/usr/bin/python3
"""Jobs per second through a consumer group, beside a Redis that syncs each
write. A job is an XADD, an XREADGROUP and an XACK.

Each connection has a stream of its own, so that its ids are known in advance,
and keeps one pipeline of --depth commands under way. REDIS_SERVER names the
Redis to compare with.
"""

import argparse
import os
import select
import statistics
import sys
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from support.clients.resp_client import RespClient, encode
from support.nodes.node import PATIENCE, Node
from support.redis.redis_server import RedisServer

ACKNOWLEDGED = b"\n:1\r\n"


class Connection:
    def __init__(self, address: tuple, number: int, jobs: int) -> None:
        self.client = RespClient(address, PATIENCE)
        key = "jobs:%d" % number
        self.client.call("DEL", key)
        self.client.call("XGROUP", "CREATE", key, "workers", 0, "MKSTREAM")
        # Ids have ten digits, so that their encoded length is constant.
        self.job = b"".join(map(encode, (
            ("XADD", key, "I" * 10, "body", "x" * 100),
            ("XREADGROUP", "GROUP", "workers", "worker", "COUNT", 1, "STREAMS",
             key, ">"),
            ("XACK", key, "workers", "I" * 10))))
        self.jobs = jobs
        self.next_id = 10 ** 9
        self.replies = b""

    def fileno(self) -> int:
        return self.client.socket.fileno()

    def send(self) -> None:
        ids = range(self.next_id, self.next_id + self.jobs)
        self.next_id += self.jobs
        self.replies = b""
        self.client.socket.sendall(b"".join(
            self.job.replace(b"I" * 10, b"%d" % number) for number in ids))

    def receive(self) -> bool:
        """Returns True when all jobs of the pipeline are acknowledged."""
        data = self.client.socket.recv(1 << 16)
        self.replies += data
        assert data and b"\n-" not in b"\n" + self.replies, self.replies
        return self.replies.count(ACKNOWLEDGED) == self.jobs


def measure(address: tuple, options: argparse.Namespace) -> float:
    jobs = max(1, options.depth // 3)
    connections = [Connection(address, number, jobs)
                   for number in range(options.connections)]
    busy, done = set(connections), 0
    start = time.monotonic()
    for connection in connections:
        connection.send()
    while busy:
        ready = select.select(list(busy), [], [], PATIENCE)[0]
        assert ready, "a job was not acknowledged"
        for connection in filter(Connection.receive, ready):
            done += jobs
            if time.monotonic() - start < options.seconds:
                connection.send()
            else:
                busy.remove(connection)
                connection.client.close()
    return done / (time.monotonic() - start)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--connections", type=int, default=50)
    parser.add_argument("--depth", type=int, default=16)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=3)
    options = parser.parse_args()
    case = unittest.TestCase()
    try:
        addresses = (
            Node(case).start().address("tcp"),
            RedisServer(case, "--appendonly", "yes", "--appendfsync", "always",
                        "--auto-aof-rewrite-percentage", "0").address)
        rounds = [[measure(address, options) for address in addresses]
                  for _ in range(options.rounds)]
    finally:
        case.doCleanups()
    ours, theirs = map(statistics.median, zip(*rounds))
    print("| jobs per second | kvstore | Redis | ratio |\n|---|---|---|---|")
    print("| XADD, XREADGROUP and XACK | %.0f | %.0f | %.2f |" % (
        ours, theirs, ours / theirs))


if __name__ == "__main__":
    main()
