"""What an operator does beside the applications: snapshots and moves."""

import os
import subprocess

from soak.client import Client
from soak.clients.contention import ACCOUNTS, TOTAL, Prices
from soak.link import Interrupted
from soak.world import World
from support.nodes.connections import connect
from support.nodes.deployment import key_slot
from support.nodes.kvctl import kvctl, kvctl_text
from support.nodes.node import Node

# On a busy machine a move may cancel itself for this reason.
TOO_SLOW = "the slots change faster than they can be copied"


class Operator(Client):
    pause_s = 1
    steps_min = 2

    def check_result(self, done: subprocess.CompletedProcess) -> None:
        if done.returncode != 0:
            assert self.world.has_faults or TOO_SLOW in done.stderr, done
            raise Interrupted(done.stderr)


class Snapshots(Operator):
    """Loads a snapshot into a spare node. The snapshot has the write that
    preceded it, and no part of another client's transaction. A cluster has no
    SAVE, so it is exported."""

    pause_s = 2

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "snapshots")
        # The marker must stay on the shard that is saved.
        world.tags.remove(self.tag)
        self.spare = Node(world.test).start()
        self.loaded = connect(world.test, self.spare)

    def take_snapshot(self) -> str:
        if self.world.is_replicated:
            path = os.path.join(self.spare.folder, "%d.rdb" % self.serial)
            self.check_result(kvctl(
                "export", path, "--for", "redis",
                "--endpoint", self.world.shards[0].endpoint()))
            return path
        reply, = self.link.pipeline(("SAVE",))
        if reply != b"OK":
            assert self.world.has_faults, reply
            raise Interrupted(reply)
        return self.world.rdb_file(self.link.node)

    def step(self) -> None:
        marker = self.new_key()
        self.link.call("SET", marker, 1)
        path = self.take_snapshot()
        self.loaded.call("FLUSHALL")
        self.loaded.call("FUNCTION", "FLUSH")
        kvctl_text(self.spare, "import", path)
        os.remove(path)
        assert self.loaded.call("EXISTS", marker) == 1
        balances = self.loaded.call("MGET", *ACCOUNTS)
        # The snapshot of a shard has all keys of a slot, or none.
        if any(balances) or not self.world.is_sharded:
            assert sum(map(int, balances)) == TOTAL, balances
        assert len(set(self.loaded.call("MGET", *Prices.KEYS))) == 1


class Mover(Operator):
    """Moves the slots of half of the clients to one of the shards."""

    steps_min = 3

    def step(self) -> None:
        slots = sorted({key_slot(tag) for tag in self.world.tags
                        if self.chance.random() < 0.5})
        target = self.step_count % len(self.world.shards) + 1
        self.check_result(self.world.deployment.kvctl(
            "shard", "move", ",".join(map(str, slots)), "--to", str(target)))


def create(world: World, seed: int) -> list[Client]:
    return [Snapshots(world, seed),
            *([Mover(world, seed, "mover")] if world.is_sharded else [])]
