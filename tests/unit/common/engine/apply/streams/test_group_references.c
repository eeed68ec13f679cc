/* DELREF and ACKED of XDELEX and XACKDEL, in streams with many groups. */
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/rng.h"
#include "common/base/limits.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/group_table.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define GROUPS_MAX 1000u
#define ENTRY_COUNT 200u
#define IDS_MAX 100u

struct model_group {
	char name[16];
	uint64_t delivered;
	bool is_pending[ENTRY_COUNT + 1];
};

static struct apply_fixture fixture;
static struct reply_command result;
static struct model_group groups[GROUPS_MAX];
static size_t group_count;

/* Applies and frees a mutation. */
static enum group_result
apply_mutation(struct buffer *mutation)
{
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("s"),
	    .value = buffer_slice(mutation),
	    .delta = elements_rules(buffer_slice(mutation))};
	enum group_result outcome =
	    apply_fixture_one(&fixture, &command, &result);

	buffer_deinit(mutation);
	return outcome;
}

static void
add_records(struct group_table *table, const struct model_group *group)
{
	struct group_record record = {.kind = RECORD_GROUP,
	    .group = slice_of_string(group->name),
	    .id.ms = group->delivered};

	group_table_add(table, &record);
	record.kind = RECORD_PENDING;
	for (record.id.ms = 1; record.id.ms <= ENTRY_COUNT; record.id.ms++)
		if (group->is_pending[record.id.ms])
			group_table_add(table, &record);
}

/* Stores the entries, and the groups of the model. */
static void
start_stream(void)
{
	struct group_table table = {0};
	struct buffer mutation = {0};

	apply_fixture_init(&fixture, 1);
	elements_begin_value(&mutation, VALUE_STREAM, true);
	for (uint64_t ms = 1; ms <= ENTRY_COUNT; ms++)
		stream_entry_append(&mutation, (struct stream_id){.ms = ms},
		    slice_of_string("\1f\1v"));
	CU_ASSERT_EQUAL(apply_mutation(&mutation), GROUP_APPLIED);
	ordered_begin(&mutation,
	    &(struct ordered_change){.type = VALUE_STREAM, .op = ORDERED_LOAD});
	for (size_t i = 0; i < group_count; i++)
		add_records(&table, &groups[i]);
	CU_ASSERT_TRUE(group_table_sort(&table));
	group_table_encode(&table, &mutation);
	group_table_deinit(&table);
	CU_ASSERT_EQUAL(apply_mutation(&mutation), GROUP_APPLIED);
}

/* Names differ in length, so groups and pending lists have different orders. */
static void
reset_groups(size_t count)
{
	group_count = count;
	for (size_t i = 0; i < count; i++) {
		groups[i] = (struct model_group){.delivered = ENTRY_COUNT};
		snprintf(
		    groups[i].name, sizeof(groups[i].name), "g%u", (unsigned)i);
	}
}

static enum group_result
acknowledge(struct group_change change, const uint64_t *ids, size_t count)
{
	struct buffer mutation = {0};
	struct buffer row = {0};

	for (size_t i = 0; i < count; i++)
		stream_entry_append(
		    &row, (struct stream_id){.ms = ids[i]}, SLICE_EMPTY);
	change.op = ORDERED_ACK;
	change.ids = buffer_slice(&row);
	group_change_encode(&change, &mutation);
	buffer_deinit(&row);
	return apply_mutation(&mutation);
}

/* Returns true if ACKED must keep the entry. */
static bool
update_model(const struct group_change *change, uint64_t id)
{
	bool is_needed = false;

	if (change->variant == ACK_AND_DELETE) {
		if (!groups[0].is_pending[id])
			return false;
		groups[0].is_pending[id] = false;
	}
	for (size_t i = 0; i < group_count; i++) {
		if (change->options == GROUP_DELETE_REFERENCES)
			groups[i].is_pending[id] = false;
		else
			is_needed |= groups[i].is_pending[id] ||
			    groups[i].delivered < id;
	}
	return is_needed;
}

static void
compare_random_command(struct rng *rng)
{
	const struct group_change change = {.variant = rng_below(rng, 2) == 0
		? ACK_AND_DELETE
		: ACK_DELETE_ONLY,
	    .options = rng_below(rng, 4) == 0 ? GROUP_DELETE_REFERENCES
					      : GROUP_IF_ACKED,
	    .group = slice_of_string(groups[0].name)};
	uint64_t first = 1 + rng_below(rng, ENTRY_COUNT);
	size_t count = 1 + rng_below(rng, 8);
	uint64_t ids[IDS_MAX];

	for (size_t i = 0; i < count; i++)
		ids[i] = 1 + (first + rng_below(rng, 20)) % ENTRY_COUNT;
	CU_ASSERT_EQUAL_FATAL(acknowledge(change, ids, count), GROUP_APPLIED);
	for (size_t i = 0; i < count; i++)
		CU_ASSERT_EQUAL(result.old.data[result.old.size - count + i] ==
			DELETION_REFERENCED,
		    update_model(&change, ids[i]));
}

/* XACK returns how many of the ids were pending. */
static void
compare_pending(const struct model_group *group)
{
	uint64_t ids[ENTRY_COUNT];
	int64_t expected = 0;

	for (uint64_t id = 1; id <= ENTRY_COUNT; id++) {
		ids[id - 1] = id;
		expected += group->is_pending[id];
	}
	CU_ASSERT_EQUAL(acknowledge((struct group_change){.variant = ACK_ONLY,
					.group = slice_of_string(group->name)},
			    ids, ENTRY_COUNT),
	    GROUP_APPLIED);
	CU_ASSERT_EQUAL(result.integer, expected);
}

