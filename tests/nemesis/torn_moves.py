#!/usr/bin/python3
"""Clients use two shards of three nodes while slots move between them, and
their history must be linearizable.

    MOVES=30 SEED=1 torn_moves.py

Each move stops at one of its steps, in turn. A leader of the source or of the
target is killed there, and the other shard, or the network between the two,
gets a fault as well. A failed round is kept like one of torn_round.py.
"""

import itertools
import os
import random
import signal
import sys
import time
import unittest
from collections.abc import Callable
from contextlib import nullcontext

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from nemesis import faults
from nemesis.torn_cluster import TornCluster
from nemesis.torn_round import (CLIENTS, FAULT_S, QUIET_S, RECOVERY_S, Round,
                                stop_hanging)
from nemesis.workload import Client, Workload
from support.clients.binary_client import Failure
from support.nodes import moves
from support.nodes.cluster_nodes import SETTINGS
from support.nodes.moves import Cause, Phase
from support.nodes.node import BUILD, PATIENCE
from support.nodes.step_gate import POINTS, Point, StepGate

MOVES = int(os.environ.get("MOVES") or 30)
SEED = int(os.environ.get("SEED") or 1)
SIZE = 3
HALVES = (range(0, 8192), range(8192, 16384))
SKEW_S = 1
MOVE_S_MAX = 60
INNER_FAULTS = (faults.isolate, faults.one_way, faults.delay, faults.cut,
                faults.pause_node, faults.kill_workers)


