"""Random pipelines of FT.AGGREGATE, and the rows that they must return."""

import calendar
import collections
import json
import math
import operator
import random
import re
import statistics
import time
from collections.abc import Callable
from typing import Any

from support.search.conditions import COMPARISONS
from support.search.schema import Row

Expression = tuple[str, Callable[[dict], Any]]

# All results are exact in binary, so that filters and ties are certain.
OPERATORS = {"+": operator.add, "-": operator.sub, "*": operator.mul,
             "!=": operator.ne, **COMPARISONS,
             "&&": lambda left, right: bool(left and right),
             "||": lambda left, right: bool(left or right)}
FUNCTIONS = {"abs(%s)": abs, "floor(%s)": math.floor, "ceil(%s)": math.ceil,
             "(!(%s))": operator.not_, "(%s / 4)": lambda value: value / 4,
             "(1 + %s * 2 - 3 - 1)": lambda value: value * 2 - 3,
             "(floor(abs(%s)) %% 3)": lambda value: int(abs(value)) % 3,
             "sqrt((%s) ^ 2)": abs}
EARTH_RADIUS_KM = 6372.797560856
TIME = "1700000000 + @n * 7654321"
DATE_PARTS: dict[str, Callable[[time.struct_time], int]] = {
    "minute": lambda date: calendar.timegm((*date[:5], 0)),
    "hour": lambda date: calendar.timegm((*date[:4], 0, 0)),
    "day": lambda date: calendar.timegm((*date[:3], 0, 0, 0)),
    "month": lambda date: calendar.timegm((*date[:2], 1, 0, 0, 0)),
    "year": lambda date: date.tm_year, "dayofmonth": lambda date: date.tm_mday,
    "monthofyear": lambda date: date.tm_mon - 1,
    "dayofweek": lambda date: (date.tm_wday + 1) % 7,
    "dayofyear": lambda date: date.tm_yday - 1}


def seconds_of(row: dict) -> int:
    return int(1700000000 + row["n"] * 7654321)


def date_of(row: dict) -> time.struct_time:
    return time.gmtime(seconds_of(row))


