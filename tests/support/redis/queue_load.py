"""Clients of every frontend that compete for one queue, with scripts as
BullMQ's and with plain writes.

Each request appends its id to the list `order`. So the store shows the serial
order of the requests, and a model tells the reply that each must have had.
"""

import collections
import contextlib
import hashlib
import random
import threading
import unittest
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.connections import connect, worker_socket
from support.nodes.metrics import metric
from support.nodes.node import PATIENCE, Node
from support.nodes.sync_points import SyncPoints
from support.polling import poll_until

FRONTENDS = 4
SETTINGS = ("tcp: {workers: %d}\nhttp: {workers: 1}\n"
            "supervisor: {restart_delay: 1ms, restart_delay_max: 4ms}\n"
            % FRONTENDS)
# Of each collection, which is then stored in many parts.
ELEMENTS = 20000

FILL = """
    for i = ARGV[1] + 1, ARGV[2] do
        redis.call('RPUSH', 'order', 'job' .. i)
        redis.call('LPUSH', 'wait', 'job' .. i)
        redis.call('ZADD', 'done', i, 'old' .. i)
        redis.call('XADD', 'events', '*', 'job', 'old' .. i)
    end"""
FINISH = """
    local place = redis.call('RPUSH', 'order', ARGV[1])
    redis.call('LPUSH', 'wait', ARGV[1])
    local job = redis.call('RPOP', 'wait')
    redis.call('ZADD', 'done', place, job)
    local last = redis.call('XREVRANGE', 'events', '+', '-', 'COUNT', 1)
    redis.call('XADD', 'events', 'MAXLEN', %d, '*', 'job', job)
    return {place, job, redis.call('ZPOPMIN', 'done')[1], last[1][2][2]}
    """ % ELEMENTS
INSPECT = """
    return {redis.call('LLEN', 'order'), redis.call('LINDEX', 'wait', 0)}"""


def by_digest(script: str, *arguments: Any) -> tuple:
    return "EVALSHA", hashlib.sha1(script.encode()).hexdigest(), 0, *arguments


# For each kind of request, its commands. The last has the reply that counts.
REQUESTS: dict[str, Callable[[bytes], list[tuple]]] = {
    "finish": lambda name: [by_digest(FINISH, name)],
    "inspect": lambda name: [by_digest(INSPECT)],
    "note": lambda name: [("RPUSH", "order", name)],
    "add": lambda name: [("MULTI",), ("RPUSH", "order", name),
                         ("LPUSH", "wait", name), ("EXEC",)],
}
MIXED = ("finish",) * 7 + ("inspect", "note", "add")


def count_runs(nodes: Sequence[Node]) -> float:
    return sum(metric(node, "kvstore_script_round_runs_sum") or 0
               for node in nodes)


@contextlib.contextmanager
def sequencing(points: Sequence[SyncPoints]) -> Iterator[None]:
    """Within the block, scripts go to the sequencer without a conflict."""
    with contextlib.ExitStack() as stack:
        for one in points:
            stack.enter_context(one.skipped("local_scripts"))
        yield


def count_sequenced(nodes: Sequence[Node]) -> float:
    return sum(metric(node, "kvstore_scripts_sequenced_total") or 0
               for node in nodes)


class Model:
    def __init__(self) -> None:
        numbers = range(1, ELEMENTS + 1)
        self.place = ELEMENTS
        self.wait = collections.deque(b"job%d" % i for i in numbers)
        self.done = collections.deque(b"old%d" % i for i in numbers)
        self.last_event = self.done[-1]
        # What INSPECT returns after each request.
        self.newest = {self.place: self.wait[-1]}

    def apply(self, name: bytes) -> Any:
        """Returns the request's reply."""
        self.place += 1
        reply: Any = self.place
        if name.startswith(b"add"):
            self.wait.append(name)
            reply = [self.place, len(self.wait)]
        elif name.startswith(b"finish"):
            self.wait.append(name)
            job = self.wait.popleft()
            self.done.append(job)
            reply = [self.place, job, self.done.popleft(), self.last_event]
            self.last_event = job
        self.newest[self.place] = self.wait[-1]
        return reply


