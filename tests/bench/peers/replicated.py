"""Three nodes, and their nearest equivalent in Redis and Valkey."""

import os
from types import SimpleNamespace

from peers.client import InvalidRun
from peers.servers import Kvstore, Redis, Setup
from support.nodes.cluster_nodes import Cluster
from support.polling import poll_until

NODES = 3
PATIENCE_S = 60


class KvstoreCluster(Kvstore):
    """Clients connect to the leader."""

    def launch(self, variables: dict[str, str]) -> None:
        self.cluster = Cluster(
            SimpleNamespace(addCleanup=self.cleanup.callback), NODES, "")
        self.nodes = self.cluster.nodes
        os.makedirs(self.data, exist_ok=True)
        for name, node in zip(self.cluster.names, self.nodes):
            node.programs = self.programs
            node.data = os.path.join(self.data, name)
            node.start(env=variables | self.options, wait=False)
            self.cleanup.callback(node.end)
        for node in self.nodes:
            node.wait_for(lambda: node.state() == "ready")
        self.cluster.wait_until_started()
        self.node = self.cluster.wait_for_leader()
        self.port = self.node.address("tcp")[1]

    def flush(self) -> None:
        self.cluster.wait_until_equal(PATIENCE_S)
        super().flush()

    def check_setup(self) -> None:
        super().check_setup()
        if self.cluster.leader() is not self.node:
            raise InvalidRun("the leader has changed")


class ReplicatedRedis(Redis):
    """A primary with two replicas, which also sync each write."""

    # Waits until the primary and one replica have synced.
    quorum_wait = "WAITAOF 1 1 0"

    def __init__(self, setup: Setup, directory: str, name: str) -> None:
        super().__init__(setup, directory, name)
        self.options["repl-diskless-sync-delay"] = "0"
        self.replicas = [
            Redis(setup, os.path.join(directory, "replica%d" % number), name)
            for number in range(1, NODES)]

    def launch(self, variables: dict[str, str]) -> None:
        super().launch(variables)
        for replica in self.replicas:
            replica.options["replicaof"] = "127.0.0.1 %d" % self.port
            replica.launch(variables)
            self.cleanup.push(replica.cleanup)

    def pids(self) -> list[int]:
        return [*super().pids(),
                *(pid for replica in self.replicas for pid in replica.pids())]

    def settle(self) -> None:
        poll_until(lambda: self.info("replication", "connected_slaves") == len(
            self.replicas), PATIENCE_S)
        offset = self.info("replication", "master_repl_offset")
        for replica in self.replicas:
            poll_until(lambda: replica.info(
                "replication", "master_repl_offset") >= offset, PATIENCE_S)
            replica.settle()
        super().settle()

    def check_setup(self) -> None:
        super().check_setup()
        for replica in self.replicas:
            replica.check_setup()
