/*
 * test_resp_elements - the commands on hashes and sets.
 *
 * The replies here were compared with those of Redis 7.0.15, except where a
 * comment says why they differ.
 */
#include <stdio.h>
#include <string.h>

#include "tests/support/memory/resp_rows.h"
#include "tests/support/suite.h"

#define WRONG_TYPE                                                      \
	"-WRONGTYPE Operation against a key holding the wrong kind of " \
	"value\r\n"
#define NOT_INTEGER "-ERR value is not an integer or out of range\r\n"
#define SYNTAX "-ERR syntax error\r\n"

#define RUN_ROWS(rows) resp_rows_run(rows, SUITE_COUNT(rows))

static void
fields_are_set_and_read(void)
{
	static const struct resp_row rows[] = {
	    {"HGET h a", "$-1\r\n"},
	    {"HGETALL h", "*0\r\n"},
	    {"HSET h a 1 b 2", ":2\r\n"},
	    {"HSET h b 3 c 4 c 5", ":1\r\n"},
	    {"HSET h a",
		"-ERR wrong number of arguments for 'hset' command\r\n"},
	    {"HSET h a 1 b",
		"-ERR wrong number of arguments for 'hset' command\r\n"},
	    {"HMSET h a 1 b",
		"-ERR wrong number of arguments for 'hmset' command\r\n"},
	    {"HGET h c", "$1\r\n5\r\n"},
	    {"HMGET h a x c a",
		"*4\r\n$1\r\n1\r\n$-1\r\n$1\r\n5\r\n$1\r\n1\r\n"},
	    {"HGETALL h",
		"*6\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$1\r\n3\r\n$1\r\nc\r\n"
		"$1\r\n5\r\n"},
	    {"HKEYS h", "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n"},
	    {"HVALS h", "*3\r\n$1\r\n1\r\n$1\r\n3\r\n$1\r\n5\r\n"},
	    {"HLEN h", ":3\r\n"},
	    {"HSTRLEN h a", ":1\r\n"},
	    {"HSTRLEN h x", ":0\r\n"},
	    {"HEXISTS h a", ":1\r\n"},
	    {"HEXISTS h x", ":0\r\n"},
	    {"HSETNX h a 9", ":0\r\n"},
	    {"HSETNX h d 9", ":1\r\n"},
	    {"HMSET h a 7", "+OK\r\n"},
	    {"HDEL h a a x d", ":2\r\n"},
	    {"HDEL h b c", ":2\r\n"},
	    {"EXISTS h", ":0\r\n"},
	    {"HDEL h b", ":0\r\n"},
	};

	RUN_ROWS(rows);
}

static void
numbers_in_fields_are_added_to(void)
{
	static const struct resp_row rows[] = {
	    {"HINCRBY h n 5", ":5\r\n"},
	    {"HINCRBY h n -7", ":-2\r\n"},
	    {"HINCRBY h n x", NOT_INTEGER},
	    {"HINCRBY h n -9223372036854775807",
		"-ERR increment or decrement would overflow\r\n"},
	    {"HINCRBYFLOAT h n 0.5", "$4\r\n-1.5\r\n"},
	    {"HINCRBY h n 1", "-ERR hash value is not an integer\r\n"},
	    {"HINCRBYFLOAT h f 3.0e3", "$4\r\n3000\r\n"},
	    {"HINCRBYFLOAT h f x", "-ERR value is not a valid float\r\n"},
	    {"HINCRBYFLOAT h f inf", "-ERR value is NaN or Infinity\r\n"},
	    {"HSET h t text", ":1\r\n"},
	    {"HINCRBYFLOAT h t 1", "-ERR hash value is not a float\r\n"},
	};

	RUN_ROWS(rows);
}

static void
members_are_added_and_removed(void)
{
	static const struct resp_row rows[] = {
	    {"SMEMBERS s", "*0\r\n"},
	    {"SADD s a b a", ":2\r\n"},
	    {"SADD s b c", ":1\r\n"},
	    {"SADD s c", ":0\r\n"},
	    {"SCARD s", ":3\r\n"},
	    {"SMEMBERS s", "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n"},
	    {"SISMEMBER s b", ":1\r\n"},
	    {"SISMEMBER s x", ":0\r\n"},
	    {"SMISMEMBER s x a x", "*3\r\n:0\r\n:1\r\n:0\r\n"},
	    {"SREM s a a x", ":1\r\n"},
	    {"SMOVE s t b", ":1\r\n"},
	    {"SMOVE s t b", ":0\r\n"},
	    {"SMOVE s s c", ":1\r\n"},
	    {"SMOVE s s x", ":0\r\n"},
	    {"SMOVE none t b", ":0\r\n"},
	    {"SMEMBERS t", "*1\r\n$1\r\nb\r\n"},
	    {"SMOVE s t c", ":1\r\n"},
	    {"EXISTS s", ":0\r\n"},
	    {"SPOP t 5", "*2\r\n$1\r\nb\r\n$1\r\nc\r\n"},
	    {"SPOP t", "$-1\r\n"},
	    {"SPOP t 1", "*0\r\n"},
	    {"SADD t a", ":1\r\n"},
	    {"SPOP t 0", "*0\r\n"},
	    {"SPOP t -1", "-ERR value is out of range, must be positive\r\n"},
	    {"SPOP t 1 2", SYNTAX},
	    {"SPOP t", "$1\r\na\r\n"},
	    {"EXISTS t", ":0\r\n"},
	};

	RUN_ROWS(rows);
}

