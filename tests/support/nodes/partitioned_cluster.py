"""Three nodes in network namespaces, which can be cut off from each other while
clients in a fourth namespace still reach them. Needs root and nftables."""

import json
import os

from nemesis.networks import NamespaceNetwork
from support.nodes.cluster_nodes import SETTINGS, Cluster

NODES = 3


class PartitionedCluster(Cluster):
    def __init__(self, test, settings=SETTINGS, flags=()):
        self.network = NamespaceNetwork(test, NODES + 1)
        super().__init__(test, NODES, settings, flags)

    def address(self, place):
        return self.network.listens_at(place)

    def host_of(self, node):
        return self.network.host(self.nodes.index(node))

    def clients(self):
        """A context in which new processes and sockets reach all nodes."""
        return self.network.inside(NODES)

    def start(self):
        for place, node in enumerate(self.nodes):
            with self.network.inside(place):
                node.start(wait=False)
        for node in self.nodes:
            node.wait_for(lambda node=node: node.state() == "ready")
        self.wait_until_started()
        return self

    def leads(self, node):
        """Reads the replicator's report, as the exporter is out of reach."""
        try:
            with open(os.path.join(node.ask("status")["runtime_dir"],
                                   "cluster.json")) as report:
                return json.load(report)["role"] == "leader"
        except FileNotFoundError:
            return False

    def isolate(self, node):
        """Drops all packets between the node and its peers. From now on, all
        nodes detect silent members."""
        self.test.enterContext(self.detecting_silence())
        place = self.nodes.index(node)
        for peer in set(range(NODES)) - {place}:
            self.network.hold(place, peer)
            self.network.hold(peer, place)
