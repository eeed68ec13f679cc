#include "tests/support/disk/cache_world.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/command/bundle.h"
#include "common/executor/executor.h"
#include "common/engine/quota/access_log.h"
#include "tests/support/disk/small_disk.h"
#include "tests/support/suite.h"

#define STEP_MS 50
#define READERS_HOLD_MS 1000
#define VALUE_BYTES 4000
#define DELAYED_JOBS_MAX 512
#define WRITE_BYTES_PER_S (4u << 20)

struct delayed_job {
	struct world_member *member;
	struct executor *executor;
	unsigned lane;
	struct executor_job *job;
	uint64_t due_ms; /* 0: when the member is not stalled */
};

static struct cache_world *the_world;
static struct world_member *running_member; /* NULL: no job is delayed */
static struct delayed_job delayed[DELAYED_JOBS_MAX];
static size_t delayed_count;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void __real_executor_submit(
    struct executor *executor, unsigned lane, struct executor_job *job);
void __wrap_executor_submit(
    struct executor *executor, unsigned lane, struct executor_job *job);

void
__wrap_executor_submit(
    struct executor *executor, unsigned lane, struct executor_job *job)
{
	bool removes = strcmp(job->name, "remove") == 0;
	bool compacts = strcmp(job->name, "compaction") == 0;

	if (running_member == NULL || (!removes && !compacts)) {
		__real_executor_submit(executor, lane, job);
		return;
	}
	CHECK(delayed_count < DELAYED_JOBS_MAX);
	delayed[delayed_count++] =
	    (struct delayed_job){running_member, executor, lane, job,
		removes ? the_world->clock.since_boot_ms + READERS_HOLD_MS : 0};
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void
release_jobs(uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < delayed_count; i++) {
		const struct delayed_job *item = &delayed[i];

		if (item->due_ms == 0 ? item->member->is_stalled
				      : now_ms < item->due_ms)
			delayed[kept++] = *item;
		else
			__real_executor_submit(
			    item->executor, item->lane, item->job);
	}
	delayed_count = kept;
}

/* Writes */

static void
ignore_result(void *context, enum status status, struct slice content)
{
	CU_ASSERT_EQUAL(status, STATUS_OK);
}

/* A member that cannot flush falls behind. */
static void
apply_log(struct cache_world *world, struct world_member *member)
{
	const struct engine_results results = {.on_result = ignore_result};
	struct error refusal;
	struct error err;

	while (member->applied_index < world->log_count) {
		const struct engine_entry entry = {member->applied_index + 1, 1,
		    buffer_slice(&world->log[member->applied_index])};

		ASSERT_OK(engine_apply(
			      member->engine, &entry, &results, &refusal, &err),
		    &err);
		if (refusal.code != STATUS_OK)
			return;
		member->applied_index++;
	}
}

static enum status
write_alone(struct cache_world *world, struct slice batch)
{
	struct engine_request request = {
	    .batch = mem_dup(batch.data, batch.size), .batch_size = batch.size};
	struct error err;

	ASSERT_OK(
	    engine_write(world->members[0].engine, &request, 1, &err), &err);
	mem_free(request.batch);
	buffer_deinit(&request.reply);
	return request.status;
}

static enum status
append_to_log(struct cache_world *world, struct slice batch, bool adds)
{
	struct bundle_builder bundle = {0};
	unsigned fit = 0;

	for (unsigned i = 0; i < world->member_count; i++)
		fit += !world->members[i].is_down &&
		    cache_world_space(&world->members[i]) == SPACE_OK;
	if (adds && fit <= world->member_count / 2)
		return STATUS_NO_SPACE;
	/* A writer has one batch in flight. */
	if (world->members[0].applied_index < world->log_count)
		return STATUS_BUSY;
	CHECK(batch.size == 0 || bundle_builder_add(&bundle, batch));
	world->log = mem_resize(
	    world->log, (world->log_count + 1) * sizeof(*world->log));
	world->log[world->log_count] = (struct buffer){0};
	buffer_append_slice(&world->log[world->log_count++],
	    bundle_builder_finish(&bundle, world->clock.now_ms));
	bundle_builder_deinit(&bundle);
	apply_log(world, &world->members[0]);
	return STATUS_OK;
}

