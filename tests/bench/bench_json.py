#!/usr/bin/python3
"""The CPU time of JSON commands on documents of 24 KB, over all processes of a
node, as a ratio to SET or GET of the same text. Kvrocks, which syncs each write
too, is measured if NEWER_SERVERS has it.
"""

import argparse
import json
import os
import random
import statistics
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from matrix.costs import await_sleep, cpu_seconds
from peers.servers import CORES, Kvrocks, Setup
from support.clients.resp_client import RespClient
from support.nodes.node import Node

KEYS = 1000
DOCUMENT_BYTES = 24000
STRING, DOCUMENT = "string:__rand_int__", "document:__rand_int__"
Rows = dict[str, tuple[str, tuple[str, ...]]]


def conversation() -> str:
    """Returns chat messages, with the blanks and escapes that Python writes."""
    rng = random.Random(1)
    words = ["".join(rng.choices("abcdefghijklmnop", k=rng.randint(2, 9)))
             for _ in range(200)] + ["café", '"quoted"', "\n"]
    messages: list[dict] = []
    while len(json.dumps(messages)) < DOCUMENT_BYTES:
        messages.append({"id": len(messages), "role": "user",
                         "content": " ".join(rng.choices(words, k=50)),
                         "usage": {"tokens": 50, "cached": False}})
    return json.dumps({"messages": messages, "step": 0})


def make_rows(text: str) -> Rows:
    """Returns the reference and the command of each row."""
    return {
        "SET": ("SET", ("SET", STRING, text)),
        "JSON.SET of the root": ("SET", ("JSON.SET", DOCUMENT, "$", text)),
        "JSON.NUMINCRBY of the last member":
            ("SET", ("JSON.NUMINCRBY", DOCUMENT, "$.step", "1")),
        "GET": ("GET", ("GET", STRING)),
        "JSON.GET of the root": ("GET", ("JSON.GET", DOCUMENT, "$")),
        "JSON.GET of the last member":
            ("GET", ("JSON.GET", DOCUMENT, "$.step"))}


def fill(address: tuple, text: str) -> None:
    """Mixes both kinds of keys, so that their reads go to the same tables."""
    client = RespClient(address)
    list(client.pipeline(command for key in range(KEYS) for command in (
        ("SET", f"string:{key:012}", text),
        ("JSON.SET", f"document:{key:012}", "$", text))))
    client.close()


def measure(address: tuple, pids: list[int], command: tuple[str, ...],
            requests: int) -> float:
    """Returns the microseconds of one request."""
    await_sleep(pids)
    before = sum(map(cpu_seconds, pids))
    subprocess.run(["redis-benchmark", "-p", str(address[1]), "-c", "50", "-r",
                    str(KEYS), "-n", str(requests), *command],
                   capture_output=True, check=True)
    await_sleep(pids)
    return (sum(map(cpu_seconds, pids)) - before) / requests * 1e6


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=10000)
    options = parser.parse_args()
    text = conversation()
    rows = make_rows(text)
    case = unittest.TestCase()
    costs: dict[tuple[str, str], list[float]] = {}
    try:
        node = Node(case).start()
        servers = {"kvstore": (node.address("tcp"), node.pids())}
        kvrocks = Kvrocks(Setup(CORES, CORES, None, False),
                          case.enterContext(tempfile.TemporaryDirectory()),
                          "kvrocks")
        if os.path.exists(kvrocks.program):
            case.enterContext(kvrocks.start())
            servers["Kvrocks"] = ("127.0.0.1", kvrocks.port), kvrocks.pids()
        for _ in range(options.rounds):
            for server, (address, pids) in servers.items():
                for row, (reference, command) in rows.items():
                    if row == reference:
                        fill(address, text)
                    costs.setdefault((server, row), []).append(
                        measure(address, pids, command, options.requests))
    finally:
        case.doCleanups()
    medians = {key: statistics.median(found) for key, found in costs.items()}
    print("| CPU in us |", " | ".join(servers), "| ratio to SET or GET |")
    print("|---" * (len(servers) + 2) + "|")
    for row, (reference, _) in rows.items():
        ratio = medians["kvstore", row] / medians["kvstore", reference]
        print("|", row, *(f"| {medians[name, row]:.1f}" for name in servers),
              f"| {ratio:.2f} |")


if __name__ == "__main__":
    main()
