"""A private Kvrocks, which ends with the test."""

import os
import socket
import subprocess
import tempfile
import unittest

from support.nodes.node import PATIENCE, die_with_parent
from support.nodes.ports import free_port
from support.polling import poll_until
from support.redis.redis_server import installed


def start_kvrocks(test: unittest.TestCase) -> tuple[str, int]:
    """Returns its address. Skips the test if Kvrocks is not installed."""
    program = installed(test, "kvrocks")
    folder = tempfile.TemporaryDirectory(prefix="kvstore-test-")
    test.addCleanup(folder.cleanup)
    address = ("127.0.0.1", free_port())
    path = os.path.join(folder.name, "kvrocks.conf")
    with open(path, "w") as file:
        file.write("bind %s\nport %d\nworkers 1\n" % address)
        file.write("log-dir stdout\ndir %s\n" % folder.name)
    process = subprocess.Popen([program, "-c", path], stdout=subprocess.DEVNULL,
                               preexec_fn=die_with_parent)
    test.addCleanup(process.wait)
    test.addCleanup(process.kill)

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(address) == 0

    poll_until(listens, PATIENCE)
    return address
