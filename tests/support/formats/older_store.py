"""Stores and clusters with the formats of earlier releases.

An *upgraded* one has the write rules with which a release creates it. An
*older* one is below the floor (common/engine/command/format_floor.h): release
0.5.0 makes it, as if it had taken it over from 0.4.0.
"""

import contextlib
import glob
import json
import os
import subprocess
import unittest
from contextlib import closing

from support.clients.resp_client import RespClient
from support.nodes.node import KVCTL, PATIENCE
from upgrade.releases import PREVIOUS, released

# The last release that writes to a store without raising it.
BEFORE_FLOOR = "0.5.0"


def programs_of(release):
    """Skips the test in a checkout that lacks the release."""
    try:
        return released(release)
    except subprocess.CalledProcessError as error:
        if error.returncode != os.EX_UNAVAILABLE:
            raise
        raise unittest.SkipTest("this checkout lacks release " + release)


def kvctl(node, *words):
    return subprocess.run([KVCTL, *words, "--data-dir", node.data], text=True,
                          capture_output=True, preexec_fn=node.prepare,
                          timeout=3 * PATIENCE)


def apply_version(node):
    status = json.loads(kvctl(node, "status", "-o", "json").stdout)
    return status["store"]["apply_version"]


def make_older_store(node, release=BEFORE_FLOOR):
    """Call before the first start of a standalone node. The node keeps the
    programs of that release."""
    node.programs = programs_of(release)
    node.start()
    node.end_clean()
    # This file tells 0.5.0 that it has created the store.
    with contextlib.suppress(FileNotFoundError):
        os.remove(node.inside(os.path.join(node.data, "unwritten")))
    return node


def make_upgraded_store(node, release=PREVIOUS):
    """Call before the first start of a standalone node. That release creates
    the store, so that it can also open it later."""
    programs = node.programs
    make_older_store(node, release).programs = programs
    return node


def start_upgraded_cluster(cluster):
    """Replaces `cluster.start()`. The previous release forms the cluster. Then
    the members change to their own programs, one at a time."""
    wanted = [node.programs for node in cluster.nodes]
    for node in cluster.nodes:
        node.programs = programs_of(PREVIOUS)
    cluster.start().wait_for_floor()
    for node, programs in zip(cluster.nodes, wanted):
        if programs != node.programs:
            node.end_clean()
            node.programs = programs
            node.start()
            cluster.wait_until_all_up()
    return cluster


def make_floor_store(node):
    """Call before the first start. The store does not count as new, so it gets
    only the floor of the release that first writes to it. That of 0.7.0 is
    APPLY_V2."""
    flags, node.flags = node.flags, []
    node.start().end_clean()
    node.flags = flags
    for path in glob.glob(node.inside(node.data) + "/created-by-*"):
        os.remove(path)
    return node


def start_floor_cluster(cluster):
    """Replaces `cluster.start()`, like make_floor_store()."""
    for node in cluster.nodes:
        make_floor_store(node)
    cluster.start().wait_for_floor()
    return cluster


def start_older_cluster(cluster, release=BEFORE_FLOOR):
    """Replaces `cluster.start()`. The nodes keep running that release."""
    for node in cluster.nodes:
        node.programs = programs_of(release)
    if release != BEFORE_FLOOR:
        return cluster.start()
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
