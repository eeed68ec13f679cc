#!/usr/bin/python3
"""A node whose store is on disk and not in memory: the throughput of 50
clients, and the latency of a concurrent client that reads hot keys.

    bench_cold.py BUILD [KEYS]

Each key has a counter, and a value of 1000 bytes separates it from the next.
The first table measures this machine's disk with redis-benchmark, after
compaction has ended and the tables' pages were dropped from the cache, so
requests fetch the indexes too. In the second, each read takes 1 ms
(tests/support/disk/cold_disk.c), and one client reads a key that is in memory.
"""

import os
import random
import shutil
import subprocess
import sys
import tempfile
import time

KEYS = int(sys.argv.pop(2)) if len(sys.argv) > 2 else 1000000

from bench_servers import BUILD, Node

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from peers.cold_data import drop_pages
from support.clients.resp_client import RespClient

CLIENTS = 50
PAIRS = 100
REQUESTS = KEYS // 30
# Longer than compaction takes to write a table.
SETTLED_S = 10
DISK = os.path.join(BUILD, "tests/support/disk/cold_disk.so")
ROWS = [
    ("GET", ["get", "key:__rand_int__:"]),
    ("INCR", ["incr", "key:__rand_int__"]),
    ("KEYS of a prefix", ["keys", "key:__rand_int__*"]),
]


def start(folder, **settings):
    return Node(folder, "cold", KVSTORE_TCP_WORKERS="1", **settings)


def fill(port):
    """In no order, as clients write."""
    client = RespClient(("127.0.0.1", port))
    numbers = list(range(0, KEYS, PAIRS))
    random.Random(1).shuffle(numbers)
    value = os.urandom(1000)
    for _ in client.pipeline(
            (["MSET"] + [part for number in range(first, first + PAIRS)
                         for part in (b"key:%012d" % number, 0,
                                      b"key:%012d:" % number, value)]
             for first in numbers), 16):
        pass
    client.close()


def settle(folder):
    """Until no table comes or goes: compaction would share the disk."""
    before, names = None, []
    while names != before:
        time.sleep(SETTLED_S)
        before, names = names, sorted(
            name for _, _, files in os.walk(folder) for name in files)


def load(port, clients, requests, command):
    return subprocess.Popen(
        ["redis-benchmark", "-p", str(port), "-c", str(clients), "-n",
         str(requests), "-r", str(KEYS), "--csv", *command],
        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)


def figures(process):
    """Requests a second, and milliseconds: median, 99th percentile, longest."""
    line = process.communicate()[0].splitlines()[-1]
    fields = [float(field.strip('"')) for field in line.rsplit(",", 7)[1:]]
    return fields[0], fields[3], fields[5], fields[6]


def main():
    folder = tempfile.mkdtemp(prefix="kvstore-bench-")
    node = None
    try:
        node = start(folder)
        fill(node.tcp)
        settle(node.data)
        node.end()
        print("%-18s %9s %8s %8s %8s" % (
            "%d clients" % CLIENTS, "a second", "p50 ms", "p99 ms", "longest"))
        for name, command in ROWS:
            drop_pages(node.data)
            node = start(folder)
            print("%-18s %9.0f %8.2f %8.2f %8.2f" % (
                name, *figures(load(node.tcp, CLIENTS, REQUESTS, command))))
            node.end()
        print("\nhot GETs beside them, where each read takes 1 ms")
        for name, command in ROWS:
            disk = os.path.join(folder, "disk")
            with open(disk, "wb") as file:
                file.write(bytes(8))
            node = start(folder, LD_PRELOAD=DISK, COLD_DISK=disk)
            with open(disk, "r+b") as file:
                file.write((1000).to_bytes(8, "little"))
            others = load(node.tcp, CLIENTS, 1 << 30, command)
            time.sleep(1)
            print("%-18s %9.0f %8.2f %8.2f %8.2f" % (
                name, *figures(load(node.tcp, 1, 20000, ["get", "hot"]))))
            others.kill()
            others.wait()
            node.end()
    finally:
        if node is not None and node.process.poll() is None:
            node.process.kill()
            node.process.wait()
        shutil.rmtree(folder, True)


if __name__ == "__main__":
    main()
