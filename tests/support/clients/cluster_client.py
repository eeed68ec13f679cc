"""A Redis Cluster client that follows MOVED, and retries nothing else."""

import threading
from collections import defaultdict, deque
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


def find_key(command: Sequence) -> str | bytes:
    if command[0] == "XREADGROUP":
        return command[-2]
    return command[2 if command[0] == "XGROUP" else 1]


class ClusterClient:
    """`options` are those of RespClient. Without a test, the caller closes the
    client. A request raises the first error that is not a followed redirect."""

    def __init__(self, test: TestCase | None, *seeds: Address,
                 **options: Any) -> None:
        self.seeds = deque(seeds)
        self.options = {"timeout": 3 * PATIENCE, **options}
        self.owners: dict[int, Address] = {}
        self.connections: dict[Address, RespClient] = {}
        self.redirect_count = 0
        if test is not None:
            test.addCleanup(self.close)

    def close(self) -> None:
        """Also forgets the owners. Another request starts at the next seed."""
        while self.connections:
            self.connections.popitem()[1].close()
        self.owners.clear()
        self.seeds.rotate(-1)

    def connect(self, address: Address) -> RespClient:
        if address not in self.connections:
            self.connections[address] = RespClient(address, **self.options)
        return self.connections[address]

    def read_map(self, address: Address) -> None:
        for first, last, master, *_ in self.connect(address).call(
                "CLUSTER", "SLOTS"):
            self.owners.update(dict.fromkeys(range(first, last + 1),
                                             (master[0].decode(), master[1])))

    def send(self, slots: Sequence[int], commands: Sequence[Sequence]) -> list:
        """Sends each command once, to the known owner of its slot."""
        addresses = [self.owners.get(slot, self.seeds[0]) for slot in slots]
        requests = defaultdict(list)
        for address, command in zip(addresses, commands):
            requests[address].append(encode(command))
        try:
            for address, parts in requests.items():
                self.connect(address).socket.sendall(b"".join(parts))
            replies = [self.connections[address].receive()
                       for address in addresses]
            moved = {slot: owner for slot, reply in zip(slots, replies)
                     if (owner := redirect_of(reply)) is not None}
            if len(moved) > 1:
                self.read_map(next(iter(moved.values())))
        except OSError:
            self.close()
            raise
        self.owners.update(moved)
        self.redirect_count += len(moved)
        return replies

    def pipeline(self, key: str | bytes, commands: Sequence[Sequence]) -> list:
        """Sends commands of the key's slot, and repeats those from the first
        redirect on; a transaction is repeated whole."""
        results = []
        for _ in range(REDIRECTS_MAX + 1):
            rest = commands[len(results):]
            replies = self.send([key_slot(key)] * len(rest), rest)
            done = next((i for i, reply in enumerate(replies)
                         if isinstance(reply, RespError)), None)
            if done is None:
                return results + replies
            if redirect_of(replies[done]) is None:
                break
            if commands[0][0] != "MULTI":
                assert all(map(redirect_of, replies[done:])), replies[done:]
                results += replies[:done]
        raise replies[done]

    def scatter(self, commands: Sequence[Sequence]) -> list:
        """Sends commands of any slots, and repeats the redirected ones."""
        replies = [None] * len(commands)
        pending = range(len(commands))
        for _ in range(REDIRECTS_MAX + 1):
            rest = [commands[i] for i in pending]
            for i, reply in zip(pending, self.send(
                    [key_slot(find_key(command)) for command in rest], rest)):
                replies[i] = reply
            if not (pending := [i for i in pending if redirect_of(replies[i])]):
                break
        for reply in replies:
            if isinstance(reply, RespError):
                raise reply
        return replies

    def call(self, *command: Any) -> Any:
        return self.pipeline(find_key(command), [command])[0]


class Repeater:
    """Calls work(0), work(1)... in a thread, for the length of a `with`.
    It pauses for `pause_s` between the calls."""

    def __init__(self, work: Callable[[int], None], pause_s: float = 0) -> None:
        self.work = work
        self.pause_s = pause_s
        self.stopping = threading.Event()
        self.count = 0
        self.last: int | None = None
        self.failure: Exception | None = None
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self) -> None:
        try:
            while self.last is None or self.count <= self.last:
                self.stopping.wait(self.pause_s)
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
        self.stopping.set()
        self.thread.join()
        if self.failure is not None:
            raise self.failure
