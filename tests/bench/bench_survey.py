#!/usr/bin/python3
"""Times every command of the command table beside Redis 8.8, on small and large
data. Also times the HTTP routes, the operations of the binary protocol and the
data verbs of kvctl, beside the equivalent commands. All servers sync each
write. README.md describes the method.

The exit code is 1 if a row has failed. A failed row has no figures. After
Ctrl-C, the report has the rows that were complete.
"""

import argparse
import contextlib
import functools
import itertools
import json
import os
import random
import sys
from collections.abc import Iterator
from fnmatch import fnmatchcase

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from bench_peers import Benchmark
from peers.client import InvalidRun
from peers.report import OURS
from peers.rows import call
from peers.servers import CORES, Kvstore, Server
from survey.data import Data
from survey.report import BASELINE, OUR_COMMAND, Measured, Samples, print_report
from survey.rows import (COMMANDS, INTERFACES, Row, find_gaps, read_omissions,
                         read_rows, split_commands)
from survey.runs import RowRun, Sample, load_data

# A server is idle once it has used almost no CPU time for this long.
IDLE_SECONDS = 0.02
# The servers' replies to a row may differ by this factor in their number of
# values, since their pages and random choices differ.
VALUES_RATIO_MAX = 1.25


def data_key(row: Row) -> tuple[str, str, bool]:
    return row.kind, row.size, "{other}" in row.request


def group_rows(rows: list[Row]) -> Iterator[list[Row]]:
    """Yields the rows that share servers: those that only read the same data.
    A row that writes has servers of its own."""
    def shared(row: Row) -> tuple:
        return (*data_key(row), row.interface, row.options.get("setup", ""),
                row.name if row.writes else "")
    for _, group in itertools.groupby(sorted(rows, key=shared), shared):
        yield list(group)


def has_commands(server: Server, row: Row) -> bool:
    if row.commands.startswith("--rdb"):  # off by default in kvstore
        return not isinstance(server, Kvstore)
    return all(call(server.port, "COMMAND", "INFO", *(
        words[0] for words in split_commands(row.commands))))


def check_values(row: Row, samples: Samples) -> None:
    values = {name: rounds[-1].values for name, rounds in samples.items()
              if row.interface == COMMANDS or name not in (OURS, BASELINE)}
    if values and "varies" not in row.options and \
            max(values.values()) > VALUES_RATIO_MAX * min(values.values()):
        raise InvalidRun("the replies differ in their number of values: " +
                         ", ".join("%s %.1f" % pair for pair in values.items()))


class Survey:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.benchmark = Benchmark(argparse.Namespace(
            **{**vars(options), "baseline": [*filter(None, [options.baseline])]}
        ), options.peers)
        self.failures: dict[str, str] = {}
        self.find_data = functools.lru_cache(1)(
            functools.partial(Data, seed=options.seed, scale=options.scale))

    def names_for(self, row: Row) -> list[str]:
        return [OURS, *[BASELINE] * bool(self.options.baseline),
                *[OUR_COMMAND] * (row.interface != COMMANDS),
                *self.options.peers * (row.kind != "document")]

    def start_server(self, stack: contextlib.ExitStack, name: str,
                     rows: list[Row]) -> Server:
        server = stack.enter_context(self.benchmark.new_server(
            {OUR_COMMAND: OURS, BASELINE: self.options.baseline}.get(
                name, name)))
        server.idle_seconds = IDLE_SECONDS
        if not isinstance(server, Kvstore):
            server.options["repl-diskless-sync-delay"] = "0"  # for --rdb
        stack.enter_context(server.start())
        load_data(self.benchmark.build, server.port, rows[0],
                  self.find_data(*data_key(rows[0])))
        if not rows[0].writes:
            server.checkpoint()
        return server

    def measure_row(self, row: Row, servers: dict[str, Server], number: int,
                    samples: Samples) -> None:
        names = list(servers)
        first = number % len(names)
        seconds = self.options.seconds * max(1, os.getloadavg()[0] / len(CORES))
        for name in names[first:] + names[:first]:
            if name != OURS and not has_commands(servers[name], row):
                continue
            try:
                samples.setdefault(name, []).append(RowRun(
                    row, self.find_data(*data_key(row)), servers[name],
                    name in (OURS, BASELINE), self.benchmark.build,
                    self.options.seed + number).measure(seconds))
            except InvalidRun as error:
                raise InvalidRun("%s: %s" % (name, error)) from error
        check_values(row, samples)

    def measure_group(self, rows: list[Row]) -> list[Measured]:
        samples: dict[str, Samples] = {row.name: {} for row in rows}
        for number in range(self.options.rounds):
            with contextlib.ExitStack() as stack:
                servers = {name: self.start_server(stack, name, rows)
                           for name in self.names_for(rows[0])}
                for row in rows:
                    try:
                        self.measure_row(row, servers, number,
                                         samples[row.name])
                    except InvalidRun as error:
                        self.failures[row.name] = str(error)
        return [Measured(row.name, row.interface,
                         str(self.find_data(*data_key(row))), samples[row.name])
                for row in rows if row.name not in self.failures]


