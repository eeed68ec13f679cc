"""Varies the moment at which a test injects a fault."""

import random
import time


def wait_for_random_moment(chance: random.Random, latest_s: float,
                           earliest_s: float = 0) -> float:
    """Returns the delay. The test must pass for any, however short or long."""
    delay_s = chance.uniform(earliest_s, latest_s)
    time.sleep(delay_s)
    return delay_s
