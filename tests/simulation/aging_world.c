#include "tests/simulation/aging_world.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/collector/garbage_scan.h"
#include "common/engine/reader/key_reader.h"
#include "storaged/scheduler/compaction_job.h"
#include "tests/support/disk/small_disk.h"
#include "tests/support/suite.h"

#define STEP_MS 50
#define PARK_MS 10000

/* Each stride is this share of the time since the engine last had work. */
#define STRIDE_DIVISOR 3

struct delayed_job {
	struct executor *executor;
	unsigned lane;
	struct executor_job *job;
	uint64_t due_ms;
};

static struct aging_world *current_world; /* NULL: jobs are not delayed */
static struct delayed_job *delayed;
static size_t delayed_count;
static struct file_system disk_calls;
static uint64_t read_bytes;
static uint64_t written_bytes;

static uint64_t
find_duration_ms(const struct executor_job *job)
{
	if (current_world == NULL)
		return 0;
	if (strcmp(job->name, "remove") == 0)
		return AGING_READERS_HOLD_MS;
	if (strcmp(job->name, "compaction") != 0)
		return 0;
	return compaction_pick_bytes(
		   &((const struct compaction_job *)job)->pick) *
	    1000 / current_world->settings.compaction_bytes_per_s;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void __real_executor_submit(
    struct executor *executor, unsigned lane, struct executor_job *job);
void __wrap_executor_submit(
    struct executor *executor, unsigned lane, struct executor_job *job);

void
__wrap_executor_submit(
    struct executor *executor, unsigned lane, struct executor_job *job)
{
	uint64_t duration_ms = find_duration_ms(job);

	if (duration_ms == 0) {
		__real_executor_submit(executor, lane, job);
		return;
	}
	delayed = array_grow(delayed, delayed_count, sizeof(*delayed));
	delayed[delayed_count++] = (struct delayed_job){executor, lane, job,
	    current_world->clock.since_boot_ms + duration_ms};
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void
release_jobs(uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < delayed_count; i++) {
		struct delayed_job item = delayed[i];

		if (now_ms < item.due_ms)
			delayed[kept++] = item;
		else
			__real_executor_submit(
			    item.executor, item.lane, item.job);
	}
	delayed_count = kept;
}

static ssize_t
count_read(
    struct file_system *fs, int fd, void *bytes, size_t size, off_t offset)
{
	ssize_t done = disk_calls.pread(fs, fd, bytes, size, offset);

	read_bytes += done > 0 ? (uint64_t)done : 0;
	return done;
}

static ssize_t
count_write(struct file_system *fs, int fd, const void *bytes, size_t size,
    off_t offset)
{
	written_bytes += size;
	return disk_calls.pwrite(fs, fd, bytes, size, offset);
}

uint64_t
aging_world_written_bytes(void)
{
	return written_bytes;
}

static void
start_engine(struct aging_world *world)
{
	const struct aging_settings *settings = &world->settings;
	struct engine_options options = {.fs = small_disk_table(world->disk),
	    .clock = &world->clock.clock,
	    .data_directory = world->folders.data,
	    .runtime_directory = world->folders.runtime,
	    .store_id = {7},
	    .memtable_bytes = AGING_MEMTABLE_BYTES,
	    .table_bytes_max = settings->table_bytes,
	    .level1_bytes_max = settings->level1_bytes,
	    .journal_segment_bytes = 192 * KIB,
	    .manifest_bytes_min = 32 * KIB,
	    .cache_bytes = MIB,
	    .without_threads = true};
	struct engine_status status;
	struct error err;

	for (unsigned i = 0; i < ENGINE_LEVEL_COUNT; i++)
		options.compression[i] = settings->compression;
	read_bytes = 0;
	ASSERT_OK(engine_open(&options, &world->engine, &err), &err);
	engine_status(world->engine, &status);
	world->start_read_bytes = read_bytes;
	world->replayed_count = status.sequence - status.recovery_sequence;
	current_world = world;
}

static void
stop_engine(struct aging_world *world)
{
	struct error err;

	current_world = NULL;
	release_jobs(UINT64_MAX);
	ASSERT_OK(engine_close(world->engine, &err), &err);
}

void
aging_world_open(struct aging_world *world,
    const struct aging_settings *settings, uint64_t seed)
{
	const struct command features[] = {command_enable_apply_v2(),
	    command_enable_apply_v3(), command_enable_apply_v5()};
	struct file_system *fs;

	*world = (struct aging_world){
	    .settings = *settings, .rng = rng_seeded(seed)};
	manual_clock_init(&world->clock, UINT64_C(1700000000000));
	store_folders_init(&world->folders);
	world->disk =
	    small_disk_create(world->folders.data, settings->disk_bytes);
	fs = small_disk_table(world->disk);
	disk_calls = *fs;
	fs->pread = count_read;
	fs->pwrite = count_write;
	start_engine(world);
	aging_world_change_writer(world);
	for (size_t i = 0; i < SUITE_COUNT(features); i++) {
		aging_world_add(world, &features[i]);
		aging_world_send(world);
	}
}

void
aging_world_close(struct aging_world *world)
{
	stop_engine(world);
	batch_builder_deinit(&world->batch);
	small_disk_close(world->disk);
	store_folders_deinit(&world->folders);
	mem_free(delayed);
	delayed = NULL;
}

void
aging_world_restart(struct aging_world *world, uint64_t pause_ms)
{
	stop_engine(world);
	manual_clock_advance(&world->clock, pause_ms);
	start_engine(world);
}

void
aging_world_change_writer(struct aging_world *world)
{
	world->origin = (struct batch_origin){0};
	u64_store(world->origin.writer, rng_next(&world->rng));
}

void
aging_world_add(struct aging_world *world, const struct command *command)
{
	CHECK(batch_builder_add(&world->batch, command));
	batch_builder_end_group(&world->batch);
}

static enum status
write_batch(struct aging_world *world, struct batch_builder *builder,
    struct error *refusal)
{
	struct slice batch = batch_builder_finish(builder, &world->origin, 0);
	struct engine_request request = {
	    .batch = mem_dup(batch.data, batch.size), .batch_size = batch.size};
	struct error err;

	ASSERT_OK(engine_write(world->engine, &request, 1, &err), &err);
	mem_free(request.batch);
	buffer_deinit(&request.reply);
	*refusal = request.error;
	if (request.status == STATUS_OK) {
		world->sent_bytes += batch.size;
		world->origin.answered = world->origin.number++;
	}
	return request.status;
}

/* An empty batch registers a writer. The store forgets an idle one. */
static enum status
offer_batch(struct aging_world *world, struct error *refusal)
{
	struct batch_builder empty = {0};
	enum status status = STATUS_OK;

	if (world->origin.number == 0)
		status = write_batch(world, &empty, refusal);
	batch_builder_deinit(&empty);
	if (status == STATUS_OK)
		status = write_batch(world, &world->batch, refusal);
	if (status != STATUS_NOT_FOUND)
		return status;
	aging_world_change_writer(world);
	return STATUS_BUSY;
}

void
aging_world_send(struct aging_world *world)
{
	uint64_t waited_ms = 0;
	struct error refusal;
	enum status status;

	while ((status = offer_batch(world, &refusal)) != STATUS_OK) {
		world->refusal_count += status == STATUS_NO_SPACE;
		if (waited_ms >= PARK_MS ||
		    (status != STATUS_NO_SPACE && status != STATUS_BUSY)) {
			aging_world_print(world);
			ASSERT_OK(status, &refusal);
		}
		aging_world_run(world, STEP_MS);
		waited_ms += STEP_MS;
	}
	world->longest_wait_ms = u64_max(world->longest_wait_ms, waited_ms);
	batch_builder_reset(&world->batch);
}

/* Returns how long the engine may be left alone. */
static uint64_t
find_stride_ms(const struct aging_world *world, uint64_t idle_ms)
{
	uint64_t stride_ms = u64_max(STEP_MS, idle_ms / STRIDE_DIVISOR);

	for (size_t i = 0; i < delayed_count; i++)
		stride_ms = u64_min(stride_ms,
		    u64_excess(delayed[i].due_ms, world->clock.since_boot_ms));
	return stride_ms;
}

void
aging_world_run(struct aging_world *world, uint64_t ms)
{
	uint64_t idle_ms = 0;
	struct error err;

	while (ms > 0) {
		uint64_t stride_ms =
		    u64_min(ms, find_stride_ms(world, idle_ms));

		manual_clock_advance(&world->clock, stride_ms);
		ms -= stride_ms;
		idle_ms += stride_ms;
		release_jobs(world->clock.since_boot_ms);
		ASSERT_OK(engine_tick(world->engine, &err), &err);
		/* Work that a deadline has caused does not recur at once. */
		if (engine_busy(world->engine))
			idle_ms = idle_ms > MINUTE_MS ? idle_ms / 2 : 0;
	}
}

struct view_reader *
aging_world_open_reader(struct aging_world *world)
{
	struct view_reader *reader =
	    view_reader_create(&(struct view_reader_options){
		.runtime_directory = world->folders.runtime,
		.data_directory = world->folders.data,
		.clock = &world->clock.clock,
		.cache_bytes = MIB});
	struct error err;

	ASSERT_OK(view_reader_refresh(reader, &err), &err);
	return reader;
}

static void
send_round(struct aging_world *world, const struct garbage_round *round)
{
	struct batch_cursor cursor =
	    batch_builder_since(&round->writes, &(struct batch_mark){0});
	struct command command;
	bool is_group_end;

	while (batch_cursor_next(&cursor, &command, &is_group_end))
		aging_world_add(world, &command);
	aging_world_send(world);
}

void
aging_world_collect(struct aging_world *world)
{
	bool has_collected = true;

	while (has_collected) {
		struct key_reader keys = {
		    .view = aging_world_open_reader(world)};
		struct garbage_scan *scan =
		    garbage_scan_create(&keys, "", true);
		struct garbage_pass pass = {.end_ms = UINT64_MAX};
		struct garbage_round round = {0};

		garbage_scan_run(scan, &pass, &round);
		garbage_scan_close(scan);
		key_reader_deinit(&keys);
		view_reader_close(keys.view);
		has_collected = round.writes.end.command_count > 0;
		if (has_collected)
			send_round(world, &round);
		batch_builder_deinit(&round.writes);
		buffer_deinit(&pass.cursor);
	}
}

void
aging_world_print(const struct aging_world *world)
{
	struct engine_status status;

	engine_status(world->engine, &status);
	printf("    disk %s, %" PRIu64 " KiB free; tables/KiB by level:",
	    status.disk_state, status.disk_free_bytes / KIB);
	for (unsigned i = 0; i < ENGINE_LEVEL_COUNT; i++)
		printf(" %zu/%" PRIu64, status.levels[i].tables,
		    status.levels[i].bytes / KIB);
	printf(" %s\n", status.trouble);
}
