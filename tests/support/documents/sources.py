"""Stand-ins for the JSON modules of Redis 8, Redis Stack and Valkey. A model
computes an edit's result, and support/redis/json_stand_in.c stores it while it
replicates the command verbatim. The models have only some of the differences.
"""

import contextlib
import os
import random
from collections.abc import Sequence
from typing import Any

from support.clients.resp_client import RespClient, RespError
from support.documents.generator import WRITES, Generator
from support.documents.model import OK, Documents
from support.documents.paths import LEGACY_ROOT, Path
from support.documents.values import ABSENT, dump, parse
from support.nodes.node import BUILD

STAND_IN = ("--loadmodule",
            os.path.abspath(BUILD + "/tests/support/redis/json_stand_in.so"),
            "JSON.NUMPOWBY", *("JSON." + name for name in WRITES))


class Redis8(Documents):
    def json_mset(self, *words: str) -> Any:
        for first in range(0, len(words), 3):
            self.json_set(*words[first:first + 3])
        return OK

    def lost_deadlines(self, command: tuple) -> list[str]:
        return []


class RedisStack(Redis8):
    """Keeps a document that has become empty."""

    def json_del(self, key: str, path: Path = LEGACY_ROOT) -> int:
        targets = self.targets(key, path)
        for location in targets:
            self.store(key, location, ABSENT)
        if self.roots.get(key) is ABSENT:
            del self.roots[key]
        return len(targets)

    json_forget = json_del


class Valkey(RedisStack):
    def json_clear(self, key: str, path: Path = LEGACY_ROOT) -> int:
        values = dict(self.find(key, path))
        for location in self.targets(key, path):
            for kind in (str, bool):
                if isinstance(values[location], kind):
                    self.store(key, location, kind())
        return super().json_clear(key, path)

    def json_arrtrim(self, key: str, path: Path, start: int, stop: int) -> Any:
        return self.edit(key, path, lambda array: (
            array[max(start, 0):max(stop + 1, 0)], 0))

    def lost_deadlines(self, command: tuple) -> list[str]:
        if command[0] not in ("JSON.SET", "JSON.MSET"):
            return []
        return [key for key, path in zip(command[1::3], command[2::3])
                if not path.steps]


def transact(client: RespClient, *commands: Sequence) -> None:
    list(client.pipeline([("MULTI",), *commands, ("EXEC",)]))


def edit(client: RespClient, line: str, **results: str | None) -> None:
    """Replicates a command that leaves these texts. None deletes a key."""
    transact(client, line.split(), *(
        ("STANDIN.EDIT", key, *filter(None, [text]))
        for key, text in results.items()))


class EditGenerator(Generator):
    commands = (*WRITES, "DEL", "DEL", "CLEAR", "MSET")


class RandomWriter:
    """Mixes edits with other commands on the same few keys."""

    def __init__(self, chance: random.Random, model: Redis8,
                 client: RespClient, keys: Sequence[str]) -> None:
        self.chance = chance
        self.model = model
        self.client = client
        self.keys = keys

    def json_commands(self) -> list[tuple]:
        types = dict(zip(self.keys, list(self.client.pipeline(
            ("TYPE", key) for key in self.keys))))
        keys = [key for key in types if types[key] in (b"none", b"ReJSON-RL")]
        if not keys:
            return [("DEL", *self.keys)]
        before = self.model.roots = {
            key: parse(self.client.call("JSON.GET", key).decode())
            for key in keys if types[key] != b"none"}
        command = EditGenerator(self.chance, self.model, keys, 0.2).command()
        if self.chance.random() < 0.15:
            command = "JSON.DEL", command[1], Path("$.*", [("wildcard", None)])
        reply = self.model.apply(command)
        if reply is None or isinstance(reply, RespError):
            return []
        after = self.model.roots
        lost = self.model.lost_deadlines(command)
        return [command,
                *(("STANDIN.EDIT", key) for key in before if key not in after),
                *(("STANDIN.STORE" if key in lost else "STANDIN.EDIT", key,
                   dump(root)) for key, root in after.items()
                  if key in lost or before.get(key, ABSENT) is not root)]

    def other_command(self, databases: Sequence[int]) -> tuple:
        key, other = self.chance.sample(self.keys, 2)
        database = self.chance.choice(databases)
        # The cutover treats deadlines within an hour differently.
        seconds = self.chance.choice((3000, 90000))
        return self.chance.choice(3 * [
            ("RENAME", key, other), ("RENAMENX", key, other),
            ("COPY", key, other), ("EXPIRE", key, seconds),
            ("COPY", key, other, "DB", database, "REPLACE"),
            ("MOVE", key, database)] + [
            ("PERSIST", key), ("DEL", key), ("SETNX", key, 1), ("INCR", key),
            ("SET", key, 2, "XX"), ("SET", key, 3, "KEEPTTL"),
            ("BITOP", "OR", key, other)])

    def write(self, databases: Sequence[int]) -> None:
        commands = self.json_commands()
        if self.chance.random() < 0.2:
            commands.append(self.other_command(databases))
        transact(self.client, *commands)
        while self.chance.random() < 0.4:
            with contextlib.suppress(RespError):  # such as "no such key"
                self.client.call(*self.other_command(databases))
