"""The clocks of the kvctl processes of a test (jumping_clock.c)."""

import os
import tempfile
import threading
import unittest

from support.nodes.node import CLOCK, add_variables
from support.nodes.node_clock import MONOTONIC, WALL, write_offset


class ClientClock:
    """A process that has `variables` in its environment sees advance()."""

    def __init__(self, test: unittest.TestCase) -> None:
        fd, self.path = tempfile.mkstemp(prefix="kvstore-test-")
        os.close(fd)
        test.addCleanup(os.remove, self.path)
        self.lock = threading.Lock()
        self.ahead_s = 0
        self.advance(0)
        self.variables = add_variables(
            {name: os.environ[name] for name in ("LD_PRELOAD", "ASAN_OPTIONS")
             if name in os.environ},
            {"LD_PRELOAD": CLOCK, "JUMPING_CLOCK": self.path})

    def advance(self, seconds: int) -> None:
        """Advances the monotonic clock and the wall clock."""
        with self.lock:
            self.ahead_s += seconds
            for position in WALL, MONOTONIC:
                write_offset(self.path, position, self.ahead_s)
