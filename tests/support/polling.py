"""Waiting for a condition that no event announces."""

import os
import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


def pause_polling(started: float) -> None:
    """Sleeps between two checks of a wait that began at this monotonic time.
    A check may start a program, so a long wait checks less often."""
    time.sleep(min(max(0.01, (time.monotonic() - started) / 4), 0.1))


def is_overdue(started: float, patience_s: float) -> bool:
    """A wait takes longer by the number of threads that share a processor."""
    load = os.getloadavg()[0] / len(os.sched_getaffinity(0))
    return time.monotonic() > started + patience_s * max(1, load)


def poll_until(condition: Callable[[], T], patience_s: float,
               explain: Callable[[], str] = lambda: "") -> T:
    """Returns the condition's first true value. The patience only ends a test
    that hangs. For the state of a node, Node.wait_for() also shows its log."""
    started = time.monotonic()
    while not (value := condition()):
        assert not is_overdue(started, patience_s), (
            "the condition did not become true\n" + explain())
        pause_polling(started)
    return value