/* The first batch registers the writer. */
static enum status
send_batch(struct cache_world *world, bool adds)
{
	const struct batch_origin origin = {.writer = {1},
	    .number = world->batch_count,
	    .answered = u64_excess(world->batch_count, 1)};
	struct slice batch = batch_builder_finish(&world->batch, &origin, 0);
	enum status status = world->member_count == 1
	    ? write_alone(world, batch)
	    : append_to_log(world, batch, adds);

	batch_builder_reset(&world->batch);
	world->batch_count += status == STATUS_OK;
	return status;
}

static void
add_command(struct cache_world *world, struct command *command, uint64_t number)
{
	char key[32];

	/* Each table spans all keys, as with the names of a real cache. */
	snprintf(key, sizeof(key), "%016" PRIx64,
	    number * UINT64_C(0x9e3779b97f4a7c15));
	command->key = slice_of_string(key);
	CHECK(batch_builder_add(&world->batch, command));
	batch_builder_end_group(&world->batch);
	command->key = SLICE_EMPTY;
}

static enum status
send_writes(struct cache_world *world, unsigned database, uint64_t count)
{
	struct world_client *client = &world->clients[database];
	uint64_t value[VALUE_BYTES / sizeof(uint64_t)];
	struct command put = {.op = COMMAND_PUT,
	    .database = (uint8_t)database,
	    .flags = client->sets_deadlines ? COMMAND_EXPIRY_RELATIVE : 0,
	    .expiry_ms = client->sets_deadlines ? 86400000 : 0,
	    .value = slice_of(value, sizeof(value))};
	enum status status;

	for (size_t i = 0; i < sizeof(value) / sizeof(value[0]); i++)
		value[i] = rng_next(&world->rng);
	for (uint64_t i = 0; i < count; i++)
		add_command(world, &put, client->next_key + i);
	status = send_batch(world, true);
	if (status != STATUS_OK)
		return status;
	client->next_key += count;
	client->written_bytes += count * VALUE_BYTES;
	return STATUS_OK;
}

static void
note_wait(struct world_client *client)
{
	client->waited_ms += STEP_MS;
	client->longest_wait_ms =
	    u64_max(client->longest_wait_ms, client->waited_ms);
}

static void
step_client(struct cache_world *world, unsigned database)
{
	const struct world_member *member = &world->members[0];
	const struct usage_quota *quota = &member->usage.page->quotas[database];
	struct world_client *client = &world->clients[database];
	enum status status = STATUS_OK;

	if (client->bytes_per_s == 0)
		return;
	if (quota->state != QUOTA_OPEN ||
	    (member->exchange.log->holds_caches && quota->may_evict)) {
		note_wait(client);
		return;
	}
	client->due_bytes += client->bytes_per_s * STEP_MS / 1000;
	if (client->due_bytes >= VALUE_BYTES)
		status = send_writes(
		    world, database, client->due_bytes / VALUE_BYTES);
	/* A frontend retries a batch that the store is too busy for. */
	if (status == STATUS_BUSY)
		note_wait(client);
	else
		client->waited_ms = 0;
	client->refusals += status != STATUS_OK && status != STATUS_BUSY;
	client->due_bytes %= VALUE_BYTES;
}

static void
evict(struct cache_world *world, unsigned database)
{
	const struct usage_quota *quota =
	    &world->members[0].usage.page->quotas[database];
	struct world_client *client = &world->clients[database];
	struct command delete = {
	    .op = COMMAND_DELETE, .database = (uint8_t)database};
	uint64_t count = u64_min(client->next_key - client->oldest_key,
	    u64_excess(quota->bytes, quota->target_bytes) / VALUE_BYTES + 1);

	if (!quota->may_evict || quota->bytes <= quota->target_bytes ||
	    count == 0)
		return;
	for (uint64_t i = 0; i < count; i++)
		add_command(world, &delete, client->oldest_key + i);
	if (send_batch(world, false) != STATUS_OK)
		return;
	client->oldest_key += count;
	client->evicted_bytes += count * VALUE_BYTES;
}

/* Members */

static void
deliver(void *context, const struct message *message)
{
	struct cache_world *world = context;

	CU_ASSERT_TRUE(report_exchange_is_for(message));
	for (unsigned i = 0; i < world->member_count; i++)
		report_exchange_receive(&world->members[i].exchange, message,
		    world->clock.since_boot_ms);
}

static void
step_member(struct cache_world *world, unsigned index)
{
	struct world_member *member = &world->members[index];
	struct lease_voters voters = {.own_id = index + 1,
	    .count = world->member_count,
	    .quorum_size = world->member_count / 2 + 1};
	struct error err;

	running_member = member;
	apply_log(world, member);
	ASSERT_OK(engine_tick(member->engine, &err), &err);
	running_member = NULL;
	for (unsigned i = 0; i < world->member_count; i++)
		voters.down_count += world->members[i].is_down;
	if (world->member_count > 1)
		report_exchange_step(&member->exchange, &voters, NULL,
		    world->clock.since_boot_ms);
}

