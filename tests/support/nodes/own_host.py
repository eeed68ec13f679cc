"""Lets a test use the default ports and the installed service's /run."""

import ctypes
import fcntl
import os
import socket
import struct
import unittest

from support.nodes.node import enter_mounts, mounts_are_allowed
from support.nodes.parent_death import LIBC

CLONE_NEWNET = 0x40000000
SIOCSIFFLAGS = 0x8914
IFF_UP = 1
SERVICE_RUNTIME = "/run/kvstore"


def enter_own_host() -> None:
    """Gives this process an empty /run, and a network with only loopback. Call
    it before any thread starts."""
    if not mounts_are_allowed():
        raise unittest.SkipTest("mounts are not allowed here")
    if os.path.exists("/var/lib/kvstore"):
        raise unittest.SkipTest("the service is installed here")
    enter_mounts({"/run": 256 << 20})
    if LIBC.unshare(CLONE_NEWNET) != 0:
        raise unittest.SkipTest(
            "no network namespace: " + os.strerror(ctypes.get_errno()))
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS,
                    struct.pack("16sH22x", b"lo", IFF_UP))
