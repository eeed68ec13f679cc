"""Runs a command of kvctl from a known state, and observes what it has done."""

import contextlib
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import IO, Any, TypeVar

from support.nodes.kvctl import kvctl_text, stretch_timeouts
from support.nodes.node import KVCTL, PATIENCE, Node
from support.nodes.parent_death import die_with_parent
from support.options.command import Command

# Times, durations, ports and random names differ between equal runs.
NOISE = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d[:-]\d\d[:-]\d\d[\d.Z-]*|"
                   r"\b[0-9a-f]{8,}\b|[\d.]+ ?[mµu]?s\b|(?<=\.1:)\d+|"
                   r"/tar-\w{6}/")

F = TypeVar("F", bound="Fixture")


@dataclass(frozen=True)
class Outcome:
    code: int
    output: str
    errors: str
    state: Any
    masked: str = field(default="", repr=False)  # the output, without noise


class Run:
    """A kvctl that may still be running."""

    def __init__(self, fixture: "Fixture", process: subprocess.Popen,
                 output: IO[bytes], errors: IO[bytes]) -> None:
        self.fixture = fixture
        self.process = process
        self.files = output, errors

    @cached_property
    def state(self) -> Any:
        """Only for a command that has ended."""
        return self.fixture.observe()

    def read(self, stream: int) -> str:
        return os.pread(self.files[stream].fileno(), 1 << 24, 0).decode(
            errors="replace")

    def output(self) -> str:
        return self.read(0)

    def errors(self) -> str:
        return self.read(1)

    def finish(self) -> Outcome:
        code = self.process.wait(4 * PATIENCE)
        return Outcome(code, self.output(), self.errors(), self.state)


class Fixture:
    """Servers and files for commands to work on. A subclass builds them in
    start(), and describes in observe() all that a command may change."""

    meets_silence = False  # as for kvctl()

    def __init__(self) -> None:
        self.test = unittest.TestCase()  # collects the cleanups
        self.values: dict[str, str] = {}  # of the placeholders
        self.environment: dict[str, str] = {}
        self.folder = ""  # kvctl's working directory
        self.initial: Any = None
        self.is_clean = False
        self.outcomes: dict[Command, Outcome] = {}

    def start(self) -> None:
        """Builds the initial state."""

    def observe(self) -> Any:
        return self.list_files()

    def reset(self) -> None:
        """Returns to the initial state. A subclass may know a faster way."""
        self.build()

    def build(self) -> None:
        self.close()
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-")
        self.test.addCleanup(shutil.rmtree, self.folder, True)
        self.environment = {**os.environ, "XDG_CONFIG_HOME": self.folder}
        self.start()

    def close(self) -> None:
        self.test.doCleanups()
        self.folder = ""

    def prepare(self) -> None:
        if not self.folder:
            self.build()
        elif self.is_clean:
            return
        else:
            self.reset()
        self.initial = self.observe()
        self.is_clean = True

    def address(self, node: Node) -> None:
        """Makes `node` the one that the commands address."""
        self.values.update(endpoint="%s:%d" % node.address("tcp"),
                           data=node.data)

    def expand(self, command: Command, **values: str) -> list[str]:
        values = {**self.values, **values}
        return [re.sub(r"\{([a-z_]+)\}", lambda name: values[name[1]], word)
                for word in command.words]

    def kvctl(self, text: str, **options: Any) -> str:
        """For building and observing the state."""
        return kvctl_text(*self.expand(Command.parse(text)), cwd=self.folder,
                          env=self.environment, **options)

    def write(self, name: str, text: str) -> None:
        path = os.path.join(self.folder, name)
        with open(path, "w") as file:
            file.write(text)
        os.chmod(path, 0o600)

    def mask(self, text: str) -> str:
        """Removes what differs between two builds of the fixture."""
        for value in sorted([self.folder, *self.values.values()], key=len,
                            reverse=True):
            if len(value) > 4:
                text = text.replace(value, "?")
        return NOISE.sub("?", text)

    def list_files(self) -> list[str]:
        return sorted(self.mask(os.path.join(folder, name))
                      for folder, _, names in os.walk(self.folder)
                      for name in names)

    @contextlib.contextmanager
    def spawn(self, command: Command, variables: dict[str, str] | None = None,
              **values: str) -> Iterator[Run]:
        """Kills the command at the end of the block. `variables` and `values`
        replace parts of the environment, and placeholders."""
        environment = {**self.environment, **(variables or {})}
        if not self.meets_silence:
            environment = stretch_timeouts(environment)
        with tempfile.TemporaryFile() as output, \
                tempfile.TemporaryFile() as errors, subprocess.Popen(
                    [KVCTL, *self.expand(command, **values)], cwd=self.folder,
                    stdin=subprocess.DEVNULL, stdout=output, stderr=errors,
                    env=environment,
                    preexec_fn=die_with_parent) as process:
            try:
                yield Run(self, process, output, errors)
            finally:
                process.kill()

    @contextlib.contextmanager
    def launch(self, command: Command, variables: dict[str, str] | None = None,
               **values: str) -> Iterator[Run]:
        """Like spawn(), from the initial state."""
        self.prepare()
        self.is_clean = False
        with self.spawn(command, variables, **values) as run:
            yield run
            # A killed command may leave work behind that is not observed.
            is_cut_short = run.process.poll() is None and not values
        self.is_clean = not is_cut_short and run.state == self.initial

    def run(self, command: Command) -> Outcome:
        with self.launch(command) as run:
            outcome = run.finish()
        return replace(outcome, masked=self.mask(outcome.output))

    def recall(self, command: Command) -> Outcome:
        """Like run(), but runs each command only once."""
        if command not in self.outcomes:
            self.outcomes[command] = self.run(command)
        return self.outcomes[command]


_fixtures: dict[type, Any] = {}
_recent: set[Fixture] = set()


def shared(kind: type[F]) -> F:
    """Returns the one fixture of a kind, which starts at its first use."""
    fixture = _fixtures.setdefault(kind, kind())
    _recent.add(fixture)
    return fixture


def close_idle_fixtures() -> None:
    """Closes those that were not used since the previous call."""
    for fixture in set(_fixtures.values()) - _recent:
        fixture.close()
    _recent.clear()
