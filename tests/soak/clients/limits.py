"""A cache that evicts, and a queue that fills its quota and drains."""

import collections

from soak.client import Client
from soak.link import Interrupted, accept, is_error
from soak.world import CACHE_DATABASE, LIMIT_BYTES, QUOTA_DATABASE, World

PAGE_BYTES = 8000
PAGES = 4 * LIMIT_BYTES // PAGE_BYTES
JOB_BYTES = 20000
TAKE = """
    local job = redis.call('LPOP', KEYS[1])
    redis.call('ZADD', KEYS[2], 0, job)
    return job"""


class Cache(Client):
    """A key has its last value, or is evicted. The cache keeps its size."""

    pause_s = 0.05
    # Enough to write the cache's size twice.
    steps_min = 30

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "cache")
        self.link = self.connect(database=CACHE_DATABASE)
        self.versions: dict[int, int] = {}
        self.unknown_versions: dict[int, set] = collections.defaultdict(set)

    def step(self) -> None:
        for page in self.chance.sample(range(PAGES), 10):
            value = self.link.call("GET", page)
            if value is not None:
                assert (int(value) == self.versions.get(page) or
                        int(value) in self.unknown_versions[page]), page
            self.serial += 1
            self.unknown_versions[page].add(self.serial)
            self.link.call("SET", page, str(self.serial).ljust(PAGE_BYTES))
            self.unknown_versions[page].remove(self.serial)
            self.versions[page] = self.serial

    def finish(self) -> None:
        size = PAGE_BYTES * self.link.call("EXISTS", *range(PAGES))
        assert size > LIMIT_BYTES / 2, size
        if size > 1.1 * LIMIT_BYTES:
            raise Interrupted("the cache still has %d bytes" % size)


class Quota(Client):
    """Fills the quota until OOM. Then takes every job in order, and keeps it in
    a sorted set while it runs, as job queues do."""

    steps_min = 10

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "quota")
        self.link = self.connect(database=QUOTA_DATABASE)
        self.jobs: list[bytes] = []
        self.waiting = self.running = ""

    def recover(self) -> None:
        self.jobs.clear()

    def fill(self) -> None:
        self.link.call("KV.DELPREFIX", self.tag)
        self.waiting, self.running = self.new_key(), self.new_key()
        while True:
            job = self.chance.randbytes(JOB_BYTES)
            reply, = self.link.pipeline(("RPUSH", self.waiting, job))
            if is_error(reply, "OOM "):
                break
            self.jobs.append(job)
            assert accept(reply) == len(self.jobs)
            # After a restart the size is measured again, and meanwhile the
            # quota refuses nothing.
            assert self.world.has_faults or (
                len(self.jobs) * JOB_BYTES < 1.25 * LIMIT_BYTES), len(self.jobs)
        # The deleted jobs of an interrupted step may still count.
        if len(self.jobs) * JOB_BYTES < LIMIT_BYTES / 2:
            raise Interrupted("the quota is full at %d jobs" % len(self.jobs))

    def take(self) -> None:
        job = self.jobs.pop(0)
        assert self.link.call(
            "EVAL", TAKE, 2, self.waiting, self.running) == job
        assert self.link.call("ZREM", self.running, job) == 1

    def step(self) -> None:
        if not self.jobs:
            self.fill()
        self.take()

    def finish(self) -> None:
        while self.jobs:
            self.take()


def create(world: World, seed: int) -> list[Client]:
    return [Cache(world, seed), Quota(world, seed)]