def select_rows(rows: list[Row], patterns: list[str]) -> list[Row]:
    """A pattern names rows with or without their size, or an interface."""
    def matches(row: Row, pattern: str) -> bool:
        return pattern == row.interface or any(
            fnmatchcase(name, pattern.lower())
            for name in (row.name, row.name.split("/")[0]))
    for pattern in patterns:
        if not any(matches(row, pattern) for row in rows):
            sys.exit("No row matches %s; --list shows them." % pattern)
    return [row for row in rows
            if any(matches(row, pattern) for pattern in patterns)]


def read_results(paths: list[str]) -> tuple[list[Measured], dict[str, str]]:
    measured, failures = [], {}
    for path in paths:
        with open(path) as file:
            results = json.load(file)
        print(results["heading"])
        failures.update(results["failures"])
        measured += [Measured(*row, {
            name: [Sample(*fields) for fields in rounds]
            for name, rounds in samples.items()})
            for *row, samples in results["rows"]]
    return measured, failures


def run_survey(options: argparse.Namespace,
               rows: list[Row]) -> tuple[list[Measured], dict[str, str]]:
    survey = Survey(options)
    part, parts = map(int, options.part.split("/"))
    groups = list(group_rows(rows))[part - 1::parts]
    heading = ("Seed %d, scale %g, set-up %s, load %.1f. Medians of %d rounds "
               "of %g s. kvstore is %s." % (
                   options.seed, options.scale, options.setup,
                   os.getloadavg()[0], options.rounds, options.seconds,
                   survey.benchmark.builds[OURS]))
    print(heading, flush=True)
    measured = []
    for number, group in enumerate(groups):
        if sys.stderr.isatty():
            print("\033[K%d/%d %s" % (number + 1, len(groups), group[0].name),
                  end="\r", file=sys.stderr)
        try:
            measured += survey.measure_group(group)
        except KeyboardInterrupt:
            survey.failures["part " + options.part] = (
                "interrupted; %d rows were NOT RUN" %
                sum(map(len, groups[number:])))
            break
    if options.results:
        with open(options.results, "w") as file:
            json.dump({"heading": heading, "rows": measured,
                       "failures": survey.failures}, file)
    return measured, survey.failures


def print_list(rows: list[Row]) -> None:
    for row in rows:
        print("%-36s %s" % (row.name, row.request))
    for interface in sorted({row.interface for row in rows}):
        for pattern, reason in read_omissions(interface).items():
            print("No row for %s (%s): %s" % (pattern, interface, reason))


def parse_options(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("build", help="the build directory with the clients")
    add("rounds", type=int, nargs="?", default=1)
    add("--rows", nargs="+", default=["*"],
        help="names such as hset or hset/large, patterns such as 'z*' or "
        "'*/1m', or interfaces: " + ", ".join(INTERFACES))
    add("--part", default="1/1", metavar="I/N",
        help="run only the Ith of N parts of these rows")
    add("--seconds", type=float, default=0.2,
        help="of each run; longer by the load of a busy machine")
    add("--scale", type=float, default=1,
        help="multiplies the numbers of keys and elements, for a quick trial")
    add("--seed", type=int, default=random.randrange(1, 10 ** 6),
        help="draws the sizes; random by default")
    add("--peers", nargs="*", default=["redis"], choices=["redis", "valkey"])
    add("--setup", default="pinned", choices=["pinned", "typical"])
    add("--programs", help="the build directory of kvstore, if it is not BUILD")
    add("--baseline", help="another build of kvstore to measure: a release, a "
        "git revision or a build directory")
    add("--sort", default="rate", choices=["rate", "cpu"])
    add("--results", metavar="FILE", help="also save the measurements")
    add("--report", nargs="+", metavar="FILE",
        help="only print one report from saved measurements")
    add("--list", action="store_true",
        help="only list the rows, and the reasons for having none")
    return parser.parse_args(arguments)


def main(arguments: list[str]) -> int:
    options = parse_options(arguments)
    rows = read_rows()
    for interface in INTERFACES:
        for gap in find_gaps(interface, rows):
            print("survey/%s.txt: %s" % (interface, gap))
    rows = select_rows(rows, options.rows)
    if options.list:
        print_list(rows)
        return 0
    measured, failures = read_results(options.report) if options.report \
        else run_survey(options, rows)
    print_report(measured, options.sort)
    for name, cause in failures.items():
        print("%s FAILED: %s" % (name, cause))
    return int(bool(failures))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
