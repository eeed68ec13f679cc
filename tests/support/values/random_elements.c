#include "tests/support/values/random_elements.h"

#include <string.h>

#include "common/base/check.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"

#define COUNT_MAX 4

/* Ordered values are trimmed to this length, to keep them small. */
#define LENGTH_MAX 30

static struct slice
random_member(struct rng *rng)
{
	static const char members[] = "abcdefgh";

	return slice_of(members + rng_below(rng, 8), 1);
}

static void
add_ordered(struct rng *rng, struct buffer *list, enum value_type type)
{
	uint8_t score[SCORE_BYTES];

	score_store(score, (double)rng_below(rng, 9) / 4);
	ordered_add(
	    list, type, random_member(rng), slice_of(score, sizeof(score)));
}

static void
random_ordered(struct rng *rng, enum value_type type, struct buffer *list)
{
	static const enum ordered_op ops[] = {ORDERED_PUT, ORDERED_PUT,
	    ORDERED_PUT, ORDERED_REPLACE, ORDERED_REMOVE, ORDERED_TAKE,
	    ORDERED_CUT, ORDERED_INSERT};
	bool is_list = type == VALUE_LIST;
	struct ordered_change change = {
	    .type = type, .op = ops[rng_below(rng, is_list ? 8 : 7)]};
	uint64_t count = 1;

	switch (change.op) {
	case ORDERED_PUT:
		/* LIST_RIGHT, and LIST_IF_PRESENT or ZSET_IF_PRESENT. */
		change.flags = (uint32_t)rng_below(rng, is_list ? 4 : 3);
		count = 1 + rng_below(rng, COUNT_MAX);
		break;
	case ORDERED_REPLACE:
		count = 1 + rng_below(rng, COUNT_MAX);
		break;
	case ORDERED_REMOVE:
		change.first = is_list ? (int64_t)rng_below(rng, 5) - 2 : 0;
		break;
	case ORDERED_TAKE:
		change.flags = (uint32_t)rng_below(rng, 2);
		change.first = (int64_t)rng_below(rng, 3);
		count = 0;
		break;
	case ORDERED_CUT:
		/* A list keeps what is between, a sorted set what is not. */
		change.first = is_list ? (int64_t)rng_below(rng, 3) : 3;
		change.second = is_list ? LENGTH_MAX : -1;
		count = 0;
		break;
	default:
		change.flags = (uint32_t)rng_below(rng, 2);
		count = 2;
		break;
	}
	ordered_begin(list, &change);
	for (; count > 0; count--)
		add_ordered(rng, list, type);
}

static void
random_unordered(struct rng *rng, enum value_type type, struct buffer *list)
{
	static const enum elements_op ops[] = {
	    ELEMENTS_REMOVE, ELEMENTS_PUT, ELEMENTS_PUT, ELEMENTS_REPLACE};
	static const char values[] = "0123456789";

	elements_begin(list, ops[rng_below(rng, 4)], type);
	for (uint64_t n = 1 + rng_below(rng, COUNT_MAX); n > 0; n--)
		elements_add(list, random_member(rng),
		    slice_of(values, rng_below(rng, sizeof(values))));
}

void
random_elements(struct rng *rng, enum value_type type,
    uint8_t bytes[RANDOM_ELEMENTS_BYTES], struct command *command)
{
	struct buffer list = {0};

	(value_type_is_ordered(type) ? random_ordered : random_unordered)(
	    rng, type, &list);
	CHECK(buffer_size(&list) <= RANDOM_ELEMENTS_BYTES);
	memcpy(bytes, buffer_slice(&list).data, buffer_size(&list));
	command->op = COMMAND_ELEMENTS;
	command->value = slice_of(bytes, buffer_size(&list));
	command->delta = elements_rules(command->value);
	buffer_deinit(&list);
}

enum value_type
random_type(struct rng *rng)
{
	static const enum value_type types[] = {
	    VALUE_HASH, VALUE_SET, VALUE_SORTED_SET, VALUE_LIST};

	return types[rng_below(rng, 4)];
}
