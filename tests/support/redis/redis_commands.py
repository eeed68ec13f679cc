"""The Redis commands that tests send at random, grouped by data type.

Each has a name and arguments by kind: k the key of a string, H of a hash, S of
a set, K of any type, v a value, m a member or field, L a long one, i an
integer, s a small one, b a part of BITFIELD, d a DUMP, M many members, G
thousands; lower-case words are methods of TypeWords. <> encloses a literal, |
separates alternatives, [] marks an optional part, {} a repeated one, and a
comma joins arguments that go together there.
"""

STRINGS = """
SET k v
SET k v [<NX|XX|GET|KEEPTTL>] [<GET|nx|xx|KEEPTTL>]
SET k v <EX|PX> <100000|100000|0|-1|x|99999999999999999> [<KEEPTTL|GET|NX|EX>]
SET k v <EX|PX> <100000> [<GET|NX|XX>]
SET k v <EXAT|PXAT> <99999999999|1|0|-1> [<XX>]
SET <new|c> v <NX> [<GET>]
SET k v <IFEQ|IFNE> v [<GET>]
SET k known [<GET|NX>] <IFEQ|IFNE> known [<GET|KEEPTTL|IFEQ>]
SET k known <IFEQ|IFNE> known <EX|PX> <100000|100000|0|x>
SET k known <IFEQ|IFNE> known <EXAT|PXAT> <99999999999999|1>
SET k known
DELEX k
DELEX k <IFEQ|IFNE> known
DELIFEQ k known
MSETEX <1|1|1|2|0|x> k v [<NX|XX|GET>] [<KEEPTTL|NX>]
MSETEX <2> k v k v [<NX|XX>] <EX|PX> <100000|100000|0|x>
MSETEX <2> k v k v <EXAT|PXAT> <99999999999999|1|-1> [<XX|KEEPTTL>]
GET k
GET k
UNLINK k k
MGET {k}
MSET k v k v
MSET k v k
SETNX k v
SETEX k <100000|100000|100000|0|-5|x> v
GETDEL k
INCR k
DECR k
INCRBY k i
DECRBY k i
STRLEN k
PEXPIRE k <55555555|0|-1> [<NX|XX|GT|LT>]
GETSET k v
GETEX k
GETEX k <EX|PX> <100000|100000|0|-1|x|99999999999999999>
GETEX k <EX|PX> <100000> [<EX|PERSIST>]
GETEX k <EXAT|PXAT> <99999999999999|99999999999|0|x>
GETEX k <EXAT|PXAT> <99999999999>
GETEX k <PERSIST|foo> [<PERSIST|EX>]
APPEND k v
APPEND k v
SETRANGE k <0|1|5|40|-1|x|99999999999> v
SETRANGE k s v
INCRBYFLOAT k <1.5|-0.1|3e3|0.1|1e200|inf|nan|x|1e-30|0x10>
INCRBYFLOAT k <1|0.5>
INCRBYFLOAT f <0.1|-0.3|5.0e2|1234567890.123456789>
INCRBYFLOAT f <1e19|-1e18|0.000000000000000005>
INCRBYFLOAT f <0.1|0.7|-1e3>
MSETNX k v k v
MSETNX k v
MSETNX <new> v <newer> v
UNLINK <new> <newer>
MSETNX k v k v k
PSETEX k <99999999|99999999|99999999|0|x> v
SETBIT k <0|1|3|9|100> <0|1|1>
SETBIT k s <0|1|1|2|x>
SETBIT k <7|100|300|-1|x> <0|1>
BITOP <AND|OR|XOR|NOT|foo> k k
BITOP <AND|OR|XOR|NOT> k {k}
BITOP <DIFF|DIFF1|ANDOR|ONE> k k [k] [k]
BITFIELD k
BITFIELD k b b
BITFIELD k <OVERFLOW> <SAT|WRAP|FAIL> <INCRBY> <u8|i5|i64> <0|3> <1|20|-3|300>
BITFIELD k <OVERFLOW> <SAT|WRAP|FAIL> <INCRBY> <u8|i5|i64> <0|3> <1|20|-3|300>
BITFIELD k [b] [b] [b] [b]
BITFIELD_RO k b
BITFIELD_RO k <GET> <u8|i5> <0|3|#1>
BITFIELD k <GET> <u8|i5|i64> <134217727|4294967295|4294967296>
BITFIELD k <GET> <u8|i5|i64> <#536870911|#536870912>
EXPIREAT k <99999999999|1|0|-1|x|9223372036854775807> [<NX|XX|GT|LT>]
PEXPIREAT k <99999999999999|1|-1|x> [<NX|XX|GT|LT>] [<NX|LT>]
GETRANGE k s s
SUBSTR k i i
LCS k k [<LEN|IDX|WITHMATCHLEN|foo>] [<LEN|IDX|WITHMATCHLEN>]
LCS k k <LEN>
LCS k k <IDX> <MINMATCHLEN> <1|2|-1|x> [<WITHMATCHLEN>]
GETBIT k <1|2|3|5|9|10>
GETBIT k s
GETBIT k <100|2|x|134217728|4294967295|4294967296|9223372036854775807>
BITCOUNT k
BITCOUNT k s s <BYTE|BIT|foo>
BITCOUNT k <0|1|-2> <-1|3> <BYTE|BIT>
BITCOUNT k s s
BITCOUNT k s
BITPOS k <0|1|1|0|2|x>
BITPOS k <0|1> s
BITPOS k <0|1> s s [<BYTE|BIT|foo>]
BITPOS k <0|1> <0|1> <-1|20> <BYTE|BIT>
OBJECT <HELP>
"""

