#!/usr/bin/python3
"""DBSIZE on a large database: the first call, and later ones after writes.

Each row also has the CPU time of the node, and the longest wait of another
client, which sends GETs to the same worker meanwhile. Values have 100 bytes.
"""

import argparse
import collections
import contextlib
import os
import random
import statistics
import sys
import threading
import time
from collections.abc import Iterable
from types import SimpleNamespace

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from bench_idle_shards import cpu_seconds
from support.clients.resp_client import RespClient, RespError
from support.nodes.node import Node

SETTINGS = "tcp: {workers: 1}\nscripts: {workers: 1}\n"
PAIR = b"$16\r\nkey:%012d\r\n$100\r\n" + b"v" * 100 + b"\r\n"
IN_SCRIPT = ("EVAL", "return redis.call('DBSIZE')", 0)
ROUNDS = 5


def write(client: RespClient, numbers: Iterable[int]) -> None:
    pending = collections.deque(numbers)
    while pending:
        count = min(len(pending), 10000)
        client.socket.sendall(
            b"*%d\r\n$4\r\nMSET\r\n" % (2 * count + 1) +
            b"".join(PAIR % pending.popleft() for _ in range(count)))
        assert not isinstance(client.receive(), RespError)


def time_call(node: Node, request: tuple, keys: int) -> tuple[float, ...]:
    """Returns the request's seconds and CPU seconds, and the slowest GET's."""
    client, other = (RespClient(node.address("tcp"), timeout=600)
                     for _ in range(2))
    pids = node.pids()
    waits = [0.0]
    stop = threading.Event()

    def read() -> None:
        while not stop.wait(0.01):
            sent = time.monotonic()
            other.call("GET", "key:%012d" % 0)
            waits.append(time.monotonic() - sent)

    reader = threading.Thread(target=read)
    reader.start()
    cpu, start = cpu_seconds(pids), time.monotonic()
    count = client.call(*request)
    seconds, cpu = time.monotonic() - start, cpu_seconds(pids) - cpu
    stop.set()
    reader.join()
    client.close()
    other.close()
    if count != keys:
        sys.exit("DBSIZE is %s for %d keys" % (count, keys))
    return seconds, cpu, max(waits)


def print_row(name: str, rounds: list[tuple[float, ...]]) -> None:
    seconds, cpu, waits = zip(*rounds)
    print("| %s | %.1f | %.1f | %.1f |" % (
        name, 1000 * statistics.median(seconds), 1000 * statistics.median(cpu),
        1000 * max(waits)), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=20000000)
    keys = parser.parse_args().keys
    rng = random.Random(1)
    with contextlib.ExitStack() as stack:
        node = Node(SimpleNamespace(addCleanup=stack.callback),
                    SETTINGS).start()
        client = RespClient(node.address("tcp"), timeout=600)
        write(client, range(keys))
        write(client, rng.sample(range(keys), keys // 10))
        node.settle()

        def after(writes: int, request: tuple) -> tuple[float, ...]:
            write(client, rng.sample(range(keys), writes))
            return time_call(node, request, keys)

        print("| DBSIZE | ms | CPU ms | longest GET, ms |\n|---|---|---|---|")
        for name, request in ("", ("DBSIZE",)), (", in a script", IN_SCRIPT):
            print_row("first" + name, [after(0, request)])
            for writes in 0, 1, 1000:
                print_row("%d keys written%s" % (writes, name),
                          [after(writes, request) for _ in range(ROUNDS)])


if __name__ == "__main__":
    main()
