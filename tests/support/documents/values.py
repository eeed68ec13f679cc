"""JSON values as Python objects, which are never changed in place. A location
is the tuple of names and indexes that leads from the root to a value."""

import json
from typing import Any

ABSENT = ...
TYPE_NAMES = ((type(None), "null"), (bool, "boolean"), (int, "integer"),
              (float, "number"), (str, "string"), (list, "array"),
              (dict, "object"))
NUMBERS = ("integer", "number")


class Real(float):
    """A number that remembers how it was written."""

    def __init__(self, text: str) -> None:
        self.text = text


parse = json.JSONDecoder(parse_float=Real).decode
dump_scalar = json.JSONEncoder(ensure_ascii=False).encode


def dump(value: Any, indent: str = "", newline: str = "",
         space: str = "") -> str:
    inner = newline + indent
    if isinstance(value, list):
        ends, items = "[]", [dump(item, indent, inner, space) for item in value]
    elif isinstance(value, dict):
        ends, items = "{}", [
            dump_scalar(name) + ":" + space + dump(item, indent, inner, space)
            for name, item in value.items()]
    else:
        return value.text if isinstance(value, Real) else dump_scalar(value)
    if not items:
        return ends
    return ends[0] + inner + ("," + inner).join(items) + newline + ends[1]


def type_of(value: Any) -> str:
    return next(name for kind, name in TYPE_NAMES if isinstance(value, kind))


def children(value: Any) -> dict:
    """Returns the members by name, or the elements by index."""
    if isinstance(value, list):
        return dict(enumerate(value))
    return value if isinstance(value, dict) else {}


def descendants(value: Any, location: tuple = ()) -> list[tuple]:
    """Returns (location, value) for the value itself and all values in it."""
    found = [(location, value)]
    for name, child in children(value).items():
        found += descendants(child, (*location, name))
    return found


def are_equal(left: Any, right: Any, is_strict: bool = False) -> bool:
    """If `is_strict`, 1 differs from 1.0. Inside a container it always does."""
    types = {type_of(left), type_of(right)}
    if len(types) > 1 and (is_strict or types != set(NUMBERS)):
        return False
    return left == right and all(are_equal(child, right[name], True)
                                 for name, child in children(left).items())


def value_at(root: Any, location: tuple) -> Any:
    for name in location:
        root = root[name]
    return root


def replaced(root: Any, location: tuple, value: Any) -> Any:
    """Returns a new root. The value ABSENT deletes."""
    if not location:
        return value
    root, name = root.copy(), location[0]
    root[name] = replaced(children(root).get(name), location[1:], value)
    if root[name] is ABSENT:
        del root[name]
    return root


def merged(target: Any, patch: Any) -> Any:
    """Applies a JSON Merge Patch (RFC 7396)."""
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for name, value in patch.items():
        if value is None:
            result.pop(name, None)
        else:
            result[name] = merged(result.get(name), value)
    return result


def outermost(locations: list[tuple]) -> list[tuple]:
    """Drops repeated and nested locations. Higher indexes come first, so that a
    deletion does not shift the remaining ones."""
    known = set(locations)
    return sorted((one for one in known if known.isdisjoint(
        one[:length] for length in range(len(one)))), reverse=True)
