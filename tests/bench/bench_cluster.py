#!/usr/bin/python3
"""Three nodes beside three of etcd and beside one of ours: medians, ratios.

    bench_cluster.py BUILD [--rounds N] [--seconds N] [--kills N]

All run on this host, and are measured in turn, so that what else the machine
does meets all alike. README.md tells what is compared with what. No figure
decides whether this program fails: each row says whether its goal HOLDS or is
MISSED.
"""

import argparse
import os
import random
import signal
import statistics
import sys
import tempfile
import time


def parse_options():
    parser = argparse.ArgumentParser(
        description="Three nodes beside three of etcd and one of ours.")
    add = parser.add_argument
    add("build", nargs="?", default="build/release")
    add("--rounds", type=int, default=5)
    add("--seconds", type=int, default=4, help="of each measurement")
    add("--kills", type=int, default=50, help="of leaders; 0: none")
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from support.nodes.cluster_nodes import Cluster
from etcd import KEY, VALUE, Etcd, h2load
from load import (Cleanups, cpu_seconds, redis_benchmark, start_nginx,
                  start_redis, wrk)
from support.nodes.node import Node
from support.clients.resp_client import RespClient, RespError

# As ratios to the rates of others; None: beside it for comparison alone.
GOALS = {"etcd": 10, "one node": 0.4, "redis": None, "nginx": None}
# Connections, and requests under way on each. Of more than 5000 in all, etcd
# refuses some.
PUTS = [(64, 1), (512, 1), (64, 16), (512, 8)]
READS = [(50, 1), (50, 16)]
FAILOVER_MEDIAN_S = 1
FAILOVER_WORST_S = 3


class Ours:
    """Nodes of ours, one or several, with their doors and their CPU."""

    def __init__(self, nodes, leader, folder):
        self.nodes = nodes
        self.leader = leader
        self.folder = folder

    def cpu_seconds(self):
        return sum(cpu_seconds(node.pids()) for node in self.nodes)

    def run(self, test, connections, requests, depth):
        if depth == 1:
            return wrk(self.leader().address("http")[1], test, connections,
                       OPTIONS.seconds, self.folder)
        return redis_benchmark(self.leader().address("tcp")[1], test, depth,
                               requests, connections)

    def paced_p99_ms(self, rate, connections):
        """Puts over HTTP by the generator that etcd has, at its rate."""
        host, port = self.leader().address("http")
        requests = max(connections, int(rate * OPTIONS.seconds))
        return h2load("http://%s:%d/%s" % (host, port, KEY.decode()),
                      b'{"value":"%s"}' % VALUE, connections, requests,
                      self.folder,
                      "--h1", "-H", ":method: PUT", "--rps",
                      "%g" % (rate / connections)).p99_ms


class Nginx:
    """A constant: what its clients alone let any server reach."""

    def __init__(self, folder):
        self.folder = folder
        self.peer = start_nginx(folder)

    def run(self, test, connections, requests, depth):
        return wrk(self.peer.port, test, connections, OPTIONS.seconds,
                   self.folder)

    def cpu_seconds(self):
        return cpu_seconds(self.peer.pids())


class Redis:
    """Alone, syncing: what its clients and a log cost without a cluster."""

    def __init__(self, folder):
        self.peer = start_redis(folder, "always")

    def run(self, test, connections, requests, depth):
        return redis_benchmark(self.peer.port, test, depth, requests,
                               connections)

    def cpu_seconds(self):
        return cpu_seconds(self.peer.pids())


class Row:
    """Rounds of one workload: for each side (rate, CPU in us a request).

    Each connection has `depth` requests under way.
    """

    def __init__(self, name, test, connections, depth=1):
        self.name = "%s, %d x %d" % (name, connections, depth)
        self.test = test
        self.connections = connections
        self.depth = depth
        self.sides = {}

    def measure(self, side, servers):
        # A short run says how many requests take so many seconds.
        least = 10 * self.connections * self.depth
        first = servers.run(self.test, self.connections, least, self.depth)
        requests = max(least, int(first.rate * OPTIONS.seconds))
        cpu = servers.cpu_seconds()
        load = servers.run(self.test, self.connections, requests, self.depth)
        cpu = servers.cpu_seconds() - cpu
        self.sides.setdefault(side, []).append(
            (load.rate, cpu / load.count * 1e6))
        return load

    def median(self, side, place):
        return statistics.median(each[place] for each in self.sides[side])

    def ratio(self, side):
        return self.median("cluster", 0) / self.median(side, 0)

    def report(self):
        for side, goal in GOALS.items():
            if side in self.sides:
                ratio = self.ratio(side)
                print("%-21s %9.0f %6.1f  %-8s %9.0f %6.1f %8.2f %6s %s" % (
                    self.name, self.median("cluster", 0),
                    self.median("cluster", 1), side, self.median(side, 0),
                    self.median(side, 1), ratio, goal or "-",
                    verdict(ratio >= goal) if goal else ""))


