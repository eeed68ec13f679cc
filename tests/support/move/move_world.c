#include "tests/support/move/move_world.h"

#include <stdio.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/shard_fence.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/large.h"
#include "tests/support/move/move_contents.h"
#include "tests/support/suite.h"

/* The slots of the tags a, b, c and d are 15495, 3300, 7365 and 11298. */
const char *const moving_keys[MOVING_KEY_COUNT] = {"{a}0", "{a}1", "{a}2",
    "{a}3", "{a}4", "{c}5", "{c}6", "{c}7", "{c}8", "\xff{a}9"};
#define MOVING_SLOT 15495

#define ACTIONS_MAX 20000u

/* The call may use `err`. */
#define MUST(call)                        \
	do {                              \
		struct error err;         \
		require_ok((call), &err); \
	} while (0)

static void
require_ok(enum status status, const struct error *err)
{
	if (status != STATUS_OK)
		fprintf(stderr, "%s\n", err->text);
	CHECK(status == STATUS_OK);
}

static struct slot_set
moving_slots(void)
{
	struct slot_set slots = {0};

	slot_set_add(&slots, 7000, 7999);
	slot_set_add(&slots, 15000, 15999);
	return slots;
}

/* The writer is that of the model, so that all stores have the same seed. */
static void
send_batch(struct world_shard *shard, struct batch_builder *builder)
{
	const struct batch_origin origin = {.writer = {1},
	    .number = shard->batch_number,
	    .answered = shard->batch_number - (shard->batch_number > 0)};
	struct slice bytes = batch_builder_finish(builder, &origin, 0);
	struct engine_request request = {
	    .batch = mem_dup(bytes.data, bytes.size), .batch_size = bytes.size};

	MUST(engine_write(shard->engine, &request, 1, &err));
	if (request.status == STATUS_BUSY) {
		shard_compact(shard);
		MUST(engine_write(shard->engine, &request, 1, &err));
	}
	MUST(request.status == STATUS_OK ? STATUS_OK
					 : error_copy(&err, &request.error));
	if (engine_is_due(shard->engine))
		MUST(engine_tick(shard->engine, &err));
	MUST(view_reader_refresh(shard->reader, &err));
	shard->batch_number++;
	buffer_deinit(&shard->reply);
	shard->reply = request.reply;
	mem_free(request.batch);
	batch_builder_deinit(builder);
}

static struct reply_group
first_group(const struct world_shard *shard, struct reply_cursor *cursor)
{
	struct reply_group group;
	struct reply reply;

	MUST(reply_decode(buffer_slice(&shard->reply), &reply, &err));
	*cursor = reply_cursor_at_start(&reply);
	CHECK(reply_cursor_next_group(cursor, &group));
	return group;
}

struct reply_group
shard_submit(
    struct world_shard *shard, const struct command *commands, size_t count)
{
	struct batch_builder builder = {0};
	struct reply_cursor cursor;

	for (size_t i = 0; i < count; i++) {
		MUST(command_check(&commands[i], &err));
		CHECK(batch_builder_add(&builder, &commands[i]));
	}
	batch_builder_end_group(&builder);
	send_batch(shard, &builder);
	return first_group(shard, &cursor);
}

uint8_t
shard_submit_step(struct world_shard *shard, const struct move_step *step)
{
	struct buffer bytes = {0};
	const struct command command = move_step_encode(step, &bytes);
	uint8_t reason = shard_submit(shard, &command, 1).reason;

	buffer_deinit(&bytes);
	return reason;
}

struct view_reader *
shard_open_reader(const struct world_shard *shard)
{
	struct view_reader *reader =
	    view_reader_create(&(struct view_reader_options){
		.runtime_directory = shard->folders.runtime,
		.data_directory = shard->folders.data,
		.clock = &shard->clock.clock,
		.cache_bytes = 1 << 16});

	MUST(view_reader_refresh(reader, &err));
	return reader;
}

