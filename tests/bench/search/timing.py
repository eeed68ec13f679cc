"""The CPU time that the indexer, or a library, takes for queries."""

import statistics
import time
from collections.abc import Callable, Iterable
from typing import Any

from search.data_sets import Command
from support.clients.resp_client import RespClient, RespError

# Runs each query once, and returns their median seconds and their answers.
Pass = Callable[[], tuple[float, list]]


def make_pass(call: Callable[[Any], Any], queries: Iterable,
              clock: Callable[[], float] = time.thread_time) -> Pass:
    def run() -> tuple[float, list]:
        seconds, answers = [], []
        for query in queries:
            before = clock()
            answers.append(call(query))
            seconds.append(clock() - before)
        return statistics.median(seconds), answers

    return run


def time_call(call: Callable[[], Any]) -> float:
    before = time.thread_time()
    call()
    return time.thread_time() - before


def call_when_loaded(client: RespClient, query: Command) -> Any:
    while True:
        try:
            return client.call(*query)
        except RespError as error:
            if not str(error).startswith("LOADING"):
                raise
            time.sleep(0.01)
