"""Random pipelines in which reads and writes of a few keys alternate, compared
with redis-server. Each type has a small and a large value."""

import random
import unittest
from collections.abc import Sequence
from typing import Any

from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.connections import connect
from support.redis.redis_server import RedisServer

ELEMENTS = 2000

# K is the number of a key, M a member, N a number and I a new stream ID. A
# semicolon joins the commands of a transaction.
WRITES = """
    SET t{K} {N} | APPEND t{K} {M} | SETRANGE t{K} {N} {M} | INCR n{K} |
    DEL n{K} | EXPIREAT n{K} 400000{N:04} | PERSIST n{K} |
    MSET n0 {N} n1 {N} | HSET h{K} {M} {N} | HINCRBY h{K} {M} 1 |
    HDEL h{K} {M} | SADD s{K} {M} | SREM s{K} {M} | ZADD z{K} {N} {M} |
    ZINCRBY z{K} {N} {M} | ZREM z{K} {M} | LPUSH l{K} {M} | RPOP l{K} |
    XADD x{K} {I}-1 f {N} | XDEL x{K} {N}-1 |
    MULTI; ZADD z{K} {N} {M}; INCR n{K}; EXEC |
    RENAME z1 moved; ZREVRANGE moved 0 2; EXISTS z1; RENAME moved z1 |
    SELECT 1; INCR n0; GET n0; SELECT 0"""
# Without APPLY_V5 these take the rest of their pipeline to a script worker.
QUERY_TRANSACTIONS = """
    MULTI; ZINCRBY z{K} {N} {M}; ZREVRANK z{K} {M}; ZCARD z{K}; EXEC |
    MULTI; ZREMRANGEBYSCORE z{K} {N} {N}; ZCOUNT z{K} ({N} +inf; EXEC |
    MULTI; INCR n{K}; EXPIRETIME n{K}; TTL z{K}; ZSCORE n{K} {M}; EXEC |
    MULTI; ZCOUNT z{K} a b; ZREM z{K} {M}; ZSCORE z{K} {M}; EXEC"""
READS = """
    GETRANGE t{K} -20 -1 | STRLEN t{K} | BITCOUNT t{K} | GET n{K} |
    MGET n0 n1 | EXISTS n0 n1 | TYPE n{K} | EXPIRETIME n{K} | HGET h{K} {M} |
    HLEN h{K} | HMGET h{K} m0 {M} | SISMEMBER s{K} {M} | SCARD s{K} |
    SINTERCARD 2 s0 s1 | ZSCORE z{K} {M} | ZREVRANK z{K} {M} |
    ZREVRANGE z{K} 0 9 WITHSCORES | ZCOUNT z{K} 0 {N} | LRANGE l{K} 0 4 |
    ZRANK z{K} m{N} | ZRANK n{K} {M} | ZCARD z{K} | ZRANGE z{K} -3 -1 |
    ZRANGE z{K} {N} 200 | ZRANGE z{K} -150 {N} | ZRANGE z0 0 -1 WITHSCORES |
    ZRANGE z{K} {N} 0 BYSCORE REV LIMIT 2 5 | ZRANGEBYSCORE z{K} 1900 {N} |
    LINDEX l{K} -1 | XLEN x{K} | XREVRANGE x{K} + - COUNT 2 |
    XREAD COUNT 2 STREAMS x{K} {N} | PING | ECHO {M} | PUBLISH channel {N} |
    MULTI; GET n{K}; ZREVRANK z{K} {M}; EXEC"""


def send_all(client: RespClient, commands: Sequence) -> None:
    client.socket.sendall(b"".join(map(encode, commands)))


def with_error_texts(reply: Any) -> Any:
    if isinstance(reply, list):
        return list(map(with_error_texts, reply))
    return str(reply) if isinstance(reply, RespError) else reply


def receive_all(client: RespClient, count: int) -> list:
    """Returns an error as its text."""
    return with_error_texts([client.receive() for _ in range(count)])


def pipelined(client: RespClient, commands: Sequence) -> list:
    send_all(client, commands)
    return receive_all(client, len(commands))


class MixedPipelines:
    def __init__(self, test: unittest.TestCase, client: RespClient,
                 seed: int) -> None:
        self.test = test
        self.client = client
        self.redis = connect(test, RedisServer(test).address)
        self.chance = random.Random(seed)
        self.last_id = ELEMENTS
        self.commands: list = []
        members = ["m%d" % i for i in range(ELEMENTS)]
        pairs = list(enumerate(members))
        self.compare([
            ("SETRANGE", "t1", 40000, "end"), ("SADD", "s1", *members),
            ("HSET", "h1", *(word for pair in pairs for word in pair[::-1])),
            ("ZADD", "z1", *(word for pair in pairs for word in pair)),
            ("RPUSH", "l1", *members),
            *(("XADD", "x1", "%d-1" % i, "f", member) for i, member in pairs)])

    def draw(self, count: int, has_apply_v5: bool = True) -> list:
        chance = self.chance
        writes = WRITES + "|" + QUERY_TRANSACTIONS if has_apply_v5 else WRITES
        commands = []
        while len(commands) < count:
            self.last_id += 1
            template = chance.choice(chance.choice((READS, writes)).split("|"))
            text = template.format(
                K=chance.randrange(2), M="m%d" % chance.randrange(6),
                N=chance.randrange(ELEMENTS), I=self.last_id)
            commands += [part.split() for part in text.split(";")]
        return commands

    def send(self, commands: list) -> None:
        self.commands = commands
        send_all(self.client, commands)

    def check_replies(self) -> None:
        expected = pipelined(self.redis, self.commands)
        replies = receive_all(self.client, len(expected))
        for i, pair in enumerate(zip(replies, expected, strict=True)):
            self.test.assertEqual(*pair, self.commands[max(0, i - 20):i + 1])

    def compare(self, commands: list) -> None:
        self.send(commands)
        self.check_replies()
