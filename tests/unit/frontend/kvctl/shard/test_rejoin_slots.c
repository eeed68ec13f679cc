#include "common/base/mem.h"
#include "frontend/kvctl/shard/rejoin_slots.h"
#include "tests/support/suite.h"

#define SLOT 7
#define MOVE_EPOCH 2

#define NONE                    \
	{                       \
		SLOTS_ABSENT, 0 \
	}
#define AT(state, epoch)             \
	{                            \
		SLOTS_##state, epoch \
	}

struct claim {
	enum slot_state state;
	uint64_t epoch;
};

/* Shard 1 rejoins. Its move, if it has one, takes SLOT to shard 2. */
struct situation {
	enum shard_state own_state;
	struct claim own;
	enum move_phase phase;
	enum shard_state other_state;
	struct claim other;
	struct claim row; /* of shard 1, in the map of shard 2 */
	struct claim result;
	struct claim claimed; /* the result with --claim */
};

static struct slot_table *
make_table(unsigned shard, struct claim claim)
{
	const uint8_t id[DEPLOYMENT_ID_BYTES] = {0};
	struct slot_table *table = slot_table_create(id, shard, shard);

	if (claim.state != SLOTS_ABSENT)
		slot_table_set(table,
		    &(struct slot_range){SLOT, SLOT, claim.state, claim.epoch});
	return table;
}

static void
check_decision(
    const struct deployment *deployment, bool claims, struct claim expected)
{
	struct slot_table *table =
	    rejoin_slots_decide(deployment, &deployment->shards[0], claims);

	CU_ASSERT_EQUAL(slot_table_state(table, SLOT), expected.state);
	if (slot_table_state(table, SLOT) != SLOTS_ABSENT)
		CU_ASSERT_EQUAL(
		    slot_table_seek(table, SLOT)->epoch, expected.epoch);
	slot_table_close(table);
}

static void
check_situations(const struct situation *list, size_t count)
{
	for (const struct situation *at = list; at < list + count; at++) {
		struct shard_link *links = mem_new_array(2, sizeof(*links));
		struct deployment deployment = {.shards = links, .count = 2};
		struct shard_info row = {.table = make_table(1, at->row)};

		links[0] = (struct shard_link){.number = 1,
		    .state = at->own_state,
		    .info.table = make_table(1, at->own),
		    .move.state = {.phase = at->phase, .id = {1, 1}}};
		links[1] = (struct shard_link){.number = 2,
		    .state = at->other_state,
		    .info.table = make_table(2, at->other)};
		if (at->phase != MOVE_NONE) {
			links[0].move.state.target = 2;
			links[0].move.state.epoch = MOVE_EPOCH;
			slot_set_add(&links[0].move.state.slots, SLOT, SLOT);
		}
		if (slot_state_is_import(at->other.state))
			links[1].move.state = links[0].move.state;
		shard_map_put(&links[1].report.map, &row);
		check_decision(&deployment, false, at->result);
		check_decision(&deployment, true, at->claimed);
		deployment_deinit(&deployment);
	}
}

static void
a_backup_from_before_a_move_yields_only_to_a_stored_copy(void)
{
	static const struct situation list[] = {
	    {SHARD_WAITING, AT(SERVED, 1), MOVE_NONE, SHARD_UP, AT(SERVED, 2),
		NONE, AT(PURGING, 1), AT(PURGING, 1)},
	    {SHARD_WAITING, AT(SERVED, 1), MOVE_NONE, SHARD_WAITING,
		AT(SERVED, 2), NONE, AT(PURGING, 1), AT(PURGING, 1)},
	    {SHARD_WAITING, AT(SERVED, 1), MOVE_NONE, SHARD_DOWN, AT(SERVED, 2),
		NONE, AT(RELEASED, 1), AT(RELEASED, 1)},
	    /* The slot has moved away and back. */
	    {SHARD_WAITING, AT(SERVED, 1), MOVE_NONE, SHARD_UP, NONE,
		AT(SERVED, 3), AT(RELEASED, 1), AT(SERVED, 4)},
	    /* The slot has arrived after the backup. */
	    {SHARD_WAITING, NONE, MOVE_NONE, SHARD_UP, NONE, AT(SERVED, 2),
		NONE, AT(SERVED, 3)},
	};

	check_situations(list, SUITE_COUNT(list));
}