static void
sets_are_combined(void)
{
	static const struct resp_row rows[] = {
	    {"SADD a 1 2 3 4", ":4\r\n"},
	    {"SADD b 3 4 5", ":3\r\n"},
	    {"SADD c 4", ":1\r\n"},
	    {"SINTER a b", "*2\r\n$1\r\n3\r\n$1\r\n4\r\n"},
	    {"SINTER a b c", "*1\r\n$1\r\n4\r\n"},
	    {"SINTER a none", "*0\r\n"},
	    {"SUNION b c none", "*3\r\n$1\r\n3\r\n$1\r\n4\r\n$1\r\n5\r\n"},
	    {"SDIFF a b none", "*2\r\n$1\r\n1\r\n$1\r\n2\r\n"},
	    {"SDIFF none a", "*0\r\n"},
	    {"SINTERCARD 2 a b", ":2\r\n"},
	    {"SINTERCARD 2 a b LIMIT 1", ":1\r\n"},
	    {"SINTERCARD 2 a b LIMIT 0", ":2\r\n"},
	    {"SINTERCARD 0 a", "-ERR numkeys should be greater than 0\r\n"},
	    {"SINTERCARD 3 a b",
		"-ERR Number of keys can't be greater than number of args\r\n"},
	    {"SINTERCARD 2 a b LIMIT -1", "-ERR LIMIT can't be negative\r\n"},
	    {"SINTERCARD 1 a b", SYNTAX},
	    {"SINTERSTORE d a b", ":2\r\n"},
	    {"SMEMBERS d", "*2\r\n$1\r\n3\r\n$1\r\n4\r\n"},
	    {"SET d text EX 100", "+OK\r\n"},
	    {"SDIFFSTORE d a b", ":2\r\n"},
	    {"TTL d", ":-1\r\n"},
	    {"SUNIONSTORE d d c", ":3\r\n"},
	    {"SINTERSTORE d a none", ":0\r\n"},
	    {"EXISTS d", ":0\r\n"},
	};

	RUN_ROWS(rows);
}

static void
random_elements_are_those_that_are_there(void)
{
	static const struct resp_row rows[] = {
	    {"SRANDMEMBER s", "$-1\r\n"},
	    {"SRANDMEMBER s 5", "*0\r\n"},
	    {"SADD s a", ":1\r\n"},
	    {"SRANDMEMBER s", "$1\r\na\r\n"},
	    {"SRANDMEMBER s 5", "*1\r\n$1\r\na\r\n"},
	    {"SRANDMEMBER s -2", "*2\r\n$1\r\na\r\n$1\r\na\r\n"},
	    {"SRANDMEMBER s 0", "*0\r\n"},
	    {"SRANDMEMBER s x", NOT_INTEGER},
	    {"SRANDMEMBER s 1 WITHVALUES", SYNTAX},
	    {"SRANDMEMBER s -9223372036854775808",
		"-ERR value is out of range, value must between "
		"-9223372036854775807 and 9223372036854775807\r\n"},
	    /* Redis would begin such a reply. */
	    {"SRANDMEMBER s -9000000000",
		"-ERR the reply would have over 67108864 bytes; ask for fewer "
		"elements\r\n"},
	    {"HSET h f v", ":1\r\n"},
	    {"HRANDFIELD h", "$1\r\nf\r\n"},
	    {"HRANDFIELD h 2 WITHVALUES", "*2\r\n$1\r\nf\r\n$1\r\nv\r\n"},
	    {"HRANDFIELD h -2 WITHVALUES",
		"*4\r\n$1\r\nf\r\n$1\r\nv\r\n$1\r\nf\r\n$1\r\nv\r\n"},
	    {"HRANDFIELD h 1 foo", SYNTAX},
	    {"HRANDFIELD h 9223372036854775807 WITHVALUES",
		"-ERR value is out of range\r\n"},
	};

	RUN_ROWS(rows);
}

