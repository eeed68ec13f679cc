/*
 * test_resp_sorted_sets - the commands on sorted sets.
 *
 * The replies here are those of Redis 7.0.15.
 */
#include "tests/support/memory/resp_rows.h"
#include "tests/support/suite.h"

#define RUN_ROWS(rows) resp_rows_run(rows, SUITE_COUNT(rows))

static void
members_have_scores(void)
{
	static const struct resp_row rows[] = {
	    {"ZADD z 1 a 2 b 3 c", ":3\r\n"},
	    {"ZADD z 5 a 2 b 4 d", ":1\r\n"},
	    {"ZADD z CH 5 a 1 b 4 e", ":2\r\n"},
	    {"ZADD z 1 x 2 x 3 x", ":1\r\n"},
	    {"ZSCORE z x", "$1\r\n3\r\n"},
	    {"ZSCORE z none", "$-1\r\n"},
	    {"ZMSCORE z a none b", "*3\r\n$1\r\n5\r\n$-1\r\n$1\r\n1\r\n"},
	    {"ZMSCORE none a", "*1\r\n$-1\r\n"},
	    {"ZCARD z", ":6\r\n"},
	    {"ZCARD none", ":0\r\n"},
	    {"ZREM z x a none", ":2\r\n"},
	    {"ZREM z a", ":0\r\n"},
	    {"ZINCRBY z 1.5 b", "$3\r\n2.5\r\n"},
	    {"ZINCRBY z -inf b", "$4\r\n-inf\r\n"},
	    {"ZINCRBY z inf b",
		"-ERR resulting score is not a number (NaN)\r\n"},
	    {"ZINCRBY z x b", "-ERR value is not a valid float\r\n"},
	    {"ZADD z 5",
		"-ERR wrong number of arguments for 'zadd' command\r\n"},
	    {"ZADD z x a", "-ERR value is not a valid float\r\n"},
	    {"ZADD z nan a", "-ERR value is not a valid float\r\n"},
	    {"ZADD z 1 a b", "-ERR syntax error\r\n"},
	    {"ZREM z b c d e", ":4\r\n"},
	    {"EXISTS z", ":0\r\n"},
	};

	RUN_ROWS(rows);
}

static void
flags_say_which_scores_change(void)
{
	static const struct resp_row rows[] = {
	    {"ZADD z NX 1 a", ":1\r\n"},
	    {"ZADD z NX 2 a 3 b", ":1\r\n"},
	    {"ZADD z XX CH 2 a 4 c", ":1\r\n"},
	    {"ZADD z GT CH 1 a 9 b 5 c", ":2\r\n"},
	    {"ZADD z LT CH 1 a 10 b 4 c", ":2\r\n"},
	    {"ZADD z INCR 2 a", "$1\r\n3\r\n"},
	    {"ZADD z NX INCR 2 a", "$-1\r\n"},
	    {"ZADD z XX INCR 2 new", "$-1\r\n"},
	    {"ZADD z GT INCR -2 a", "$-1\r\n"},
	    {"ZADD z INCR 2 a 3 b",
		"-ERR INCR option supports a single increment-element "
		"pair\r\n"},
	    {"ZADD z NX XX 1 a",
		"-ERR XX and NX options at the same time are not "
		"compatible\r\n"},
	    {"ZADD z GT LT 1 a",
		"-ERR GT, LT, and/or NX options at the same time are not "
		"compatible\r\n"},
	    {"ZADD z NX GT 1 a",
		"-ERR GT, LT, and/or NX options at the same time are not "
		"compatible\r\n"},
	    {"ZRANGE z 0 -1 WITHSCORES",
		"*6\r\n$1\r\na\r\n$1\r\n3\r\n$1\r\nc\r\n$1\r\n4\r\n$1\r\n"
		"b\r\n$1\r\n9\r\n"},
	};

	RUN_ROWS(rows);
}

