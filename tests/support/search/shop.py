"""A few hashes and JSON documents, for tests of aggregations."""

import json
import shlex
from typing import Any

from support.nodes.catalog_case import CatalogCase
from support.search.case import call_when_loaded
from support.search.replies import parse_rows

SCHEMA = ("maker TAG SORTABLE name TEXT SORTABLE exact TAG SORTABLE UNF "
          "cased TAG CASESENSITIVE SORTABLE plain TAG n NUMERIC floor NUMERIC")
MAKERS = "Fjord", "FJORD", "Birk", None, "fjord"
SALES = {"sale:1": {"town": "Oslo", "sums": [100, 1]},
         "sale:2": {"town": "Bern", "sums": [20]},
         "sale:3": {"town": "Oslo", "sums": [3, 500]},
         "sale:4": {"sums": [4]}}


def decode(value: Any) -> Any:
    if isinstance(value, list):
        return list(map(decode, value))
    return value if value is None else value.decode()


class ShopCase(CatalogCase):
    """Steps are a list of words, or a line as a shell would split it."""

    def setUp(self) -> None:
        self.start("journal: {sync: never}\nmemory: {limit: 256MB}\n")
        self.call("FT.CREATE items PREFIX 1 item: SCHEMA " + SCHEMA,
                  "FT.CREATE sales ON JSON PREFIX 1 sale: SCHEMA "
                  "$.town AS town TAG SORTABLE $.sums[*] AS sum NUMERIC")
        for n, maker in enumerate(MAKERS, 1):
            texts = [word for name in ("maker", "name", "exact", "cased",
                                       "plain") for word in (name, maker)]
            self.client.call("HSET", "item:%d" % n, "n", n, "floor", n // 3,
                             *(texts if maker else ()))
        for key, sale in SALES.items():
            self.client.call("JSON.SET", key, "$", json.dumps(sale))

    def tearDown(self) -> None:
        self.end()

    def aggregate(self, steps: str | list, index: str = "items",
                  query: str = "*") -> Any:
        words = shlex.split(steps) if isinstance(steps, str) else steps
        return call_when_loaded(self.client, "FT.AGGREGATE", index, query,
                                *words)

    def rows(self, *arguments: Any) -> list[dict[str, Any]]:
        return [{name: decode(value) for name, value in row.items()}
                for row in parse_rows(self.aggregate(*arguments))]

    def column(self, name: str, *arguments: Any) -> list:
        return [row.get(name) for row in self.rows(*arguments)]
