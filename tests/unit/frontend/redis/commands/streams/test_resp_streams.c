/*
 * test_resp_streams - the commands on streams.
 *
 * The replies here are those of Redis 7.0.15.
 */
#include <stdio.h>
#include <string.h>

#include "tests/support/memory/resp_rows.h"
#include "tests/support/suite.h"

#define RUN_ROWS(rows) resp_rows_run(rows, SUITE_COUNT(rows))

static void
entries_are_added_and_read(void)
{
	static const struct resp_row rows[] = {
	    {"XADD s 1-1 a b", "$3\r\n1-1\r\n"},
	    {"XADD s 1-* a b c d", "$3\r\n1-2\r\n"},
	    {"XADD s 3 e f", "$3\r\n3-0\r\n"},
	    {"XADD s 3-0 e f",
		"-ERR The ID specified in XADD is equal or smaller than the "
		"target stream top item\r\n"},
	    {"XADD s 0 e f",
		"-ERR The ID specified in XADD must be greater than 0-0\r\n"},
	    {"XADD s x e f",
		"-ERR Invalid stream ID specified as stream command "
		"argument\r\n"},
	    {"XADD s 4 e",
		"-ERR wrong number of arguments for 'xadd' command\r\n"},
	    {"XADD none NOMKSTREAM 1 a b", "$-1\r\n"},
	    {"XLEN s", ":3\r\n"},
	    {"XLEN none", ":0\r\n"},
	    {"XRANGE s - +",
		"*3\r\n*2\r\n$3\r\n1-1\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n*2\r\n"
		"$3\r\n1-2\r\n*4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\n"
		"d\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\ne\r\n$1\r\nf\r\n"},
	    {"XRANGE s 1 (3",
		"*3\r\n*2\r\n$3\r\n1-1\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n*2\r\n"
		"$3\r\n1-2\r\n*4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\n"
		"d\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\ne\r\n$1\r\nf\r\n"},
	    {"XRANGE s (1-1 3 COUNT 1",
		"*1\r\n*2\r\n$3\r\n1-2\r\n*4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\n"
		"c\r\n$1\r\nd\r\n"},
	    {"XREVRANGE s + 1-2",
		"*2\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\ne\r\n$1\r\nf\r\n*2\r\n"
		"$3\r\n1-2\r\n*4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\n"
		"d\r\n"},
	    {"XREVRANGE s + - COUNT 1",
		"*1\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\ne\r\n$1\r\nf\r\n"},
	    {"XRANGE s - + COUNT 0", "*-1\r\n"},
	    {"XRANGE s (x +",
		"-ERR Invalid stream ID specified as stream command "
		"argument\r\n"},
	    {"XRANGE s - (0-0", "-ERR invalid end ID for the interval\r\n"},
	    {"XRANGE s - + COUNT", "-ERR syntax error\r\n"},
	    {"COMMAND GETKEYS xread count 2 streams a b 0 $",
		"*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
	};

	RUN_ROWS(rows);
}

static void
entries_are_deleted(void)
{
	static const struct resp_row rows[] = {
	    {"XADD s 1 a b", "$3\r\n1-0\r\n"},
	    {"XADD s 2 a b", "$3\r\n2-0\r\n"},
	    {"XADD s 3 a b", "$3\r\n3-0\r\n"},
	    {"XADD s 4 a b", "$3\r\n4-0\r\n"},
	    {"XDEL s 2 9 2", ":1\r\n"},
	    {"XDEL s x",
		"-ERR Invalid stream ID specified as stream command "
		"argument\r\n"},
	    {"XDEL none x", ":0\r\n"},
	    {"XTRIM s MAXLEN 2", ":1\r\n"},
	    {"XTRIM s MINID 4", ":1\r\n"},
	    {"XTRIM s MAXLEN ~ 1", ":0\r\n"},
	    {"XTRIM s MAXLEN 1 LIMIT 5",
		"-ERR syntax error, LIMIT cannot be used without the special "
		"~ option\r\n"},
	    {"XTRIM s MAXLEN 1 MINID 5",
		"-ERR syntax error, MAXLEN and MINID options at the same "
		"time are not compatible\r\n"},
	    {"XTRIM s LIMIT 0",
		"-ERR syntax error, XTRIM must be called with a trimming "
		"strategy\r\n"},
	    {"XTRIM s MAXLEN -1", "-ERR The MAXLEN argument must be >= 0.\r\n"},
	    {"XADD s MAXLEN = 1 5 c d", "$3\r\n5-0\r\n"},
	    {"XRANGE s - +",
		"*1\r\n*2\r\n$3\r\n5-0\r\n*2\r\n$1\r\nc\r\n$1\r\nd\r\n"},
	    {"XDEL s 5", ":1\r\n"},
	    {"EXISTS s", ":1\r\n"},
	    {"XADD s 5 a b",
		"-ERR The ID specified in XADD is equal or smaller than the "
		"target stream top item\r\n"},
	    {"XINFO STREAM s",
		"*20\r\n$6\r\nlength\r\n:0\r\n$15\r\nradix-tree-keys\r\n"
		":0\r\n$16\r\nradix-tree-nodes\r\n:1\r\n$17\r\n"
		"last-generated-id\r\n$3\r\n5-0\r\n$20\r\n"
		"max-deleted-entry-id\r\n$3\r\n5-0\r\n$13\r\n"
		"entries-added\r\n:5\r\n$23\r\nrecorded-first-entry-id\r\n"
		"$3\r\n0-0\r\n$6\r\ngroups\r\n:0\r\n$11\r\nfirst-entry\r\n"
		"$-1\r\n$10\r\nlast-entry\r\n$-1\r\n"},
	};

	RUN_ROWS(rows);
}

static void
a_stream_knows_more_than_its_entries(void)
{
	static const struct resp_row rows[] = {
	    {"XADD s 5 a b", "$3\r\n5-0\r\n"},
	    {"XDEL s 5", ":1\r\n"},
	    {"XSETID s 9 ENTRIESADDED 7 MAXDELETEDID 5-1", "+OK\r\n"},
	    {"XADD s 9-* a b", "$3\r\n9-1\r\n"},
	    {"XINFO STREAM s FULL",
		"*18\r\n$6\r\nlength\r\n:1\r\n$15\r\nradix-tree-keys\r\n"
		":1\r\n$16\r\nradix-tree-nodes\r\n:2\r\n$17\r\n"
		"last-generated-id\r\n$3\r\n9-1\r\n$20\r\n"
		"max-deleted-entry-id\r\n$3\r\n5-1\r\n$13\r\n"
		"entries-added\r\n:8\r\n$23\r\nrecorded-first-entry-id\r\n"
		"$3\r\n9-1\r\n$7\r\nentries\r\n*1\r\n*2\r\n$3\r\n9-1\r\n"
		"*2\r\n$1\r\na\r\n$1\r\nb\r\n$6\r\ngroups\r\n*0\r\n"},
	    {"XSETID s 8",
		"-ERR The ID specified in XSETID is smaller than the target "
		"stream top item\r\n"},
	    {"XSETID s 10 ENTRIESADDED 0",
		"-ERR The entries_added specified in XSETID is smaller than "
		"the target stream length\r\n"},
	    {"XSETID none 8", "-ERR no such key\r\n"},
	    {"XINFO STREAM none", "-ERR no such key\r\n"},
	    {"XINFO STREAM s x",
		"-ERR unknown subcommand or wrong number of arguments for "
		"'STREAM'. Try XINFO HELP.\r\n"},
	    {"XADD s 18446744073709551615-18446744073709551615 a b",
		"$41\r\n18446744073709551615-18446744073709551615\r\n"},
	    {"XADD s * a b",
		"-ERR The stream has exhausted the last possible ID, unable "
		"to add more items\r\n"},
	    {"XRANGE s 10 +",
		"*1\r\n*2\r\n$41\r\n"
		"18446744073709551615-18446744073709551615\r\n*2\r\n$1\r\n"
		"a\r\n$1\r\nb\r\n"},
	};

	RUN_ROWS(rows);
}

static void
several_streams_are_read(void)
{
	static const struct resp_row rows[] = {
	    {"XADD s 1 a b", "$3\r\n1-0\r\n"},
	    {"XADD s 2 c d", "$3\r\n2-0\r\n"},
	    {"XADD t 5 e f", "$3\r\n5-0\r\n"},
	    {"XREAD STREAMS s none t 1 0 0",
		"*2\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n2-0\r\n*2\r\n$1\r\n"
		"c\r\n$1\r\nd\r\n*2\r\n$1\r\nt\r\n*1\r\n*2\r\n$3\r\n5-0\r\n"
		"*2\r\n$1\r\ne\r\n$1\r\nf\r\n"},
	    {"XREAD COUNT 1 STREAMS s t 0 $",
		"*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$1\r\n"
		"a\r\n$1\r\nb\r\n"},
	    {"XREAD STREAMS s 2", "*-1\r\n"},
	    {"XREAD BLOCK x STREAMS s 2",
		"-ERR timeout is not an integer or out of range\r\n"},
	    {"XREAD STREAMS s t 2",
		"-ERR Unbalanced 'xread' list of streams: for each stream "
		"key an ID or '$' must be specified.\r\n"},
	    {"XREAD STREAMS s >",
		"-ERR The > ID can be specified only when calling XREADGROUP "
		"using the GROUP <group> <consumer> option.\r\n"},
	    {"XREAD COUNT 1 s 2", "-ERR syntax error\r\n"},
	    {"SET a text", "+OK\r\n"},
	    {"XREAD STREAMS s a 0 0",
		"-WRONGTYPE Operation against a key holding the wrong kind "
		"of value\r\n"},
	    {"XADD a 1 a b",
		"-WRONGTYPE Operation against a key holding the wrong kind "
		"of value\r\n"},
	    {"XLEN a",
		"-WRONGTYPE Operation against a key holding the wrong kind "
		"of value\r\n"},
	};

	RUN_ROWS(rows);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(entries_are_added_and_read),
	    SUITE_CASE(entries_are_deleted),
	    SUITE_CASE(a_stream_knows_more_than_its_entries),
	    SUITE_CASE(several_streams_are_read),
	};

	return suite_run("resp_streams", cases, SUITE_COUNT(cases), argc, argv);
}
