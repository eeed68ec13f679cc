"""The base of tests that back up, restore and clone all shards."""

import json
import os
import shutil
import tempfile
from collections.abc import Sequence
from typing import Any

from support.clients.cluster_client import ClusterClient
from support.nodes.deployment import Deployment
from support.nodes.kvctl import kvctl_text
from support.nodes.move_case import KEYS, MoveCase, value_of


def connect_cluster(deployment: Deployment) -> ClusterClient:
    return ClusterClient(deployment.test,
                         deployment.shard(1).address("cluster"))


class Chain:
    """Writes one key after the other, all over the slots. The state of one
    instant has the first of them, without a gap."""

    def __init__(self, deployment: Deployment) -> None:
        self.client = connect_cluster(deployment)
        self.count = 0

    def write(self, _: int = 0) -> None:
        self.client.call("RPUSH", "chain:%d" % self.count, self.count)
        self.count += 1


class ShardBackupCase(MoveCase):
    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.target = os.path.join(self.folder, "backups")
        self.environment = dict(os.environ)

    def fill(self, deployment: Deployment) -> None:
        self.deployment = deployment
        self.kvctl = deployment.kvctl_text
        self.connect().scatter([("SET", key, value_of(key)) for key in KEYS])

    def back_up(self, *options: str) -> list[dict]:
        """Returns a report for each shard, and then that of the set."""
        return list(map(json.loads, self.kvctl(
            "shard", "backup", self.target, "-o", "json", *options,
            env=self.environment).splitlines()))

    def offline(self, *words: str, code: int = 0) -> str:
        return kvctl_text("shard", *words, code=code, env=self.environment)

    def start_restored(self, directory: str) -> Deployment:
        copy = Deployment(self, len(os.listdir(directory)))
        for shard in copy.shards:
            shard.nodes[0].data = "%s/shard-%d" % (directory, shard.number)
        return copy.start(init=False)

    def restore(self, *options: str, name: str = "") -> Deployment:
        directory = tempfile.mkdtemp(dir=self.folder)
        self.offline("restore", self.target + "/" + name, directory, *options)
        return self.start_restored(directory)

    def assemble(self, copy: Deployment, *verb: str, **options: Any) -> str:
        return copy.kvctl_text(
            "shard", *verb, *(shard.endpoint() for shard in copy.shards[1:]),
            **options)

    def count_chain(self, deployment: Deployment,
                    keys: Sequence[str] = KEYS) -> int:
        """Asserts that the shards have exactly `keys` and the start of a
        chain, each key once, and returns the length of the chain."""
        found = [key.decode() for shard in deployment.shards
                 for key in shard.client().call("KEYS", "*")]
        chain = ["chain:%d" % i for i in range(len(found) - len(keys))]
        self.assertEqual(set(found) ^ {*keys, *chain}, set())
        client = connect_cluster(deployment)
        self.assertEqual(client.scatter([("GET", key) for key in keys]),
                         list(map(value_of, keys)))
        self.assertEqual(
            client.scatter([("LRANGE", key, 0, -1) for key in chain]),
            [[b"%d" % i] for i in range(len(chain))])
        return len(chain)