OPERANDS: dict[str, Callable[[dict], Any]] = {
    "@n": lambda row: row["n"], "2.5": lambda row: 2.5, "-3": lambda row: -3,
    "strlen(@__key)": lambda row: len(row["__key"]),
    "exists(@title)": lambda row: row["title"] is not None,
    "startswith(@kind, 'bo')": lambda row: row["kind"] == "book",
    'contains(@kind, "m")': lambda row: row["kind"].count("m"),
    "(upper(@kind) == 'FILM')": lambda row: row["kind"] == "film",
    "(@kind < lower('GAME'))": lambda row: row["kind"] < "game",
    "floor(log(exp(@n / 8)) + 0.01)": lambda row: row["n"] // 8,
    "floor(log2(abs(@n) + 1))":
        lambda row: int(abs(row["n"]) + 1).bit_length() - 1,
    "strlen(substr(@__key, @n, 3))":
        lambda row: len(row["__key"][int(row["n"]):][:3]),
    "strlen(format('%s%%%s', floor(@n), @kind))":
        lambda row: len("%d%%%s" % (row["n"] // 1, row["kind"])),
    "floor(geodistance(@n, 0, '0,0') / 1000)":
        lambda row: int(abs(math.radians(row["n"])) * EARTH_RADIUS_KM),
    "(timefmt(%s, '%%j') + 0)" % TIME: lambda row: date_of(row).tm_yday,
    "(parsetime(timefmt(%s), '%%FT%%TZ') %% 1000)" % TIME:
        lambda row: seconds_of(row) % 1000,
    **{"(%s(%s) %% 9973)" % (name, TIME):
       lambda row, part=part: part(date_of(row)) % 9973
       for name, part in DATE_PARTS.items()}}
SAMPLE_SIZE = 4


def of_numbers(reduce: Callable[[list], Any]) -> Callable[[list[dict]], Any]:
    return lambda rows: reduce([row["n"] for row in rows])


REDUCERS: dict[tuple, Callable[[list[dict]], Any]] = {
    ("COUNT", 0): len, ("SUM", 1, "@n"): of_numbers(sum),
    ("MIN", 1, "@n"): of_numbers(min), ("MAX", 1, "@n"): of_numbers(max),
    ("TOLIST", 1, "@n"): of_numbers(set),
    ("AVG", 1, "@n"): of_numbers(statistics.fmean),
    ("COUNT_DISTINCT", 1, "@n"): of_numbers(lambda values: len(set(values))),
    ("COUNT_DISTINCTISH", 1, "@kind"):
        lambda rows: len({row["kind"] for row in rows} - {None}),
    ("STDDEV", 1, "@n"): of_numbers(
        lambda values: statistics.stdev(values) if values[1:] else 0),
    ("QUANTILE", 2, "@n", "0.75"): of_numbers(
        lambda values: sorted(values)[math.ceil(len(values) * 0.75) - 1]),
    ("RANDOM_SAMPLE", 2, "@n", SAMPLE_SIZE): of_numbers(collections.Counter),
    ("FIRST_VALUE", 4, "@n", "BY", "@n", "DESC"): of_numbers(max),
    ("FIRST_VALUE", 3, "@title", "BY", "@__key"):
        lambda rows: min(rows, key=operator.itemgetter("__key"))["title"]}


def random_expression(chance: random.Random, depth: int) -> Expression:
    if depth == 0:
        text = chance.choice(("@n", chance.choice(list(OPERANDS))))
        return text, OPERANDS[text]
    text, left = random_expression(chance, depth - 1)
    if chance.random() < 0.4:
        form, function = chance.choice(list(FUNCTIONS.items()))
        return form % text, lambda row: function(left(row))
    other, right = random_expression(chance, chance.randrange(depth))
    sign, combine = chance.choice(list(OPERATORS.items()))
    return ("(%s %s %s)" % (text, sign, other),
            lambda row: combine(left(row), right(row)))


def sort_missing_last(items: list, value_of: Callable[[Any], Any],
                      direction: str) -> list:
    """Ties keep their order, in both directions."""
    valued = [(value_of(item), item) for item in items]
    present = sorted((pair for pair in valued if pair[0] is not None),
                     key=operator.itemgetter(0), reverse=direction == "DESC")
    return [item for _, item in present] + [
        item for value, item in valued if value is None]


def is_same_value(expected: Any, found: Any) -> bool:
    if expected is None or found is None:
        return expected is found
    if isinstance(expected, str):
        return expected == found.decode()
    if isinstance(expected, collections.Counter):
        return collections.Counter(map(float, found)) <= expected and \
            len(found) == min(expected.total(), SAMPLE_SIZE)
    if isinstance(expected, set):
        return sorted(expected) == sorted(map(float, found))
    return math.isclose(expected, float(found), rel_tol=1e-10)


class Pipeline:
    """`words` are the steps, and `rows` their result."""

    def __init__(self, chance: random.Random, rows: dict[str, Row],
                 is_json: bool, dialect: int) -> None:
        self.chance = chance
        self.loaded = ["__key", "n", "kind"]
        # The only SORTABLE text that may be folded is `title`.
        self.folds_title = chance.random() < 0.3 and not is_json
        if not self.folds_title:
            self.loaded.append("title")
        self.shows_arrays = is_json and dialect >= 3
        self.words: list = ["LOAD", len(self.loaded),
                            *("@" + name for name in self.loaded)]
        self.rows = [self.load(key, row) for key, row in rows.items()]
        self.group_columns: list[str] = []
        self.stored = {"n", "kind", "title"}  # columns with values of documents
        columns = ["n", "kind"]
        if self.folds_title:
            self.filter("exists(@title) || 1", lambda row: True)
        if chance.random() < 0.6:
            self.compute("x")
            columns.append("x")
        columns = chance.sample(columns, chance.randint(1, 2))
        if chance.random() < 0.5:
            if self.folds_title:
                columns.append("title")
            if chance.random() < 0.3:
                self.split_key("part")
                columns.append("part")
            self.group(columns)
            self.sort(columns)
        else:
            self.sort([*columns, "__key"])

    def load(self, key: str, row: Row) -> dict:
        title = row.first("title")
        return {"__key": key, "n": row.first("n"), "kind": row.first("kind"),
                "title": title and title.lower() if self.folds_title else title}

    def filter(self, text: str, test: Callable[[dict], Any]) -> None:
        self.words += ["FILTER", text]
        self.rows = list(filter(test, self.rows))

    def require(self, name: str) -> None:
        self.filter("exists(@%s)" % name, lambda row: row[name] is not None)

    def compute(self, name: str) -> None:
        self.require("n")
        self.require("kind")
        text, evaluate = random_expression(self.chance, 2)
        self.words += ["APPLY", text, "AS", name]
        for row in self.rows:
            row[name] = evaluate(row)
        if self.chance.random() < 0.4:
            self.filter(*random_expression(self.chance, 1))

    def split_key(self, name: str) -> None:
        """Only a GROUPBY of this list may follow."""
        self.words += ["APPLY", "split(@__key, ':1', 'd')", "AS", name]
        self.rows = [{**row, name: part.strip("d")} for row in self.rows
                     for part in re.split("[:1]", row["__key"])
                     if part.strip("d")]

    def group(self, columns: list[str]) -> None:
        self.require("n")
        groups: dict[tuple, list] = {}
        for row in self.rows:
            groups.setdefault(tuple(map(row.get, columns)), []).append(row)
        self.words += ["GROUPBY", len(columns), *("@" + one for one in columns)]
        self.rows = [dict(zip(columns, values)) for values in groups]
        self.group_columns = list(columns)
        for reducer in self.chance.sample(list(REDUCERS), 3):
            name = "r%d" % len(self.group_columns)
            self.group_columns.append(name)
            if reducer[0] in ("TOLIST", "RANDOM_SAMPLE", "FIRST_VALUE"):
                self.stored.add(name)
            self.words += ["REDUCE", *reducer, "AS", name]
            for row, members in zip(self.rows, groups.values()):
                row[name] = REDUCERS[reducer](members)

    def sort(self, columns: list[str]) -> None:
        chance = self.chance
        order = [(one, chance.choice(("ASC", "DESC"))) for one in columns]
        sort: list = ["SORTBY", 2 * len(order)]
        for name, direction in order:
            sort += ["@" + name, direction]
        for name, direction in reversed(order):
            self.rows = sort_missing_last(self.rows, operator.itemgetter(name),
                                          direction)
        offset, count = chance.randrange(3), chance.randint(1, 40)
        page, other = ["LIMIT", offset, count], chance.randint(1, 40)
        self.words += chance.choice((
            [*sort, *page], [*page, *sort], [*sort, "MAX", other, *page],
            ["LIMIT", offset, other, *sort, "MAX", count],
            ["LIMIT", 1, other, *sort, *page],
            [*sort, "LIMIT", 0, offset + count, "LIMIT", offset, 99]))
        self.rows = self.rows[offset:offset + count]

    def first_match(self, name: str, value: Any) -> Any:
        """Takes a value of the reply out of the array of its matches."""
        if not self.shows_arrays or name not in self.stored or not value:
            return value
        if isinstance(value, list):
            return [self.first_match(name, element) for element in value]
        (match,) = json.loads(value)
        return match if match is None else str(match).encode()

    def check(self, found: list[dict]) -> None:
        for expected, row in zip(self.rows, found):
            assert all(is_same_value(expected.get(name),
                                     self.first_match(name, row.get(name)))
                       for name in {*expected, *row}), (expected, row)
            assert self.group_columns in ([], list(row)), row
        assert len(found) == len(self.rows), (self.rows, found)
