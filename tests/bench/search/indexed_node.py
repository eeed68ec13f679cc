"""A node that holds one data set, and does not sync its journal."""

import contextlib
import itertools
import statistics
import time
import unittest
from collections.abc import Iterable, Iterator, Sequence

from matrix.costs import await_sleep, cpu_seconds
from search.data_sets import Command, DataSet
from search.timing import Pass, call_when_loaded, make_pass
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
        self.attach()

    def attach(self) -> None:
        self.client = self.connect()
        self.indexer = self.node.worker("indexer")["pid"]

    def connect(self) -> RespClient:
        client = RespClient(self.node.address("tcp"))
        self.node.test.addCleanup(client.close)
        return client

    def restart(self) -> None:
        self.client.close()
        self.node.end()
        self.node.start()
        self.attach()

    def cpu(self) -> float:
        """Returns the indexer's seconds, which lag while it runs."""
        return cpu_seconds(self.indexer)

    def cpu_at_rest(self) -> float:
        await_sleep([self.indexer])
        return self.cpu()

    def make_pass(self, queries: Sequence[Command]) -> Pass:
        return make_pass(lambda query: self.client.call(*query), queries,
                         self.cpu_at_rest)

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
            before = self.cpu()
            time.sleep(IDLE_SECONDS)
            if self.cpu() - before < IDLE_CPU_SHARE * IDLE_SECONDS:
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

    def load_in_batches(self) -> float:
        """Returns the indexer's seconds per document, in the median batch."""
        self.create_indexes()
        writes, total, seconds = self.data.writes(), 0, []
        for batch in range(1, BATCHES + 1):
            before = self.cpu()
            count = self.write(itertools.islice(
                writes, self.data.count * batch // BATCHES - total))
            total += count
            self.settle(total)
            seconds.append((self.cpu() - before) / count)
        return statistics.median(seconds)


@contextlib.contextmanager
def run_node(programs: str, data: DataSet,
             settings: str) -> Iterator[IndexedNode]:
    """Fails if a worker exits."""
    case = unittest.TestCase()
    try:
        node = Node(case, "journal: {sync: never}\n" + settings)
        node.programs = programs
        yield IndexedNode(node.start(), data)
        node.check_exits()
    finally:
        case.doCleanups()
