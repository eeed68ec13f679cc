"""Runs the examples marked `<!-- transcript -->`, and compares their output.

A line that begins with `$ ` goes to a shell, and must exit with 0. One that
begins with `> ` is a Redis command. `A> ` and `B> ` are two connections, and a
line that begins with `A: ` is received on A at that point. In the output, `...`
stands for any text within a line, or alone for any lines, and a time for any
time.
"""

import contextlib
import itertools
import re
import unittest
from collections.abc import Container

from support.docs.manual import PAGES, TIME, Example, examples, steady
from support.docs.redis_session import RedisSession
from support.docs.shell import Shell

# Those of tests/system/docs/test_transcript_setups.
FURTHER_SETUPS = "bucket", "follow", "cluster", "shards"
ROOT_NOTE = re.compile(r"(?m)^kvctl: note: .* is owned by root, .*\n")


def transcripts(
        setups: Container[str] | None = None) -> dict[str, list[Example]]:
    """Returns those with one of the setups, by page."""
    pages: dict[str, list[Example]] = {}
    for page in PAGES:
        for block in examples(page):
            if block.name == "transcript" and (
                    setups is None or block.setup in setups):
                pages.setdefault(page, []).append(block)
    return pages


def line_pattern(line: str) -> str:
    if line.strip() == "...":
        return r"(?:.*\n)*"
    parts = re.split(r"(%s|\.\.\.|(?<=\S)  +)" % TIME, steady(line))
    parts[::2] = map(re.escape, parts[::2])
    # The columns of a table are as wide as their contents.
    parts[1::2] = [".*" if part == "..." else " +" if part.isspace() else TIME
                   for part in parts[1::2]]
    return "".join(parts) + r" *\n"


def matches(expected: list[str], shown: str) -> bool:
    """Empty lines do not count."""
    lines = ROOT_NOTE.sub("", steady(shown)).splitlines()
    return re.fullmatch("".join(map(line_pattern, expected)), "".join(
        line + "\n" for line in lines if line)) is not None


def check_output(test: unittest.TestCase, expected: list[str],
                 shown: str) -> None:
    test.assertTrue(matches(expected, shown), "\n".join(
        ["the page shows:", *expected, "but got:", shown]))


def replies_by_connection(prompt: str, expected: list[str]) -> list[
        tuple[str, list[str]]]:
    lines = [(line[0] + ">", line[3:]) if re.match("[A-Z]: ", line) else
             (prompt, line) for line in expected]
    return [(name, [line for _, line in group])
            for name, group in itertools.groupby(lines, lambda pair: pair[0])]


def follow(test: unittest.TestCase, block: Example, shell: Shell) -> None:
    """Stops at the block's first failure. Its connections end with it."""
    with test.subTest(page=block.page, line=block.line), \
            contextlib.ExitStack() as connections:
        sessions: dict[str, RedisSession] = {}
        for prompt, command, expected in block.commands():
            if prompt and prompt not in sessions:
                sessions[prompt] = connections.enter_context(
                    RedisSession(shell.redis_address()))
            if prompt:
                sessions[prompt].send(command)
            replies = replies_by_connection(prompt, expected)
            if not prompt:
                code, shown = shell.type_on_terminal(command)
                test.assertEqual(code, 0, command + "\n" + shown)
                check_output(test, dict(replies).get("", []),
                             shell.with_documented_ports(shown))
            for name, lines in replies:
                if name:
                    check_output(test, lines, shell.with_documented_ports(
                        "\n".join(sessions[name].receive())))
        for prompt, session in sessions.items():
            test.assertEqual(session.unanswered, 0, "a reply is not shown for "
                             + prompt)
