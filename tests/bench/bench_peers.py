#!/usr/bin/python3
"""Compares a node with Redis 8.8, Valkey 9.1 and Kvrocks, all of which sync
each write: commands on large collections, applications, and tail latency.

    bench_peers.py BUILD ROUNDS [options]

NEWER_SERVERS names the directory with the peers' programs. A peer that is not
there is left out. README.md describes the rows.
"""

import argparse
import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Callable, NamedTuple, Union

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from bench_servers import BUILD, CORES, HALF, ROUNDS, Node
from load import TICKS, Peer, cpu_seconds, free_port
from support.clients.resp_client import RespClient, RespError, encode

SERVERS = os.environ.get("NEWER_SERVERS", "build/servers")
PROGRAMS = {"redis": "redis-server", "valkey": "valkey-server",
            "kvrocks": "kvrocks"}
MODULES = os.path.join(BUILD, "bench", "node_modules")
CONNECTIONS = 50
VALUE = "x" * 100
MILLION = 1000000
FILL_ELEMENTS = 1000  # in one command
LATENCY_SECONDS = 4

# Kvrocks syncs each command of a pipeline separately, so it gets this many
# times fewer requests.
KVROCKS_DIVISOR = 25

# BullMQ refuses Kvrocks, which reports the version of Redis 4. A rank costs it
# a scan of the set, so the leaderboard would take a quarter of an hour.
NOT_ON_KVROCKS = "bullmq", "leaderboard"

Server = Union[Node, Peer]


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
    size: int = MILLION
    # The command that stores the row's data, and its words for an element.
    fill: tuple = ()
    is_latency: bool = False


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


def latency(name: str, text: str, rate: int, fill: tuple) -> Row:
    return Row(name + "-latency", "%s at %d/s" % (name.upper(), rate),
               units(text, rate), rate * LATENCY_SECONDS, fill=fill,
               is_latency=True)


def scattered(number: int) -> int:
    """Returns a score that is unrelated to the order of the members."""
    return number * 2654435761 % (2 * MILLION)


STRINGS = "MSET", lambda i: ("key:%012d" % i, VALUE)
SCORES = "ZADD scores", lambda i: (scattered(i), "member:%012d" % (2 * i))

# A collection starts with every other member that its commands can name.
ROWS = [
    Row("bullmq", "BullMQ, 50 jobs at a time", bullmq, 6000),
    Row("zadd", "ZADD into a set of 1 M",
        command("ZADD scores # member:#", 2), 150000, fill=SCORES),
    Row("zincrby", "ZINCRBY in a set of 1,000",
        command("ZINCRBY board 1 member:#"), 200000, 1000,
        ("ZADD board", lambda i: (0, "member:%012d" % i))),
    Row("hset", "HSET into a hash of 1 M",
        command("HSET hash field:# " + VALUE, 2), 200000,
        fill=("HSET hash", lambda i: ("field:%012d" % (2 * i), VALUE))),
    Row("sadd", "SADD into a set of 1 M",
        command("SADD set member:#", 2), 200000,
        fill=("SADD set", lambda i: ("member:%012d" % (2 * i),))),
    Row("set", "SET", command("SET key:# " + VALUE), 300000, fill=STRINGS),
    Row("get", "GET", command("GET key:#"), 600000, fill=STRINGS),
    Row("limiter", "sliding-window rate limiter",
        units("MULTI;ZREMRANGEBYSCORE rate:%d 0 %w;ZADD rate:%d %t %t;"
              "ZCARD rate:%d;PEXPIRE rate:%d 1000;EXEC"), 60000, 1000),
    Row("sessions", "session store",
        units("GET session:%d;SET session:%d " + 5 * VALUE + " EX 1800"),
        100000, 100000,
        ("MSET", lambda i: ("session:%d" % i, 5 * VALUE))),
    Row("leaderboard", "leaderboard",
        units("ZINCRBY players 10 player:%d;ZREVRANK players player:%d;"
              "ZREVRANGE players 0 9 WITHSCORES"), 60000, 100000,
        ("ZADD players", lambda i: (scattered(i) % 10000, "player:%d" % i))),
    latency("get", "GET %k", 20000, STRINGS),
    latency("set", "SET %k " + VALUE, 10000, STRINGS),
    latency("zadd", "ZADD scores %d new:%t", 10000, SCORES),
]
GROUPS = {"all": [row.name for row in ROWS],
          "core": "bullmq zadd zincrby hset sadd set get".split()}


