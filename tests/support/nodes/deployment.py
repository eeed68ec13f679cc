"""A sharded deployment on loopback, of real servers (node.py).

Every node has all ports, and keeps them across restarts. The fixture's settings
are environment variables, so a test's own settings may have any section.
"""

import binascii
import contextlib
import itertools
import ssl
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any
from unittest import TestCase

from support.clients.resp_client import RespClient, RespError
from support.nodes.authority import Authority
from support.nodes.cluster_nodes import SETTINGS, Cluster
from support.nodes.kvctl import kvctl, kvctl_text
from support.nodes.node import PATIENCE, PROGRAMS, Node
from support.nodes.node_clock import detecting_silence
from support.nodes.ports import free_port
from support.polling import poll_until

SLOTS = 16384
HOST = "127.0.0.1"
PORT_FLAGS = {"tcp": "-tcp-addr", "cluster": "-tcp-cluster-addr",
              "http": "-http-addr", "status": "-metrics-addr"}
WORKERS = {"KVSTORE_HTTP_WORKERS": "1", "KVSTORE_TCP_WORKERS": "1",
           "KVSTORE_SCRIPTS_WORKERS": "1"}


def key_slot(key: str | bytes) -> int:
    data = key.encode() if isinstance(key, str) else key
    tag, closed, _ = data.partition(b"{")[2].partition(b"}")
    return binascii.crc_hqx(tag if tag and closed else data, 0) % SLOTS


class Shard:
    """One node without replication, or a cluster."""

    def __init__(self, deployment: "Deployment", number: int, size: int,
                 slots: range) -> None:
        self.deployment = deployment
        self.number = number
        self.slots = slots
        self.ports: dict[Node, dict[str, int]] = {}
        self.cluster = None
        test, settings = deployment.test, deployment.settings
        if size == 1:
            self.nodes = [Node(test, settings, deployment.flags,
                               mounts=deployment.mounts)]
        else:
            if "cluster:" not in settings:
                settings += SETTINGS
            self.cluster = Cluster(test, size, settings, deployment.flags,
                                   mounts=deployment.mounts)
            self.nodes = self.cluster.nodes
        for node in self.nodes:
            node.variables = {**deployment.variables, **node.variables}
            node.programs = deployment.programs or node.programs
            self.assign_ports(node)

    def assign_ports(self, node: Node) -> None:
        """Gives the node new ports, from its next start on."""
        self.ports[node] = {port: free_port() for port in PORT_FLAGS}
        for port, flag in PORT_FLAGS.items():
            if flag in node.flags:
                at = node.flags.index(flag)
                del node.flags[at:at + 2]
            node.flags += [flag, "%s:%d" % self.address(port, node)]

    def running(self) -> list[Node]:
        return [node for node in self.nodes
                if node.process is not None and node.process.poll() is None]

    def address(self, port: str = "tcp",
                node: Node | None = None) -> tuple[str, int]:
        """Without a node, returns the address of the first one that runs."""
        return HOST, self.ports[node or (self.running() or self.nodes)[0]][port]

    def endpoint(self) -> str:
        """Returns the TCP addresses of all nodes, as kvctl takes them."""
        return ",".join("%s:%d" % self.address("tcp", node)
                        for node in self.nodes)

    def leader(self, other_than: Node | None = None) -> Node:
        if self.cluster is None:
            return self.nodes[0]
        return self.cluster.wait_for_leader(other_than)

    def launch(self) -> None:
        """Starts the nodes that do not run, and does not wait."""
        for node in set(self.nodes) - set(self.running()):
            node.start(wait=False)

    def start(self) -> None:
        """Starts the nodes that do not run, and waits for a leader."""
        self.launch()
        for node in self.nodes:
            node.wait_for(lambda node=node: node.state() == "ready")
        if self.cluster is not None:
            self.cluster.wait_until_started()

    def start_node(self, node: Node) -> None:
        node.start()

    def kill(self) -> None:
        for node in self.nodes:
            node.kill()

    def restart(self) -> None:
        self.kill()
        self.start()

    def client(self, port: str = "tcp", node: Node | None = None,
               **options: Any) -> RespClient:
        """Returns a client that is logged in, and closed with the test."""
        deployment = self.deployment
        if deployment.password is not None:
            options.setdefault("user", (deployment.user, deployment.password))
        if deployment.authority_file is not None:
            options["tls"] = ssl.create_default_context(
                cafile=deployment.authority_file)

        def log_in() -> RespClient | None:
            try:
                return RespClient(self.address(port, node), **options)
            except RespError as error:
                # A new shard creates its first user after its start.
                if not str(error).startswith("LOADING"):
                    raise
                return None

        client = poll_until(log_in, PATIENCE)
        deployment.test.addCleanup(client.close)
        return client

    def _own_keys(self, pattern: str) -> Iterator[str]:
        keys = (pattern.replace("#", str(i)) for i in itertools.count())
        return (key for key in keys if key_slot(key) in self.slots)

    def keys(self, count: int, prefix: str = "key") -> list[str]:
        """Returns keys of this shard. The prefix must have no hash tag."""
        return list(itertools.islice(self._own_keys(prefix + "#"), count))

    def key(self, prefix: str = "key") -> str:
        return self.keys(1, prefix)[0]

    def tag(self) -> str:
        """Returns a hash tag of this shard, with its braces."""
        return next(self._own_keys("{t#}"))


