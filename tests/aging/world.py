"""Nodes that share a clock, and the course of their days."""

import contextlib
import glob
import os
import random
import time
from collections.abc import Collection, Sequence
from unittest import TestCase

from aging.clients import CACHE_BYTES, CACHE_DATABASE, Clients
from aging.quantities import Sample, add_heap_gauge, measure
from support.nodes import handover
from support.nodes.cluster_nodes import SETTINGS as CLUSTER_SETTINGS
from support.nodes.cluster_nodes import Cluster
from support.nodes.kvctl import kvctl_text
from support.nodes.node import CLOCK, Node, add_variables, is_idle
from support.nodes.node_clock import pass_time
from support.nodes.sync_points import SyncPoints
from support.redis.queue_load import sequencing

DAY_S = 86400
VISITS_PER_DAY = 3
JUMPS_PER_VISIT = 8
RESTARTS_PER_DAY = 0.5
# The manual's example keeps as many backups, and as many days.
BACKUPS_KEPT = 14
# Buffers and files are small, so that they reach their limits within days.
SETTINGS = """
tcp: {workers: 2}
http: {workers: 2}
scripts: {workers: 2}
memory: {max_mem_size: 256KiB, cache_size: 256KiB}
journal: {segment_size: 1MiB}
watch: {history: 512KiB}
search: {segment_documents: 64}
limits: {database_sizes: [%d=%dB:allkeys-lru]}
""" % (CACHE_DATABASE, CACHE_BYTES)
# A member keeps the last 64 MiB of its log, or a sixteenth of its disk.
MOUNTS = {"data": 48 << 20}


def backups_of(node: Node) -> str:
    return os.path.join(node.folder, "backups")


def archive_of(node: Node) -> str:
    return os.path.join(backups_of(node), "archive")


class World:
    """`restarted` has, for each node, the workers that restart now and then.
    The others run from the first day to the last, since a restart would hide
    their leaks."""

    def __init__(self, test: TestCase, restarted: Sequence[Collection[str]],
                 seed: int) -> None:
        self.chance = random.Random(seed)
        if len(restarted) > 1:
            store = Cluster(test, len(restarted), SETTINGS + CLUSTER_SETTINGS,
                            mounts=MOUNTS)
            self.nodes = store.nodes
        else:
            store = Node(test, SETTINGS, mounts=MOUNTS)
            store.variables.update(
                KVSTORE_BACKUP_RDB_FILE=backups_of(store) + "/dump.rdb",
                KVSTORE_BACKUP_RDB_RULES="3600 100")
            self.nodes = [store]
        self.restarted = [
            (node, name) for node, names in zip(self.nodes, restarted)
            for name in names]
        for node in self.nodes:
            node.clock = self.nodes[0].clock
            add_heap_gauge(node)
            os.mkdir(backups_of(node))
            node.variables["KVSTORE_BACKUP_ARCHIVE"] = archive_of(node)
        self.points = list(map(SyncPoints, self.nodes))
        store.start()
        self.clients = [Clients(node, self.chance) for node in self.nodes]
        for clients in self.clients:
            test.addCleanup(clients.close)
        self.clients[0].populate()
        self.visit_count = 0
        self.elapsed_s = 0

    def wait_until_idle(self) -> None:
        for node in self.nodes:
            node.wait_for(lambda: all(map(is_idle, node.processes())))

    def wait_until_served(self) -> None:
        for node, clients in zip(self.nodes, self.clients):
            node.wait_for(clients.is_served)

    def let_time_pass(self, seconds: int) -> None:
        """Each jump fires every timer that is due, once."""
        ends = sorted(
            self.chance.sample(range(1, seconds), JUMPS_PER_VISIT - 1))
        for start, end in zip([0, *ends], [*ends, seconds]):
            pass_time(end - start, *self.nodes)
            self.wait_until_idle()
        self.elapsed_s += seconds
        self.wait_until_served()

    def correct_file_times(self, directory: str) -> None:
        """A cluster's archive is pruned by the times of its files, which the
        kernel takes from the real clock."""
        for path in glob.glob(directory + "/*/*"):
            with contextlib.suppress(FileNotFoundError):
                written = os.stat(path).st_mtime
                if written <= time.time():
                    os.utime(path, (written + self.elapsed_s,) * 2)

    def back_up(self, node: Node) -> None:
        variables = add_variables(dict(os.environ), {
            "LD_PRELOAD": CLOCK, "JUMPING_CLOCK": node.clock})
        kvctl_text("backup", "create", backups_of(node), "--data-dir",
                   node.data, env=variables, preexec_fn=node.prepare)
        self.correct_file_times(archive_of(node))
        kvctl_text("backup", "prune", backups_of(node), "--keep",
                   str(BACKUPS_KEPT), "--keep-for", "%dd" % BACKUPS_KEPT,
                   env=variables)

    def run_day(self) -> Sample:
        """Returns the quantities of all nodes at the end of the day."""
        for _ in range(VISITS_PER_DAY):
            with sequencing(self.points if self.visit_count % 2 else []):
                self.chance.choice(self.clients).visit(self.visit_count)
            self.visit_count += 1
            self.let_time_pass(DAY_S // VISITS_PER_DAY)
        if self.chance.random() < RESTARTS_PER_DAY:
            handover.restart(*self.chance.choice(self.restarted))
        for node, clients in zip(self.nodes, self.clients):
            clients.close_abandoned()
            self.back_up(node)
            node.settle()
        self.wait_until_idle()
        return Sample({
            "node%d %s" % (number, name): value
            for number, node in enumerate(self.nodes, 1)
            for name, value in measure(node, backups_of(node)).items()})
