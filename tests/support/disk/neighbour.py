"""Another program on a node's disk, which takes all that becomes free."""

import contextlib
import errno
import os
import shutil
import tempfile
import threading
from collections.abc import Iterator

from support.nodes.node import Node

BLOCK_BYTES = 4096
INTERVAL_S = 0.002


@contextlib.contextmanager
def until_full() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise


class Neighbour:
    """Takes every block, or every inode, while its `with` block runs, and keeps
    them until leave(). The node's data directory must be a mount."""

    def __init__(self, node: Node, takes_inodes: bool = False) -> None:
        data = node.inside(node.data)
        assert os.stat(data).st_dev != os.stat(node.folder).st_dev
        self.folder = tempfile.mkdtemp(dir=data)
        self.take = self.take_inodes if takes_inodes else self.take_blocks
        self.stopped = threading.Event()

    def take_blocks(self) -> None:
        with open(os.path.join(self.folder, "log"), "ab") as log:
            disk = os.fstatvfs(log.fileno())
            size = disk.f_bavail * disk.f_frsize
            while size >= BLOCK_BYTES:
                with until_full():
                    os.posix_fallocate(log.fileno(),
                                       os.fstat(log.fileno()).st_size, size)
                    continue
                size = size // 2 // BLOCK_BYTES * BLOCK_BYTES

    def take_inodes(self) -> None:
        with until_full():
            while True:
                os.close(tempfile.mkstemp(dir=self.folder)[0])

    def run(self) -> None:
        while not self.stopped.wait(INTERVAL_S):
            self.take()

    def __enter__(self) -> "Neighbour":
        self.take()
        self.stopped.clear()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.thread.join()

    def leave(self) -> None:
        shutil.rmtree(self.folder)
