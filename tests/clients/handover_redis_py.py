"""redis-py in every mode: handover_redis_py.py PORT PEER_PORT

Prints a line for each round, until it is killed. The subscriber and the blocked
client connect to PEER_PORT.
"""

import itertools
import sys
from concurrent.futures import ThreadPoolExecutor

import redis


def connect(port: str) -> redis.Redis:
    return redis.Redis(port=int(port), host="127.0.0.1", decode_responses=True)


def expect(actual: object, wanted: object) -> None:
    assert actual == wanted, (actual, wanted)


def subscribe(client: redis.Redis, channel: str) -> redis.client.PubSub:
    subscriber = client.pubsub()
    subscriber.execute_command("CLIENT", "SETNAME", channel)
    subscriber.parse_response()
    subscriber.subscribe(channel)
    expect(next(subscriber.listen())["type"], "subscribe")
    return subscriber


def main(port: str, peer_port: str) -> None:
    plain, tracking, blocked = connect(port), connect(port), connect(peer_port)
    news = subscribe(connect(peer_port), "py-news")
    invalidations = subscribe(connect(port), "__redis__:invalidate")
    tracking.client_tracking_on(clientid=next(
        client["id"] for client in plain.client_list()
        if client["name"] == "__redis__:invalidate"))
    while plain.pubsub_numsub("py-news")[0][1] == 0:
        pass
    waiter = ThreadPoolExecutor(1)
    for n in itertools.count(1):
        job = waiter.submit(blocked.blpop, "py-jobs")
        tracking.get("py-cached")
        plain.set("py-cached", n)
        plain.publish("py-news", n)
        with plain.pipeline(transaction=False) as pipeline:
            for _ in range(10):
                pipeline.incr("py-piped")
            expect(pipeline.execute()[-1], 10 * n)
        with plain.pipeline() as transaction:
            transaction.watch("py-checked")
            expect(int(transaction.get("py-checked") or 0), n - 1)
            transaction.multi()
            expect(transaction.incr("py-checked").execute(), [n])
        plain.rpush("py-jobs", n)
        expect(job.result(), ("py-jobs", str(n)))
        expect(next(news.listen())["data"], str(n))
        expect(next(invalidations.listen())["data"], ["py-cached"])
        print(n, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