void
world_start(const struct world *world, struct world_shard *shard)
{
	MUST(engine_open(&shard->options, &shard->engine, &err));
	shard->reader = shard_open_reader(shard);
	shard->driver = move_driver_create(world->piece_bytes);
	shard->hold_end_ms = 0;
}

void
shard_stop(struct world_shard *shard)
{
	move_driver_close(shard->driver);
	view_reader_close(shard->reader);
	MUST(engine_close(shard->engine, &err));
}

enum group_result
shard_assign(struct world_shard *shard, const struct slot_table *table)
{
	struct buffer bytes = {0};
	struct command command = {.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY),
	    .delta = SLOTS_ASSIGN};
	enum group_result result;

	slot_table_encode(table, &bytes);
	command.value = buffer_slice(&bytes);
	result = shard_submit(shard, &command, 1).result;
	buffer_deinit(&bytes);
	return result;
}

static void
assign_slots(struct world_shard *shard)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct slot_table *table =
	    slot_table_create(deployment, shard->number, 100 + shard->number);
	struct slot_set slots = {0};

	if (shard->number == 1) {
		slot_set_add(&slots, 0, 10999);
		slot_set_add(&slots, 12000, KEY_SLOTS - 1);
	} else {
		slot_set_add(&slots, 11000, 11999);
	}
	slot_table_change(table, &slots, SLOTS_SERVED, 1);
	CHECK(shard_assign(shard, table) == GROUP_APPLIED);
	slot_table_close(table);
}

static void
open_shard(struct world *world, unsigned index, int64_t skew_ms)
{
	struct world_shard *shard = &world->shards[index];

	shard->number = index + 1;
	shard->local_key = index == 0 ? "{b}local" : "{d}local";
	shard->staged_key = index == 0 ? "staged:1" : "staged:2";
	shard->other = &world->shards[1 - index];
	store_folders_init(&shard->folders);
	manual_clock_init(
	    &shard->clock, (uint64_t)((int64_t)FIXTURE_START_MS + skew_ms));
	shard->options = (struct engine_options){.clock = &shard->clock.clock,
	    .data_directory = shard->folders.data,
	    .runtime_directory = shard->folders.runtime,
	    .store_id = {(uint8_t)shard->number},
	    .memtable_bytes = 256 << 10,
	    .table_bytes_max = 32 << 10,
	    .level1_bytes_max = 64 << 10,
	    .journal_segment_bytes = 256 << 10,
	    .block_bytes = 1024,
	    .feed_bytes = 1 << 20,
	    .disk_soft_bytes = 1,
	    .disk_hard_bytes = 1,
	    .disk_reserve_bytes = 1,
	    .sync = ENGINE_SYNC_NEVER,
	    .without_threads = true};
	world_start(world, shard);
	send_batch(shard, &(struct batch_builder){0});
	assign_slots(shard);
}

void
world_open(struct world *world, int64_t skew_ms, size_t piece_bytes)
{
	struct write_group group = {0};

	*world = (struct world){.piece_bytes = piece_bytes};
	open_shard(world, 0, 0);
	open_shard(world, 1, skew_ms);
	apply_fixture_init(&world->model, 1);
	/* Shard 2 gets these from the move. */
	write_features(&group);
	world_write(world, &group);
}

void
world_close_shard(struct world_shard *shard)
{
	shard_stop(shard);
	store_folders_deinit(&shard->folders);
	buffer_deinit(&shard->reply);
	buffer_deinit(&shard->status_bytes);
}

void
world_close(struct world *world)
{
	for (int i = 0; i < 2; i++)
		world_close_shard(&world->shards[i]);
	apply_fixture_deinit(&world->model);
}

uint64_t
world_now_ms(const struct world *world)
{
	return world->shards[0].clock.since_boot_ms;
}

void
world_advance(struct world *world, uint64_t ms)
{
	for (int i = 0; i < 2; i++) {
		manual_clock_advance(&world->shards[i].clock, ms);
		MUST(engine_tick(world->shards[i].engine, &err));
		MUST(view_reader_refresh(world->shards[i].reader, &err));
	}
}

