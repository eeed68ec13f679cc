"""The nodes of a soak test, and the faults that it injects into them."""

import contextlib
import os
import random
import signal
import time
from collections.abc import Sequence
from unittest import TestCase

from support.nodes import handover
from support.nodes.deployment import Deployment
from support.nodes.kvctl import kvctl_text
from support.nodes.metrics import metric
from support.nodes.node import PATIENCE, Node

CACHE_DATABASE, QUOTA_DATABASE, LISTING_DATABASE, SEARCH_DATABASE = 1, 2, 3, 4
IMPORT_DATABASE = 5
LIMIT_BYTES = 1 << 20
# Small memtables cause flushes and compactions within seconds.
SETTINGS = """
tcp: {workers: 2}
http: {workers: 1}
scripts: {workers: 2}
memory: {max_mem_size: 2MiB}
search: {segment_documents: 64}
limits: {database_sizes: [%d=%dB:allkeys-lru, %d=%dB]}
""" % (CACHE_DATABASE, LIMIT_BYTES, QUOTA_DATABASE, LIMIT_BYTES)
AUDIT = {"KVSTORE_CLUSTER_AUDIT_INTERVAL": "1s",
         "KVSTORE_CLUSTER_AUDIT_RATE": "16MiB"}


class World:
    """`sizes` has the number of nodes of each shard. One entry is a store
    without shards."""

    def __init__(self, test: TestCase, sizes: Sequence[int],
                 has_faults: bool) -> None:
        self.test = test
        self.has_faults = has_faults
        self.is_sharded = len(sizes) > 1
        self.is_replicated = max(sizes) > 1
        self.deployment = Deployment(
            test, sizes, SETTINGS,
            enabled=self.is_sharded)
        self.shards = self.deployment.shards
        self.nodes = [node for shard in self.shards for node in shard.nodes]
        # A follower's cluster port redirects to the leader, not to a shard.
        self.redis_ports = ["tcp"] if self.is_replicated else ["tcp", "cluster"]
        # The hash tags of the clients, whose slots are the ones to move.
        self.tags: list[str] = []
        for node in self.nodes:
            node.variables.update(AUDIT if self.is_replicated else {
                "KVSTORE_BACKUP_RDB_FILE": self.rdb_file(node)})
        self.deployment.start(init=self.is_sharded)

    @staticmethod
    def rdb_file(node: Node) -> str:
        return os.path.join(node.folder, "dump.rdb")

    def hand_over(self, chance: random.Random) -> None:
        """Restarts some frontends of a node, which no client may notice."""
        node = chance.choice(self.nodes)
        names = handover.frontends(node)
        handover.restart(
            node, *chance.sample(names, chance.randint(1, len(names))))

    def inject_fault(self, chance: random.Random) -> str:
        """Returns the fault's name when the node is ready again."""
        node = chance.choice(self.nodes)
        worker = chance.choice(node.ask("worker list")["workers"])
        fault = chance.choice(("kill worker", "kill worker", "pause worker",
                               "restart worker", "kill node", "stop node"))
        if fault == "kill worker":
            os.kill(worker["pid"], signal.SIGKILL)
            node.wait_for(
                lambda: node.worker(worker["name"])["pid"] != worker["pid"])
        elif fault == "pause worker":
            os.kill(worker["pid"], signal.SIGSTOP)
            time.sleep(chance.uniform(0.1, 3))
            with contextlib.suppress(ProcessLookupError):
                os.kill(worker["pid"], signal.SIGCONT)
        elif fault == "restart worker":
            kvctl_text(node, "worker", "restart", worker["name"],
                       wait=3 * PATIENCE)
        else:
            node.kill() if fault == "kill node" else node.end_clean()
            node.start(wait=False)
        node.wait_for(node.is_settled, 3 * PATIENCE)
        return fault

    def check_replicas(self) -> None:
        """Waits for further audits, and asserts that no store differs."""
        def total(name: str) -> float:
            return sum(metric(node, "kvstore_replication_" + name) or 0
                       for node in self.nodes)

        if self.is_replicated:
            rounds = total("audit_rounds_total") + 2 * len(self.nodes)
            self.nodes[0].wait_for(
                lambda: total("audit_rounds_total") >= rounds, 3 * PATIENCE)
            assert total("digest_mismatches_total") == 0, "the replicas differ"
