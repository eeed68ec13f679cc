"""Runs jobs with the cluster client of redis-py: see
tests/support/clients/library_client.py."""

import json
import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from redis.cluster import RedisCluster

host, port = os.environ["SEED"].split(":")
# A pipeline looks up the node of each command in turn. If another thread
# changed the client's map meanwhile, the pipeline would be split, out of order.
thread = threading.local()


def connect() -> None:
    thread.cluster = RedisCluster(host, int(port), decode_responses=True)


def run(mode: str, commands: list[list]) -> list | str:
    cluster = thread.cluster
    try:
        if mode == "plain":
            return [cluster.execute_command(*command) for command in commands]
        with cluster.pipeline(transaction=mode == "multi") as pipeline:
            for command in commands:
                pipeline.execute_command(*command)
            return pipeline.execute()
    except Exception as error:
        return repr(error)


with ThreadPoolExecutor(6, initializer=connect) as pool:
    for line in sys.stdin:
        print(json.dumps(list(pool.map(run, *zip(*json.loads(line))))),
              flush=True)