void
world_restart(struct world *world, struct world_shard *shard)
{
	shard_stop(shard);
	world_start(world, shard);
}

void
shard_compact(struct world_shard *shard)
{
	MUST(engine_tick(shard->engine, &err));
	MUST(engine_settle(shard->engine, &err));
	MUST(view_reader_refresh(shard->reader, &err));
}

static struct slice
read_status(struct world_shard *shard)
{
	buffer_clear(&shard->status_bytes, SIZE_MAX);
	MUST(move_status_read(shard->reader, 100 + shard->other->number,
	    &shard->status_bytes, &err));
	return buffer_slice(&shard->status_bytes);
}

struct move_status
shard_status(struct world_shard *shard)
{
	struct move_status status;

	CHECK(move_status_decode(read_status(shard), &status));
	return status;
}

enum slot_state
shard_state(const struct world_shard *shard)
{
	return slot_table_state(view_reader_slots(shard->reader), MOVING_SLOT);
}

bool
shard_serves(const struct world_shard *shard)
{
	return slot_state_is_served(shard_state(shard)) &&
	    shard_fence_of(view_reader_slots(shard->reader)) == FENCE_NONE;
}

struct world_shard *
world_owner(struct world *world)
{
	struct world_shard *owner = NULL;

	for (int i = 0; i < 2; i++) {
		if (!shard_serves(&world->shards[i]))
			continue;
		CU_ASSERT_PTR_NULL(owner);
		owner = &world->shards[i];
	}
	return owner;
}

static void
expect_match(struct world *world, bool is_match, const char *what)
{
	CU_ASSERT_TRUE(is_match);
	if (!is_match && world->mismatch_count++ == 0)
		fprintf(stderr, "the owner differs from the model: %s\n", what);
}

static void
compare_replies(struct world *world, const struct world_shard *shard)
{
	struct reply_cursor cursor;
	struct reply_group group = first_group(shard, &cursor);
	struct reply_group wanted_group;
	struct reply_command wanted;
	struct reply_command got;

	CHECK(reply_cursor_next_group(&world->model.cursor, &wanted_group));
	expect_match(world,
	    group.result == wanted_group.result &&
		group.reason == wanted_group.reason,
	    "the result of a group");
	while (reply_cursor_next_command(&world->model.cursor, &wanted) &&
	    reply_cursor_next_command(&cursor, &got))
		expect_match(world,
		    got.affected == wanted.affected &&
			got.integer == wanted.integer &&
			slice_equal(got.old, wanted.old),
		    "the result of a command");
}

static void
write_model(struct world *world, const struct write_group *group)
{
	for (size_t i = 0; i < group->count; i++)
		apply_fixture_add(&world->model, &group->commands[i]);
	apply_fixture_end_group(&world->model);
	apply_fixture_send(&world->model);
}

/* No owner may show an earlier time than its predecessor has shown. */
static void
follow_clock(struct world *world, const struct world_shard *owner)
{
	if (owner->clock.now_ms > world->model.now_ms)
		world->model.now_ms = owner->clock.now_ms;
}

void
world_write(struct world *world, struct write_group *group)
{
	struct world_shard *owner = world_owner(world);

	CU_ASSERT_PTR_NOT_NULL(owner);
	if (owner != NULL) {
		follow_clock(world, owner);
		(void)shard_submit(owner, group->commands, group->count);
		write_model(world, group);
		compare_replies(world, owner);
	}
	write_group_deinit(group);
}

/* Unlike a DELETE, this also removes a hash whose fields have all expired. */
static void
add_tombstone(struct write_group *group, const char *key)
{
	write_add(group, COMMAND_PUT, key)->flags = COMMAND_EXPIRY_ABSOLUTE;
}