class TornShards:
    """Two clusters, which a workload takes for one with all their nodes."""

    def __init__(self, test: unittest.TestCase) -> None:
        self.gate = StepGate(test)
        self.shards = [
            TornCluster(test, SIZE,
                        settings=SETTINGS + "shards: {enabled: yes}\n")
            for _ in HALVES]
        self.nodes = [node for shard in self.shards for node in shard.nodes]
        self.network = self
        for place, node in enumerate(self.nodes):
            self.gate.add(node, lambda place=place: self.door(place, "tcp"))

    @staticmethod
    def inside(place: int) -> nullcontext:
        return nullcontext()

    def door(self, place: int, role: str) -> tuple[str, int]:
        return self.shards[place // SIZE].door(place % SIZE, role)

    def start(self) -> None:
        for shard in self.shards:
            shard.start()
        self.gate.init([shard.nodes for shard in self.shards])

    def end_clean(self) -> None:
        for shard in self.shards:
            shard.end_clean()

    def logs(self) -> dict[str, str]:
        return {"shard%d-%s" % (i + 1, name): text
                for i, shard in enumerate(self.shards)
                for name, text in shard.logs().items()}


class ShardClient(Client):
    """A redirect counts as a refusal, after which it tries another node."""

    def record(self, key: bytes, begin: int, outcome: str, text: str) -> None:
        # A move gives a value a new sequence, and ends a WATCH.
        if outcome == "unmet" and " if=v" in text:
            outcome, text = "failed", text.partition(" seen=")[0]
        elif outcome == "failed":
            self.leave()
        super().record(key, begin, outcome, text)


class ShardWorkload(Workload):
    client_class = ShardClient

    @staticmethod
    def can_read(client: Client, place: int, key: bytes) -> bool:
        """Asks the node that answered last, and after a refusal this node and
        the one in its place at the other shard."""
        return any(Workload.can_read(client, one % (2 * SIZE), key)
                   for one in (place, place, place + SIZE))


class MoveRound(Round):
    extra_skew_ms = 1000 * SKEW_S

    def __init__(self, test: unittest.TestCase) -> None:
        self.random = random.Random(SEED)
        self.seconds = MOVES  # for the least number of operations
        self.cluster = TornShards(test)
        self.workload = ShardWorkload(self.cluster, CLIENTS, SEED)
        self.begin = time.monotonic()
        self.happened: list[str] = []
        self.owners = [0, 1]  # of the halves

    def part_shards(self, _: TornCluster, __: random.Random) -> Callable:
        self.cluster.gate.is_parted = True
        return lambda: setattr(self.cluster.gate, "is_parted", False)

    @staticmethod
    def skew_clocks(shard: TornCluster, choice: random.Random) -> Callable:
        def set_clocks(ahead_s: int) -> None:
            for node in shard.nodes:
                node.set_clock(ahead_s)

        set_clocks(choice.choice((-SKEW_S, SKEW_S)))
        return lambda: set_clocks(0)

    def export(self, source: TornCluster, half: int) -> None:
        """Repeats EXPORT until the source has a new move."""
        node = source.wait_for_leader()
        before: list[bytes] = []

        def has_begun() -> bool:
            try:
                move_id = moves.read_status(node).move_id
                before.append(move_id)
                if move_id == before[0]:
                    moves.export(node, HALVES[half], 2 - self.owners[half])
            except (OSError, Failure):
                return False
            return True

        node.wait_for(has_begun)

    def reach(self, source: TornCluster, point: Point | None) -> None:
        """Returns at the point, or if the move has ended before it."""
        node = source.nodes[0]

        def is_there() -> bool:
            try:
                return (point is not None and self.cluster.gate.reached.is_set()
                        or moves.read_status(node).phase == Phase.NONE)
            except (OSError, Failure):
                return False

        node.wait_for(is_there, moves.MOVE_PATIENCE)

    def move(self, point: Point | None, kills_source: bool) -> Cause:
        half = self.random.randrange(len(HALVES))
        source = self.cluster.shards[self.owners[half]]
        target = self.cluster.shards[1 - self.owners[half]]
        victim, other = (source, target) if kills_source else (target, source)
        fault = self.random.choice(
            [*INNER_FAULTS, *[self.part_shards] * 3,
             *[self.skew_clocks] * 3])
        self.say("slots %s leave shard %d; at %s the %s dies; %s" % (
            HALVES[half], self.owners[half] + 1, point or "the purge",
            "source" if kills_source else "target", fault.__name__))
        if point is not None:
            self.cluster.gate.close_at(*point)
        self.export(source, half)
        self.reach(source, point)
        place = victim.nodes.index(victim.wait_for_leader())
        victim.kill(place)
        end = fault(other, self.random)
        time.sleep(self.random.uniform(*QUIET_S))
        self.cluster.gate.open()
        time.sleep(self.random.uniform(*FAULT_S))
        end()
        victim.restart(place)
        cause = moves.wait_until_idle([source.nodes[0], target.nodes[0]])
        if cause == Cause.NONE:
            self.owners[half] = 1 - self.owners[half]
        self.say("it has ended: %s" % cause.name)
        return cause

    def play(self) -> None:
        self.cluster.start()
        self.workload.start()
        for case in itertools.islice(itertools.cycle(itertools.product(
                [*POINTS, None], (True, False))), MOVES):
            # Only clocks that differ may cancel a move.
            while (cause := self.move(*case)) != Cause.NONE:
                assert cause == Cause.CLOCKS, cause
        self.workload.stop()
        self.workload.audit(3 * PATIENCE + 10 * MOVES)


def main() -> None:
    print("SEED=%d" % SEED, flush=True)
    signal.signal(signal.SIGALRM, stop_hanging)
    signal.alarm(MOVES * MOVE_S_MAX + RECOVERY_S)

    class Torn(unittest.TestCase):
        def test_round(self) -> None:
            torn = MoveRound(self)
            try:
                torn.run(os.path.join(BUILD, "torn", "moves-%d" % SEED))
            finally:
                print(*torn.happened, dict(torn.workload.count()), sep="\n")

    result = unittest.TextTestRunner(warnings="ignore").run(Torn("test_round"))
    sys.exit(0 if result.wasSuccessful() else 1)


if __name__ == "__main__":
    main()
