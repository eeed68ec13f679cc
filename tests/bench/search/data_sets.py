"""The documents of the search benchmarks, with their indexes and queries."""

import string
from collections.abc import Callable, Iterator
from typing import NamedTuple

import numpy as np

from search.vectors import NEIGHBORS, QUERIES, SEED, Vectors, zipf

COLORS = 10
DOCUMENTS_PER_OWNER = 10
VOCABULARY = 50000
WORDS_PER_TEXT = 60
PRODUCT_SCHEMA = "owner TAG color TAG price NUMERIC time NUMERIC"
# Odd, so that each number has its own key, and keys arrive in no order.
KEY_MULTIPLIER = 0x9e3779b1
KEY_MODULUS = 1 << 32
Command = tuple[str | bytes | int, ...]


class DataSet(NamedTuple):
    """Each index has `count` documents."""

    name: str
    count: int
    indexes: dict[str, str]  # the arguments of FT.CREATE
    writes: Callable[[], Iterator[Command]]


def key_of(number: int) -> str:
    return f"doc:{number * KEY_MULTIPLIER % KEY_MODULUS:08x}"


def numbers_in(reply: list) -> list[int]:
    """Returns the documents in the reply to a query with NOCONTENT."""
    inverse = pow(KEY_MULTIPLIER, -1, KEY_MODULUS)
    return [int(key.removeprefix(b"doc:"), 16) * inverse % KEY_MODULUS
            for key in reply[1:]]


def word_of(rank: int) -> str:
    word = "w"
    while rank:
        rank, letter = divmod(rank, len(string.ascii_lowercase))
        word += string.ascii_lowercase[letter]
    return word


def product_fields(count: int) -> Iterator[Command]:
    columns = np.random.default_rng(SEED).integers(
        [[count // DOCUMENTS_PER_OWNER], [COLORS], [100000]], size=(3, count))
    for number, (owner, color, cents) in enumerate(zip(*columns.tolist())):
        yield ("owner", f"o{owner}", "color", f"c{color}",
               "price", f"{cents / 100:.2f}", "time", number)


def products(count: int) -> DataSet:
    def writes() -> Iterator[Command]:
        for number, fields in enumerate(product_fields(count)):
            yield "HSET", key_of(number), *fields

    return DataSet("products", count, {
        "products": f"PREFIX 1 doc: SCHEMA {PRODUCT_SCHEMA}"}, writes)


def tenants(index_count: int, count: int) -> DataSet:
    def writes() -> Iterator[Command]:
        for number, fields in enumerate(product_fields(index_count * count)):
            yield "HSET", f"t{number % index_count}:{number}", *fields

    return DataSet("tenants", count, {
        f"t{number}": f"PREFIX 1 t{number}: SCHEMA {PRODUCT_SCHEMA}"
        for number in range(index_count)}, writes)


def texts(count: int) -> DataSet:
    def writes() -> Iterator[Command]:
        rng = np.random.default_rng(SEED)
        words = np.array(list(map(word_of, range(VOCABULARY))), object)
        for number in range(count):
            text = words[zipf(rng, VOCABULARY, (WORDS_PER_TEXT,))].tolist()
            yield "HSET", key_of(number), "text", " ".join(text)

    return DataSet("texts", count, {
        "texts": "PREFIX 1 doc: SCHEMA text TEXT"}, writes)


def embeddings(vectors: Vectors, *algorithms: str) -> DataSet:
    """Has an index for each algorithm, with the algorithm as its name."""
    def writes() -> Iterator[Command]:
        for number, vector in enumerate(vectors):
            yield ("HSET", key_of(number), "vector", vector,
                   "mod10", number % 10, "mod100", number % 100)

    return DataSet(f"vectors{vectors.dimensions}", vectors.count, {
        algorithm: "PREFIX 1 doc: SCHEMA mod10 TAG mod100 NUMERIC "
        f"vector VECTOR {algorithm} 6 TYPE FLOAT32 DIM {vectors.dimensions} "
        "DISTANCE_METRIC COSINE" for algorithm in algorithms}, writes)


def rare_tag_queries() -> list[Command]:
    return [("FT.SEARCH", "products", f"@owner:{{o{number}}}",
             "SORTBY", "time", "DESC") for number in range(QUERIES)]


def tag_and_range_queries() -> list[Command]:
    return [("FT.SEARCH", "products",
             f"@color:{{c{low % COLORS}}} @price:[{low} {low + 100}]",
             "SORTBY", "time", "DESC") for low in range(100, 100 + QUERIES)]


def five_word_queries() -> list[Command]:
    """Larger offsets would select rarer words, which are faster."""
    return [("FT.SEARCH", "texts", "|".join(
        word_of(rank + number % 10) for rank in (30, 120, 480, 1920, 7680)))
        for number in range(QUERIES)]


def nearest_queries(vectors: Vectors, index: str,
                    condition: str = "*") -> list[Command]:
    return [("FT.SEARCH", index, f"{condition}=>[KNN {NEIGHBORS} @vector $q]",
             "PARAMS", 2, "q", query.tobytes(), "NOCONTENT", "DIALECT", 2)
            for query in vectors.queries]
