"""Connections that turn each failure into a statement about its outcome."""

import http.client
import random
from collections.abc import Callable, Sequence
from typing import Any

from soak.world import World
from support.clients import binary_client
from support.clients.http_client import HttpError
from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.node import PATIENCE, Node

# The errors that a move or a fault can cause, and that apply nothing.
NOT_APPLIED = ("MOVED ", "TRYAGAIN ", "LOADING ", "CLUSTERDOWN ",
               "ERR not applied: the script's worker has died")
ABORTED = "EXECABORT Transaction discarded because of: "
BINARY_NOT_APPLIED = ("moved", "busy", "unavailable")


class Interrupted(Exception):
    """A request has failed in a way that the manual allows."""


class NotApplied(Interrupted):
    pass


class Unknown(Interrupted):
    """The request may have been applied, or may still be."""


class Link:
    """A connection to a random node of the shard that had the client's keys
    last. It connects on first use, and again after close()."""

    def __init__(self, world: World, chance: random.Random,
                 kind: type = RespClient, port: str | None = None,
                 database: int = 0, may_drop: bool = False) -> None:
        """`may_drop` is for subscribers, which a node disconnects instead of
        leaving out an event."""
        self.world = world
        self.chance = chance
        self.kind = kind
        self.port = port
        self.database = database
        self.may_drop = may_drop
        self.shard = 0
        self.node: Node | None = None
        self.client: Any = None

    def open(self) -> Any:
        if self.client is None:
            shard = self.world.shards[self.shard]
            port = self.port or (
                self.chance.choice(self.world.redis_ports)
                if self.database == 0 else "tcp")
            self.node = self.chance.choice(shard.nodes)
            try:
                self.client = self.kind(
                    shard.address(port, self.node), timeout=3 * PATIENCE,
                    database=self.database)
            except OSError as error:
                self.drop(error)
                raise NotApplied(error) from error
        return self.client

    def close(self) -> None:
        if self.client is not None:
            self.client.close()
            self.client = None

    def describe(self) -> str:
        """Returns what the node knows of a Redis client, such as its unread
        input and its last command."""
        if not isinstance(self.client, RespClient):
            return "no details"
        address = " addr=%s:%d " % self.client.socket.getsockname()
        listed = self.world.shards[self.shard].client(node=self.node).call(
            "CLIENT", "LIST").decode().splitlines()
        return next((line for line in listed if address in line), "not listed")

    def drop(self, error: Exception) -> None:
        if not self.world.has_faults:
            assert not isinstance(error, TimeoutError), (
                "no reply from %s: %s" % (self.node.folder, self.describe()))
            assert self.may_drop, (
                "a connection was lost without a fault: %r" % error)
        self.close()

    def try_next_shard(self) -> None:
        self.close()
        self.shard = (self.shard + 1) % len(self.world.shards)

    def use(self, request: Callable[[Any], Any]) -> Any:
        """Returns request(client), for a client of any protocol."""
        client = self.open()
        try:
            return request(client)
        except (OSError, http.client.HTTPException) as error:
            self.drop(error)
            raise Unknown(error) from error
        except HttpError as error:
            if error.status == 307:
                self.try_next_shard()
            elif error.status != 503:
                raise
            is_unknown = error.problem.get("outcome") == "unknown"
            raise (Unknown if is_unknown else NotApplied)(error) from error
        except binary_client.Failure as error:
            if error.outcome == binary_client.UNKNOWN:
                raise Unknown(error) from error
            if error.status not in BINARY_NOT_APPLIED:
                raise
            if error.status == "moved":
                self.try_next_shard()
            raise NotApplied(error) from error

    # The Redis protocol

    def send(self, *commands: Sequence) -> None:
        data = b"".join(map(encode, commands))
        self.use(lambda client: client.socket.sendall(data))

    def receive(self, count: int) -> list:
        """Returns the next replies. An allowed failure is returned as an
        Interrupted, and any other error as a RespError."""
        replies: list = []
        try:
            while len(replies) < count:
                replies.append(self.use(RespClient.receive))
        except Unknown as error:
            replies += [error] * (count - len(replies))
        if any(is_error(reply, "MOVED ") for reply in replies):
            self.try_next_shard()
        return [classify(reply) for reply in replies]

    def pipeline(self, *commands: Sequence) -> list:
        """Returns replies as receive() does, and raises nothing."""
        try:
            self.send(*commands)
        except Interrupted as error:
            return [error] * len(commands)
        return self.receive(len(commands))

    def call(self, *command: Any) -> Any:
        return accept(self.pipeline(command)[0])

    def next(self) -> Any:
        """Returns a reply that is due, or a pushed message."""
        return accept(self.receive(1)[0])

    def transaction(self, *commands: Sequence) -> list | None:
        replies = self.pipeline(("MULTI",), *commands, ("EXEC",))
        if is_error(replies[-1], "EXECABORT "):
            for reply in replies:
                accept(reply)
        return accept(replies[-1])


def is_error(reply: Any, *codes: str) -> bool:
    """Also finds the code in the cause of an aborted transaction."""
    return isinstance(reply, RespError) and (
        str(reply).startswith(codes) or
        str(reply).removeprefix(ABORTED).startswith(codes))


def classify(reply: Any) -> Any:
    if is_error(reply, "UNKNOWN "):
        return Unknown(reply)
    return NotApplied(reply) if is_error(reply, *NOT_APPLIED) else reply


def accept(reply: Any) -> Any:
    if isinstance(reply, Exception):
        raise reply
    return reply
