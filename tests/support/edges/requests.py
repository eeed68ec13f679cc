"""Generates the requests of an episode, and sends them to a node."""

import contextlib
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from support.clients.resp_client import RespClient, RespError, encode
from support.edges.arguments import ARGUMENT_COST, Arguments
from support.edges.rules import FAMILIES, GENERIC, Rule, name_of

COMMAND_COST = 16 * ARGUMENT_COST
# Lua's unpack() returns fewer than 8,000 values, in Redis too.
LUA_ARGUMENTS_MAX = 7900
IDLE_WRITE = ["DEL", "absent"]
# In a cluster, this read waits for the leader on behalf of its whole pipeline.
IDLE_READ = ["EXISTS", "absent"]
SCRIPT = """
local replies, at = {}, 1
while at <= #ARGV do
    local last = at + ARGV[at]
    replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last))
    at = last + 1
end
return replies
"""


def size_of(value: Any, overhead: int = 0) -> int:
    """Returns the bytes in a command, a reply or a stored value, with an
    overhead for each string or number."""
    if isinstance(value, (bytes, str)):
        return len(value) + overhead
    if isinstance(value, dict):
        value = list(value.items())
    if isinstance(value, (list, tuple, set)):
        return sum(size_of(item, overhead) for item in value)
    return len(str(value)) + overhead


def abridged(value: Any) -> str:
    if isinstance(value, (bytes, str)):
        if len(value) > 40:
            return "<%d: %r..%r>" % (len(value), value[:4], value[-2:])
        return value if isinstance(value, str) else repr(value)[1:]
    if isinstance(value, (list, tuple, set, dict)):
        items = list(value.items() if isinstance(value, dict) else value)
        rest = " ... %d in all" % len(items) if len(items) > 10 else ""
        return "[%s%s]" % (" ".join(map(abridged, items[:10])), rest)
    return repr(value)[:300]


class Request(NamedTuple):
    context: str  # "alone", "multi" or "lua"
    commands: list[list]
    is_between_writes: bool = False  # of a read that is alone

    def wire_commands(self) -> list[list]:
        if self.context == "multi":
            return [["MULTI"], *self.commands, ["EXEC"]]
        if self.context == "lua":
            return [["EVAL", SCRIPT, 0, *(word for command in self.commands
                                          for word in (len(command), *command))
                     ]]
        if self.is_between_writes:
            return [IDLE_READ, IDLE_WRITE, *self.commands, IDLE_WRITE]
        return self.commands

    def send(self, client: RespClient) -> list | RespError:
        """Returns the reply of each command, or the error of the whole."""
        commands = self.wire_commands()
        # After a protocol error, the node replies and closes the connection.
        with contextlib.suppress(ConnectionError):
            client.socket.sendall(b"".join(map(encode, commands)))
        errors, replies = [], []
        for _ in commands:
            reply = client.receive()
            replies.append(reply)
            if isinstance(reply, RespError):
                if "Protocol error" in str(reply):
                    return reply
                errors.append(reply)
        if self.context == "alone":
            return [replies[2 if self.is_between_writes else 0]]
        return errors[0] if isinstance(reply, RespError) else reply


def command_flags(client: RespClient) -> dict[str, list[bytes]]:
    """Returns the server's command table, with the subcommands."""
    return {row[0].decode(): row[2] for command in client.call("COMMAND")
            for row in (command, *command[9])}


class Generator:
    """`flags` is the node's command table. `is_supported` says whether the
    oracle has a command."""

    def __init__(self, arguments: Arguments, flags: dict,
                 is_supported: Callable) -> None:
        self.arguments = arguments
        self.chance = arguments.chance
        self.flags = flags
        self.is_supported = is_supported

    def plan_rules(self, family: str) -> list[Rule]:
        """Each rule of the family and some others, between additions."""
        rules = FAMILIES[family] + self.chance.sample(GENERIC, 5)
        if family == "json":  # The oracle cannot dump a document.
            rules = [rule for rule in rules if "dump" not in rule.commands[0]]
        else:
            rules.append(self.chance.choice(FAMILIES["list"] + FAMILIES["set"]))
        self.chance.shuffle(rules)
        additions = [rule for rule in FAMILIES[family] if rule.adds_data]
        plan = self.chance.choices(additions, k=3)
        for rule in rules:
            plan += [rule, *self.chance.choices(
                additions, k=self.chance.randrange(2))]
        return plan

    def allows(self, context: str, command: list) -> bool:
        flags = self.flags[name_of(command)]
        if context == "lua":
            return b"noscript" not in flags and len(command) < LUA_ARGUMENTS_MAX
        return context == "multi" and b"no_multi" not in flags

    def send_alone(self, command: list) -> Request:
        is_read = b"readonly" in self.flags[name_of(command)]
        return Request("alone", [command],
                       is_read and self.chance.random() < 0.5)

    def repeat_rule(self, rule: Rule) -> list[list]:
        count = self.arguments.near(self.arguments.count_edge)
        self.arguments.begin(self.chance.choice(("many", "parts")), count)
        return [self.arguments.expand(words, 1)
                for _ in range(count) for words in rule.commands]

    def generate(self, family: str, budget: int) -> Iterator[Request]:
        """Half of the budget is available at once, and the rest accrues.
        While it is overdrawn, commands have small arguments."""
        plan = self.plan_rules(family)
        credit, income = budget // 2, budget // 2 // len(plan)
        if self.arguments.shapes == ["large"]:
            for _ in range(min(6, 2 * credit // self.arguments.size_edge)):
                command = self.arguments.draw_half(
                    FAMILIES[family][0].commands[0])
                credit -= size_of(command)
                yield Request("alone", [command])
        while plan:
            context = self.chance.choice(("alone", "alone", "multi", "lua"))
            length = 1 if context == "alone" else self.chance.randint(1, 4)
            rules, plan = plan[:length], plan[length:]
            commands = []
            for rule in rules:
                if (rule.is_repeatable and "many" in self.arguments.shapes and
                        self.allows(context, rule.commands[0]) and
                        self.arguments.count_edge * COMMAND_COST <= credit and
                        self.chance.random() < 0.4):
                    drawn = self.repeat_rule(rule)
                else:
                    drawn = [self.arguments.draw_command(words, credit <= 0)
                             for words in rule.commands]
                credit += income - size_of(drawn, ARGUMENT_COST) - \
                    COMMAND_COST * len(drawn)
                commands += filter(self.is_supported, drawn)
            if commands and all(self.allows(context, one) for one in commands):
                yield Request(context, commands)
            else:
                yield from map(self.send_alone, commands)
        yield from self.read_between_writes(family)

    def read_between_writes(self, family: str) -> Iterator[Request]:
        """The batch answers some of these reads itself, as queries."""
        for words in (rule.commands[0] for rule in FAMILIES[family]):
            if b"readonly" in self.flags.get(words[0].lower(), ()):
                command = self.arguments.draw_command(words, True)
                if self.is_supported(command):
                    yield Request("alone", [command], True)
