#!/usr/bin/python3
"""A full SCAN of a node, beside Redis or Valkey.

    tests/bench/bench_scan.py [BUILD [ROUNDS [PEER_PROGRAM [KEYS]]]]

Both servers get the same keys, in random order, with values of 100 bytes. The
client parses only the head of each reply, so the time is that of the server and
its round trips. CPU time and memory are those of all processes of a server.
"""

import os
import random
import re
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from bench_servers import ROUNDS, Node
from load import Peer, cpu_seconds, free_port

PEER = sys.argv[3] if len(sys.argv) > 3 else "redis-server"
KEYS = int(sys.argv[4]) if len(sys.argv) > 4 else 5000000
HEAD = re.compile(rb"\*2\r\n\$\d+\r\n(\d+)\r\n\*(\d+)\r\n")
KEY_FORM = b"key:%012d"
KEY_BYTES = len(b"$16\r\n" + KEY_FORM % 0 + b"\r\n")


def fill(port: int) -> None:
    numbers = list(range(KEYS))
    random.Random(1).shuffle(numbers)
    pair = b"$16\r\n" + KEY_FORM + b"\r\n$100\r\n" + b"v" * 100 + b"\r\n"
    with subprocess.Popen(["redis-cli", "-p", str(port), "--pipe"],
                          stdin=subprocess.PIPE,
                          stdout=subprocess.DEVNULL) as client:
        for first in range(0, KEYS, 100):
            part = numbers[first:first + 100]
            client.stdin.write(b"*%d\r\n$4\r\nMSET\r\n" % (2 * len(part) + 1) +
                               b"".join(pair % number for number in part))
    assert client.returncode == 0


def scan(port: int) -> list[int]:
    """Returns the number of keys in each page of a full iteration."""
    pages = []
    cursor = b"0"
    with socket.create_connection(("127.0.0.1", port)) as connection:
        replies = connection.makefile("rb", 1 << 20)
        while not pages or cursor != b"0":
            connection.sendall(b"SCAN %s COUNT 1000\r\n" % cursor)
            cursor, count = HEAD.fullmatch(
                b"".join(replies.readline() for _ in range(4))).groups()
            pages.append(int(count))
            replies.read(pages[-1] * KEY_BYTES)
    return pages


def memory_megabytes(server: Node | Peer) -> float:
    """Returns the anonymous and shared memory, without the page cache."""
    kibibytes = 0
    for pid in server.pids():
        with open("/proc/%d/smaps_rollup" % pid) as lines:
            kibibytes += sum(int(line.split()[1]) for line in lines
                             if line.startswith(("Pss_Anon", "Pss_Shmem")))
    return kibibytes * 1024 / 1e6


def measure(server: Node | Peer) -> tuple[float, float, int, float]:
    """Returns the seconds, the CPU seconds, the largest page and the memory."""
    cpu, begun = cpu_seconds(server.pids()), time.monotonic()
    pages = scan(server.port)
    seconds = time.monotonic() - begun
    assert sum(pages) == KEYS, sum(pages)
    return (seconds, cpu_seconds(server.pids()) - cpu, max(pages),
            memory_megabytes(server))


def main() -> None:
    folder = tempfile.mkdtemp(prefix="kvstore-bench-", dir=os.getcwd())
    servers = []
    try:
        servers.append(Node(folder, "scan"))
        port = free_port()
        servers.append(Peer([PEER, "--port", str(port), "--dir", folder,
                             "--save", "", "--bind", "127.0.0.1"], port))
        for server in servers:
            fill(server.port)
        rounds = [[measure(server) for server in servers]
                  for _ in range(ROUNDS)]
    finally:
        for server in servers:
            server.end()
        shutil.rmtree(folder)
    ours, theirs = ([statistics.median(column) for column in zip(*side)]
                    for side in zip(*rounds))
    print("%-8s %8s %8s %13s %6s" % (
        "", "seconds", "CPU", "largest page", "MB"))
    print("%-8s %8.2f %8.2f %13d %6.0f" % ("kvstore", *ours))
    print("%-8s %8.2f %8.2f %13d %6.0f" % ("peer", *theirs))
    print("%-8s %8.2f %8.2f" % ("ratio", ours[0] / theirs[0],
                                ours[1] / theirs[1]))


if __name__ == "__main__":
    main()