static void
a_slot_never_gets_a_second_owner(void)
{
	static const struct situation list[] = {
	    {SHARD_WAITING, AT(SERVED, 2), MOVE_NONE, SHARD_UP, AT(SERVED, 1),
		NONE, AT(PURGING, 2), AT(PURGING, 2)},
	    {SHARD_WAITING, NONE, MOVE_NONE, SHARD_UP, AT(SERVED, 1),
		AT(SERVED, 2), NONE, NONE},
	    {SHARD_WAITING, NONE, MOVE_NONE, SHARD_WAITING, AT(SERVED, 1),
		AT(SERVED, 2), NONE, NONE},
	    {SHARD_UP, AT(SERVED, 1), MOVE_NONE, SHARD_WAITING, AT(SERVED, 2),
		NONE, AT(SERVED, 1), AT(SERVED, 1)},
	    /* Two other shards are in the handover. */
	    {SHARD_WAITING, NONE, MOVE_NONE, SHARD_UP, AT(IMPORTED, 2), NONE,
		NONE, NONE},
	};

	check_situations(list, SUITE_COUNT(list));
}

static void
a_move_that_was_not_acquired_is_undone(void)
{
	static const struct situation list[] = {
	    {SHARD_WAITING, AT(EXPORTING, 1), MOVE_EXPORTING, SHARD_UP,
		AT(PURGING, 2), NONE, AT(SERVED, 1), AT(SERVED, 1)},
	    {SHARD_WAITING, AT(IMPORTED, 2), MOVE_IMPORTING, SHARD_UP,
		AT(SERVED, 1), NONE, AT(PURGING, 2), AT(PURGING, 2)},
	    {SHARD_WAITING, AT(RELEASED, 1), MOVE_RELEASED, SHARD_WAITING,
		AT(IMPORTED, 2), NONE, AT(SERVED, 3), AT(SERVED, 3)},
	    {SHARD_WAITING, AT(RELEASED, 1), MOVE_RELEASED, SHARD_UP,
		AT(SERVED, 2), NONE, AT(PURGING, 1), AT(PURGING, 1)},
	    /* A target that is down may have acquired the slot. */
	    {SHARD_WAITING, AT(RELEASED, 1), MOVE_RELEASED, SHARD_DOWN,
		AT(IMPORTED, 2), NONE, AT(RELEASED, 1), AT(SERVED, 3)},
	    /* The target has rejoined while the source was down. */
	    {SHARD_UP, AT(RELEASED, 1), MOVE_RELEASED, SHARD_UP, NONE, NONE,
		AT(SERVED, 3), AT(SERVED, 3)},
	};

	check_situations(list, SUITE_COUNT(list));
}

static void
a_shard_that_is_up_continues_its_move(void)
{
	static const struct situation list[] = {
	    {SHARD_UP, AT(EXPORTING, 1), MOVE_EXPORTING, SHARD_UP,
		AT(IMPORTING, 2), NONE, AT(EXPORTING, 1), AT(EXPORTING, 1)},
	    {SHARD_UP, AT(RELEASED, 1), MOVE_RELEASED, SHARD_UP,
		AT(IMPORTED, 2), NONE, AT(RELEASED, 1), AT(RELEASED, 1)},
	};

	check_situations(list, SUITE_COUNT(list));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		a_backup_from_before_a_move_yields_only_to_a_stored_copy),
	    SUITE_CASE(a_slot_never_gets_a_second_owner),
	    SUITE_CASE(a_move_that_was_not_acquired_is_undone),
	    SUITE_CASE(a_shard_that_is_up_continues_its_move),
	};

	return suite_run("rejoin_slots", cases, SUITE_COUNT(cases), argc, argv);
}
