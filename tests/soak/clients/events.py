"""Keyspace events, messages, invalidations and watches.

A connected subscriber gets each event once and in order. It may be disconnected
instead, which only interrupts the step.
"""

import time

from soak.client import Client
from soak.link import Interrupted
from soak.world import World
from support.clients.http_client import HttpError
from support.clients.http_watch import Watch
from support.nodes.node import PATIENCE


class Listener(Client):
    pause_s = 0.1

    def __init__(self, world: World, seed: int, name: str,
                 **options: object) -> None:
        super().__init__(world, seed, name)
        self.listener = self.connect(may_drop=True, **options)

    def needs_subscription(self) -> bool:
        """A new subscriber connects to the shard of the writer."""
        if self.listener.client is not None:
            return False
        self.link.call("EXISTS", self.tag)
        self.listener.shard = self.link.shard
        return True


class KeyspaceEvents(Client):
    """Subscribes at every shard: a key may move before it expires."""

    pause_s = 0.1
    EVENTS = b"hset", b"del", b"rpush", b"expire", b"expired"

    def __init__(self, world: World, seed: int, name: str) -> None:
        super().__init__(world, seed, name)
        self.listeners = [self.connect(may_drop=True) for _ in world.shards]

    def prepare(self) -> None:
        for shard in self.world.shards:
            shard.client().call("CONFIG", "SET", "notify-keyspace-events", "KA")

    def subscribe(self) -> None:
        # An interrupted step may still cause events, under its own prefix.
        self.prefix = self.new_key() + ":"
        for number, listener in enumerate(self.listeners):
            listener.shard = number
            listener.call("PSUBSCRIBE", "__keyspace@0__:%s*" % self.prefix)

    def receive_events(self) -> list[list[bytes]]:
        """Returns those of the writer's shard first."""
        own: list[list[bytes]] = []
        others: list[list[bytes]] = []
        deadline = time.monotonic() + 3 * PATIENCE
        while len(own + others) < len(self.EVENTS):
            if time.monotonic() > deadline:
                assert self.world.has_faults, own + others
                raise Interrupted("an event is missing")
            time.sleep(self.pause_s)
            for listener in self.listeners:
                listener.send(("PING",))
                events = own if listener.shard == self.link.shard else others
                events += (message[2:]
                           for message in iter(listener.next, [b"pong", b""]))
        return own + others

    def step(self) -> None:
        if self.listeners[0].client is None:
            self.subscribe()
        key = self.prefix + str(self.step_count)
        self.link.call("EVAL", "redis.call('HSET', KEYS[1], 'f', 1)", 1, key)
        self.link.transaction(("DEL", key), ("RPUSH", key, "job"))
        self.link.call("PEXPIRE", key, 200)
        events = self.receive_events()
        assert events == [[b"__keyspace@0__:" + key.encode(), event]
                          for event in self.EVENTS], (key, events)


class Messages(Listener):
    """A subscriber can read the write that preceded a message."""

    def step(self) -> None:
        if self.needs_subscription():
            self.channel = self.new_key()
            self.listener.call("SUBSCRIBE", self.channel)
        self.serial += 1
        text = b"%d" % self.serial
        self.link.transaction(("SET", self.channel, text, "EX", 600),
                              ("PUBLISH", self.channel, text))
        self.link.call("PUBLISH", self.channel, "end")
        received = {self.listener.next()[2] for _ in range(2)}
        assert received == {text, b"end"}, received
        assert self.link.call("GET", self.channel) == text


class Tracking(Listener):
    """A write invalidates the key that another client has read."""

    def step(self) -> None:
        if self.needs_subscription():
            self.listener.call("HELLO", 3)
            self.listener.call("CLIENT", "TRACKING", "ON")
        key = self.new_key()
        self.listener.send(("GET", key))
        has_invalidation = False
        while (reply := self.listener.next()) is not None:
            assert reply[0] == b"invalidate", reply
        self.link.call("SET", key, 1, "EX", 5)
        while not has_invalidation:
            kind, keys = self.listener.next()
            assert kind == b"invalidate", kind
            has_invalidation = keys is None or key.encode() in keys


class Watcher(Listener):
    """An HTTP watch reports each change, a gap, or that its node lags."""

    def __init__(self, world: World, seed: int, name: str) -> None:
        super().__init__(world, seed, name, port="http", kind=self.open_watch)

    def open_watch(self, address: tuple, **_: object) -> Watch:
        self.prefix = self.new_key() + ":"
        try:
            return Watch(address, self.prefix)
        except HttpError as error:
            assert error.status in (307, 503), error
            raise Interrupted(error) from error

    def step(self) -> None:
        if self.needs_subscription():
            self.listener.use(Watch.next)
        key = self.prefix + str(self.step_count)
        self.link.call("SET", key, "value")
        self.link.call("DEL", key)
        for expected in "put", "delete":
            change, = self.listener.use(lambda watch: watch.changes(1))
            if change["event"] in ("gap", "stale"):
                raise Interrupted(change)
            assert (change["event"], change["key"]) == (expected, key), change


def create(world: World, seed: int) -> list[Client]:
    return [KeyspaceEvents(world, seed, "keyspace-events"),
            Messages(world, seed, "messages"),
            Tracking(world, seed, "tracking"), Watcher(world, seed, "watch")]
