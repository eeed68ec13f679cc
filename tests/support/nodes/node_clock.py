"""The clocks of one node, which a test moves (jumping_clock.c)."""

import contextlib
import os
import signal
import struct
import subprocess
import threading
from collections.abc import Iterator
from typing import TYPE_CHECKING

from support.nodes.timeouts import IS_REAL_TIME, SECONDS, SILENCES

if TYPE_CHECKING:
    from support.nodes.node import Node

OFFSET = struct.Struct("=q")
# The members of struct offsets.
WALL, MONOTONIC, WAIT_COUNTS = (i * OFFSET.size for i in range(3))
BOTH_OFFSETS = struct.Struct("=2q")
CLOCK_BYTES = WAIT_COUNTS + len(SILENCES) * OFFSET.size
FIRST_PAUSE_S = 0.05
STOP_S = SECONDS["supervisor.stop_timeout"]
STOP_STEP_S = STOP_S // 20

offset_lock = threading.Lock()


def write_offset(path: str, position: int, seconds: int) -> None:
    fd = os.open(path, os.O_WRONLY | os.O_CREAT, 0o644)
    os.ftruncate(fd, CLOCK_BYTES)
    os.pwrite(fd, OFFSET.pack(seconds), position)
    os.close(fd)


def set_wall_offset(path: str, seconds: int) -> None:
    write_offset(path, WALL, seconds)
    # The clock's library stretches the timeouts for which no test waits.
    for number in range(len(SILENCES)) if IS_REAL_TIME else ():
        write_offset(path, WAIT_COUNTS + number * OFFSET.size, 1)


def add_to_offset(path: str, position: int, amount: int) -> None:
    with offset_lock, open(path, "rb") as file:
        value, = OFFSET.unpack_from(file.read(), position)
        write_offset(path, position, value + amount)


def wake(node: "Node") -> None:
    for pid in node.processes():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGURG)


def advance(node: "Node", seconds: int) -> None:
    """Advances the monotonic clock, so that the timers which are then due fire.
    The wall clock, and with it the deadlines of keys, is not affected."""
    assert not IS_REAL_TIME, "the clock cannot be advanced in real time"
    assert os.path.exists(node.clock), "run make node-programs first"
    add_to_offset(node.clock, MONOTONIC, seconds)
    wake(node)


def pass_time(seconds: int, *nodes: "Node") -> None:
    """Advances both clocks in one write, as if the machine had been suspended.
    The nodes must share one clock file."""
    path, = {node.clock for node in nodes}
    with offset_lock, open(path, "r+b", buffering=0) as file:
        wall, monotonic = BOTH_OFFSETS.unpack_from(file.read())
        os.pwrite(file.fileno(),
                  BOTH_OFFSETS.pack(wall + seconds, monotonic + seconds), WALL)
    for node in nodes:
        wake(node)


def serves_clients(pid: int) -> bool:
    try:
        with open("/proc/%d/cmdline" % pid, "rb") as file:
            program = file.read().split(b"\0")[0]
    except OSError:
        return False
    return program.endswith((b"frontend", b"exporter"))


def outlast_clients(node: "Node") -> None:
    """Advances the clock of a stopping node while a port is still open.

    A stop spares a connection that the test has left silent, in a transaction
    or unread, for up to 3/4 of the stop's timeout. The other workers stop
    afterwards, and their time does not advance."""
    for _ in range(STOP_S * 3 // 4 // STOP_STEP_S + 1):
        with contextlib.suppress(subprocess.TimeoutExpired):
            node.process.wait(1)
        if node.process.returncode is not None or not any(
                map(serves_clients, node.processes())):
            return
        advance(node, STOP_STEP_S)


@contextlib.contextmanager
def expiring(timeout: str, *nodes: "Node") -> Iterator[None]:
    """Makes a timeout of timeouts.py fire for whatever the block waits for:

        with expiring("limits.park_timeout", node):
            error = reply(client, "SET", "key", "value")

    The test cannot see when the node starts its timer, so the clock advances
    again, at growing intervals, until the block ends. The block must therefore
    contain nothing that has to succeed in time. In real time it only waits."""
    assert timeout in SECONDS, "the timeouts are " + ", ".join(SECONDS)
    assert nodes, "name the node whose timeout is to fire"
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


@contextlib.contextmanager
def detecting_silence(kind: str, *nodes: "Node") -> Iterator[None]:
    """Within the block, the nodes take a silent "worker", "member" or "shard"
    for failed after the product's own timeouts. A silent leader is replaced:

        with detecting_silence("member", *cluster.nodes):
            cluster.wait_for_leader(other_than=paused)

    A wait that began before the block may keep its stretched timeout."""
    position = WAIT_COUNTS + SILENCES.index(kind) * OFFSET.size
    paths = [] if IS_REAL_TIME else [node.clock for node in nodes]
    for path in paths:
        add_to_offset(path, position, 1)
    try:
        yield
    finally:
        for path in paths:
            add_to_offset(path, position, -1)
