"""SLOP and INORDER, decided by trying every choice of occurrences."""

import itertools
from typing import NamedTuple

from support.search.schema import Field, Row

ARRAY_GAP_WORDS = 100
Word = tuple[str, str]  # the name of a field, and a word in it


class Operand(NamedTuple):
    text: str
    words: list[set[Word]]  # the choices for each of its consecutive words

    def starts(self, places: dict[int, Word]) -> list[int]:
        return [start for start, (field, _) in places.items() if all(
            places.get(at) in choices and places[at][0] == field
            for at, choices in enumerate(self.words, start))]


def positions_of(row: Row, fields: list[Field]) -> dict[int, Word]:
    places, position = {}, 0
    for field in fields:
        texts = filter(None, row.values.get(field.name, ()))
        for number, text in enumerate(texts):
            position += ARRAY_GAP_WORDS * (number > 0)
            for word in text:
                places[position] = field.name, word
                position += 1
    return places


class Limits(NamedTuple):
    slop: int  # -1: any
    is_ordered: bool

    def options(self) -> list:
        return ["SLOP", self.slop] + ["INORDER"] * self.is_ordered

    def attributes(self) -> str:
        return "$slop: %d; $inorder: %s" % (self.slop, self.is_ordered)

    def hold(self, operands: list[Operand], places: dict[int, Word]) -> bool:
        sizes = [len(operand.words) for operand in operands]
        for starts in itertools.product(
                *(operand.starts(places) for operand in operands)):
            ends = [start + size for start, size in zip(starts, sizes)]
            if self.is_ordered and any(
                    end > start for end, start in zip(ends, starts[1:])):
                continue
            if self.slop < 0 or \
                    max(ends) - min(starts) - sum(sizes) <= self.slop:
                return True
        return False
