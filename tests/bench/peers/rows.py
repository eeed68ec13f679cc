"""The workloads of bench_peers.py: their data, and the clients that run them.
"""

import contextlib
import os
import random
import re
from typing import Callable, Iterator, NamedTuple

from peers.client import CONNECTIONS, DEPTH, InvalidRun, Totals, run_client
from support.clients.resp_client import RespClient, RespError, encode

VALUE = "x" * 100
MILLION = 1000000
FILL_ELEMENTS = 1000  # in one command
FILL_PIPELINE_BYTES = 256 << 10


class Run(NamedTuple):
    """The parameters of one measurement."""
    build: str  # the directory with the clients
    port: int
    count: int  # of operations
    size: int  # of the row's collection or key space
    seed: int


class Row(NamedTuple):
    name: str
    title: str
    measure: Callable[[Run], Totals]
    count: int
    size: int = MILLION
    # The command that stores the row's data, and its words for an element.
    fill: tuple = ()
    # A command that counts elements, and its lowest right reply after a run.
    # It exposes a run whose commands had no data or no effect.
    check: tuple = ()
    writes: bool = True
    is_steady: bool = False  # its data does not grow
    is_latency: bool = False
    is_cold: bool = False


def node_modules(build: str) -> str:
    return os.path.join(build, "bench", "node_modules")


def at_rate(run: Run, rate: float, p999_ms: float | None) -> Totals:
    """For a client that reports a rate, and no CPU time."""
    return Totals(run.count, run.count / rate, 0, p999_ms)


def command(text: str, spread: int = 1) -> Callable[[Run], Totals]:
    """Pipelines a command. Each # is a number below spread * size."""
    def measure(run: Run) -> Totals:
        output = run_client(
            "redis-benchmark", "-p", run.port, "-c", CONNECTIONS, "-P", DEPTH,
            "-n", run.count, "-r", run.size * spread,
            *text.replace("#", "__rand_int__").split())
        # It lists no 99.9th percentile; the next one is the 99.902nd.
        return at_rate(
            run, float(re.search(r"throughput summary: (\S+)", output)[1]),
            next(float(ms) for percent, ms in re.findall(
                r"([0-9.]+)% <= ([0-9.]+) milli", output)
                if float(percent) >= 99.9))
    return measure


def units(text: str, rate: int = 0, depth: int = 1) -> Callable[[Run], Totals]:
    """Sends the commands of an operation together, `depth` at a time."""
    def measure(run: Run) -> Totals:
        return at_rate(run, *map(float, run_client(
            os.path.join(run.build, "tests", "bench", "bench_pipelines"),
            "-k", run.size, "-s", run.seed, "-l",
            *(["-r", rate] if rate else []),
            run.port, CONNECTIONS, depth, run.count, text).split()))
    return measure


def javascript(name: str) -> Callable[[Run], Totals]:
    def measure(run: Run) -> Totals:
        return at_rate(run, float(run_client(
            "node", os.path.join(os.path.dirname(__file__), name + ".js"),
            run.port, run.count, CONNECTIONS, run.size,
            env=dict(os.environ, NODE_PATH=node_modules(run.build)))), None)
    return measure


def sessions(name: str, title: str, measure: Callable, count: int) -> Row:
    return Row(name, title, measure, count, 100000,
               ("MSET", lambda i: ("session:%d" % i, 5 * VALUE)),
               ("STRLEN session:0", lambda run: 5 * len(VALUE)), is_steady=True)


def leaderboard(name: str, title: str, depth: int) -> Row:
    return Row(
        name, title,
        units("ZINCRBY players 10 player:%d;ZREVRANK players player:%d;"
              "ZREVRANGE players 0 9 WITHSCORES", depth=depth), 390000, 100000,
        ("ZADD players", lambda i: (scattered(i) % 10000, "player:%d" % i)),
        filled("ZCARD players"), is_steady=True)


def latency(name: str, text: str, rate: int, seconds: int, fill: tuple,
            check: tuple) -> Row:
    return Row(name + "-latency", "%s at %d/s" % (name.upper(), rate),
               units(text, rate), rate * seconds, fill=fill, check=check,
               writes=name != "get", is_latency=True)


def scattered(number: int) -> int:
    """Returns a score that is unrelated to the order of the members."""
    return number * 2654435761 % (2 * MILLION)


def filled(text: str) -> tuple:
    return text, lambda run: run.size


def grown(text: str) -> tuple:
    return text, lambda run: run.size + 1


STRINGS = "MSET", lambda i: ("key:%012d" % i, VALUE)
SCORES = "ZADD scores", lambda i: (scattered(i), "member:%012d" % (2 * i))
FIELDS = "HSET hash", lambda i: ("field:%012d" % (2 * i), VALUE)
FIRST_KEY = "STRLEN key:%012d" % 0, lambda run: len(VALUE)
SESSION = "GET session:%d;SET session:%d " + 5 * VALUE + " EX 1800"
BULLMQ = javascript("bullmq")
NEED_NODE_MODULES = "bullmq", "bullmq-large", "ioredis"
JOBS = "ZCARD bull:bench:completed", lambda run: min(run.count, 1000)

