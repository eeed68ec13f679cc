"""Judges random queries by a scan of the store."""

import collections
import random
from collections.abc import Callable

from support.search.queries import Call, Query
from support.search.schema import Document, Index
from support.search.vectors import Shape
from support.search.writes import PREFIX

Documents = dict[str, Document]


class Oracle:
    """`scan` takes the documents that are known, and returns the current
    ones. Each of `calls` sends a query to one node."""

    def __init__(self, chance: random.Random, shape: Shape,
                 scan: Callable[[Documents], Documents],
                 calls: list[Call]) -> None:
        self.chance = chance
        self.scan = scan
        self.calls = calls
        self.indexes = [Index(name, name == "json", (PREFIX,), shape)
                        for name in ("hashes", "json")]
        self.documents: Documents = {}
        self.counts: collections.Counter = collections.Counter()

    def refresh(self) -> bool:
        """Scans the store. Returns True if it has changed."""
        previous = self.documents
        self.documents = self.scan(previous)
        for index in self.indexes:
            index.update(self.documents)
        return self.documents != previous

    def check(self, count: int, *kinds: str) -> None:
        """Returns when that many random queries have agreed with a scan.

        Only a change since the scan excuses a difference: an expiry, an
        eviction, or a late write of unknown outcome."""
        goal = self.counts["queries"] + count
        self.refresh()
        while self.counts["queries"] < goal:
            counts = collections.Counter(queries=1)
            try:
                Query(random.Random(self.chance.random()), self.chance.choice(
                    self.indexes), self.calls, counts).check(*kinds)
                is_outdated = counts["missed neighbours"] and self.refresh()
            except AssertionError:
                if not (is_outdated := self.refresh()):
                    raise
            self.counts.update(["outdated scans"] if is_outdated else counts)
        # The error bound of a vector's code may exclude a true neighbour.
        assert self.counts["missed neighbours"] <= \
            3 + self.counts["neighbours"] / 1000, self.counts
