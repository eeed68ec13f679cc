"""Makes the disk of a node short, if its data directory is a mount."""

import errno
import os

from support.nodes.node import Node


def leave_free(node: Node, free_bytes: int) -> None:
    """Resizes a file so that the node's disk has that much room."""
    with open(node.inside(os.path.join(node.data, "filler")), "ab") as file:
        while True:
            disk = os.fstatvfs(file.fileno())
            size = os.fstat(file.fileno()).st_blocks * 512 + \
                disk.f_bavail * disk.f_frsize - free_bytes
            file.truncate(max(size, 0))
            try:
                if size > 0:
                    os.posix_fallocate(file.fileno(), 0, size)
                return
            except OSError as error:  # the node has taken space meanwhile
                if error.errno != errno.ENOSPC:
                    raise


def wait_for_steady_space(node: Node) -> None:
    """Returns when compaction has ended, and the space of the replaced tables
    is free. Readers keep those open for a while after their deletion."""
    def holds_deleted_files() -> bool:
        data = node.inside(node.data)
        try:
            named = sum(os.stat(os.path.join(folder, name)).st_blocks * 512
                        for folder, _, names in os.walk(data) for name in names)
        except FileNotFoundError:
            return True
        disk = os.statvfs(data)
        return (disk.f_blocks - disk.f_bfree) * disk.f_frsize > named

    node.settle()
    node.wait_for(lambda: not holds_deleted_files())