HASHES = """
HSET H m v
HSET H m v m v
HSET H m <1|2|-3|0.5> [m] [v]
HSET H M
HSET H m L
HSET H <n|f> i
HSET H L v m v
HMSET H m v [m] [v]
HSETNX H m v
HGET H m
HMGET H {m}
HGETALL H
HKEYS H
HVALS H
HLEN H
HSTRLEN H m
HEXISTS H m
HDEL H {m}
HDEL H M
HSET H G
HDEL H G
HINCRBY H <n|n|field> i
HINCRBY H m <1|-5|x>
HINCRBYFLOAT H <n|f> <0.1|1e3|-2.5|x|inf|nan|1e-30>
HINCRBYFLOAT H m v
HSCAN H 0 [MATCH,<*|m*|x>]
HSCAN H <0|0|x> <COUNT> <10000|10000|0|x> [TYPE,<hash>]
HSCAN H 0 <NOVALUES> [MATCH,<*|m*>]
HEXPIREAT H <4102444800|4102444801|4102444900|1|0|-1|x> [<NX|XX|GT|LT>] fields
HPEXPIREAT H <4102444800001|4102444900000|1> [<NX|XX|GT|LT>] fields
HPEXPIREAT H <4102444800000|99999999999999> [<NX|XX>] fields [<NX|x>]
HPEXPIREAT H <4102444800000|4102444800002> fields
HEXPIRE H <0|0|-1> [<NX|XX|GT|LT>] fields
HPEXPIRE H <0|0|x> [<NX|XX|GT|LT>] fields
HTTL H fields
HPTTL H fields
HEXPIRETIME H fields
HPEXPIRETIME H fields
HPERSIST H fields
HGETDEL H fields
HGETEX H [<PERSIST>] fields
HGETEX H <EXAT> <4102444800|4102444801|4102444900|1|0|-1|x> fields [<PERSIST>]
HGETEX H <PXAT> <4102444800000|4102444800001|1|99999999999999> fields
HGETEX H <EX|PX> <0|0|-1> fields
HSETEX H [<FNX|FXX>] [<KEEPTTL>] field_values
HSETEX H [<FNX|FXX>] <EXAT> <4102444800|4102444900|1|0|-1|x> field_values
HSETEX H <PXAT> <4102444800000|4102444800003> field_values [<FXX|KEEPTTL>]
HSETEX H <EX|PX> <0|0|-1> field_values
HRANDFIELD H
HRANDFIELD H <1|1000|-3|0|x|-9223372036854775808> [<WITHVALUES|foo>]
HRANDFIELD H <1|5|-3> <WITHVALUES>
"""

