"""A client that sends every write command, and a reader of the resulting state,
for tests of imports and exports."""

import itertools
import threading

from support.clients.resp_client import RespClient, RespError, encode
from support.nodes.node import PATIENCE

# "@" stands for a prefix with a hash tag. A server may refuse the commands and
# options that it lacks.
COMMANDS = """
SET @a 1; SET @a 2 XX GET; SET @b 1 EX 9000; SET @b 2 KEEPTTL; SETNX @c 1
SETEX @d 9000 v; PSETEX @e 9000000 v; GETSET @e w; GETEX @c EX 9000
GETEX @d PERSIST; MSET @f 1 @g 2 @h 3; MSETNX @i 1 @j 2; GETDEL @j; APPEND @i x
MSETEX 2 @k 1 @l 2 NX EX 9000; SET @k 2 IFEQ 1; SET @k 3 IFNE 1; DELIFEQ @l 2
DELEX @l IFEQ 2; SETRANGE @i 5 y; INCR @a; DECR @a; INCRBY @a 5; DECRBY @a 2
INCRBYFLOAT @b 0.1; INCREX @a BYINT 2 EX 9000; SETBIT @bits 77 1
BITFIELD @bits INCRBY u8 0 7; BITOP XOR @xor @bits @i; BITOP ONE @one @bits @i
PFADD @p a b c; PFADD @q c d; PFCOUNT @p; PFMERGE @r @p @q
EXPIRE @f 9000; PEXPIRE @g 9000000; EXPIREAT @h 4000000000; PERSIST @f
PEXPIREAT @i 4000000000001; EXPIRE @h 9000 LT; COPY @i @copy; RENAME @g @renamed
RENAMENX @copy @copy2; SET @x 1; SET @y 1; SET @z 1; DEL @x; UNLINK @y
PEXPIREAT @z 1; SET @moved 1; MOVE @moved 1; COPY @a @a DB 2
HSET @hash a 1 b 2 c 3 d 4 e 5 f 6 g 7; HMSET @hash h 8; HSETNX @hash i 9
HDEL @hash h; HEXPIRE @hash 9000 FIELDS 2 a b; HPEXPIRE @hash 9000000 FIELDS 1 c
HEXPIREAT @hash 4000000000 GT FIELDS 1 c; HPEXPIREAT @hash 1 FIELDS 1 d
HPERSIST @hash FIELDS 1 b; HINCRBY @hash a 1; HINCRBYFLOAT @hash c 0.5
HGETEX @hash EX 9000 FIELDS 1 e; HGETDEL @hash FIELDS 1 f
HSETEX @hash FNX EX 9000 FIELDS 1 new 1; HSETEX @hash KEEPTTL FIELDS 1 new 2
RPUSH @list 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16; LPUSH @list 0; LPOP @list
LPUSHX @list 20; RPUSHX @list 21; RPOP @list 2; LSET @list 1 30; LREM @list 0 3
LINSERT @list AFTER 30 31; LTRIM @list 1 -1; RPOPLPUSH @list @list2
LMOVE @list @list2 LEFT RIGHT; LMPOP 1 @list LEFT; BLPOP @list 1; BRPOP @list 1
BRPOPLPUSH @list @list2 1; BLMOVE @list @list2 LEFT LEFT 1
BLMPOP 1 1 @list RIGHT COUNT 2; SORT @list2 DESC STORE @sorted
SADD @set a b c d e f g; SADD @set2 1 2 a b; SREM @set g; SPOP @set; SPOP @set 2
SMOVE @set2 @set 1; SUNIONSTORE @su @set @set2; SINTERSTORE @si @su @set2
SDIFFSTORE @sd @su @set2
ZADD @zset 0.1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h 9 i 10 j 11 k 12 l 13 m inf n
ZADD @zset GT CH 2.5 b; ZINCRBY @zset 0.2 c; ZREM @zset d; ZPOPMAX @zset
ZUNIONSTORE @zu 2 @zset @set2 WEIGHTS 3 1; ZINTERSTORE @zi 2 @zset @zu
ZDIFFSTORE @zd 2 @zu @zset; ZRANGESTORE @zr @zset 0 3; ZPOPMIN @zset
BZPOPMIN @zset 1; BZPOPMAX @zset 1; ZMPOP 1 @zset MIN; BZMPOP 1 1 @zset MAX
ZREMRANGEBYRANK @zset 0 0; ZREMRANGEBYSCORE @zset 7 8; ZADD @lex 0 a 0 b 0 c
ZREMRANGEBYLEX @lex [a (b; GEOADD @geo 13.36 38.11 a 15.08 37.5 b
GEORADIUS @geo 15 37 300 km STORE @g1; GEORADIUSBYMEMBER @geo a 9 km STORE @g2
GEOSEARCHSTORE @g3 @geo FROMMEMBER a BYRADIUS 300 km
XADD @s 1-1 f v; XADD @s 2-1 f v; XADD @s 3-1 f v; XADD @s 4-1 f v
XADD @s 5-1 f v; XADD @s 6-1 f v; XADD @s 7-1 f v; XADD @s 8-* f v
XADD @s MAXLEN ~ 100 LIMIT 10 * f v; XADD @s KEEPREF IDMP p i * f v
XADD @s IDMPAUTO p MINID 0 * f w; XCFGSET @s IDMP-MAXSIZE 50
XGROUP CREATE @s g 0; XGROUP CREATE @s gone $; XGROUP DESTROY @s gone
XGROUP CREATE @empty g $ MKSTREAM; XGROUP SETID @empty g 5-5; XSETID @empty 9-9
XGROUP CREATECONSUMER @s g idle; XREADGROUP GROUP g a COUNT 7 STREAMS @s >
XREADGROUP GROUP g b NOACK COUNT 1 STREAMS @s >; XGROUP DELCONSUMER @s g b
XACK @s g 1-1; XCLAIM @s g c 0 2-1; XAUTOCLAIM @s g d 0 3-1 COUNT 1
XNACK @s g SILENT IDS 2 2-1 99-9; XNACK @s g FATAL IDS 1 4-1
XNACK @s g FAIL IDS 1 3-1; XNACK @s g FAIL IDS 1 5-1 RETRYCOUNT 7 FORCE
XACKDEL @s g IDS 1 6-1; XDELEX @s DELREF IDS 1 7-1; XDEL @s 1-1
XADD @t 1-1 f v; XADD @t 2-1 f v; XADD @t 3-1 f v; XTRIM @t MAXLEN 2
XTRIM @t MAXLEN 1 KEEPREF
MULTI; INCR @a; PFADD @p e; SUNIONSTORE @su @su @set; EXEC
"""
OTHER_DATABASES = """
SELECT 3; SET @a 1; FLUSHDB; SET @b 1; MULTI; PFADD @p a; SELECT 0; INCR @a
EXEC; SELECT 0
"""
SCRIPT = "redis.call('INCR', KEYS[1]) redis.call('SPOP', KEYS[2])"
LIBRARY = """#!lua name=%s
redis.register_function('%s', function(k) return redis.call('INCR', k[1]) end)
"""
# A string "v", in the format of Redis 2.6.
DUMP = bytes.fromhex("000176060007e5a632ec6db65d")


