"""The CPU time that servers take for queries."""

import statistics
import time
from collections.abc import Iterable
from typing import Any

from matrix.costs import await_sleep, cpu_seconds
from search.data_sets import Command
from support.clients.resp_client import RespClient, RespError


def cpu_of(pids: list[int]) -> float:
    return sum(map(cpu_seconds, pids))


def time_queries(client: RespClient, pids: list[int],
                 queries: Iterable[Command]) -> tuple[float, list]:
    """Returns the median seconds, and the replies."""
    seconds, replies = [], []
    for query in queries:
        before = cpu_of(pids)
        replies.append(client.call(*query))
        await_sleep(pids)
        seconds.append(cpu_of(pids) - before)
    return statistics.median(seconds), replies


def call_when_loaded(client: RespClient, query: Command) -> Any:
    while True:
        try:
            return client.call(*query)
        except RespError as error:
            if not str(error).startswith("LOADING"):
                raise
            time.sleep(0.01)
