"""RedisVL's cache, router, history and queries: use_redisvl.py PORT"""

import re
import struct
import sys
import unittest

from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import SemanticMessageHistory
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import SearchIndex
from redisvl.query import (AggregateHybridQuery, CountQuery, FilterQuery,
                           TextQuery, VectorQuery, VectorRangeQuery)
from redisvl.query.filter import Num, Tag, Text
from redisvl.utils.vectorize import CustomVectorizer

URL = "redis://127.0.0.1:" + sys.argv[1]
TOPICS = ("cat|dog|pet", "pizza|pasta|food", "rain|sun|weather", "train|ship")
TEXTS = ("a cat and a dog", "a cat eats pizza", "rain on the train")
expect = unittest.TestCase().assertEqual


def embed(text: str, **_: object) -> list[float]:
    """Needs no model: a dimension counts the words of one topic."""
    return [0.01 + len(re.findall(topic, text)) for topic in TOPICS]


COMMON = {"vectorizer": CustomVectorizer(embed), "redis_url": URL}


def use_cache() -> None:
    # The second one compares its schema with the reply of FT.INFO.
    writer, cache = (SemanticCache("cache", ttl=9000, filterable_fields=[
        {"name": "user", "type": "tag"}], **COMMON) for _ in range(2))

    def answers(prompt: str, user: str) -> list[str]:
        return [hit["response"] for hit in cache.check(
            prompt, filter_expression=Tag("user") == user)]

    key = writer.store("will it rain?", "yes", filters={"user": "ann-1"})
    writer.store("is there pizza?", "no", filters={"user": "bob"})
    expect(answers("how is the weather?", "ann-1"), ["yes"])
    expect(answers("how is the weather?", "bob"), [])
    cache.drop(keys=[key])
    expect(answers("how is the weather?", "ann-1"), [])
    expect(answers("any food?", "bob"), ["no"])
    cache.delete()


def use_router() -> None:
    router = SemanticRouter("router", routes=[
        Route(name="animals", references=["my cat", "a dog"]),
        Route(name="meals", references=["pizza", "some pasta"])], **COMMON)
    expect(router("a pet").name, "animals")
    expect(router("the weather").name, None)
    expect([match.name for match in router.route_many(
        "food, pizza and pasta for cat and dog", max_k=2)],
        ["meals", "animals"])
    router.remove_route("animals")
    expect(router("a pet").name, None)
    router.delete()


def use_history() -> None:
    history = SemanticMessageHistory("history", **COMMON)
    for text in TEXTS:
        history.add_message({"role": "user", "content": text})
    expect(history.get_recent(top_k=2, as_text=True), list(TEXTS[1:]))
    expect(history.get_relevant("sun on a ship", as_text=True), [TEXTS[2]])
    history.delete()


def use_index(storage: str) -> None:
    index = SearchIndex.from_dict({
        "index": {"name": storage, "prefix": storage, "storage_type": storage},
        "fields": [{"name": "text", "type": "text"},
                   {"name": "n", "type": "numeric"},
                   {"name": "v", "type": "vector", "attrs": {
                       "dims": 4, "algorithm": "hnsw"}}]}, redis_url=URL)
    index.create(overwrite=True)
    index.load([{"text": text, "n": n, "v": embed(text) if storage == "json"
                 else struct.pack("<4f", *embed(text))}
                for n, text in enumerate(TEXTS)])
    expect(SearchIndex.from_existing(storage, redis_url=URL).schema.field_names,
           ["text", "n", "v"])
    pet, words = embed("pet"), {"return_fields": ["n"], "stopwords": None}
    for query, expected in (
            (VectorQuery(pet, "v", ["n"], Num("n") != 0), "12"),
            (VectorRangeQuery(pet, "v", ["n"], distance_threshold=0.5), "01"),
            (FilterQuery(Text("text") % "piz*", ["n"]), "1"),
            (TextQuery("pizza cat", "text", **words), "10"),
            (AggregateHybridQuery("train", "text", pet, "v", alpha=0.99,
                                  **words), "012"),
            (AggregateHybridQuery("train", "text", pet, "v", alpha=0.1,
                                  **words), "201")):
        expect([hit["n"] for hit in index.query(query)], list(expected), query)
    expect(index.query(CountQuery(Num("n") >= 1)), 2)
    expect(index.clear(), 3)
    index.delete()


use_cache()
use_router()
use_history()
use_index("hash")
use_index("json")
