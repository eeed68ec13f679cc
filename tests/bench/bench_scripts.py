#!/usr/bin/python3
"""Six clients that run one script on one key of a cluster: all at its leader,
two at each node, and at two nodes beside plain writes through the third.

    bench_scripts.py BUILD [ROUNDS]

Each figure is the median of the rounds. Each client sends its next script when
the last one is answered.
"""

import contextlib
import multiprocessing
import os
import select
import signal
import statistics
import sys
import time

os.environ["KVSTORE_BUILD"] = sys.argv[1]
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from support.nodes.cluster_nodes import Cluster
from support.clients.resp_client import RespClient, connect, encode

ROUNDS = int(sys.argv[2]) if len(sys.argv) > 2 else 5
SECONDS = 2
CLIENTS = 6
WRITES_A_SECOND = 1000
SCRIPT = encode((
    "EVAL", "redis.call('GET', KEYS[1]) return redis.call('INCR', KEYS[1])", 1,
    "hot"))


def run_scripts(nodes):
    """Scripts a second, and the 99th percentile of their times in ms."""
    clients = [connect(nodes[i % len(nodes)].address("tcp"), 60)
               for i in range(CLIENTS)]
    sent = {}
    took = []
    end = time.monotonic() + SECONDS
    for client in clients:
        sent[client] = time.monotonic()
        client.sendall(SCRIPT)
    while sent:
        for client in select.select(sent, [], [])[0]:
            reply = client.recv(4096)
            assert reply.startswith(b":"), reply
            now = time.monotonic()
            took.append(now - sent.pop(client))
            if now < end:
                sent[client] = now
                client.sendall(SCRIPT)
            else:
                client.close()
    took.sort()
    return len(took) / SECONDS, 1000 * took[len(took) * 99 // 100]


def write(address, has_ended):
    """At its pace, however long the replies take."""
    client = RespClient(address)
    began = time.monotonic()
    count = 0
    while not has_ended.wait(1 / WRITES_A_SECOND):
        due = int((time.monotonic() - began) * WRITES_A_SECOND) - count
        client.socket.sendall(encode(("INCR", "hot")) * due)
        for _ in range(due):
            assert isinstance(client.receive(), int)
        count += due


def beside_writes(writer, nodes):
    has_ended = multiprocessing.Event()
    process = multiprocessing.Process(
        target=write, args=(writer.address("tcp"), has_ended), daemon=True)
    process.start()
    figures = run_scripts([node for node in nodes if node is not writer])
    has_ended.set()
    process.join()
    assert process.exitcode == 0
    return figures


def main():
    # What runs is then ended, too.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(143))
    with contextlib.ExitStack() as cleanups:
        cleanups.addCleanup = cleanups.callback
        cluster = Cluster(cleanups, settings="").start()
        nodes = cluster.nodes
        leader = cluster.wait_for_leader()
        follower = next(node for node in nodes if node is not leader)
        rows = {
            "at the leader": lambda: run_scripts([leader]),
            "at all three": lambda: run_scripts(nodes),
            "beside writes at the leader": lambda: beside_writes(leader, nodes),
            "beside writes at a follower":
                lambda: beside_writes(follower, nodes),
        }
        figures = {name: [] for name in rows}
        for _ in range(ROUNDS):
            for name, run in rows.items():
                figures[name].append(run())
                # A frontend keeps sending scripts to the leader for this long.
                time.sleep(1)
        print("%-28s %9s %8s" % ("", "scripts/s", "99 %, ms"))
        for name, each in figures.items():
            print("%-28s %9.0f %8.1f" % (
                name, *map(statistics.median, zip(*each))))
        for node in nodes:
            node.end()


if __name__ == "__main__":
    main()
