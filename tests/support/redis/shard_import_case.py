"""The base of tests that import into several shards."""

from collections.abc import Sequence

from support.nodes.deployment import Deployment
from support.nodes.node import KVCTL
from support.redis import redis_server, references
from support.redis.import_case import ImportCase
from support.redis.write_workload import read_state


class ShardImportCase(ImportCase):
    """A subclass replaces setUp(). kvctl addresses only `endpoint`."""

    maxDiff = None

    def start_shards(self, sizes: int | Sequence[int]) -> None:
        if reason := redis_server.lacks(("7.0", *references.NEWER)):
            self.skipTest(reason)
        self.deployment = Deployment(self, sizes).start()
        self.shards = self.deployment.shards
        self.node = self.shards[0].nodes[0]
        self.endpoint = self.shards[0].address()

    def words(self, *words: str) -> list[str]:
        return [KVCTL, *words, "--endpoint", "%s:%d" % self.endpoint]

    def read_shards(self) -> dict:
        state = {}
        for shard in self.shards:
            state |= read_state(shard.address(), None,
                                range(4 if shard.number == 1 else 1))
        return state
