#!/usr/bin/python3
"""Measures `kvctl import` into an empty node, from redis-server's RDB file and
from the running server.

    KVSTORE_BUILD=build/release bench_import.py [--scale FACTOR]
"""

import argparse
import contextlib
import os
import sys
import time
from types import SimpleNamespace

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from peers.rows import call
from support.nodes.kvctl import kvctl_text
from support.nodes.node import Node
from support.redis.redis_server import RedisServer

HASHES = """for i = 1, ARGV[1] do
    redis.call('HSET', 'hash:' .. i, 'a', i, 'b', i, 'c', i, 'd', i, 'e', i)
end"""
# The kind of keys, their number, and the command that stores so many.
ROWS = [("strings", 10000000, ["DEBUG", "POPULATE"]),
        ("hashes of 5 fields", 1000000, ["EVAL", HASHES, 0])]


def import_seconds(keys: int, *source: str) -> float:
    with contextlib.ExitStack() as stack:
        node = Node(SimpleNamespace(addCleanup=stack.callback)).start()
        start = time.monotonic()
        kvctl_text(node, "import", *source, timeout=600)
        seconds = time.monotonic() - start
        count = call(node.address("tcp")[1], "DBSIZE")
        if count != keys:
            sys.exit("%d of %d keys were imported" % (count, keys))
        return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--scale", type=float, default=1)
    scale = parser.parse_args().scale
    print("| data | `dump.rdb` | `redis://localhost --switch --yes` |")
    print("|---|---|---|")
    for kind, keys, fill in ROWS:
        keys = int(keys * scale)
        with contextlib.ExitStack() as stack:
            redis = RedisServer(SimpleNamespace(addCleanup=stack.callback),
                                "--enable-debug-command", "local")
            call(redis.address[1], *fill, keys)
            call(redis.address[1], "SAVE")
            print("| %d %s | %.1f s | %.1f s |" % (
                keys, kind,
                import_seconds(keys, os.path.join(redis.folder, "dump.rdb")),
                import_seconds(keys, "redis://%s:%d" % redis.address,
                               "--switch", "--yes")), flush=True)


if __name__ == "__main__":
    main()
