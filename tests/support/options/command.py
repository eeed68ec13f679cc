"""A command line of kvctl, and the options that its verb accepts."""

import re
import shlex
from dataclasses import dataclass

from support.docs.manual import ROOT
from support.nodes.kvctl import kvctl_text

with open(ROOT + "/kvctl/cli/options.def") as definitions:
    TAKES_VALUE = {
        "--" + name: value == "true" for name, value in re.findall(
            r'^OPTION\(\w+, "(.+)", (\w+)\)', definitions.read(), re.M)}


def list_options(verb: str) -> list[str]:
    """Completion offers exactly the options of the verb's row in the table."""
    offers = kvctl_text("completion", "words", "--", *verb.split(), "--")
    return [line.split("\t")[0] for line in offers.splitlines()]


@dataclass(frozen=True)
class Command:
    """The words may have placeholders, such as {endpoint}, for a fixture."""

    words: tuple[str, ...]

    @staticmethod
    def parse(text: str) -> "Command":
        return Command(tuple(shlex.split(text)))

    def __str__(self) -> str:
        return "kvctl " + shlex.join(self.words)

    def without(self, *options: str) -> "Command":
        words = list(self.words)
        for option in set(options) & set(words):
            at = words.index(option)
            del words[at:at + 1 + TAKES_VALUE[option]]
        return Command(tuple(words))

    def with_arguments(self, text: str) -> "Command":
        """Replaces the words before the first option."""
        at = next((at for at, word in enumerate(self.words)
                   if word in TAKES_VALUE), len(self.words))
        return Command(tuple(shlex.split(text)) + self.words[at:])

    def extend(self, text: str) -> "Command":
        """An option in `text` replaces the one that the command has."""
        added = tuple(shlex.split(text))
        return Command(self.without(*TAKES_VALUE.keys() & added).words + added)
