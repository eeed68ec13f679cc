#!/usr/bin/python3
"""Compares a node with Redis 8.8, Valkey 9.1 and Kvrocks, all of which sync
each write, and with a Valkey that syncs once a second: commands on large
collections, applications, and tail latency.

    bench_peers.py BUILD ROUNDS [options]

NEWER_SERVERS names the directory with the peers' programs. A peer that is not
there is left out. README.md describes the rows.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import time
from types import SimpleNamespace
from typing import Callable, Iterator, NamedTuple, Union

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from bench_servers import BUILD, CORES, HALF, ROUNDS
from compare.baseline import find_build
from load import TICKS, Peer, cpu_seconds, free_port
from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.metrics import metric
from support.nodes.node import Node

SERVERS = os.environ.get("NEWER_SERVERS", "build/servers")
EVERYSEC = "valkey-everysec"
PROGRAMS = {"redis": "redis-server", "valkey": "valkey-server",
            "kvrocks": "kvrocks", EVERYSEC: "valkey-server"}
MODULES = os.path.join(BUILD, "bench", "node_modules")
CONNECTIONS = 50
VALUE = "x" * 100
MILLION = 1000000
FILL_ELEMENTS = 1000  # in one command

# Redis and Valkey have no background work here, so a shorter run gives the same
# rate if the row's data does not grow.
STEADY_DIVISOR = 3

# Kvrocks syncs each command of a pipeline separately, so it gets this many
# times fewer requests.
KVROCKS_DIVISOR = 100

# BullMQ refuses Kvrocks, which reports the version of Redis 4. A rank costs it
# a scan of the set, so the leaderboard would take a quarter of an hour.
NOT_ON_KVROCKS = "bullmq", "bullmq-large", "leaderboard"

# The flushes and compactions that each run of a row must include.
NOTHING, FLUSH, COMPACTION = (0, 0), (1, 0), (4, 1)

Server = Union[Node, Peer]
Builds = dict[str, str]  # of kvstore: a column's name, and its directory


class Run(NamedTuple):
    """The parameters of one measurement."""
    port: int
    count: int  # of units
    size: int  # of the row's collection or key space
    seed: int


class Row(NamedTuple):
    name: str
    title: str
    measure: Callable[[Run], float]
    count: int
    work: tuple[int, int]
    size: int = MILLION
    # The command that stores the row's data, and its words for an element.
    fill: tuple = ()
    is_steady: bool = False
    is_latency: bool = False


class Result(NamedTuple):
    figure: float  # units per second, or milliseconds
    cpu_us: float  # for each unit
    flushes: int
    compactions: int


def run_client(*arguments: object, **options: object) -> str:
    return subprocess.run(list(map(str, arguments)), check=True, text=True,
                          stdout=subprocess.PIPE, timeout=600,
                          **options).stdout


def command(text: str, spread: int = 1) -> Callable[[Run], float]:
    """Sends a command at depth 16. Each # is a number below spread * size."""
    def measure(run: Run) -> float:
        output = run_client(
            "redis-benchmark", "-p", run.port, "-c", CONNECTIONS, "-P", 16,
            "-n", run.count, "-r", run.size * spread, "--csv",
            *text.replace("#", "__rand_int__").split(),
            stderr=subprocess.DEVNULL)
        return float(output.splitlines()[-1].split(",")[1].strip('"'))
    return measure


def units(text: str, rate: int = 0) -> Callable[[Run], float]:
    """Sends the commands of a unit together, one unit at a time."""
    def measure(run: Run) -> float:
        return float(run_client(
            os.path.join(BUILD, "tests", "bench", "bench_pipelines"),
            "-k", run.size, "-s", run.seed, *(["-r", rate] if rate else []),
            run.port, CONNECTIONS, 1, run.count, text))
    return measure


def bullmq(run: Run) -> float:
    return float(run_client(
        "node", os.path.join(os.path.dirname(__file__), "bench_bullmq.js"),
        run.port, run.count, 50, env=dict(os.environ, NODE_PATH=MODULES)))