def verdict(holds):
    return "HOLDS" if holds else "MISSED"


def measure_puts(connections, depth, sides):
    """The row, and of each round etcd's rate and the p99 of both at it."""
    row, paced = Row("put", "set", connections, depth), []
    for _ in range(OPTIONS.rounds):
        loads = {name: row.measure(name, side)
                 for name, side in sides.items()}
        if depth == 1:
            rate = loads["etcd"].rate
            paced.append((rate, sides["cluster"].paced_p99_ms(
                rate, connections), loads["etcd"].p99_ms))
    print("measured", row.name, flush=True)
    return row, paced


def measure_reads(connections, depth, sides):
    row = Row("quorum read", "get", connections, depth)
    for _ in range(OPTIONS.rounds):
        for name, side in sides.items():
            row.measure(name, side)
    print("measured", row.name, flush=True)
    return row


def first_write_after_kill(cluster):
    """Seconds from the death of the leader's node to a write's answer."""
    leader = cluster.wait_for_leader()
    other = random.choice([n for n in cluster.nodes if n is not leader])
    client = RespClient(other.address("tcp"))
    client.call("SET", "before", "x")
    # All at once: no write may be answered by what is left of the node.
    pids = [leader.process.pid] + leader.pids()
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    begun = time.monotonic()
    while True:
        try:
            client.call("SET", "after", "x")
            break
        except RespError:
            pass
    seconds = time.monotonic() - begun
    client.close()
    leader.wait()
    leader.kill()
    leader.start()
    cluster.wait_until_equal()
    return seconds


def report_paced(row, paced):
    rate, ours, theirs = map(statistics.median, zip(*paced))
    ratio = ours / theirs
    print("%s, at etcd's highest rate, %.0f/s: p99 %.1f ms, etcd's %.1f ms, "
          "ratio %.2f, at most 1: %s" % (
              row.name, rate, ours, theirs, ratio, verdict(ratio <= 1)))


def report_failover(times):
    median, worst = statistics.median(times), max(times)
    print("from a leader's SIGKILL to the first acknowledged write, %d times: "
          "median %.2f s, below %d: %s; worst %.2f s, below %d: %s" % (
              len(times), median, FAILOVER_MEDIAN_S,
              verdict(median < FAILOVER_MEDIAN_S), worst, FAILOVER_WORST_S,
              verdict(worst < FAILOVER_WORST_S)))


def main():
    # What runs and what was made is then cleared away, too.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(143))
    with Cleanups() as cleanups:
        # All on the disk of the build, none in memory.
        folder = cleanups.enter_context(tempfile.TemporaryDirectory(
            prefix="bench-cluster-", dir=os.path.abspath(OPTIONS.build)))
        tempfile.tempdir = folder
        nodes = Cluster(cleanups, settings="").start()
        if OPTIONS.rounds > 0:
            run_rounds(cleanups, nodes, folder)
        if OPTIONS.kills > 0:
            report_failover([first_write_after_kill(nodes)
                             for _ in range(OPTIONS.kills)])


def run_rounds(cleanups, nodes, folder):
    node = Node(cleanups).start()
    cluster = Ours(nodes.nodes, nodes.wait_for_leader, folder)
    alone = Ours([node], lambda: node, folder)
    etcd, redis, nginx = Etcd(folder), Redis(folder), Nginx(folder)
    for side in (etcd, redis.peer, nginx.peer):
        cleanups.callback(side.end)
    etcd.run("set", 1, 1)

    def sides(depth, **more):
        peer = {"nginx": nginx} if depth == 1 else {"redis": redis}
        return {"cluster": cluster, **more, "etcd": etcd, **peer}

    puts = [measure_puts(connections, depth,
                         sides(depth, **{"one node": alone}))
            for connections, depth in PUTS]
    # Compactions of the puts would take the CPUs from the first reads.
    for each in (*nodes.nodes, node):
        each.settle()
    reads = [measure_reads(connections, depth, sides(depth))
             for connections, depth in READS]
    print("\n%-21s %9s %6s  %-8s %9s %6s %8s %6s" % (
        "a second; CPU in us", "cluster", "CPU", "beside", "", "CPU", "ratio",
        "goal"))
    for row in [row for row, _ in puts] + reads:
        row.report()
    for row, paced in puts:
        if paced:
            report_paced(row, paced)


if __name__ == "__main__":
    main()
