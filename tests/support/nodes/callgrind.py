"""Counts the instructions of a node's programs with valgrind."""

import os
import re
import shlex
import shutil
from collections.abc import Iterable

from support.nodes.node import Node

WRAPPER = """#!/bin/sh
exec valgrind --quiet --tool=callgrind --vgdb=no %s "$@"
"""


def wrap(node: Node, names: Iterable[str], *options: str) -> None:
    """From the node's next start, the programs `names` run under callgrind."""
    programs = os.path.abspath(node.programs)
    node.programs = shutil.copytree(programs, node.folder + "/bin")
    for name in names:
        with open(os.path.join(node.programs, name), "w") as file:
            file.write(WRAPPER % shlex.join([
                *options, "--callgrind-out-file=%s/callgrind.%%p" % node.folder,
                os.path.join(programs, name)]))


def read_total(node: Node, pid: int) -> int:
    """Returns the instructions of a process that has exited."""
    with open("%s/callgrind.%d" % (node.folder, pid)) as file:
        return int(re.findall(r"^totals: (\d+)", file.read(), re.M)[0])
