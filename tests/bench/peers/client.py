"""Prepares requests for bench_client, and runs it."""

import os
import random
import re
import shlex
import subprocess
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from support.clients.resp_client import encode

CONNECTIONS = 50
DEPTH = 16
PLACEHOLDER = re.compile(r"\{([a-z_]+)\}")
UNLIMITED = 10 ** 11
MILLION = 1000000


class InvalidRun(Exception):
    """A run did not measure what its row and its set-up describe."""


class Slot(NamedTuple):
    """Digits that change in each unit; see client/template.h."""
    source: str
    width: int
    base: int = 0
    modulus: int = UNLIMITED
    step: int = 1


# The fixed texts and the slots that each placeholder stands for.
Placeholders = Mapping[str, tuple[str | Slot, ...]]
# Replaces the placeholders in a text. A character stands for one byte.
Expand = Callable[[str], bytes]


class Template(NamedTuple):
    """The requests of one operation."""
    unit: bytes
    slots: list[tuple[int, Slot]]  # with their offsets
    replies: int
    protocol: str

    def render(self, number: int) -> bytes:
        """Returns the unit with this number. It must have no time slots."""
        unit, shared = bytearray(self.unit), random.getrandbits(64)
        for offset, slot in self.slots:
            x = {"n": number, "u": shared,
                 "r": random.getrandbits(64)}[slot.source]
            unit[offset:offset + slot.width] = b"%0*d" % (
                slot.width, slot.base + x * slot.step % slot.modulus)
        return bytes(unit)


class Totals(NamedTuple):
    """The output of bench_client."""
    units: float
    seconds: float
    cpu_seconds: float
    p999_ms: float | None = None
    values: float = 0
    zeros: float = 0
    misses: float = 0

    @property
    def rate(self) -> float:
        return self.units / self.seconds


def make_template(build: Callable[[Expand], bytes], placeholders: Placeholders,
                  replies: int = 1, protocol: str = "resp") -> Template:
    """`build` encodes the requests, and must expand their texts in order. It
    runs with two different digits, which shows where the slots end up."""
    def build_with(digit: str) -> tuple[bytes, list[Slot]]:
        slots: list[Slot] = []

        def replace(match: re.Match) -> str:
            parts = placeholders[match[1]]
            slots.extend(part for part in parts if isinstance(part, Slot))
            return "".join(digit * part.width if isinstance(part, Slot)
                           else part for part in parts)
        return build(lambda text: PLACEHOLDER.sub(replace, text).encode(
            "latin-1")), slots

    (unit, slots), (other, _) = build_with("0"), build_with("1")
    changed = (int.from_bytes(unit, "big") ^ int.from_bytes(other, "big")
               ).to_bytes(len(unit), "big")
    located, end = [], 0
    for slot in slots:
        offset = changed.index(b"\1" * slot.width, end)
        located.append((offset, slot))
        end = offset + slot.width
    return Template(unit, located, replies, protocol)


def resp_template(commands: list[list[str]],
                  placeholders: Placeholders) -> Template:
    return make_template(lambda expand: b"".join(
        encode(list(map(expand, words))) for words in commands),
        placeholders, len(commands))


def run_client(*arguments: object, **options: Any) -> str:
    """All clients exit with an error at the first error reply."""
    done = subprocess.run(list(map(str, arguments)), encoding="latin-1",
                          capture_output=True, timeout=600, **options)
    if done.returncode != 0:
        raise InvalidRun("%s exited with %d: %s" % (
            os.path.basename(str(arguments[0])), done.returncode,
            done.stderr.strip()))
    return done.stdout


def run_template(build: str, port: int, template: Template,
                 units: int = UNLIMITED, *, connections: int = CONNECTIONS,
                 depth: int = DEPTH, seconds: float | None = None,
                 first: int = 0, seed: int = 1, rate: int = 0) -> Totals:
    """Ends after `units`, or after `seconds`."""
    lines = ["%d\n" % len(template.slots), *(
        "%s %d %d %d %d %d\n" % (slot.source, offset, *slot[1:])
        for offset, slot in template.slots)]
    return Totals(*map(float, run_client(
        os.path.join(build, "tests", "bench", "bench_client"),
        "-p", template.protocol, "-f", first, "-s", seed, "-r", rate,
        *([] if seconds is None else ["-t", int(seconds * 1e6)]),
        port, connections, depth, units, template.replies,
        input="".join(lines) + template.unit.decode("latin-1")).split()))


def run_commands(build: str, port: int, text: str, units: int,
                 keys: int = MILLION, **options: Any) -> Totals:
    """Repeats the commands in `text`, which semicolons separate. {number} is a
    random number below `keys`, {key} is the key with that number, and {any} is
    another random key. {now} and {second_ago} are times in microseconds."""
    clock = Slot("t", 16, 0, 10 ** 15)
    return run_template(build, port, resp_template(
        list(map(shlex.split, text.split(";"))), {
            "number": (Slot("u", 7, 0, keys),),
            "key": ("key:", Slot("u", 12, 0, keys)),
            "any": ("key:", Slot("r", 12, 0, keys)),
            "now": (clock._replace(base=MILLION),), "second_ago": (clock,)}),
        units, **options)
