"""The contexts in which a command runs: one axis of the matrix.

A context is named like "multi_write+resp3+follower": the requests around the
command (by default "alone"), the protocol (RESP2) and the deployment ("node").
"""

from dataclasses import dataclass

MULTI, EXEC = ("MULTI",), ("EXEC",)
DEPLOYMENTS = ("node", "follower", "workers", "cold", "handover")


def script(call, *words, protocol=2):
    return ("EVAL", "redis.setresp(%d) return redis.%s(unpack(ARGV))" %
            (protocol, call), 0, *words)


def write(cell):
    return cell.value.write(cell.key("K"))


def count(cell):
    return ("INCR", cell.key("counter"))


# The requests that one connection sends together. None stands for the command.
REQUESTS = {
    "alone": lambda cell: [None],
    "after_write": lambda cell: [count(cell), write(cell), None],
    "after_script": lambda cell: [script("call", *write(cell)), None],
    "multi": lambda cell: [MULTI, None, EXEC],
    "multi_write": lambda cell: [MULTI, write(cell), None, count(cell), EXEC],
    "multi_script": lambda cell: [
        MULTI, script("call", *write(cell)), None, EXEC],
    "multi_select": lambda cell: [
        MULTI, ("SELECT", 1), count(cell), ("SELECT", 0), None, EXEC],
    "multi_store": lambda cell: [
        MULTI, ("SUNIONSTORE", cell.key("stored"), cell.key("source")), None,
        EXEC],
    "watch": lambda cell: [
        ("WATCH", cell.key("K")), MULTI, None, count(cell), EXEC],
    # EXEC shows whether the command counts as a change.
    "watched": lambda cell: [
        ("WATCH", cell.key("K")), None, MULTI, count(cell), EXEC],
    "lua2": lambda cell: [None],
    "lua3": lambda cell: [None],
    # Clients are blocked on the command's keys (blocked_clients.py).
    "blocked": lambda cell: [None],
    # The key has changed its type while a client was blocked on it.
    "blocked_retyped": lambda cell: [
        MULTI, ("DEL", cell.key("K")), None, EXEC],
}
LUA_PROTOCOLS = {"lua2": 2, "lua3": 3}


@dataclass(frozen=True)
class Context:
    base: str
    protocol: int
    deployment: str

    @staticmethod
    def parse(name):
        parts = set(name.split("+"))
        unknown = parts - {*REQUESTS, *DEPLOYMENTS, "resp2", "resp3"}
        assert not unknown, "unknown context %s; the contexts are %s" % (
            name, ", ".join([*REQUESTS, "resp3", *DEPLOYMENTS[1:]]))
        return Context(min(parts & set(REQUESTS), default="alone"),
                       3 if "resp3" in parts else 2,
                       min(parts & set(DEPLOYMENTS), default="node"))

    @property
    def parts(self):
        return {self.base, "resp%d" % self.protocol, self.deployment}

    @property
    def has_blocked_clients(self):
        return self.base.startswith("blocked")

    def __str__(self):
        return "+".join([self.base] + ["resp3"] * (self.protocol == 3) +
                        [self.deployment] * (self.deployment != "node"))

    def requests(self, cell, command):
        """Returns the requests, and the index of the command among them."""
        if self.base in LUA_PROTOCOLS:
            command = script("pcall", *command,
                             protocol=LUA_PROTOCOLS[self.base])
        requests = REQUESTS[self.base](cell)
        index = requests.index(None)
        requests[index] = command
        return requests, index
