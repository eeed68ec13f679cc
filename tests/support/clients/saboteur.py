"""A relay before a node that loses one transaction, or its reply."""

import contextlib
import socket

from support.clients.relay import Relay


class Saboteur(Relay):
    """Cuts the connection at the batch with the key "cut": before the node gets
    the EXEC, or before the client gets its reply. Then it calls `after`."""

    def __init__(self, test, commits, after=lambda: None):
        self.commits, self.after, self.is_armed = commits, after, True
        super().__init__(test, test.node.address("tcp"))

    def serve(self, client):
        seen = bytearray()
        is_due = False

        def cut():
            self.after()
            client.shutdown(socket.SHUT_RDWR)
            raise ConnectionError

        def requests(data):
            nonlocal is_due
            seen.extend(data)
            at = seen.find(b"\ncut\r")
            if self.is_armed and at >= 0 and b"\nEXEC\r" in seen[at:]:
                self.is_armed, is_due = False, True
                if not self.commits:
                    cut()
            return data

        def replies(data):
            if is_due and b"*" in data:
                cut()
            return data

        with contextlib.suppress(OSError):
            self.forward(client, requests, replies)
