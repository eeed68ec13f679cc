/* test_value_parts - lists of parts come to the value that was cut. */
#include <string.h>

#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/value_parts.h"
#include "tests/support/suite.h"

#define ELEMENTS 500

/* Elements of some length, one of which is larger than a part. */
static struct packed
make(enum value_type type, struct buffer *row, unsigned count)
{
	static uint8_t bytes[5000];
	struct stream_state state = {.last = {9000, 7}, .added = 9999};
	uint8_t id[STREAM_ID_BYTES];
	uint8_t score[SCORE_BYTES] = {0};
	struct buffer fields = {0};

	for (unsigned i = 1; i <= count; i++) {
		size_t size = i == 300 ? sizeof(bytes) : 10 + i % 70;
		struct element element = {slice_of(bytes, size), SLICE_EMPTY};

		memcpy(bytes, &i, sizeof(i));
		if (type == VALUE_SORTED_SET)
			element.value = slice_of(score, sizeof(score));
		if (type == VALUE_STREAM) {
			buffer_clear(&fields, SIZE_MAX);
			varint_append(&fields, element.member.size);
			buffer_append_slice(&fields, element.member);
			varint_append(&fields, 0);
			stream_id_store(id, (struct stream_id){i, i % 3});
			element = (struct element){
			    slice_of(id, sizeof(id)), buffer_slice(&fields)};
		}
		(void)element_store(
		    buffer_reserve(row, element_size(type, &element)), type,
		    &element);
		buffer_commit(row, element_size(type, &element));
	}
	if (type == VALUE_STREAM)
		stream_state_append(row, &state);
	buffer_deinit(&fields);
	return (struct packed){type, UINT32_MAX, buffer_slice(row)};
}

static void
parts_are_the_whole(void)
{
	static const enum value_type types[] = {
	    VALUE_SET, VALUE_LIST, VALUE_SORTED_SET, VALUE_STREAM};

	for (size_t t = 0; t < SUITE_COUNT(types); t++) {
		struct buffer row = {0};
		struct buffer list = {0};
		struct buffer all = {0};
		struct packed value = make(types[t], &row, ELEMENTS);
		struct value_parts parts;
		unsigned lists = 0;

		value_parts_init(&parts, value, 1000);
		for (; value_parts_next(&parts, &list); lists++) {
			struct slice bytes = buffer_slice(&list);
			struct slice named = elements_named(bytes).elements;

			CU_ASSERT_EQUAL(
			    elements_mutation_op(bytes) == ELEMENTS_REPLACE,
			    lists == 0);
			CU_ASSERT_TRUE(lists == 0 || elements_continue(bytes));
			CU_ASSERT_TRUE(bytes.size <= 1000 || named.size > 5000);
			buffer_append_slice(&all, named);
			buffer_clear(&list, SIZE_MAX);
		}
		CU_ASSERT_TRUE(lists > 20);
		/* That of a stream has marks and a last id besides. */
		CU_ASSERT_TRUE(types[t] == VALUE_STREAM
			? buffer_size(&all) > value.elements.size
			: slice_equal(buffer_slice(&all), value.elements));
		buffer_deinit(&row);
		buffer_deinit(&list);
		buffer_deinit(&all);
	}
}

static void
what_is_small_is_one_list(void)
{
	for (unsigned count = 0; count < 3; count++) {
		struct buffer row = {0};
		struct buffer list = {0};
		struct packed value = make(VALUE_STREAM, &row, count);
		struct value_parts parts;

		value_parts_init(&parts, value, 1000);
		CU_ASSERT_TRUE(value_parts_next(&parts, &list));
		CU_ASSERT_TRUE(
		    slice_equal(elements_named(buffer_slice(&list)).elements,
			value.elements));
		CU_ASSERT_FALSE(value_parts_next(&parts, &list));
		buffer_deinit(&row);
		buffer_deinit(&list);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(parts_are_the_whole),
	    SUITE_CASE(what_is_small_is_one_list),
	};

	return suite_run("value_parts", cases, SUITE_COUNT(cases), argc, argv);
}