uint8_t
world_flush(struct world *world, struct world_shard *shard)
{
	const struct command command = {
	    .op = COMMAND_DELETE_RANGE, .key = key_space_start(0)};
	uint8_t reason = shard_submit(shard, &command, 1).reason;
	struct write_group group = {0};

	if (reason != 0)
		return reason;
	add_tombstone(&group, shard->local_key);
	for (int i = 0; shard == world_owner(world) && i < MOVING_KEY_COUNT;
	     i++)
		add_tombstone(&group, moving_keys[i]);
	write_model(world, &group);
	write_group_deinit(&group);
	return 0;
}

/* The keys of the due entries, and of the schedule with their values. */
static void
copy_entry(void *context, const struct entry *entry)
{
	varint_sized_append(context, entry->key);
	varint_sized_append(context, entry->value);
}

static void
reclaim(struct world *world, struct world_shard *shard, uint64_t due_ms,
    struct slice stored)
{
	const struct key_spaces spaces = view_reader_spaces(shard->reader);
	struct slice key = key_space_strip(&spaces, 0, stored);
	struct write_group group = {0};
	struct buffer bytes = {0};

	field_change_begin(&bytes,
	    &(struct field_change){.op = ELEMENTS_RECLAIM,
		.flags = FIELD_ABSOLUTE,
		.time_ms = shard->clock.now_ms,
		.due_ms = due_ms});
	write_mutation(&group, "", buffer_slice(&bytes));
	group.commands[0].key = key;
	/* The model has only the owner's time. */
	if (shard == world_owner(world))
		world_write(world, &group);
	else if (!slice_equal(key, slice_of_string(shard->local_key)))
		(void)shard_submit(shard, group.commands, 1);
	write_group_deinit(&group);
	buffer_deinit(&bytes);
}

static void
collect(struct world_shard *shard, const struct collection *collection)
{
	struct command command = {.op = COMMAND_ELEMENTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(COLLECT_KEY),
	    .delta = LARGE_RULES};
	struct buffer bytes = {0};

	elements_collect(&bytes, collection);
	command.value = buffer_slice(&bytes);
	CHECK(shard_submit(shard, &command, 1).result == GROUP_APPLIED);
	buffer_deinit(&bytes);
}

void
world_collect(struct world *world, struct world_shard *shard)
{
	const struct large_key versions = large_owner_key(0);
	const struct large_key schedule = large_field_due_bound(0);
	struct collection collection = {.has_all = true, .is_last = true};
	struct buffer entries = {0};
	struct slice rest;
	struct slice key;
	struct slice value;
	uint64_t due_ms;

	contents_visit(shard->reader, ELEMENTS_DATABASE, SLICE_EMPTY,
	    large_key_slice(&versions), copy_entry, &entries);
	contents_visit(shard->reader, ELEMENTS_DATABASE,
	    large_key_slice(&schedule), SLICE_EMPTY, copy_entry, &entries);
	rest = buffer_slice(&entries);
	while (
	    varint_sized_take(&rest, &key) && varint_sized_take(&rest, &value))
		if (large_due_take(
			key, &collection.due_ms, &collection.version))
			collect(shard, &collection);
		else if (large_field_due_decode(key, &due_ms))
			reclaim(world, shard, due_ms, value);
	buffer_deinit(&entries);
}

uint8_t
world_export(struct world *world, uint64_t bytes_per_s)
{
	struct world_shard *owner = world_owner(world);

	return owner == NULL ? SHARD_STALE_STEP
			     : shard_submit_step(owner,
				   &(struct move_step){.kind = SLOTS_EXPORT,
				       .target = owner->other->number,
				       .bytes_per_s = bytes_per_s,
				       .slots = moving_slots()});
}

uint8_t
shard_cancel(struct world_shard *shard)
{
	const struct move_step step = {.kind = SLOTS_CANCEL,
	    .id = shard_status(shard).state.id,
	    .cause = MOVE_CAUSE_OPERATOR};

	return shard_submit_step(shard, &step);
}

struct move_action
world_next(struct world *world, struct world_shard *shard)
{
	struct move_action action;

	MUST(move_driver_next(
	    shard->driver, shard->reader, world_now_ms(world), &action, &err));
	if (!action.is_held)
		shard->hold_end_ms = 0;
	return action;
}

