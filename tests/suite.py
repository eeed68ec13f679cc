#!/usr/bin/python3
"""Maintains the times in tests/suite.txt:

    suite.py record BUILD   writes those of the last run's passed tests
    suite.py check          prints a finding if the gate exceeds its CPU budget,
                            or a test is listed twice
"""

import collections
import dataclasses
import re
import sys
from pathlib import Path

PATH = Path("tests/suite.txt")
GATE_SUITES = ("quick", "heavy", "gate")
# Two cores have 1,800 s in 15 minutes. The build and the linters need the rest.
GATE_BUDGET_S = 1000
# The suite as a whole needs less CPU time than this share of its durations.
UNMEASURED_SHARE = 0.5
# A unit test gets a line once it needs LISTED_UNIT_S.
UNLISTED_UNIT_S = 0.1
LISTED_UNIT_S = 0.5
LINE = re.compile(r" *(\d+) +([\d.]+|-) +(quick|heavy|gate|full|alone) +(\S+)"
                  r"(?: +(\S+))?")
RESULT = re.compile(r"^PASS \S*?tests/([^\s:]+):?(\S*) "
                    r"\((\d+) s, CPU (\S+) s\)( in part)?", re.M)


@dataclasses.dataclass
class Entry:
    seconds: int
    cpu: str
    suite: str
    test: str
    case: str

    def __str__(self) -> str:
        return ("%3d %5s %-5s %s %s" % dataclasses.astuple(self)).rstrip()

    def cpu_seconds(self) -> float:
        if self.cpu == "-":
            return UNMEASURED_SHARE * self.seconds
        return float(self.cpu)


def read_lines() -> list[Entry | str]:
    """Comments and empty lines are returned as strings."""
    lines: list[Entry | str] = []
    for number, line in enumerate(PATH.read_text().splitlines(), 1):
        if not line or line.startswith("#"):
            lines.append(line)
        elif match := LINE.fullmatch(line):
            lines.append(Entry(int(match[1]), *match.groups("")[1:]))
        else:
            sys.exit("%s:%d: expected SECONDS CPU SUITE TEST [CASE]" % (
                PATH, number))
    return lines


def read_entries() -> list[Entry]:
    return [line for line in read_lines() if isinstance(line, Entry)]


def gate_cpu_seconds() -> float:
    entries = read_entries()
    units = {str(path.relative_to("tests").with_suffix(""))
             for path in Path("tests/unit").rglob("test_*")}
    unlisted = units - {entry.test for entry in entries}
    return UNLISTED_UNIT_S * len(unlisted) + sum(
        entry.cpu_seconds() for entry in entries if entry.suite in GATE_SUITES)


def insert_entry(lines: list[Entry | str], new: Entry) -> None:
    earlier = [index + 1 for index, line in enumerate(lines)
               if isinstance(line, Entry) and line.suite != "alone" and
               line.test < new.test]
    lines.insert(max(earlier, default=len(lines)), new)


def record_times(build: str) -> None:
    results = Path(build, "test-logs/results")
    if not results.exists():
        sys.exit("%s does not exist: run the tests first" % results)
    lines = read_lines()
    listed = {(line.test, line.case): line for line in lines
              if isinstance(line, Entry)}
    for test, case, seconds, cpu, in_part in RESULT.findall(
            results.read_text()):
        is_unit = test.startswith("unit/")
        if entry := listed.get((test, case)):
            # A skipped case may be the one that needs the time.
            if not in_part or float(cpu) > entry.cpu_seconds():
                entry.seconds, entry.cpu = int(seconds), cpu
        elif not is_unit or float(cpu) >= LISTED_UNIT_S:
            insert_entry(lines, Entry(
                int(seconds), cpu, "quick" if is_unit else "full", test, case))
    PATH.write_text("".join("%s\n" % line for line in lines))
    print("The gate needs %.0f of its %d CPU seconds. Not measured: %d tests."
          % (gate_cpu_seconds(), GATE_BUDGET_S,
             sum(entry.cpu == "-" for entry in listed.values())))


def check_unique() -> None:
    counts = collections.Counter(
        (entry.test, entry.case) for entry in read_entries())
    for (test, _), count in counts.items():
        if count > 1:
            sys.exit("%s:1: %s is listed twice" % (PATH, test))


def check_budget() -> None:
    needed = gate_cpu_seconds()
    if needed > GATE_BUDGET_S:
        sys.exit("%s:1: the gate needs %.0f CPU seconds, more than %d; move "
                 "tests to the suite full" % (PATH, needed, GATE_BUDGET_S))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["record", directory]:
            record_times(directory)
        case ["check"]:
            check_unique()
            check_budget()
        case _:
            sys.exit(__doc__)
