"""A running original, whose state no copy of its data may change."""

import json
import os
import re
from collections.abc import Sequence
from contextlib import closing
from unittest import TestCase

from support.nodes.deployment import Deployment, Shard
from support.nodes.kvctl import kvctl_text
from support.nodes.node import Node
from support.nodes.node_clock import detecting_silence
from support.nodes.snapshots import make_copy, take_snapshot


def knows_peers(node: Node, shard: Shard) -> bool:
    """Returns true once a copy of the member would know the other members."""
    try:
        with open(os.path.join(node.data, "addresses"), "rb") as file:
            return file.read().count(b"node") == len(shard.nodes) - 1
    except FileNotFoundError:
        return False


def use_peers_of(copy: Node, original: Node) -> None:
    """As with the original's configuration file on another host."""
    copy.flags[copy.flags.index("-peers") + 1] = (
        original.flags[original.flags.index("-peers") + 1])


def wait_until_known_as_copy(*nodes: Node) -> None:
    with detecting_silence("member", *nodes):
        for node in nodes:
            node.wait_for(
                lambda node=node: "event=member_is_copy" in node.log())


class Original:
    """One size is a node or a cluster, and several are a deployment."""

    def __init__(self, test: TestCase, sizes: Sequence[int],
                 programs: str | None = None, user: str | None = None) -> None:
        self.test = test
        self.is_sharded = len(sizes) > 1
        self.deployment = Deployment(
            test, sizes, enabled=self.is_sharded, programs=programs,
            flags=["-tcp-sentinel-addr", "127.0.0.1:0"])
        self.shards = self.deployment.start(init=self.is_sharded).shards
        if user is not None:
            self.deployment.kvctl_text("user", "add", user)
            self.token_name = json.loads(self.deployment.kvctl_text(
                "token", "create", user, "-o", "json"))["name"]
        self.snapshots = {}
        for shard in self.shards:
            shard.client().call("SET", shard.key(), "original")
            for node in shard.nodes if shard.cluster else []:
                node.wait_for(lambda n=node, s=shard: knows_peers(n, s))
            self.snapshots[shard] = take_snapshot(shard)
        self.remember_state()

    def copy_first_shard(self) -> Shard:
        """Returns a stopped copy whose nodes list only each other."""
        return make_copy(self.shards[0], self.snapshots[self.shards[0]])

    def remember_state(self) -> None:
        self.subscribers = [shard.client() for shard in self.shards]
        for subscriber in self.subscribers:
            subscriber.call("SUBSCRIBE", "channel")
        self.state = self.read_state()

    def read_members(self, shard: Shard) -> list:
        status: dict = {}

        def is_complete() -> bool:
            status.update(shard.cluster.status(shard.nodes[0]))
            return status.get("role") == "leader" and all(
                member["up"] and member.get("tcp_addr")
                for member in status["members"])

        shard.nodes[0].wait_for(is_complete)
        return [status["leader"], status["term"],
                [(member["id"], member["role"], member["tcp_addr"])
                 for member in status["members"]]]

    def read_state(self) -> list:
        state: list = []
        for shard in self.shards:
            for node in shard.nodes:
                with closing(shard.client(node=node)) as client:
                    state += [client.call(*words) for words in (
                        ("GET", shard.key()), ("KEYS", "*"),
                        ("TTL", shard.key()), ("ACL", "LIST"),
                        ("CONFIG", "GET", "maxmemory"))]
                state.append(node.pids())
            if shard.cluster:
                state.append(self.read_members(shard))
        if self.is_sharded:
            status = json.loads(kvctl_text(
                self.shards[0].nodes[0], "shard", "status", "-o", "json"))
            state += [shard["slots"] for shard in status["shards"]]
            state.append([shard["state"] for shard in status["shards"]])
        return state

    def check_unchanged(self) -> None:
        self.test.assertEqual(self.read_state(), self.state)
        # A message from the copy would precede the reply.
        for subscriber in self.subscribers:
            self.test.assertEqual(subscriber.call("PING"), [b"pong", b""])

    def check_not_named(self, reply: str) -> None:
        """Finds ports in addresses, in INFO, and as elements of RESP."""
        named = re.findall(r"127\.0\.0\.1(?::|,port=|\r\n(?::|master_port:|"
                           r"(?:\$4\r\nport\r\n)?\$\d\r\n))(\d+)", reply)
        ports = {str(port) for shard in self.shards
                 for ports in shard.ports.values() for port in ports.values()}
        self.test.assertFalse(ports.intersection(named), reply)
