"""Starts and watches moves by the binary protocol, as kvctl does. The bytes are
in common/engine/shard/FORMAT.md."""

import re
import struct
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass
from enum import IntEnum

from support.clients.binary_client import BinaryClient, Failure, Fields, packed
from support.nodes.deployment import Shard
from support.nodes.node import PATIENCE, Node
from support.nodes.shard_reports import take_sized
from support.nodes.slot_tables import varint

MOVE, SIZES, BACKUP, STEP = 0x06, 0x07, 0x08, 0x29
Step = IntEnum("Step", "EXPORT IMPORT PIECE RELEASE ACQUIRE DONE PURGE CANCEL "
               "DROP", start=2)
Phase = IntEnum("Phase", "NONE EXPORTING RELEASED CANCELLED IMPORTING", start=0)
Cause = IntEnum("Cause", "NONE OPERATOR RANGE_DELETION ABANDONED TARGET_BUSY "
                "TARGET_FULL REFUSED CLOCKS LAPSES REPAIR", start=0)
MOVE_PATIENCE = 10 * PATIENCE


@dataclass
class Status:
    purging_count: int
    phase: Phase = Phase.NONE
    cause: Cause = Cause.NONE
    move_id: bytes = b""
    is_round_complete: bool = False

    def is_idle(self) -> bool:
        return self.phase == Phase.NONE and self.purging_count == 0


def call(node: Node, opcode: int, payload: bytes) -> Fields:
    with closing(BinaryClient(node.address("tcp"), PATIENCE)) as client:
        return client.call(opcode, payload)


def is_complete(cursor: Fields) -> bool:
    _, start, _, _, _ = (cursor.varint() for _ in range(5))
    return start > 0 and cursor.take("<B") == 0


def read_status(node: Node) -> Status:
    fields = call(node, MOVE, bytes(8))
    _, _, purging_count, _, _ = (fields.varint() for _ in range(5))
    _, state, cursor = (take_sized(fields) for _ in range(3))
    if not state:
        return Status(purging_count)
    fields = Fields(state)
    _, phase, cause, _, _, instance = fields.take("<5B8s")
    return Status(purging_count, Phase(phase), Cause(cause),
                  instance + varint(fields.varint()),
                  bool(cursor) and is_complete(Fields(cursor)))


def encode_step(step: int, value: bytes) -> bytes:
    return struct.pack("<Qq", 0, step) + packed(value)


def submit(node: Node, step: int, value: bytes) -> None:
    call(node, STEP, encode_step(step, value))


def export(node: Node, slots: range, target: int, rate: int = 0) -> None:
    submit(node, Step.EXPORT, bytes([target]) + varint(rate) +
           varint(len(slots)) + varint(slots[0]) + b"\0")


def cancel(node: Node) -> None:
    submit(node, Step.CANCEL,
           read_status(node).move_id + bytes([Cause.OPERATOR]))


def wait_until_idle(nodes: Sequence[Node]) -> Cause:
    """Takes a node of the source, and then one of the target. Returns why the
    move was cancelled."""
    statuses = {}

    def is_idle(node: Node) -> bool:
        try:
            statuses[node] = read_status(node)
        except (OSError, Failure):  # as during an election
            return False
        return statuses[node].is_idle()

    for node in nodes:
        node.wait_for(lambda: is_idle(node), MOVE_PATIENCE)
    return statuses[nodes[0]].cause


def finish(source: Shard, target: Shard) -> Cause:
    return wait_until_idle([source.running()[0], target.running()[0]])


def move(source: Shard, target: Shard, slots: range) -> Cause:
    export(source.leader(), slots, target.number)
    return finish(source, target)


def hold_times_ms(node: Node) -> list[int]:
    return [int(ms) for ms in re.findall(r"event=move_hold .*\bms=(\d+)",
                                         node.log())]
