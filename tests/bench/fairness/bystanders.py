"""Clients in processes of their own, which time one small request each."""

import contextlib
import multiprocessing
import time
from collections.abc import Callable
from multiprocessing.connection import Connection

from support.clients.resp_client import RespClient

REQUESTS = {
    "GET": ("GET", "bystander"),
    "SET": ("SET", "bystander", "value"),
    "script": ("EVAL", "return redis.call('INCR', KEYS[1])", 1, "calls"),
}
PAUSE_S = 0.002


def repeat(port: int, request: tuple, parent: Connection) -> None:
    client = RespClient(("127.0.0.1", port))
    parent.send(client.call(*request))
    longest = 0.0
    while not parent.poll(PAUSE_S):
        begun = time.monotonic()
        client.call(*request)
        longest = max(longest, time.monotonic() - begun)
    parent.send(1000 * longest)


def longest_waits(port: int, work: Callable[[], None]) -> list[float]:
    """Returns the milliseconds for each of REQUESTS, while `work` runs."""
    pipes = []
    with contextlib.ExitStack() as stack:
        for request in REQUESTS.values():
            ours, theirs = multiprocessing.Pipe()
            process = multiprocessing.Process(target=repeat,
                                              args=(port, request, theirs))
            process.start()
            stack.callback(process.kill)
            theirs.close()
            pipes.append(ours)
        for pipe in pipes:
            pipe.recv()
        work()
        for pipe in pipes:
            pipe.send(None)
        return [pipe.recv() for pipe in pipes]
