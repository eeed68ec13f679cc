"""Random commands on a value of each type, in every context."""

import copy
from collections.abc import Sequence
from typing import Any

from soak import models
from soak.client import Client
from soak.link import Interrupted, NotApplied, Unknown, accept, is_error
from soak.world import World

# ARGV has each command as its number of words, followed by the words.
RUN_ALL = """
    local replies, at = {}, 1
    while at <= #ARGV do
        local last = at + ARGV[at]
        replies[#replies + 1] = redis.call(unpack(ARGV, at + 1, last))
        at = last + 1
    end
    return replies"""
LIBRARY = ("#!lua name=soak\nredis.register_function('run_all', "
           "function(KEYS, ARGV) %s end)" % RUN_ALL)
# Each copies KEYS[1] to KEYS[2].
COPIES = ("redis.call('COPY', KEYS[1], KEYS[2])",
          "redis.call('RESTORE', KEYS[2], 0, redis.call('DUMP', KEYS[1]))",
          "redis.call('COPY', KEYS[1], KEYS[2] .. '~') "
          "redis.call('RENAME', KEYS[2] .. '~', KEYS[2])")
IF_EXISTS = "if redis.call('EXISTS', KEYS[1]) == 1 then %s end"
TYPES = (models.String, models.HyperLogLog, models.Hash, models.Set,
         models.List, models.SortedSet, models.Stream)


def bind(command: Sequence, key: str) -> tuple:
    return tuple(key if word is models.KEY else word for word in command)


class Value(Client):
    """Owns one key. A write of unknown outcome doubles the possible states.
    The client then copies the value to a key that this write cannot reach, and
    learns the state from the copy."""

    steps_min = 20

    def __init__(self, world: World, seed: int, model: type) -> None:
        super().__init__(world, seed, model.__name__.lower())
        self.model = model
        self.states = [model()]
        self.key = ""
        self.is_certain = True

    def prepare(self) -> None:
        for shard in self.world.shards:
            shard.client().call("FUNCTION", "LOAD", "REPLACE", LIBRARY)
        self.key = self.new_key()
        if self.model.CREATE is not None:
            self.link.call(*bind(self.model.CREATE, self.key))

    def observe(self, commands: Sequence, replies: Any) -> None:
        """Takes the outcome of commands that were applied atomically."""
        if isinstance(replies, NotApplied):
            return
        if isinstance(replies, Unknown):
            self.is_certain = False
            for state in copy.deepcopy(self.states):
                for command in commands:
                    state.apply(command)
                if state not in self.states:
                    self.states.append(state)
            return
        expected = [[state.apply(command) for command in commands]
                    for state in self.states]
        self.states = [state for state, own in zip(self.states, expected)
                       if own == replies]
        assert self.states, "%.600r\nreturned %.1500r\nexpected %.1500r" % (
            [bind(command, self.key) for command in commands], replies,
            expected[0])

    def run_pipelined(self, commands: Sequence) -> None:
        replies = self.link.pipeline(*(bind(c, self.key) for c in commands))
        for command, reply in zip(commands, replies):
            self.observe([command],
                         reply if isinstance(reply, Interrupted) else [reply])
        for reply in replies:
            accept(reply)

    def run_atomically(self, context: str, commands: Sequence) -> None:
        bound = [bind(command, self.key) for command in commands]
        words = [word for command in bound for word in (len(command), *command)]
        try:
            if context == "MULTI":
                replies = self.link.transaction(*bound)
            else:
                code = RUN_ALL if context == "EVAL" else "run_all"
                replies = self.link.call(context, code, 1, self.key, *words)
        except Interrupted as error:
            self.observe(commands, error)
            raise
        self.observe(commands, replies)

    def relocate(self) -> None:
        """Also compares the whole value with the model."""
        old, new = self.key, self.new_key()
        copied, *replies = self.link.transaction(
            ("EVAL", IF_EXISTS % self.chance.choice(COPIES), 2, old, new),
            *(bind(read, new) for read in self.model.READS))
        assert not is_error(copied, ""), copied
        self.observe(self.model.READS, replies)
        self.key, self.is_certain = new, True
        # A HyperLogLog's reads do not tell its states apart.
        del self.states[1:]
        self.link.call("UNLINK", old)

    def choose_commands(self) -> list:
        commands = [self.states[0].choose(self.chance)
                    for _ in range(self.chance.choice((1, 1, 3, 6)))]
        if self.chance.random() < 0.1:
            commands += self.model.READS
        if self.model.CREATE is None and self.chance.random() < 0.005:
            commands.insert(1, ("DEL", models.KEY))
        return commands

    def step(self) -> None:
        if not self.is_certain or self.chance.random() < 0.03:
            self.relocate()
        if self.chance.random() < 0.1:
            self.link.close()  # to read its own writes at another node
        commands = self.choose_commands()
        context = self.chance.choice((None, None, "MULTI", "EVAL", "FCALL"))
        if context is None:
            # Reads between writes, as on a connection that is shared.
            if self.chance.random() < 0.2:
                commands[1:1] = self.model.READS
            self.run_pipelined(commands)
        else:
            self.run_atomically(context, commands)

    def finish(self) -> None:
        self.relocate()


def create(world: World, seed: int) -> list[Client]:
    return [Value(world, seed, model) for model in TYPES]
