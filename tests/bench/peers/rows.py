"""The workloads of bench_peers.py: their data, and the clients that run them.
"""

import contextlib
import os
import random
import re
from typing import Callable, Iterable, Iterator, NamedTuple

from peers.client import (CONNECTIONS, DEPTH, MILLION, InvalidRun, Totals,
                          run_client, run_commands)
from support.clients.resp_client import RespClient, RespError, encode

VALUE = "x" * 100
FILL_ELEMENTS = 1000  # in one command
FILL_PIPELINE_BYTES = 256 << 10
MEMORY_CAP_BYTES = 512 << 20
CAPPED_VALUE = "x" * 1000
COUNTER_SCRIPT = ("local n = redis.call('INCR', KEYS[1]) "
                  "redis.call('PEXPIRE', KEYS[1], 600000) return n")


class Run(NamedTuple):
    """The parameters of one measurement."""
    build: str  # the directory with the clients
    port: int
    count: int  # of operations
    size: int  # of the row's collection or key space
    seed: int
    quorum_wait: str = ""  # a command; see replicated.py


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
    depth: int = DEPTH  # the most operations in flight on a connection
    frontends: int = 0  # 0: kvstore's default
    is_replicated: bool = False
    is_capped: bool = False  # by MEMORY_CAP_BYTES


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


def units(text: str, **options: int) -> Callable[[Run], Totals]:
    """Sends the commands of an operation together. By default a connection has
    one operation in flight."""
    def measure(run: Run) -> Totals:
        totals = run_commands(run.build, run.port, text, run.count, run.size,
                              seed=run.seed, **{"depth": 1, **options})
        if totals.misses:
            raise InvalidRun("%d replies were nil or empty" % totals.misses)
        return totals
    return measure


