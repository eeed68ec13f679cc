"""A private redis-server to compare with. It runs in the test's temporary
directory, on an unused port, without persistence."""

import os
import shutil
import socket
import subprocess
import tempfile
import time

from support.nodes.node import SETTINGS, die_with_parent
from support.nodes.ports import free_port
from support.redis import references
from support.redis.references import PROGRAM


def lacks(accepted=("7.0",)):
    """Why there is nothing to compare with; None if there is."""
    if PROGRAM is None:
        return "redis-server is not installed"
    if references.current() not in accepted:
        return "needs redis-server %s, not %s" % (" or ".join(accepted),
                                                  references.current())
    return None


def match_number_format() -> None:
    """Makes the nodes that are created from now on write floating-point
    numbers as PROGRAM does, so that replies can be compared byte by byte."""
    if references.current() == "7.0":
        SETTINGS["KVSTORE_TCP_NUMBER_FORMAT"] = "legacy"


def installed(test, name):
    """Skips the test unless `make torture ONLY=newer/` has installed it."""
    path = os.path.join(os.environ.get("NEWER_SERVERS", os.path.join(
        os.path.dirname(__file__), "..", "..", "..", "build", "servers")), name)
    if not os.access(path, os.X_OK):
        test.skipTest("%s is not installed (make torture ONLY=newer/)" % name)
    return os.path.abspath(path)


class RedisServer:
    def __init__(self, test, *settings, program=PROGRAM):
        self.program = program
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-")
        test.addCleanup(shutil.rmtree, self.folder, True)
        self.address = ("127.0.0.1", free_port())
        self.settings = settings
        self.test = test
        self.start()

    def start(self):
        """Also after it was killed, with what it has on the disk."""
        self.process = subprocess.Popen(
            [self.program, "--port", str(self.address[1]), "--bind",
             "127.0.0.1", "--dir", self.folder, "--save", "",
             "--appendonly", "no",
             *self.settings],
            env=dict(os.environ, LC_ALL="C"),  # SORT ALPHA goes by bytes
            stdout=subprocess.DEVNULL, preexec_fn=die_with_parent)
        self.test.addCleanup(self.process.wait)
        self.test.addCleanup(self.process.kill)
        for _ in range(1000):
            try:
                socket.create_connection(self.address, 10).close()
                return
            except ConnectionRefusedError:
                if self.process.poll() is not None:
                    raise RuntimeError("redis-server has ended")
                time.sleep(0.01)
        raise RuntimeError("redis-server takes no connection")
