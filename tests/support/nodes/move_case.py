"""The base of tests that move slots with kvctl."""

import json
import subprocess
import unittest
from collections.abc import Sequence

from support.clients.cluster_client import ClusterClient
from support.nodes.deployment import Deployment, Shard
from support.nodes.node import KVCTL, die_with_parent

REFUSED, UNKNOWN, INCOMPLETE = 2, 4, 5
KEYS = ["key:%d" % number for number in range(600)]
# At this rate, half of the keys take longer than any test.
SLOW = "200"


def value_of(key: str) -> bytes:
    return key.encode().ljust(200, b".")


class MoveCase(unittest.TestCase):
    def start(self, sizes: int | Sequence[int],
              joined: int | None = None) -> list[Shard]:
        """`sizes` is as for Deployment. The first store has all slots and KEYS,
        unless `joined`, the number of stores that become shards, is 0."""
        self.deployment = Deployment(self, sizes).start(init=False)
        self.kvctl = self.deployment.kvctl_text
        shards = self.deployment.shards
        if joined != 0:
            self.kvctl("shard", "init")
            list(shards[0].client().pipeline(
                ("SET", key, value_of(key)) for key in KEYS))
        for shard in shards[1:joined]:
            self.kvctl("shard", "add", shard.endpoint())
        return shards

    def launch(self, *words: str, prefix: Sequence[str] = (),
               stderr: int = subprocess.STDOUT) -> subprocess.Popen:
        """Starts kvctl, through the command `prefix` if there is one."""
        process = subprocess.Popen(
            [*prefix, KVCTL, *words, "--endpoint",
             self.deployment.shard(1).endpoint()],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr,
            text=True, preexec_fn=die_with_parent)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def begin_slow_move(self, slots: str, target: int) -> None:
        """Returns once the target has some keys. No kvctl watches the move."""
        moving = self.launch("shard", "move", slots, "--to", str(target),
                             "--rate", SLOW)
        self.deployment.shard(1).nodes[0].wait_for(lambda: any(
            move["stage"] == "copying" and move["keys"] > 0
            for move in self.read_status()["moves"]))
        moving.kill()

    def read_status(self) -> dict:
        return json.loads(
            self.deployment.kvctl("shard", "status", "-o", "json").stdout)

    def read_counts(self) -> dict[int, int]:
        """Returns the number of slots of each shard."""
        return {shard["shard"]: shard["slot_count"]
                for shard in self.read_status()["shards"]}

    def read_notes(self) -> str:
        return "\n".join(self.read_status()["notes"])

    def connect(self) -> ClusterClient:
        return ClusterClient(self, self.deployment.shard(1).address("cluster"))

    def check_keys(self) -> None:
        self.assertEqual(
            self.connect().scatter([("GET", key) for key in KEYS]),
            [value_of(key) for key in KEYS])