class Client(threading.Thread):
    """Sends requests to one frontend, and connects again after a failure."""

    def __init__(self, load: "QueueLoad", number: int, path: str) -> None:
        super().__init__(daemon=True)
        self.load = load
        self.number = number
        self.path = path
        self.random = random.Random("%d %d" % (load.seed, number))
        self.serial = 0
        self.replies: dict[bytes, Any] = {}
        self.errors: dict[bytes, str] = {}
        self.unknown: set[bytes] = set()
        self.failure: Exception | None = None

    def ask(self, client: RespClient) -> None:
        kind = self.random.choice(self.load.kinds)
        self.serial += 1
        name = b"%s.%d.%d" % (kind.encode(), self.number, self.serial)
        commands = REQUESTS[kind](name)
        floor = self.load.highest
        self.unknown.add(name)
        client.socket.sendall(b"".join(map(encode, commands)))
        reply = [client.receive() for _ in commands][-1]
        if not isinstance(reply, RespError):
            place = reply if kind == "note" else reply[0]
            assert place >= floor + (kind != "inspect"), (name, reply, floor)
            with self.load.lock:
                self.load.highest = max(self.load.highest, place)
            self.replies[name] = reply
        elif str(reply).startswith("UNKNOWN"):
            return
        else:
            self.errors[name] = str(reply)
        self.unknown.remove(name)

    def serve(self) -> None:
        client = RespClient(self.path, PATIENCE)
        try:
            while not self.load.stopping.is_set():
                self.ask(client)
        finally:
            client.close()

    def run(self) -> None:
        while not self.load.stopping.wait(0.01):
            try:
                self.serve()
            except (ConnectionError, FileNotFoundError):
                continue
            except Exception as failure:  # QueueLoad raises it
                self.failure = failure
                return


class QueueLoad:
    """Fills the queue, and starts `clients` for each frontend of the nodes."""

    def __init__(self, test: unittest.TestCase, nodes: Sequence[Node],
                 seed: int, kinds: Sequence[str] = MIXED,
                 clients: int = 3) -> None:
        self.test = test
        self.nodes = nodes
        self.seed = seed
        self.kinds = kinds
        self.lock = threading.Lock()
        self.highest = 0  # of the places that replies have shown
        self.stopping = threading.Event()
        client = connect(test, nodes[0])
        for first in range(0, ELEMENTS, 1000):
            client.call("EVAL", FILL, 0, first, first + 1000)
        for script in FINISH, INSPECT:
            client.call("SCRIPT", "LOAD", script)
        paths = [worker_socket(node, i)
                 for node in nodes for i in range(FRONTENDS)]
        self.clients = [Client(self, number, path)
                        for number, path in enumerate(clients * paths)]
        test.addCleanup(self.stop)
        for each in self.clients:
            each.start()

    def raise_failure(self) -> None:
        for client in self.clients:
            if client.failure is not None:
                raise client.failure

    def count_replies(self) -> int:
        self.raise_failure()
        return sum(len(client.replies) for client in self.clients)

    def wait_for_replies(self, count: int = 5) -> None:
        """Returns when each client has had so many more."""
        for client, start in [(c, len(c.replies)) for c in self.clients]:
            for wanted in range(start + 1, start + count + 1):
                poll_until(
                    lambda: len(client.replies) >= wanted or client.failure,
                    PATIENCE, lambda: "no progress: %s" % client.errors)
        self.raise_failure()

    def wait_for_sequencer(self, nodes: Sequence[Node] = ()) -> None:
        """Returns when further scripts of these nodes have been sequenced."""
        before = count_sequenced(nodes or self.nodes)
        poll_until(lambda: self.raise_failure() or
                   count_sequenced(nodes or self.nodes) > before + 20,
                   PATIENCE, lambda: "no script has reached the sequencer")

    def stop(self) -> None:
        self.stopping.set()
        for client in self.clients:
            client.join(2 * PATIENCE)
            assert not client.is_alive(), "a client hangs"

    def check(self) -> tuple[list[str], int]:
        """Stops the clients, and compares their replies with the model. Returns
        their errors, and the number of requests with an unknown outcome."""
        self.stop()
        self.raise_failure()
        replies = {k: v for c in self.clients for k, v in c.replies.items()}
        errors = {k: v for c in self.clients for k, v in c.errors.items()}
        unknown = {name for c in self.clients for name in c.unknown}
        # A request of unknown outcome may still take effect.
        order, wait, done = connect(self.test, self.nodes[0]).call(
            "EVAL", "return {redis.call('LRANGE', 'order', ARGV[1], -1), "
            "redis.call('LRANGE', 'wait', 0, -1), "
            "redis.call('ZRANGE', 'done', 0, -1)}", 0, ELEMENTS)
        assert len(set(order)) == len(order), "a request took effect twice"
        model = Model()
        for name in order:
            reply = model.apply(name)
            if name not in unknown:
                self.test.assertEqual(replies.pop(name, None), reply, name)
        for name, reply in replies.items():
            assert name.startswith(b"inspect"), "%r is lost" % name
            self.test.assertEqual(reply[1], model.newest[reply[0]], name)
        assert wait[::-1] == list(model.wait) and done == list(model.done)
        return list(errors.values()), len(unknown)