def quorum_writes(text: str, depth: int) -> Callable[[Run], Totals]:
    """Ends each pipeline with the server's wait for a quorum, if it has one."""
    def measure(run: Run) -> Totals:
        pipeline = ";".join(filter(None, [*[text] * depth, run.quorum_wait]))
        totals = units(pipeline)(run._replace(count=run.count // depth))
        return totals._replace(units=totals.units * depth)
    return measure


def counter_script(run: Run) -> Totals:
    digest = call(run.port, "SCRIPT", "LOAD", COUNTER_SCRIPT).decode()
    return units("EVALSHA %s 1 counter:{number}" % digest)(run)


def javascript(name: str, *arguments: int) -> Callable[[Run], Totals]:
    def measure(run: Run) -> Totals:
        return at_rate(run, float(run_client(
            "node", os.path.join(os.path.dirname(__file__), name + ".js"),
            run.port, run.count, CONNECTIONS, run.size, *arguments,
            env=dict(os.environ, NODE_PATH=node_modules(run.build)))), None)
    return measure


def sessions(name: str, title: str, measure: Callable, count: int) -> Row:
    return Row(name, title, measure, count, 100000,
               ("MSET", lambda i: ("session:%07d" % i, 5 * VALUE)),
               ("STRLEN session:0000000", lambda run: 5 * len(VALUE)),
               is_steady=True)


def ranking(name: str, title: str, text: str, count: int,
            **options: int) -> Row:
    return Row(
        name, title, units(text, **options), count, 100000,
        ("ZADD players", lambda i: (scattered(i) % 10000, "player:%07d" % i)),
        filled("ZCARD players"), writes="ZINCRBY" in text, is_steady=True)


def strings(name: str, title: str, measure: Callable, count: int) -> Row:
    writes = name.startswith("set")
    return Row(name, title, measure, count, fill=STRINGS, check=FIRST_KEY,
               writes=writes, is_steady=writes)


def replicated(name: str, depth: int, count: int) -> Row:
    measure = quorum_writes("SET {any} " + VALUE, depth) if name == "set" \
        else units("GET {key}", depth=depth)
    return strings("%s-%d-replicated" % (name, depth),
                   "%s at depth %d, three nodes" % (name.upper(), depth),
                   measure, count)._replace(is_replicated=True)


def capped(name: str, text: str, multiple: float, count: int) -> Row:
    return Row(
        "%s-capped-%g" % (name, multiple),
        "%s, data of %g times the memory" % (name.upper(), multiple),
        units(text), count,
        int(multiple * MEMORY_CAP_BYTES / len("key:%012d" % 0 + CAPPED_VALUE)),
        ("MSET", lambda i: ("key:%012d" % i, CAPPED_VALUE)), FIRST_KEY,
        writes=name == "set", is_capped=True)


def four_frontends(row: Row) -> Row:
    return row._replace(name=row.name + "-4", frontends=4,
                        title=row.title + ", four frontends")


def latency(name: str, text: str, rate: int, seconds: int, fill: tuple,
            check: tuple) -> Row:
    return Row(name + "-latency", "%s at %d/s" % (name.upper(), rate),
               units(text, rate=rate), rate * seconds, fill=fill, check=check,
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
SESSION = "GET session:{number};SET session:{number} %s EX 1800" % (5 * VALUE)
TOP_TEN = "ZREVRANGE players 0 9 WITHSCORES"
RANK = "ZREVRANK players player:{number}"
LEADERBOARD = "ZINCRBY players 10 player:{number};%s;%s" % (RANK, TOP_TEN)
BULLMQ = javascript("bullmq")
NEED_NODE_MODULES = "bullmq", "bullmq-large", "bullmq-4", "ioredis"
JOBS = "ZCARD bull:bench:completed", lambda run: min(run.count, 1000)
FIRST_COUNTER = "INCRBY counter:0000000 0"

# These rows run with kvstore's default number of frontends, and with four.
SCRIPTS_AND_RANKS = [
    Row("counter", "counter script, one key", counter_script, 150000, 1,
        check=(FIRST_COUNTER, lambda run: run.count), is_steady=True),
    Row("counters", "counter script, 1,000 keys", counter_script, 150000, 1000,
        check=(FIRST_COUNTER, lambda run: 1), is_steady=True),
    ranking("top-ten", "top ten", TOP_TEN, 1500000, depth=DEPTH),
    ranking("zrevrank", "ZREVRANK", RANK, 1500000, depth=DEPTH),
    ranking("zrange", "a fixed ZRANGE of 10", "ZRANGE players 100 109", 1500000,
            depth=DEPTH),
]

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
    strings("set", "SET", units("SET {key} " + VALUE, depth=DEPTH), 1800000),
    strings("get", "GET", units("GET {key}", depth=DEPTH), 2400000),
    strings("set-64", "SET at depth 64", units("SET {key} " + VALUE, depth=64),
            2400000)._replace(depth=64),
    strings("get-64", "GET at depth 64", units("GET {key}", depth=64), 4800000),
    Row("limiter", "sliding-window rate limiter",
        units("MULTI;ZREMRANGEBYSCORE rate:{number} 0 {second_ago};"
              "ZADD rate:{number} {now} {now};ZCARD rate:{number};"
              "PEXPIRE rate:{number} 1000;EXEC"), 180000, 1000, is_steady=True),
    sessions("sessions", "session store", units(SESSION), 450000),
    sessions("sessions-16", "session store, pipelined",
             units(SESSION, depth=DEPTH), 600000),
    sessions("ioredis", "ioredis, one shared connection",
             javascript("ioredis"), 150000),
    ranking("leaderboard", "leaderboard", LEADERBOARD, 390000),
    ranking("leaderboard-16", "leaderboard, pipelined", LEADERBOARD, 390000,
            depth=DEPTH),
    *SCRIPTS_AND_RANKS,
    four_frontends(Row("bullmq", "BullMQ, eight workers",
                       javascript("bullmq", 8), 15000, check=JOBS)),
    *map(four_frontends, SCRIPTS_AND_RANKS),
    replicated("set", 1, 90000),
    replicated("set", DEPTH, 720000),
    replicated("get", 1, 200000),
    replicated("get", DEPTH, 2400000),
    capped("get", "GET {key}", 1.2, 600000),
    capped("get", "GET {key}", 5, 150000),
    capped("set", "SET {key} " + CAPPED_VALUE, 1.2, 500000),
    capped("set", "SET {key} " + CAPPED_VALUE, 5, 500000),
    latency("get", "GET {key}", 20000, 4, STRINGS, FIRST_KEY),
    latency("set", "SET {key} " + VALUE, 10000, 16, STRINGS, FIRST_KEY),
    latency("hset", "HSET hash new:{now} " + VALUE, 10000, 6, FIELDS,
            grown("HLEN hash")),
    latency("zadd", "ZADD scores {number} new:{now}", 10000, 6, SCORES,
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


def encode_fill(row: Row, size: int) -> Iterator[bytes]:
    for first in range(0, size if row.fill else 0, FILL_ELEMENTS):
        prefix, element = row.fill
        yield encode([*prefix.split(), *(
            word for i in range(first, min(size, first + FILL_ELEMENTS))
            for word in element(i))])


def split_pipelines(requests: Iterable[bytes]) -> Iterator[list[bytes]]:
    pipeline, size = [], 0
    for request in requests:
        pipeline.append(request)
        size += len(request)
        if size >= FILL_PIPELINE_BYTES:
            yield pipeline
            pipeline, size = [], 0
    yield pipeline


def send_fill(port: int, requests: Iterable[bytes]) -> None:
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
