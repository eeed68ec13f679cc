"""The disk space of a node's tables."""

import contextlib
import os
import time

from support.nodes.kvctl import kvctl
from support.nodes.node import PATIENCE, Node

FLUSH_INTERVAL_S = 0.5


def table_bytes(node: Node) -> int:
    total = 0
    for entry in os.scandir(os.path.join(node.data, "shard-0", "tables")):
        with contextlib.suppress(FileNotFoundError):
            total += entry.stat().st_size
    return total


def flushed_bytes(node: Node) -> int:
    """The size of the tables, once they hold all writes."""
    result = kvctl(node, "flush")
    assert result.returncode == 0, result.stderr
    return table_bytes(node)


def wait_for_space(node: Node, bytes_max: int) -> None:
    """Flushes until the tables have shrunk to `bytes_max`."""
    deadline = time.monotonic() + 6 * PATIENCE
    while (size := flushed_bytes(node)) > bytes_max:
        assert time.monotonic() < deadline, \
            "the tables still have %d bytes" % size
        time.sleep(FLUSH_INTERVAL_S)
