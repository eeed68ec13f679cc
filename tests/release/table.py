"""Reads the table of release checks. README.md describes its format."""

import dataclasses
import re
import sys
from collections.abc import Container
from pathlib import Path

PATH = Path("tests/release/checks")
SECONDS_MAX = 1200
ROW = re.compile(r"([\w-]+/[\w.-]+) +(\w+) +(release|optimized|asan|tsan|-) +"
                 r"~?(\d+) +(shared|alone|online) +(\S+) +(.+)")
ATTRIBUTE = re.compile(r"(expect|inputs) +(\S+) +(\S.*)")
SIZES = re.compile(r"\{([^{|}]*)\|([^{|}]*)\}")
ASSIGNMENT = re.compile(r'(?<!\S)([A-Z]\w*)=("[^"]*"|\S*)')
TEST = re.compile(r"tests/[\w/]*test_\w+")
QUOTED = re.compile(r""""[^"]*"|'[^']*'""")


@dataclasses.dataclass
class Row:
    name: str
    group: str
    mode: str
    seconds: int
    runs: str
    needs: list[str]
    command: str
    expected_skips: list[str] = dataclasses.field(default_factory=list)
    inputs: list[str] = dataclasses.field(default_factory=list)

    def release_command(self) -> str:
        return SIZES.sub(r"\1", self.command)

    def torture_command(self, overridden: Container[str]) -> str:
        """The `overridden` variables get their values from the environment."""
        return ASSIGNMENT.sub(
            lambda match: match.expand(r'\1="$\1"')
            if match[1] in overridden else match[0],
            SIZES.sub(r"\2", self.command))

    def named_tests(self) -> list[str]:
        """The test programs that the command names, without ".c"."""
        return TEST.findall(self.command)


def select_rows(rows: list[Row], selectors: list[str]) -> list[Row]:
    names = set()
    for selector in selectors:
        found = {row.name for row in rows if selector in (
            "all", row.name, row.group, row.name.split("/")[0] + "/")}
        if not found:
            sys.exit("%s has no group, subject or row %s" % (PATH, selector))
        names |= found
    return [row for row in rows if row.name in names]


def require_one_program(name: str, command: str) -> None:
    """The shell would skip a second command, or hide the first one's code."""
    if re.search("[;&|]", QUOTED.sub("", SIZES.sub(r"\1 \2", command))):
        sys.exit("%s: the row %s must run one program, without ;, & or |" % (
            PATH, name))
    # The first test would take the second one for an argument.
    tests = TEST.findall(command)
    if len(tests) > 1 and not re.search(r"run\.sh|\bmake ", command):
        sys.exit("%s: the row %s must run one program, but names %s" % (
            PATH, name, " and ".join(tests)))


def read_rows() -> list[Row]:
    rows: list[Row] = []
    text = re.sub(r"(?m)^#.*", "", PATH.read_text("utf-8-sig"))
    for line in filter(None, re.sub(r"\n +", " ", text).splitlines()):
        if match := re.search(" " + ROW.pattern, line):
            sys.exit("%s: the row %s is indented" % (PATH, match[1]))
        if match := ATTRIBUTE.fullmatch(line):
            for row in select_rows(rows, match[2].split(",")):
                if match[1] == "expect":
                    row.expected_skips.append(match[3])
                else:
                    row.inputs += match[3].split()
        elif match := ROW.fullmatch(line):
            name, group, mode, seconds, runs, needs, command = match.groups()
            if any(row.name == name for row in rows):
                sys.exit("%s: two rows are named %s" % (PATH, name))
            require_one_program(name, command)
            rows.append(Row(name, group, mode, int(seconds), runs,
                            [] if needs == "-" else needs.split(","), command))
        else:
            sys.exit("%s: malformed row: %s" % (PATH, line))
    return rows


def write_seconds(row: Row, seconds: int) -> None:
    PATH.write_text(re.sub(
        r"(?m)^(%s +\S+ +\S+ )( *~?\d+)" % re.escape(row.name),
        lambda match: match[1] + str(seconds).rjust(len(match[2])),
        PATH.read_text()))
