"""Decodes the reply to `shard` (common/engine/shard/FORMAT.md)."""

from contextlib import closing
from dataclasses import dataclass

from support.clients.binary_client import CONSISTENCIES, BinaryClient, Fields
from support.nodes.node import PATIENCE, Node

SHARD, PUBLISH = 0x04, 0x05
WITH_MAP, WITH_EMPTINESS = 0x01, 0x02
PORTS = ("tcp", "cluster", "http", "status")
PROBLEMS = (None, "unreachable", "login_refused", "tls_failed", "mismatch",
            "not_joined")


@dataclass
class Member:
    id: str
    is_up: bool
    is_leader: bool
    is_enabled: bool
    addresses: dict[str, str]


@dataclass
class Row:
    table: bytes
    term: int
    contact: str
    members: list[Member]
    problem: str | None
    problem_text: str

    def leader_address(self) -> str | None:
        return next((member.addresses["tcp"] for member in self.members
                     if member.is_leader), None)


@dataclass
class Report:
    serves_keys: bool
    has_keys: bool
    has_other_keys: bool
    instance_id: int
    map_version: int
    own: Row
    rows: dict[int, Row]


def take_sized(fields: Fields) -> bytes:
    return fields.take("%ds" % fields.varint())


def decode_member(data: bytes) -> Member:
    fields = Fields(data)
    flags = fields.take("B")
    node_id, _, *addresses = (take_sized(fields).decode() for _ in range(6))
    return Member(node_id, bool(flags & 1), bool(flags & 2), bool(flags & 8),
                  dict(zip(PORTS, addresses)))


def decode_row(data: bytes) -> Row:
    fields = Fields(data)
    table, term = take_sized(fields), fields.varint()
    contact = take_sized(fields).decode()
    members = [decode_member(take_sized(fields))
               for _ in range(fields.varint())]
    problem = PROBLEMS[fields.take("B")]
    fields.varint()
    return Row(table, term, contact, members, problem,
               take_sized(fields).decode())


def decode_report(fields: Fields) -> Report:
    flags, instance_id = fields.take("<BQ")
    fields.varint()
    map_version = fields.varint()
    fields.take("32s")
    take_sized(fields)
    fields.varint()
    own = decode_row(take_sized(fields))
    rows = [decode_row(take_sized(fields)) for _ in range(fields.varint())]
    fields.end()
    return Report(bool(flags & 0x02), bool(flags & 0x10), bool(flags & 0x20),
                  instance_id, map_version, own,
                  {Fields(row.table[17:]).varint(): row for row in rows})


def read_report(node: Node, flags: int = WITH_MAP,
                user: tuple[str, str] | None = None) -> Report:
    with closing(BinaryClient(node.address("tcp"), PATIENCE,
                              user=user)) as client:
        return decode_report(
            client.call(SHARD, flags=flags | CONSISTENCIES["local"]))
