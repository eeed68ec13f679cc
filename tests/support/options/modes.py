"""The modes of a verb, and the check of all its options in each of them."""

import re
import unittest
from collections.abc import Sequence
from functools import partialmethod

from support.docs.verbs import list_verbs
from support.options.command import TAKES_VALUE, Command, list_options
from support.options.connection import CONNECTION
from support.options.evidence import (ChangesNothing, Differs, Evidence,
                                      PrintsJson, Replaces)
from support.options.fixture import Fixture, close_idle_fixtures

VERBS = list_verbs()
NODE = " --endpoint {endpoint}"
LOCAL = " --data-dir {data}"

COMMON = [
    *CONNECTION,
    ChangesNothing("--dry-run"),
    PrintsJson("--output json"),
    Replaces("--help", "Usage: kvctl"),
    Replaces("--version", "kvctl "),
]


class Mode:
    """A command line that takes its own path through a verb. A string in
    `evidence` is the sample of a Differs. Later evidence for an option replaces
    earlier evidence, and an option without a value needs none."""

    def __init__(self, text: str, fixture: type[Fixture],
                 *evidence: Evidence | str) -> None:
        self.command = Command.parse(text)
        self.fixture = fixture
        self.verb = max((verb for verb in VERBS
                         if re.match(verb + "( |$)", text)), key=len)
        items = (Differs(item) if isinstance(item, str) else item
                 for item in (*COMMON, *evidence))
        self.evidence = {item.option: item for item in items}

    def check(self, option: str) -> bool:
        """Returns True for an effect, and False for a refusal."""
        assert option in self.evidence or not TAKES_VALUE[option], \
            f"the mode `{self.command}` needs a sample value for {option}"
        return self.evidence.get(option, Differs(option)).check(
            self.command, self.fixture)


def check_verb(test: unittest.TestCase, verb: str,
               modes: Sequence[Mode]) -> None:
    options = list_options(verb)
    test.assertIn("--help", options)
    refusals = dict.fromkeys(options, 0)
    for mode in modes:
        for option in options:
            with test.subTest(option, mode=str(mode.command)):
                refusals[option] += not mode.check(option)
    # Otherwise a sample with an invalid value would pass as a refusal.
    test.assertEqual(
        [option for option in options if refusals[option] == len(modes)], [],
        "these options have an effect in no mode")


class OptionCase(unittest.TestCase):
    """A subclass gets a test for each verb of its `modes`."""

    def __init_subclass__(cls, modes: Sequence[Mode]) -> None:
        super().__init_subclass__()
        for verb in {mode.verb for mode in modes}:
            setattr(cls, "test_" + re.sub("[ -]", "_", verb), partialmethod(
                check_verb, verb,
                [mode for mode in modes if mode.verb == verb]))

    def tearDown(self) -> None:
        close_idle_fixtures()

    @classmethod
    def tearDownClass(cls) -> None:
        close_idle_fixtures()
