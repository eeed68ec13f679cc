#!/usr/bin/python3
"""Watches and locks on three nodes, compared with three nodes of etcd.

    bench_coordination.py BUILD [--rounds N] [--seconds N] [--rows NAME...]

README.md has the method. No figure decides whether this program fails: each row
says whether its goal HOLDS or is MISSED.
"""

import argparse
import json
import os
import resource
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import NamedTuple

GOAL = 2
# A client that is busy for more of the time may limit the rate.
CLIENT_SHARE_MAX = 0.8


class Row(NamedTuple):
    workload: str
    clients: int
    nodes: slice  # of the leader and the two followers


ROWS = {
    "latency-leader": Row("latency", 1, slice(0, 1)),
    "latency-follower": Row("latency", 1, slice(1, 2)),
    "events-1000": Row("events", 1000, slice(0, 3)),
    "lock-3": Row("lock", 3, slice(0, 3)),
    "lock-30": Row("lock", 30, slice(0, 3)),
}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    add = parser.add_argument
    add("build", nargs="?", default="build/release")
    add("--rounds", type=int, default=5)
    add("--seconds", type=float, default=4, help="of each measurement")
    add("--rows", nargs="+", choices=ROWS, default=list(ROWS))
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from etcd import Etcd
from load import Cleanups, cpu_until_idle
from support.nodes.cluster_nodes import Cluster


class Store(NamedTuple):
    name: str
    ports: Callable[[], list[int]]  # the leader's is first
    pids: Callable[[], list[int]]


def start_kvstore(cleanups: Cleanups) -> Store:
    cluster = Cluster(cleanups, settings="").start()

    def ports() -> list[int]:
        leader = cluster.wait_for_leader()
        return [node.address("tcp")[1] for node in
                sorted(cluster.nodes, key=lambda node: node is not leader)]

    return Store("kvstore", ports,
                 lambda: [pid for node in cluster.nodes for pid in node.pids()])


def start_etcd(cleanups: Cleanups, folder: str) -> Store:
    etcd = Etcd(folder)
    cleanups.callback(etcd.end)

    def ports() -> list[int]:
        leader = etcd.leader()
        return [int(url.rpartition(":")[2]) for url in
                sorted(etcd.clients, key=lambda url: url != leader)]

    return Store("etcd", ports, lambda: [each.pid for each in etcd.processes])


def measure(store: Store, row: Row) -> dict[str, float]:
    ports, pids = store.ports(), store.pids()
    cpu = cpu_until_idle(pids)
    result = json.loads(subprocess.check_output([
        os.path.join(OPTIONS.build, "tests/bench/bench_coordination"),
        store.name, row.workload, *map(str, [
            row.clients, round(OPTIONS.seconds * 1000), ports[0],
            *ports[row.nodes]])]))
    cpu = cpu_until_idle(pids) - cpu
    if store.ports()[0] != ports[0]:
        raise RuntimeError("the leader of %s has changed" % store.name)
    if row.workload == "latency":
        times = sorted(result["latencies_ns"])
        figures = {"median, us": statistics.median(times) / 1000,
                   "p99, us": times[len(times) * 99 // 100] / 1000}
    else:
        figures = {"a second": result["count"] / result["seconds"]}
    if row.workload == "lock":
        figures["fewest turns, % of mean"] = (
            100 * min(result["turns"]) / statistics.mean(result["turns"]))
    figures["servers' CPU, us each"] = cpu / result["count"] * 1e6
    figures["client's CPU, %"] = 100 * result["cpu_seconds"] / result["seconds"]
    return figures


def report(name: str, ours: list[dict], theirs: list[dict]) -> None:
    """The first figure has the goal. Above 1, kvstore is better."""
    for index, figure in enumerate(ours[0]):
        mine, other = (statistics.median(each[figure] for each in side)
                       for side in (ours, theirs))
        note = ""
        if index == 0:
            ratio = mine / other if figure == "a second" else other / mine
            note = "%6.2f  %s" % (ratio, "HOLDS" if ratio >= GOAL else "MISSED")
        if figure == "client's CPU, %" and (
                max(mine, other) > 100 * CLIENT_SHARE_MAX):
            note = "        THE CLIENT IS A BOTTLENECK"
        print("%-17s %-24s %13.2f %13.2f %s" % (
            "" if index else name, figure, mine, other, note), flush=True)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(143))
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with Cleanups() as cleanups:
        # The data is on the disk of the build, and not in memory.
        tempfile.tempdir = cleanups.enter_context(tempfile.TemporaryDirectory(
            prefix="bench-coordination-", dir=os.path.abspath(OPTIONS.build)))
        stores = start_kvstore(cleanups), start_etcd(cleanups, tempfile.tempdir)
        print("%-42s %13s %13s %6s  goal: %d" % (
            "medians of %d rounds" % OPTIONS.rounds, "kvstore", "etcd", "ratio",
            GOAL))
        for name in OPTIONS.rows:
            report(name, *zip(*([measure(store, ROWS[name]) for store in stores]
                                for _ in range(OPTIONS.rounds))))


if __name__ == "__main__":
    main()