# A warm collection starts with a half or a third of the members that its
# commands can name. A cold one has them all, so each command needs the disk,
# and its run is short, so that few commands find their page in memory.
ROWS = [
    Row("bullmq", "BullMQ, 50 jobs at a time", BULLMQ, 15000, check=JOBS),
    Row("bullmq-large", "BullMQ beside 1 M keys", BULLMQ, 15000, fill=STRINGS,
        check=JOBS),
    Row("zadd", "ZADD into a set of 1 M", command("ZADD scores # member:#", 2),
        600000, fill=SCORES, check=grown("ZCARD scores")),
    Row("zincrby", "ZINCRBY in a set of 1,000",
        command("ZINCRBY board 1 member:#"), 1200000, 1000,
        ("ZADD board", lambda i: (0, "member:%012d" % i)),
        filled("ZCOUNT board 1 +inf"), is_steady=True),
    Row("hset", "HSET into a hash of 1 M",
        command("HSET hash field:# " + VALUE, 2), 1000000, fill=FIELDS,
        check=grown("HLEN hash")),
    Row("sadd", "SADD into a set of 1 M", command("SADD set member:#", 3),
        2000000, fill=("SADD set", lambda i: ("member:%012d" % (3 * i),)),
        check=grown("SCARD set")),
    Row("rpop", "RPOP from a list of 2 M", command("RPOP list"), 1980000,
        2 * MILLION, ("LPUSH list", lambda i: (VALUE,)),
        ("LLEN list", lambda run: run.size - run.count - CONNECTIONS * DEPTH),
        is_steady=True),
    Row("set", "SET", command("SET key:# " + VALUE), 1800000, fill=STRINGS,
        check=FIRST_KEY, is_steady=True),
    Row("get", "GET", command("GET key:#"), 1200000, fill=STRINGS,
        check=FIRST_KEY, writes=False),
    Row("limiter", "sliding-window rate limiter",
        units("MULTI;ZREMRANGEBYSCORE rate:%d 0 %w;ZADD rate:%d %t %t;"
              "ZCARD rate:%d;PEXPIRE rate:%d 1000;EXEC"), 180000, 1000,
        is_steady=True),
    sessions("sessions", "session store", units(SESSION), 450000),
    sessions("sessions-16", "session store, pipelined",
             units(SESSION, depth=DEPTH), 600000),
    sessions("ioredis", "ioredis, one shared connection",
             javascript("ioredis"), 150000),
    leaderboard("leaderboard", "leaderboard", 1),
    leaderboard("leaderboard-16", "leaderboard, pipelined", DEPTH),
    latency("get", "GET %k", 20000, 4, STRINGS, FIRST_KEY),
    latency("set", "SET %k " + VALUE, 10000, 16, STRINGS, FIRST_KEY),
    latency("hset", "HSET hash new:%t " + VALUE, 10000, 6, FIELDS,
            grown("HLEN hash")),
    latency("zadd", "ZADD scores %d new:%t", 10000, 6, SCORES,
            grown("ZCARD scores")),
    # Random values: Kvrocks would compress the others to almost nothing.
    Row("hset-cold", "HSET into a cold hash of 3 M",
        command("HSET hash field:# " + VALUE), 30000, 3 * MILLION,
        ("HSET hash", lambda i: ("field:%012d" % i, random.randbytes(100))),
        filled("HLEN hash"), is_cold=True),
    Row("zadd-cold", "ZADD into a cold set of 3 M",
        command("ZADD scores # member:#"), 15000, 3 * MILLION,
        ("ZADD scores", lambda i: (scattered(i), "member:%012d" % i)),
        filled("ZCARD scores"), is_cold=True),
]


def call(port: int, *words: object) -> object:
    """Sends one command on a new connection."""
    with contextlib.closing(RespClient(("127.0.0.1", port), 600)) as client:
        reply = client.call(*words)
    if isinstance(reply, RespError):
        raise InvalidRun("%s: %s" % (words[0], reply))
    return reply


def encode_fill(row: Row, size: int) -> list[bytes]:
    if not row.fill:
        return []
    prefix, element = row.fill
    return [encode([*prefix.split(), *(
        word for i in range(first, min(size, first + FILL_ELEMENTS))
        for word in element(i))]) for first in range(0, size, FILL_ELEMENTS)]


def split_pipelines(requests: list[bytes]) -> Iterator[list[bytes]]:
    pipeline, size = [], 0
    for request in requests:
        pipeline.append(request)
        size += len(request)
        if size >= FILL_PIPELINE_BYTES:
            yield pipeline
            pipeline, size = [], 0
    yield pipeline


def send_fill(port: int, requests: list[bytes]) -> None:
    with contextlib.closing(RespClient(("127.0.0.1", port))) as client:
        for pipeline in split_pipelines(requests):
            client.socket.sendall(b"".join(pipeline))
            for _ in pipeline:
                if isinstance(reply := client.receive(), RespError):
                    raise InvalidRun("storing the data: %s" % reply)


def check_data(row: Row, run: Run) -> None:
    if not row.check:
        return
    text, least = row.check
    if (count := call(run.port, *text.split())) < least(run):
        raise InvalidRun("%s is %d after the run, and should be at least %d"
                         % (text, count, least(run)))
