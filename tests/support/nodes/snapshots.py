"""Snapshots of a shard's volumes, which keep all its ids, unlike a backup."""

import os
import pathlib
import shutil
import tempfile

from support.nodes.deployment import Shard


def copy_volume(source: str, target: str) -> None:
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(source, target, symlinks=True)
    # It names the sockets of the original. Only a restored store lacks it.
    pathlib.Path(target, "runtime").write_text("")


def take_snapshot(shard: Shard, restarts: bool = True) -> str:
    """Kills the shard, and returns the directory of the snapshot."""
    path = tempfile.mkdtemp(dir=shard.nodes[0].folder)
    shard.kill()
    for place, node in enumerate(shard.nodes):
        copy_volume(node.data, os.path.join(path, str(place)))
    if restarts:
        shard.start()
    return path


def roll_back(shard: Shard, snapshot: str) -> None:
    """Leaves the shard stopped."""
    for place, node in enumerate(shard.nodes):
        if node in shard.running():
            node.kill()
        copy_volume(os.path.join(snapshot, str(place)), node.data)


def make_copy(shard: Shard, snapshot: str) -> Shard:
    """Returns a stopped shard at other addresses."""
    copy = Shard(shard.deployment, shard.number, len(shard.nodes), shard.slots)
    roll_back(copy, snapshot)
    return copy
