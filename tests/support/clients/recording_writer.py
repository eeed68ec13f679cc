"""A client that keeps writing, and records which writes were acknowledged."""

import threading
import time

from support.clients.resp_client import RespClient, RespError
from support.nodes.node import PATIENCE

WRITES_PER_CONNECTION = 10
# Leaves the processors to the nodes.
PAUSE_S = 0.01


class RecordingWriter(threading.Thread):
    """Sets one new key after another, through the nodes in turn.

    `addresses()` returns the (host, port) of the nodes that may be used now.
    """

    def __init__(self, test, prefix, addresses, user=None):
        super().__init__(daemon=True)
        self.prefix = prefix
        self.addresses = addresses
        self.user = user
        self.sent_count = 0
        self.acknowledged = []
        self.acknowledged_at = []  # the wall-clock time of each
        self.is_stopping = False
        test.addCleanup(self.stop)
        self.start()

    def write_some(self, address):
        client = RespClient(address, PATIENCE, user=self.user)
        try:
            for _ in range(WRITES_PER_CONNECTION):
                self.sent_count += 1
                key = b"%s:%d" % (self.prefix.encode(), self.sent_count)
                if client.call("SET", key, key) == b"OK":
                    self.acknowledged_at.append(time.time())
                    self.acknowledged.append(key)
                time.sleep(PAUSE_S)
        finally:
            client.close()

    def run(self):
        turn = 0
        while not self.is_stopping:
            turn += 1
            try:
                addresses = self.addresses()
                if addresses:
                    self.write_some(addresses[turn % len(addresses)])
            except (OSError, KeyError, ValueError, RespError):
                pass  # the node is stopping, or has no leader
            time.sleep(PAUSE_S)

    def wait_for_progress(self):
        wanted = len(self.acknowledged) + WRITES_PER_CONNECTION
        deadline = time.monotonic() + 2 * PATIENCE
        while len(self.acknowledged) < wanted:
            assert time.monotonic() < deadline, "no write is acknowledged"
            time.sleep(PAUSE_S)

    def stop(self):
        self.is_stopping = True
        self.join()

    def check_node(self, address):
        """Asserts that the node has every write acknowledged so far."""
        keys = list(self.acknowledged)
        client = RespClient(address, PATIENCE, user=self.user)
        try:
            values = client.call("MGET", *keys)
        finally:
            client.close()
        lost = [key for key, value in zip(keys, values) if value != key]
        assert not lost, "%s lacks %d writes, first %s" % (
            address, len(lost), lost[0])
