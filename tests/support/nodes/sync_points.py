"""Holds the processes of a node at the named points of the programs
(common/base/sync_point.h), or has them skip a step."""

import contextlib
import ctypes
import functools
import glob
import mmap
import os
import re
import unittest
from collections.abc import Iterator

from support.nodes.node import BUILD, Node, add_variables, alive

LIBRARY = os.path.join(BUILD, "tests/support/nodes/sync_points.so")
ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
SOURCES = ("common", "frontend", "kvctl", "replicator", "storaged",
           "supervisor", "workers")
POINT = re.compile(rb'sync_point(?:_skips)?\(\s*"([^"]+)"')

# As in sync_points.c.
RULES_MAX = 64
NONE, HOLD, SKIP = range(3)


@functools.cache
def point_names() -> list[str]:
    names = set()
    for folder in SOURCES:
        for path in glob.glob(folder + "/**/*.[ch]", root_dir=ROOT,
                              recursive=True):
            with open(os.path.join(ROOT, path), "rb") as file:
                names.update(POINT.findall(file.read()))
    return sorted(name.decode() for name in names)


class Rule(ctypes.Structure):
    _fields_ = [("name", ctypes.c_char * 32), ("pid", ctypes.c_int32),
                ("action", ctypes.c_uint32), ("arrival_count", ctypes.c_uint32),
                ("release_count", ctypes.c_uint32)]


class HeldPoint:
    def __init__(self, node: Node, rule: Rule) -> None:
        self.node = node
        self.rule = rule

    def is_reached(self) -> bool:
        return self.rule.arrival_count > self.rule.release_count

    def wait(self) -> None:
        """Returns when the process is held at the point."""
        self.node.wait_for(
            lambda: self.is_reached() or not alive(self.rule.pid))
        assert self.is_reached(), "the process exited before %s:\n%s" % (
            self.rule.name.decode(), self.node.log())

    def release(self) -> None:
        """Lets the process continue until it reaches the point again."""
        self.rule.release_count += 1

    def step(self) -> None:
        """Releases the process, and returns when it is held there again."""
        self.release()
        self.wait()


class SyncPoints:
    """Create it before the node starts."""

    def __init__(self, node: Node) -> None:
        assert os.path.exists(LIBRARY), "run make node-programs first"
        assert node.process is None or node.process.poll() is not None, (
            "create SyncPoints before the node starts")
        self.names = point_names()
        path = os.path.join(node.folder, "sync-points")
        table = Rule * RULES_MAX
        with open(path, "w+b") as file:
            file.truncate(ctypes.sizeof(table))
            self.unused = list(table.from_buffer(mmap.mmap(file.fileno(), 0)))
        self.node = node
        node.variables = add_variables(
            node.variables, {"LD_PRELOAD": LIBRARY, "SYNC_POINTS": path})

    @contextlib.contextmanager
    def _rule(self, name: str, pid: int, action: int) -> Iterator[Rule]:
        assert name in self.names, "the points are " + ", ".join(self.names)
        rule = self.unused.pop()
        rule.name = name.encode()
        rule.pid = pid
        rule.action = action
        try:
            yield rule
        finally:
            rule.action = NONE

    @contextlib.contextmanager
    def held(self, name: str, pid: int) -> Iterator[HeldPoint]:
        """If the process reaches the point, it stays until the block ends."""
        with self._rule(name, pid, HOLD) as rule:
            yield HeldPoint(self.node, rule)

    @contextlib.contextmanager
    def skipped(self, name: str) -> Iterator[None]:
        """Within the block, all processes skip what the point guards."""
        with self._rule(name, 0, SKIP) as rule:
            yield
        self.unused.insert(0, rule)


def compress_all_levels(test: unittest.TestCase, node: Node) -> Node:
    """Otherwise storage.compression applies only beyond 512 MiB of tables. Call
    it before the node starts."""
    test.enterContext(SyncPoints(node).skipped("uncompressed_levels"))
    return node
