"""A workload with the features that came with release 0.4.0: consumer groups,
field deadlines, functions, strings in chunks and size limits. A model in Python
is the reference, because Debian's Redis lacks some of them.
"""

import os
import random
import time
from contextlib import closing

from support.clients.resp_client import RespClient
from support.nodes.kvctl import kvctl
from support.nodes.node import PATIENCE
from support.values.caches import OOM, reply, run_all, transact
from support.values.long_strings import INLINE_MAX_BEFORE_APPLY_V5

# AllTypes and the clients of upgrade_case.py use the databases 0, 1 and 3.
DATABASE = 5
CACHE = 6
QUOTA = 7
LIMIT_BYTES = 200000
ENTRIES = 600
FIELDS = 300
DAY_MS = 86400 * 1000
LIBRARY = """#!lua name=counter
redis.register_function('count', function(keys)
    return {%d, redis.call('INCR', keys[1])}
end)"""


def connect(node, database=DATABASE):
    return closing(RespClient(node.address("tcp"), 3 * PATIENCE, database))


def now_ms():
    return int(time.time() * 1000)


class LaterFeatures:
    def __init__(self, test, seed):
        self.test = test
        self.random = random.Random(seed)
        self.round = 0
        self.pending = {}  # by id: the consumer
        self.deadlines = {}  # by field: -1 if it has none
        self.text = bytearray()
        self.expired_ms = 0  # when the last short deadline has passed

    def change_groups(self, client):
        if self.round == 1:
            client.call("XGROUP", "CREATE", "jobs", "g", "$", "MKSTREAM")
        ids = [b"%d-%d" % (self.round, n) for n in range(ENTRIES)]
        run_all(client, [("XADD", "jobs", id, "body",
                          self.random.randbytes(100)) for id in ids])
        consumer = b"consumer%d" % self.round
        (_, entries), = client.call("XREADGROUP", "GROUP", "g", consumer,
                                    "STREAMS", "jobs", ">")
        self.test.assertEqual([id for id, _ in entries], ids)
        self.pending.update(dict.fromkeys(ids, consumer))
        some = self.random.sample(sorted(self.pending), ENTRIES // 2)
        done, claimed = some[::2], some[1::2]
        self.test.assertEqual(transact(
            client, ("XACK", "jobs", "g", *done), ("XDEL", "jobs", *done),
            ("XCLAIM", "jobs", "g", "other", 0, *claimed, "JUSTID")),
            [len(done), len(done), claimed])
        self.pending.update(dict.fromkeys(claimed, b"other"))
        for id in done:
            del self.pending[id]

    def change_fields(self, client):
        def add(key, option, time_ms, names):
            client.call("HSETEX", key, option, time_ms, "FIELDS", len(names),
                        *(word for name in names for word in (name, name * 9)))

        names = [b"field:%d:%d" % (self.round, n) for n in range(FIELDS)]
        deadline = now_ms() + DAY_MS
        add("sessions", "PXAT", deadline, names)
        self.deadlines.update(dict.fromkeys(names, deadline))
        some = self.random.sample(sorted(self.deadlines), FIELDS // 2)
        kept, taken, expiring = some[::3], some[1::3], some[2::3]
        self.test.assertEqual(transact(
            client, ("HPERSIST", "sessions", "FIELDS", len(kept), *kept),
            ("HGETDEL", "sessions", "FIELDS", len(taken), *taken),
            ("HPEXPIRE", "sessions", 50, "FIELDS", len(expiring), *expiring)
        )[1:], [[name * 9 for name in taken], [1] * len(expiring)])
        # A large hash whose fields all expire leaves its buckets behind.
        add("expires:%d" % self.round, "PX", 50, names)
        self.expired_ms = now_ms() + 50
        self.deadlines.update(dict.fromkeys(kept, -1))
        for name in taken + expiring:
            del self.deadlines[name]

    def change_text(self, client):
        for _ in range(40):
            more = self.random.randbytes(INLINE_MAX_BEFORE_APPLY_V5 // 10)
            self.text += more
            start = self.random.randrange(len(self.text) - 4)
            self.text[start:start + 4] = b"edit"
            run_all(client, [("APPEND", "text", more),
                             ("SETRANGE", "text", start, "edit")])

    def change_function(self, client):
        client.call("FUNCTION", "LOAD", "REPLACE", LIBRARY % self.round)
        self.test.assertEqual(client.call("FCALL", "count", 1, "rounds"),
                              [self.round, self.round])

    def fill_limits(self, node):
        def write(client):
            return reply(client, "SET", self.random.randbytes(8), bytes(10000))

        if self.round == 1:
            for words in (CACHE, "allkeys-lru"), (QUOTA, "noeviction"):
                done = kvctl(node, "limit", "set", str(words[0]),
                             str(LIMIT_BYTES), words[1],
                             program=os.path.join(node.programs, "kvctl"))
                self.test.assertEqual(done.returncode, 0, done.stderr)
        with connect(node, QUOTA) as client:
            node.wait_for(lambda: str(write(client)) == OOM)
        with connect(node, CACHE) as client:
            for _ in range(60):
                node.wait_for(lambda: write(client) == b"OK")
            node.wait_for(
                lambda: client.call("DBSIZE") < 2 * LIMIT_BYTES // 10000)

    def change(self, node):
        """Uses each feature through `node`."""
        self.round += 1
        with connect(node) as client:
            self.change_groups(client)
            self.change_fields(client)
            self.change_text(client)
            self.change_function(client)
        self.fill_limits(node)

    def check(self, *nodes):
        time.sleep(max(0, self.expired_ms + 10 - now_ms()) / 1000)
        for node in nodes:
            with connect(node) as client:
                # Release 0.4.0 hides expired fields only after a write.
                client.call("SET", "checked", self.round)
                self.check_node(client)

    def check_node(self, client):
        equal = self.test.assertEqual
        equal(sorted(client.call("KEYS", "*")),
              [b"checked", b"jobs", b"rounds", b"sessions", b"text"])
        equal({id: consumer for id, consumer, _, _ in client.call(
            "XPENDING", "jobs", "g", "-", "+", len(self.pending) + 1)},
            self.pending)
        equal(client.call("XLEN", "jobs"), len(self.pending))
        names = client.call("HKEYS", "sessions")
        equal(dict(zip(names, client.call(
            "HPEXPIRETIME", "sessions", "FIELDS", len(names), *names))),
            self.deadlines)
        self.test.assertTrue(client.call("GET", "text") == self.text)
        self.test.assertIn((LIBRARY % self.round).encode(),
                           client.call("FUNCTION", "LIST", "WITHCODE")[0])
