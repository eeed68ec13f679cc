"""A TCP relay on loopback that records what passes it."""

import select
import socket
import threading
from unittest import TestCase


class Wiretap:
    """Listens at `address`, and forwards each connection to `target`."""

    def __init__(self, test: TestCase, target: str) -> None:
        host, port = target.rsplit(":", 1)
        self.target = host, int(port)
        self.listener = socket.create_server((host, 0))
        self.address = "%s:%d" % self.listener.getsockname()
        self.streams: list[bytearray] = []  # one for each direction
        self.ends: dict[socket.socket, tuple[socket.socket, bytearray]] = {}
        self.is_closing = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()
        test.addCleanup(self.close)

    def close(self) -> None:
        self.is_closing = True
        self.thread.join()
        for end in self.listener, *self.ends:
            end.close()

    def run(self) -> None:
        while not self.is_closing:
            for end in select.select([self.listener, *self.ends], [], [],
                                     0.1)[0]:
                if end is self.listener:
                    self.accept()
                elif end in self.ends:
                    self.forward(end)

    def accept(self) -> None:
        near, _ = self.listener.accept()
        try:
            far = socket.create_connection(self.target)
        except OSError:
            near.close()
            return
        for end, other in (near, far), (far, near):
            self.streams.append(bytearray())
            self.ends[end] = other, self.streams[-1]

    def forward(self, end: socket.socket) -> None:
        other, stream = self.ends[end]
        try:
            data = end.recv(1 << 16)
            other.sendall(data)
        except OSError:
            data = b""
        stream += data
        if not data:
            for closed in end, other:
                del self.ends[closed]
                closed.close()
