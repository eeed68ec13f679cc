#!/usr/bin/python3
"""Many rounds (torn_round.py), one after the other or some at a time.

    RUNS=50 SECONDS=60 SEED=1 JOBS=1 torture_cluster.py

Rounds have three and five nodes in turns, in namespaces with small disks and
on loopback through a hub in turns, and the seeds SEED, SEED + 1 and so on.
Prints a line for each, and counts them at the end; the exit code is 0 only if
all were good. What there is of a failed one stays in build/.../torn.
"""

import collections
import concurrent.futures
import os
import random
import re
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
BUILD = os.path.abspath(os.environ.get("KVSTORE_BUILD", "build/release"))
KEEP = os.path.join(BUILD, "torn")

Row = collections.namedtuple("Row", "seed kind verdict done unknown took")


def number(name, default):
    return int(os.environ.get(name) or default)


def play(seed, turn, seconds):
    """One round in a process of its own."""
    nodes, is_on_loopback = 3 + 2 * (turn % 2), turn // 2 % 2 == 1
    begin = time.monotonic()
    command = [sys.executable, os.path.join(HERE, "torn_round.py"),
               "--seed", str(seed), "--nodes", str(nodes),
               "--seconds", str(seconds), "--keep", KEEP]
    if not is_on_loopback:
        command.append("--namespaces")
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True,
                            stderr=subprocess.STDOUT)
    output, verdict = result.stdout, "BAD" if result.returncode else "good"
    if verdict != "good":
        os.makedirs(KEEP, exist_ok=True)
        with open(os.path.join(KEEP, "%d.log" % seed), "w") as file:
            file.write(output)
    counts = dict(re.findall(r"(\w+)=(\d+)", output))
    return Row(seed, "%d nodes, %s" % (nodes, "loopback" if is_on_loopback
                                       else "namespaces"),
               verdict, int(counts.get("done", 0)),
               int(counts.get("unknown", 0)), time.monotonic() - begin)


def main():
    runs, seconds = number("RUNS", 50), number("SECONDS", 60)
    first = number("SEED", random.getrandbits(31))
    if os.getuid() != 0:
        sys.exit("torture_cluster.py: namespaces need root")
    print("%10s  %-21s %-7s %9s %9s %6s" % (
        "seed", "cluster", "verdict", "done", "unknown", "s"), flush=True)
    rows = []
    with concurrent.futures.ThreadPoolExecutor(number("JOBS", 1)) as pool:
        rounds = [pool.submit(play, first + i, i, seconds)
                  for i in range(runs)]
        for played in concurrent.futures.as_completed(rounds):
            rows.append(played.result())
            print("%10d  %-21s %-7s %9d %9d %6.0f" % rows[-1], flush=True)
    bad = sorted(row.seed for row in rows if row.verdict != "good")
    print("%d rounds, %d operations done, %d without an answer: %d good, "
          "%d bad%s" % (len(rows), sum(row.done for row in rows),
                        sum(row.unknown for row in rows),
                        len(rows) - len(bad), len(bad),
                        "".join(" %d" % seed for seed in bad)))
    print("count: %d operations" % sum(row.done for row in rows))
    if bad:
        print("see %s; again: SEED=%d RUNS=1 (and the same kind of cluster: "
              "torn_round.py)" % (KEEP, bad[0]))
    sys.exit(1 if bad or not rows else 0)


if __name__ == "__main__":
    main()
