#!/usr/bin/python3
"""Elements delivered per second to clients blocked in BRPOP: on one node, on
three, and on a Redis for comparison.

    bench_waiting.py BUILD [--waiters N] [--pushers N] [--seconds N]

Each pusher sends its next LPUSH when the last one is answered, and each blocked
client its next BRPOP when it has an element. They run in separate processes.
"""

import argparse
import contextlib
import multiprocessing
import os
import select
import signal
import sys
import time


def parse_options():
    parser = argparse.ArgumentParser(
        description="Elements that go to clients who wait for them.")
    add = parser.add_argument
    add("build", nargs="?", default="build/release")
    add("--waiters", type=int, default=100)
    add("--pushers", type=int, default=50)
    add("--seconds", type=int, default=5)
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from support.nodes.cluster_nodes import Cluster
from support.nodes.node import Node
from support.redis.redis_server import RedisServer, lacks
from support.clients.resp_client import connect, encode


def ask_again(addresses, count, request, answered, end):
    """Runs `count` clients, each repeating the request after its reply."""
    poll = select.epoll()
    clients = {}
    for i in range(count):
        client = connect(addresses[i % len(addresses)], 60)
        clients[client.fileno()] = client
        poll.register(client, select.EPOLLIN)
        client.sendall(request)
    done = 0
    while time.monotonic() < end:
        for fd, _ in poll.poll(0.05):
            clients[fd].recv(4096)
            clients[fd].sendall(request)
            done += 1
        answered.value = done


def measure(name, addresses):
    """Elements a second that waiters got, once all are there."""
    end = time.monotonic() + 1 + OPTIONS.seconds
    sides = ((OPTIONS.waiters, ("BRPOP", "queue", "other", 0)),
             (OPTIONS.pushers, ("LPUSH", "queue", "x" * 100)))
    processes = []
    for count, command in sides:
        answered = multiprocessing.Value("Q", 0)
        process = multiprocessing.Process(target=ask_again, args=(
            addresses, count, encode(command), answered, end))
        process.start()
        processes.append((process, answered))
    time.sleep(1)
    begun, before = time.monotonic(), processes[0][1].value
    time.sleep(max(0, end - 0.1 - time.monotonic()))
    rate = (processes[0][1].value - before) / (time.monotonic() - begun)
    for process, _ in processes:
        process.join()
    print("%-12s %9.0f" % (name, rate), flush=True)


def main():
    # What runs is then ended, too.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(143))
    print("%-12s %9s" % ("", "taken/s"))
    with contextlib.ExitStack() as cleanups:
        cleanups.addCleanup = cleanups.callback
        node = Node(cleanups).start()
        measure("a node", [node.address("tcp")])
        node.end()
        cluster = Cluster(cleanups, settings="").start()
        measure("three nodes", [n.address("tcp") for n in cluster.nodes])
        for node in cluster.nodes:
            node.end()
        if not lacks():
            for name, sync in (("redis", "no"), ("synced", "always")):
                redis = RedisServer(cleanups, "--appendonly", "yes",
                                    "--appendfsync", sync)
                measure(name, [redis.address])


if __name__ == "__main__":
    main()
