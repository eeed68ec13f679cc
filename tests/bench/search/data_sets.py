"""The documents of the search benchmarks, with their indexes."""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

import numpy as np

from search.debian_data import SEED

COLORS = 10
DOCUMENTS_PER_OWNER = 10
PRODUCT_SCHEMA = "owner TAG color TAG price NUMERIC time NUMERIC"
# Odd, so that each number has its own key, and keys arrive in no order.
KEY_MULTIPLIER = 0x9e3779b1
KEY_MODULUS = 1 << 32
Command = tuple[str | bytes | int, ...]


class DataSet(NamedTuple):
    """Each index has `count` documents."""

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


def product_fields(count: int) -> Iterator[Command]:
    columns = np.random.default_rng(SEED).integers(
        [[count // DOCUMENTS_PER_OWNER], [COLORS], [100000]], size=(3, count))
    for number, (owner, color, cents) in enumerate(zip(*columns.tolist())):
        yield ("owner", f"o{owner}", "color", f"c{color}",
               "price", f"{cents / 100:.2f}", "time", number)


def products(count: int, schema: str = PRODUCT_SCHEMA) -> DataSet:
    def writes() -> Iterator[Command]:
        for number, fields in enumerate(product_fields(count)):
            yield "HSET", key_of(number), *fields

    return DataSet(
        count, {"products": f"PREFIX 1 doc: SCHEMA {schema}"}, writes)


def tenants(index_count: int, count: int) -> DataSet:
    def writes() -> Iterator[Command]:
        for number, fields in enumerate(product_fields(index_count * count)):
            yield "HSET", f"t{number % index_count}:{number}", *fields

    return DataSet(count, {
        f"t{number}": f"PREFIX 1 t{number}: SCHEMA {PRODUCT_SCHEMA}"
        for number in range(index_count)}, writes)


def texts(bodies: Sequence[str]) -> DataSet:
    """Has no stop words, like FTS5. The field `year` is not indexed."""
    def writes() -> Iterator[Command]:
        for number, body in enumerate(bodies):
            yield ("HSET", key_of(number), "text", body, "number", number,
                   "owner", number // DOCUMENTS_PER_OWNER, "year", number % 20)

    return DataSet(len(bodies), {
        "texts": "PREFIX 1 doc: STOPWORDS 0 SCHEMA text TEXT number NUMERIC "
        "owner TAG"}, writes)


def vector_schema(algorithm: str, dimensions: int, metric: str) -> str:
    return (f"VECTOR {algorithm} 6 TYPE FLOAT32 DIM {dimensions} "
            f"DISTANCE_METRIC {metric}")


def embeddings(vectors: np.ndarray, metric: str, algorithm: str,
               copies: int = 1) -> DataSet:
    """The index has the algorithm as its name."""
    def writes() -> Iterator[Command]:
        for number in range(copies * len(vectors)):
            yield ("HSET", key_of(number), "mod100", number % 100,
                   "vector", vectors[number % len(vectors)].tobytes())

    return DataSet(copies * len(vectors), {
        algorithm: "PREFIX 1 doc: SCHEMA mod100 TAG vector " +
        vector_schema(algorithm, vectors.shape[1], metric)}, writes)


def json_embeddings(vectors: np.ndarray) -> DataSet:
    def writes() -> Iterator[Command]:
        for number, vector in enumerate(vectors.astype(float).round(6)):
            yield "JSON.SET", key_of(number), "$", f'{{"v":{vector.tolist()}}}'

    return DataSet(len(vectors), {
        "notes": "ON JSON PREFIX 1 doc: SCHEMA $.v AS vector " +
        vector_schema("FLAT", vectors.shape[1], "COSINE")}, writes)
