"""A model of paths. A path carries its steps beside its text, so the model has
no parser that could share a mistake with the server's.

A step is ("names", [name]), ("indexes", [index]), ("slice", slice),
("wildcard", None), ("descent", None) or ("filter", condition). A condition is
(operator, *operands), and the operand of a comparison a Path or a JSON value.
"""

import operator
import re
from collections.abc import Iterable
from typing import Any

from support.documents.values import (
    NUMBERS, are_equal, children, descendants, type_of)

ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt,
          ">=": operator.ge}


class Path(str):
    def __new__(cls, text: str, steps: Iterable = ()) -> "Path":
        path = super().__new__(cls, text)
        path.steps = tuple(steps)
        path.is_legacy = not text.startswith("$")
        return path

    @property
    def is_static(self) -> bool:
        """Whether it can match only one location."""
        return all(kind in ("names", "indexes") and len(argument) == 1
                   for kind, argument in self.steps)

    def find(self, root: Any) -> list[tuple]:
        """Returns (location, value) for each match."""
        return follow(self.steps, root, root)


ROOT, LEGACY_ROOT = Path("$"), Path(".")


def are_ordered(sign: str, left: Any, right: Any) -> bool:
    types = {type_of(left), type_of(right)}
    if types == {"null"}:
        return "=" in sign
    return (types <= set(NUMBERS) or types in ({"string"}, {"boolean"})) and \
        ORDERS[sign](left, right)


def values_of(operand: Any, current: Any, root: Any) -> list:
    if not isinstance(operand, Path):
        return [operand]
    start = current if operand.startswith("@") else root
    return [value for _, value in follow(operand.steps, start, root)]


def holds(condition: tuple, current: Any, root: Any) -> bool:
    sign, *operands = condition
    if sign == "!":
        return not holds(operands[0], current, root)
    if sign in ("&&", "||"):
        return (all if sign == "&&" else any)(
            holds(part, current, root) for part in operands)
    sides = [values_of(operand, current, root) for operand in operands]
    if sign == "exists":
        return bool(sides[0])
    pairs = [(left, right) for left in sides[0] for right in sides[1]]
    if sign == "=~":
        return any(isinstance(left, str) and re.search(right, left)
                   for left, right in pairs)
    if sign in ORDERS:
        return any(are_ordered(sign, *pair) for pair in pairs)
    return any(are_equal(*pair) for pair in pairs) == (sign == "==")


def select(kind: str, argument: Any, value: Any, root: Any) -> Iterable:
    """Returns the names or indexes of the children that a step matches."""
    items = children(value)
    if kind == "wildcard":
        return items
    if kind == "filter":
        return [name for name in items if holds(argument, items[name], root)]
    if kind == "names":
        return [name for name in argument if name in items]
    if not isinstance(value, list) or not value:
        return []
    if kind == "slice":
        return range(len(value))[argument]
    # In Redis, an index before the start matches the first element.
    return [max(0, index + len(value)) if index < 0 else index
            for index in argument if index < len(value)]


def follow(steps: Iterable, start: Any, root: Any) -> list[tuple]:
    matches = [((), start)]
    for kind, argument in steps:
        if kind == "descent":
            matches = [match for location, value in matches
                       for match in descendants(value, location)]
        else:
            matches = [((*location, name), value[name])
                       for location, value in matches
                       for name in select(kind, argument, value, root)]
    return matches
