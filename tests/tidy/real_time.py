#!/usr/bin/python3
"""Prints where a system test depends on real time. Run by tests/tidy/tidy.sh.

That is a sleep, or a failure timeout of its own. The suite "alone" is exempt.
tests/tidy/real_time_uses has the other exceptions, and an exception that
nothing needs is reported too.
"""

import ast
import glob
import os
import re
from collections.abc import Iterator

USES = "tests/tidy/real_time_uses"
# The timeouts of tests/support/nodes/timeouts.py, as a setting or a variable.
NAME = r"(election|park|write|stop|request|heartbeat)_timeout"
# The dotted name alone is the argument of expiring().
TIMEOUT = re.compile(rf"{NAME}: |^{NAME}$|KVSTORE_\w*{NAME}(=|$)",
                     re.IGNORECASE)
# Also the waits that nothing can end early.
SLEEP = re.compile(r"(\w+\.)?sleep\(|(threading\.)?Event\(\)\.wait\(|"
                   r"(select\.)?select\(\[\], \[\], \[\]")
# The program, in a list of arguments or in a shell command.
SLEEP_PROGRAM = re.compile(r"^sleep$|\bsleep \.?\d")
SLEEP_ADVICE = "sleeps; wait for a condition or a point, or move the clock"
TIMEOUT_ADVICE = "sets a failure timeout; use node_clock.expiring()"


def advice_for(node: ast.AST) -> str | None:
    match node:
        case ast.alias(name="sleep"):  # its calls may have any name
            return SLEEP_ADVICE
        case ast.Call(func=ast.Name(name) | ast.Attribute(attr=name)):
            if name == "Timer" or name in ("sleep", "wait", "select") and \
                    SLEEP.match(ast.unparse(node)):
                return SLEEP_ADVICE
        case ast.Constant(str(text)) | ast.keyword(str(text)):
            if TIMEOUT.search(text):
                return TIMEOUT_ADVICE
            if SLEEP_PROGRAM.search(text):
                return SLEEP_ADVICE
    return None


def find_uses(node: ast.AST, function: str) -> Iterator[tuple[str, int, str]]:
    """Yields the outermost function, the line and the advice of each use."""
    if "runs_alone" in map(ast.unparse, getattr(node, "decorator_list", ())):
        return
    if isinstance(node, ast.FunctionDef) and function == "-":
        function = node.name
    if advice := advice_for(node):
        yield function, node.lineno, advice
    for child in ast.iter_child_nodes(node):
        yield from find_uses(child, function)


def read_exceptions() -> dict[tuple[str, str], int]:
    exceptions = {}
    with open(USES) as file:
        for number, line in enumerate(file, 1):
            words = line.split()
            if not words or line.startswith("#"):
                continue
            if len(words) < 3:
                print("%s:%d: needs a test, a function and a reason" % (
                    USES, number))
            else:
                exceptions["tests/system/" + words[0], words[1]] = number
    return exceptions


def list_tests_that_run_alone() -> set[str]:
    with open("tests/suite.txt") as file:
        return {"tests/" + words[3] for words in map(str.split, file)
                if len(words) == 4 and words[2] == "alone"}


def main() -> None:
    exceptions = read_exceptions()
    exempt = list_tests_that_run_alone()
    needed = set()
    for path in sorted(glob.glob("tests/system/**", recursive=True)):
        if path in exempt or not os.path.isfile(path):
            continue
        with open(path, "rb") as file:
            text = file.read()
        if not path.endswith(".py") and b"python" not in text[:20]:
            continue
        for function, line, advice in find_uses(ast.parse(text), "-"):
            needed.add((path, function))
            if (path, function) not in exceptions:
                print("%s:%d: %s %s" % (path, line, function, advice))
    for use in exceptions.keys() - needed:
        print("%s:%d: nothing needs this exception" % (USES, exceptions[use]))


if __name__ == "__main__":
    main()
