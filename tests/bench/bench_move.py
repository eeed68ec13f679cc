#!/usr/bin/python3
"""Moves half of the slots under load, on kvstore and with Valkey's atomic slot
migration. Every server syncs each write.

    bench_move.py BUILD [options]

The first run has shards of one node. In the second, the source is replicated,
and its leader is killed when half of the data has arrived. Valkey's migration
is started again if it fails. The time ends when the target serves the slots.
The pause is the longest time for which a client waited for one pipeline,
including its retries. The memory is that of the largest node: what a container
cannot reclaim for kvstore, and the PSS of the server and its forks for Valkey.
"""

import argparse
import contextlib
import itertools
import multiprocessing
import os
import random
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from multiprocessing.queues import Queue
from multiprocessing.synchronize import Event
from pathlib import Path
from types import SimpleNamespace
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from support.clients.cluster_client import Address, ClusterClient
from support.clients.resp_client import RespClient, RespError
from support.nodes.deployment import SLOTS, Deployment, key_slot
from support.nodes.memory_sampler import MIB, Sampler
from support.nodes.metrics import metric
from support.nodes.node import PATIENCE, die_with_parent
from support.redis.redis_server import RedisServer
from support.redis.valkey_cluster import call, start_valkey_cluster

VALKEY = os.path.abspath(os.path.join(
    os.environ.get("NEWER_SERVERS", "build/servers"), "valkey-server"))
LAST_SLOT = SLOTS // 2 - 1
PROBE = "{b}"  # in a slot that moves
KEY_BYTES, VALUE_BYTES = 16, 100
BATCH = 2000
MEMORY_LIMIT = 256 * 1000 * 1000
TIME_RATIO_MAX = 2
MOVE_SECONDS_MAX = 900


class Result(NamedTuple):
    seconds: float
    pause_ms: float
    memory_bytes: int
    writes_per_s: float
    lost_count: int
    outcome: str


def key_of(number: int) -> str:
    return "key:%012d" % number


