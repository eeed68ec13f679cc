"""Runs cells on one server, and records their outcomes."""

import re
import time
from dataclasses import dataclass, field

from matrix import blocked_clients
from matrix.cells import KEY_ROLES, LIBRARY, SCRIPT, split_key
from matrix.contexts import EXEC, MULTI
from matrix.servers import Client
from matrix.state import SPARE_DATABASE, normalize_stream, read_state
from matrix.values import Value, additions
from support.clients.resp_client import encode
from support.nodes.node import PATIENCE
from support.redis.redis_replies import text_of

# All classes but `expired`, whose timing is up to the server.
EVENT_CLASSES = "Kg$lshzt"
EVENT = re.compile(rb"\r\n__keyspace@(\d+)__:(.*)\r\n\$\d+\r\n(.*)\r\n")
# Two writes mark where the cells' events start and end.
START = [("SELECT", SPARE_DATABASE), ("SET", "start", 1), ("SELECT", 0)]
END = [("SELECT", SPARE_DATABASE), ("SET", "end", 1), ("SELECT", 0)]
START_EVENT = b"__:start\r\n$3\r\nset\r\n"
END_EVENT = b"__:end\r\n$3\r\nset\r\n"
FLUSH = ("FLUSHALL", "ASYNC")
MONITOR_LINE = re.compile(rb"\+\d+\.\d+ \[")


@dataclass
class Outcome:
    """`initial` and `state` map (database, role of a key) to a state.Entry.
    `events` has ((database, role), event), in order."""

    initial: dict
    replies: list
    blocked_replies: list = field(default_factory=list)
    state: dict = field(default_factory=dict)
    events: list = field(default_factory=list)