SETS = """
SADD S {m}
SADD S {m}
SADD S <1|2|3> <4|5|6>
SADD S M
SADD S L [m] [L]
SREM S {m}
SREM S L
SREM S M
SADD S G
SREM S G
SMEMBERS S
SCARD S
SISMEMBER S m
SMISMEMBER S {m}
SPOP S
SPOP S <1|2|1000|0|-1|x>
SRANDMEMBER S
SRANDMEMBER S <1|1000|-3|0|x|-9223372036854775808>
SMOVE S S m
SMOVE S S <0|1|2|3|field|m1>
SSCAN S 0 [MATCH,<*|1*|x>]
SSCAN S <0|0|x> <COUNT> <10000|10000|0|x>
SINTER {S}
SINTER S S
SINTERCARD <2|2|2|1|0|x|9> S S [LIMIT,<1|2|0|-1|x>]
SINTERCARD <1> S [LIMIT,<1|5|0|-1>]
SUNION {S}
SDIFF {S}
SDIFF S S
SINTERSTORE S {S}
SUNIONSTORE S {S}
SDIFFSTORE S {S}
SUNIONSTORE K {S}
"""

LISTS = """
LPUSH list {element}
LPUSH list {element}
RPUSH list {element}
RPUSH list {element}
RPUSH list M
LPUSH list G
RPUSH list long element [long]
LPUSHX list {element}
RPUSHX list {element}
LPOP list
RPOP list
LPOP list <1|2|3|1000|0|-1|x>
RPOP list <1|2|3|1000|0|-1|x>
LLEN list
LRANGE list s s
LRANGE list <0|0|-5|x> <-1|10|127|128|9223372036854775807>
LINDEX list <0|-1|1|5|127|128|2000|x>
LINDEX list s
LSET list <0|-1|1|2|100|x> element
LSET list <0|-1> long
LREM list <0|1|-1|2|-5|x> element
LREM list <0|1|-1> element
LTRIM list <0|1|0|-128> <-1|127|128|129|-2>
LTRIM list s s
LINSERT list <BEFORE|AFTER|x> element element
LINSERT list <BEFORE|AFTER> element long
LPOS list element
LPOS list element [RANK,<1|-1|2|-2|0|x>] [COUNT,<0|1|2|-1>]
LPOS list element [RANK,<1|-1|2>] [COUNT,<0|1>] <MAXLEN> <0|100|5|-1>
LPOS list element <COUNT> <0> [MAXLEN,<0|100>] [RANK,<1|-1|2>]
LMOVE list list <LEFT|RIGHT> <LEFT|RIGHT>
LMOVE list list <LEFT|RIGHT> <LEFT|RIGHT|up>
RPOPLPUSH list list
LMPOP lists <LEFT|RIGHT>
LMPOP lists <LEFT|RIGHT|x> [COUNT,<1|2|500|0|x>]
"""

