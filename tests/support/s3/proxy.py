"""A TCP proxy in front of a plain HTTP S3 server, which injects faults."""

import contextlib
import os
import random
import shutil
import socket
import tempfile
import threading
import unittest
from collections import Counter

from support.s3.bucket import ACCESS_KEY, SECRET_KEY, Bucket

UNAVAILABLE = (b"HTTP/1.1 503 Slow Down\r\nContent-Length: 0\r\n"
               b"Connection: close\r\n\r\n")
FAULTS = "cut", "stall", "503", "cut reply", "stall reply"


class FaultyProxy:
    """Runs from its construction until the end of the test.

    fault_share  the probability of a fault for each piece that a client sends
    kinds        the faults to choose from
    is_down      while true, every connection is closed
    faults       how often each fault was injected
    """

    def __init__(self, test: unittest.TestCase, bucket: Bucket,
                 host: str = "127.0.0.1", seed: int = 1) -> None:
        self.test = test
        self.bucket = bucket
        self.random = random.Random(seed)
        self.fault_share = 0.0
        self.kinds: tuple[str, ...] = FAULTS
        self.is_down = False
        self.faults: Counter[str] = Counter()
        self.listener = socket.create_server((host, 0))
        self.url = "http://%s:%d" % self.listener.getsockname()
        test.addCleanup(self.listener.close)
        test.addCleanup(self.listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.accept, daemon=True).start()

    def credentials_file(self) -> str:
        directory = tempfile.mkdtemp(prefix="kvstore-test-")
        self.test.addCleanup(shutil.rmtree, directory)
        with open(os.path.join(directory, "credentials"), "w") as file:
            file.write("[default]\naws_access_key_id = %s\n"
                       "aws_secret_access_key = %s\n"
                       % (ACCESS_KEY, SECRET_KEY))
        return file.name

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, daemon=True,
                                 args=self.listener.accept()[:1]).start()

    def serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(
                ("127.0.0.1", self.bucket.port)) as server:
            reply_faults: list[str] = []
            replies = threading.Thread(target=self.pass_replies, daemon=True,
                                       args=(server, client, reply_faults))
            replies.start()
            try:
                self.pass_requests(client, server, reply_faults)
            finally:
                server.shutdown(socket.SHUT_RDWR)
                replies.join()

    def pass_requests(self, client: socket.socket, server: socket.socket,
                      reply_faults: list[str]) -> None:
        while (piece := client.recv(1 << 20)) and not self.is_down:
            fault = None
            if self.random.random() < self.fault_share:
                fault = self.random.choice(self.kinds)
                self.faults[fault] += 1
            if fault == "503":
                client.sendall(UNAVAILABLE)
            while fault in ("503", "stall") and client.recv(1 << 20):
                pass
            if fault in ("cut", "stall", "503"):
                return
            if fault:
                reply_faults.append(fault)
            server.sendall(piece)

    def pass_replies(self, server: socket.socket, client: socket.socket,
                     faults: list[str]) -> None:
        with contextlib.suppress(OSError):
            while (piece := server.recv(1 << 20)) and not faults:
                client.sendall(piece)
            client.sendall(piece[:len(piece) // 2])
            if "stall reply" not in faults:
                client.shutdown(socket.SHUT_RDWR)