def latency(name: str, text: str, rate: int, seconds: int, fill: tuple) -> Row:
    return Row(name + "-latency", "%s at %d/s" % (name.upper(), rate),
               units(text, rate), rate * seconds,
               NOTHING if name == "get" else FLUSH, fill=fill, is_latency=True)


def scattered(number: int) -> int:
    """Returns a score that is unrelated to the order of the members."""
    return number * 2654435761 % (2 * MILLION)


STRINGS = "MSET", lambda i: ("key:%012d" % i, VALUE)
SCORES = "ZADD scores", lambda i: (scattered(i), "member:%012d" % (2 * i))

# A collection starts with a half or a third of the members that its commands
# can name. The counts suffice for memtables of 32 MiB.
ROWS = [
    Row("bullmq", "BullMQ, 50 jobs at a time", bullmq, 15000, FLUSH),
    Row("bullmq-large", "BullMQ beside 1 M keys", bullmq, 15000, FLUSH,
        fill=STRINGS),
    Row("zadd", "ZADD into a set of 1 M",
        command("ZADD scores # member:#", 2), 600000, COMPACTION, fill=SCORES),
    Row("zincrby", "ZINCRBY in a set of 1,000",
        command("ZINCRBY board 1 member:#"), 1200000, FLUSH, 1000,
        ("ZADD board", lambda i: (0, "member:%012d" % i)), is_steady=True),
    Row("hset", "HSET into a hash of 1 M",
        command("HSET hash field:# " + VALUE, 2), 1000000, COMPACTION,
        fill=("HSET hash", lambda i: ("field:%012d" % (2 * i), VALUE))),
    Row("sadd", "SADD into a set of 1 M",
        command("SADD set member:#", 3), 2000000, COMPACTION,
        fill=("SADD set", lambda i: ("member:%012d" % (3 * i),))),
    Row("rpop", "RPOP from a list of 2 M", command("RPOP list"), 2000000,
        FLUSH, 2 * MILLION, ("LPUSH list", lambda i: (VALUE,)), is_steady=True),
    Row("set", "SET", command("SET key:# " + VALUE), 1800000, COMPACTION,
        fill=STRINGS, is_steady=True),
    Row("get", "GET", command("GET key:#"), 1200000, NOTHING, fill=STRINGS),
    Row("limiter", "sliding-window rate limiter",
        units("MULTI;ZREMRANGEBYSCORE rate:%d 0 %w;ZADD rate:%d %t %t;"
              "ZCARD rate:%d;PEXPIRE rate:%d 1000;EXEC"), 180000, FLUSH, 1000,
        is_steady=True),
    Row("sessions", "session store",
        units("GET session:%d;SET session:%d " + 5 * VALUE + " EX 1800"),
        450000, COMPACTION, 100000,
        ("MSET", lambda i: ("session:%d" % i, 5 * VALUE)), is_steady=True),
    Row("leaderboard", "leaderboard",
        units("ZINCRBY players 10 player:%d;ZREVRANK players player:%d;"
              "ZREVRANGE players 0 9 WITHSCORES"), 390000, COMPACTION, 100000,
        ("ZADD players", lambda i: (scattered(i) % 10000, "player:%d" % i)),
        is_steady=True),
    latency("get", "GET %k", 20000, 4, STRINGS),
    latency("set", "SET %k " + VALUE, 10000, 16, STRINGS),
    latency("zadd", "ZADD scores %d new:%t", 10000, 6, SCORES),
]
GROUPS = {"all": [row.name for row in ROWS],
          "core": "bullmq zadd zincrby hset sadd rpop set get".split()}


