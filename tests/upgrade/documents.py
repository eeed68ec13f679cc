"""A workload with the features that came with release 0.6.0: JSON documents,
a search index, and a hash that becomes sparse in a store with APPLY_V3."""

import json
import random
import unittest

from later_features import connect
from support.nodes.node import Node
from support.search.case import call_when_loaded
from support.values.caches import run_all
from support.values.sparse_hashes import long_fields, put_fields, read_hash

DATABASE = 9
DOCUMENTS = 60


class Documents:
    def __init__(self, test: unittest.TestCase, seed: int) -> None:
        self.test = test
        self.random = random.Random(seed)
        self.round = 0
        self.documents: dict[bytes, dict] = {}
        self.fields = long_fields(3000)

    def change_document(self, number: int) -> tuple:
        key = b"doc:%d" % number
        if key not in self.documents:
            self.documents[key] = {"round": self.round,
                                   "text": "x" * 500 * number}
            return "JSON.SET", key, "$", json.dumps(self.documents[key])
        if self.random.random() < 0.3:
            del self.documents[key]
            return "JSON.DEL", key
        self.documents[key]["round"] = self.round
        return "JSON.SET", key, "$.round", self.round

    def change_field(self, name: bytes) -> tuple:
        self.fields[name] = self.random.randbytes(110)
        return "HSET", "hash", name, self.fields[name]

    def change(self, node: Node) -> None:
        self.round += 1
        sample = self.random.sample
        with connect(node, DATABASE) as client:
            if self.round == 1:
                client.call("FT.CREATE", "rounds", "ON", "JSON", "SCHEMA",
                            "$.round", "AS", "round", "NUMERIC")
                put_fields(client, "hash", self.fields)
            run_all(client, [
                *map(self.change_document,
                     sample(range(DOCUMENTS), DOCUMENTS // 2)),
                *map(self.change_field, sample(list(self.fields), 20))])

    def check(self, *nodes: Node) -> None:
        newest = [key for key, document in self.documents.items()
                  if document["round"] == self.round]
        for node in nodes:
            with connect(node, DATABASE) as client:
                self.test.assertTrue(self.documents == {
                    key: json.loads(client.call("JSON.GET", key))
                    for key in client.call("KEYS", "doc:*")})
                self.test.assertCountEqual(call_when_loaded(
                    client, "FT.SEARCH", "rounds",
                    "@round:[%d +inf]" % self.round, "NOCONTENT", "LIMIT", 0,
                    DOCUMENTS, "TIMEOUT", 0)[1:], newest)
                self.test.assertTrue(read_hash(client, "hash") == self.fields)
