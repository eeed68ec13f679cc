"""Stores and clusters that apply writes as release 0.4.0 does, although this
release made them: they lack the feature APPLY_V2 until `kvctl upgrade-format`.
"""

import json
import os
import subprocess
from contextlib import closing

from support.clients.resp_client import RespClient
from support.nodes.node import KVCTL, PATIENCE


def kvctl(node, *words):
    return subprocess.run([KVCTL, *words, "--data-dir", node.data], text=True,
                          capture_output=True, preexec_fn=node.prepare,
                          timeout=3 * PATIENCE)


def apply_version(node):
    status = json.loads(kvctl(node, "status", "-o", "json").stdout)
    return status["store"]["apply_version"]


def wait_for_apply_v2(nodes):
    """A new cluster gets the feature soon after its first election."""
    for node in nodes:
        node.wait_for(lambda node=node: apply_version(node) == 2)


def make_older_store(node):
    """Call before the first start of a standalone node."""
    node.start()
    node.end_clean()
    os.remove(node.inside(os.path.join(node.data, "unwritten")))
    return node


def start_older_cluster(cluster):
    """Replaces `cluster.start()`. The cluster grows from an older store."""
    first = cluster.nodes[0]
    flags, first.flags = first.flags, []
    make_older_store(first).start()
    with closing(RespClient(first.address("tcp"), PATIENCE)) as client:
        client.call("SET", "older", "store")
    first.end_clean()
    first.flags = flags
    first.start()
    steps = [("found",)] + [("add", name, "--voter")
                            for name in cluster.names[1:]]
    for node in cluster.nodes[1:]:
        node.start(wait=False)
    for step in steps:
        first.wait_for(
            lambda step=step: kvctl(first, "cluster", *step).returncode == 0)
    for node in cluster.nodes:
        node.wait_for(lambda node=node: node.state() == "ready")
    leader = cluster.wait_for_leader()
    with closing(RespClient(leader.address("tcp"), PATIENCE)) as client:
        client.call("DEL", "older")
    return cluster