def wait_for(condition: Callable[[], object], seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError("no result after %d s" % seconds)
        time.sleep(0.02)


class Kvstore:
    def __init__(self, stack: contextlib.ExitStack, is_replicated: bool,
                 options: argparse.Namespace) -> None:
        self.stack = stack
        self.options = options
        self.programs = os.path.join(os.path.abspath(options.build), "bin")
        self.deployment = Deployment(
            SimpleNamespace(addCleanup=stack.callback),
            (3 if is_replicated else 1, 1), "memory: {limit: %d}\n" %
            MEMORY_LIMIT, programs=self.programs).start(init=False)
        self.source, target = self.deployment.shards
        self.command = [os.path.join(self.programs, "kvctl"), "--endpoint",
                        self.source.endpoint(), "shard"]
        for words in ["init"], ["add", target.endpoint()]:
            subprocess.run([*self.command, *words], check=True,
                           stdout=subprocess.DEVNULL)
        self.nodes = self.source.nodes + target.nodes
        self.target = target.address("cluster")
        self.seeds = [self.source.address("cluster", node)
                      for node in self.source.nodes] + [self.target]

    def settle(self) -> None:
        for node in self.nodes:
            node.wait_for_compactions()

    def begin(self) -> None:
        self.leader = self.source.leader()
        self.samplers = [Sampler(node) for node in self.nodes]
        for sampler in self.samplers:
            self.stack.callback(sampler.done.set)
            sampler.start()
        self.began = time.monotonic()
        self.kvctl = subprocess.Popen(
            [*self.command, "move", "0-%d" % LAST_SLOT, "--to", "2"], text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            preexec_fn=die_with_parent)
        self.stack.callback(self.kvctl.kill)

    def is_halfway(self) -> bool:
        return (metric(self.leader, "kvstore_move_bytes_total") >=
                self.options.keys // 4 * (KEY_BYTES + VALUE_BYTES))

    def kill_leader(self) -> None:
        self.leader.kill()

    def poll(self) -> None:
        if self.kvctl.poll():
            raise RuntimeError(self.kvctl.stdout.read())

    def finish(self) -> tuple[int, str]:
        self.kvctl.wait(MOVE_SECONDS_MAX)
        self.poll()
        return (max(sum(sampler.peak.values()) for sampler in self.samplers),
                "one move; the source had deleted its copy after %.1f s" %
                (time.monotonic() - self.began))


def read_pss(pid: int) -> int:
    """Includes the children of the process."""
    try:
        rollup = Path("/proc/%d/smaps_rollup" % pid).read_text()
        children = Path("/proc/%d/task/%d/children" % (pid, pid)).read_text()
    except OSError:
        return 0
    return (sum(int(size) << 10
                for size in re.findall(r"^Pss: +(\d+)", rollup, re.M)) +
            sum(read_pss(int(child)) for child in children.split()))


def read_info(server: RedisServer, name: bytes) -> bytes:
    found = re.search(rb"^%s:(\S+)" % name, call(server, "INFO"), re.M)
    return found[1] if found else b""


class Valkey:
    def __init__(self, stack: contextlib.ExitStack, is_replicated: bool,
                 options: argparse.Namespace) -> None:
        # A failover needs the votes of two other masters, which need slots.
        slots = [range(SLOTS - 2), range(SLOTS - 2, SLOTS - 1),
                 range(SLOTS - 1, SLOTS)] + [range(0)] * is_replicated
        self.servers = start_valkey_cluster(
            SimpleNamespace(addCleanup=stack.callback), VALKEY, slots,
            "--appendonly", "yes", "--appendfsync", "always",
            "--auto-aof-rewrite-percentage", "0",
            "--cluster-node-timeout", "1000")
        self.source, self.receiver, _, *self.replicas = self.servers
        for replica in self.replicas:
            call(replica, "CLUSTER", "REPLICATE",
                 call(self.source, "CLUSTER", "MYID"))
        self.target = self.receiver.address
        self.seeds = [server.address for server in self.servers]
        self.attempt_count = self.peak_bytes = self.sampled = 0

    def settle(self) -> None:
        for replica in self.replicas:
            wait_for(lambda: call(replica, "DBSIZE") ==
                     call(self.source, "DBSIZE"), MOVE_SECONDS_MAX)
        empty = int(read_info(self.receiver, b"used_memory"))
        full = int(read_info(self.source, b"used_memory_dataset"))
        self.halfway_bytes = empty + full // 4

    def begin(self) -> None:
        call(self.source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, LAST_SLOT,
             "NODE", call(self.receiver, "CLUSTER", "MYID"))
        self.attempt_count += 1

    def is_halfway(self) -> bool:
        return int(read_info(self.receiver,
                             b"used_memory")) >= self.halfway_bytes

    def kill_leader(self) -> None:
        self.source.process.kill()
        self.source, = self.replicas

    def poll(self) -> None:
        # Reading the PSS delays the server.
        if time.monotonic() >= self.sampled + 0.25:
            self.sampled = time.monotonic()
            self.peak_bytes = max(self.peak_bytes, *(
                read_pss(server.process.pid) for server in self.servers))
        states = [dict(zip(job[::2], job[1::2]))[b"state"] for job in
                  call(self.source, "CLUSTER", "GETSLOTMIGRATIONS")]
        if (read_info(self.source, b"role") == b"master" and
                all(state == b"failed" for state in states)):
            with contextlib.suppress(RespError):  # until the failover is known
                self.begin()

    def finish(self) -> tuple[int, str]:
        return self.peak_bytes, (
            "one migration" if self.attempt_count == 1 else
            "the migration failed, and was started %d times in all" %
            self.attempt_count)


def write_values(seeds: list[Address], index: int, options: argparse.Namespace,
                 events: tuple[Event, Event], results: Queue) -> None:
    """Overwrites its own keys. Reports its longest pause, its number of writes,
    and the number of keys that lack their last acknowledged value."""
    measuring, stopping = events
    client = ClusterClient(None, *seeds, timeout=PATIENCE)
    generator = random.Random(index)
    numbers = range(index, options.keys, options.clients)
    acknowledged, pause, count = {}, 0.0, 0
    die_with_parent()
    while not stopping.is_set():
        values = {key_of(number): generator.randbytes(VALUE_BYTES)
                  for number in generator.sample(numbers, options.depth)}
        began = time.monotonic()
        while True:
            try:
                client.scatter([("SET", *pair) for pair in values.items()])
                break
            except (OSError, RespError):
                time.sleep(0.01)
        acknowledged.update(values)
        if measuring.is_set():
            pause = max(pause, time.monotonic() - began)
            count += len(values)
    keys, lost_count = iter(acknowledged), 0
    while batch := list(itertools.islice(keys, BATCH)):
        stored = client.scatter([("GET", key) for key in batch])
        lost_count += sum(value != acknowledged[key]
                          for key, value in zip(batch, stored))
    results.put((pause, count, lost_count))


def fill(seeds: list[Address], count: int) -> None:
    generator = random.Random(1)
    with contextlib.closing(ClusterClient(None, *seeds)) as client:
        for first in range(0, count, BATCH):
            client.scatter([
                ("SET", key_of(number), generator.randbytes(VALUE_BYTES))
                for number in range(first, min(count, first + BATCH))])


def run_move(side: Kvstore | Valkey, kills: bool) -> float:
    def has_arrived() -> bool:
        side.poll()
        try:
            target.call("GET", PROBE)
        except RespError:
            return False
        return True

    assert key_slot(PROBE) <= LAST_SLOT
    with contextlib.closing(RespClient(side.target)) as target:
        began = time.monotonic()
        side.begin()
        if kills:
            wait_for(lambda: side.poll() or side.is_halfway(), MOVE_SECONDS_MAX)
            if has_arrived():
                raise RuntimeError("the move was too short; use more --keys")
            side.kill_leader()
        wait_for(has_arrived, MOVE_SECONDS_MAX)
        return time.monotonic() - began


def measure(kind: type, kills: bool, options: argparse.Namespace) -> Result:
    with contextlib.ExitStack() as stack:
        side = kind(stack, kills, options)
        fill(side.seeds, options.keys)
        side.settle()
        measuring, stopping = multiprocessing.Event(), multiprocessing.Event()
        results = multiprocessing.Queue()
        for index in range(options.clients):
            writer = multiprocessing.Process(target=write_values, args=(
                side.seeds, index, options, (measuring, stopping), results))
            writer.start()
            stack.callback(writer.kill)
        time.sleep(1)
        measuring.set()
        began = time.monotonic()
        seconds = run_move(side, kills)
        memory_bytes, outcome = side.finish()
        # Valkey's source deletes its keys after the handover.
        time.sleep(1)
        stopping.set()
        measured = time.monotonic() - began
        pauses, counts, losses = zip(*(
            results.get(timeout=MOVE_SECONDS_MAX)
            for _ in range(options.clients)))
    return Result(seconds, 1000 * max(pauses), memory_bytes,
                  sum(counts) / measured, sum(losses), outcome)


def report(kills: bool, options: argparse.Namespace) -> None:
    print("\n%s\n\n| server | time, s | longest pause, ms | peak memory, MiB "
          "| writes/s | lost writes | outcome |\n|---|---|---|---|---|---|---|"
          % ("With the source's leader killed halfway" if kills else
             "Half of %d keys" % options.keys), flush=True)
    results = []
    for kind in Kvstore, Valkey:
        results.append(result := measure(kind, kills, options))
        print("| %s | %.1f | %.0f | %d | %.0f | %d | %s |" % (
            "kvstore" if kind is Kvstore else "Valkey", result.seconds,
            result.pause_ms, result.memory_bytes // MIB, result.writes_per_s,
            result.lost_count, result.outcome), flush=True)
    ours, theirs = results
    goals = {"no lost write": ours.lost_count == 0,
             "at most 256 MB a node": ours.memory_bytes <= MEMORY_LIMIT}
    if not kills:
        goals["at most %d times Valkey's time" % TIME_RATIO_MAX] = (
            ours.seconds <= TIME_RATIO_MAX * theirs.seconds)
    for goal, is_met in goals.items():
        print("The goal, %s, is %s." % (goal, "met" if is_met else "MISSED"))


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("--keys", type=int, default=2000000)
    parser.add_argument("--clients", type=int, default=2)
    parser.add_argument("--depth", type=int, default=16,
                        help="SETs in a pipeline")
    options = parser.parse_args()
    # /tmp may be in memory, where a sync costs nothing.
    tempfile.tempdir = os.getcwd()
    for kills in False, True:
        report(kills, options)


if __name__ == "__main__":
    main()
