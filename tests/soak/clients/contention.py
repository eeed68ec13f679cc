"""Clients that compete for keys: counters, slow scripts and transactions."""

import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from soak.client import Client
from soak.link import Link, NotApplied
from soak.world import World
from support.nodes.metrics import metric
from support.nodes.node import PATIENCE
from support.polling import poll_until

# It conflicts with every INCR during its loop, and so must reserve the key.
SLOW_INCREMENT = """
    local count = redis.call('GET', KEYS[1]) or 0
    for i = 1, ARGV[1] do end
    redis.call('SET', KEYS[1], count + 1)
    return count + 1"""
# Those of several frontends conflict, and then run in the sequencer's rounds.
TAKE_TICKET = """
    local number = redis.call('INCR', KEYS[1])
    redis.call('RPUSH', KEYS[2], ('0'):rep(90) .. number)
    redis.call('LTRIM', KEYS[2], -1000, -1)
    local before = redis.call('LINDEX', KEYS[2], -2) or 0
    return {number, tonumber(before)}"""
ACCOUNTS = ["{bank}account:%d" % n for n in range(6)]
TOTAL = 100 * len(ACCOUNTS)


class Counter:
    """The model of a counter that several clients increment."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.highest = 0
        self.limit = 0  # the increments that may have been applied
        self.seen: set[int] = set()

    def increment(self, request: Callable[[], int | None]) -> None:
        """`request` returns the new value, or None after a conflict."""
        with self.lock:
            self.limit += 1
            floor = self.highest
        try:
            value = request()
        except NotApplied:
            with self.lock:
                self.limit -= 1
            raise
        with self.lock:
            if value is None:
                self.limit -= 1
                return
            assert value not in self.seen, "%d was returned twice" % value
            assert floor < value <= self.limit, (floor, value, self.limit)
            self.seen.add(value)
            self.highest = max(self.highest, value)

    def check(self, stored: bytes) -> None:
        assert self.highest <= int(stored) <= self.limit, (
            self.highest, stored, self.limit)


class Visitor(Client):
    pause_s = 0.01
    KEY = "{visits}count"

    def __init__(self, world: World, seed: int, name: str,
                 counter: Counter) -> None:
        super().__init__(world, seed, name, "visits")
        self.counter = counter

    def step(self) -> None:
        self.counter.increment(lambda: self.link.call("INCR", self.KEY))

    def finish(self) -> None:
        self.counter.check(self.link.call("GET", self.KEY))


class SlowScript(Visitor):
    # Its reservations keep all other scripts from the sequencer.
    pause_s = 0.3

    def step(self) -> None:
        self.counter.increment(lambda: self.link.call(
            "EVAL", SLOW_INCREMENT, 1, self.KEY,
            self.chance.choice((10 ** 5, 10 ** 7, 2 * 10 ** 7))))


class Tickets(Visitor):
    """Numbers the entries of a large list, over several connections."""

    pause_s = 0.05
    KEY, LIST = "{visits}tickets", "{visits}issued"

    def __init__(self, world: World, seed: int, name: str,
                 counter: Counter) -> None:
        super().__init__(world, seed, name, counter)
        self.windows = [self.connect() for _ in range(6)]

    def take(self, link: Link) -> int:
        number, before = link.call("EVAL", TAKE_TICKET, 2, self.KEY, self.LIST)
        assert before == number - 1, (before, number)
        return number

    def serve(self, link: Link) -> None:
        for _ in range(5):
            self.counter.increment(lambda: self.take(link))

    def step(self) -> None:
        with ThreadPoolExecutor(len(self.windows)) as pool:
            list(pool.map(self.serve, self.windows))

    def count_sequenced(self) -> float:
        return sum(metric(node, "kvstore_scripts_sequenced_total") or 0
                   for node in self.world.nodes)

    def has_reached_sequencer(self) -> bool:
        self.disconnect()  # the connections may share a frontend
        self.step()
        return self.count_sequenced() > 0

    def finish(self) -> None:
        print("count: %d sequenced scripts" % self.count_sequenced())
        poll_until(self.has_reached_sequencer, PATIENCE)
        super().finish()


class Teller(Client):
    """Transfers money under WATCH. The sum of all accounts never changes."""

    COUNT = "{bank}transfers"

    def __init__(self, world: World, seed: int, name: str,
                 counter: Counter) -> None:
        super().__init__(world, seed, name, "bank")
        self.counter = counter

    def prepare(self) -> None:
        self.link.call("MSET", *(w for key in ACCOUNTS for w in (key, 100)))

    def transfer(self, keys: list[str], balances: list[int]) -> int | None:
        amount = self.chance.randint(1, 50)
        replies = self.link.transaction(
            ("SET", keys[0], balances[0] - amount),
            ("SET", keys[1], balances[1] + amount), ("INCR", self.COUNT))
        return replies and replies[-1]

    def step(self) -> None:
        keys = self.chance.sample(ACCOUNTS, 2)
        self.link.call("WATCH", *keys)
        balances = dict(zip(ACCOUNTS, map(int, self.link.call(
            "MGET", *ACCOUNTS))))
        assert sum(balances.values()) == TOTAL, balances
        self.counter.increment(
            lambda: self.transfer(keys, [balances[key] for key in keys]))

    def finish(self) -> None:
        assert sum(map(int, self.link.call("MGET", *ACCOUNTS))) == TOTAL
        self.counter.check(self.link.call("GET", self.COUNT))


class Prices(Client):
    """Replaces or reads thousands of keys with one command."""

    pause_s = 0.3
    KEYS = ["{prices}%d" % n for n in range(5000)]

    def __init__(self, world: World, seed: int, name: str) -> None:
        super().__init__(world, seed, name, "prices")

    def step(self) -> None:
        if self.chance.random() < 0.5:
            version = self.new_key()
            self.link.call("MSET", *(w for key in self.KEYS
                                     for w in (key, version)))
        versions = set(self.link.call("MGET", *self.KEYS))
        assert len(versions) == 1, versions


def create(world: World, seed: int) -> list[Client]:
    visits, transfers = Counter(), Counter()
    return [Visitor(world, seed, "visitor", visits),
            SlowScript(world, seed, "slow-script", visits),
            Tickets(world, seed, "tickets", Counter()),
            *(Teller(world, seed, "teller-%d" % n, transfers) for n in (1, 2)),
            *(Prices(world, seed, "prices-%d" % n) for n in (1, 2))]
