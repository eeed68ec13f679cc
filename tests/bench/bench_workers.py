#!/usr/bin/python3
"""The cost of a request in each process of a node, by workers per port.

    bench_workers.py BUILD [ROUNDS [WORKERS]]

With WORKERS, prints the rows of bench_servers.py instead, comparing a node with
that many workers per port to a node with one.

The load comes from 50 connections, which the workers share, over the Redis
protocol and HTTP. Writes are synced. Each figure is the median of the rounds,
in microseconds of CPU. Rates are not shown, because clients and servers share
this machine's processors.
"""

import os
import shutil
import statistics
import sys
import tempfile

import bench_servers
from bench_servers import BUILD, CORES, HALF, Node
from load import cpu_seconds, wrk
from peers.client import run_commands

ROUNDS = int(sys.argv[2]) if len(sys.argv) > 2 else 5
WORKERS = 1, 2, 4, 8, 16
CONNECTIONS = 50

# Commands, how many at a time, and how many in all.
ROWS = [
    ("GET", "GET {key}", 1, 200000),
    ("GET, 16 deep", "GET {key}", 16, 1000000),
    ("SET", "SET {key} x", 1, 80000),
    ("SET, 16 deep", "SET {key} x", 16, 400000),
]
HTTP_ROWS = [("HTTP PUT", "set"), ("HTTP GET", "get")]  # of what was put


def commands(node, text, depth, count):
    run_commands(BUILD, node.tcp, text, count, connections=CONNECTIONS,
                 depth=depth)
    return count


def requests(node, test, folder):
    return wrk(node.http, test, CONNECTIONS, 2, folder).count


def measure(node, run):
    """Microseconds of frontends and of storaged for one request."""
    sides = [[pid for name, pid in node.workers.items()
              if name.startswith(roles)]
             for roles in (("tcp", "http"), "storaged")]
    before = [cpu_seconds(side) for side in sides]
    count = run()
    return [(cpu_seconds(side) - used) / count * 1e6
            for side, used in zip(sides, before)]


def start(folder, name, count, **settings):
    return Node(folder, name, KVSTORE_TCP_WORKERS=str(count),
                KVSTORE_HTTP_WORKERS=str(count), **settings)


def beside_one(folder, count):
    """The rows for a node with `count` workers and for a node with one."""
    os.sched_setaffinity(0, CORES[HALF:] or CORES)
    many, one = ({sync: start(folder, "%d-%s" % (workers, sync), workers,
                              KVSTORE_JOURNAL_SYNC=sync)
                  for sync in ("always", "never")} for workers in (count, 1))
    os.sched_setaffinity(0, CORES[:HALF])
    nodes = [*many.values(), *one.values()]
    try:
        for node in nodes:
            bench_servers.fill(node.port)
        for node in many["always"], one["always"]:
            wrk(node.http, "set", CONNECTIONS, 2, folder)
        peers = {"redis": one["always"], "always": one["always"],
                 "no": one["never"]}
        results = bench_servers.run_rows(
            many, peers, [row for row in bench_servers.ROWS if row.sync in one])
        results += bench_servers.run_pipelines(many["always"], one["always"])
        one["always"].port = one["always"].http
        results += bench_servers.run_http_rows(
            many, {"http": one["always"]}, folder, bench_servers.HTTP_ROWS[:1])
        bench_servers.report([(row._replace(goal=0.9, cpu_goal=None), *sides)
                              for row, *sides in results])
    finally:
        for node in nodes:
            node.end()


def main():
    folder = tempfile.mkdtemp(prefix="kvstore-bench-", dir=os.getcwd())
    nodes = {}
    try:
        if len(sys.argv) > 3:
            beside_one(folder, int(sys.argv[3]))
            return
        for count in WORKERS:
            nodes[count] = start(folder, str(count), count)
            commands(nodes[count], "SET {key} x", 16, 1000000)
        print("%-14s" % "workers" + "".join("%14d" % each for each in WORKERS))
        rows = [(name, lambda node, rest=rest: commands(node, *rest))
                for name, *rest in ROWS]
        rows += [(name, lambda node, test=test: requests(node, test, folder))
                 for name, test in HTTP_ROWS]
        for name, run in rows:
            figures = {count: [] for count in WORKERS}
            for _ in range(ROUNDS):
                for count, node in nodes.items():
                    figures[count].append(measure(node, lambda: run(node)))
            print("%-14s" % name + "".join(
                "%7.2f +%5.2f" % tuple(map(statistics.median, zip(*each)))
                for each in figures.values()), flush=True)
    finally:
        for node in nodes.values():
            node.end()
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
