"""Runs slices of the matrix on kvstore and Redis, and reports the differences
that no entry expects."""

import collections
import contextlib
import fnmatch
import functools
import os
import time
import unittest
from dataclasses import dataclass

from matrix import selection
from matrix.blocked_clients import blocking_kind
from matrix.cells import Cell
from matrix.commands import EXAMPLES, list_examples
from matrix.comparison import compare
from matrix.contexts import Context
from matrix.driver import Driver
from matrix.expectations import Expectations
from matrix.handover_driver import HandoverDriver
from matrix.servers import Deployment, redis_version, start_redis
from matrix.values import SIZES, Value, values_for
from support.clients.resp_client import RespClient
from support.redis import references

# Redis refuses OBJECT FREQ unless it evicts by frequency.
ALWAYS_FAILS = {"object|freq"}
BATCH_CELLS = 50
TEXT_MAX = 300
ALL_SIZES = os.environ.get("ALL_SIZES") == "1"


@dataclass(frozen=True)
class Slice:
    """A context with the sizes of the command's own types and of wrong ones."""

    context: str
    sizes: tuple = ("inline", "over", "large")
    wrong_sizes: tuple = ("inline",)


def small_slice(context):
    """A context without `large` values, which take half of the time. Like them,
    `over` values are not stored inline."""
    return Slice(context) if ALL_SIZES else Slice(context, ("inline", "over"))


def values_of(example, part):
    if not example.has_values:
        return [Value("absent", "string")]
    if example.uses_all_keys and not selection.VALUES:
        return values_for(["hash"], part.sizes[-1:], ())
    if not selection.VALUES:
        return values_for(example.kinds, part.sizes, part.wrong_sizes)
    return [value for value in values_for(example.kinds, SIZES, SIZES)
            if selection.matches(value.name, selection.VALUES)]


def is_runnable(example):
    """A selection of commands can also run those of Redis 7.0 on the newer
    servers."""
    if selection.COMMANDS:
        return references.is_available(example.words)
    return references.is_compared(example.words)


@functools.cache
def can_create(value):
    return value.is_missing or all(map(references.is_available,
                                       value.creation("key")))


def is_meaningful(cell):
    if not can_create(cell.value):
        return False
    if cell.context.deployment == "cold" and cell.value.is_missing:
        return False
    if cell.context.base == "blocked_retyped":
        return cell.value.size == "inline" and \
            cell.value.stored_as != blocking_kind(cell)
    return cell.example.has_values or not cell.context.has_blocked_clients


def batches_of(examples, part):
    """Yields lists of cells that can run together."""
    context = Context.parse(part.context)
    groups = collections.defaultdict(list)
    for example in examples:
        for value in values_of(example, part):
            cell = Cell(example, context, value)
            if is_meaningful(cell) and example.uses_all_keys:
                yield [cell]
            elif is_meaningful(cell):
                groups[example.is_data_command].append(cell)
    for cells in groups.values():
        for index, cell in enumerate(cells):
            cell.number = index % BATCH_CELLS
        for start in range(0, len(cells), BATCH_CELLS):
            yield cells[start:start + BATCH_CELLS]


def describe(difference, cells):
    first = cells[0]
    others = sorted({"%s in %s" % (cell.example.command, cell.context)
                     for cell in cells})
    return "\n".join([
        "%s: different %s (kvstore => Redis)" % (first, difference.aspect),
        "  %s => %s" % (difference.ours[:TEXT_MAX],
                        difference.theirs[:TEXT_MAX]),
        "  %d cells: %s" % (len(cells), ", ".join(others)[:TEXT_MAX]),
        "  MATRIX_COMMANDS='%s' MATRIX_CONTEXTS=%s MATRIX_VALUES=%s" % (
            first.example.command, first.context, first.value.name)])


class ComparingTest(unittest.TestCase):
    def run_matrix(self, name, slices):
        """`name` is that of the test program, as entries give it."""
        self.expectations = Expectations(redis_version(self))
        self.redis = Driver([start_redis(self).address])
        self.addCleanup(self.redis.close)
        self.unexpected = collections.defaultdict(list)
        self.has_succeeded = {}
        self.left_out = set()
        self.compared = set()
        self.seen = {"contexts": set(), "values": set()}
        if selection.CONTEXTS:
            slices = list(map(Slice, selection.CONTEXTS))
        by_deployment = collections.defaultdict(list)
        for part in slices:
            by_deployment[Context.parse(part.context).deployment].append(part)
        for deployment_name, parts in by_deployment.items():
            deployment = Deployment(self, deployment_name)
            examples = self.select_examples(deployment)
            with contextlib.closing(self.new_driver(deployment)) as driver:
                for part in parts:
                    self.run_slice(deployment, driver, examples, part)
            deployment.end()
        self.report(name)

    def new_driver(self, deployment):
        if deployment.name == "handover":
            return HandoverDriver(deployment)
        return Driver(deployment.addresses, deployment.after_setup)

    def select_examples(self, deployment):
        with contextlib.closing(RespClient(deployment.addresses[0])) as client:
            examples = [example for example in list_examples(client) if
                        selection.matches(example.command, selection.COMMANDS)]
        self.assertTrue(examples, "no command is selected")
        self.left_out.update(example.command for example in examples
                             if not is_runnable(example))
        return list(filter(is_runnable, examples))

    def run_slice(self, deployment, driver, examples, part):
        started = time.monotonic()
        count = 0
        for cells in batches_of(examples, part):
            expected = self.redis.run(cells)
            try:
                outcomes = driver.run(cells, self.redis)
                assert not deployment.has_lost_a_worker(), "a worker has exited"
            except (OSError, AssertionError) as error:
                self.fail("at or shortly before %s: %r\n%s" % (
                    driver.current, error, deployment.logs()))
            for cell, ours, theirs in zip(cells, outcomes, expected):
                self.check(cell, ours, theirs)
            count += len(cells)
        print("%s: %d cells in %.1f s" % (
            part.context, count, time.monotonic() - started), flush=True)

    def check(self, cell, ours, theirs):
        example = cell.example
        if cell.context.base == "alone" and example.is_data_command:
            self.has_succeeded[example.command] = \
                self.has_succeeded.get(example.command) or \
                not theirs.replies[0].startswith(b"-")
        names = {"commands": [example.command], "values": [cell.value.name],
                 "contexts": cell.context.parts}
        self.compared.add(example.command)
        for scope in self.seen:
            self.seen[scope].update(names[scope])
        for difference in compare(cell, ours, theirs):
            if not self.expectations.explain(names, difference):
                self.unexpected[difference].append(cell)

    def is_covered(self, field, text):
        """An entry may also name contexts and values of the other test, and
        commands that this version of Redis lacks."""
        if field == "commands" and text in self.left_out - self.compared:
            return False
        return selection.is_covered(field, text) and (
            field not in self.seen or fnmatch.filter(self.seen[field], text))

    def report(self, name):
        references.report_left_out(self.left_out)
        problems = [describe(*item) for item in self.unexpected.items()]
        problems += self.expectations.outdated(name, self.is_covered)
        if not selection.VALUES:
            problems += [
                "%s always fails on Redis: give it valid arguments in %s" %
                (command, EXAMPLES)
                for command, has_succeeded in self.has_succeeded.items()
                if not has_succeeded and command not in ALWAYS_FAILS]
        if problems:
            print(*problems, sep="\n", flush=True)
            self.fail("%d problems, which are printed above" % len(problems))
