"""Samples the memory that a container cannot reclaim from a node: the anonymous
memory of its processes, and its runtime directory."""

import contextlib
import os
import threading
import unittest
from typing import Iterator

from support.nodes.node import Node

MIB = 1 << 20
PAGE_BYTES = os.sysconf("SC_PAGE_SIZE")


def anonymous_bytes(statm: int) -> int:
    """RssAnon, from an open /proc/PID/statm, which is cheaper than status."""
    try:
        _, resident, shared, *_ = os.pread(statm, 256, 0).split()
    except ProcessLookupError:
        return 0
    return PAGE_BYTES * (int(resident) - int(shared))


def allocated_bytes(directory: str) -> int:
    total = 0
    with contextlib.suppress(FileNotFoundError):
        for entry in os.scandir(directory):
            try:
                if entry.is_dir(follow_symlinks=False):
                    total += allocated_bytes(entry.path)
                # A link leads to a memtable on the disk.
                elif entry.is_file(follow_symlinks=False):
                    total += 512 * entry.stat().st_blocks
            except FileNotFoundError:
                continue
    return total


class Sampler(threading.Thread):
    def __init__(self, node: Node) -> None:
        super().__init__()
        status = node.ask("status")
        self.runtime = status["runtime_dir"]
        self.pids = {worker["name"]: worker["pid"]
                     for worker in status["workers"]}
        self.pids.update(server=node.process.pid, log=node.relay())
        self.peak = {}
        self.done = threading.Event()

    def run(self) -> None:
        with contextlib.ExitStack() as stack:
            files = {}
            for name, pid in self.pids.items():
                with contextlib.suppress(OSError, TypeError):
                    files[name] = stack.enter_context(
                        open("/proc/%d/statm" % pid, "rb")).fileno()
            while not self.peak or not self.done.wait(0.01):
                sample = {name: anonymous_bytes(fd)
                          for name, fd in files.items()}
                sample["runtime"] = allocated_bytes(self.runtime)
                if sum(sample.values()) > sum(self.peak.values()):
                    self.peak = sample

    def __str__(self) -> str:
        return "%d MiB (%s)" % (sum(self.peak.values()) // MIB, ", ".join(
            "%s %d" % (name, size // MIB)
            for name, size in self.peak.items() if size > 4 * MIB))


@contextlib.contextmanager
def within_limit(test: unittest.TestCase, node: Node, limit: int,
                 label: str = "") -> Iterator[Sampler]:
    """Prints the peak, and asserts that it is below `limit` and that no worker
    was replaced."""
    pids = node.pids()
    sampler = Sampler(node)
    sampler.start()
    try:
        yield sampler
    finally:
        sampler.done.set()
        sampler.join()
        print(label or test.id().split(".", 1)[1], sampler, flush=True)
    test.assertLess(sum(sampler.peak.values()), limit, str(sampler))
    test.assertEqual(node.pids(), pids)
