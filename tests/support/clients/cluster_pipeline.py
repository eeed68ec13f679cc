"""Pipelines over the keys of many slots, for filling, reading and loading a
Redis Cluster. They follow MOVED, and retry nothing else."""

import re
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.deployment import SLOTS, key_slot

Address = tuple[str, int]
REDIRECTS_MAX = 16


def find_key(command: Sequence) -> str | bytes:
    if command[0] == "XREADGROUP":
        return command[-2]
    return command[2 if command[0] == "XGROUP" else 1]


class ClusterPipeline:
    """`options` are those of RespClient. After a lost connection, the next
    request starts at another seed."""

    def __init__(self, seeds: Sequence[Address], **options: Any) -> None:
        self.seeds = list(seeds)
        self.options = options
        self.clients: dict[Address, RespClient] = {}
        self.owners = [self.seeds[0]] * SLOTS

    def close(self) -> None:
        for client in self.clients.values():
            client.close()
        self.clients.clear()

    def connection(self, address: Address) -> RespClient:
        if address not in self.clients:
            self.clients[address] = RespClient(address, **self.options)
        return self.clients[address]

    def read_map(self, address: Address) -> None:
        for first, last, master, *_ in self.connection(address).call(
                "CLUSTER", "SLOTS"):
            self.owners[first:last + 1] = [
                (master[0].decode(), master[1])] * (last + 1 - first)

    def send_once(self, commands: dict[int, Sequence]) -> dict[int, Any]:
        by_owner = defaultdict(list)
        for index, command in commands.items():
            by_owner[self.owners[key_slot(find_key(command))]].append(index)
        for address, indexes in by_owner.items():
            self.connection(address).socket.sendall(
                b"".join(encode(commands[index]) for index in indexes))
        return {index: self.clients[address].receive()
                for address, indexes in by_owner.items() for index in indexes}

    def follow_redirects(self, commands: Sequence[Sequence]) -> list:
        replies = [None] * len(commands)
        pending = dict(enumerate(commands))
        for _ in range(REDIRECTS_MAX):
            moved = {}
            for index, reply in self.send_once(pending).items():
                replies[index] = reply
                if isinstance(reply, RespError) and (match := re.fullmatch(
                        r"MOVED (\d+) (.*):(\d+)", str(reply))):
                    moved[int(match[1])] = match[2], int(match[3])
                else:
                    del pending[index]
            if not pending:
                break
            self.read_map(next(iter(moved.values())))
            for slot, address in moved.items():
                self.owners[slot] = address
        return replies

    def pipeline(self, commands: Sequence[Sequence]) -> list:
        """Returns the replies, and raises the first error among them."""
        try:
            replies = self.follow_redirects(commands)
        except OSError:
            self.close()
            self.seeds.append(self.seeds.pop(0))
            self.owners = [self.seeds[0]] * SLOTS
            raise
        for reply in replies:
            if isinstance(reply, RespError):
                raise reply
        return replies

    def call(self, *command: Any) -> Any:
        return self.pipeline([command])[0]
