#!/usr/bin/python3
"""Counts the instructions of one GET, HGET and SET, of a GET in a database that
evicts, of a GET and a SET on a shard with half of the slots, of a GET and a
PUT over HTTP, and of commands on a sorted set of 100,000 players. Needs
valgrind.

Each figure is the difference between two runs with different numbers of
requests, so it excludes the start. It includes all threads of the frontend, and
for writes those of storaged. One client sends pipelines of 16 operations, so
every run has the same batches. The baseline of a sharded row has no shards, and
no baseline has an index.
"""

import argparse
import contextlib
import itertools
import os
import random
import re
import sys
import unittest
from collections.abc import Iterator
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from support.clients import http_wire
from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.callgrind import read_total, wrap
from support.nodes.deployment import SLOTS, Deployment, key_slot
from support.nodes.node import PATIENCE, PROGRAMS, Node

KEYS = 1000
DEPTH = 16
WORKERS = {"frontend": "tcp-0", "storaged": "storaged-0"}
KEY = "KEY"
SET = ("SET", KEY, "v" * 100)
PLAYERS = 100000
PLAYER, SCORE, THEN = "PLAYER", "SCORE", "THEN"
RANK = ("ZREVRANK", "board", PLAYER)
TOP_TEN = ("ZREVRANGE", "board", "0", "9", "WITHSCORES")
BOARD = ("ZADD", "board", SCORE, PLAYER)
BOTH = ("frontend", "storaged")
CREATE_INDEX = "FT.CREATE other PREFIX 1 doc: SCHEMA color TAG".split()


class Row(NamedTuple):
    fill: tuple[str, ...]
    command: tuple[str, ...]
    programs: tuple[str, ...] = ("frontend",)
    flags: tuple[str, ...] = ()
    is_sharded: bool = False
    has_index: bool = False
    is_http: bool = False


ROWS = {
    "GET": Row(SET, ("GET", KEY)),
    "GET, evicting": Row(SET, ("GET", KEY), flags=(
        "-maxmemory", "1GB", "-maxmemory-policy", "allkeys-lru")),
    "HGET": Row(("HSET", KEY, "a", "v" * 50, "b", "v" * 50),
                ("HGET", KEY, "b")),
    "SET": Row(SET, SET, BOTH),
    "GET, sharded": Row(SET, ("GET", KEY), is_sharded=True),
    "SET, sharded": Row(SET, SET, BOTH, is_sharded=True),
    "HTTP GET": Row(SET, ("GET", KEY), is_http=True),
    "HTTP PUT": Row(SET, ("PUT", KEY, '{"value":"%s"}' % ("v" * 100)),
                    is_http=True),
    "ZADD": Row(BOARD, BOARD, BOTH),
    "ZREVRANK": Row(BOARD, RANK),
    "top ten": Row(BOARD, TOP_TEN),
    "ZRANGE of 10": Row(BOARD, ("ZRANGE", "board", "0", "9")),
    "leaderboard": Row(BOARD, ("ZINCRBY", "board", "10", PLAYER, THEN, *RANK,
                               THEN, *TOP_TEN), BOTH),
}


