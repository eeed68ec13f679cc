"""Reads the survey's rows, and checks them against the product's tables.

Each interface has a file of rows, whose syntax README.md describes.
"""

import json
import os
import re
import shlex
from collections.abc import Iterator
from fnmatch import fnmatchcase
from typing import NamedTuple

from peers.client import CONNECTIONS, DEPTH
from support.docs.command_list import read_table
from support.docs.manual import ROOT

FOLDER = os.path.dirname(os.path.abspath(__file__))
COMMANDS = "commands"
INTERFACES = COMMANDS, "http", "binary", "kvctl"
FLAGS = "writes", "zero", "miss", "varies"
VALUED_OPTIONS = ("as", "setup", "after", "beside", "ready", "expect", "header",
                  "input", "depth", "connections")
DATA_VERB_FILES = "data", "search", "moving"
# The connections and the depth of sizes whose operations are slow.
SHAPES = {"medium": (8, 1), "10k": (CONNECTIONS, 4), "100k": (CONNECTIONS, 1),
          "1m": (8, 1)}


class Row(NamedTuple):
    name: str
    interface: str
    kind: str  # of its data
    size: str
    request: str
    options: dict[str, str]

    @property
    def commands(self) -> str:
        """Its own commands, or the equivalent ones."""
        return self.options.get("as", self.request)

    @property
    def writes(self) -> bool:
        return "writes" in self.options

    @property
    def shape(self) -> dict[str, int]:
        connections, depth = SHAPES.get(self.size, (CONNECTIONS, DEPTH))
        return {
            "connections": int(self.options.get("connections", connections)),
            "depth": int(self.options.get(
                "depth", 1 if self.interface == "http" else depth))}


def repeat(text: str) -> str:
    """Expands 3*(a b) to `a b a b a b`, and 3*,(a) to `a,a,a`."""
    return re.sub(r"(\d+)\*([,;]?)\((.*?)\)", lambda match: (
        {"": " ", ";": " ; "}.get(match[2], match[2])).join(
            [match[3]] * int(match[1])), text)


def split_commands(text: str) -> list[list[str]]:
    return [shlex.split(part) for part in repeat(text).split(" ; ")]


def command_name(words: list[str], table: set[str]) -> str:
    """Returns the name in the command table, such as `XGROUP CREATE`."""
    pair = " ".join(words[:2]).upper()
    return pair if pair in table else words[0].upper()


def read_sections(interface: str) -> Iterator[tuple[str, str]]:
    """Yields each line, with its continuation lines, and its section."""
    with open(os.path.join(FOLDER, interface + ".txt")) as file:
        text = re.sub(r"\n +", " ", re.sub(r"(?m)^#.*\n", "", file.read()))
    section = ""
    for line in filter(None, text.splitlines()):
        if line.startswith("["):
            section = line.strip("[]")
        else:
            yield section, line


def parse_options(texts: list[str]) -> dict[str, str]:
    options = dict(text.partition(" ")[::2] for text in texts)
    for name, value in options.items():
        if name not in (VALUED_OPTIONS if value else FLAGS):
            raise ValueError("invalid option of a row: %s %s" % (name, value))
    return options


def parse_rows(interface: str, section: str, line: str) -> Iterator[Row]:
    heading, *defaults = section.split(" | ")
    kind, *sizes = heading.split()
    request, *options = line.split(" | ")
    if match := re.match(r"([a-z0-9.-]+): (.*)", request):
        label, request = match.groups()
    else:
        label = request.split()[0].lower()
    if interface != COMMANDS:
        label = interface + ":" + label
    for size in sizes or [None]:
        yield Row(label + "/" + size if size else label, interface, kind,
                  size or "small", request, parse_options(defaults + options))


def read_rows() -> list[Row]:
    return [row for interface in INTERFACES
            for section, line in read_sections(interface)
            if section != "omitted"
            for row in parse_rows(interface, section, line)]


def read_omissions(interface: str) -> dict[str, str]:
    """Returns the reason for each pattern of operations without rows."""
    lines = [line.split(": ") for section, line in read_sections(interface)
             if section == "omitted"]
    return {pattern: reason for reason, patterns in lines
            for pattern in patterns.split(", ")}


def read_source(path: str) -> str:
    with open(os.path.join(ROOT, path)) as file:
        return file.read()


def read_opcodes() -> dict[str, int]:
    return {word: int(number, 16) for number, word in re.findall(
        r'FRAME_OPCODE\(\w+, (\w+), "(\w+)"',
        read_source("common/protocols/binary/protocol.def"))}


def list_operations(interface: str) -> set[str]:
    """Returns all that the product has, from its own tables."""
    if interface == COMMANDS:
        return set(read_table()[0])
    if interface == "binary":
        return set(read_opcodes())
    if interface == "http":
        paths = json.loads(read_source("frontend/http/openapi.json"))["paths"]
        return {method.upper() + " " + path for path in paths
                for method in paths[path] if method != "parameters"}
    return {" ".join(filter(None, words)) for name in DATA_VERB_FILES
            for words in re.findall(
                r'VERB\("([\w-]+)", (?:NULL|"([\w-]+)")',
                read_source("kvctl/cli/verbs_%s.def" % name))}


def operations_of(row: Row, operations: set[str]) -> set[str]:
    """Returns the operations that the row times."""
    if row.interface == COMMANDS:
        return {command_name(words, operations)
                for words in split_commands(row.request)}
    words = row.request.split()
    if row.interface == "http":
        path = re.sub(r"(?<=^/-/indexes/).*", "{name}", words[1].split("?")[0])
        path = re.sub(r"(?<=^/-/command/).*/.*", "{words}", path)
        return {words[0] + " " + re.sub(r"\{(new|out)\}", "{key}", path)}
    return {" ".join(words[:2]) if " ".join(words[:2]) in operations
            else words[0]}


def find_gaps(interface: str, rows: list[Row]) -> list[str]:
    """Returns a message for each disagreement with the product's table."""
    operations = list_operations(interface)
    timed = {name for row in rows if row.interface == interface
             for name in operations_of(row, operations)}
    gaps = ["a row times the unknown " + name for name in timed - operations]
    explained = set()
    for pattern in read_omissions(interface):
        matches = {name for name in operations - timed
                   if fnmatchcase(name, pattern)}
        explained |= matches
        if not matches:
            gaps.append("%s omits nothing" % pattern)
    return sorted(gaps + ["%s has no row and no reason" % name
                          for name in operations - timed - explained])
