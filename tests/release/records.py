"""The results of rows. Each row has a file, with a line for each run."""

import contextlib
import enum
import os
import re
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from release.table import Row

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache",
             "kvstore-checks").absolute()
# A line that a crash has truncated does not match.
LINE = re.compile(r"(PASS|FAIL) (\w+) (\d+) s\n")


class State(enum.Enum):
    """In the order in which rows run."""
    FAILED = "failed"
    UNTRIED = "untried"
    OUTDATED = "outdated"
    PASSED = "passed"


class Result(NamedTuple):
    passed: bool
    key: str
    seconds: int


@contextlib.contextmanager
def writing_in(directory: Path) -> Iterator[None]:
    """Creates the directory, and ends the run if a write fails."""
    try:
        directory.mkdir(parents=True, exist_ok=True)
        yield
    except OSError as error:
        sys.exit("Cannot record results in %s: %s" % (directory,
                                                      error.strerror))


class Records:
    """`keys` maps the name of each row to the hash of its current inputs."""

    def __init__(self, directory: Path, keys: dict[str, str]) -> None:
        self.directory = directory
        self.keys = keys

    def require_writable(self) -> None:
        with (writing_in(self.directory),
              tempfile.TemporaryFile(dir=self.directory) as file):
            file.write(b"\n")

    def add(self, row: Row, passed: bool, seconds: float) -> None:
        path = self.directory / row.name
        with writing_in(path.parent), path.open("a") as file:
            file.write("%s %s %.0f s\n" % ("PASS" if passed else "FAIL",
                                           self.keys[row.name], seconds))

    def results(self, row: Row) -> list[Result]:
        path = self.directory / row.name
        text = path.read_text(errors="replace") if path.exists() else ""
        return [Result(verdict == "PASS", key, int(seconds))
                for verdict, key, seconds in LINE.findall(text)]

    def state(self, row: Row) -> State:
        results = self.results(row)
        current = [result for result in results
                   if result.key == self.keys[row.name]]
        if not results:
            return State.UNTRIED
        if not (current or results)[-1].passed:
            return State.FAILED
        return State.PASSED if current else State.OUTDATED

    def needed_retry(self, row: Row) -> bool:
        return self.state(row) is State.PASSED and any(
            result.key == self.keys[row.name] and not result.passed
            for result in self.results(row))

    def measured_seconds(self, row: Row) -> int | None:
        """The duration of the last pass, on any sources."""
        return next((result.seconds for result in reversed(self.results(row))
                     if result.passed), None)
