/*
 * Random commands of consumer groups keep giving the same writes and replies,
 * down to the bytes of each node.
 *
 * The expected digests must never change, or replicas of different releases
 * diverge. So the seeds are fixed.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "tests/support/apply/digest_store.h"
#include "tests/support/suite.h"

#define BATCH_COUNT 1500u
#define PHASE_BATCHES 150u

struct workload {
	uint64_t seed;
	uint64_t group_count;
	uint64_t consumer_count;
	size_t name_bytes_max;
	uint64_t count_max; /* of the entries of one command */
	uint64_t digest;
};

static const struct workload *workload;
static struct digest_store store;
static struct apply *apply;
static struct batch_builder builder;
static struct batch_origin origin;
static uint64_t sequence;
static uint64_t now_ms;
static uint64_t last_id;
static struct rng rng;

static void
send_batch(void)
{
	struct apply_result result;
	struct batch batch;
	struct error err;

	now_ms += rng_below(&rng, 2);
	ASSERT_OK(batch_decode(batch_builder_finish(&builder, &origin, now_ms),
		      &batch, &err),
	    &err);
	ASSERT_OK(
	    apply_batch(apply, &batch, sequence, &store.store, &result, &err),
	    &err);
	sequence += 1 + batch.command_count;
	origin.answered = origin.number++;
	digest_store_add(&store, result.reply);
	batch_builder_reset(&builder);
}

static void
add_group(struct command command)
{
	CHECK(batch_builder_add(&builder, &command));
	batch_builder_end_group(&builder);
}

/* Frees the mutation. */
static void
add_mutation(struct buffer *mutation)
{
	add_group((struct command){.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("s"),
	    .value = buffer_slice(mutation),
	    .delta = elements_rules(buffer_slice(mutation))});
	buffer_deinit(mutation);
}

static void
add_entries(void)
{
	for (uint64_t i = rng_below(&rng, workload->count_max); i-- > 0;) {
		struct buffer mutation = {0};

		ordered_begin(&mutation,
		    &(struct ordered_change){
			.type = VALUE_STREAM, .op = ORDERED_PUT});
		stream_entry_append(&mutation,
		    (struct stream_id){.ms = ++last_id},
		    slice_of_string("\1f\5value"));
		add_mutation(&mutation);
	}
}

static struct slice
draw_name(uint64_t count, uint8_t name[1024])
{
	uint64_t number = rng_below(&rng, count);
	size_t size = 1 + number * 37 % workload->name_bytes_max;

	memset(name, 'n', size);
	name[size - 1] = (uint8_t)number;
	return slice_of(name, size);
}

/* Adjacent or scattered ids, mostly of recent entries. */
static void
draw_ids(struct buffer *ids)
{
	uint64_t back = rng_below(&rng, 1 + rng_below(&rng, 1 + last_id));
	uint64_t gap_max = 1 + 4 * rng_below(&rng, 2);
	struct stream_id id = {.ms = last_id - back};

	for (uint64_t i = rng_below(&rng, 8 * workload->count_max); i-- > 0;) {
		stream_entry_append(ids, id, SLICE_EMPTY);
		id.ms += 1 + rng_below(&rng, gap_max);
	}
}

static struct group_change
draw_operation(bool drains)
{
	uint64_t choice = rng_below(&rng, 400);

	if (choice < 20)
		return (struct group_change){.op = ORDERED_GROUP,
		    .variant = choice < 17 ? GROUP_CREATE
			: choice < 19      ? GROUP_SET_ID
					   : GROUP_DESTROY,
		    .options = GROUP_MAKE_STREAM,
		    .id.ms = rng_below(&rng, 1 + last_id)};
	if (choice < 40)
		return (struct group_change){.op = ORDERED_CONSUMER,
		    .variant = choice < 39 ? CONSUMER_CREATE : CONSUMER_DELETE};
	if (choice < 80)
		return (struct group_change){.op = ORDERED_DELIVER,
		    .variant = choice < 60 ? DELIVER_CLAIM : DELIVER_AUTOCLAIM,
		    .options = choice % 4 == 0 ? GROUP_FORCE : 0};
	if (choice < (drains ? 380 : 120))
		return (struct group_change){.op = ORDERED_ACK};
	return (struct group_change){
	    .op = ORDERED_DELIVER, .options = choice % 8 ? 0 : GROUP_HISTORY};
}

static void
add_random_change(bool drains)
{
	struct group_change change = draw_operation(drains);
	struct buffer mutation = {0};
	struct buffer ids = {0};
	uint8_t names[2][1024];

	change.group = draw_name(workload->group_count, names[0]);
	change.consumer = draw_name(workload->consumer_count, names[1]);
	change.count = 1 + (int64_t)rng_below(&rng, workload->count_max);
	if (change.op == ORDERED_ACK ||
	    (change.op == ORDERED_DELIVER && change.variant == DELIVER_CLAIM))
		draw_ids(&ids);
	change.ids = buffer_slice(&ids);
	group_change_encode(&change, &mutation);
	buffer_deinit(&ids);
	add_mutation(&mutation);
}

static void
run_workload(void)
{
	digest_store_init(&store);
	apply = apply_create();
	origin = (struct batch_origin){.writer = {1}};
	rng.state = workload->seed;
	now_ms = 1700000000000u;
	sequence = 1;
	last_id = 0;
	send_batch();
	add_group(command_enable_apply_v4());
	for (unsigned i = 0; i < BATCH_COUNT; i++) {
		bool drains = i / PHASE_BATCHES % 2 != 0;

		if (!drains)
			add_entries();
		for (uint64_t left = 1 + rng_below(&rng, 8); left > 0; left--)
			add_random_change(drains);
		send_batch();
	}
	printf("digest 0x%016" PRIx64 "\n", store.digest);
	CU_ASSERT_EQUAL(store.digest, workload->digest);
	apply_close(apply);
	digest_store_deinit(&store);
}

static void
groups_are_stored_as_by_the_released_code(void)
{
	static const struct workload workloads[] = {
	    {1, 1, 1, 1, 2, 0xd207a2dc9305fc32},
	    {2, 1, 5, 10, 40, 0x8bc7842b19af42f3},
	    {3, 4, 60, 30, 10, 0xece5e9d38dfdd5a4},
	    {4, 3, 8, 200, 10, 0x6ea3825b5cf9f917},
	    {5, 12, 20, 1000, 6, 0xc0a399864476f85d},
	};

	for (size_t i = 0; i < sizeof(workloads) / sizeof(workloads[0]); i++) {
		workload = &workloads[i];
		run_workload();
	}
	batch_builder_deinit(&builder);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(groups_are_stored_as_by_the_released_code),
	};

	return suite_run(
	    "group_digests", cases, SUITE_COUNT(cases), argc, argv);
}