def parse(text, prefix):
    return [command.replace("@", prefix).split()
            for line in text.strip().splitlines()
            for command in line.split(";")]


def commands_of_round(number, is_cluster):
    prefix = "{%d}:" % number
    commands = parse(COMMANDS, prefix) + [
        ["EVAL", SCRIPT, 2, prefix + "a", prefix + "set"],
        ["RESTORE", prefix + "restored", 9000000, DUMP]]
    if is_cluster:
        return commands
    name = "f%d" % (number % 3)
    return commands + parse(OTHER_DATABASES, prefix) + [
        ["FUNCTION", "DELETE", name],
        ["FUNCTION", "LOAD", LIBRARY % (name, name)],
        ["FCALL", name, 1, prefix + "a"]]


class Workload:
    """Sends rounds of all commands, each with new keys. `connect` returns a
    client of the master that has a key."""

    def __init__(self, connect, is_cluster=False):
        self.connect = connect
        self.is_cluster = is_cluster
        self.numbers = itertools.count()
        self.rounds = 0
        self.accepted = set()  # names of commands
        self.failure = None
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def send_round(self):
        number = next(self.numbers)
        commands = commands_of_round(number, self.is_cluster)
        client = self.connect("{%d}" % number)
        try:
            client.socket.sendall(b"".join(map(encode, commands)))
            for command in commands:
                if not isinstance(client.receive(), RespError):
                    self.accepted.add(command[0].lower())
        finally:
            client.close()
        self.rounds += 1

    def run(self):
        while not self.stopping.wait(0.1):
            try:
                self.send_round()
            except OSError as error:  # as during a failover
                self.failure = error

    def start(self, test):
        self.thread.start()
        test.addCleanup(self.stop)
        return self

    def stop(self):
        self.stopping.set()
        self.thread.join()