SORTED_SETS = """
ZADD zset score m
ZADD zset score m score m
ZADD zset score m score m score m
ZADD zset scored
ZADD zset scored
ZADD zset score long [score,m]
ZADD zset <NX|XX> [<CH>] score m score m
ZADD zset <GT|LT> [<XX>] [<CH>] score m score m
ZADD zset [<NX|XX>] [<GT|LT>] <INCR> score m
ZADD zset [<NX|XX>] [<GT|LT>] [<CH>] [<INCR>] score m [score,m]
ZADD lex 0 m 0 m
ZADD lex {0,m}
ZADD lex 0 long
ZINCRBY zset score m
ZINCRBY zset score m
ZREM zset {m}
ZREM lex m
ZREM zset M
ZREMRANGEBYRANK zset s s
ZREMRANGEBYRANK zset <0|128|129> <0|-1>
ZREMRANGEBYSCORE zset scores
ZREMRANGEBYLEX lex span
ZCARD zset
ZSCORE zset m
ZMSCORE zset {m}
ZRANK zset m [<WITHSCORE>]
ZRANK zset m
ZREVRANK zset m [<WITHSCORE>]
ZCOUNT zset scores
ZLEXCOUNT lex span
ZRANGE zset s s [<WITHSCORES>]
ZRANGE zset <0|-5|x> <-1|10|128|9223372036854775807> [<REV>] [<WITHSCORES>]
ZRANGE zset scores <BYSCORE> [LIMIT,page] [<WITHSCORES>]
ZRANGE zset scores_down <BYSCORE> <REV> [LIMIT,page] [<WITHSCORES>]
ZRANGE lex span <BYLEX> [LIMIT,page]
ZRANGE lex span_down <BYLEX> <REV> [LIMIT,page]
ZRANGE zset s s [<REV|BYSCORE|rev>] [LIMIT,page] [<WITHSCORES|foo>]
ZREVRANGE zset s s [<WITHSCORES>]
ZREVRANGE zset <0|1> <-1|9> [<WITHSCORES>]
ZRANGEBYSCORE zset scores [<WITHSCORES>] [LIMIT,page]
ZREVRANGEBYSCORE zset scores_down [<WITHSCORES>] [LIMIT,page]
ZRANGEBYLEX lex span [LIMIT,page]
ZREVRANGEBYLEX lex span_down [LIMIT,page]
ZRANGESTORE zset zset s s [<REV>]
ZRANGESTORE zset zset scores <BYSCORE> [LIMIT,page]
ZRANGESTORE zset zset scores_down <BYSCORE> <REV> [LIMIT,page]
ZRANGESTORE lex lex span <BYLEX> [LIMIT,page]
ZRANGESTORE lex lex span_down <REV> <BYLEX> [LIMIT,page]
ZPOPMIN zset
ZPOPMAX zset
ZPOPMIN zset <1|2|3|1000|0|-1|x>
ZPOPMAX zset <1|2|3|1000|0|-1|x>
ZMPOP zsets <MIN|MAX>
ZMPOP zsets <MIN|MAX|x> [COUNT,<1|2|500|0|x>]
ZRANDMEMBER zset
ZRANDMEMBER zset <1|1000|-3|0|x|-9223372036854775808> [<WITHSCORES>]
ZSCAN zset 0 [MATCH,<*|m*|1*|x>]
ZUNIONSTORE zset weighed
ZUNIONSTORE zset weighed
ZINTERSTORE zset weighed
ZINTERSTORE zset weighed
ZINTERSTORE zset weighed
ZDIFFSTORE zset sources
ZUNIONSTORE lex lexes
ZUNION weighed [<WITHSCORES>]
ZUNION weighed [<WITHSCORES>]
ZINTER weighed [<WITHSCORES>]
ZINTER weighed [<WITHSCORES>]
ZINTER weighed [<WITHSCORES>]
ZDIFF sources [<WITHSCORES>]
ZINTERCARD sources [LIMIT,<0|1|2|100|-1|x>]
"""

GEO = """
GEOADD geo place
GEOADD geo place place place
GEOADD geo places
GEOADD geo [<NX|XX>] [<CH>] place place
GEOADD geo <NX|XX> <CH> place place
GEOADD geo <200|x|13> <38|91> town
GEOPOS geo {town}
GEODIST geo town town [<m|km|ft|mi|KM|x>]
GEODIST geo town town <m|km|ft|mi>
GEOHASH geo {town}
ZREM geo town
ZRANGE geo 0 -1 [<WITHSCORES>]
GEOSEARCH geo center area [<ASC|DESC>] shown
GEOSEARCH geo center area <COUNT> <1|2|3|100|0|x> [<ASC|DESC>] [<WITHDIST>]
GEOSEARCH geo center area <COUNT> <1|2|100> <ANY> [<WITHDIST>]
GEOSEARCHSTORE geo geo center area [<ASC|DESC>] [COUNT,<1|2|100>]
GEOSEARCHSTORE geo geo center area <COUNT> <1|2|100> <ANY>
GEOSEARCHSTORE zset geo center area <STOREDIST>
GEORADIUS geo spot reach shown [<ASC|DESC>]
GEORADIUS geo spot reach <COUNT> <1|2|3|0> [<ANY>] [<WITHDIST>] [<ASC|DESC>]
GEORADIUS geo spot reach <STORE> geo [COUNT,<1|3>]
GEORADIUS geo spot reach [COUNT,<1|3>] <STOREDIST> zset
GEORADIUS_RO geo spot reach shown [<ASC|DESC>] [COUNT,<1|3>]
GEORADIUS_RO geo spot reach <COUNT> <1|2|3> <ANY>
GEORADIUS_RO geo near <500|100000> <m|km|ft|mi> [<ASC|DESC>]
GEORADIUSBYMEMBER_RO geo town <500|100000> <m|km|ft|mi> <ASC|DESC>
GEORADIUS geo near <500|100000> <m|km|ft|mi> <ASC|DESC>
GEORADIUSBYMEMBER geo town reach shown [<ASC|DESC>]
GEORADIUSBYMEMBER geo town reach <COUNT> <1|2|3> [<ANY>]
GEORADIUSBYMEMBER geo town reach <STORE> geo [<ASC|DESC>]
GEORADIUSBYMEMBER geo town reach <STOREDIST> zset
GEORADIUSBYMEMBER_RO geo town reach shown [<ASC|DESC>] [COUNT,<1|3>]
GEORADIUSBYMEMBER_RO geo town reach <COUNT> <1|2|3> <ANY>
"""

