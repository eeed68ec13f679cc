"""The FT.* commands of redis-py: redis_py.py PORT PROTOCOL"""

import struct
import sys
import unittest
from typing import Any

import redis
from redis.commands.search import reducers
from redis.commands.search.aggregation import AggregateRequest, Asc
from redis.commands.search.field import (GeoField, NumericField, TagField,
                                         TextField, VectorField)
from redis.commands.search.query import NumericFilter, Query

if redis.VERSION[0] < 6:
    from redis.commands.search.indexDefinition import IndexDefinition, IndexType
else:
    from redis.commands.search.index_definition import (IndexDefinition,
                                                        IndexType)

# In RESP3, redis-py returns these commands' replies as they are.
IS_RESP3 = sys.argv[2] == "3"
expect = unittest.TestCase().assertEqual
client = redis.Redis("127.0.0.1", int(sys.argv[1]), decode_responses=True,
                     **({"protocol": 3} if IS_RESP3 else {}))
items = client.ft("items")


def column(index: Any, query: Query, name: str, **parameters: Any) -> list:
    reply = index.search(query.return_field(name), parameters or None)
    if IS_RESP3:
        return [hit["extra_attributes"][name] for hit in reply["results"]]
    return [getattr(hit, name) for hit in reply.docs]


def rows(reply: Any) -> list[dict]:
    if IS_RESP3:
        return [row["extra_attributes"] for row in reply["results"]]
    return [dict(zip(row[::2], row[1::2])) for row in reply.rows]


def fill() -> None:
    items.create_index(
        [TextField("title", weight=2), TagField("kind"), GeoField("place"),
         NumericField("n", sortable=True), VectorField("v", "FLAT", {
             "TYPE": "FLOAT32", "DIM": 2, "DISTANCE_METRIC": "L2"})],
        definition=IndexDefinition(prefix=["item:"]))
    for n, title in enumerate(("red chair", "red table", "green chair")):
        client.hset("item:%d" % n, mapping={
            "title": title, "kind": title.split()[1], "n": n,
            "place": "%d,50" % n, "v": struct.pack("<2f", n, 1)})


def search() -> None:
    for query, expected in (
            (Query("chairs").sort_by("n", asc=False), "20"),
            (Query("chairs").verbatim(), ""),
            (Query("green | chair").with_scores().scorer("BM25"), "20"),
            (Query("red").add_filter(NumericFilter("n", 1, "+inf")), "1"),
            (Query("red").limit_ids("item:0").limit_fields("title"), "0"),
            (Query("@place:[2 50 100 km]").sort_by("n").paging(1, 5), "2")):
        expect(column(items, query, "n"), list(expected))
    expect(column(items, Query("*=>[KNN 2 @v $v AS d]").dialect(2), "d",
                  v=struct.pack("<2f", 4, 1)), ["4", "9"])
    expect(sorted(items.tagvals("kind")), ["chair", "table"])


def aggregate() -> None:
    request = AggregateRequest("*").group_by(
        "@kind", reducers.count().alias("count")).apply(
        twice="@count * 2").sort_by(Asc("@kind"))
    expected = [{"kind": "chair", "count": "2", "twice": "4"},
                {"kind": "table", "count": "1", "twice": "2"}]
    expect(rows(items.aggregate(request)), expected)
    first = items.aggregate(request.cursor(count=1))
    if IS_RESP3:
        expect(rows(first[0]), expected[:1])
    else:
        expect(rows(first) + rows(items.aggregate(first.cursor)), expected)


def define() -> None:
    users = client.ft("users")
    client.json().set("user:1", "$", {"name": "Zoë", "age": 30})
    users.create_index(
        [TextField("$.name", as_name="name")],
        definition=IndexDefinition(["user:"], index_type=IndexType.JSON))
    users.alter_schema_add([NumericField("$.age", as_name="age")])
    users.aliasadd("people")
    expect(column(client.ft("people"), Query("@age:[30 30]"), "name"), ["Zoë"])
    expect(int(users.info()["num_docs"]), 1)
    users.aliasdel("people")


def drop() -> None:
    client.ft("users").dropindex()
    items.dropindex(delete_documents=True)
    expect(client.keys(), ["user:1"])


fill()
search()
aggregate()
define()
# Release 4.3 sends FT.DROP of RediSearch 1, which a node refuses.
if redis.VERSION[0] > 4:
    drop()
