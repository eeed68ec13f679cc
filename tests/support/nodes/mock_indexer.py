"""Takes the place of a test node's indexer, so that the test decides when and
how each query ends. common/protocols/search/search_message.h has the statuses.
"""

import contextlib
import os
import queue
import socket
import threading
from dataclasses import dataclass

from support.nodes.node import PATIENCE, Node
from support.nodes.store_status import (FRAME, HEADER, REQUEST_NUMBER_BYTES,
                                        VERSION)

HANDSHAKE = b"\0SP\0\0\x31\0\0"
HELLO = 1
OK, BUSY, CONFLICT = 0, 5, 9


@dataclass
class Request:
    connection: socket.socket
    number: int
    kind: int
    payload: bytes

    def reply(self, payload: bytes = b"", status: int = OK) -> None:
        size = REQUEST_NUMBER_BYTES + HEADER.size + len(payload)
        self.connection.sendall(
            FRAME.pack(1, size, self.number) + HEADER.pack(
                b"KVCP", VERSION, self.kind, status, 0, len(payload)) + payload)


class MockIndexer:
    """Create it before the node's first query, or after closing another."""

    def __init__(self, node: Node) -> None:
        path = node.runtime_path("indexer.sock")
        self.incarnation = os.urandom(8)
        self.requests: queue.Queue[Request] = queue.Queue()
        self.sockets = [socket.socket(socket.AF_UNIX)]
        self.sockets[0].bind(path + "~")
        self.sockets[0].listen()
        os.chmod(path + "~", 0o666)
        os.rename(path + "~", path)
        self.acceptor = threading.Thread(target=self._accept, daemon=True)
        self.acceptor.start()
        node.test.addCleanup(self.close)

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                self.sockets.append(self.sockets[0].accept()[0])
                threading.Thread(target=self._serve, args=self.sockets[-1:],
                                 daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        with contextlib.suppress(OSError), connection.makefile("rb") as file:
            connection.sendall(HANDSHAKE)
            file.read(len(HANDSHAKE))
            while frame := file.read(FRAME.size):
                _, _, kind, _, _, size = HEADER.unpack(file.read(HEADER.size))
                request = Request(connection, FRAME.unpack(frame)[2], kind,
                                  file.read(size))
                if kind == HELLO:
                    request.reply(self.incarnation)
                else:
                    self.requests.put(request)

    def take(self) -> Request:
        return self.requests.get(timeout=6 * PATIENCE)

    def close(self) -> None:
        """To the frontends, the indexer has died."""
        for each in self.sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            self.acceptor.join()
            each.close()
