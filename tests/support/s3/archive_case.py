"""The base of tests of the archive in a bucket."""

import datetime
import subprocess
import tempfile
import unittest

from support.nodes.kvctl import kvctl
from support.nodes.node import KVCTL, Node
from support.s3.bucket import Bucket
from support.s3.follower import Follower, Load, batch, start_node

# A time for --until, and the number of batches before it.
Moment = tuple[str, int]


class ArchiveCase(unittest.TestCase):
    def follow(self, bucket: Bucket, *options: str, node: Node | None = None,
               **variables: str) -> None:
        self.bucket = bucket
        self.node = node or start_node(self)
        self.load = Load(self, self.node)
        self.follower = Follower(self, self.node, bucket, *options, **variables)
        self.follower.wait_for_backup()

    def upload(self, count: int) -> Moment:
        """Writes batches, and waits until the bucket has them."""
        self.load.write(count)
        moment = self.load.moment()
        self.follower.wait_for_upload()
        return moment

    def restored(self, moment: str, *options: str) -> int:
        """Restores and checks a moment, and returns its number of batches."""
        return self.load.check(
            self.follower.restore("--until", moment, *options))

    def assert_restores(self, *moments: Moment) -> None:
        for moment, count in moments:
            self.assertEqual(self.restored(moment), count)

    def run_verb(self, verb: str, *words: str, name: str = "",
                 program: str = KVCTL) -> subprocess.CompletedProcess:
        """`name` is that of a backup."""
        return kvctl("backup", verb, self.bucket.url() + (name and "/" + name),
                     *words, env=self.bucket.environment(), program=program)

    def target(self) -> str:
        return tempfile.mkdtemp(dir=self.node.folder) + "/data"

    def has_batch(self, body: bytes, number: int) -> bool:
        return next(iter(batch(number, self.load.history).values())) in body

    @staticmethod
    def as_text(moment: str) -> str:
        """Formats a moment as kvctl prints it, rounded down to a second."""
        return datetime.datetime.fromtimestamp(
            float(moment), datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S")
