"""An ext4 in a file as a node's data directory, which can lose power."""

import fcntl
import os
import struct
import subprocess
import unittest

from support.nodes.node import Node
from support.preconditions import require_program

FS_IOC_SHUTDOWN = 0x8004587D
WITHOUT_LOG_FLUSH = 2


class LoopDisk:
    """The node must have mounts. This one ends with their namespace."""

    def __init__(self, node: Node, size_bytes: int,
                 inode_count: int = 256) -> None:
        if os.getuid() != 0 or not os.path.exists("/dev/loop-control"):
            raise unittest.SkipTest("this needs root and loop devices")
        assert node.holder is not None
        self.node = node
        self.image = os.path.join(node.folder, "disk.img")
        with open(self.image, "wb") as image:
            image.truncate(size_bytes)
        self.run("mkfs.ext4", "-qF", "-m0", "-b4096", "-N%d" % inode_count,
                 self.image)
        self.run("mount", "-o", "loop", self.image, node.data)

    def run(self, program: str, *words: str) -> None:
        subprocess.run([require_program(program), *words], check=True,
                       preexec_fn=self.node.prepare)

    def cut_power(self) -> None:
        """Kills the node, and drops all that it has not synced."""
        self.node.kill()
        root = os.open(self.node.inside(self.node.data), os.O_RDONLY)
        fcntl.ioctl(root, FS_IOC_SHUTDOWN, struct.pack("I", WITHOUT_LOG_FLUSH))
        os.close(root)
        self.run("umount", self.node.data)
        self.run("mount", "-o", "loop", self.image, self.node.data)
