#include <string.h>

#include "common/base/buffer.h"
#include "common/base/word.h"
#include "common/protocols/commands/key_spec.h"
#include "tests/support/suite.h"
#include "tests/support/words.h"

static const struct row {
	const char *name;
	struct key_spec keys[KEY_SPECS_MAX];
} table[] = {
#define RESP_COMMAND(name, handler, arity, route, operation, flags, \
    categories, tips, keys, ...)                                    \
	{name, {keys}},
#include "common/protocols/commands/redis_commands.def"
};

/* Lists the keys of a call, each with the first flag of its use. */
static void
describe(const char *line, struct buffer *text)
{
	static const char *const names[] = {"RO", "RW", "OW", "RM"};
	struct slice words[WORDS_MAX];
	uint32_t count = (uint32_t)split(line, words);
	const struct row *row = table;
	struct resp_keys keys;

	while (!slice_is_word(words[0], row->name))
		row++;
	keys = key_specs_find(row->keys, words, count);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;) {
		unsigned uses = key_specs_uses(row->keys, words, count, i);

		buffer_append_slice(text, words[i]);
		buffer_printf(text, ":%s ", names[__builtin_ctz(uses)]);
	}
}

static void
each_form_finds_its_keys(void)
{
	static const char *const rows[][2] = {
	    {"ping a", ""},
	    {"kv.list a", ""},
	    {"get", ""},
	    {"set a 1", "a:OW "},
	    {"set a 1 GET", "a:RW "},
	    {"bitfield a get u1 0", "a:RO "},
	    {"bitfield a set u1 0 1", "a:RW "},
	    {"mset a 1 b 2", "a:OW b:OW "},
	    {"blpop a b 0", "a:RW b:RW "},
	    {"bitop and a b c", "a:OW b:RO c:RO "},
	    {"eval text 1 a b", "a:RW "},
	    {"eval text 3 a b", ""},
	    {"msetex 2 a 1 b 2 nx", "a:OW b:OW "},
	    {"zunionstore a 2 b c weights 1 2", "a:OW b:RO c:RO "},
	    {"zunionstore a -1 b", "a:OW "},
	    {"xreadgroup group streams c streams a b 0 0", "a:RO b:RO "},
	    {"xread streams a b 0", ""},
	    {"sort a store b store c get store alpha", "a:RO c:OW "},
	    {"sort_ro a store b", "a:RO "},
	    {"georadius a 0 0 1 km store b storedist c", "a:RO c:OW "},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct buffer text = {0};

		describe(rows[i][0], &text);
		CU_ASSERT_TRUE(slice_equal(
		    buffer_slice(&text), slice_of_string(rows[i][1])));
		buffer_deinit(&text);
	}
}

/* The reader supports no other combination of specifications. */
static void
further_keys_follow_one_fixed_key(void)
{
	for (size_t i = 0; i < SUITE_COUNT(table); i++) {
		const struct key_spec *keys = table[i].keys;

		if (keys[1].form == SPEC_NONE)
			continue;
		CU_ASSERT_EQUAL(keys[0].form, SPEC_RANGE);
		CU_ASSERT_EQUAL(keys[0].last, keys[0].index);
		CU_ASSERT_NOT_EQUAL(keys[1].form, SPEC_STREAMS);
		if (keys[1].form == SPEC_RANGE) {
			CU_ASSERT_EQUAL(keys[1].index, keys[0].index + 1);
			CU_ASSERT_EQUAL(keys[1].step, 1);
		}
		if (keys[2].form != SPEC_NONE)
			CU_ASSERT_TRUE(keys[2].form == SPEC_GEO_STOREDIST ||
			    keys[2].form == SPEC_SORT_STORE);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_form_finds_its_keys),
	    SUITE_CASE(further_keys_follow_one_fixed_key),
	};

	return suite_run("key_spec", cases, SUITE_COUNT(cases), argc, argv);
}
