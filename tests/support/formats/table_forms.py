"""The tables of a node: their format versions, and other forms of them."""

import glob
import os
import struct
import subprocess

from support.nodes.node import PROGRAMS

REWRITE_TABLES = os.path.join(PROGRAMS, "..", "tests", "support", "formats",
                              "rewrite_tables")


def table_paths(node):
    return glob.glob(os.path.join(
        node.inside(node.data), "shard-0", "tables", "*.sst"))


def table_versions(node):
    """The set of the format versions of its tables."""
    versions = set()
    for path in table_paths(node):
        try:
            with open(path, "rb") as file:
                file.seek(-16, os.SEEK_END)
                version, _, magic = struct.unpack("<II8s", file.read(16))
        except OSError:  # a compaction has removed it, or is writing it
            continue
        if magic == b"VKTABLE\n":
            versions.add(version)
    return versions


def rewrite_tables(node, compression="none", is_old=False):
    """Of a stopped node. `is_old`: as a release before 0.4.0 leaves them."""
    subprocess.run([REWRITE_TABLES, node.inside(node.data), compression,
                    "old" if is_old else "new"], check=True)
