"""Waits for a state of the node's end of a TCP connection, as the kernel shows
it. A test can so order events without a reply from the node."""

import fcntl
import glob
import socket
import subprocess
import termios

from support.nodes.node import Node, is_idle

ZERO_WINDOW_TIMER = "04"
# More than the control messages that a stopped worker accumulates.
LARGE_REQUEST_BYTES = 4096


def _server_end(client: socket.socket) -> tuple[int, str]:
    """Returns its unread bytes, and the kind of its pending timer."""
    ports = [client.getpeername()[1], client.getsockname()[1]]
    for path in glob.glob("/proc/net/tcp*"):
        with open(path) as table:
            for row in map(str.split, table.readlines()[1:]):
                if [int(end[-4:], 16) for end in row[1:3]] == ports:
                    return int(row[4].split(":")[1], 16), row[5][:2]
    return -1, ""  # a table that changes while it is read may omit a row


def wait_until_idle(node: Node) -> None:
    """Returns when the main thread of each worker has been idle."""
    for pid in node.pids():
        node.wait_for(lambda: is_idle(pid))


def wait_until_delivered(node: Node, client: socket.socket) -> None:
    """Returns when all that the client sent has reached the node's socket."""
    node.wait_for(
        lambda: fcntl.ioctl(client, termios.TIOCOUTQ, bytes(4)) == bytes(4))


def wait_until_read(node: Node, *clients: socket.socket) -> None:
    """Returns when the node has read all that the clients sent, and each worker
    has been idle since."""
    for client in clients:
        wait_until_delivered(node, client)
        node.wait_for(lambda: _server_end(client)[0] == 0)
    wait_until_idle(node)


def wait_until_drained(node: Node, worker: str) -> None:
    """Returns when this worker has handled the input of its TCP sockets."""
    pid = node.worker(worker)["pid"]

    def has_read_all() -> bool:
        table = subprocess.check_output(["ss", "--tcp", "--processes"],
                                        text=True)
        return all(row.split()[1] == "0" for row in table.splitlines()
                   if "pid=%d," % pid in row)

    node.wait_for(has_read_all)
    node.wait_for(lambda: is_idle(pid))


def wait_until_full(node: Node, client: socket.socket) -> None:
    """Returns when the node cannot send more until the client reads."""
    node.wait_for(lambda: _server_end(client)[1] == ZERO_WINDOW_TIMER)


def wait_until_queued(node: Node, pid: int) -> None:
    """Returns when a large request waits for this worker, which is stopped."""
    def has_request() -> bool:
        table = subprocess.check_output(["ss", "--unix", "--processes"],
                                        text=True)
        return any(int(row.split()[2]) >= LARGE_REQUEST_BYTES
                   for row in table.splitlines() if "pid=%d," % pid in row)

    node.wait_for(has_request)
