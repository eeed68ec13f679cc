"""Everyday uses of redis-py: redis_py.py PORT [scripts]"""

import sys

import redis


def basics(client):
    assert client.set("foo", "bar")
    assert client.get("foo") == b"bar"
    assert client.set("foo", "x", nx=True) is None
    assert client.set("foo", "x", ex=10, get=True) == b"bar"
    assert 0 < client.ttl("foo") <= 10
    assert client.mset({"a": 1, "b": "ü"})
    assert client.mget("a", "none", "b") == [b"1", None, "ü".encode()]
    assert "a" in client and client["a"] == b"1"
    assert client.incrbyfloat("a", 0.5) == 1.5
    assert client.append("b", "!") == 3
    assert client.bitfield("bits").set("u8", "#1", 7).get("u8", "#1") \
        .execute() == [0, 7]


def pipelines(client):
    with client.pipeline() as pipe:
        pipe.set("n", 1).incr("n").incr("foo").get("n")
        replies = pipe.execute(raise_on_error=False)
    assert replies[:2] == [True, 2] and replies[3] == b"2"
    assert isinstance(replies[2], redis.ResponseError)
    assert client.pipeline(transaction=False).get("n").execute() == [b"2"]

    def add(pipe):
        number = int(pipe.get("n"))
        if number < 5:  # a concurrent write wins
            client.incr("n")
        pipe.multi()
        pipe.set("n", 10 * number)

    assert client.transaction(add, "n") == [True]
    assert client.get("n") == b"50"


def scans(client):
    keys = {b"user:%d" % number for number in range(500)}
    client.mset(dict.fromkeys(keys, "x"))
    assert set(client.scan_iter("user:*")) == keys
    assert set(client.scan_iter(match="user:1*", count=50, _type="string")) \
        == {key for key in keys if key.startswith(b"user:1")}
    assert client.delete(*keys) == len(keys)


def subscribers(client):
    heard = []
    with client.pubsub(ignore_subscribe_messages=True) as listener:
        listener.subscribe("music", news=heard.append)
        listener.psubscribe("new*")
        for _ in range(3):
            assert listener.get_message(timeout=10) is None
        assert client.publish("news", "hello") == 2
        assert listener.get_message(timeout=10) is None  # the function has it
        assert heard[0]["data"] == b"hello"
        assert listener.get_message(timeout=10) == {
            "type": "pmessage", "pattern": b"new*", "channel": b"news",
            "data": b"hello"}
        assert client.pubsub_numsub("news") == [(b"news", 1)]
        assert client.pubsub_numpat() == 1


def scripts(client):
    with client.lock("lock", timeout=10, blocking_timeout=0.1) as lock:
        assert lock.locked() and lock.owned()
        assert not client.lock("lock").acquire(blocking=False)
        assert lock.extend(20) and client.ttl("lock") > 10
        assert lock.reacquire()
    assert not client.exists("lock")
    add = client.register_script(
        "return redis.call('INCRBY', KEYS[1], ARGV[1])")
    assert add(keys=["sum"], args=[2]) == 2
    pipe = client.pipeline()
    add(keys=["sum"], args=[3], client=pipe)
    assert pipe.execute() == [5]


def main():
    assert redis.connection.HIREDIS_AVAILABLE
    port, *part = sys.argv[1:]
    for parser in redis.connection.HiredisParser, \
            redis.connection.PythonParser:
        client = redis.Redis(connection_pool=redis.ConnectionPool(
            port=int(port), db=5, parser_class=parser, client_name="worker",
            health_check_interval=1))
        for use in [scripts] if part else [
                basics, pipelines, scans, subscribers]:
            use(client)
        assert client.client_getname() == "worker"
        assert client.info()["redis_version"]
        client.flushdb()
        client.close()


main()
