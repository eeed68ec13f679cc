"""The rules by which commands are generated, for each family of commands.

A rule is a command, or several that are joined by " & ". Its words:

    UPPER, 12, $.a  literal
    lower           drawn by the method of that name in arguments.py
    a|b,c|          one of the alternatives: a, or b and c, or nothing
    [ ... ]         repeated; # is the number of repetitions

A rule that starts with "+" adds data. Those, and the rules that start with "*",
are also repeated many times within one transaction. An episode of large values
first fills one key by the first rule of its family.
"""

from typing import NamedTuple

TEXTS = {
    "database": """
        +SET key value; *FLUSHDB; FLUSHALL; SWAPDB 0 1; +SADD key [ new ]
        KV.DELPREFIX prefix; +MSET [ many_keys value ]
        FUNCTION LOAD REPLACE library & FCALL store 1 key value
        FUNCTION DELETE edges; FUNCTION FLUSH
        FUNCTION RESTORE libraries REPLACE
        """,
    "string": """
        +SET key value |GET|KEEPTTL|EX,seconds|NX|XX; +APPEND key value
        +SETRANGE key offset value; SETNX key value; SETEX key seconds value
        PSETEX key milliseconds value; GETSET key value; GETDEL key
        GETEX key PERSIST|PXAT,deadline; +MSET [ many_keys value ]
        MSETNX [ many_keys value ]; MSETEX # [ many_keys value ] EX seconds
        SET key value IFEQ|IFNE old; SET key new & DELEX key IFEQ|IFNE old
        SET key new & DELIFEQ key old; DEL|UNLINK|MGET|EXISTS [ many_keys ]
        SET key session EX seconds & GETEX key EX seconds & EXPIRE key seconds
        SET key count & INCR key & DECR key & INCRBYFLOAT key 0.5
        INCRBY key count; DECRBY key count; GETRANGE key offset -1; GET key
        """,
    "bitmap": """
        +SETBIT key bit 0|1; +SET key value; BITOP NOT key key
        +BITFIELD key [ SET|INCRBY u8|i53 bit 77 ]; BITCOUNT key
        BITOP AND|OR|XOR key key key |key,key,key; BITOP DIFF|ONE key key key
        BITOP OR key [ many_keys ]; GETBIT key bit; BITPOS key 1
        """,
    "hyperloglog": """
        +PFADD key [ new ]; PFMERGE key key key; PFMERGE key [ many_keys ]
        PFCOUNT key key
        """,
    "hash": """
        +HSET key [ field value ]; +HMSET key [ field|old value ]
        +HSETNX key field value; *HDEL key [ old ]; *HINCRBY key new|old count
        HINCRBYFLOAT key new 0.5; HMGET key [ old ]; HGETALL key
        """,
    "field_expiry": """
        +HSET key [ field|old value ]; *HDEL key [ old ]; HINCRBY key new 1
        +HSETEX key KEEPTTL|PXAT,field_deadline FIELDS # [ field value ]
        HEXPIRE key seconds |NX|XX FIELDS # [ old ]
        HPEXPIRE key milliseconds FIELDS # [ old ]
        HEXPIREAT key 4100000000|1 FIELDS # [ old ]
        *HPEXPIREAT key field_deadline |GT|LT FIELDS # [ old ]
        HPERSIST key FIELDS # [ old ]; HGETDEL key FIELDS # [ old ]
        HGETEX key PERSIST|PXAT,field_deadline FIELDS # [ old ]; HLEN key
        """,
    "set": """
        +SADD key [ new ]; *SADD key [ old ]; *SREM key [ old ]; SPOP key |count
        *SMOVE key key old; SUNIONSTORE key key key; SINTERSTORE key key key
        SDIFFSTORE key key key; SUNIONSTORE key key [ many_keys ]
        SMISMEMBER key [ old ]; SUNION|SINTER|SDIFF key key; SMEMBERS key
        """,
    "list": """
        +LPUSH key [ new ]; +RPUSH key [ new ]; LPUSHX key [ new|old ]
        RPUSHX key [ new ]; LINSERT key BEFORE|AFTER old new
        *LSET key index new; LREM key 0|1|-1 old; LTRIM key 0|1|index index
        *LPOP key |count; RPOP key |count; RPOPLPUSH key key
        LMOVE key key LEFT|RIGHT LEFT|RIGHT; LMPOP 2 key key LEFT COUNT count
        BLPOP key key 0.001; BRPOP key 0.001; BRPOPLPUSH key key 0.001
        BLMOVE key key LEFT RIGHT 0.001; BLMPOP 0.001 1 key RIGHT COUNT count
        SORT key BY NOSORT |LIMIT,1,count STORE key; LRANGE key 0 index
        LPOS key old
        """,
    "sorted_set": """
        +ZADD key |NX|CH [ score new ]; *ZADD key |XX|GT [ score old ]
        +ZINCRBY key score new|old; *ZREM key [ old ]; *ZPOPMIN key |count
        ZPOPMAX key |count; ZMPOP 2 key key MIN|MAX COUNT count
        BZPOPMIN key 0.001; BZPOPMAX key key 0.001
        BZMPOP 0.001 1 key MIN COUNT count; ZREMRANGEBYRANK key 1|index index
        ZREMRANGEBYSCORE key score score; ZRANGESTORE key key 0|1 index
        ZUNIONSTORE key 2 key key; ZINTERSTORE key 2 key key |WEIGHTS,0,0
        ZDIFFSTORE key 2 key key; ZRANGE key 0 index WITHSCORES; ZRANK key old
        ZMSCORE key [ old ]; ZREVRANGE key 0 0|9|count; ZCOUNT key score score
        ZSCORE key old; ZREVRANK key old
        """,
    "equal_scores": """
        +ZADD key [ 0 new ]; ZREMRANGEBYLEX key -|bound bound; *ZREM key [ old ]
        ZRANGESTORE key key bound + BYLEX; ZLEXCOUNT key bound +
        """,
    "geo": """
        +GEOADD key [ degrees degrees new ]; GEOADD key [ degrees degrees old ]
        GEORADIUS key 10 10 900|5000 KM STORE key
        GEORADIUSBYMEMBER key old 5000 KM STORE key
        GEOSEARCHSTORE key key FROMLONLAT 10 10 BYRADIUS 900|5000 KM
        """,
    "stream": """
        +XADD key |||MAXLEN,count new_id [ field value ]; *XDEL key [ old_id ]
        XTRIM key MAXLEN,count|MINID,old_id; XSETID key new_id
        XRANGE key - + COUNT count
        """,
    "group": """
        +XADD key new_id field value; +XGROUP CREATE key group 0 MKSTREAM
        +XADD key new_id [ field value ] & \
            XREADGROUP GROUP group name COUNT count STREAMS key >
        *XGROUP CREATE key new 0; *XGROUP CREATECONSUMER key group name|new
        XGROUP SETID key group 0|old_id; XGROUP DELCONSUMER key group name
        XGROUP DESTROY key name; *XACK key group [ old_id ]
        XCLAIM key group name 0 [ old_id ] |JUSTID; XDEL key [ old_id ]
        XAUTOCLAIM key group name 0 0 COUNT count
        XACKDEL key group KEEPREF|DELREF|ACKED IDS # [ old_id ]
        XDELEX key KEEPREF|DELREF|ACKED IDS # [ old_id ]
        """,
    "json": """
        +JSON.SET key $ document; JSON.SET key $.text|$.more json
        JSON.MSET [ many_keys $ document ]; JSON.MERGE key $ document
        JSON.ARRAPPEND key $.list [ json ]; JSON.ARRINSERT key $.list 0 [ json ]
        JSON.STRAPPEND key $.text json_string; JSON.ARRPOP key $.list index
        JSON.ARRTRIM key $.list 1 count; JSON.CLEAR key $.list
        JSON.NUMINCRBY key $.number json_number; JSON.TOGGLE key $.flag
        JSON.NUMMULTBY key $.number json_number; JSON.DEL key $.text|$.list.*
        JSON.FORGET key $.more|$; JSON.GET key $|$.list.*
        """,
    "search": """
        +HSET key [ field value ]; FT.DROPINDEX name; FT.ALIASDEL alias
        +FT.CREATE name PREFIX 1 prefix SCHEMA [ attribute TAG|NUMERIC ]
        FT.CREATE name PREFIX # [ attribute ] SCHEMA attribute TEXT
        FT.ALTER name SCHEMA ADD [ attribute TAG ]; FT.ALIASADD alias name
        FT.ALIASUPDATE alias name
        """,
}

