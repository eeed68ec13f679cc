"""Points in time in a node's archive."""

import os
import time

from support.nodes.node import Node

MARGIN_S = 0.005


def unshared_time() -> str:
    """Returns the current time, as kvctl's --until takes it. No earlier or
    later write of the caller has the same millisecond."""
    time.sleep(MARGIN_S)
    now = time.time()
    time.sleep(MARGIN_S)
    return "%.3f" % now


def read_archived_time(node: Node) -> int:
    """Returns 0 until the archiver has written it."""
    try:
        with open(os.path.join(node.data, "archived")) as file:
            return int(file.read())
    except (FileNotFoundError, ValueError):
        return 0


def wait_until_archived(node: Node) -> None:
    """Returns when the archive has all writes so far, and a new second has
    begun: timelines, gaps and backups are ordered by their seconds."""
    second = int(time.time()) + 1
    node.wait_for(lambda: read_archived_time(node) >= second)
