"""The part of the profile's training that uses JSON documents and search.

It is much smaller than the rows of bench_peers.py. gcc judges a count by the
program's largest, and GET and SET must stay the hottest code.
"""

import json
import random
import struct
from collections.abc import Iterable, Iterator

from support.clients.resp_client import RespClient

DOCUMENTS = 20000
QUERY_ROUNDS = 300
DIMENSIONS = 64
VECTOR = ("6", "TYPE", "FLOAT32", "DIM", DIMENSIONS, "DISTANCE_METRIC",
          "COSINE")
INDEXES = (
    ("FT.CREATE", "items", "ON", "JSON", "PREFIX", 1, "item:", "SCHEMA",
     "$.text", "AS", "text", "TEXT", "$.tags[*]", "AS", "tags", "TAG",
     "$.price", "AS", "price", "NUMERIC", "SORTABLE"),
    ("FT.CREATE", "points", "PREFIX", 1, "point:", "SCHEMA", "tags", "TAG",
     "v", "AS", "exact", "VECTOR", "FLAT", *VECTOR,
     "v", "AS", "near", "VECTOR", "HNSW", *VECTOR))


class Workload:
    def __init__(self) -> None:
        self.chance = random.Random(1)
        self.words = ["".join(self.chance.choices(
            "abcdefghilmnoprstu", k=self.chance.randint(4, 9)))
            for _ in range(10000)]

    def word(self) -> str:
        """A few words are common, and most are rare."""
        return self.words[int(len(self.words) ** self.chance.random()) - 1]

    def tag(self) -> str:
        return "t%d" % self.chance.randrange(20)

    def vector(self) -> bytes:
        return struct.pack("%df" % DIMENSIONS, *(
            self.chance.gauss(0, 1) for _ in range(DIMENSIONS)))

    def writes(self) -> Iterator[tuple]:
        for number in range(DOCUMENTS):
            key = "item:%d" % number
            yield "JSON.SET", key, "$", json.dumps({
                "text": " ".join(self.word() for _ in range(30)),
                "tags": [self.tag()], "price": self.chance.randrange(1000),
                "stock": {"count": 3, "is_listed": True}})
            yield "JSON.NUMINCRBY", key, "$.stock.count", 1
            yield "JSON.ARRAPPEND", key, "$.tags", json.dumps(self.tag())
            yield ("HSET", "point:%d" % number, "tags", self.tag(), "v",
                   self.vector())

    def reads(self) -> Iterator[tuple]:
        for number in range(DOCUMENTS):
            yield "JSON.GET", "item:%d" % number, "$"
            yield "JSON.GET", "item:%d" % number, "$.stock.count"

    def queries(self) -> Iterator[tuple]:
        for _ in range(QUERY_ROUNDS):
            word, other, tag = self.word(), self.word(), self.tag()
            for text in (word, f"{word} {other}", f'"{word} {other}"',
                         word[:4] + "*", f"%{word}%"):
                yield "FT.SEARCH", "items", text
            yield ("FT.SEARCH", "items", "@tags:{%s} @price:[100 500]" % tag,
                   "SORTBY", "price")
            yield ("FT.AGGREGATE", "items", "@price:[0 20]", "GROUPBY", 1,
                   "@price", "REDUCE", "COUNT", 0)
            for text in ("*=>[KNN 10 @exact $v]", "*=>[KNN 10 @near $v]",
                         "@tags:{%s}=>[KNN 10 @near $v]" % tag):
                yield ("FT.SEARCH", "points", text, "NOCONTENT", "PARAMS", 2,
                       "v", self.vector(), "DIALECT", 2)


def send(client: RespClient, commands: Iterable[tuple]) -> None:
    """Raises the first error reply."""
    list(client.pipeline(commands))


def train_documents(port: int) -> None:
    workload = Workload()
    client = RespClient(("127.0.0.1", port))
    send(client, INDEXES)
    send(client, workload.writes())
    send(client, workload.reads())
    # Instrumented programs are slow, and a query waits for its index.
    for index in "items", "points":
        send(client, [("FT.SEARCH", index, "*", "TIMEOUT", 0)])
    send(client, workload.queries())
    client.close()
