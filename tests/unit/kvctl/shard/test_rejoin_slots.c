#include "common/base/mem.h"
#include "kvctl/shard/rejoin_slots.h"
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

/* The caller deinits the result. */
static struct deployment
make_deployment(const struct situation *at)
{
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
		links[0].move.state.source =
		    at->phase == MOVE_IMPORTING ? 2 : 1;
		links[0].move.state.target =
		    at->phase == MOVE_IMPORTING ? 1 : 2;
		links[0].move.state.epoch = MOVE_EPOCH;
		slot_set_add(&links[0].move.state.slots, SLOT, SLOT);
	}
	if (slot_state_is_import(at->other.state) ||
	    at->other.state == SLOTS_EXPORTING)
		links[1].move.state = links[0].move.state;
	if (at->other.state == SLOTS_EXPORTING)
		links[1].move.state.phase = MOVE_EXPORTING;
	shard_map_put(&links[1].report.map, &row);
	return deployment;
}

static void
check_situations(const struct situation *list, size_t count)
{
	for (const struct situation *at = list; at < list + count; at++) {
		struct deployment deployment = make_deployment(at);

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
	    {SHARD_UP, AT(IMPORTING, 2), MOVE_IMPORTING, SHARD_UP,
		AT(EXPORTING, 1), NONE, AT(IMPORTING, 2), AT(IMPORTING, 2)},
	    {SHARD_UP, AT(IMPORTED, 2), MOVE_IMPORTING, SHARD_DOWN,
		AT(EXPORTING, 1), NONE, AT(IMPORTED, 2), AT(IMPORTED, 2)},
	};

	check_situations(list, SUITE_COUNT(list));
}

static void
an_import_ends_if_its_source_has_forgotten_it(void)
{
	static const struct situation list[] = {
	    {SHARD_UP, AT(IMPORTING, 2), MOVE_IMPORTING, SHARD_UP,
		AT(SERVED, 1), NONE, AT(PURGING, 2), AT(PURGING, 2)},
	};

	check_situations(list, SUITE_COUNT(list));
}

static void
only_the_shard_with_the_latest_copy_claims_a_slot(void)
{
	static const struct situation list[] = {
	    {SHARD_WAITING, NONE, MOVE_NONE, SHARD_WAITING, AT(RELEASED, 1),
		NONE, NONE, NONE},
	    {SHARD_UP, AT(RELEASED, 1), MOVE_NONE, SHARD_UP, AT(RELEASED, 2),
		NONE, AT(RELEASED, 1), AT(RELEASED, 1)},
	    {SHARD_WAITING, AT(SERVED, 1), MOVE_NONE, SHARD_WAITING,
		AT(SERVED, 2), AT(SERVED, 3), AT(RELEASED, 1), AT(RELEASED, 1)},
	    {SHARD_UP, AT(RELEASED, 2), MOVE_NONE, SHARD_UP, AT(RELEASED, 1),
		NONE, AT(RELEASED, 2), AT(SERVED, 3)},
	    {SHARD_WAITING, NONE, MOVE_NONE, SHARD_DOWN, AT(RELEASED, 1), NONE,
		NONE, AT(SERVED, 2)},
	};

	check_situations(list, SUITE_COUNT(list));
}

/* The other shards have begun again from older backups. */
static void
a_backup_with_a_higher_epoch_yields_to_a_handover(void)
{
	struct situation at = {SHARD_WAITING, AT(SERVED, 3), MOVE_NONE,
	    SHARD_UP, AT(IMPORTED, 2), NONE, AT(RELEASED, 3), AT(RELEASED, 3)};
	struct deployment deployment;

	check_situations(&at, 1);
	at.other = (struct claim)AT(RELEASED, 1);
	deployment = make_deployment(&at);
	deployment.shards[1].move.state.phase = MOVE_RELEASED;
	slot_set_add(&deployment.shards[1].move.state.slots, SLOT, SLOT);
	check_decision(&deployment, false, at.result);
	deployment_deinit(&deployment);
}