void
world_perform(struct world *world, struct world_shard *shard,
    struct move_driver *driver, const struct move_action *action)
{
	uint8_t reason = 0;

	switch (action->kind) {
	case MOVE_IDLE:
		return;
	case MOVE_WAIT:
		world_advance(world, action->duration_ms);
		return;
	case MOVE_ASK:
		move_driver_on_status(driver, read_status(shard->other));
		return;
	case MOVE_HOLD:
		shard->hold_end_ms = world_now_ms(world) + action->duration_ms;
		break;
	case MOVE_SUBMIT:
	case MOVE_SEND:
		reason = shard_submit(
		    action->kind == MOVE_SEND ? shard->other : shard,
		    &action->command, 1)
			     .reason;
		break;
	}
	move_driver_on_outcome(driver,
	    reason == 0                      ? MOVE_APPLIED
		: reason == SHARD_STALE_STEP ? MOVE_RETRY
					     : MOVE_REFUSED);
}

void
saved_step_init(struct saved_step *saved, struct world_shard *shard,
    const struct move_action *action)
{
	*saved = (struct saved_step){
	    .receiver = action->kind == MOVE_SEND ? shard->other : shard,
	    .command = action->command};
	buffer_append_slice(&saved->bytes, action->command.value);
	saved->command.value = buffer_slice(&saved->bytes);
}

uint8_t
saved_step_deliver(const struct saved_step *saved)
{
	return saved->receiver == NULL
	    ? SHARD_WRONG_SLOT_TABLE
	    : shard_submit(saved->receiver, &saved->command, 1).reason;
}

void
saved_step_deinit(struct saved_step *saved)
{
	buffer_deinit(&saved->bytes);
	saved->receiver = NULL;
}

void
world_run_until(struct world *world, struct world_shard *shard,
    enum command_slots_step kind, struct saved_step *saved)
{
	if (saved != NULL)
		*saved = (struct saved_step){0};
	for (unsigned i = 0; i < ACTIONS_MAX; i++) {
		const struct move_action action = world_next(world, shard);

		if (action.kind == MOVE_IDLE)
			break;
		if (action.command.delta != kind) {
			world_perform(world, shard, shard->driver, &action);
			continue;
		}
		if (saved != NULL)
			saved_step_init(saved, shard, &action);
		return;
	}
	CU_FAIL("the driver has not chosen the step");
}

void
world_settle(struct world *world)
{
	struct world_shard *owner;
	unsigned idle_count = 0;

	for (unsigned i = 0; i < ACTIONS_MAX && idle_count < 2; i++) {
		struct world_shard *shard = &world->shards[i % 2];
		const struct move_action action = world_next(world, shard);

		idle_count = action.kind == MOVE_IDLE ? idle_count + 1 : 0;
		world_perform(world, shard, shard->driver, &action);
	}
	owner = world_owner(world);
	CU_ASSERT_TRUE(idle_count == 2 && owner != NULL);
	if (owner == NULL)
		return;
	CU_ASSERT_EQUAL(shard_state(owner), SLOTS_SERVED);
	CU_ASSERT_EQUAL(shard_state(owner->other), SLOTS_ABSENT);
	for (int i = 0; i < MOVING_KEY_COUNT; i++)
		CU_ASSERT_EQUAL(contents_count(owner->other->reader, 0,
				    slice_of_string(moving_keys[i])),
		    0);
	world_check(world);
}

void
world_check(struct world *world)
{
	struct world_shard *owner = world_owner(world);

	if (owner == NULL)
		return;
	follow_clock(world, owner);
	for (int i = 0; i <= MOVING_KEY_COUNT; i++) {
		const char *key =
		    i < MOVING_KEY_COUNT ? moving_keys[i] : owner->local_key;

		expect_match(world,
		    contents_of_reader(owner->reader, key, owner->clock.now_ms)
			    .digest ==
			contents_of_fixture(
			    &world->model, key, world->model.now_ms)
			    .digest,
		    key);
	}
}