def start_peer(name: str, directory: str) -> Peer:
    port = free_port()
    settings = {"port": port, "bind": "127.0.0.1", "dir": directory}
    if name == "kvrocks":
        settings.update({"workers": 8, "rocksdb.write_options.sync": "yes"})
    else:
        settings.update({
            "save": '""', "appendonly": "yes",
            "appendfsync": "everysec" if name == EVERYSEC else "always",
            "auto-aof-rewrite-percentage": 0})
    path = os.path.join(directory, "server.conf")
    with open(path, "w") as file:
        file.writelines("%s %s\n" % setting for setting in settings.items())
    return Peer([os.path.join(SERVERS, PROGRAMS[name]),
                 *(["-c"] if name == "kvrocks" else []), path], port)


@contextlib.contextmanager
def new_server(name: str, builds: Builds) -> Iterator[tuple[Server, int]]:
    """Runs an empty server, and yields it with its port."""
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(
            prefix="kvstore-bench-", dir=os.getcwd()))
        os.sched_setaffinity(0, CORES[HALF:] or CORES)
        if name in builds:
            server = Node(SimpleNamespace(addCleanup=stack.callback),
                          parent=directory)
            server.programs = os.path.join(builds[name], "bin")
            port = server.start().address("tcp")[1]
        else:
            server = start_peer(name, directory)
            stack.callback(server.end)
            port = server.port
        os.sched_setaffinity(0, CORES[:HALF])
        yield server, port


def wait_until_idle(server: Server) -> float:
    """Returns the server's CPU time once its background work has ended."""
    if isinstance(server, Node):
        server.settle()
    deadline = time.monotonic() + 30
    before = cpu_seconds(server.pids())
    while True:
        time.sleep(0.1)
        now = cpu_seconds(server.pids())
        if now - before < 1.5 / TICKS or time.monotonic() > deadline:
            return now
        before = now


def count_work(server: Server) -> list[int]:
    """Returns how many flushes and compactions a node has completed."""
    return [int(metric(server, f"kvstore_{name}_total") or 0)
            if isinstance(server, Node) else 0
            for name in ("flushes", "compactions")]


def encode_fill(row: Row, size: int) -> list[bytes]:
    if not row.fill:
        return []
    prefix, element = row.fill
    return [encode([*prefix.split(), *(
        word for i in range(first, min(size, first + FILL_ELEMENTS))
        for word in element(i))]) for first in range(0, size, FILL_ELEMENTS)]


def send_fill(port: int, requests: list[bytes]) -> None:
    with contextlib.closing(RespClient(("127.0.0.1", port))) as client:
        for request in requests:
            client.socket.sendall(request)
            if isinstance(reply := client.receive(), RespError):
                raise reply


def measure_run(row: Row, server: Server, run: Run) -> Result:
    os.sync()  # Writeback of the fill or of the last server would delay syncs.
    cpu_before = wait_until_idle(server)
    work_before = count_work(server)
    figure = row.measure(run)
    cpu_at_end = cpu_seconds(server.pids())
    cpu = wait_until_idle(server)
    # Under sustained load, the work that is left would take time from clients.
    if isinstance(server, Node) and not row.is_latency and row.work != NOTHING:
        figure = run.count / (run.count / figure + cpu - cpu_at_end)
    return Result(figure, (cpu - cpu_before) / run.count * 1e6, *(
        now - before for now, before in zip(count_work(server), work_before)))


def count_for(row: Row, name: str, scale: float) -> int:
    count = int(row.count * scale)
    if name == "kvrocks" and not row.is_latency:
        count //= KVROCKS_DIVISOR
    elif name in PROGRAMS and row.is_steady:
        count //= STEADY_DIVISOR
    return max(count, CONNECTIONS)


def measure_row(row: Row, names: list[str], builds: Builds,
                scale: float) -> dict[str, list[Result]]:
    """Returns each server's result in each round."""
    size = max(1, int(row.size * scale))
    requests = encode_fill(row, size)
    names = [name for name in names
             if name != "kvrocks" or row.name not in NOT_ON_KVROCKS]
    results = {name: [] for name in names}
    for number in range(ROUNDS):
        first = number % len(names)
        for name in names[first:] + names[:first]:
            with new_server(name, builds) as (server, port):
                send_fill(port, requests)
                results[name].append(measure_run(row, server, Run(
                    port, count_for(row, name, scale), size, number + 1)))
    return results


