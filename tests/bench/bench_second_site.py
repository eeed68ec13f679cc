#!/usr/bin/python3
"""What a non-voter that is 80 ms away, throttled or stopped costs three voters:
their rate of SET, and the leader's memory and log.

    bench_second_site.py BUILD [--rounds N] [--seconds N]

The voters and the client have one half of the processors. The non-voter and the
link have the other, and its data is in memory, as if on a machine of its own.
Each run has a new cluster. Needs root.
"""

import argparse
import math
import os
import signal
import statistics
import sys


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="The cost of a non-voter.")
    parser.add_argument("build", nargs="?", default="build/release")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=8)
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from load import Cleanups
from peers.client import UNLIMITED, run_commands
from support.nodes.kvctl import kvctl_text
from support.nodes.memory_sampler import MIB, Sampler, allocated_bytes
from support.nodes.node import SHM, Node
from support.nodes.two_sites import TwoSites

CPUS = sorted(os.sched_getaffinity(0))
NEAR_CPUS, FAR_CPUS = CPUS[:len(CPUS) // 2], CPUS[len(CPUS) // 2:]
CASES = "absent", "80 ms away", "throttled to 1 MB/s", "stopped"


def add_non_voter(sites: TwoSites, leader: Node, case: str) -> None:
    copy, = sites.west
    copy.data = os.path.join(Node(sites.test, parent=SHM).folder, "data")
    sites.list_peers([copy], sites.east)
    os.sched_setaffinity(0, FAR_CPUS)
    sites.start_nodes(copy)
    os.sched_setaffinity(0, NEAR_CPUS)
    kvctl_text(leader, "cluster", "add", "west1")
    sites.wait_for_members(sites.east, sites.west)
    sites.network.limit_link(1e6 if case.startswith("throttled") else math.inf)
    if case == "stopped":
        os.kill(copy.worker("replicator-0")["pid"], signal.SIGSTOP)


def measure(case: str) -> tuple[float, float, float, float]:
    """Returns the rate, the leader's memory and log (MiB), and the lag (s)."""
    with Cleanups() as cleanups:
        os.sched_setaffinity(0, FAR_CPUS)
        sites = TwoSites(cleanups, 3, 1)
        os.sched_setaffinity(0, NEAR_CPUS)
        sites.list_peers(sites.east, sites.east)
        sites.start_nodes(*sites.east)
        leader = sites.wait_for_leader()
        if case != "absent":
            add_non_voter(sites, leader, case)
        sampler = Sampler(leader)
        sampler.start()
        os.sched_setaffinity(sampler.native_id, FAR_CPUS)
        with sites.on_host(leader):
            totals = run_commands(
                OPTIONS.build, leader.address("tcp")[1],
                "SET {key} " + "v" * 100, UNLIMITED, seconds=OPTIONS.seconds)
        sampler.done.set()
        sampler.join()
        return (totals.rate, sum(sampler.peak.values()) / MIB,
                allocated_bytes(leader.data + "/log") / MIB,
                sites.status(leader)["members"][-1]["lag_ms"] / 1000)


def main() -> None:
    rounds = [[measure(case) for case in CASES] for _ in range(OPTIONS.rounds)]
    medians = [list(map(statistics.median, zip(*runs)))
               for runs in zip(*rounds)]
    print("non-voter               SET/s  ratio  memory MiB  log MiB  lag s")
    for case, (rate, *rest) in zip(CASES, medians):
        print("%-20s %8.0f %6.2f %11.0f %8.0f %6.1f" % (
            case, rate, rate / medians[0][0], *rest))


if __name__ == "__main__":
    main()
