"""A client that keeps writing while a test acts on the same key."""

import threading
import unittest
from typing import Callable

from support.clients.resp_client import RespClient


class Producer:
    """Sends command(0), command(1)... in pipelines of `depth`, until stop()."""

    def __init__(self, test: unittest.TestCase, address: tuple[str, int],
                 command: Callable[[int], tuple], depth: int = 1,
                 pause: float = 0) -> None:
        self.count = 0
        self.errors: list[Exception] = []
        self.stopping = threading.Event()
        self.progress = threading.Condition()
        self.client = RespClient(address)
        self.thread = threading.Thread(
            target=self.produce, args=(command, depth, pause))
        self.thread.start()
        test.addCleanup(self.stop)
        self.wait_for_write()

    def produce(self, command: Callable[[int], tuple], depth: int,
                pause: float) -> None:
        while not self.stopping.wait(pause):
            replies = list(self.client.pipeline(
                command(self.count + i) for i in range(depth)))
            self.errors += [r for r in replies if isinstance(r, Exception)]
            with self.progress:
                self.count += depth
                self.progress.notify_all()

    def wait_for_write(self) -> None:
        """Returns after a write that was sent after this call."""
        with self.progress:
            for _ in range(2):
                assert self.progress.wait(60), "the producer is stuck"

    def stop(self) -> int:
        """Returns the number of commands that were sent."""
        self.stopping.set()
        self.thread.join()
        self.client.close()
        assert not self.errors, self.errors[0]
        return self.count
