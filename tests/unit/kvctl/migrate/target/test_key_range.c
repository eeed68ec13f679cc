#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "kvctl/migrate/target/key_range.h"
#include "tests/support/suite.h"
#include "tests/support/words.h"

static void
commands_are_taken_by_their_keys(void)
{
	static const struct {
		const char *line;
		enum key_share share;
		const char *kept;
	} rows[] = {
	    {"set s:1 v", KEYS_ALL, ""},
	    {"SET t s:1", KEYS_NONE, ""},
	    {"DEL s:1 t s:2 a", KEYS_SOME, "DEL s:1 s:2"},
	    {"MSET a 1 s:1 2 t 3", KEYS_SOME, "MSET s:1 2"},
	    {"DEL s:1 s:2", KEYS_ALL, ""},
	    {"RENAME s:1 t", KEYS_MIXED, ""},
	    {"BITOP and s:1 s:2 t", KEYS_MIXED, ""},
	    {"BITOP and s:1 s:2 s:3", KEYS_ALL, ""},
	    {"ZUNIONSTORE s:1 2 s:2 t WEIGHTS 1 2", KEYS_MIXED, ""},
	    {"ZUNIONSTORE s:1 2 s:2 s:3 WEIGHTS 1 2", KEYS_ALL, ""},
	    {"SORT a STORE t", KEYS_NONE, ""},
	    {"SORT a STORE s:1", KEYS_MIXED, ""},
	    {"EVAL text 1 s:1 t", KEYS_ALL, ""},
	    {"EVAL text 2 s:1 t", KEYS_MIXED, ""},
	    {"SORT s:1 GET store ALPHA", KEYS_ALL, ""},
	    {"GEORADIUS s:1 0 0 1 km STOREDIST t", KEYS_MIXED, ""},
	    {"LMPOP 2 a t LEFT", KEYS_NONE, ""},
	    {"XGROUP CREATE t s:1 0", KEYS_NONE, ""},
	    {"XGROUP", KEYS_ALL, ""},
	    {"XNACK t s:1", KEYS_NONE, ""},
	    {"NOSUCH t", KEYS_ALL, ""},
	};
	const struct import_range range = {
	    slice_of_string("s:"), slice_of_string("s;"), NULL};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct slice words[WORDS_MAX];
		struct buffer text = {0};
		size_t count = split(rows[i].line, words);

		CU_ASSERT_EQUAL(
		    key_range_share(&range, words, &count), rows[i].share);
		for (size_t at = 0; rows[i].share == KEYS_SOME && at < count;
		     at++) {
			buffer_printf(&text, at > 0 ? " " : "");
			buffer_append_slice(&text, words[at]);
		}
		CU_ASSERT_TRUE(slice_equal(
		    buffer_slice(&text), slice_of_string(rows[i].kept)));
		buffer_deinit(&text);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(commands_are_taken_by_their_keys),
	};

	return suite_run("key_range", cases, SUITE_COUNT(cases), argc, argv);
}
