"""What each client in Sentinel mode sends to find the master, and after which
outcomes it tries its next Sentinel. The rules follow the clients' sources."""

from contextlib import closing
from dataclasses import dataclass
from typing import Callable, Optional, Sequence

from support.clients.resp_client import RespClient, RespError
from support.nodes.node import PATIENCE

Address = tuple[str, int]
Command = tuple[str, ...]

NAME = "mymaster"
GET_MASTER = ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME)
MASTER = ("SENTINEL", "MASTER", NAME)
MASTERS = ("SENTINEL", "MASTERS")
REPLICAS = ("SENTINEL", "REPLICAS", NAME)
SLAVES = ("SENTINEL", "SLAVES", NAME)
SENTINELS = ("SENTINEL", "SENTINELS", NAME)
HELLO = ("HELLO", "3")
PING = ("PING",)
SETINFO = ("CLIENT", "SETINFO", "LIB-NAME", "library")
LETTUCE_SETINFO = ("CLIENT", "SETINFO", "lib-name", "Lettuce")
SETNAME = ("CLIENT", "SETNAME", "application")

# The outcomes of a Sentinel that does not name the master.
HANDSHAKE_CLOSED, CLOSED, ERROR, EMPTY = (
    "closed in the handshake", "closed", "error", "empty reply")
ANY_FAILURE = (HANDSHAKE_CLOSED, CLOSED, ERROR, EMPTY)


class GaveUp(Exception):
    """The client reports an error to its application."""


def fields(entry: list | dict) -> dict[str, str]:
    """Decodes an instance in a reply of RESP2 or RESP3."""
    pairs = entry.items() if isinstance(entry, dict) else zip(
        entry[::2], entry[1::2])
    return {name.decode(): value.decode() for name, value in pairs}


def address_in(entry: list | dict) -> Address:
    return fields(entry)["ip"], int(fields(entry)["port"])


def info(client: RespClient, *sections: str) -> dict[str, str]:
    text = client.call("INFO", *sections).decode()
    lines = text.removeprefix("txt:").splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


def lacks_down_flag(entry: list | dict) -> bool:
    return "s_down" not in fields(entry)["flags"].split(",")


def lacks_down_time(entry: list | dict) -> bool:
    return "s-down-time" not in fields(entry)


def lacks_down_flag_by_position(entry: list) -> bool:
    assert entry[2:10:2] == [b"ip", b"port", b"runid", b"flags"], entry
    return b"s_down" not in entry[9].split(b",")


@dataclass(frozen=True)
class Dialogue:
    name: str
    handshake: Sequence[Command]
    query: Command
    tries_next_after: Sequence[str]
    replica_query: Command = REPLICAS
    is_usable: Callable[..., bool] = lacks_down_flag

    def connect(self, sentinel: Address) -> RespClient:
        client = RespClient(sentinel, 3 * PATIENCE)
        try:
            for command in self.handshake:
                client.call(*command)
        except (ConnectionError, RespError):
            client.close()
            raise
        return client

    def ask_one(self, sentinel: Address,
                query: Command) -> tuple[Optional[str], list | dict]:
        """Returns the kind of failure, or None and the reply."""
        try:
            client = self.connect(sentinel)
        except ConnectionError:
            return HANDSHAKE_CLOSED, []
        with closing(client):
            try:
                reply = client.call(*query)
            except ConnectionError:
                return CLOSED, []
            except RespError:
                return ERROR, []
        return None if reply else EMPTY, reply

    def ask(self, sentinels: Sequence[Address], query: Command) -> list | dict:
        for sentinel in sentinels:
            failure, reply = self.ask_one(sentinel, query)
            if failure is None:
                return reply
            if failure not in self.tries_next_after:
                raise GaveUp("%s: %s from %s" % (self.name, failure, sentinel))
        raise GaveUp("%s: no Sentinel has answered" % self.name)

    def find_master(self, sentinels: Sequence[Address]) -> Address:
        reply = self.ask(sentinels, self.query)
        if self.query == GET_MASTER:
            return reply[0].decode(), int(reply[1])
        entry = reply[0] if self.query == MASTERS else reply
        assert fields(entry)["flags"] == "master", entry
        return address_in(entry)

    def find_replicas(self, sentinels: Sequence[Address]) -> set[Address]:
        return {address_in(entry)
                for entry in self.ask(sentinels, self.replica_query)
                if self.is_usable(entry)}


CONNECTION_FAILURES = (HANDSHAKE_CLOSED, CLOSED)
DIALOGUES = (
    # Lettuce keeps the first Sentinel that completes the handshake.
    Dialogue("Lettuce", (HELLO + ("SETNAME", "application"), LETTUCE_SETINFO),
             GET_MASTER, (HANDSHAKE_CLOSED,)),
    Dialogue("Lettuce without a library name", (HELLO,), GET_MASTER,
             (HANDSHAKE_CLOSED,)),
    Dialogue("Lettuce with RESP2", (PING, SETNAME, LETTUCE_SETINFO), MASTER,
             (HANDSHAKE_CLOSED,)),
    # Redisson shuts down after a null reply. After a close, its query times
    # out, which it treats like an error.
    Dialogue("Redisson", (SETNAME, PING), GET_MASTER,
             (*CONNECTION_FAILURES, ERROR), SLAVES),
    Dialogue("Jedis", (SETINFO,), GET_MASTER, ANY_FAILURE),
    # redis-rs takes the first list, even an empty one.
    Dialogue("redis-rs", (SETINFO,), MASTERS, (*CONNECTION_FAILURES, ERROR),
             SLAVES),
    Dialogue("StackExchange.Redis",
             (HELLO, MASTERS, ("INFO", "replication"), ("INFO", "server"),
              PING), GET_MASTER, ANY_FAILURE),
    # rueidis ends the handshake at any error.
    Dialogue("rueidis",
             (HELLO, ("CLIENT", "TRACKING", "ON", "OPTIN"),
              ("CLIENT", "NO-TOUCH", "ON"), ("CLIENT", "NO-EVICT", "ON"),
              SETINFO, ("UNSUBSCRIBE", "+switch-master"),
              ("SUBSCRIBE", "+reboot"), SENTINELS),
             GET_MASTER, ANY_FAILURE, is_usable=lacks_down_time),
    Dialogue("go-redis", (HELLO, SETINFO), GET_MASTER, ANY_FAILURE),
    Dialogue("ioredis", (SETINFO,), GET_MASTER, ANY_FAILURE, SLAVES),
    Dialogue("node-redis", (SETINFO, SENTINELS), MASTER,
             (*CONNECTION_FAILURES, ERROR)),
    Dialogue("Predis", (), GET_MASTER, CONNECTION_FAILURES, SLAVES,
             lacks_down_flag_by_position),
    Dialogue("redis-py", (SETINFO,), MASTERS, (*CONNECTION_FAILURES, EMPTY),
             SLAVES),
    Dialogue("redis-rb", (), GET_MASTER, (*CONNECTION_FAILURES, EMPTY)),
)