void
cache_world_tick(struct cache_world *world)
{
	CHECK(append_to_log(world, SLICE_EMPTY, false) == STATUS_OK);
}

void
cache_world_run(struct cache_world *world, uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += STEP_MS) {
		manual_clock_advance(&world->clock, STEP_MS);
		release_jobs(world->clock.since_boot_ms);
		for (unsigned i = 0; i < WORLD_DATABASES; i++) {
			step_client(world, i);
			evict(world, i);
		}
		for (unsigned i = 0; i < world->member_count; i++)
			if (!world->members[i].is_down)
				step_member(world, i);
	}
}

void
cache_world_write(struct cache_world *world, unsigned database, uint64_t bytes)
{
	struct world_client *client = &world->clients[database];
	uint64_t end = client->written_bytes + bytes;

	if (client->bytes_per_s == 0)
		client->bytes_per_s = WRITE_BYTES_PER_S;
	while (client->written_bytes < end) {
		cache_world_run(world, STEP_MS);
		CU_ASSERT_EQUAL_FATAL(client->refusals, 0);
		CU_ASSERT_TRUE_FATAL(client->waited_ms < WORLD_PARK_MS);
	}
	client->bytes_per_s = 0;
}

static void
open_member(
    struct cache_world *world, struct world_member *member, const char *limits)
{
	struct engine_options options = {.clock = &world->clock.clock,
	    .data_directory = member->folders.data,
	    .runtime_directory = member->folders.runtime,
	    .store_id = {7},
	    .sync = ENGINE_SYNC_NEVER,
	    .size_limits = limits,
	    .database_count = WORLD_DATABASES,
	    .without_threads = true,
	    .replicated = world->member_count > 1};
	struct error err;

	store_folders_init(&member->folders);
	member->disk =
	    small_disk_create(member->folders.data, WORLD_DISK_BYTES);
	options.fs = small_disk_table(member->disk);
	ASSERT_OK(engine_open(&options, &member->engine, &err), &err);
	usage_reader_init(&member->usage, member->folders.runtime);
	member->exchange.log = access_log_open(member->folders.runtime);
	member->exchange.park_ms = WORLD_PARK_MS;
	member->exchange.publish = deliver;
	member->exchange.context = world;
}

struct cache_world *
cache_world_open(unsigned member_count, const char *limits)
{
	struct cache_world *world = mem_new(sizeof(*world));

	the_world = world;
	running_member = NULL;
	delayed_count = 0;
	manual_clock_init(&world->clock, 1700000000000u);
	world->rng = rng_seeded(suite_seed());
	world->member_count = member_count;
	for (unsigned i = 0; i < member_count; i++)
		open_member(world, &world->members[i], limits);
	CU_ASSERT_EQUAL_FATAL(send_batch(world, false), STATUS_OK);
	cache_world_run(world, 1000);
	return world;
}

void
cache_world_close(struct cache_world *world)
{
	struct error err;

	for (unsigned i = 0; i < world->member_count; i++)
		world->members[i].is_stalled = false;
	release_jobs(UINT64_MAX);
	for (unsigned i = 0; i < world->member_count; i++) {
		struct world_member *member = &world->members[i];

		ASSERT_OK(engine_close(member->engine, &err), &err);
		access_log_close(member->exchange.log);
		usage_reader_deinit(&member->usage);
		small_disk_close(member->disk);
		store_folders_deinit(&member->folders);
	}
	for (uint64_t i = 0; i < world->log_count; i++)
		buffer_deinit(&world->log[i]);
	mem_free(world->log);
	batch_builder_deinit(&world->batch);
	mem_free(world);
}

void
cache_world_fill_disk(struct world_member *member, uint64_t free_bytes)
{
	cache_world_free_disk(member);
	small_disk_set_foreign(member->disk,
	    u64_excess(small_disk_free_bytes(member->disk), free_bytes));
}

void
cache_world_free_disk(struct world_member *member)
{
	small_disk_set_foreign(member->disk, 0);
}

enum space_state
cache_world_space(const struct world_member *member)
{
	struct engine_log_state state;

	engine_log_state(member->engine, &state);
	return state.space;
}
