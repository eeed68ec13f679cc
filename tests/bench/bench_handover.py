#!/usr/bin/python3
"""The longest pause of a client while its worker hands over many connections.

    bench_handover.py BUILD [--connections N] [--rounds N]

One more connection sends PING in a loop. Afterwards, each connection must still
have its name.
"""

import argparse
import contextlib
import os
import resource
import statistics
import sys
import threading
import time
import types
from collections.abc import Callable


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="The pause of a handover.")
    parser.add_argument("build", nargs="?", default="build/release")
    parser.add_argument("--connections", type=int, default=10000)
    parser.add_argument("--rounds", type=int, default=9)
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from support.clients.resp_client import RespClient
from support.nodes import handover
from support.nodes.node import Node


def longest_pause_ms(client: RespClient, event: Callable[[], None]) -> float:
    thread = threading.Thread(target=event)
    longest = 0.0
    thread.start()
    while thread.is_alive():
        start = time.monotonic()
        client.call("PING")
        longest = max(longest, time.monotonic() - start)
    return longest * 1000


def measure(node: Node, stack: contextlib.ExitStack) -> None:
    address = node.address("tcp")
    clients = [stack.enter_context(contextlib.closing(RespClient(address)))
               for _ in range(OPTIONS.connections + 1)]
    for number, client in enumerate(clients):
        client.call("CLIENT", "SETNAME", number)
    events = {"restart": lambda: handover.restart(node, "tcp-0"),
              "upgrade": lambda: handover.upgrade(node)}
    print("| longest pause with %d connections, ms | median | maximum |\n"
          "|---|---|---|" % OPTIONS.connections)
    for name, event in events.items():
        pid = node.worker("tcp-0")["pid"]
        pauses = [longest_pause_ms(clients[-1], event)
                  for _ in range(OPTIONS.rounds)]
        assert node.worker("tcp-0")["pid"] != pid
        print("| %s | %.0f | %.0f |" % (
            name, statistics.median(pauses), max(pauses)))
    for number, client in enumerate(clients):
        assert client.call("CLIENT", "GETNAME") == b"%d" % number


def main() -> None:
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with contextlib.ExitStack() as stack:
        node = handover.make_upgradable(Node(
            types.SimpleNamespace(addCleanup=stack.callback),
            "tcp: {workers: 1}\nlimits: {connections: %d}\n" %
            (OPTIONS.connections + 100)))
        measure(node.start(), stack)


if __name__ == "__main__":
    main()
