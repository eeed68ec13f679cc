"""Runs cells with a handover between any two requests of a connection."""

import contextlib

from matrix.driver import Driver
from matrix.servers import Client
from support.clients.resp_client import encode
from support.clients.socket_queues import wait_until_idle


class HandoverDriver(Driver):
    """The connections for events and blocked clients are handed over too."""

    def __init__(self, deployment):
        super().__init__(deployment.addresses)
        self.deployment = deployment

    def transmit(self, client, requests, closing):
        # QUIT, and some other commands, end the connection.
        with contextlib.suppress(ConnectionError):
            for part in [*([request] for request in requests), closing]:
                wait_until_idle(self.deployment.node)
                self.deployment.hand_over()
                client.socket.sendall(b"".join(map(encode, part)))

    def send(self, cells, requests, is_reference):
        """Each cell has a connection, so that all can share the handovers."""
        if not cells[0].example.is_data_command:
            return super().send(cells, requests, is_reference)
        replies = [[] for _ in cells]
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(contextlib.closing(
                Client(self.address, cell.context.protocol))) for cell in cells]
            for step in zip(*requests):
                self.deployment.hand_over()
                for number, request in enumerate(step):
                    self.current = cells[number]
                    replies[number] += clients[number].send([request])
        return replies
