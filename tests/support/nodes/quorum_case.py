"""A node with data that grows into a cluster with an explicit quorum."""

import re

from support.clients.resp_client import RespError
from support.nodes.cluster_nodes import SETTINGS, Cluster
from support.nodes.connections import NodeCase
from support.nodes.kvctl import kvctl_text
from support.nodes.node import PATIENCE, PROGRAMS, Node

REFUSAL = "not applied: quorum_size is"


def printed_commands(text: str) -> list[str]:
    return re.findall(r"'kvctl ([^']*)'", text)


def set_quorum(node: Node, size: int | str) -> None:
    with open(node.config, "w") as config:
        config.write(SETTINGS.replace("{", "{quorum_size: %s, " % size))


class QuorumCase(NodeCase):
    def make(self, count: int, quorum: int | str,
             programs: str = PROGRAMS) -> list[Node]:
        """The first node gets data, from `programs`. No node is running."""
        self.cluster = Cluster(self, count)
        self.node = node = self.cluster.nodes[0]
        flags, node.flags, node.programs = node.flags, [], programs
        self.connect(node.start()).call("SET", "old", "kept")
        node.end()
        node.flags, node.programs = flags, PROGRAMS
        for member in self.cluster.nodes:
            set_quorum(member, quorum)
        return self.cluster.nodes

    def operate(self, *commands: str) -> None:
        for command in commands:
            kvctl_text(self.node, *command.split(), wait=PATIENCE)
            self.node.wait_for(self.node.is_settled)

    def restart(self, *nodes: Node) -> None:
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()

    def refusal(self, node: Node) -> str:
        """Asserts that the node reads and does not write."""
        client = self.connect(node)
        self.assertEqual(client.call("GET", "old"), b"kept")
        with self.assertRaisesRegex(RespError, REFUSAL) as caught:
            client.call("SET", "old", "lost")
        return str(caught.exception)

    def check_progress(self) -> None:
        for node in self.cluster.running():
            client = self.connect(node)
            # After a quorum read, the node knows the last promotion.
            self.assertEqual(client.call("GET", "old"), b"kept")
            self.assertEqual(client.call("EXISTS", "new"), 0)
            self.assertEqual(client.call("SET", "later", 1), b"OK")

    def grow(self) -> None:
        """Does what the first node's error says."""
        commands = printed_commands(self.refusal(self.node))
        for node in self.cluster.nodes:
            if node not in self.cluster.running():
                node.start()
        self.operate(*commands)
        self.check_progress()
