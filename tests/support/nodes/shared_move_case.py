"""The base of tests that stop a move at a step. A class has one deployment, and
each test moves slots of its own from shard 1 to shard 2."""

import itertools
import os
import signal
import unittest
from collections.abc import Callable
from typing import Any

from support.clients.cluster_client import redirect_of
from support.clients.waiting_client import WaitingClient
from support.nodes import moves
from support.nodes.connections import connect
from support.nodes.deployment import Deployment, key_slot
from support.nodes.moves import Cause, Step
from support.nodes.node import is_idle, state_of
from support.nodes.step_gate import start_behind_gate


class SharedMoveCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        # The worker that a test suspends must have all the connections.
        deployment = Deployment(cls, 2).use_single_workers()
        cls.gate = start_behind_gate(deployment)
        cls.source, cls.target = deployment.shards
        cls.node = cls.source.nodes[0]
        cls.client, cls.other = cls.source.client(), cls.target.client()
        cls.unused_slots = set(cls.source.slots)

    @classmethod
    def addCleanup(cls, function: Callable, *arguments: Any) -> None:
        cls.addClassCleanup(function, *arguments)

    def setUp(self) -> None:
        self.stopped: dict[str, int] = {}
        self.tag = self.take_tag()

    def tearDown(self) -> None:
        self.resume(*self.stopped)
        self.gate.open()
        moves.finish(self.source, self.target)

    def take_tag(self) -> str:
        """Returns a hash tag of the source whose slot no test has used."""
        tag = next(tag for tag in map("{{{}}}".format, itertools.count())
                   if key_slot(tag) in self.unused_slots)
        self.unused_slots.remove(key_slot(tag))
        return tag

    def export(self) -> None:
        slot = key_slot(self.tag)
        moves.export(self.node, range(slot, slot + 1), 2)

    def stop_after(self, step: Step) -> None:
        """Starts a move, which stops once the target has applied the step."""
        self.gate.close_at(step, is_applied=True)
        self.export()
        self.gate.wait()

    def complete_round(self) -> None:
        """Lets a stopped move continue until the target has a whole round."""
        while not moves.read_status(self.target.nodes[0]).is_round_complete:
            self.gate.advance_to(Step.PIECE, is_applied=True)
            self.gate.wait()

    def stop_after_round(self) -> None:
        self.stop_after(Step.IMPORT)
        self.complete_round()

    def release(self) -> None:
        """Lets a stopped move continue until RELEASE has been applied."""
        self.gate.advance_to(Step.ACQUIRE)
        self.gate.wait()

    def finish(self, cause: Cause = Cause.NONE) -> None:
        self.gate.open()
        self.assertEqual(moves.finish(self.source, self.target), cause)

    def waiting_client(self) -> WaitingClient:
        return connect(self, self.source.address(), WaitingClient)

    def check_redirect(self, reply: Any) -> None:
        self.assertEqual(redirect_of(reply), self.target.address("cluster"),
                         reply)

    def suspend(self, name: str) -> None:
        """Stops a worker of the source, once it is idle."""
        pid = self.node.worker(name)["pid"]
        self.node.wait_for(lambda: is_idle(pid))
        self.stopped[name] = pid
        os.kill(pid, signal.SIGSTOP)
        self.node.wait_for(lambda: state_of(pid) == "T")

    def resume(self, *names: str) -> None:
        for name in names:
            os.kill(self.stopped.pop(name), signal.SIGCONT)
