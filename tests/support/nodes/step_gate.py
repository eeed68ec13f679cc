"""Relays between shards, which stop a move at a chosen step, or part the
shards. They pass only requests that have one reply."""

import contextlib
import socket
import struct
import threading
from collections.abc import Callable, Sequence
from typing import BinaryIO
from unittest import TestCase

from support.clients.binary_client import HEADER
from support.clients.relay import Relay
from support.nodes.deployment import Deployment
from support.nodes.kvctl import kvctl_text
from support.nodes.moves import MOVE, MOVE_PATIENCE, STEP, Step
from support.nodes.node import Node

# A step, and whether the target has applied it.
Point = tuple[Step, bool]
# These also lie before and after RELEASE, and before DONE.
POINTS = [(step, is_applied) for step in (Step.IMPORT, Step.PIECE, Step.ACQUIRE)
          for is_applied in (False, True)]


def read_frame(source: BinaryIO) -> bytes:
    header = source.read(HEADER.size)
    if len(header) < HEADER.size:
        raise ConnectionResetError
    return header + source.read(HEADER.unpack(header)[4])


def is_sharders_question(request: bytes) -> bool:
    """Unlike kvctl, a sharder names its instance when it asks for a status."""
    return request[2] == MOVE and any(request[HEADER.size:])


class StepRelay(Relay):
    def __init__(self, gate: "StepGate",
                 locate: Callable[[], tuple[str, int]]) -> None:
        self.gate = gate
        super().__init__(gate.test, locate)

    def serve(self, client: socket.socket) -> None:
        with (contextlib.suppress(OSError),
              socket.create_connection(self.target()) as server,
              client.makefile("rb") as requests,
              server.makefile("rb") as replies):
            while True:
                request = read_frame(requests)
                self.gate.pass_on(request, False)
                server.sendall(request)
                reply = read_frame(replies)
                # The first piece fails if the target's sequence must jump.
                self.gate.pass_on(request, True if reply[3] == 0 else None)
                client.sendall(reply)


class StepGate:
    def __init__(self, test: TestCase) -> None:
        self.test = test
        self.relays: dict[Node, StepRelay] = {}
        self.is_parted = False
        self.point: Point | None = None
        self.reached = threading.Event()
        self.opened = threading.Event()
        test.addCleanup(self.open)

    def add(self, node: Node, locate: Callable[[], tuple[str, int]]) -> None:
        """Call before the node starts. `locate` returns its TCP address."""
        self.relays[node] = StepRelay(self, locate)
        node.variables["KVSTORE_SHARDS_ANNOUNCE"] = self.endpoint([node])

    def endpoint(self, nodes: Sequence[Node]) -> str:
        return ",".join("%s:%d" % self.relays[node].address for node in nodes)

    def init(self, shards: Sequence[Sequence[Node]]) -> None:
        """The shards' contact addresses must not bypass the gate."""
        first, *others = map(self.endpoint, shards)
        kvctl_text("shard", "init", *others, "--endpoint", first)

    def close_at(self, step: Step, is_applied: bool = False) -> None:
        """Every copy of that step, or its reply, waits until open()."""
        self.reached.clear()
        self.opened = threading.Event()
        self.point = step, is_applied

    def wait(self) -> None:
        assert self.reached.wait(MOVE_PATIENCE), "no step %s" % (self.point,)

    def open(self) -> None:
        self.point = None
        self.opened.set()

    def advance(self) -> None:
        """Lets the waiting steps pass, and stops the next one."""
        self.advance_to(*self.point)

    def advance_to(self, step: Step, is_applied: bool = False) -> None:
        """Lets the waiting steps pass, and stops at this one."""
        opened = self.opened
        self.close_at(step, is_applied)
        opened.set()

    def pass_on(self, request: bytes, is_applied: bool | None) -> None:
        """`is_applied` is None for a request that has failed."""
        opened = self.opened
        if request[2] == STEP and self.point == (
                struct.unpack_from("<q", request, HEADER.size + 8)[0],
                is_applied):
            self.reached.set()
            opened.wait()
        elif self.reached.is_set() and is_sharders_question(request):
            # A sharder that has timed out must not learn of the step this way.
            opened.wait()
        if self.is_parted:
            raise ConnectionResetError


def start_behind_gate(deployment: Deployment) -> StepGate:
    gate = StepGate(deployment.test)
    for shard in deployment.shards:
        for node in shard.nodes:
            gate.add(node, lambda s=shard, n=node: s.address("tcp", n))
    deployment.start(init=False)
    gate.init([shard.nodes for shard in deployment.shards])
    return gate