class Deployment:
    """`shards` is a number of single nodes, or the size of each shard. No node
    is started yet. `programs` is the directory of the servers' programs."""

    user = "default"

    def __init__(self, test: TestCase, shards: int | Sequence[int] = 3,
                 settings: str = "", flags: Sequence[str] = (),
                 password: str | None = None, tls: bool = False,
                 mounts: dict[str, int] | None = None,
                 programs: str | None = None, enabled: bool = True) -> None:
        self.test = test
        self.settings = settings
        self.flags = flags
        self.password = password
        self.mounts = mounts
        self.programs = programs
        self.authority_file: str | None = None
        self.variables = {} if "workers" in settings else dict(WORKERS)
        if enabled:
            self.variables["KVSTORE_SHARDS_ENABLED"] = "yes"
        if password is not None:
            self.variables["KVSTORE_PASSWORD"] = password
        if tls:
            self._enable_tls()
        sizes = [1] * shards if isinstance(shards, int) else shards
        self.shards = [
            Shard(self, i + 1, size, range(SLOTS * i // len(sizes),
                                           SLOTS * (i + 1) // len(sizes)))
            for i, size in enumerate(sizes)]

    def _enable_tls(self) -> None:
        authority = Authority(self.test, "ours")
        authority.certify("localhost")
        self.authority_file = authority.path("ours", "pem")
        self.variables.update(
            KVSTORE_SHARDS_TLS_AUTHORITY=self.authority_file,
            KVSTORE_TLS_CERTIFICATE=authority.path("localhost", "pem"),
            KVSTORE_TLS_KEY=authority.path("localhost", "key"))

    def use_single_workers(self) -> "Deployment":
        """Overrides the numbers of workers that the environment asks for."""
        for shard in self.shards:
            for node in shard.nodes:
                node.variables.update(WORKERS)
        return self

    def shard(self, number: int) -> Shard:
        return self.shards[number - 1]

    def owner(self, key: str | bytes) -> Shard:
        return next(shard for shard in self.shards
                    if key_slot(key) in shard.slots)

    def start(self, init: bool = True) -> "Deployment":
        for shard in self.shards:
            shard.launch()
        for shard in self.shards:
            shard.start()
        if init:
            self.init()
        return self

    @contextlib.contextmanager
    def detecting_silence(self) -> Iterator[None]:
        """Within the block, a silent member or shard counts as down."""
        nodes = [node for shard in self.shards for node in shard.nodes]
        with detecting_silence("member", *nodes), \
                detecting_silence("shard", *nodes):
            yield

    def init(self, code: int = 0) -> None:
        self.kvctl_text("shard", "init",
                        *(shard.endpoint() for shard in self.shards[1:]),
                        code=code,
                        program=(self.programs or PROGRAMS) + "/kvctl")

    def kvctl_options(self) -> list[str]:
        """Returns kvctl's options for the login and for TLS."""
        options = []
        if self.password is not None:
            # A new file each time, since a running kvctl may be reading one.
            descriptor, path = tempfile.mkstemp(
                prefix="password", dir=self.shards[0].nodes[0].folder)
            with open(descriptor, "w") as file:
                file.write(self.password)
            options += ["--user", self.user, "--secret-file", path]
        if self.authority_file is not None:
            options += ["--tls-authority", self.authority_file]
        return options

    def _address_words(self, shard: int) -> list[str]:
        return ["--endpoint", self.shard(shard).endpoint(),
                *self.kvctl_options()]

    def kvctl(self, *words: str, shard: int = 1,
              **options: Any) -> subprocess.CompletedProcess:
        return kvctl(*self._address_words(shard), *words, **options)

    def kvctl_text(self, *words: str, shard: int = 1, **options: Any) -> Any:
        return kvctl_text(*self._address_words(shard), *words, **options)

    def end_clean(self) -> None:
        for shard in self.shards:
            for node in shard.running():
                node.end_clean()
