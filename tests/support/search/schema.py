"""The model of an index: its definition, and what it takes from a document."""

import dataclasses
import json
import struct
from collections.abc import Callable
from typing import Any

from support.search.vectors import Shape
from support.search.words import STOP_WORDS, find_words


@dataclasses.dataclass(frozen=True)
class Field:
    name: str
    type: str
    member: str  # of the hash or the JSON object
    options: tuple = ()


FIELDS = {field.name: field for field in (
    Field("title", "TEXT", "title", ("WEIGHT", 2, "INDEXMISSING", "SORTABLE")),
    Field("tags", "TAG", "tags", ("INDEXMISSING",)),
    Field("kind", "TAG", "kind", ("INDEXEMPTY",)),
    Field("n", "NUMERIC", "n", ("INDEXMISSING", "SORTABLE")),
    Field("place", "GEO", "place", ("INDEXMISSING",)),
    Field("v", "VECTOR", "v"),
    Field("body", "TEXT", "text"),
    Field("price", "NUMERIC", "cost"),
    Field("exact", "TEXT", "note", ("NOSTEM", "SORTABLE", "UNF")),
    Field("code", "TAG", "code", ("SEPARATOR", ";", "CASESENSITIVE")),
    Field("hidden", "TEXT", "note", ("NOINDEX",)),
    Field("rank", "NUMERIC", "n", ("NOINDEX",)))}
# Every index has these first fields. FT.ALTER may add the others.
FIELD_COUNT_MIN = 6
MEMBERS = list(dict.fromkeys(field.member for field in FIELDS.values()))


@dataclasses.dataclass
class Document:
    sequence: int
    is_json: bool
    members: dict[str, Any]  # a hash has bytes
    has_field_deadline: bool = False


@dataclasses.dataclass
class Row:
    """An indexed document."""

    document: Document
    # For each field that is not missing. A text is a list of words.
    values: dict[str, list]
    terms: dict[str, set[str]]  # the words or tags of each field

    def first(self, name: str) -> str | float | None:
        """Returns the value by which a field sorts and groups."""
        value = self.document.members.get(FIELDS[name].member)
        if isinstance(value, list):
            value = value[0]
        if value is not None and FIELDS[name].type == "NUMERIC":
            return float(value)
        return value.decode() if isinstance(value, bytes) else value


# The expressions of FILTER, for a key and its row; "" is none.
FILTERS: dict[str, Callable[[str, Row], bool]] = {
    "": lambda key, row: True,
    "@kind == 'book' || !contains(@__key, '1')":
        lambda key, row: row.first("kind") == "book" or "1" not in key,
    "@n + 0 >= -12 || !exists(@n)":
        lambda key, row: row.first("n") is None or row.first("n") >= -12,
    "exists(@text) == exists(@title)":
        lambda key, row: (row.document.members.get("text") is None) ==
        (row.first("title") is None)}


@dataclasses.dataclass
class Index:
    name: str
    is_json: bool
    prefixes: tuple[str, ...]
    shape: Shape
    field_count: int = len(FIELDS)
    stop_words: tuple[str, ...] = STOP_WORDS
    is_chinese: bool = False
    filter: str = ""
    rows: dict[str, Row] = dataclasses.field(default_factory=dict, repr=False)

    def fields(self, *types: str) -> list[Field]:
        return [field for field in list(FIELDS.values())[:self.field_count]
                if not types or field.type in types]

    def declare(self, field: Field) -> tuple:
        options = (self.shape.arguments() if field.type == "VECTOR" else
                   field.options)
        root = "$" if field.name == "price" else "$."  # Redis takes both
        return (root * self.is_json + field.member, "AS", field.name,
                field.type, *options)

    def create_command(self) -> tuple:
        stop_words = () if self.stop_words == STOP_WORDS else (
            "STOPWORDS", len(self.stop_words), *self.stop_words)
        return ("FT.CREATE", self.name,
                "ON", "JSON" if self.is_json else "HASH",
                "PREFIX", len(self.prefixes), *self.prefixes, *stop_words,
                *("LANGUAGE", "chinese") * self.is_chinese,
                *(("FILTER", self.filter) if self.filter else ()),
                "SCHEMA", *(word for field in self.fields()
                            for word in self.declare(field)))

    def add_field(self) -> tuple:
        """Returns the command that does the same."""
        self.field_count += 1
        self.rows = {}
        return ("FT.ALTER", self.name, "SCHEMA", "ADD",
                *self.declare(self.fields()[-1]))

    def update(self, documents: dict[str, Document]) -> None:
        previous, self.rows = self.rows, {}
        for key, document in documents.items():
            if document.is_json == self.is_json and key.startswith(
                    self.prefixes):
                row = previous.get(key)
                if row is None or row.document is not document:
                    row = self.make_row(document)
                if row is not None and FILTERS[self.filter](key, row):
                    self.rows[key] = row

    def make_row(self, document: Document) -> Row | None:
        """Returns None if a value does not fit its field."""
        row = Row(document, {}, {})
        for field in self.fields():
            value = document.members.get(field.member)
            if value is not None:
                try:
                    row.values[field.name] = self.extract(field, value)
                except (ValueError, struct.error):
                    return None
            if "NOINDEX" in field.options:
                row.values[field.name] = []
            values = row.values.get(field.name, ())
            if field.type == "TEXT":
                row.terms[field.name] = set().union(*values)
            elif field.type == "TAG":
                row.terms[field.name] = set(values)
        return row

    def extract(self, field: Field, value: Any) -> list:
        if field.type == "VECTOR":
            vector = value if self.is_json else self.shape.decode(value)
            if len(vector) != self.shape.dimensions:
                raise ValueError(vector)
            return [vector]
        items = json_items(field, value) if self.is_json else [value.decode()]
        if field.type == "NUMERIC":
            return list(map(float, items))
        if field.type == "GEO":
            return [tuple(map(float, item.split(","))) for item in items]
        if field.type == "TEXT":
            return list(map(self.split_words, items))
        return self.split_tags(field, items)

    def split_words(self, text: str) -> list[str]:
        return [word.text for word in find_words(text, self.stop_words,
                                                 self.is_chinese)]

    def split_tags(self, field: Field, tags: list[str]) -> list[str]:
        has_separator = "SEPARATOR" in field.options
        if has_separator or not self.is_json:
            tags = [part.strip() for tag in tags
                    for part in tag.split(";" if has_separator else ",")]
        return [fold_tag(field, tag) for tag in tags
                if tag or "INDEXEMPTY" in field.options]


def fold_tag(field: Field, tag: str) -> str:
    return tag if "CASESENSITIVE" in field.options else tag.lower()


def json_items(field: Field, value: Any) -> list:
    items = value if isinstance(value, list) else [value]
    if field.type == "TAG":
        items = [json.dumps(item) if isinstance(item, bool) else item
                 for item in items]
    allowed = (int, float) if field.type == "NUMERIC" else (str,)
    if any(type(item) not in allowed for item in items):
        raise ValueError(value)
    return items
