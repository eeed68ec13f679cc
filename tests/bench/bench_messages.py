#!/usr/bin/python3
"""Messages to many subscribers on three nodes: how many are published,
delivered and lost, and the CPU cost of one delivery.

    bench_messages.py BUILD [--rates N...] [--subscribers N] [--bytes N]
        [--seconds N]

Run `make bench-programs` first. README.md explains the output.
"""

import argparse
import contextlib
import os
import signal
import subprocess
import sys

ROLES = ("tcp", "replicator")
HEAD = "%9s %11s %11s %9s %11s %11s %9s %7s"
ROW = "%9d %11.0f %11.0f %9d %11.0f %11.0f %9.0f %7.2f"


def parse_options():
    parser = argparse.ArgumentParser(
        description="Messages to many subscribers over three nodes.")
    add = parser.add_argument
    add("build", nargs="?", default="build/release")
    add("--rates", type=int, nargs="+", default=[5000, 20000, 50000],
        help="messages published in a second")
    add("--subscribers", type=int, default=100)
    add("--bytes", type=int, default=32, help="of a message")
    add("--seconds", type=int, default=5, help="of each measurement")
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from support.nodes.cluster_nodes import Cluster
from load import cpu_seconds


def measure(rate, ports, pids):
    """(published, delivered, lost, seconds, CPU of the clients, and of the
    servers by their roles)"""
    before = [cpu_seconds(pids[role]) for role in ROLES]
    output = subprocess.run(
        [os.path.join(OPTIONS.build, "tests", "bench", "bench_messages"),
         *map(str, (OPTIONS.subscribers, rate, OPTIONS.seconds, OPTIONS.bytes,
                    *ports))],
        check=True, stdout=subprocess.PIPE, text=True).stdout
    after = [cpu_seconds(pids[role]) for role in ROLES]
    return (*map(float, output.split()),
            *(now - then for now, then in zip(after, before)))


def main():
    # What runs is then ended, too.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(143))
    with contextlib.ExitStack() as cleanups:
        cleanups.addCleanup = cleanups.callback
        cluster = Cluster(cleanups, settings="").start()
        ports = [node.address("tcp")[1] for node in cluster.nodes]
        pids = {role: [worker["pid"] for node in cluster.nodes
                       for worker in node.ask("worker list")["workers"]
                       if worker["name"].startswith(role + "-")]
                for role in ROLES}
        print(" " * 46 + "CPU for a delivery, ns")
        print(HEAD % ("asked/s", "published/s", "delivered/s", "lost",
                      "frontends", "replicators", "clients", "cores"))
        for rate in OPTIONS.rates:
            published, heard, lost, seconds, clients, *servers = measure(
                rate, ports, pids)
            costs = [cpu * 1e9 / heard for cpu in (*servers, clients)]
            print(ROW % (
                rate, published / seconds, heard / seconds, lost, *costs,
                sum(costs) * rate * OPTIONS.subscribers / 1e9), flush=True)


if __name__ == "__main__":
    main()
