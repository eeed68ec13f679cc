"""Finds the arguments that a command accepts any number of times.

Nothing lists them. Each run of one to four adjacent arguments of an example is
a candidate, and the server decides by accepting a few repetitions of it.
"""

import functools
import itertools
from dataclasses import dataclass, replace
from typing import Callable, Iterator, Optional, Union

from matrix.commands import Example
from matrix.values import member
from support.clients.resp_client import encode

KEYS = ("K", "O", "D", "W")
RUN_LENGTH_MAX = 4
# A step that is coprime to each size, so that distinct elements are scattered.
STRIDE = 7919

# Returns the word for the n-th of the distinct repetitions.
Series = Callable[[int], bytes]
# The values of one argument in all repetitions; bytes are an encoded constant.
Column = Union[Series, bytes]


def is_number(word: str) -> bool:
    return word.replace(".", "", 1).isdigit()


def other_key(number: int) -> bytes:
    return b"other:%06d" % number


def plain_number(number: int) -> bytes:
    return b"%d" % number


def member_name(number: int) -> bytes:
    """A member of a large value, which is also a score and a coordinate."""
    return member(number, 16)


def bulk(word: object) -> bytes:
    return encode([word])[len(b"*1\r\n"):]


@functools.lru_cache(maxsize=16)
def encoded_series(series: Series, count: int) -> list[bytes]:
    words = (series(1 + number * STRIDE % count) for number in range(count))
    return [b"$%d\r\n%s\r\n" % (len(word), word) for word in words]


@functools.lru_cache(maxsize=32)
def encoded_runs(columns: tuple[Column, ...], count: int) -> bytes:
    if not any(map(callable, columns)):
        return b"".join(columns) * count
    return b"".join(itertools.chain.from_iterable(zip(*(
        encoded_series(column, count) if callable(column) else [column] * count
        for column in columns))))


@dataclass(frozen=True)
class Repetition:
    """Repeats the arguments of `example` from `first` up to `end`."""

    example: Example
    first: int
    end: int
    # The argument that counts them, as in "FIELDS 3".
    counter: Optional[int] = None
    # Each word is repeated in its place, as the keys and ids of XREAD are.
    is_in_columns: bool = False
    # Makes the numbers and keys distinct. None repeats the same words.
    numbers: Optional[Series] = None

    def __str__(self) -> str:
        words = list(self.example.arguments)
        words[self.first] = "[" + words[self.first]
        words[self.end - 1] += "]..."
        return "%s %s (%s)" % (self.example.command, " ".join(words),
                               "distinct" if self.numbers else "identical")

    @property
    def shape(self) -> tuple:
        """Repetitions of one shape test the same code."""
        word = self.example.arguments[self.first]
        return (self.example.command, self.end - self.first,
                "key" if word in KEYS else
                "number" if is_number(word) else word)

    def column(self, index: int, word: object) -> Column:
        placeholder = self.example.arguments[index]
        if self.numbers and placeholder in KEYS:
            return other_key
        return self.numbers if self.numbers and is_number(placeholder) \
            else bulk(word)

    def encode(self, words: tuple, count: int) -> bytes:
        """`words` is the example without placeholders."""
        name = len(words) - len(self.example.arguments)
        head, tail = list(words[:name + self.first]), words[name + self.end:]
        if self.counter is not None:
            head[name + self.counter] = \
                int(head[name + self.counter]) + count - 1
        columns = tuple(self.column(index, words[name + index])
                        for index in range(self.first, self.end))
        runs = [(column,) for column in columns] if self.is_in_columns \
            else [columns]
        total = len(head) + count * len(columns) + len(tail)
        return b"".join([
            b"*%d\r\n" % total, *map(bulk, head),
            *(encoded_runs(run, count) for run in runs), *map(bulk, tail)])

    def distinct_forms(self) -> list["Repetition"]:
        """The ways to vary the repeated words, the most telling first."""
        words = self.example.arguments[self.first:self.end]
        # Of an option like "EX 10" only the last value would count.
        if not (set(words) & set(KEYS) or is_number(words[0]) or
                len(words) > 2 and any(map(is_number, words))):
            return []
        series = [plain_number] if "@stream" in self.example.categories \
            else [member_name, plain_number]
        return [replace(self, numbers=numbers) for numbers in series]


def candidates(example: Example) -> Iterator[list[Repetition]]:
    """Yields the ways to repeat each run of arguments, the shortest runs and
    the last ones first. The way with a counter comes first: without it a script
    would accept further keys as plain arguments."""
    arguments = example.arguments
    for length in range(1, RUN_LENGTH_MAX + 1):
        for first in reversed(range(len(arguments) - length + 1)):
            counters = [index for index in range(first)
                        if counts_arguments(arguments, index)][:1]
            yield [Repetition(example, first, first + length, counter, columns)
                   for counter in (*counters, None)
                   for columns in (False, True)[:length]]


def counts_arguments(arguments: tuple, index: int) -> bool:
    """Whether this is a number of keys, fields or ids."""
    return arguments[index].isdigit() and (
        arguments[index - 1] in ("fields", "ids") or
        set(arguments[index + 1:index + 2]) & set(KEYS) != set())


def find_repetitions(example: Example, seen: set,
                     accepts: Callable[[Repetition], bool]
                     ) -> Iterator[Repetition]:
    """Yields the repetitions whose shapes are not in `seen`, and adds those."""
    covered: set[int] = set()
    for ways in candidates(example):
        run = set(range(ways[0].first, ways[0].end))
        # Some keys must differ, as the prefixes of CLIENT TRACKING.
        if example.arguments[ways[0].end - 1] in KEYS:
            ways += ways[-1].distinct_forms()[:1]
        found = None if run & covered else next(filter(accepts, ways), None)
        if found is None:
            continue
        covered |= run
        if found.shape not in seen:
            seen.add(found.shape)
            yield found
            if found.numbers is None:
                yield from itertools.islice(
                    filter(accepts, found.distinct_forms()), 1)
