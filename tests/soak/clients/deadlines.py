"""Keys and hash fields that expire, while the collector deletes them."""

import time

from soak.client import Client
from soak.link import accept
from soak.world import World

# The nodes round their clocks.
RESOLUTION_MS = 20
# What has expired is still checked for so long.
REMEMBERED_MS = 3000
CART = [word for n in range(40) for word in (n, "x" * 100)]


def now_ms() -> int:
    return time.time_ns() // 1000000


class Deadlines(Client):
    """Something exists before its deadline, and is absent after it."""

    steps_min = 20

    def __init__(self, world: World, seed: int, name: str) -> None:
        super().__init__(world, seed, name)
        # The deadline of everything whose write was acknowledged.
        self.deadlines: dict[str, int] = {}

    def write(self, name: str, deadline: int) -> None:
        raise NotImplementedError

    def read(self, names: list[str]) -> list[bool]:
        raise NotImplementedError

    def step(self) -> None:
        name = self.new_key()
        # A cluster's clock advances with its log, so the write sets it.
        sent = now_ms()
        deadline = sent + self.chance.choice((100, 300, 500, 500, 5000))
        self.write(name, deadline)
        self.deadlines[name] = deadline
        names = self.chance.sample(list(self.deadlines),
                                   min(len(self.deadlines), 10))
        found = self.read(names)
        received = now_ms()
        for name, exists in zip(names, found):
            deadline = self.deadlines[name]
            if exists:
                assert sent < deadline + RESOLUTION_MS, (
                    "%s outlives its deadline by %d ms" % (
                        name, sent - deadline))
            else:
                assert received > deadline - RESOLUTION_MS, (
                    "%s is gone %d ms early" % (name, deadline - received))
            if sent > deadline + REMEMBERED_MS:
                del self.deadlines[name]


class Keys(Deadlines):
    """Strings, and hashes whose elements are not inline."""

    def write(self, name: str, deadline: int) -> None:
        if self.chance.random() < 0.3:
            self.link.call("SET", name, "token", "PXAT", deadline)
        else:
            assert self.link.transaction(
                ("HSET", name, *CART), ("PEXPIREAT", name, deadline)) == [40, 1]

    def read(self, names: list[str]) -> list[bool]:
        return [accept(reply) == 1 for reply in self.link.pipeline(
            *(("EXISTS", name) for name in names))]


class Fields(Deadlines):
    def __init__(self, world: World, seed: int, name: str,
                 value_bytes: int) -> None:
        super().__init__(world, seed, name)
        self.key = self.new_key()
        self.value = b"t" * value_bytes

    def write(self, name: str, deadline: int) -> None:
        assert self.link.call("HSETEX", self.key, "PXAT", deadline, "FIELDS", 1,
                              name, self.value) == 1

    def read(self, names: list[str]) -> list[bool]:
        values = self.link.call("HMGET", self.key, *names)
        assert set(values) <= {self.value, None}, values
        return [value is not None for value in values]


def create(world: World, seed: int) -> list[Client]:
    return [Keys(world, seed, "carts"), Fields(world, seed, "logins", 5),
            Fields(world, seed, "sessions", 400)]
