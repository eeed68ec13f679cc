"""The ways to show that an option has an effect on a command.

Each runs kvctl with the option. If kvctl refuses it by name, and changes
nothing, check() returns False. If the effect shows, it returns True. Anything
else fails the test: the option was ignored, or the evidence does not fit.
"""

import json
import re
import time
import unittest
from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass, field, replace

from support.nodes.node import PATIENCE
from support.options.command import Command
from support.options.fixture import Fixture, Outcome, Run, shared
from support.polling import pause_polling, poll_until

REFUSED, MISUSED = 2, 64


@dataclass
class Evidence:
    """`sample` is the option with a value. `beside` has other options that it
    needs, and `omit` those of the mode that it excludes. `instead` replaces the
    sample in the run to compare with; by default that run lacks the option.
    `words` replaces the verb and its arguments in both runs, and `fixture`
    replaces that of the mode."""

    sample: str
    _: KW_ONLY
    beside: str = ""
    omit: str = ""
    instead: str | None = None
    words: str | None = None
    fixture: type[Fixture] | None = None

    @property
    def option(self) -> str:
        return self.sample.split()[0]

    def check(self, command: Command, kind: type[Fixture]) -> bool:
        command = command.without(*self.omit.split())
        if self.words is not None:
            command = command.with_arguments(self.words)
        fixture = shared(self.fixture or kind)
        if self.check_beside(fixture, command.extend(self.beside)):
            return True
        # The refusal may have been for one of the other options.
        return bool(self.beside) and replace(self, beside="").check_beside(
            fixture, command)

    def check_beside(self, fixture: Fixture, command: Command) -> bool:
        given = command.extend(self.sample)
        if self.instead is not None:
            other = command.extend(self.instead)
        elif set(given.words) == set(command.words):
            other = command.without(self.option)
        else:
            other = command
        return self.compare(fixture, given, other)

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        raise NotImplementedError

    def is_refusal(self, fixture: Fixture, outcome: Outcome) -> bool:
        names = re.findall(r"--(\S+)", self.option + " " + self.beside)
        return (outcome.code in (REFUSED, MISUSED) and
                any(name in outcome.errors for name in names) and
                outcome.state == fixture.initial)


@dataclass
class Differs(Evidence):
    """The exit code, the output or the state differs. The command with the
    option must succeed, unless it `fails` with that text."""

    fails: str | None = None

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        outcome = fixture.recall(given)
        is_expected = outcome.code != MISUSED and self.fails and \
            self.fails in outcome.errors
        if not is_expected and self.is_refusal(fixture, outcome):
            return False
        if self.fails is None:
            assert outcome.code == 0, f"{given}: {outcome}"
        else:
            assert outcome.code != 0 and self.fails in outcome.errors, \
                f"{given}: {outcome}"
        self.check_state(fixture, outcome)
        control = fixture.recall(other)
        if outcome.code != control.code:
            return True
        part = "state" if outcome.state != control.state else "masked"
        result = getattr(outcome, part)
        assert result != getattr(control, part), \
            f"{given} ignores {self.option}: {outcome}"
        # Otherwise a random part of the result would pass for the effect.
        again = getattr(fixture.run(given), part)
        assert again == result, f"{given} varies:\n{result}\n{again}"
        return True

    def check_state(self, fixture: Fixture, outcome: Outcome) -> None:
        pass


class ChangesNothing(Differs):
    """For a dry run."""

    def check_state(self, fixture: Fixture, outcome: Outcome) -> None:
        assert outcome.state == fixture.initial, outcome


@dataclass
class Replaces(Evidence):
    """kvctl prints a text that begins with `start`, and does nothing else."""

    start: str

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        outcome = fixture.run(given)
        assert outcome.code == 0 and outcome.state == fixture.initial and \
            outcome.output.startswith(self.start), f"{given}: {outcome}"
        return True


@dataclass
class Reports(Evidence):
    """For an option that asks for a report on stderr, which has `text`."""

    text: str

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        outcome = fixture.run(given)
        assert outcome.code == 0 and self.text in outcome.errors and \
            self.text not in fixture.recall(other).errors, f"{given}: {outcome}"
        return True


@dataclass
class Unproven(Evidence):
    """Marks a gap in this test, which is reported as not run."""

    reason: str

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        raise unittest.SkipTest(self.reason)


class PrintsJson(Evidence):
    """There is output, and each line is an object."""

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        outcome = fixture.run(given)
        if self.is_refusal(fixture, outcome):
            return False
        lines = outcome.output.splitlines()
        assert lines and all(
            line.startswith("{") and json.loads(line) for line in lines), \
            f"{given} prints no JSON: {outcome}"
        return True


def has_succeeded(run: Run) -> bool:
    return run.process.poll() == 0


@dataclass
class Sooner(Evidence):
    """With the option, the command reaches a condition. The other command must
    not reach it in a somewhat longer time. Choose values with which that one
    would take hours, so that no load on the machine can fail the test."""

    until: Callable[[Run], bool] = has_succeeded
    variables: dict[str, str] = field(default_factory=dict, init=False)
    values: dict[str, str] = field(default_factory=dict, init=False)

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        return self.race(fixture, given, other)

    def race(self, fixture: Fixture, fast: Command, slow: Command) -> bool:
        with fixture.launch(fast, self.variables, **self.values) as run:
            started = time.monotonic()
            poll_until(lambda: self.until(run) or
                       run.process.poll() is not None, 2 * PATIENCE,
                       lambda: f"{fast}: {run.errors()}")
            elapsed_s = time.monotonic() - started
            margin_s = 0.1 + min(elapsed_s, 2)
            if run.process.poll() and self.is_refusal(fixture, run.finish()):
                return False
            assert self.until(run), f"{fast}: {run.errors()}"
        with fixture.launch(slow, self.variables, **self.values) as run:
            started = time.monotonic()
            while run.process.poll() is None and not self.until(run) and \
                    time.monotonic() < started + margin_s + elapsed_s:
                pause_polling(started)
            if run.process.poll() and self.is_refusal(fixture, run.finish()):
                return False
            assert not self.until(run) and run.process.poll() != MISUSED, \
                f"{slow} behaves like {fast}: {run.errors()}"
        return True


class Later(Sooner):
    """Like Sooner, for an option that holds the command back."""

    def compare(self, fixture: Fixture, given: Command, other: Command) -> bool:
        return self.race(fixture, other, given)
