#!/usr/bin/python3
"""Measures the CPU time of a pipelined SET on one, two and four shards, and on
Valkey clusters of the same sizes. Every server syncs each write.

    bench_shards.py BUILD ROUNDS [options]

A cluster client divides its pipeline among the shards, so more shards mean
smaller batches and more syncs. To exclude that effect, each shard gets the same
load here: one connection, the same depth, and the same number of SETs.
"""

import argparse
import contextlib
import itertools
import os
import random
import socket
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from bench_servers import BUILD, CORES, HALF, ROUNDS
from load import Peer, cpu_until_idle, free_port
from peers.rows import VALUE
from peers.servers import SERVERS
from support.clients.resp_client import RespClient, encode
from support.nodes.deployment import SLOTS, Deployment, key_slot
from support.nodes.metrics import metric
from support.nodes.node import PATIENCE, Node

VALKEY = os.path.join(SERVERS, "valkey-server")
SHARD_COUNTS = 1, 2, 4
GROWTH_MAX = 1.15
BATCH_TOLERANCE = 0.05
OK = b"+OK\r\n"

Server = Node | Peer
Ports = dict[Server, int]  # in the order of the slots


class Result(NamedTuple):
    cpu_us: float  # of all servers, for one SET
    sets_per_sync: float  # 0 for Valkey, which does not count its syncs


def wait_until_idle(server: Server) -> float:
    """Returns the server's CPU time once its background work has ended."""
    if isinstance(server, Node):
        server.settle()
    return cpu_until_idle(server.pids())


def divide_slots(count: int) -> list[range]:
    return [range(SLOTS * i // count, SLOTS * (i + 1) // count)
            for i in range(count)]


def encode_pipelines(slots: range, options: argparse.Namespace) -> list[bytes]:
    names = ("key:%012d" % number for number in itertools.count())
    keys = itertools.islice(
        (key for key in names if key_slot(key) in slots), options.keys)
    requests = [encode(["SET", key, VALUE]) for key in keys]
    generator = random.Random(1)
    return [b"".join(generator.choices(requests, k=options.depth))
            for _ in range(max(1, options.requests // options.depth))]


def start_kvstore(stack: contextlib.ExitStack, count: int) -> Ports:
    deployment = Deployment(SimpleNamespace(addCleanup=stack.callback), count,
                            programs=os.path.join(BUILD, "bin")).start()
    return {shard.nodes[0]: shard.address("cluster")[1]
            for shard in deployment.shards}


def start_valkey(stack: contextlib.ExitStack, count: int) -> Ports:
    ports, clients = {}, []
    for slots in divide_slots(count):
        port, bus_port = free_port(), free_port()
        server = Peer([
            VALKEY, "--port", str(port), "--bind", "127.0.0.1", "--save", "",
            "--dir", stack.enter_context(tempfile.TemporaryDirectory()),
            "--appendonly", "yes", "--appendfsync", "always",
            "--auto-aof-rewrite-percentage", "0", "--cluster-enabled", "yes",
            "--cluster-port", str(bus_port)], port)
        stack.callback(server.end)
        ports[server] = port
        for client in clients:
            client.call("CLUSTER", "MEET", "127.0.0.1", port, bus_port)
        clients.append(RespClient(("127.0.0.1", port)))
        stack.callback(clients[-1].close)
        clients[-1].call("CLUSTER", "ADDSLOTSRANGE", slots[0], slots[-1])
    deadline = time.monotonic() + PATIENCE
    while not all(b"cluster_state:ok" in client.call("CLUSTER", "INFO")
                  for client in clients):
        if time.monotonic() > deadline:
            raise TimeoutError("the Valkey cluster has not formed")
        time.sleep(0.1)
    return ports


def send_pipelines(port: int, pipelines: list[bytes], depth: int) -> None:
    with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with connection.makefile("rb") as replies:
            for pipeline in pipelines:
                connection.sendall(pipeline)
                if (reply := replies.read(len(OK) * depth)) != OK * depth:
                    raise RuntimeError("a SET failed: %r" % reply[:200])


def count_syncs(ports: Ports) -> float:
    return sum(metric(server, "kvstore_journal_commits_total")
               for server in ports if isinstance(server, Node))


def measure(name: str, loads: list[list[bytes]], depth: int) -> Result:
    with contextlib.ExitStack() as stack:
        os.sched_setaffinity(0, CORES[HALF:] or CORES)
        start = start_kvstore if name == "kvstore" else start_valkey
        ports = start(stack, len(loads))
        os.sched_setaffinity(0, CORES[:HALF])
        os.sync()
        syncs = count_syncs(ports)
        cpu = sum(map(wait_until_idle, ports))
        with ThreadPoolExecutor(len(loads)) as pool:
            list(pool.map(send_pipelines, ports.values(), loads,
                          itertools.repeat(depth)))
        cpu = sum(map(wait_until_idle, ports)) - cpu
        syncs = count_syncs(ports) - syncs
    sets = sum(map(len, loads)) * depth
    return Result(cpu / sets * 1e6, syncs and sets / syncs)


def print_report(medians: dict[tuple[str, int], Result]) -> None:
    def cells(name: str, count: int) -> str:
        if (name, count) not in medians:
            return "- | -"
        cpu_us = medians[name, count].cpu_us
        return "%.2f | %.2f" % (cpu_us, cpu_us / medians[name, 1].cpu_us)

    print("| shards | SETs per sync | kvstore, us | growth | Valkey, us "
          "| growth |\n|---|---|---|---|---|---|")
    ours = [medians["kvstore", count] for count in SHARD_COUNTS]
    for count, result in zip(SHARD_COUNTS, ours):
        print("| %d | %.1f | %s | %s |" % (
            count, result.sets_per_sync, cells("kvstore", count),
            cells("valkey", count)))
    batches = [result.sets_per_sync for result in ours]
    growth = max(result.cpu_us for result in ours) / ours[0].cpu_us
    if max(batches) > min(batches) * (1 + BATCH_TOLERANCE):
        print("The batch sizes differ, so the growth is not comparable.")
    else:
        print("The goal, a growth of at most %.2f, is %s." % (
            GROWTH_MAX, "met" if growth <= GROWTH_MAX else "MISSED"))


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("rounds")
    parser.add_argument("--requests", type=int, default=500000,
                        help="SETs for each shard")
    parser.add_argument("--keys", type=int, default=100000,
                        help="keys of each shard")
    parser.add_argument("--depth", type=int, default=64,
                        help="SETs in a pipeline")
    options = parser.parse_args()
    # /tmp may be in memory, where a sync costs nothing.
    tempfile.tempdir = os.getcwd()
    names = ["kvstore", "valkey"] if os.path.exists(VALKEY) else ["kvstore"]
    loads = {count: [encode_pipelines(slots, options)
                     for slots in divide_slots(count)]
             for count in SHARD_COUNTS}
    results = {run: [] for run in itertools.product(names, SHARD_COUNTS)}
    for _ in range(ROUNDS):
        for (name, count), rounds in results.items():
            rounds.append(measure(name, loads[count], options.depth))
    print_report({run: Result(*map(statistics.median, zip(*rounds)))
                  for run, rounds in results.items()})


if __name__ == "__main__":
    main()
