"""Runs jobs with the cluster client of redis-py: see
tests/support/clients/library_client.py."""

import json
import os
import sys

from redis.cluster import RedisCluster

host, port = os.environ["SEED"].split(":")
cluster = RedisCluster(host, int(port), decode_responses=True)


def run(mode: str, commands: list[list]) -> list | str:
    try:
        if mode == "plain":
            return [cluster.execute_command(*command) for command in commands]
        with cluster.pipeline(transaction=mode == "multi") as pipeline:
            for command in commands:
                pipeline.execute_command(*command)
            return pipeline.execute()
    except Exception as error:
        return repr(error)


# A pipeline looks up the node of each command in turn. If another thread
# changed the client's map meanwhile, the pipeline would be split, out of order.
for line in sys.stdin:
    print(json.dumps([run(*job) for job in json.loads(line)]), flush=True)
