#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "kvctl/migrate/target/command_batch.h"
#include "kvctl/migrate/target/node_command.h"
#include "tests/support/suite.h"
#include "tests/support/words.h"

struct row {
	int database; /* that the source has selected */
	const char *sent;
	enum command_use use;
	const char *written; /* NULL: as it was sent */
};

static void
check(const struct import_scope *scope, const struct row *rows, size_t count)
{
	struct node_command made = {0};

	for (size_t i = 0; i < count; i++) {
		const char *wanted =
		    rows[i].written != NULL ? rows[i].written : rows[i].sent;
		struct slice words[WORDS_MAX];
		struct stream_command command = {
		    .words = words, .received_ms = 5000};
		struct buffer text = {0};

		command.count = split(rows[i].sent, words);
		CU_ASSERT_EQUAL(
		    node_command_make(&made, scope, rows[i].database,
			DEADLINE_HORIZON_NONE, &command),
		    rows[i].use);
		if (rows[i].use != COMMAND_WRITTEN)
			continue;
		for (size_t at = 0; at < made.count; at++) {
			buffer_printf(&text, at > 0 ? " " : "");
			buffer_append_slice(&text, made.words[at]);
		}
		CU_ASSERT_TRUE(
		    slice_equal(buffer_slice(&text), slice_of_string(wanted)));
		buffer_deinit(&text);
	}
	node_command_deinit(&made);
}

static void
all_databases_come_as_they_are(void)
{
	const struct import_scope scope = {.database = -1};
	static const struct row rows[] = {
	    {3, "SET a 1", COMMAND_WRITTEN, NULL},
	    {3, "SETEX a 1 v", COMMAND_WRITTEN, "SET a v PXAT 100000000006000"},
	    {3, "SET a 1 IFDNE 0123 KEEPTTL", COMMAND_WRITTEN,
		"SET a 1 KEEPTTL"},
	    {3, "SET a IFEQ IFEQ EX PXAT 7", COMMAND_WRITTEN,
		"SET a IFEQ PXAT 100000000000007"},
	    {3, "MOVE a 5", COMMAND_WRITTEN, NULL},
	    {3, "COPY a b DB 1", COMMAND_WRITTEN,
		"EVAL return redis.call(unpack(ARGV)) 0 COPY a b DB 1"},
	    {3, "XTRIM x MAXLEN = 5 LIMIT 10", COMMAND_WRITTEN,
		"XTRIM x MAXLEN = 5"},
	    {3, "XTRIM x MAXLEN ~ 5 LIMIT 10", COMMAND_WRITTEN, NULL},
	    {3, "XADD x KEEPREF IDMPAUTO p MINID = 6 LIMIT 5 7-1 IDMP v",
		COMMAND_WRITTEN, "XADD x MINID = 6 7-1 IDMP v"},
	    {3, "XADD x IDMP p i NOMKSTREAM 7-1 f v", COMMAND_WRITTEN,
		"XADD x NOMKSTREAM 7-1 f v"},
	    {3, "XADD x NOMKSTREAM MAXLEN 5 LIMIT 10 1-1 f v", COMMAND_WRITTEN,
		"XADD x NOMKSTREAM MAXLEN 5 1-1 f v"},
	    {3, "XADD x MAXLEN = 5 1-1 LIMIT 10", COMMAND_WRITTEN, NULL},
	    {3, "XTRIM x MAXLEN", COMMAND_WRITTEN, NULL},
	    {3, "XSETID x 1 ENTRIESADDED 2", COMMAND_WRITTEN,
		"XSETID x 1 MAXDELETEDID 0-0 ENTRIESADDED 2"},
	    {3, "XSETID x", COMMAND_WRITTEN, NULL},
	    {3, "XADD x IDMP p", COMMAND_WRITTEN, NULL},
	    {3, "XCFGSET x IDMP-DURATION 5", COMMAND_OUTSIDE, NULL},
	    {3, "FLUSHALL ASYNC", COMMAND_WRITTEN, NULL},
	};

	check(&scope, rows, sizeof(rows) / sizeof(rows[0]));
}

