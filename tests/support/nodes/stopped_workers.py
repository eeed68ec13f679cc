"""Stops workers with SIGSTOP for the duration of a block."""

import contextlib
import os
import signal
from collections.abc import Iterator

from support.nodes.node import Node, state_of


@contextlib.contextmanager
def stopped(node: Node, *names: str) -> Iterator[None]:
    pids = [node.worker(name)["pid"] for name in names]
    with contextlib.ExitStack() as stack:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
            stack.callback(os.kill, pid, signal.SIGCONT)
        node.wait_for(lambda: all(state_of(pid) == "T" for pid in pids))
        yield
