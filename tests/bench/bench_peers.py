#!/usr/bin/python3
"""Compares a node with Redis 8.8, Valkey 9.1 and Kvrocks, all of which sync
each write, and with a Valkey that syncs once a second: commands on large
collections, applications, tail latency, and data that is not in memory.

NEWER_SERVERS names the directory with the peers' programs. A peer that is not
there is left out. README.md describes the rows and the set-ups.

The exit code is 1 if a row has failed, or if --peers names a missing server. A
failed row has no figures. A row that needs a memory cap is reported as NOT RUN
if the machine allows none.
"""

import argparse
import contextlib
import os
import shutil
import statistics
import sys
import tempfile
import time
from typing import Callable, Iterable, Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from compare.baseline import find_build
from control_group import ControlGroup
from peers.cold_data import drop_pages
from peers.replicated import KvstoreCluster, ReplicatedRedis
from peers.report import OURS, Rounds, print_report
from peers.rows import (CONNECTIONS, DEPTH, MEMORY_CAP_BYTES,
                        NEED_NODE_MODULES, ROWS, InvalidRun, Row, Run,
                        encode_fill, node_modules)
from peers.runs import measure_run, store_data
from peers.servers import (CORES, EVERYSEC, PROGRAMS, SERVERS, Kvrocks,
                           Kvstore, Redis, Server, find_setup)

# Without AOF rewrites, Redis and Valkey have no background work. A shorter run
# then gives the same rate, if the row's data does not grow.
STEADY_DIVISOR = 3

# Kvrocks syncs each command of a pipeline separately, so it gets this many
# times fewer requests.
KVROCKS_DIVISOR = 100

# BullMQ refuses Kvrocks, which reports the version of Redis 4. A rank costs it
# a scan of the set, so the leaderboard would take a quarter of an hour.
NOT_ON_KVROCKS = "bullmq", "leaderboard", "zrevrank"

PLAIN_ROW = Row("", "", None, 0)  # needs nothing special of a server

GROUPS = {"all": [row.name for row in ROWS],
          "core": "bullmq zadd zincrby hset sadd rpop set get".split(),
          "frontends": [row.name for row in ROWS if row.frontends],
          "replicated": [row.name for row in ROWS if row.is_replicated],
          "capped": [row.name for row in ROWS if row.is_capped]}


class NotRun(Exception):
    """The machine lacks what a row needs."""


def takes_part(peer: str, row: Row) -> bool:
    if row.is_replicated:
        return peer not in ("kvrocks", EVERYSEC)
    if peer == "kvrocks":
        return not row.name.startswith(NOT_ON_KVROCKS)
    return not row.is_cold and not row.is_capped


@contextlib.contextmanager
def memory_cap() -> Iterator[ControlGroup]:
    try:
        group = ControlGroup(MEMORY_CAP_BYTES)
    except OSError as error:
        raise NotRun("the memory cap needs a control group: %s" % error)
    try:
        yield group
    finally:
        group.remove()


def new_directory() -> tempfile.TemporaryDirectory:
    """Not in /tmp, which may be in memory."""
    return tempfile.TemporaryDirectory(prefix="kvstore-bench-", dir=os.getcwd())