def choose_keys() -> list[str]:
    """All rows use keys of the first of two shards."""
    names = ("key:%012d" % number for number in itertools.count())
    keys = (name for name in names if key_slot(name) < SLOTS // 2)
    return random.Random(1).sample(list(itertools.islice(keys, KEYS)), KEYS)


def draw_operations(command: tuple[str, ...]) -> Iterator[bytes]:
    """THEN separates the commands of an operation. Each player has one turn
    before any has a second."""
    chance = random.Random(2)
    players = chance.sample(range(PLAYERS), PLAYERS)
    parts = [list(words) for is_word, words in
             itertools.groupby(command, THEN.__ne__) if is_word]
    for key, player in zip(itertools.cycle(choose_keys()),
                           itertools.cycle(players)):
        values = {KEY: key, PLAYER: "player:%d" % player,
                  SCORE: str(chance.randrange(10000))}
        yield b"".join(encode([values.get(word, word) for word in words])
                       for words in parts)


def run_load(address: tuple[str, int], command: tuple[str, ...],
             count: int) -> None:
    operations = draw_operations(command)
    with contextlib.closing(RespClient(address)) as client:
        for _ in range(count // DEPTH):
            client.socket.sendall(b"".join(itertools.islice(operations, DEPTH)))
            for _ in range(DEPTH * (1 + command.count(THEN))):
                if isinstance(reply := client.receive(), RespError):
                    raise reply


def fill_board(address: tuple[str, int]) -> None:
    chance = random.Random(1)
    with contextlib.closing(RespClient(address)) as client:
        for first in range(0, PLAYERS, KEYS):
            client.call("ZADD", "board", *(
                word for player in range(first, first + KEYS)
                for word in (chance.randrange(10000), "player:%d" % player)))


def run_http_load(address: tuple[str, int], command: tuple[str, ...],
                  count: int) -> None:
    requests = itertools.cycle([
        http_wire.encode(command[0], "/" + key, *command[2:])
        for key in choose_keys()])
    with http_wire.HttpWire(address, PATIENCE) as wire:
        for _ in range(count // DEPTH):
            wire.socket.sendall(b"".join(itertools.islice(requests, DEPTH)))
            for _ in range(DEPTH):
                assert wire.read().status < 300


def create_index(address: tuple[str, int]) -> None:
    """The reply to the query shows that the indexer follows the store."""
    with contextlib.closing(RespClient(address)) as client:
        client.call(*CREATE_INDEX)
        client.call("HSET", "doc:1", "color", "red")
        assert client.call("FT.SEARCH", "other", "*")[0] == 1


def count_instructions(programs: str, row: Row, requests: int) -> int:
    case = unittest.TestCase()
    try:
        deployment = Deployment(case, 2) if row.is_sharded else None
        node = (deployment.shard(1).nodes[0] if deployment
                else Node(case, "tcp: {workers: 1}\nhttp: {workers: 1}",
                          row.flags))
        node.programs = programs
        wrap(node, row.programs)
        if deployment:
            address = deployment.start().shard(1).address("cluster")
            # Its requests for the map would be counted too.
            deployment.shard(2).kill()
        else:
            address = node.start().address("tcp")
        pids = [node.worker("http-0" if row.is_http else WORKERS[name])["pid"]
                for name in row.programs]
        if row.has_index:
            create_index(address)
        if row.fill is BOARD:
            fill_board(address)
        else:
            run_load(address, row.fill, 12 * KEYS)
        if row.is_http:
            run_http_load(node.address("http"), row.command, requests)
        else:
            run_load(address, row.command, requests)
        node.end()
        return sum(read_total(node, pid) for pid in pids)
    finally:
        case.doCleanups()


def measure(programs: str, row: Row, requests: int) -> float:
    few, many = (count_instructions(programs, row, count)
                 for count in (KEYS, KEYS + requests))
    return (many - few) / requests


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--requests", type=int, default=200000)
    parser.add_argument("--only", metavar="REGEX", default="",
                        help="the rows to measure")
    parser.add_argument("--baseline", metavar="DIRECTORY",
                        help="the programs of another build to compare with")
    parser.add_argument("--index", action="store_true",
                        help="define an index on other keys, and skip the "
                        "sharded rows, which cannot have one")
    options = parser.parse_args()
    print("| command | instructions | baseline | ratio |\n|---|---|---|---|")
    for name, row in ROWS.items():
        if not re.search(options.only, name) or (
                options.index and row.is_sharded):
            continue
        count = measure(PROGRAMS, row._replace(has_index=options.index),
                        options.requests)
        comparison = " | "
        if options.baseline:
            baseline = measure(options.baseline, row._replace(is_sharded=False),
                               options.requests)
            comparison = "%.0f | %.3f" % (baseline, count / baseline)
        print("| %s | %.0f | %s |" % (name, count, comparison), flush=True)


if __name__ == "__main__":
    main()
