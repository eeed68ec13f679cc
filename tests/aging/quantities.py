"""Measures what a node keeps. Nothing here names a worker, a file, a key or a
metric, so new ones are measured too."""

import collections
import contextlib
import os
import re
import sys

from support.clients.binary_client import BinaryClient
from support.nodes.metrics import scrape
from support.nodes.node import BUILD, PATIENCE, Node, add_variables

HEAP_GAUGE = os.path.join(BUILD, "tests/support/nodes/heap_gauge.so")
SYSTEM_DATABASE = 255
# A number, an id or a date in a file name.
NUMBER = re.compile(r"[0-9a-f]{8,}|\d+")
STATUS_FIELDS = {"RssAnon": "memory", "VmSwap": "memory",
                 "VmSize": "address space", "Threads": "threads"}

Sample = collections.Counter[str]


def add_heap_gauge(node: Node) -> None:
    """Call before the node starts."""
    directory = os.path.join(node.folder, "heaps")
    os.mkdir(directory)
    node.variables = add_variables(
        node.variables, {"LD_PRELOAD": HEAP_GAUGE, "HEAP_GAUGE": directory})


def name_processes(node: Node) -> dict[int, str]:
    """A process that is not a worker has the name of its program."""
    names = {worker["pid"]: worker["name"]
             for worker in node.ask("worker list")["workers"]}
    for pid in node.processes() - set(names):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), \
                open("/proc/%d/comm" % pid) as file:
            names[pid] = file.read().strip()
    return names


def measure_process(node: Node, pid: int) -> Sample:
    sample = Sample(descriptors=len(os.listdir("/proc/%d/fd" % pid)))
    with open(os.path.join(node.variables["HEAP_GAUGE"], str(pid)),
              "rb") as file:
        sample["heap"] = int.from_bytes(file.read(), sys.byteorder, signed=True)
    with open("/proc/%d/maps" % pid) as file:
        sample["mappings"] = sum(1 for _ in file)
    with open("/proc/%d/status" % pid) as file:
        for field, _, value in (line.partition(":") for line in file):
            if field in STATUS_FIELDS:
                unit = 1024 if value.endswith("kB\n") else 1
                sample[STATUS_FIELDS[field]] += int(value.split()[0]) * unit
    return sample


def measure_directory(root: str) -> Sample:
    """Has the total of each directory, and of each kind of file name in it. So
    a large directory does not hide the growth of a small part."""
    sample = Sample()
    for directory, subdirectories, files in os.walk(root):
        for name in subdirectories + files:
            path = os.path.join(directory, name)
            try:
                found = os.lstat(path)
            except FileNotFoundError:
                continue
            # The holes of a file take no space.
            size = min(found.st_size, found.st_blocks * 512)
            parts = NUMBER.sub("N", os.path.relpath(path, root)).split("/")
            for depth in range(len(parts) + 1):
                kind = "/".join(["", *parts[:depth]])
                sample[kind + " files"] += 1
                sample[kind + " bytes"] += size
    return sample


def measure_system_keys(node: Node) -> Sample:
    """Groups the keys by their first word."""
    sample = Sample()
    with contextlib.closing(BinaryClient(
            node.address("tcp"), PATIENCE, SYSTEM_DATABASE)) as client:
        for key, entry in client.scan():
            kind = re.match(rb"[a-z-]*", key)[0].decode()
            sample[kind + " count"] += 1
            sample[kind + " bytes"] += len(key) + len(entry.value)
    return sample


def measure_metrics(node: Node) -> Sample:
    return Sample(re.match(r"\w+", line)[0] + " series"
                  for line in scrape(node) if line and line[0] != "#")


def measure(node: Node, backups: str) -> Sample:
    parts = {"process %s " % name: measure_process(node, pid)
             for pid, name in name_processes(node).items()}
    parts.update({
        "directory data": measure_directory(node.inside(node.data)),
        "directory runtime": measure_directory(node.runtime_path("")),
        "directory backups": measure_directory(backups),
        "system keys ": measure_system_keys(node),
        "metric ": measure_metrics(node)})
    assert all(parts.values()), parts
    return Sample({prefix + name: value for prefix, part in parts.items()
                   for name, value in part.items()})