STREAMS = """
XADD stream id m v
XADD stream id m v
XADD stream id m v [m,v] [m,v]
XADD stream id m long
XADD stream <*> m v
XADD stream <NOMKSTREAM> id m v
XADD stream <MAXLEN> [<=>] <1000|100|3|0|x> id m v
XADD stream <MINID> [<=>] entry id m v
XADD stream <MAXLEN|MINID> <~> <100|1000> [LIMIT,<0|100|-1>] id m v
XADD stream id m v
XTRIM stream <MAXLEN> [<=>] <1000|100|99|5|0|x>
XTRIM stream <MINID> [<=>] entry
XTRIM stream <MAXLEN|MINID> <~> <5|100> [LIMIT,<0|100|200>]
XTRIM stream <MAXLEN|MINID> <~> <5|250> [LIMIT,<0|100|200>]
XTRIM stream <MAXLEN> <3|5|8>
XLEN stream
XRANGE stream - + [COUNT,<1|3|1000|0|-1|x>]
XRANGE stream entries [COUNT,<1|3|1000|0>]
XREVRANGE stream + - [COUNT,<1|3|1000|0|-1|x>]
XREVRANGE stream entries_down [COUNT,<1|3|1000>]
XDEL stream {entry}
XDEL stream {entry}
XREAD [COUNT,<1|2|100|0|x>] streams
XREAD [COUNT,<1|2|100>] streams
XREAD [COUNT,<1|2>] <STREAMS> stream stream <+> <+|0|$>
XREAD <BLOCK> <1> <STREAMS> stream <0>
XINFO <STREAM> stream
XINFO <STREAM> stream <FULL> [COUNT,<1|5|0|x>]
XINFO <HELP|foo>
XSETID stream later
XSETID stream later <ENTRIESADDED> <100000|9000|1|-1> <MAXDELETEDID> entry
XSETID stream later <ENTRIESADDED> <100000> <MAXDELETEDID> <0-0|5-5>
XGROUP <CREATE> stream group position [<MKSTREAM>] [ENTRIESREAD,<0|2|-1|-2>]
XGROUP <SETID> stream group position [ENTRIESREAD,<0|2|-1|900000>]
XGROUP <CREATECONSUMER|DELCONSUMER> stream group consumer
XGROUP <DESTROY|HELP> stream group
XREADGROUP <GROUP> group consumer [COUNT,<1|2|100|0>] [<NOACK>] deliveries
XREADGROUP <GROUP> group consumer <BLOCK> <1> deliveries
XREADGROUP <GROUP> group consumer COUNT <1|2|3> deliveries
XACK stream group {delivered}
XACKDEL stream group [<KEEPREF|DELREF|ACKED>] counted_entries
XDELEX stream [<KEEPREF|DELREF|ACKED>] counted_entries
XPENDING stream group
XPENDING stream group [IDLE,idle] entries <1|10|1000|0> [consumer]
XPENDING stream group [IDLE,idle] - + <1|10|1000> [consumer]
XCLAIM stream group consumer idle {delivered} [<FORCE>] [<JUSTID>]
XCLAIM stream group consumer idle {delivered} LASTID delivered
XCLAIM stream group consumer idle {delivered} delivery [RETRYCOUNT,<0|7|-1>]
XCLAIM stream g consumer 0 {delivered} FORCE JUSTID RETRYCOUNT 2 TIME 1000
XCLAIM stream g consumer 0 {delivered} FORCE IDLE 900000000 LASTID delivered
XPENDING stream g IDLE 0 - + 10
XAUTOCLAIM stream group consumer idle <0|-> [COUNT,<1|2|100|0>] [<JUSTID>]
XAUTOCLAIM stream group consumer idle entry [COUNT,<1|2>]
XINFO <GROUPS> stream
XINFO <CONSUMERS> stream group
"""

