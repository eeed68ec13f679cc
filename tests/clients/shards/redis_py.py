"""redis-py's cluster client: see ../test_shard_clients."""

import itertools
import json
import os
import ssl
import sys
import threading
import time

import redis
from redis.cluster import ClusterNode, RedisCluster

TAGS = ("{a}", "{b}", "{c}")  # one for each of three shards


def connect() -> RedisCluster:
    seeds = [seed.split(":") for seed in os.environ["SEEDS"].split(",")]
    return RedisCluster(
        startup_nodes=[ClusterNode(host, int(port)) for host, port in seeds],
        password=os.environ["PASSWORD"], decode_responses=True, ssl=True,
        ssl_ca_certs=os.environ["AUTHORITY"],
        # The CA of the tests has no key usage extension.
        ssl_exclude_verify_flags=[ssl.VERIFY_X509_STRICT])


def receive(subscriber: redis.cluster.ClusterPubSub) -> list:
    while (message := subscriber.get_sharded_message(timeout=0.01)) is None:
        pass
    return [message["type"], message["channel"], message["data"]]


def work_on(cluster: RedisCluster, tag: str) -> list:
    digest = cluster.script_load("return redis.call('INCRBY', KEYS[1], 5)")
    multi = cluster.pipeline(transaction=True)
    multi.incr(tag + "n")
    multi.get(tag + "n")
    threading.Timer(0.05, cluster.rpush, (tag + "list", "x")).start()
    return [multi.execute(), cluster.evalsha(digest, 1, tag + "n"),
            cluster.blpop([tag + "none", tag + "list"], 0),
            cluster.xgroup_create(tag + "s", "g", "$", mkstream=True),
            cluster.xadd(tag + "s", {"f": "v"}, "1-1"),
            cluster.xreadgroup("g", "c", {tag + "s": ">"}, block=0),
            cluster.xpending(tag + "s", "g"),
            cluster.xack(tag + "s", "g", "1-1")]


def work(cluster: RedisCluster) -> list:
    pipeline = cluster.pipeline()
    for i in range(100):
        pipeline.set("key%d" % i, i)
        pipeline.incr("key%d" % i)
    results = [pipeline.execute(), sorted(cluster.scan_iter("key*")),
               cluster.mget_nonatomic("key%d" % i for i in range(100)),
               cluster.dbsize(target_nodes=RedisCluster.PRIMARIES)]
    for tag in TAGS:
        subscriber = cluster.pubsub()
        subscriber.ssubscribe(tag)
        results += [work_on(cluster, tag), receive(subscriber),
                    cluster.spublish(tag, "hello"), receive(subscriber)]
    return results


def write(cluster: RedisCluster, prefix: str) -> None:
    for i in itertools.count():
        try:
            cluster.set("%s%d" % (prefix, i), i)
            print(i, flush=True)
        except (redis.RedisError, redis.exceptions.RedisClusterException):
            pass
        time.sleep(0.01)


if len(sys.argv) > 1:
    write(connect(), sys.argv[1])
else:
    print(json.dumps(work(connect())))
