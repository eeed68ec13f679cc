"""Writes through redis-py in Sentinel mode: see test_sentinel_clients."""

import itertools
import json
import os
import time

from redis import RedisError, Sentinel

setup = json.loads(os.environ["SENTINEL_SETUP"])
options = {"password": setup["password"]}
if setup["ca"]:
    options.update(ssl=True, ssl_ca_certs=setup["ca"], ssl_check_hostname=True)
sentinel = Sentinel([(node["host"], node["port"]) for node in setup["nodes"]],
                    sentinel_kwargs=options, **options)
master = sentinel.master_for("mymaster")
for number in itertools.count():
    started = time.time()
    try:
        master.rpush(setup["key"], number)
        print("acknowledged", number, started, time.time(), flush=True)
    except RedisError as error:
        print("failed", repr(error), flush=True)
    time.sleep(0.02)