# These apply to the keys of every family.
GENERIC_TEXT = """
    DEL key; UNLINK key; RENAME key key; RENAMENX key key; MOVE key database
    COPY key key |DB,database REPLACE; COPY key key; PERSIST key
    EXPIRE key seconds; PEXPIRE key milliseconds; EXPIREAT key 4100000000
    PEXPIREAT key deadline; RESTORE key 0|milliseconds dump REPLACE
    """
CONTAINERS = ("FUNCTION", "XGROUP")


class Rule(NamedTuple):
    commands: list[list[str]]
    adds_data: bool
    is_repeatable: bool


def parse_rules(text: str) -> list[Rule]:
    rules = map(str.strip, text.strip().replace("\n", ";").split(";"))
    return [Rule([part.split() for part in rule.lstrip("+*").split(" & ")],
                 rule[0] == "+", rule[0] in "+*") for rule in rules]


FAMILIES = {name: parse_rules(text) for name, text in TEXTS.items()}
GENERIC = parse_rules(GENERIC_TEXT)


def name_of(command: list) -> str:
    """Returns the name that the command has in the command table."""
    return "|".join(command[:2 if command[0] in CONTAINERS else 1]).lower()


def ruled_names() -> set[str]:
    return {name_of(command) for rules in (*FAMILIES.values(), GENERIC)
            for rule in rules for command in rule.commands}