static void
one_database_comes_alone(void)
{
	const struct import_scope scope = {.database = 3, .target = 7};
	static const struct row rows[] = {
	    {3, "SET a 1", COMMAND_WRITTEN, NULL},
	    {0, "SET a 1", COMMAND_OUTSIDE, NULL},
	    {0, "FLUSHDB", COMMAND_OUTSIDE, NULL},
	    {3, "FLUSHDB", COMMAND_WRITTEN, NULL},
	    {0, "FLUSHALL", COMMAND_WRITTEN, "FLUSHDB"},
	    {3, "MOVE a 5", COMMAND_MIXED, NULL},
	    {0, "MOVE a 3", COMMAND_MIXED, NULL},
	    {0, "COPY a b DB 3", COMMAND_MIXED, NULL},
	    {0, "COPY a b", COMMAND_OUTSIDE, NULL},
	};

	check(&scope, rows, sizeof(rows) / sizeof(rows[0]));
}

static void
some_keys_come_alone(void)
{
	const struct import_scope scope = {.database = -1,
	    .keys = {slice_of_string("s:"), slice_of_string("s;")}};
	static const struct row rows[] = {
	    {0, "PEXPIREAT s:1 7", COMMAND_WRITTEN,
		"PEXPIREAT s:1 100000000000007"},
	    {0, "PEXPIREAT t 7", COMMAND_OUTSIDE, NULL},
	    {0, "DEL s:1 t", COMMAND_WRITTEN, "DEL s:1"},
	    {0, "MSETEX 2 t 1 s:1 2 NX PXAT 7", COMMAND_WRITTEN,
		"MSETEX 1 s:1 2 NX PXAT 100000000000007"},
	    {0, "MSETEX 1 t s:1 PXAT 7", COMMAND_OUTSIDE, NULL},
	    {0, "HPEXPIREAT t 7 FIELDS 1 s:1", COMMAND_OUTSIDE, NULL},
	    {0, "RENAME s:1 t", COMMAND_MIXED, NULL},
	    {0, "FLUSHDB", COMMAND_CLEARS, NULL},
	};

	check(&scope, rows, sizeof(rows) / sizeof(rows[0]));
}

/* A batch that is split at any cut continues with the rest. */
static void
a_batch_is_parted_at_its_cuts(void)
{
	struct command_batch batch = {0};
	char name[IMPORT_COMMAND_NAME_BYTES];

	for (uint32_t i = 0; i < 10; i++) {
		struct slice words[WORDS_MAX];
		const struct batch_cut place = {
		    .position = 100 + i, .database = 1, .selected = 2};
		size_t count = split(i % 2 == 0 ? "SET a 1" : "INCR b", words);

		command_batch_add(&batch, words, count);
		command_batch_cut(&batch, &place);
	}
	CU_ASSERT_TRUE(slice_equal(
	    slice_of(buffer_slice(&batch.bytes).data, batch.cuts[0].bytes),
	    slice_of_string("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n")));
	command_batch_drop(&batch, 6);
	CU_ASSERT_EQUAL(batch.start.position, 106);
	CU_ASSERT_EQUAL(batch.start.selected, 2);
	CU_ASSERT_EQUAL(batch.cut_count, 3);
	CU_ASSERT_EQUAL(batch.cuts[2].commands, 3);
	CU_ASSERT_EQUAL(batch.cuts[2].bytes, buffer_size(&batch.bytes));
	CU_ASSERT_TRUE(slice_equal(
	    slice_of(buffer_slice(&batch.bytes).data, batch.cuts[0].bytes),
	    slice_of_string("*2\r\n$4\r\nINCR\r\n$1\r\nb\r\n")));
	command_batch_name(&batch, 1, name);
	CU_ASSERT_STRING_EQUAL(name, "SET a 1");
	command_batch_deinit(&batch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(all_databases_come_as_they_are),
	    SUITE_CASE(one_database_comes_alone),
	    SUITE_CASE(some_keys_come_alone),
	    SUITE_CASE(a_batch_is_parted_at_its_cuts),
	};

	return suite_run("node_command", cases, SUITE_COUNT(cases), argc, argv);
}
