#!/usr/bin/python3
"""Compares vector search with hnswlib, and with the vector sets of the Redis in
NEWER_SERVERS: adding, querying, memory, and the first answer after a restart.

A peer searches with its default number of candidates (ef), and then with more,
until it finds all neighbors. Times are CPU time, over all processes of a node.
"""

import argparse
import contextlib
import functools
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from typing import NamedTuple

import hnswlib

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from matrix.costs import memory_of
from peers.servers import CORES, OtherServer, Setup
from search import data_sets
from search.data_sets import Command
from search.indexed_node import run_node
from search.timing import call_when_loaded, cpu_of, time_queries
from search.vectors import NEIGHBORS, SEED, Vectors
from support.clients.resp_client import RespClient
from support.nodes.memory_sampler import MIB, allocated_bytes

DIMENSIONS = 384
EFS = (None, 25, 50, 75, 100, 150, 200, 300, 400, 600, 800, 1200, 1600, 3200)
# The median seconds of a query, and the neighbors that each query found.
Answers = tuple[float, list[list[int]]]


class Search(NamedTuple):
    ef: int | None
    recall: float
    seconds: float


class Result(NamedTuple):
    add_seconds: float
    searches: list[Search]
    memory_bytes: int  # that the kernel cannot reclaim
    disk_bytes: int
    restart_seconds: float


class SnapshotRedis(OtherServer):
    """Has no log. A thread for each query would take more CPU time."""

    def settings(self) -> dict[str, str]:
        return {"save": "", "vset-force-single-threaded-execution": "yes"}


def sweep_ef(vectors: Vectors, search: Callable[[int | None], Answers],
             efs: tuple[int | None, ...] = EFS) -> list[Search]:
    searches = []
    search(None)  # warms the caches
    for ef in efs:
        seconds, answers = search(ef)
        searches.append(Search(ef, vectors.recall(answers), seconds))
        if ef is not None and searches[-1].recall == 1:
            break
    return searches


def measure_kvstore(vectors: Vectors, directory: str) -> Result:
    def search(_: int | None) -> Answers:
        seconds, replies = time_queries(node.client, pids, queries)
        return seconds, list(map(data_sets.numbers_in, replies))

    data = data_sets.embeddings(vectors, "HNSW")
    queries = data_sets.nearest_queries(vectors, "HNSW")
    with run_node(directory, data) as node:
        pids = list(node.node.processes())
        node.load()
        adding = cpu_of(pids)
        searches = sweep_ef(vectors, search, (None,))
        memory = sum(memory_of(pid).heap for pid in pids) + allocated_bytes(
            node.node.ask("status")["runtime_dir"])
    disk = allocated_bytes(directory)
    with run_node(directory, data) as node:
        call_when_loaded(node.client, queries[0])
        restart = cpu_of(list(node.node.processes()))
    return Result(adding, searches, memory, disk, restart)


def measure_hnswlib(vectors: Vectors, directory: str) -> Result:
    def search(ef: int | None) -> Answers:
        index.set_ef(ef or default_ef)
        seconds, answers = [], []
        for query in vectors.queries:
            before = time.thread_time()
            labels, _ = index.knn_query(query, NEIGHBORS, num_threads=1)
            seconds.append(time.thread_time() - before)
            answers.append(labels[0].tolist())
        return statistics.median(seconds), answers

    heap = memory_of(os.getpid()).heap
    index = hnswlib.Index("cosine", DIMENSIONS)
    index.init_index(vectors.count)
    default_ef, adding = index.ef, 0.0
    for chunk in vectors.chunks():
        before = time.thread_time()
        index.add_items(chunk, num_threads=1)
        adding += time.thread_time() - before
    memory = memory_of(os.getpid()).heap - heap
    searches = sweep_ef(vectors, search)
    path = os.path.join(directory, "index")
    index.save_index(path)
    loaded = hnswlib.Index("cosine", DIMENSIONS)
    before = time.thread_time()
    loaded.load_index(path)
    loaded.knn_query(vectors.queries[0], NEIGHBORS, num_threads=1)
    restart = time.thread_time() - before
    return Result(adding, searches, memory, allocated_bytes(directory), restart)


def measure_redis(quantization: str, vectors: Vectors,
                  directory: str) -> Result:
    def queries(ef: int | None) -> list[Command]:
        return [("VSIM", "set", "FP32", query.tobytes(), "COUNT", NEIGHBORS,
                 *(("EF", ef) if ef else ())) for query in vectors.queries]

    def search(ef: int | None) -> Answers:
        seconds, replies = time_queries(client, redis.pids(), queries(ef))
        return seconds, [list(map(int, reply)) for reply in replies]

    def connect() -> contextlib.closing[RespClient]:
        return contextlib.closing(RespClient(("127.0.0.1", redis.port)))

    redis = SnapshotRedis(Setup(CORES, CORES, None, False), directory, "redis")
    with redis.start(), connect() as client:
        added = sum(client.pipeline(
            ("VADD", "set", "FP32", vector, number, quantization)
            for number, vector in enumerate(vectors)))
        assert added == vectors.count, added
        adding = cpu_of(redis.pids())
        searches = sweep_ef(vectors, search)
        memory = redis.memory_bytes()
        client.call("SAVE")
    with redis.start(), connect() as client:
        assert len(call_when_loaded(client, queries(None)[0])) == NEIGHBORS
        restart = cpu_of(redis.pids())
    return Result(adding, searches, memory, allocated_bytes(directory), restart)


SYSTEMS: dict[str, Callable[[Vectors, str], Result]] = {
    "hnswlib": measure_hnswlib,
    "redis-q8": functools.partial(measure_redis, "Q8"),
    "redis-fp32": functools.partial(measure_redis, "NOQUANT"),
    "kvstore": measure_kvstore}


def print_result(name: str, count: int, result: Result) -> None:
    print(f"\n{name}: adding one {result.add_seconds / count * 1e6:.0f} µs, "
          f"memory {result.memory_bytes / MIB:.0f} MiB, "
          f"disk {result.disk_bytes / MIB:.0f} MiB, "
          f"restart {result.restart_seconds:.2f} s, "
          f"load {os.getloadavg()[0]:.1f}\n")
    print("| ef | recall | a query in ms |\n|---|---|---|")
    for ef, recall, seconds in result.searches:
        print(f"| {ef or 'default'} | {recall:.4f} | {seconds * 1e3:.2f} |",
              flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--vectors", type=int, default=100000)
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS,
                        default=list(SYSTEMS))
    options = parser.parse_args()
    vectors = Vectors(options.vectors, DIMENSIONS)
    print(f"seed {SEED}")
    for name in options.systems:
        with tempfile.TemporaryDirectory() as directory:
            print_result(name, vectors.count, SYSTEMS[name](vectors, directory))


if __name__ == "__main__":
    main()
