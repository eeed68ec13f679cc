"""The data that random commands work on. Most commands return little for an
absent key, and always fail once a key has changed its type. A key is therefore
occasionally refilled before a command that names it."""

import itertools

from support.redis.redis_words import (
    GEOS, HASHES, LEXES, LISTS, SETS, STREAMS, STRINGS, ZSETS)

# Those that Words.member() also comes to.
MEMBERS = [b"%d" % i for i in range(12)] + [b"m%d" % i for i in range(5)] + [
    b"field", b"", b"x" * 64]


class Aid(list):
    """A command that is there for the sake of the next."""


def pairs(first, second):
    return itertools.chain(*zip(first, second))


class Stock:
    def __init__(self, words, types):
        self.words = words
        self.chosen = words.chosen
        self.types = types
        self.makers = {STRINGS: self.string, HASHES: self.hash, SETS: self.set,
                       LISTS: self.list, ZSETS: self.zset, LEXES: self.lex,
                       GEOS: self.geo, STREAMS: self.stream}

    def members(self):
        return self.chosen.sample(MEMBERS, self.chosen.randint(1, 18))

    def fill(self, key):
        """A new value for it, of the type that it should have; some are those
        that a DUMP had."""
        for group in self.words.groups:
            if key in group:
                dumps = self.words.kept_dumps.get(group)
                if dumps and "keys" in self.types and \
                        self.chosen.random() < 0.25:
                    return [Aid([b"RESTORE", key, b"0",
                                 self.chosen.choice(dumps), b"REPLACE"])]
                return [Aid([b"DEL", key])] + [
                    Aid(command) for command in self.makers[group](key)]
        return []

    def pages(self, key):
        """A stream that is long enough to be trimmed easily."""
        dumps = self.words.kept_dumps.get(STREAMS)
        return [Aid([b"RESTORE", key, b"0", max(dumps, key=len), b"REPLACE"])] \
            if dumps and "keys" in self.types else []

    def string(self, key):
        number = b"%d" % self.chosen.randrange(1000)
        return [[b"SET", key, number if self.chosen.random() < 0.7 else
                 self.words.value()]]

    def hash(self, key):
        members = self.members()
        return [[b"HSET", key, *pairs(members, [
            b"%d" % self.chosen.randrange(99) for _ in members])]]

    def set(self, key):
        return [[b"SADD", key, *self.members()]]

    def list(self, key):
        return [[b"RPUSH", key, *self.members(), *self.members()]]

    def zset(self, key):
        members = self.members()
        return [[b"ZADD", key, *pairs([self.words.score() for _ in members],
                                      members)]] if self.chosen.random() < 0.1 \
            else [[b"ZADD", key, *pairs([
                b"%d" % self.chosen.randrange(15) for _ in members], members)]]

    def lex(self, key):
        members = self.members()
        return [[b"ZADD", key, *pairs([b"0"] * len(members), members)]]

    def geo(self, key):
        return [[b"GEOADD", key, *sum((
            self.words.near() + [town] for town in self.words.towns()), [])]]

    def stream(self, key):
        commands = []
        for _ in range(self.chosen.randint(1, 12)):
            self.words.clock += 1
            commands.append([b"XADD", key, b"%d-0" % self.words.clock, b"f",
                             b"%d" % self.chosen.randrange(9)])
        if self.chosen.random() < 0.7:
            for group in (b"g", b"g2")[:self.chosen.randint(1, 2)]:
                commands += [
                    [b"XGROUP", b"CREATE", key, group, b"0"],
                    [b"XREADGROUP", b"GROUP", group, self.words.consumer(),
                     b"COUNT", b"%d" % self.chosen.randint(1, 9), b"STREAMS",
                     key, b">"]]
        return commands

    def deck(self, options):
        """The input for SORT. The greatest weight is unique, and even an
        unsorted result has a defined order."""
        chosen = self.chosen
        numbers = [b"%d" % i for i in range(10)]
        chosen.shuffle(numbers)
        commands = [[b"DEL", b"deck"], [b"MSET", *pairs(
            [b"w_%d" % i for i in range(10)], numbers)]]
        if "hashes" in self.types:
            commands += [[b"HSET", b"d_%d" % i, b"f", numbers[i]]
                         for i in range(chosen.randrange(5))]
        makers = [[b"RPUSH", b"deck"] + chosen.choices(numbers, k=8)]
        if "sorted_sets" in self.types:
            makers.append([b"ZADD", b"deck", *pairs(
                chosen.choices(numbers, k=10), numbers)])
        if b"nosort" not in options:
            makers.append([b"SADD", b"deck"] + numbers[3:])
        return list(map(Aid, commands + [chosen.choice(makers)]))