def write_commands(client):
    """The names of the commands that a server flags as writes."""
    return {row[0].decode() for row in client.call("COMMAND")
            if b"write" in row[2]}


def as_map(items):
    return dict(zip(items[::2], items[1::2]))


def read_command(kind, key):
    return {b"stream": ("XINFO", "STREAM", key, "FULL", "COUNT", 0),
            b"hash": ("HGETALL", key),
            b"set": ("SMEMBERS", key),
            b"zset": ("ZRANGE", key, 0, -1, "WITHSCORES"),
            b"list": ("LRANGE", key, 0, -1)}.get(kind, ("GET", key))


def parse_stream(reply):
    info = as_map(reply)
    return info[b"entries"], info[b"last-generated-id"], [
        (group[b"name"], group[b"last-delivered-id"],
         [(entry[0], entry[1], entry[3]) for entry in group[b"pending"]])
        for group in map(as_map, info[b"groups"])]


def parse_value(kind, reply):
    if kind == b"stream":
        return parse_stream(reply)
    if kind == b"hash":
        return as_map(reply)
    if kind == b"set":
        return set(reply)
    if kind == b"zset":
        return {member: float(score) for member, score in as_map(reply).items()}
    if kind == b"list":
        return reply
    # A HyperLogLog caches its count in these bytes.
    return reply[:8] + reply[16:] if reply.startswith(b"HYLL") else reply


def read_values(client, keys, commands):
    """Each field of a hash has its value and its deadline."""
    kinds = list(client.pipeline(("TYPE", key) for key in keys))
    replies = list(client.pipeline(map(read_command, kinds, keys)))
    values = dict(zip(keys, map(parse_value, kinds, replies)))
    hashes = [key for key, kind in zip(keys, kinds) if kind == b"hash"]
    deadlines = [[-1] * len(values[key]) for key in hashes]
    if b"hpexpiretime" in commands:
        deadlines = list(client.pipeline(
            ("HPEXPIRETIME", key, "FIELDS", len(values[key]), *values[key])
            for key in hashes))
    for key, times in zip(hashes, deadlines):
        values[key] = dict(zip(values[key], zip(values[key].values(), times)))
    return values


def read_state(address, user=None, databases=range(4), exact_ttl=True):
    """Values, deadlines, groups and libraries. Without `exact_ttl`, which needs
    Redis 7.0, a key has only its time to live in years."""
    client = RespClient(address, PATIENCE, user=user)
    commands = {row[0] for row in client.call("COMMAND")}
    state = {}
    if b"function" in commands:
        for library in map(as_map, client.call("FUNCTION", "LIST", "WITHCODE")):
            name = library[b"library_name"]
            state["library", name] = library[b"library_code"]
    for database in databases:
        client.call("SELECT", database)
        keys = sorted(set(client.scan("COUNT", 1000)) - {b"kvctl:export"})
        values = read_values(client, keys, commands)
        times = list(client.pipeline(
            ("PEXPIRETIME" if exact_ttl else "TTL", key) for key in keys))
        for key, expiry in zip(keys, times):
            state[database, key] = (
                values[key],
                expiry if exact_ttl else expiry // (365 * 86400))
    client.close()
    return state


def differences(ours, theirs):
    """The first few, for assertEqual(..., [])."""
    return [(key, ours.get(key), theirs.get(key)) for key in {**ours, **theirs}
            if ours.get(key) != theirs.get(key)][:5]
