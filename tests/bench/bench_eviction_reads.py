#!/usr/bin/python3
"""Counts the frontend's instructions for one GET, in a database without a limit
and in one that evicts. Needs valgrind.

Each figure is the difference between two runs with different numbers of GETs,
so it excludes the start. It includes the evictor's thread.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from support.nodes.node import PROGRAMS, Node

KEYS = 1000
WRAPPER = """#!/bin/sh
exec valgrind --quiet --tool=callgrind --vgdb=no \\
    --callgrind-out-file="%s/callgrind.%%p" "%s/frontend" "$@"
"""


def run_load(node: Node, command: str, count: int) -> None:
    subprocess.run(
        ["redis-benchmark", "-p", str(node.address("tcp")[1]), "-t", command,
         "-r", str(KEYS), "-n", str(count), "-P", "16", "-d", "100"],
        check=True, capture_output=True)


def count_instructions(programs: str, flags: list, requests: int) -> int:
    case = unittest.TestCase()
    try:
        node = Node(case, "tcp: {workers: 1}", flags)
        node.programs = shutil.copytree(programs, node.folder + "/bin")
        with open(node.programs + "/frontend", "w") as file:
            file.write(WRAPPER % (node.folder, os.path.abspath(programs)))
        node.start()
        pid = node.worker("tcp-0")["pid"]
        run_load(node, "set", 20 * KEYS)
        run_load(node, "get", requests)
        node.end()
        with open("%s/callgrind.%d" % (node.folder, pid)) as file:
            return int(re.findall(r"^totals: (\d+)", file.read(), re.M)[0])
    finally:
        case.doCleanups()


def measure(programs: str, flags: list, requests: int) -> float:
    few, many = (count_instructions(programs, flags, count)
                 for count in (KEYS, KEYS + requests))
    return (many - few) / requests


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--requests", type=int, default=400000)
    parser.add_argument("--baseline", metavar="DIRECTORY",
                        help="the programs of another build to compare with")
    options = parser.parse_args()
    rows = [("baseline", options.baseline, [])] if options.baseline else []
    rows += [("no limit", PROGRAMS, []),
             ("evicting", PROGRAMS,
              ["-maxmemory", "1GB", "-maxmemory-policy", "allkeys-lru"])]
    counts = {name: measure(programs, flags, options.requests)
              for name, programs, flags in rows}
    print("| database | instructions for a GET | ratio |\n|---|---|---|")
    for name, count in counts.items():
        print("| %s | %.0f | %.3f |" % (
            name, count, count / counts[rows[0][0]]))


if __name__ == "__main__":
    main()