def start_peer(name: str, directory: str) -> Peer:
    port = free_port()
    work = os.path.join(directory, name)
    os.mkdir(work)
    settings = {"port": port, "bind": "127.0.0.1", "dir": work}
    if name == "kvrocks":
        settings.update({"workers": 8, "rocksdb.write_options.sync": "yes"})
    else:
        settings.update({"save": '""', "appendonly": "yes",
                         "appendfsync": "always",
                         "auto-aof-rewrite-percentage": 0})
    path = os.path.join(work, "server.conf")
    with open(path, "w") as file:
        file.writelines("%s %s\n" % setting for setting in settings.items())
    return Peer([os.path.join(SERVERS, PROGRAMS[name]),
                 *(["-c"] if name == "kvrocks" else []), path], port)


def wait_until_idle(server: Server) -> float:
    """Returns the server's CPU time once its background work has ended."""
    deadline = time.monotonic() + 30
    before = cpu_seconds(server.pids())
    while True:
        time.sleep(0.1)
        now = cpu_seconds(server.pids())
        if now - before < 1.5 / TICKS or time.monotonic() > deadline:
            return now
        before = now


def fill(servers: list, row: Row, size: int) -> None:
    prefix, element = row.fill
    clients = [RespClient(("127.0.0.1", server.port)) for server in servers]
    for first in range(0, size, FILL_ELEMENTS):
        numbers = range(first, min(size, first + FILL_ELEMENTS))
        request = encode([*prefix.split(),
                          *(word for i in numbers for word in element(i))])
        for client in clients:
            client.socket.sendall(request)
        for client in clients:
            if isinstance(reply := client.receive(), RespError):
                raise reply
    for client, server in zip(clients, servers):
        client.close()
        wait_until_idle(server)


def measure_row(row: Row, servers: dict, scale: float, filled: set) -> dict:
    """Returns each server's figure and CPU time per unit, for each round."""
    size = max(1, int(row.size * scale))
    servers = {name: server for name, server in servers.items()
               if name != "kvrocks" or row.name not in NOT_ON_KVROCKS}
    if row.fill and row.fill not in filled:
        filled.add(row.fill)
        fill(list(servers.values()), row, size)
    results = {name: [] for name in servers}
    for number in range(ROUNDS):
        for name, server in servers.items():
            count = int(row.count * scale)
            if name == "kvrocks" and not row.is_latency:
                count //= KVROCKS_DIVISOR
            count = max(count, CONNECTIONS)
            before = cpu_seconds(server.pids())
            figure = row.measure(Run(server.port, count, size, number + 1))
            cpu = wait_until_idle(server) - before
            results[name].append((figure, cpu / count * 1e6))
    return results


def format_row(row: Row, names: list, results: dict) -> str:
    medians = {name: [statistics.median(column) for column in zip(*rounds)]
               for name, rounds in results.items()}
    pattern = "%.2f ms [%.1f]" if row.is_latency else "%.0f/s [%.1f]"
    cells = [pattern % tuple(medians[name]) if name in medians else "-"
             for name in names]
    sign = -1 if row.is_latency else 1
    best = max(list(results)[1:], key=lambda name: sign * medians[name][0],
               default=None)
    ratio = "-" if best is None else "%.2f" % statistics.median(
        (ours[0] / theirs[0]) ** sign
        for ours, theirs in zip(results["kvstore"], results[best]))
    return "| %s | %s | %s |" % (row.title, " | ".join(cells), ratio)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("rounds")
    parser.add_argument("--rows", nargs="+", default=["all"],
                        choices=[*GROUPS, *GROUPS["all"]])
    parser.add_argument("--peers", nargs="+", default=list(PROGRAMS),
                        choices=list(PROGRAMS))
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
    names = installed(
        [name for word in options.rows for name in GROUPS.get(word, [word])],
        lambda name: name != "bullmq" or os.path.isdir(MODULES))
    if not peers:
        return
    with contextlib.ExitStack() as stack:
        directory = tempfile.mkdtemp(prefix="kvstore-bench-", dir=os.getcwd())
        stack.callback(shutil.rmtree, directory)
        os.sched_setaffinity(0, CORES[HALF:] or CORES)
        servers = {}
        for name in "kvstore", *peers:
            servers[name] = (Node(directory, name) if name == "kvstore"
                             else start_peer(name, directory))
            stack.callback(servers[name].end)
        os.sched_setaffinity(0, CORES[:HALF])
        print("| row [server CPU, us] | %s | ratio to the best |\n|%s" % (
            " | ".join(servers), "---|" * (len(servers) + 2)), flush=True)
        filled = set()
        for row in ROWS:
            if row.name in names:
                print(format_row(row, list(servers), measure_row(
                    row, servers, options.scale, filled)), flush=True)


if __name__ == "__main__":
    main()
