#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "kvctl/migrate/target/deadline.h"
#include "tests/support/suite.h"
#include "tests/support/words.h"

static void
commands_get_the_deadline_that_the_node_is_to_have(void)
{
	/* Received at 5000; what ends before 10000 is held. */
	static const struct {
		const char *sent;
		const char *written; /* NULL: as it was sent */
	} rows[] = {
	    {"EXPIRE k 1", "PEXPIREAT k 100000000006000"},
	    {"expire k 5 GT", "PEXPIREAT k 10000"},
	    {"PEXPIRE k 1", "PEXPIREAT k 100000000005001"},
	    {"PEXPIRE k -1", "PEXPIREAT k 100000000005000"},
	    {"EXPIREAT k 9", "PEXPIREAT k 100000000009000"},
	    {"PEXPIREAT k 9999", "PEXPIREAT k 100000000009999"},
	    {"PEXPIREAT k 10000", "PEXPIREAT k 10000"},
	    {"PEXPIREAT k 100000000000005", "PEXPIREAT k 99999999999999"},
	    {"EXPIRE k 9223372036854775807", "PEXPIREAT k 99999999999999"},
	    {"SETEX k 1 v", "SET k v PXAT 100000000006000"},
	    {"PSETEX k 1 EX", "SET k EX PXAT 100000000005001"},
	    {"SET k v", NULL},
	    {"SET k EX", NULL},
	    {"SET k v KEEPTTL", NULL},
	    {"SET k EX ex 1 NX", "SET k EX PXAT 100000000006000 NX"},
	    {"SET k v GET PXAT 20000", "SET k v GET PXAT 20000"},
	    {"GETEX k EXAT 1", "GETEX k PXAT 100000000001000"},
	    {"RESTORE k 0 x REPLACE", NULL},
	    {"RESTORE k 1 x REPLACE",
		"RESTORE k 100000000005001 x REPLACE ABSTTL"},
	    {"RESTORE k 1 x ABSTTL", "RESTORE k 100000000000001 x ABSTTL"},
	    {"HSET k EX 1", NULL},
	    {"MSETEX 2 EX 1 b PX NX EXAT 1",
		"MSETEX 2 EX 1 b PX NX PXAT 100000000001000"},
	    {"MSETEX 1 EX 1 KEEPTTL", NULL},
	    {"MSETEX 9 EX 1", NULL},
	    /* Fields are held beyond the horizon too, by 35184372088832. */
	    {"HPEXPIREAT k 20000 GT FIELDS 1 f",
		"HPEXPIREAT k 35184372108832 GT FIELDS 1 f"},
	    {"HEXPIRE k 1 FIELDS 1 f",
		"HPEXPIREAT k 35184372094832 FIELDS 1 f"},
	    {"HEXPIREAT k 70000000000 FIELDS 1 f",
		"HPEXPIREAT k 70368744177663 FIELDS 1 f"},
	    {"HSETEX k FNX PXAT 1 FIELDS 1 EX 1",
		"HSETEX k FNX PXAT 35184372088833 FIELDS 1 EX 1"},
	    {"HSETEX k FIELDS 1 EX 1 PXAT 1",
		"HSETEX k FIELDS 1 EX 1 PXAT 35184372088833"},
	    {"HSETEX k KEEPTTL FIELDS 1 EX 1", NULL},
	    {"HGETEX k FIELDS 2 EX 1 PX 1",
		"HGETEX k FIELDS 2 EX 1 PXAT 35184372093833"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct slice words[WORDS_MAX];
		struct timed_command timed = {.words = words,
		    .count = split(rows[i].sent, words),
		    .received_ms = 5000,
		    .horizon_ms = 10000};
		const char *wanted =
		    rows[i].written != NULL ? rows[i].written : rows[i].sent;
		struct buffer text = {0};

		timed_command_hold(&timed);
		CU_ASSERT_EQUAL(timed.holds_fields,
		    wanted[0] == 'H' && rows[i].written != NULL);
		for (size_t at = 0; at < timed.count; at++) {
			buffer_printf(&text, at > 0 ? " " : "");
			buffer_append_slice(&text, timed.words[at]);
		}
		CU_ASSERT_TRUE(
		    slice_equal(buffer_slice(&text), slice_of_string(wanted)));
		buffer_deinit(&timed.dump);
		buffer_deinit(&text);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(commands_get_the_deadline_that_the_node_is_to_have),
	};

	return suite_run("deadline", cases, SUITE_COUNT(cases), argc, argv);
}
