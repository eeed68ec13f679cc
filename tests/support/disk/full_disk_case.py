"""The steps that tests of a start on a full disk share."""

import contextlib
import os
import random
import signal
from collections.abc import Iterator

from support.clients.resp_client import RespError
from support.disk.neighbour import Neighbour
from support.nodes.connections import NodeCase
from support.nodes.kvctl import kvctl, kvctl_text
from support.nodes.node import PATIENCE, Node, mounts_are_allowed
from support.values.caches import reply

MIB = 1 << 20


class FullDiskCase(NodeCase):
    """Compares nodes with `values`, in which a deleted key has None."""

    client_timeout = 3 * PATIENCE

    def setUp(self) -> None:
        if not mounts_are_allowed():
            self.skipTest("mounts are not allowed here")
        self.values: dict[str, bytes | None] = {}

    def call(self, node: Node, *command: object) -> object:
        with contextlib.closing(self.connect(node)) as client:
            return reply(client, *command)

    def call_until_accepted(self, node: Node, *command: object) -> None:
        node.wait_for(
            lambda: not isinstance(self.call(node, *command), RespError))

    def store(self, node: Node, **sizes: int) -> None:
        """Writes values of these sizes in one transaction."""
        values = {key: random.Random(key).randbytes(size)
                  for key, size in sizes.items()}
        self.call_until_accepted(
            node, "MSET", *(word for pair in values.items() for word in pair))
        self.values.update(values)

    def delete(self, node: Node, key: str) -> None:
        self.assertEqual(self.call(node, "DEL", key), 1)
        self.values[key] = None

    def check_reads(self, node: Node) -> None:
        for key, value in self.values.items():
            found = self.call(node, "GET", key)
            self.assertTrue(found == value, "%s: %.200r" % (key, found))

    def remove_reserve(self, node: Node) -> None:
        """Otherwise a start would race with the neighbour for that space."""
        with contextlib.suppress(FileNotFoundError):
            os.unlink(node.inside(os.path.join(node.data, "shard-0/reserve")))

    @contextlib.contextmanager
    def full(self, *nodes: Node, inodes: bool = False) -> Iterator[None]:
        """Keeps the disks of stopped nodes full during the block."""
        with contextlib.ExitStack() as stack:
            for node in nodes:
                neighbour = Neighbour(node, inodes)
                self.remove_reserve(node)
                stack.callback(neighbour.leave)
                stack.enter_context(neighbour)
            yield

    def start_and_read(self, *nodes: Node) -> None:
        for node in nodes:
            node.start(wait=False)
        for node in nodes:
            node.wait_for(lambda node=node: node.state() == "ready")
        for node in nodes:
            self.check_reads(node)

    def kill_worker(self, node: Node, name: str) -> None:
        ready = "process=%s event=ready" % name
        count = node.log().count(ready)
        os.kill(node.worker(name)["pid"], signal.SIGKILL)
        node.wait_for(lambda: node.log().count(ready) > count)

    def check_progress(self, *nodes: Node) -> None:
        """Writes and flushes without a restart, then stops the nodes, and
        checks their files."""
        for number, node in enumerate(nodes):
            self.store(node, **{"after%d" % number: 2 * MIB})
        for node in nodes:
            node.wait_for(
                lambda node=node: kvctl(node, "flush").returncode == 0)
            self.check_reads(node)
        for node in nodes:
            node.end_clean()
            kvctl_text("db", "check", node.data, preexec_fn=node.prepare)
