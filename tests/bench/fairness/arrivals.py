"""Sends requests at random times, whether or not earlier ones have replies."""

import collections
import contextlib
import gc
import random
import select
import time
from typing import NamedTuple

from peers.rows import VALUE, InvalidRun
from support.clients.resp_client import connect, encode

KEYS = 10000
# The last bytes of the reply to a SET, and to a GET.
ENDINGS = b"K\r\n", VALUE[-1:].encode() + b"\r\n"
SCRIPT = ("EVAL", "redis.call('INCR', KEYS[1]) return {ok = 'OK'}", 1, "calls")


class Load(NamedTuple):
    title: str
    rate: int
    write_share: float
    connections: int = 50
    frontends: int = 1
    is_script: bool = False


LOADS = {
    "shared": Load("GET and SET on one connection, 2,000/s", 2000, 0.5, 1),
    "set-4": Load("SET, 4,000/s, four frontends", 4000, 1, frontends=4),
    "set-1": Load("SET, 4,000/s, one frontend", 4000, 1),
    "scripts-4": Load("a script on one key, 1,000/s, four frontends", 1000, 1,
                      frontends=4, is_script=True),
    "get": Load("GET, 10,000/s", 10000, 0),
}


def fill_request() -> bytes:
    return encode(["MSET", *(word for i in range(KEYS) for word in (i, VALUE))])


def draw_requests(load: Load, seconds: float, seed: int) -> collections.deque:
    """Returns the time, the connection and the bytes of each."""
    chance = random.Random(seed)
    requests: collections.deque = collections.deque()
    due = 0.0
    while (due := due + chance.expovariate(load.rate)) < seconds:
        key = chance.randrange(KEYS)
        requests.append((due, len(requests) % load.connections, encode(
            SCRIPT if load.is_script
            else ("SET", key, VALUE) if chance.random() < load.write_share
            else ("GET", key))))
    return requests


def measure_latencies(port: int, load: Load, seconds: float,
                      seed: int) -> list[float]:
    """Returns sorted milliseconds, from the time when each request was due."""
    requests = draw_requests(load, seconds, seed)
    count = len(requests)
    latencies: list[float] = []
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(connect(("127.0.0.1", port), None))
                   for _ in range(load.connections)]
        pending = collections.defaultdict(collections.deque)
        tails = dict.fromkeys(sockets, b"")
        gc.disable()
        stack.callback(gc.enable)
        begun = time.monotonic() + 0.1
        while len(latencies) < count:
            while requests and begun + requests[0][0] <= time.monotonic():
                due, number, request = requests.popleft()
                sockets[number].sendall(request)
                pending[sockets[number]].append(begun + due)
            wait = (max(0, begun + requests[0][0] - time.monotonic())
                    if requests else None)
            for ready in select.select(pending, [], [], wait)[0]:
                data = ready.recv(1 << 16)
                if not data or b"-" in data:
                    raise InvalidRun("unexpected reply: %r" % data[:200])
                data = tails[ready] + data
                tails[ready] = data[-2:]
                now = time.monotonic()
                for _ in range(sum(map(data.count, ENDINGS))):
                    latencies.append(1000 * (now - pending[ready].popleft()))
                if not pending[ready]:
                    del pending[ready]
    return sorted(latencies)