class Benchmark:
    def __init__(self, options: argparse.Namespace, peers: list[str]) -> None:
        self.options = options
        self.build = os.path.abspath(options.build)
        self.setup = find_setup(options.setup, self.build)
        self.builds = {OURS: find_build(options.programs or self.build),
                       **{name: find_build(name) for name in options.baseline}}
        self.peers = peers

    def make_server(self, name: str, row: Row, directory: str) -> Server:
        setup = self.setup
        # On one processor, a node gives its clients to only two frontends.
        if row.frontends or row.is_replicated:
            setup = setup._replace(server_cores=CORES, client_cores=CORES)
        if name in self.builds:
            kind = KvstoreCluster if row.is_replicated else Kvstore
            return kind(setup, directory, self.builds[name])
        if name == "kvrocks":
            return Kvrocks(setup, directory, name)
        kind = ReplicatedRedis if row.is_replicated else Redis
        return kind(setup, directory, name)

    @contextlib.contextmanager
    def new_server(self, name: str, row: Row = PLAIN_ROW) -> Iterator[Server]:
        """Yields a server that has no data, and is not started."""
        with new_directory() as directory:
            server = self.make_server(name, row, directory)
            server.configure(row)
            try:
                yield server
            except InvalidRun as error:
                raise InvalidRun(f"{name}: {error}") from error

    def names_for(self, row: Row) -> list[str]:
        return [*self.builds,
                *(name for name in self.peers if takes_part(name, row))]

    def count_for(self, row: Row, name: str) -> int:
        count = int(row.count * self.options.scale)
        if name == "kvrocks" and not (
                row.is_latency or row.is_cold or row.is_capped):
            count //= KVROCKS_DIVISOR
        elif name in PROGRAMS and row.is_steady and not self.setup.rewrites_aof:
            count //= STEADY_DIVISOR
        # redis-benchmark begins with a whole pipeline on each connection.
        return max(count, CONNECTIONS * DEPTH)

    @contextlib.contextmanager
    def stored_data(self, name: str, row: Row,
                    requests: Iterable[bytes]) -> Iterator[str]:
        """Yields the data directory of a server that has stopped."""
        with new_directory() as directory:
            with self.new_server(name, row) as server:
                with server.start():
                    store_data(server, requests)
                # kvstore merges level 0 when it starts, which reads the tables.
                with server.start():
                    server.wait_until_idle()
                data = shutil.move(server.data, directory)
            yield data

    def measure_row(self, row: Row) -> Rounds:
        size = max(1, int(row.size * self.options.scale))
        names = self.names_for(row)
        results = {name: [] for name in names}
        with contextlib.ExitStack() as stack:
            group = stack.enter_context(memory_cap()) if row.is_capped else None
            # Only a server that is stopped has no pages mapped or cached, and a
            # cached page counts for the group that has read it. So each round
            # of a cold or capped row starts on a copy of the same files.
            stored = {name: stack.enter_context(
                self.stored_data(name, row, encode_fill(row, size)))
                for name in names if row.is_cold or row.is_capped}
            requests = [] if stored else list(encode_fill(row, size))
            for number in range(self.options.rounds):
                first = number % len(names)
                for name in names[first:] + names[:first]:
                    with self.new_server(name, row) as server:
                        server.group = group
                        if stored:
                            shutil.copytree(stored[name], server.data)
                            drop_pages(server.data)
                        with server.start():
                            if not stored:
                                store_data(server, requests)
                            results[name].append(measure_run(row, server, Run(
                                self.build, server.port,
                                self.count_for(row, name), size, number + 1,
                                server.quorum_wait)))
        return results

    def measure_empty(self, name: str) -> float:
        """Returns the memory of an idle server without data, in MiB."""
        sizes = []
        for _ in range(min(3, self.options.rounds)):
            with self.new_server(name) as server, server.start():
                server.wait_until_idle()
                sizes.append(server.memory_bytes() / (1 << 20))
        return statistics.median(sizes)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("build", help="the build directory with the clients")
    parser.add_argument("rounds", type=int)
    parser.add_argument("--rows", nargs="+", default=["all"],
                        choices=[*GROUPS, *GROUPS["all"]])
    parser.add_argument("--setup", default="pinned",
                        choices=["pinned", "typical"])
    parser.add_argument("--peers", nargs="*", choices=list(PROGRAMS))
    parser.add_argument("--programs", help="the build directory of the column "
                        "\"kvstore\", if it is not BUILD")
    parser.add_argument("--baseline", nargs="+", default=[],
                        help="further builds of kvstore to measure: releases, "
                        "git revisions or build directories")
    parser.add_argument("--scale", type=float, default=1,
                        help="multiplies all sizes and request counts")
    return parser.parse_args()


def installed(names: list, is_installed: Callable[[str], bool]) -> list:
    missing = [name for name in names if not is_installed(name)]
    if missing:
        print("Left out: %s. `make bench-peers-deps` installs what is missing."
              % ", ".join(missing))
    return [name for name in names if name not in missing]


def main() -> int:
    options = parse_options()
    names = list(PROGRAMS) if options.peers is None else options.peers
    peers = installed(names, lambda name: os.path.exists(
        os.path.join(SERVERS, PROGRAMS[name])))
    if options.peers and peers != names:
        return 1
    wanted = installed(
        [name for word in options.rows for name in GROUPS.get(word, [word])],
        lambda name: name not in NEED_NODE_MODULES or os.path.isdir(
            node_modules(options.build)))
    if names and not peers:
        return 0
    benchmark = Benchmark(options, peers)
    rows = [row for row in ROWS if row.name in wanted]
    measured, has_failed = [], False
    for row in rows:
        start = time.monotonic()
        try:
            measured.append((row, benchmark.measure_row(row)))
            print("%s took %.0f s" % (row.name, time.monotonic() - start),
                  flush=True)
        except NotRun as error:
            print("%s NOT RUN: %s" % (row.name, error), flush=True)
        except InvalidRun as error:
            print("%s FAILED: %s" % (row.name, error), flush=True)
            has_failed = True
    print("\nSet-up: %s. Medians of %d rounds, at scale %g. kvstore is %s." % (
        options.setup, options.rounds, options.scale, benchmark.builds[OURS]))
    print_report(measured, {name: benchmark.measure_empty(name)
                            for name in [*benchmark.builds, *peers]})
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