static void
scores_are_written_as_numbers(void)
{
	static const struct resp_row rows[] = {
	    {"ZADD z 0.1 a -0 b 1e-5 c 7364560745865216 d 1797988462.9861 e "
	     "3.0 f 1e17 g 0x10 h -inf i +inf j",
		":10\r\n"},
	    {"ZRANGE z 0 -1 WITHSCORES",
		"*20\r\n$1\r\ni\r\n$4\r\n-inf\r\n$1\r\nb\r\n$1\r\n0\r\n$1\r\n"
		"c\r\n$7\r\n0.00001\r\n$1\r\na\r\n$3\r\n"
		"0.1\r\n$1\r\nf\r\n$1\r\n3\r\n$1\r\nh\r\n"
		"$2\r\n16\r\n$1\r\ne\r\n$15\r\n1797988462.9861\r\n$1\r\nd\r\n"
		"$16\r\n7364560745865216\r\n$1\r\ng\r\n$18\r\n"
		"100000000000000000\r\n$1\r\n"
		"j\r\n$3\r\ninf\r\n"},
	    {"ZINCRBY z 0.2 a", "$19\r\n0.30000000000000004\r\n"},
	    {"ZADD z 1e400 k", "-ERR value is not a valid float\r\n"},
	    {"ZSCORE z e", "$15\r\n1797988462.9861\r\n"},
	};

	RUN_ROWS(rows);
}

static void
ranges_are_by_rank_score_or_member(void)
{
	static const struct resp_row rows[] = {
	    {"ZADD z 1 a 2 b 3 c 3 d 5 e", ":5\r\n"},
	    {"ZRANGE z 1 2", "*2\r\n$1\r\nb\r\n$1\r\nc\r\n"},
	    {"ZRANGE z -2 -1 WITHSCORES",
		"*4\r\n$1\r\nd\r\n$1\r\n3\r\n$1\r\ne\r\n$1\r\n5\r\n"},
	    {"ZRANGE z 3 1", "*0\r\n"},
	    {"ZRANGE z 0 0 REV", "*1\r\n$1\r\ne\r\n"},
	    {"ZRANGE z (1 3 BYSCORE",
		"*3\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n"},
	    {"ZRANGE z (1 3 BYSCORE LIMIT 1 1", "*1\r\n$1\r\nc\r\n"},
	    {"ZRANGE z 3 (1 BYSCORE REV WITHSCORES",
		"*6\r\n$1\r\nd\r\n$1\r\n3\r\n$1\r\nc\r\n$1\r\n3\r\n$1\r\n"
		"b\r\n$1\r\n2\r\n"},
	    {"ZRANGE z -inf +inf BYSCORE LIMIT -1 5", "*0\r\n"},
	    {"ZRANGE z 0 1 LIMIT 0 1",
		"-ERR syntax error, LIMIT is only supported in combination "
		"with either BYSCORE or BYLEX\r\n"},
	    {"ZRANGE z - + BYLEX WITHSCORES",
		"-ERR syntax error, WITHSCORES not supported in combination "
		"with BYLEX\r\n"},
	    {"ZRANGE z a b",
		"-ERR value is not an integer or out of range\r\n"},
	    {"ZRANGE z a b BYSCORE", "-ERR min or max is not a float\r\n"},
	    {"ZRANGE z a b BYLEX",
		"-ERR min or max not valid string range item\r\n"},
	    {"ZRANGE none 0 -1", "*0\r\n"},
	    {"ZREVRANGE z 0 1", "*2\r\n$1\r\ne\r\n$1\r\nd\r\n"},
	    {"ZRANGEBYSCORE z (3 inf", "*1\r\n$1\r\ne\r\n"},
	    {"ZREVRANGEBYSCORE z 3 -inf LIMIT 1 2",
		"*2\r\n$1\r\nc\r\n$1\r\nb\r\n"},
	    {"ZCOUNT z (1 3", ":3\r\n"},
	    {"ZRANK z c", ":2\r\n"},
	    {"ZREVRANK z c", ":2\r\n"},
	    {"ZRANK z none", "$-1\r\n"},
	    {"ZADD m 0 a 0 aa 0 b 0 c", ":4\r\n"},
	    {"ZRANGEBYLEX m [aa (c", "*2\r\n$2\r\naa\r\n$1\r\nb\r\n"},
	    {"ZRANGEBYLEX m - +",
		"*4\r\n$1\r\na\r\n$2\r\naa\r\n$1\r\nb\r\n$1\r\nc\r\n"},
	    {"ZRANGEBYLEX m + -", "*0\r\n"},
	    {"ZREVRANGEBYLEX m (c -",
		"*3\r\n$1\r\nb\r\n$2\r\naa\r\n$1\r\na\r\n"},
	    {"ZLEXCOUNT m (a +", ":3\r\n"},
	    {"ZLEXCOUNT m a +",
		"-ERR min or max not valid string range item\r\n"},
	};

	RUN_ROWS(rows);
}

