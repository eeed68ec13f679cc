#!/usr/bin/python3
"""Idle shards of one node each, on this host: checks that they agree on the
map and neither write nor log, and reports their CPU time and memory.

    bench_idle_shards.py BUILD [--shards N] [--seconds N]
"""

import argparse
import glob
import os
import signal
import sys
import time
import unittest


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="The cost of idle shards.")
    parser.add_argument("build", nargs="?", default="build/release")
    parser.add_argument("--shards", type=int, default=30)
    parser.add_argument("--seconds", type=int, default=20)
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from support.nodes.deployment import Deployment
from support.nodes.node import Node
from support.nodes.shard_reports import read_report

LARGEST = 100


def have_equal_maps(nodes: list[Node]) -> bool:
    """Returns whether every row is what its shard reports about itself."""
    reports = [read_report(node) for node in nodes]
    expected = [(report.own.table, report.own.members, None)
                for report in reports]
    return all([(row.table, row.members, row.problem)
                for row in report.rows.values()] == expected
               for report in reports)


def read_activity(nodes: list[Node]) -> list[tuple[int, str]]:
    return [(read_report(node).map_version, node.log()) for node in nodes]


def cpu_seconds(pids: list[int]) -> float:
    """Clock ticks are too coarse for idle processes."""
    total = 0
    for pid in pids:
        for path in glob.glob("/proc/%d/task/*/schedstat" % pid):
            with open(path) as file:
                total += int(file.read().split()[0])
    return total / 1e9


def read_private_mib(pids: list[int]) -> float:
    total = 0
    for pid in pids:
        with open("/proc/%d/status" % pid) as file:
            total += int(file.read().split("RssAnon:")[1].split()[0])
    return total / 1024


def measure(test: unittest.TestCase) -> None:
    count = OPTIONS.shards
    nodes = [shard.nodes[0] for shard in Deployment(test, count).start().shards]
    nodes[0].wait_for(lambda: have_equal_maps(nodes))
    time.sleep(3)
    pids = {name: [node.worker(name)["pid"] for node in nodes]
            for name in ("sharder", "tcp-0")}
    pids["all"] = [pid for node in nodes
                   for pid in (node.process.pid, *node.pids())]
    activity = read_activity(nodes)
    before = {name: cpu_seconds(pids[name]) for name in pids}
    time.sleep(OPTIONS.seconds)
    cores = {name: (cpu_seconds(pids[name]) - before[name]) / OPTIONS.seconds
             for name in pids}
    test.assertEqual(read_activity(nodes), activity)
    test.assertTrue(have_equal_maps(nodes))
    print("count: %d shards agree on the map, wrote no row and logged nothing" %
          count)
    for name in pids:
        print("%-8s %6.2f %% of a core and %5.1f MiB for each shard" %
              (name, 100 * cores[name] / count,
               read_private_mib(pids[name]) / count))
    # The projection treats all time of these two as the cost of polling.
    polling = cores["sharder"] + cores["tcp-0"]
    pair = polling / (count * (count - 1))
    rest = (cores["all"] - polling) / count
    print("together %.2f cores; %d shards would take at most %.2f cores, or "
          "%.2f %% of a core for each" %
          (cores["all"], LARGEST, LARGEST * (rest + (LARGEST - 1) * pair),
           100 * (rest + (LARGEST - 1) * pair)))


def main() -> None:
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(143))
    test = unittest.TestCase()
    try:
        measure(test)
    finally:
        test.doCleanups()


if __name__ == "__main__":
    main()