/* The source's last PURGE waits for an owner above its own epoch. */
static void
a_purge_after_a_handover_proves_a_later_owner(void)
{
	static const struct situation at = {SHARD_WAITING, AT(SERVED, 1),
	    MOVE_NONE, SHARD_UP, AT(PURGING, 2), NONE, AT(RELEASED, 1),
	    AT(SERVED, 4)};
	struct deployment deployment = make_deployment(&at);

	deployment.shards[1].info.table->successor = 1;
	check_decision(&deployment, false, at.result);
	check_decision(&deployment, true, at.claimed);
	deployment_deinit(&deployment);
}

/* Both shards have returned to before the move that the row shows. */
static void
the_shards_own_later_purge_proves_nothing(void)
{
	static const struct situation at = {SHARD_WAITING, AT(SERVED, 1),
	    MOVE_NONE, SHARD_UP, NONE, AT(PURGING, 1), AT(SERVED, 1), NONE};
	struct deployment deployment = make_deployment(&at);

	deployment.shards[1].report.map.shards[0].table->successor = 2;
	check_decision(&deployment, false, at.result);
	deployment_deinit(&deployment);
}

static unsigned
count_newer(enum shard_state state, struct claim own, struct claim other)
{
	struct deployment deployment =
	    make_deployment(&(struct situation){.own_state = state,
		.own = own,
		.other_state = SHARD_UP,
		.other = other});
	unsigned count =
	    rejoin_slots_count_newer(&deployment, &deployment.shards[0]);

	deployment_deinit(&deployment);
	return count;
}

static void
keys_count_as_newer_unless_the_owner_has_got_their_writes(void)
{
	const struct claim older = AT(SERVED, 1);
	const struct claim newer = AT(SERVED, 2);
	const struct claim partial = AT(IMPORTED, 2);

	CU_ASSERT_EQUAL(count_newer(SHARD_WAITING, older, newer), 0);
	CU_ASSERT_EQUAL(count_newer(SHARD_WAITING, partial, older), 0);
	CU_ASSERT_EQUAL(count_newer(SHARD_WAITING, newer, older), 1);
	CU_ASSERT_EQUAL(count_newer(SHARD_WAITING, older, older), 1);
	CU_ASSERT_EQUAL(count_newer(SHARD_UP, older, newer), 1);
	CU_ASSERT_EQUAL(count_newer(SHARD_UP, newer, older), 0);
}

static void
a_source_takes_slots_back_only_without_a_later_copy(void)
{
	static const struct {
		struct claim other;
		enum slot_state result;
	} list[] = {{NONE, SLOTS_SERVED}, {AT(IMPORTED, 2), SLOTS_SERVED},
	    {AT(SERVED, 2), SLOTS_PURGING}, {AT(RELEASED, 2), SLOTS_RELEASED}};

	for (size_t i = 0; i < SUITE_COUNT(list); i++) {
		struct deployment deployment =
		    make_deployment(&(struct situation){.own_state = SHARD_UP,
			.own = AT(RELEASED, 1),
			.phase = MOVE_RELEASED,
			.other_state = SHARD_WAITING,
			.other = list[i].other});
		struct slot_table *table =
		    rejoin_slots_settle(&deployment, &deployment.shards[0]);

		CU_ASSERT_EQUAL(slot_table_state(table, SLOT), list[i].result);
		slot_table_close(table);
		deployment_deinit(&deployment);
	}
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
	    SUITE_CASE(an_import_ends_if_its_source_has_forgotten_it),
	    SUITE_CASE(only_the_shard_with_the_latest_copy_claims_a_slot),
	    SUITE_CASE(a_backup_with_a_higher_epoch_yields_to_a_handover),
	    SUITE_CASE(a_purge_after_a_handover_proves_a_later_owner),
	    SUITE_CASE(the_shards_own_later_purge_proves_nothing),
	    SUITE_CASE(
		keys_count_as_newer_unless_the_owner_has_got_their_writes),
	    SUITE_CASE(a_source_takes_slots_back_only_without_a_later_copy),
	};

	return suite_run("rejoin_slots", cases, SUITE_COUNT(cases), argc, argv);
}
