"""The clocks of one node, which a test moves (jumping_clock.c)."""

import contextlib
import os
import signal
import struct
import threading
from collections.abc import Iterator
from typing import TYPE_CHECKING

from support.nodes.timeouts import IS_REAL_TIME, SECONDS

if TYPE_CHECKING:
    from support.nodes.node import Node

OFFSET = struct.Struct("=q")
WALL, MONOTONIC = 0, OFFSET.size
FIRST_PAUSE_S = 0.05


def write_offset(path: str, position: int, seconds: int) -> None:
    fd = os.open(path, os.O_WRONLY | os.O_CREAT, 0o644)
    os.ftruncate(fd, 2 * OFFSET.size)
    os.pwrite(fd, OFFSET.pack(seconds), position)
    os.close(fd)


def advance(node: "Node", seconds: int) -> None:
    """Advances the monotonic clock, so that the timers which are then due fire.
    The wall clock, and with it the deadlines of keys, is not affected."""
    assert not IS_REAL_TIME, "the clock cannot be advanced in real time"
    assert os.path.exists(node.clock), "run make node-programs first"
    with open(node.clock, "rb") as file:
        ahead_s, = OFFSET.unpack_from(file.read(), MONOTONIC)
    write_offset(node.clock, MONOTONIC, ahead_s + seconds)
    for pid in node.processes():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGURG)


@contextlib.contextmanager
def expiring(timeout: str, *nodes: "Node") -> Iterator[None]:
    """Makes a timeout of timeouts.py fire for whatever the block waits for:

        with expiring("limits.park_timeout", node):
            error = reply(client, "SET", "key", "value")

    The test cannot see when the node starts its timer, so the clock advances
    again, at growing intervals, until the block ends. The block must therefore
    contain nothing that has to succeed in time. In real time it only waits."""
    has_ended = threading.Event()

    def keep_advancing() -> None:
        pause_s = FIRST_PAUSE_S
        while not has_ended.wait(pause_s) and not IS_REAL_TIME:
            for node in nodes:
                advance(node, SECONDS[timeout])
            pause_s *= 2

    thread = threading.Thread(target=keep_advancing)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()
