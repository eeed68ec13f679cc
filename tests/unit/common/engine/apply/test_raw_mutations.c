/*
 * The binary protocol carries mutations as clients encode them, so any that the
 * decoder accepts must be applied or refused. These have extreme numbers, and
 * flags and elements that no Redis command combines.
 */
#include <math.h>

#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/sorted_set.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define STORES 60u
#define ATTEMPTS 6000u
#define OPERATIONS 16u

#define PICK(array) (array)[rng_below(&rng, SUITE_COUNT(array))]

static struct rng rng;

static int64_t
draw_number(void)
{
	static const int64_t numbers[] = {0, 0, 0, 0, 1, 1, -1, -1, 2, -2, 30,
	    UINT32_MAX, INT64_MAX, INT64_MAX - 1, INT64_MIN, INT64_MIN + 1};

	return PICK(numbers);
}

/* Each bit is set in one draw of four. */
static uint32_t
draw_flags(unsigned bits)
{
	uint64_t random = rng_next(&rng);

	return (uint32_t)(random & random >> 32) & ((1u << bits) - 1);
}

/* An even number of zeroes is valid as the fields of a stream entry. */
static struct slice
draw_bytes(void)
{
	static const char *const texts[] = {
	    "", "", "", "a", "1", "-1", "1e300", "inf", "\1f\1v", "\1f\1v"};
	static const uint8_t zeroes[3000];

	if (rng_below(&rng, 4) > 0)
		return slice_of_string(PICK(texts));
	return slice_of(
	    zeroes, rng_below(&rng, rng_below(&rng, 2) ? 18 : sizeof(zeroes)));
}

static struct stream_id
draw_id(void)
{
	struct stream_id id = {rng_below(&rng, 100), 0};

	if (rng_below(&rng, 8) == 0)
		id.ms = (uint64_t)draw_number();
	if (rng_below(&rng, 4) == 0)
		id.number = (uint64_t)draw_number();
	return id;
}

static void
add_element(struct buffer *mutation, enum value_type type)
{
	static const double scores[] = {0, 1, -1, 1e308, INFINITY, -INFINITY};
	struct slice member = draw_bytes();
	uint8_t score[SCORE_BYTES];

	score_store(score, PICK(scores));
	if (type == VALUE_STREAM)
		stream_entry_append(mutation, draw_id(), member);
	else if (type == VALUE_SORTED_SET)
		ordered_add(
		    mutation, type, member, slice_of(score, sizeof(score)));
	else
		ordered_add(mutation, type, member,
		    type == VALUE_HASH ? draw_bytes() : SLICE_EMPTY);
}

static void
begin_group_change(struct buffer *mutation, enum ordered_op op)
{
	struct group_change change = {.op = op, .group = slice_of_string("g")};

	change.variant = (enum group_variant)draw_flags(2);
	change.options = draw_flags(11);
	change.consumer = draw_bytes();
	change.id = draw_id();
	change.count = draw_number();
	change.now_ms = (uint64_t)draw_number();
	change.min_idle_ms = (uint64_t)draw_number();
	change.delivered_ms = draw_number();
	group_change_encode(&change, mutation);
}

static void
draw_mutation(struct buffer *mutation, enum value_type type)
{
	unsigned op =
	    rng_below(&rng, 3) == 0 ? 0 : (unsigned)rng_below(&rng, OPERATIONS);
	struct ordered_change change = {
	    .type = type, .op = (enum ordered_op)op};

	change.flags = draw_flags(7);
	change.first = draw_number();
	change.second = draw_number();
	if (type == VALUE_STREAM && group_change_is_op(change.op))
		begin_group_change(mutation, change.op);
	else if (value_type_is_ordered(type))
		ordered_begin(mutation, &change);
	else if (op == ELEMENTS_POP)
		elements_pop(
		    mutation, type, (uint32_t)change.first, rng_next(&rng));
	else if (op >= ELEMENTS_SET_FIELDS)
		field_change_begin(mutation,
		    &(struct field_change){(enum elements_op)op,
			(uint8_t)change.flags, (uint64_t)change.first,
			(uint64_t)change.second});
	else
		elements_begin(mutation, (enum elements_op)op, type);
	/* Some operations of a hash name fields without values. */
	if (type == VALUE_HASH && rng_below(&rng, 2) == 0)
		type = VALUE_SET;
	for (uint64_t left = rng_below(&rng, 4); left > 0; left--)
		add_element(mutation, type);
}

/* Returns false if the decoder refuses the mutation. */
static bool
add_command(struct batch_builder *batch, struct slice mutation)
{
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("k"),
	    .value = mutation};

	if (!elements_check(mutation))
		return false;
	command.delta = elements_rules(mutation) | ORDERED_RULES;
	return batch_builder_add(batch, &command);
}

static enum group_result
send_group(struct memory_store *store, struct batch_builder *batch)
{
	struct reply_cursor cursor;
	struct reply_group group;
	struct reply reply;

	batch_builder_end_group(batch);
	reply = memory_store_write(store, batch);
	cursor = reply_cursor_at_start(&reply);
	CU_ASSERT_TRUE_FATAL(reply_cursor_next_group(&cursor, &group));
	return group.result;
}

static void
accepted_mutations_never_abort(void)
{
	rng.state = suite_seed();
	for (unsigned i = 0; i < STORES; i++) {
		enum value_type type =
		    (enum value_type)(VALUE_HASH + i % VALUE_STREAM);
		const struct command rules = command_enable_apply_v4();
		struct memory_store *store = memory_store_create();
		struct batch_builder batch = {0};
		struct buffer mutation = {0};
		unsigned applied = 0;

		CU_ASSERT_TRUE(batch_builder_add(&batch, &rules));
		for (unsigned j = 0; j < ATTEMPTS; j++) {
			buffer_clear(&mutation, SIZE_MAX);
			draw_mutation(&mutation, type);
			if (add_command(&batch, buffer_slice(&mutation)) &&
			    rng_below(&rng, 3) > 0)
				applied +=
				    send_group(store, &batch) == GROUP_APPLIED;
		}
		CU_ASSERT_TRUE(applied > ATTEMPTS / 100);
		buffer_deinit(&mutation);
		batch_builder_deinit(&batch);
		memory_store_close(store);
	}
}

static void
xadd_whose_minid_has_a_value_is_refused(void)
{
	struct memory_store *store = memory_store_create();
	struct batch_builder batch = {0};
	struct buffer mutation = {0};

	ordered_begin(&mutation,
	    &(struct ordered_change){.type = VALUE_STREAM,
		.op = ORDERED_PUT,
		.flags = STREAM_BY_ID});
	stream_entry_append(
	    &mutation, (struct stream_id){1, 0}, slice_of_string("\1f\1v"));
	stream_entry_append(
	    &mutation, (struct stream_id){2, 0}, slice_of_string("x"));
	CU_ASSERT_TRUE_FATAL(add_command(&batch, buffer_slice(&mutation)));
	CU_ASSERT_EQUAL(send_group(store, &batch), GROUP_REFUSED);
	buffer_deinit(&mutation);
	batch_builder_deinit(&batch);
	memory_store_close(store);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(accepted_mutations_never_abort),
	    SUITE_CASE(xadd_whose_minid_has_a_value_is_refused),
	};

	return suite_run(
	    "raw_mutations", cases, SUITE_COUNT(cases), argc, argv);
}
