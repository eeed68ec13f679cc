"""Clients that block on a key until another client adds to it."""

from typing import Any

from soak.client import Client
from soak.world import World

WAITERS = 3


class Blocked(Client):
    """Each waiter gets exactly one of the jobs, and none is left. No command
    has a timeout, so a lost wakeup fails the step."""

    pause_s = 0.05

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "blocked")
        self.waiters = [self.connect() for _ in range(WAITERS)]

    def recover(self) -> None:
        shard = self.chance.randrange(len(self.world.shards))
        for link in self.links:
            link.shard = shard

    def serve(self, wait: tuple, *additions: tuple) -> list[Any]:
        for waiter in self.waiters:
            waiter.send(wait)
        if self.chance.random() < 0.5:
            self.link.transaction(*additions)
        else:
            for addition in additions:
                self.link.call(*addition)
        return [waiter.next() for waiter in self.waiters]

    def pop_list(self, key: str, jobs: list[bytes]) -> list[bytes]:
        replies = self.serve(("BLPOP", key, 0), ("RPUSH", key, *jobs))
        return [job for _, job in replies]

    def move_list(self, key: str, jobs: list[bytes]) -> list[bytes]:
        target = key + ":running"
        replies = self.serve(("BLMOVE", key, target, "LEFT", "RIGHT", 0),
                             *(("RPUSH", key, job) for job in jobs))
        assert self.link.call("LPOP", target, 9) == jobs
        return replies

    def pop_sorted_set(self, key: str, jobs: list[bytes]) -> list[bytes]:
        replies = self.serve(("BZPOPMIN", key, 0),
                             *(("ZADD", key, 1, job) for job in jobs))
        return [job for _, job, _ in replies]

    def read_group(self, key: str, jobs: list[bytes]) -> list[bytes]:
        self.link.call("XGROUP", "CREATE", key, "g", 0, "MKSTREAM")
        replies = self.serve(
            ("XREADGROUP", "GROUP", "g", "c", "COUNT", 1, "BLOCK", 0,
             "STREAMS", key, ">"),
            *(("XADD", key, "*", "job", job) for job in jobs))
        entries = [entry for (_, (entry,)), in replies]
        assert self.link.call(
            "XACK", key, "g", *(entry_id for entry_id, _ in entries)) == WAITERS
        self.link.call("DEL", key)
        return [job for _, (_, job) in entries]

    def step(self) -> None:
        key = self.new_key()
        jobs = [b"job%d" % n for n in range(WAITERS)]
        run = self.chance.choice((self.pop_list, self.move_list,
                                  self.pop_sorted_set, self.read_group))
        received = run(key, jobs)
        assert sorted(received) == jobs, (run.__name__, received)
        assert self.link.call("EXISTS", key) == 0


def create(world: World, seed: int) -> list[Client]:
    return [Blocked(world, seed)]
