"""Clients that follow all changes: by HTTP, by keyspace notifications, and by
client tracking. They discard what they receive, since the node may disconnect
any of them after a write that is larger than its history."""

import contextlib
import socket
import threading
from collections.abc import Iterator

from support.clients.http_watch import Watch
from support.clients.resp_client import RespClient
from support.nodes.node import Node


def discard_input(connection: socket.socket) -> None:
    connection.settimeout(None)
    buffer = bytearray(1 << 18)
    with contextlib.suppress(ConnectionError):
        while connection.recv_into(buffer):
            pass


@contextlib.contextmanager
def watching(node: Node, database: int) -> Iterator[None]:
    subscriber, tracker = (RespClient(node.address("tcp")) for _ in range(2))
    subscriber.call("CONFIG", "SET", "notify-keyspace-events", "KEA")
    subscriber.call("PSUBSCRIBE", "__key*")
    tracker.call("HELLO", 3)
    tracker.call("CLIENT", "TRACKING", "ON", "BCAST")
    clients = [subscriber, tracker, Watch(node.address("http"), db=database)]
    threads = [threading.Thread(target=discard_input, args=(client.socket,))
               for client in clients]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        for client, thread in zip(clients, threads):
            with contextlib.suppress(OSError):
                client.socket.shutdown(socket.SHUT_RDWR)
            thread.join()
            client.close()