static void
scans_return_all_at_once(void)
{
	static const struct resp_row rows[] = {
	    {"HSCAN h 0", "*2\r\n$1\r\n0\r\n*0\r\n"},
	    {"HSCAN h x", "-ERR invalid cursor\r\n"},
	    {"HSCAN h 0 FOO", "*2\r\n$1\r\n0\r\n*0\r\n"},
	    {"HSET h ab 1 b 2", ":2\r\n"},
	    {"HSCAN h 0 COUNT 1",
		"*2\r\n$1\r\n0\r\n*4\r\n$2\r\nab\r\n$1\r\n1\r\n$1\r\nb\r\n$"
		"1\r\n"
		"2\r\n"},
	    {"HSCAN h 77 MATCH a*",
		"*2\r\n$1\r\n0\r\n*2\r\n$2\r\nab\r\n$1\r\n1\r\n"},
	    {"HSCAN h 0 FOO", SYNTAX},
	    {"HSCAN h 0 TYPE hash", SYNTAX},
	    {"SADD s m", ":1\r\n"},
	    {"SSCAN s 0", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nm\r\n"},
	    {"SCAN 0 TYPE set", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\ns\r\n"},
	    {"SCAN 0 TYPE string", "*2\r\n$1\r\n0\r\n*0\r\n"},
	    {"SCAN 0 TYPE HASH", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nh\r\n"},
	    {"SCAN 0 TYPE stream", "*2\r\n$1\r\n0\r\n*0\r\n"},
	};

	RUN_ROWS(rows);
}

static void
other_commands_know_the_types(void)
{
	static const struct resp_row rows[] = {
	    {"HSET h f v", ":1\r\n"},
	    {"SADD s 1 2", ":2\r\n"},
	    {"TYPE h", "+hash\r\n"},
	    {"TYPE s", "+set\r\n"},
	    {"OBJECT ENCODING h", "$8\r\nlistpack\r\n"},
	    {"OBJECT ENCODING s", "$6\r\nintset\r\n"},
	    {"SADD s x", ":1\r\n"},
	    {"OBJECT ENCODING s", "$8\r\nlistpack\r\n"},
	    {"HSET h f "
	     "1234567890123456789012345678901234567890123456789012345678901234"
	     "5",
		":0\r\n"},
	    {"OBJECT ENCODING h", "$9\r\nhashtable\r\n"},
	    {"EXPIRE h 100", ":1\r\n"},
	    {"HSET h g w", ":1\r\n"},
	    {"TTL h", ":100\r\n"},
	    {"COPY h i", ":1\r\n"},
	    {"HGET i g", "$1\r\nw\r\n"},
	    {"RENAME i j", "+OK\r\n"},
	    {"HLEN j", ":2\r\n"},
	    {"PERSIST j", ":1\r\n"},
	    {"TYPE j", "+hash\r\n"},
	    {"SET j text", "+OK\r\n"},
	    {"TYPE j", "+string\r\n"},
	};

	RUN_ROWS(rows);
}

/* Nothing is done to a value of another type, whatever else is wrong. */
static void
commands_refuse_values_of_other_types(void)
{
	static const char *const for_others[] = {"HGET t f", "HSET t f v",
	    "HDEL t f", "HLEN t", "HGETALL t", "HINCRBY t f 1", "HSCAN t 0",
	    "HMGET t f", "HRANDFIELD t 1", "SADD t a", "SREM t a", "SCARD t",
	    "SMEMBERS t", "SPOP t", "SPOP t 0", "SISMEMBER t a", "SMOVE t h a",
	    "SMOVE s t x", "SINTER none t", "SUNIONSTORE d s t", "SSCAN t 0",
	    "GET h", "GETSET h 1", "GETDEL h", "GETEX h", "GETEX h EX 0",
	    "SET h 1 GET", "STRLEN s", "APPEND s 1", "INCR s",
	    "INCRBYFLOAT s x", "SETRANGE h 99999999 x", "GETRANGE h 0 1",
	    "SETBIT h 1 1", "GETBIT h 1", "BITCOUNT h", "BITPOS h 1",
	    "BITFIELD h GET u8 0", "BITFIELD h SET u8 0 1", "BITOP AND d h"};
	struct resp_row rows[SUITE_COUNT(for_others) + 6] = {
	    {"SET t text", "+OK\r\n"},
	    {"HSET h f v", ":1\r\n"},
	    {"SADD s m", ":1\r\n"},
	};
	size_t count = 3;

	for (size_t i = 0; i < SUITE_COUNT(for_others); i++)
		rows[count++] = (struct resp_row){for_others[i], WRONG_TYPE};
	rows[count++] = (struct resp_row){
	    "MGET t h s none", "*4\r\n$4\r\ntext\r\n$-1\r\n$-1\r\n$-1\r\n"};
	rows[count++] = (struct resp_row){"LCS t h FOO",
	    "-ERR The specified keys must contain string values\r\n"};
	rows[count++] = (struct resp_row){"SETNX h 1", ":0\r\n"};
	resp_rows_run(rows, count);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(fields_are_set_and_read),
	    SUITE_CASE(numbers_in_fields_are_added_to),
	    SUITE_CASE(members_are_added_and_removed),
	    SUITE_CASE(sets_are_combined),
	    SUITE_CASE(random_elements_are_those_that_are_there),
	    SUITE_CASE(scans_return_all_at_once),
	    SUITE_CASE(other_commands_know_the_types),
	    SUITE_CASE(commands_refuse_values_of_other_types),
	};

	return suite_run(
	    "resp_elements", cases, SUITE_COUNT(cases), argc, argv);
}