class Driver:
    """The connections for setup and state, commands, events and blocked clients
    each go to another of the `addresses`, if there are several. `after_setup`
    is called when the keys of some cells have their values."""

    def __init__(self, addresses, after_setup=lambda: None):
        self.after_setup = after_setup
        observer, self.address, subscriber, blocked = (addresses * 4)[:4]
        self.observer = Client(observer)
        self.clients = {protocol: Client(self.address, protocol)
                        for protocol in (2, 3)}
        self.subscriber = Client(subscriber)
        self.blocked = blocked_clients.BlockedClients(blocked)
        self.observer.prepare([
            ("CONFIG", "SET", "notify-keyspace-events", EVENT_CLASSES)])
        self.subscriber.send([("PSUBSCRIBE", "__keyspace@*")])
        self.dumps = {}
        self.entries = {}
        self.served = []
        self.current = None  # the cell that is running

    def close(self):
        for client in (self.observer, self.subscriber, self.blocked,
                       *self.clients.values()):
            client.close()

    def dump_of(self, value):
        """Also records the state of a key that has the value."""
        if value not in self.dumps:
            self.observer.prepare([FLUSH, *value.creation("key")])
            self.dumps[value] = text_of(
                self.observer.prepare([("DUMP", "key")]))
            self.observer.prepare(self.restoration(b"key", value))
            self.entries[value] = read_state(self.observer)[0, b"key"]
        return self.dumps[value]

    def restoration(self, key, value):
        """The commands that give the key the value."""
        if value.size == "absent":
            return []
        if value.size == "expired":
            return [("RESTORE", key, 1,
                     self.dump_of(Value("over", value.kind)))]
        return [("RESTORE", key, value.deadline_ms, self.dump_of(value),
                 "REPLACE", "ABSTTL"), *value.completion(key)]

    def setup_of(self, cell):
        requests = [request for role, value in cell.initial.items()
                    for request in self.restoration(cell.key(role), value)]
        if cell.context.base != "blocked_retyped":
            return requests
        brief = additions(blocked_clients.blocking_kind(cell), cell.key("K"),
                          [(1, b"brief")])
        return [MULTI, *brief, *requests, EXEC]

    def set_up(self, cells):
        requests = [request for cell in cells for request in
                    self.setup_of(cell)]
        resets = [FLUSH]
        if not cells[0].example.is_data_command:
            resets += [("SCRIPT", "LOAD", SCRIPT), ("ACL", "DELUSER", "matrix")]
        if any("@scripting" in cell.example.categories for cell in cells):
            resets.append(("FUNCTION", "LOAD", "REPLACE", LIBRARY))
        if cells[0].context.has_blocked_clients:
            self.observer.prepare(resets)
            resets = []
            self.blocked.block(cells, blocked_clients.commands_before_setup)
        self.observer.prepare(resets + requests + START)
        self.after_setup()
        self.await_expiry([cell.key("K") for cell in cells
                           if cell.value.size == "expired"])
        if cells[0].context.has_blocked_clients:
            self.blocked.block(cells, blocked_clients.commands_after_setup)

    def await_expiry(self, keys):
        deadline = time.monotonic() + PATIENCE
        while keys and self.observer.prepare([("EXISTS", *keys)]) != b":0\r\n":
            assert time.monotonic() < deadline, "the keys do not expire"
            time.sleep(0.001)

    def transmit(self, client, requests, closing):
        client.socket.sendall(b"".join(map(encode, requests + closing)))

    def converse(self, requests, protocol):
        """The replies on a new connection, for commands that may change the
        connection, or get more or fewer than one reply. RESET ends its
        subscriptions before the next cell counts them."""
        client = Client(self.address, protocol)
        try:
            self.transmit(client, requests, [
                ("ECHO", "end"), ("RESET",), ("QUIT",)])
            replies = []
            while client.input.peek(1):
                replies.append(client.reply())
        finally:
            client.close()
        return [reply for reply in replies if not MONITOR_LINE.match(reply)]

    def read_events(self):
        self.observer.prepare(END)
        data = self.subscriber.read_until(END_EVENT)
        return [event for event in EVENT.findall(data.split(START_EVENT)[-1])
                if int(event[0]) != SPARE_DATABASE]

    def send(self, cells, requests, is_reference):
        """Returns the replies to each cell's requests. kvstore gets those of
        one cell at a time. Redis takes no other route for pipelined commands,
        so it gets those of all data commands at once."""
        protocol = cells[0].context.protocol
        client = self.clients[protocol]
        if is_reference and all(cell.example.is_data_command for cell in cells):
            replies = iter(client.send(sum(requests, [])))
            return [[next(replies) for _ in sent] for sent in requests]
        replies = []
        for cell, sent in zip(cells, requests):
            self.current = cell
            replies.append(client.send(sent) if cell.example.is_data_command
                           else self.converse(sent, protocol))
        return replies

    def run(self, cells, reference=None):
        """Returns the outcome of each cell. The cells share their context.
        `reference` is the driver of the Redis that has just run them, or None
        if this is that driver."""
        self.current = cells[0]
        requests = [cell.context.requests(cell, cell.command(self.dump_of))[0]
                    for cell in cells]
        self.set_up(cells)
        outcomes = [
            Outcome({(0, role): self.entries[value]
                     for role, value in cell.initial.items()
                     if not value.is_missing}, replies)
            for cell, replies in zip(
                cells, self.send(cells, requests, reference is None))]
        if cells[0].context.has_blocked_clients:
            self.served = self.blocked.release(reference and reference.served)
            for cell, reply in self.served:
                outcomes[cell.number].blocked_replies.append(
                    normalize_stream(reply))
        self.record_effects(cells, outcomes)
        return outcomes

    def record_effects(self, cells, outcomes):
        """A key that no cell has named is blamed on the first one."""
        named = [cell.key(role) for cell in cells for role in KEY_ROLES
                 if role in cell.example.arguments]
        for (database, key), entry in read_state(self.observer, named).items():
            role, number = split_key(key) or (repr(key), 0)
            outcomes[number].state[database, role] = entry
        for database, key, event in self.read_events():
            role, number = split_key(key) or (repr(key), 0)
            # The cells of SUNIONSTORE itself compare its events.
            if role != "stored":
                outcomes[number].events.append(
                    ((int(database), role), event.decode()))
