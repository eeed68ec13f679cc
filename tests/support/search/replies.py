"""Brings the replies of FT.* commands in RESP2 and RESP3 into one form."""

from collections.abc import Sequence
from typing import Any, NamedTuple


class Hit(NamedTuple):
    key: str
    score: float | None
    sort_key: bytes | None
    content: dict[str, bytes] | None


def pairs(reply: list | dict) -> dict[str, Any]:
    items = reply.items() if isinstance(reply, dict) else zip(
        reply[::2], reply[1::2], strict=True)
    return {name.decode(): value for name, value in items}


def parse_hits(command: Sequence, reply: list | dict) -> tuple[int, list[Hit]]:
    """Returns the total and the page of FT.SEARCH."""
    has_scores = "WITHSCORES" in command
    has_sort_keys = "WITHSORTKEYS" in command
    has_content = "NOCONTENT" not in command
    if isinstance(reply, dict):
        return reply[b"total_results"], [
            Hit(one[b"id"].decode(), one.get(b"score"),
                one[b"sortkey"] if has_sort_keys else None,
                pairs(one[b"extra_attributes"]) if has_content else None)
            for one in reply[b"results"]]
    items = iter(reply)
    return next(items), [
        Hit(key.decode(), float(next(items)) if has_scores else None,
            next(items) if has_sort_keys else None,
            pairs(next(items)) if has_content else None) for key in items]


def parse_rows(reply: list | dict) -> list[dict[str, Any]]:
    """Returns the rows of FT.AGGREGATE."""
    if isinstance(reply, dict):
        return [pairs(one[b"extra_attributes"]) for one in reply[b"results"]]
    return list(map(pairs, reply[1:]))
