"""Random JSON commands on a document, in every context."""

import copy
import random
from typing import Any

from soak.client import Client
from soak.clients.values import Value
from soak.models import KEY, Model
from soak.world import World
from support.clients.resp_client import RespError
from support.documents.generator import NUMBER_TEXTS, Generator
from support.documents.model import Documents
from support.documents.paths import Path

DEADLINE_MS = 4102444800000
PADDING = Path("$.padding", [("names", ["padding"])])
# A script worker reads a document of the larger size.
PADDING_BYTES = (20000, 20000, 270000)


class SmallNumbers(Generator):
    """Lua would round large numbers."""

    commands = tuple(name for name in Generator.commands if name != "NUMMULTBY")
    numbers = NUMBER_TEXTS


class Refusal(str):
    """Equals an error reply with this text."""

    def __eq__(self, reply: Any) -> bool:
        return isinstance(reply, RespError) and str(reply) == str(self)


class Document(Model):
    READS = (("JSON.GET", KEY),)

    def __init__(self) -> None:
        self.documents = Documents()

    def __eq__(self, other: Any) -> bool:
        return self.apply(self.READS[0]) == other.apply(self.READS[0])

    def __deepcopy__(self, _memo: dict) -> "Document":
        other = Document()
        other.documents.roots = self.documents.roots
        return other

    def apply(self, command: tuple) -> Any:
        if command[0] == "PEXPIREAT":
            return int(KEY in self.documents.roots)
        reply = self.documents.apply(command)
        return Refusal(reply) if isinstance(reply, RespError) else reply

    def choose(self, chance: random.Random) -> tuple:
        if chance.random() < 0.1:  # A renewed deadline detaches a long value.
            return "PEXPIREAT", KEY, DEADLINE_MS
        if chance.random() < 0.01:
            return ("JSON.SET", KEY, PADDING,
                    '"%s"' % ("x" * chance.choice(PADDING_BYTES)))
        return SmallNumbers(chance, self.documents, [KEY], 0.3).command()


class DocumentValue(Value):
    def choose_commands(self) -> list:
        """Leaves out commands that fail, since an error would end a script."""
        state = copy.deepcopy(self.states[0])
        commands = []
        for _ in range(self.chance.choice((1, 1, 3, 6))):
            command = state.choose(self.chance)
            if not isinstance(state.apply(command), Refusal):
                commands.append(command)
        return commands or list(state.READS)


def create(world: World, seed: int) -> list[Client]:
    return [DocumentValue(world, seed, Document)]
