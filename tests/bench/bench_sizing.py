#!/usr/bin/python3
"""What a member needs at several sizes of data: disk, memory and page cache,
and the time to copy it to a new node, to back it up and to restore it.

    bench_sizing.py BUILD [--gigabytes N...] [--value-bytes N]

The store grows from one size to the next, by keys in scattered order, with
values that do not compress. All processes and their page cache share 3 GiB.
Needs root, and free space of 3.2 times the largest size.
"""

import argparse
import contextlib
import glob
import os
import random
import shutil
import struct
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="The needs of a member.")
    parser.add_argument("build", nargs="?", default="build/release")
    parser.add_argument("--gigabytes", type=float, nargs="+",
                        default=[1, 5, 20])
    parser.add_argument("--value-bytes", type=int, default=1000)
    return parser.parse_args()


OPTIONS = parse_options()
os.environ["KVSTORE_BUILD"] = OPTIONS.build
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))

from control_group import ControlGroup
from load import Cleanups
from peers.client import Slot, Template, Totals, resp_template, run_template
from support.nodes.cluster_nodes import SETTINGS, Cluster
from support.nodes.kvctl import kvctl, kvctl_text
from support.nodes.memory_sampler import MIB, Sampler, allocated_bytes
from support.nodes.node import Node

GB = 1e9
HOUR_S = 3600
GROUP_BYTES = 3 << 30
KEY_BYTES = 20
# A unit has so many different values that a block rarely has one twice.
UNIT_KEYS = 200
UNIT_BYTES = UNIT_KEYS * (KEY_BYTES + OPTIONS.value_bytes)
READ_UNITS = 1000
FOOTER_BYTES = 208
# The sizes of a table's sections, of which the first has the entries.
SECTION_SIZES = struct.Struct("<56x" + "8xQ" * 7)

Row = dict[str, float]


def make_template(is_write: bool) -> Template:
    """Each key of a unit has its own order of the units' numbers."""
    generator = random.Random(1)
    commands, slots = [], {}
    for i in range(UNIT_KEYS):
        name = chr(ord("a") + i // 26) + chr(ord("a") + i % 26)
        step = 10 * generator.randrange(10 ** 11) + 1
        slots[name] = ("key:", Slot("n", 12, 0, 10 ** 12, step), ":%03d" % i)
        value = generator.randbytes(OPTIONS.value_bytes).replace(b"{", b"[")
        commands.append(["SET", "{%s}" % name, value.decode("latin-1")]
                        if is_write else ["GET", "{%s}" % name])
    return resp_template(commands, slots)


def send(node: Node, is_write: bool, first: int, count: int) -> Totals:
    return run_template(OPTIONS.build, node.address("tcp")[1],
                        make_template(is_write), count, connections=8, depth=1,
                        first=first + 1)


def grow(node: Node, first: int, end: int, row: Row) -> None:
    sampler = Sampler(node)
    sampler.start()
    peak_bytes = 0
    with ThreadPoolExecutor() as threads:
        for start in range(first, end, 10000):
            load = threads.submit(send, node, True, start,
                                  min(10000, end - start))
            while not wait([load], 1).done:
                peak_bytes = max(peak_bytes, allocated_bytes(node.data))
            load.result()
    node.wait_for(lambda: not node.has_pending_work(), HOUR_S)
    sampler.done.set()
    sampler.join()
    row["data directory at most, GB"] = peak_bytes / GB
    row["memory at most, MiB"] = sum(sampler.peak.values()) / MIB


def measure_tables(node: Node, key_count: int, row: Row) -> None:
    operate(node, "flush")
    node.wait_for(lambda: not node.has_pending_work(), HOUR_S)
    table_bytes = index_bytes = 0
    for path in glob.glob(node.data + "/shard-0/tables/*.sst"):
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as table:
            table_bytes += table.seek(-FOOTER_BYTES, os.SEEK_END) + FOOTER_BYTES
            index_bytes += sum(SECTION_SIZES.unpack_from(table.read())[1:6])
    row["tables, GB"] = table_bytes / GB
    row["overhead of a key, bytes"] = (table_bytes / key_count - KEY_BYTES -
                                       OPTIONS.value_bytes)
    row["indexes of a key, bytes"] = index_bytes / key_count


def read_bytes(node: Node) -> int:
    """Omits storaged, which may be compacting."""
    total = 0
    for pid in set(node.pids()) - {node.worker("storaged-0")["pid"]}:
        with open("/proc/%d/io" % pid) as file:
            total += int(dict(map(str.split, file))["read_bytes:"])
    return total


def measure_reads(node: Node, unit_count: int, row: Row) -> None:
    """The first reads load the indexes. No key is read twice."""
    send(node, False, 0, READ_UNITS)
    before = read_bytes(node)
    totals = send(node, False, unit_count // 2, READ_UNITS)
    assert totals.misses == 0, totals
    row["disk read by a GET, KiB"] = (read_bytes(node) - before) / (
        READ_UNITS * UNIT_KEYS * 1024)


def operate(*words: Node | str) -> None:
    kvctl_text(*words, wait=HOUR_S if isinstance(words[0], Node) else None,
               timeout=HOUR_S)


@contextlib.contextmanager
def timed(row: Row, name: str) -> Iterator[None]:
    os.sync()
    begun = time.monotonic()
    yield
    row[name + ", s"] = time.monotonic() - begun


def measure_copies(cluster: Cluster, row: Row) -> None:
    node, spare = cluster.nodes
    spare.start()
    with timed(row, "adding a node"):
        operate(node, "cluster", "add", "node2")
        while kvctl(spare, "get", "absent").returncode != 1:
            time.sleep(0.2)
    operate(node, "cluster", "remove", "node2")
    spare.kill()
    shutil.rmtree(spare.data)
    backups = os.path.join(node.folder, "backups")
    with timed(row, "a first backup"):
        operate(node, "backup", "create", backups)
    with Cleanups() as cleanups:
        restored = Node(cleanups)
        with timed(row, "a restore, until it serves"):
            operate("backup", "restore", backups, restored.data)
            restored.start()
    shutil.rmtree(backups)


def main() -> None:
    with Cleanups() as cleanups:
        group = ControlGroup(GROUP_BYTES)
        cleanups.callback(group.remove)
        cleanups.enter_context(group.entered())
        cluster = Cluster(cleanups, 2, SETTINGS + "memory: {limit: 2GiB}\n"
                          "storage: {scrub_rate: 0}")
        node = cluster.nodes[0]
        del node.flags[node.flags.index("-peers"):]
        node.start()
        cluster.wait_for_leader()
        unit_count = 0
        for gigabytes in OPTIONS.gigabytes:
            row: Row = {}
            first, unit_count = unit_count, round(gigabytes * GB / UNIT_BYTES)
            with timed(row, "loading the increase"):
                grow(node, first, unit_count, row)
            measure_tables(node, unit_count * UNIT_KEYS, row)
            measure_reads(node, unit_count, row)
            measure_copies(cluster, row)
            print("%g GB of keys and values, %d keys" % (
                gigabytes, unit_count * UNIT_KEYS))
            for name, value in row.items():
                print("  %-30s %8.2f" % (name, value), flush=True)


if __name__ == "__main__":
    main()