static void
members_are_taken_from_either_end(void)
{
	static const struct resp_row rows[] = {
	    {"ZADD z 1 a 2 b 3 c 4 d 5 e", ":5\r\n"},
	    {"ZPOPMIN z", "*2\r\n$1\r\na\r\n$1\r\n1\r\n"},
	    {"ZPOPMAX z 2",
		"*4\r\n$1\r\ne\r\n$1\r\n5\r\n$1\r\nd\r\n$1\r\n4\r\n"},
	    {"ZPOPMIN z 0", "*0\r\n"},
	    {"ZPOPMIN z -1",
		"-ERR value is out of range, must be positive\r\n"},
	    {"ZPOPMIN none", "*0\r\n"},
	    {"ZMPOP 2 none z MAX",
		"*2\r\n$1\r\nz\r\n*1\r\n*2\r\n$1\r\nc\r\n$1\r\n3\r\n"},
	    {"ZMPOP 1 z MIN COUNT 5",
		"*2\r\n$1\r\nz\r\n*1\r\n*2\r\n$1\r\nb\r\n$1\r\n2\r\n"},
	    {"ZMPOP 1 z MIN", "*-1\r\n"},
	    {"ZMPOP 0 z MIN", "-ERR numkeys should be greater than 0\r\n"},
	    {"ZMPOP 1 z LEFT", "-ERR syntax error\r\n"},
	    {"ZMPOP 1 z MIN COUNT 0",
		"-ERR count should be greater than 0\r\n"},
	    {"EXISTS z", ":0\r\n"},
	};

	RUN_ROWS(rows);
}

static void
ranges_are_removed(void)
{
	static const struct resp_row rows[] = {
	    {"ZADD z 1 a 2 b 3 c 4 d 5 e", ":5\r\n"},
	    {"ZREMRANGEBYRANK z -1 -1", ":1\r\n"},
	    {"ZREMRANGEBYSCORE z (1 2", ":1\r\n"},
	    {"ZREMRANGEBYSCORE z 3 x", "-ERR min or max is not a float\r\n"},
	    {"ZRANGE z 0 -1", "*3\r\n$1\r\na\r\n$1\r\nc\r\n$1\r\nd\r\n"},
	    {"ZADD m 0 a 0 aa 0 b 0 c", ":4\r\n"},
	    {"ZREMRANGEBYLEX m [aa (c", ":2\r\n"},
	    {"ZREMRANGEBYLEX m + -", ":0\r\n"},
	    {"ZRANGE m 0 -1", "*2\r\n$1\r\na\r\n$1\r\nc\r\n"},
	    {"ZREMRANGEBYLEX m - +", ":2\r\n"},
	    {"EXISTS m", ":0\r\n"},
	};

	RUN_ROWS(rows);
}

static void
a_sorted_set_is_no_other_value(void)
{
	static const struct resp_row rows[] = {
	    {"SADD s a", ":1\r\n"},
	    {"ZADD z 1 a", ":1\r\n"},
	    {"ZADD s 1 a",
		"-WRONGTYPE Operation against a key holding the wrong kind of "
		"value\r\n"},
	    {"ZRANGE s 0 -1",
		"-WRONGTYPE Operation against a key holding the wrong kind of "
		"value\r\n"},
	    {"ZPOPMIN s",
		"-WRONGTYPE Operation against a key holding the wrong kind of "
		"value\r\n"},
	    {"ZMPOP 2 z s MIN",
		"*2\r\n$1\r\nz\r\n*1\r\n*2\r\n$1\r\na\r\n$1\r\n1\r\n"},
	    {"ZMPOP 2 z s MIN",
		"-WRONGTYPE Operation against a key holding the wrong kind of "
		"value\r\n"},
	    {"LPUSH z a", ":1\r\n"},
	    {"TYPE z", "+list\r\n"},
	    {"ZADD z 1 a",
		"-WRONGTYPE Operation against a key holding the wrong kind of "
		"value\r\n"},
	    {"TYPE z", "+list\r\n"},
	    {"SADD z a",
		"-WRONGTYPE Operation against a key holding the wrong kind of "
		"value\r\n"},
	    {"GET z",
		"-WRONGTYPE Operation against a key holding the wrong kind of "
		"value\r\n"},
	};

	RUN_ROWS(rows);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(members_have_scores),
	    SUITE_CASE(flags_say_which_scores_change),
	    SUITE_CASE(scores_are_written_as_numbers),
	    SUITE_CASE(ranges_are_by_rank_score_or_member),
	    SUITE_CASE(members_are_taken_from_either_end),
	    SUITE_CASE(ranges_are_removed),
	    SUITE_CASE(a_sorted_set_is_no_other_value),
	};

	return suite_run(
	    "resp_sorted_sets", cases, SUITE_COUNT(cases), argc, argv);
}
