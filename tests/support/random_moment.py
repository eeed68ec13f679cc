"""Varies the moment at which a test injects a fault."""

import contextlib
import os
import random
import threading
import time
from collections.abc import Iterator


def wait_for_random_moment(chance: random.Random, latest_s: float,
                           earliest_s: float = 0) -> float:
    """Returns the delay. The test must pass for any, however short or long."""
    delay_s = chance.uniform(earliest_s, latest_s)
    time.sleep(delay_s)
    return delay_s


@contextlib.contextmanager
def signal_at_random_moment(pid: int, number: int,
                            latest_s: float) -> Iterator[None]:
    """Sends the signal during the block, or after it if the block is faster."""
    seed = int(os.environ.get("TEST_SEED") or random.getrandbits(32))
    print("TEST_SEED=%d" % seed)
    timer = threading.Timer(
        random.Random(seed).uniform(latest_s / 4, latest_s), os.kill,
        (pid, number))
    timer.start()
    try:
        yield
    finally:
        timer.join()