BLOCKING = """
BLPOP {list} wait
BRPOP {list} wait
BLPOP list list wait
BRPOPLPUSH list list wait
BLMOVE list list <LEFT|RIGHT> <LEFT|RIGHT|x> wait
BLMOVE list list <LEFT|RIGHT> <LEFT|RIGHT> wait
BLMPOP wait lists <LEFT|RIGHT> [COUNT,<1|2|500|0>]
BZPOPMIN {zset} wait
BZPOPMAX {zset} wait
BZMPOP wait zsets <MIN|MAX> [COUNT,<1|2|500|0>]
XREAD [COUNT,<1|2|100>] <BLOCK> <0|1|5|1|x|-1> streams
XREADGROUP <GROUP> group consumer <BLOCK> <0|1|5|1|x|-1> deliveries
"""

SORT = """
SORT <deck> [<ASC|DESC>] [LIMIT,page]
SORT <deck> <BY> <w_*|d_*->f> [LIMIT,page] [<ASC|DESC>]
SORT <deck> <BY> <w_*> <ALPHA> [LIMIT,page] [<ASC|DESC>] [<GET>,<#|w_*|d_*->f>]
SORT <deck> <BY> <nosort> [LIMIT,page] [<ASC|DESC>] [<GET>,<w_*>]
SORT <deck> [<ALPHA>] [<DESC>] <GET> <#> <GET> <w_*|d_*->f|none> [STORE,list]
SORT <deck> [<ALPHA>] [BY,<w_*>] [LIMIT,page] <STORE> list
SORT <list|set|zset|s2|l2> <ALPHA> [<ASC|DESC>] [LIMIT,page]
SORT sortable <ALPHA> [<ASC|DESC>] [LIMIT,page]
SORT sortable <ALPHA> [<ASC|DESC>] [LIMIT,page] <STORE> list
SORT sortable <BY> <nosort>
SORT sortable
SORT_RO sortable <ALPHA> [<ASC|DESC>] [LIMIT,page]
SORT_RO <deck> [<ALPHA>] [BY,<w_*>] [GET,<#|w_*|d_*->f>] [LIMIT,page]
SORT_RO <deck> [BY,<w_*>] <ASC|DESC> [<ALPHA>]
"""

KEYS = """
DEL {one}
DEL {K}
EXISTS {one}
TYPE one
EXPIRE one <100000|100000|0|-1|x|9223372036854775807>
EXPIRE one <100000> <NX|XX|GT|LT|foo> [<NX|XX|GT|LT>]
EXPIRETIME one
PEXPIRETIME one
TTL one
PTTL one
PERSIST one
COPY pair [<REPLACE>]
COPY K K [<REPLACE>]
COPY pair <DB> <0|1|1|99|x> [<REPLACE>]
MOVE one <0|1|1|99>
SCAN 0 <COUNT> <10000>
SCAN 0 <COUNT> <10000> <TYPE> <hash|set|string|list|zset|stream|x>
SCAN 0 <MATCH> <*|s*|?2|x> <COUNT> <10000>
KEYS <*|s*|h?|*[2-3]|x>
RANDOMKEY
RENAME pair
RENAME pair
RENAME K K
RENAMENX pair
RENAMENX <a|b|set|list|hash> <new|c>
DEL <new>
RENAMENX K K
TOUCH {one}
UNLINK one one
OBJECT <ENCODING|REFCOUNT|FREQ|IDLETIME|foo> one
OBJECT <ENCODING> one
DUMP one
DUMP one
MEMORY USAGE one [SAMPLES,<5|5|-1>]
RESTORE K <0|100000|-1|x> d [<REPLACE|replace>] [<ABSTTL|FREQ|foo>]
RESTORE kept <REPLACE> [IDLETIME,<7|7|-1|x>] [FREQ,<7|300>]
RESTORE kept <REPLACE>
RESTORE kept
"""

SERVER = """
FLUSHDB
FLUSHALL [<ASYNC|SYNC|x>]
WATCH K {K}
UNWATCH
MULTI
EXEC
DISCARD
SELECT <0|0|0|1|77|x>
PING [v]
ECHO v
FOO {v}
"""