def format_work(row: Row, rounds: list[Result]) -> str:
    """Shows the fewest flushes and compactions of any round."""
    flushes = min(result.flushes for result in rounds)
    compactions = min(result.compactions for result in rounds)
    is_short = flushes < row.work[0] or compactions < row.work[1]
    return f"{flushes}, {compactions}" + " TOO SHORT" * is_short


def row_cells(row: Row, names: list[str],
              results: dict[str, list[Result]]) -> dict[str, str]:
    """Returns the cells of a line of the table, by their headings."""
    medians = {name: Result(*map(statistics.median, zip(*rounds)))
               for name, rounds in results.items()}
    pattern = "%.2f ms [%.1f]" if row.is_latency else "%.0f/s [%.1f]"
    sign = -1 if row.is_latency else 1
    best = max(set(results) & set(PROGRAMS) - {EVERYSEC}, default=None,
               key=lambda name: sign * medians[name].figure)

    def ratio(ours: str, theirs: str | None) -> str:
        return "-" if theirs is None else "%.2f" % statistics.median(
            (a.figure / b.figure) ** sign
            for a, b in zip(results[ours], results[theirs]))

    cells = {"row [server CPU, us]": row.title}
    for name in names:
        cells[name] = pattern % medians[name][:2] if name in medians else "-"
    cells["ratio to the best that syncs"] = ratio("kvstore", best)
    if EVERYSEC in names:
        cells["to everysec"] = ratio("kvstore", EVERYSEC)
    cells["flushes, compactions"] = format_work(row, results["kvstore"])
    if "baseline" in names:
        cells["to the baseline"] = ratio("kvstore", "baseline")
        cells["baseline to the best"] = ratio("baseline", best)
        cells["baseline's flushes, compactions"] = format_work(
            row, results["baseline"])
    return cells


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("rounds")
    parser.add_argument("--rows", nargs="+", default=["all"],
                        choices=[*GROUPS, *GROUPS["all"]])
    parser.add_argument("--peers", nargs="*", default=list(PROGRAMS),
                        choices=list(PROGRAMS))
    parser.add_argument("--baseline", help="a second kvstore to measure: a "
                        "release, a git revision or a build directory")
    parser.add_argument("--scale", type=float, default=1,
                        help="multiplies all sizes and request counts")
    return parser.parse_args()


def installed(names: list, is_installed: Callable[[str], bool]) -> list:
    missing = [name for name in names if not is_installed(name)]
    if missing:
        print("Left out: %s. `make bench-peers-deps` installs what is missing."
              % ", ".join(missing))
    return [name for name in names if name not in missing]


def main() -> None:
    options = parse_options()
    peers = installed(options.peers, lambda name: os.path.exists(
        os.path.join(SERVERS, PROGRAMS[name])))
    wanted = installed(
        [name for word in options.rows for name in GROUPS.get(word, [word])],
        lambda name: not name.startswith("bullmq") or os.path.isdir(MODULES))
    if options.peers and not peers:
        return
    builds = {"kvstore": BUILD}
    if options.baseline:
        builds["baseline"] = find_build(options.baseline)
    names = [*builds, *peers]
    for number, row in enumerate(row for row in ROWS if row.name in wanted):
        start = time.monotonic()
        cells = row_cells(
            row, names, measure_row(row, names, builds, options.scale))
        cells["seconds"] = "%.0f" % (time.monotonic() - start)
        if number == 0:
            print("| %s |\n|%s" % (" | ".join(cells), "---|" * len(cells)))
        print("| %s |" % " | ".join(cells.values()), flush=True)


if __name__ == "__main__":
    main()
