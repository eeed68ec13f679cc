#include <string.h>

#include "common/base/buffer.h"
#include "common/engine/command/batch.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "frontend/core/worker/request.h"
#include "frontend/core/trace/trace_words.h"
#include "tests/support/suite.h"

static void
expect(struct buffer *line, const char *text)
{
	CU_ASSERT_TRUE(slice_equal(buffer_slice(line), slice_of_string(text)));
	buffer_clear(line, SIZE_MAX);
}

static void
no_byte_ends_a_line_or_a_word(void)
{
	struct trace_words words = {0};
	struct buffer line = {0};

	trace_words_add_string(&words, "set");
	trace_words_add_key(&words, slice_of("a\0\"\\\r\n", 6));
	trace_words_add(&words, slice_of("\x1b[2J\xc3\xa9\x7f", 7));
	trace_words_add_number(&words, -5);
	trace_words_print(&words, &line);
	expect(&line,
	    " \"set\" \"a\\x00\\\"\\\\\\r\\n\" \"\\x1b[2J\\xc3\\xa9\\x7f\" "
	    "\"-5\"");
	buffer_deinit(&line);
	trace_words_deinit(&words);
}

static void
short_line_counts_what_it_leaves_out(void)
{
	struct trace_words words = {0};
	struct buffer line = {0};
	char value[300];

	memset(value, 'v', sizeof(value));
	trace_words_add_string(&words, "set");
	trace_words_add_key(&words, slice_of_string("k"));
	trace_words_print_short(&words, &line);
	expect(&line, " \"set\" * \"k\"");
	trace_words_add(&words, slice_of(value, sizeof(value)));
	trace_words_print_short(&words, &line);
	CU_ASSERT_EQUAL(
	    buffer_size(&line), strlen(" \"set\" * \"k\" \"\"~44") + 256);
	buffer_clear(&line, SIZE_MAX);
	trace_words_clear(&words);
	for (int i = 0; i < 20; i++)
		trace_words_add_string(&words, "");
	trace_words_print_short(&words, &line);
	CU_ASSERT_EQUAL(buffer_size(&line), 16 * 3 + strlen(" ~4"));
	buffer_deinit(&line);
	trace_words_deinit(&words);
}

static void
prefix_is_that_of_a_key(void)
{
	struct trace_words words = {0};

	trace_words_add_string(&words, "set");
	trace_words_add_key(&words, slice_of_string("cart:1"));
	trace_words_add_string(&words, "user:1");
	CU_ASSERT_TRUE(
	    trace_words_have_prefix(&words, slice_of_string("cart:")));
	CU_ASSERT_FALSE(
	    trace_words_have_prefix(&words, slice_of_string("user:")));
	trace_words_deinit(&words);
}

static void
elements_are_words_of_redis(void)
{
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("k"),
	    .delta = ELEMENTS_RULES};
	struct batch_builder batch = {0};
	struct request request = {.batch = &batch};
	struct trace_words words = {0};
	struct buffer line = {0};
	struct buffer lists[2] = {0};

	elements_begin(&lists[0], ELEMENTS_REPLACE, VALUE_HASH);
	elements_add(&lists[0], slice_of_string("f"), slice_of_string("1"));
	elements_begin(&lists[1], ELEMENTS_REMOVE, VALUE_SET);
	elements_add(&lists[1], slice_of_string("m"), SLICE_EMPTY);
	for (int i = 0; i < 2; i++) {
		command.value = buffer_slice(&lists[i]);
		CU_ASSERT_TRUE(batch_builder_add(&batch, &command));
	}
	batch_builder_end_group(&batch);
	trace_words_add_written(&words, &request);
	trace_words_print(&words, &line);
	expect(&line,
	    " \"batch\" \"hset\" \"k\" \"f\" \"1\" \"srem\" \"k\" \"m\"");
	for (int i = 0; i < 2; i++)
		buffer_deinit(&lists[i]);
	buffer_deinit(&line);
	trace_words_deinit(&words);
	batch_builder_deinit(&batch);
}

/* The arguments between the key and the elements are as in Redis. */
static void
ordered_values_have_their_places(void)
{
	static const struct {
		struct ordered_change change;
		const char *elements[2];
		const char *line;
	} rows[] = {
	    {{.type = VALUE_LIST, .op = ORDERED_PUT, .flags = LIST_RIGHT},
		{"a", "b"}, " \"rpush\" \"k\" \"a\" \"b\""},
	    {{.type = VALUE_LIST, .op = ORDERED_TAKE, .first = 2}, {NULL, NULL},
		" \"lpop\" \"k\" \"2\""},
	    {{.type = VALUE_LIST, .op = ORDERED_SET, .first = -1}, {"a", NULL},
		" \"lset\" \"k\" \"-1\" \"a\""},
	    {{.type = VALUE_LIST, .op = ORDERED_CUT, .first = 1, .second = -2},
		{NULL, NULL}, " \"ltrim\" \"k\" \"1\" \"-2\""},
	    {{.type = VALUE_LIST, .op = ORDERED_INSERT}, {"a", "b"},
		" \"linsert\" \"k\" \"before\" \"a\" \"b\""},
	    {{.type = VALUE_SORTED_SET, .op = ORDERED_PUT}, {"a", "b"},
		" \"zadd\" \"k\" \"1.1\" \"a\" \"1.1\" \"b\""},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		enum value_type type = rows[i].change.type;
		struct command command = {.op = COMMAND_ELEMENTS,
		    .key = slice_of_string("k"),
		    .delta = ORDERED_RULES};
		struct batch_builder batch = {0};
		struct request request = {.batch = &batch};
		struct trace_words words = {0};
		struct buffer line = {0};
		struct buffer list = {0};
		uint8_t score[SCORE_BYTES];

		score_store(score, 1.1);
		ordered_begin(&list, &rows[i].change);
		for (int n = 0; n < 2 && rows[i].elements[n] != NULL; n++)
			ordered_add(&list, type,
			    slice_of_string(rows[i].elements[n]),
			    slice_of(score, sizeof(score)));
		command.value = buffer_slice(&list);
		CU_ASSERT_TRUE(batch_builder_add(&batch, &command));
		batch_builder_end_group(&batch);
		trace_words_add_written(&words, &request);
		trace_words_print(&words, &line);
		expect(&line, rows[i].line);
		buffer_deinit(&list);
		buffer_deinit(&line);
		trace_words_deinit(&words);
		batch_builder_deinit(&batch);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(no_byte_ends_a_line_or_a_word),
	    SUITE_CASE(short_line_counts_what_it_leaves_out),
	    SUITE_CASE(prefix_is_that_of_a_key),
	    SUITE_CASE(elements_are_words_of_redis),
	    SUITE_CASE(ordered_values_have_their_places),
	};

	return suite_run("trace_words", cases, SUITE_COUNT(cases), argc, argv);
}