static void
random_commands_agree_with_a_model(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (int round = 0; round < 20; round++) {
		reset_groups(1 + rng_below(&rng, 60));
		for (size_t i = 0; i < group_count; i++) {
			uint64_t id = 1 + rng_below(&rng, ENTRY_COUNT);
			uint64_t end =
			    id + rng_below(&rng, i % 13 == 0 ? 120 : 3);

			if (rng_below(&rng, 10) == 0)
				groups[i].delivered -= rng_below(&rng, 50);
			for (; id < end && id <= ENTRY_COUNT; id++)
				groups[i].is_pending[id] =
				    rng_below(&rng, 5) > 0;
		}
		start_stream();
		for (int i = 0; i < 60; i++)
			compare_random_command(&rng);
		for (size_t i = 0; i < group_count; i++)
			compare_pending(&groups[i]);
		apply_fixture_deinit(&fixture);
	}
}

static size_t
count_lookups(struct group_change change, size_t id_count)
{
	uint64_t ids[IDS_MAX];
	size_t count;

	reset_groups(GROUPS_MAX);
	for (size_t i = 0; i < group_count; i++)
		groups[i].is_pending[i % 2 == 0 ? 1 : ENTRY_COUNT] = true;
	for (size_t i = 0; i < id_count; i++) {
		ids[i] = 2 + i;
		groups[0].is_pending[ids[i]] = change.variant == ACK_AND_DELETE;
	}
	start_stream();
	count = fixture.map.get_count;
	change.group = slice_of_string(groups[0].name);
	CU_ASSERT_EQUAL(acknowledge(change, ids, id_count), GROUP_APPLIED);
	count = fixture.map.get_count - count;
	apply_fixture_deinit(&fixture);
	return count;
}

static void
further_ids_do_not_visit_unrelated_groups(void)
{
	const struct group_change changes[] = {
	    {.variant = ACK_DELETE_ONLY, .options = GROUP_DELETE_REFERENCES},
	    {.variant = ACK_DELETE_ONLY, .options = GROUP_IF_ACKED},
	    {.variant = ACK_AND_DELETE, .options = GROUP_DELETE_REFERENCES},
	    {.variant = ACK_AND_DELETE, .options = GROUP_IF_ACKED},
	};

	for (size_t i = 0; i < SUITE_COUNT(changes); i++)
		CU_ASSERT_TRUE(count_lookups(changes[i], IDS_MAX) <
		    count_lookups(changes[i], 1) + IDS_MAX * 50);
}

static void
without_apply_v2_each_id_is_charged_for_every_group(void)
{
	const struct group_change change = {
	    .variant = ACK_DELETE_ONLY, .options = GROUP_DELETE_REFERENCES};
	static uint64_t ids[4000];
	size_t bytes = 0;
	size_t count;

	reset_groups(GROUPS_MAX);
	for (size_t i = 0; i < GROUPS_MAX; i++)
		bytes += STREAM_ID_BYTES + strlen(groups[i].name);
	count = BATCH_EXPANSION_BYTES_MAX / u64_max(bytes, 1);
	CU_ASSERT_TRUE_FATAL(count < SUITE_COUNT(ids));
	start_stream();
	CU_ASSERT_EQUAL(acknowledge(change, ids, count - 1), GROUP_APPLIED);
	CU_ASSERT_EQUAL(acknowledge(change, ids, count + 1), GROUP_TOO_LARGE);
	apply_fixture_deinit(&fixture);
}

/* Sends ACKED or DELREF with the first and the last id, and many between. */
static enum group_result
delete_many_with_apply_v2(uint32_t options)
{
	const struct command enable = command_enable_apply_v2();
	static uint64_t ids[4000] = {1, ENTRY_COUNT};
	enum group_result outcome;

	for (size_t i = 2; i < SUITE_COUNT(ids); i++)
		ids[i] = 2;
	start_stream();
	CU_ASSERT_EQUAL(
	    apply_fixture_one(&fixture, &enable, &result), GROUP_APPLIED);
	outcome = acknowledge((struct group_change){.variant = ACK_DELETE_ONLY,
				  .options = options},
	    ids, SUITE_COUNT(ids));
	apply_fixture_deinit(&fixture);
	return outcome;
}

static void
with_apply_v2_only_visited_groups_are_charged(void)
{
	reset_groups(GROUPS_MAX);
	for (size_t i = 0; i < GROUPS_MAX; i++)
		groups[i].is_pending[1] = true;
	CU_ASSERT_EQUAL(
	    delete_many_with_apply_v2(GROUP_DELETE_REFERENCES), GROUP_APPLIED);
	CU_ASSERT_EQUAL(
	    delete_many_with_apply_v2(GROUP_IF_ACKED), GROUP_APPLIED);
	/* Now each id is within the pending list of every group. */
	for (size_t i = 0; i < GROUPS_MAX; i++)
		groups[i].is_pending[ENTRY_COUNT] = true;
	CU_ASSERT_EQUAL(
	    delete_many_with_apply_v2(GROUP_IF_ACKED), GROUP_TOO_LARGE);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(random_commands_agree_with_a_model),
	    SUITE_CASE(further_ids_do_not_visit_unrelated_groups),
	    SUITE_CASE(without_apply_v2_each_id_is_charged_for_every_group),
	    SUITE_CASE(with_apply_v2_only_visited_groups_are_charged),
	};

	return suite_run(
	    "group_references", cases, SUITE_COUNT(cases), argc, argv);
}
