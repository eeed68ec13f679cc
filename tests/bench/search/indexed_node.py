"""A node that holds one data set, and does not sync its journal."""

import contextlib
import itertools
import time
import unittest
from collections.abc import Iterable, Iterator

from search.data_sets import Command, DataSet
from search.timing import call_when_loaded, cpu_of
from support.clients.resp_client import RespClient
from support.nodes.memory_sampler import Sampler
from support.nodes.node import Node

BATCHES = 5
COMPACTION_SECONDS_MAX = 900
IDLE_SECONDS = 0.3
# An idle indexer still polls for changes.
IDLE_CPU_SHARE = 0.03


class IndexedNode:
    def __init__(self, node: Node, data: DataSet) -> None:
        self.node = node
        self.data = data
        self.client = RespClient(node.address("tcp"))
        self.indexer = node.worker("indexer")["pid"]

    def write(self, commands: Iterable[Command]) -> int:
        return sum(1 for _ in self.client.pipeline(commands))

    def settle(self, count: int) -> None:
        """Waits until all background work is done, and checks that each index
        has `count` documents."""
        for index in self.data.indexes:
            reply = call_when_loaded(
                self.client, ("FT.SEARCH", index, "*", "LIMIT", 0, 0))
            assert reply == [count], (index, reply, count)
        self.node.wait_for(lambda: not self.node.has_pending_work(),
                           COMPACTION_SECONDS_MAX)
        while True:
            before = cpu_of([self.indexer])
            time.sleep(IDLE_SECONDS)
            if cpu_of([self.indexer]) - before < IDLE_CPU_SHARE * IDLE_SECONDS:
                return

    @contextlib.contextmanager
    def sample_memory(self) -> Iterator[Sampler]:
        sampler = Sampler(self.node)
        sampler.start()
        try:
            yield sampler
        finally:
            sampler.done.set()
            sampler.join()

    def create_indexes(self) -> None:
        self.write(("FT.CREATE", name, *arguments.split())
                   for name, arguments in self.data.indexes.items())
        self.settle(0)

    def load(self) -> None:
        self.create_indexes()
        self.write(self.data.writes())
        self.settle(self.data.count)

    def load_in_batches(self) -> list[float]:
        """Returns the indexer's seconds per document, for each batch."""
        self.create_indexes()
        writes, total, seconds = self.data.writes(), 0, []
        for batch in range(1, BATCHES + 1):
            before = cpu_of([self.indexer])
            count = self.write(itertools.islice(
                writes, self.data.count * batch // BATCHES - total))
            total += count
            self.settle(total)
            seconds.append((cpu_of([self.indexer]) - before) / count)
        return seconds


@contextlib.contextmanager
def run_node(directory: str, data: DataSet,
             settings: str = "") -> Iterator[IndexedNode]:
    """Fails if a worker exits. The data directory remains."""
    case = unittest.TestCase()
    try:
        node = Node(case, "journal: {sync: never}\n" + settings)
        node.data = directory
        indexed = IndexedNode(node.start(), data)
        with contextlib.closing(indexed.client):
            yield indexed
        node.check_exits()
        node.end()
    finally:
        case.doCleanups()
