"""A Redis Cluster client that follows MOVED, and retries nothing else."""

import threading
from collections.abc import Callable, Sequence
from typing import Any
from unittest import TestCase

from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.deployment import key_slot
from support.nodes.node import PATIENCE

# The default of go-redis, which has the lowest limit.
REDIRECTS_MAX = 3
Address = tuple[str, int]


def redirect_of(reply: Any) -> Address | None:
    if not isinstance(reply, RespError) or not str(reply).startswith("MOVED "):
        return None
    host, port = str(reply).split()[2].rsplit(":", 1)
    return host, int(port)


class ClusterClient:
    def __init__(self, test: TestCase, seed: Address) -> None:
        self.seed = seed
        self.owners: dict[int, Address] = {}
        self.connections: dict[Address, RespClient] = {}
        self.redirect_count = 0
        test.addCleanup(self.close)

    def close(self) -> None:
        """Also forgets the owners. The client can be used again."""
        while self.connections:
            self.connections.popitem()[1].close()
        self.owners.clear()

    def send(self, address: Address, commands: Sequence[Sequence]) -> list:
        if address not in self.connections:
            self.connections[address] = RespClient(address, 3 * PATIENCE)
        client = self.connections[address]
        client.socket.sendall(b"".join(map(encode, commands)))
        return [client.receive() for _ in commands]

    def pipeline(self, key: str, commands: Sequence[Sequence]) -> list:
        """Sends commands of the key's slot, and repeats those from the first
        redirect on; a transaction is repeated whole. Raises any other error."""
        slot, results = key_slot(key), []
        for _ in range(REDIRECTS_MAX + 1):
            replies = self.send(self.owners.get(slot, self.seed),
                                commands[len(results):])
            done = next((i for i, reply in enumerate(replies)
                         if isinstance(reply, RespError)), None)
            if done is None:
                return results + replies
            if (owner := redirect_of(replies[done])) is None:
                break
            if commands[0][0] != "MULTI":
                assert all(map(redirect_of, replies[done:])), replies[done:]
                results += replies[:done]
            self.owners[slot] = owner
            self.redirect_count += 1
        raise replies[done]

    def call(self, *command: Any) -> Any:
        """For a command whose first argument is a key."""
        return self.pipeline(command[1], [command])[0]


class Repeater:
    """Calls work(0), work(1)... in a thread, for the length of a `with`."""

    def __init__(self, work: Callable[[int], None]) -> None:
        self.work = work
        self.count = 0
        self.last: int | None = None
        self.failure: Exception | None = None
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self) -> None:
        try:
            while self.last is None or self.count <= self.last:
                self.work(self.count)
                self.count += 1
        except Exception as error:
            self.failure = error

    def __enter__(self) -> "Repeater":
        self.work(0)
        self.count = 1
        self.thread.start()
        return self

    def __exit__(self, *_: Any) -> None:
        """One more call begins after this point."""
        self.last = self.count + 1
        self.thread.join()
        if self.failure is not None:
            raise self.failure
