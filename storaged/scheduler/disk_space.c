#include "storaged/scheduler/disk_space.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/growth.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "storaged/options/shard_config.h"
#include "storaged/options/space.h"
#include "storaged/scheduler/write_throttle.h"

#define CHECK_MS 200
#define TAKE_AGAIN_MS 5000

/* After this many failed compactions in a row, only deletes can free space. */
#define FAILURES_MAX 5

/* After a pause of this length, the log has a backlog that arrives at once. */
#define BACKLOG_MS 1000

/* The reserve changes in steps of this size, to avoid needless resizing. */
#define RESERVE_STEP_BYTES 65536u

/* For the manifest, folders and what else comes in small pieces. */
#define SMALL_THINGS_BYTES ((uint64_t)1 << 20)

/* Between two looks at a short disk, whose room others may take. */
#define SHORT_LOOK_BYTES ((uint64_t)1 << 20)

/* Throttled writers keep this share of a memtable each second. */
#define THROTTLE_DIVISOR 8

/* Of the replicated log: the next one, and one made ahead. */
#define LOG_SEGMENTS 2

struct disk_space {
	const struct shard_config *config; /* borrowed */
	struct space_limits limits;
	enum space_state state;
	uint64_t hard_ms; /* since when only the hard limit is left; else 0 */
	struct file *reserve; /* owned; NULL while it cannot be created */
	uint64_t held_bytes; /* by it */
	uint64_t free_bytes; /* the reserve not among them */
	struct disk_demand demand; /* at the last look */
	struct disk_care care;
	struct write_throttle throttle;
	_Atomic uint64_t protected_bytes; /* see protect_writes() */
	_Atomic uint64_t output_bytes; /* of the last merge, so far */
	uint64_t near_bytes; /* that may be written before the next look */
	uint64_t unseen_bytes; /* written since the last one */
	uint64_t drain_bytes; /* see measure_drain() */
	uint64_t collect_bytes; /* for the collector, below the hard limit */
	bool is_draining; /* the last batch was admitted for that room */
	uint64_t compacted_ms; /* when a compaction was last seen running */
	bool has_compacted; /* since the last look */
	bool is_settled;
	bool is_for_compaction; /* see struct space_room */
	uint64_t spare_ms; /* when that was last false */
	unsigned failure_count; /* of compactions, since one replaced tables */
	/* Free space plus tables: last measured, and peaks of two periods. */
	uint64_t capacity_bytes;
	uint64_t peak_bytes[2];
	uint64_t period_end_ms;
	uint64_t replaced_bytes[2]; /* of tables, in the same two periods */
	uint64_t lent_bytes; /* see disk_space_lent_bytes() */
	uint64_t next_check_ms;
	uint64_t next_take_ms; /* of the reserve, after a failure; or never */
};

/*
 * Finds the free bytes that keep writes admitted. Memtables count a second
 * time: during a flush, both they and their table take headroom.
 */
static void
protect_writes(struct disk_space *space)
{
	uint64_t bytes = space->care.kept_bytes +
	    space_floor(&space->limits, 2 * space->demand.owed_bytes);
	bool applies = space->state == SPACE_OK && space->care.kept_bytes > 0 &&
	    bytes > space->held_bytes;

	space->protected_bytes = applies ? bytes - space->held_bytes : 0;
}

static enum status
look(struct disk_space *space, struct directory_space *now, struct error *err)
{
	if (directory_space(space->config->options.fs, space->config->directory,
		now, err) != STATUS_OK)
		return err->code;
	space->free_bytes = now->free_bytes;
	return STATUS_OK;
}

static uint64_t
left_bytes(const struct disk_space *space)
{
	return space->free_bytes + space->held_bytes;
}

/* Measures the blocks really allocated: a copy of the file may be sparse. */
static enum status
measure_reserve(struct disk_space *space, struct error *err)
{
	struct stat info;
	uint64_t blocks;

	if (fstat(file_descriptor(space->reserve), &info) != 0)
		return error_set_errno(
		    err, errno, "stat %s", file_path(space->reserve));
	blocks = (uint64_t)info.st_blocks * 512;
	space->held_bytes = (uint64_t)info.st_size;
	if (blocks < space->held_bytes)
		space->held_bytes = blocks;
	return STATUS_OK;
}

/* Takes over the file, with what it holds, or makes an empty one. */
static enum status
open_reserve(struct disk_space *space, struct error *err)
{
	struct file_system *fs = space->config->options.fs;
	char path[PATH_BYTES_MAX];
	enum status status;

	path_join(path, space->config->directory, "reserve");
	status = file_open_writable(fs, path, &space->reserve, err);
	if (status == STATUS_NOT_FOUND)
		status = file_create(fs, path, &space->reserve, err);
	if (status == STATUS_OK)
		status = measure_reserve(space, err);
	return status == STATUS_OK ? STATUS_OK : error_wrap(err, "reserve");
}

/* Gives space up or takes it; what cannot be had leaves all as it was. */
static enum status
resize_reserve(struct disk_space *space, uint64_t bytes, struct error *err)
{
	uint64_t before = space->held_bytes;
	enum status status = STATUS_OK;
	struct error more;

	if (space->reserve == NULL && open_reserve(space, err) != STATUS_OK)
		return err->code;
	if (bytes > before)
		status = file_allocate(space->reserve, bytes, err);
	/* Allocating may have got half of what it was to get. */
	if (bytes < before || status != STATUS_OK) {
		enum status cut = file_truncate(space->reserve,
		    status == STATUS_OK ? bytes : before, &more);

		if (status == STATUS_OK && cut != STATUS_OK)
			status = error_copy(err, &more);
	}
	if (measure_reserve(space, &more) != STATUS_OK)
		space->held_bytes = status == STATUS_OK ? bytes : before;
	return status == STATUS_OK ? STATUS_OK : error_wrap(err, "reserve");
}

static void
resize(struct disk_space *space, uint64_t bytes, uint64_t now_ms)
{
	uint64_t held = space->held_bytes;
	struct directory_space now;
	struct error err;

	bytes -= bytes % RESERVE_STEP_BYTES;
	if (bytes == held || (bytes > held && now_ms < space->next_take_ms))
		return;
	if (resize_reserve(space, bytes, &err) != STATUS_OK) {
		space->next_take_ms = now_ms + TAKE_AGAIN_MS;
		log_event(LOG_WARN, "reserve_failed",
		    "held=%" PRIu64 " wanted=%" PRIu64 " error=\"%s\"", held,
		    bytes, err.text);
	} else if (space->held_bytes < bytes) {
		/* Nor will it be by another try. */
		space->next_take_ms = UINT64_MAX;
		log_event(LOG_WARN, "reserve_not_held",
		    "held=%" PRIu64 " wanted=%" PRIu64
		    " text=\"this file system cannot preallocate space (ZFS, "
		    "for example), so the store runs without a reserve\"",
		    space->held_bytes, bytes);
	} else {
		log_event(LOG_INFO,
		    bytes < held ? "reserve_given_up" : "reserve_taken",
		    "held=%" PRIu64, bytes);
	}
	protect_writes(space);
	(void)!look(space, &now, &err);
}

/* Gives up that much of the reserve, but `least_bytes` of it. */
static void
give(struct disk_space *space, uint64_t bytes, uint64_t least_bytes)
{
	uint64_t held = space->held_bytes;

	if (held <= least_bytes)
		return;
	bytes += RESERVE_STEP_BYTES;
	resize(
	    space, held - least_bytes > bytes ? held - bytes : least_bytes, 0);
	space->next_check_ms = 0;
}

enum status
disk_space_open(const struct shard_config *config, struct disk_space **out,
    struct error *err)
{
	const struct engine_options *options = &config->options;
	struct disk_space *space = mem_new(sizeof(*space));
	struct space_limits wanted = {
	    .soft_bytes = options->disk_soft_bytes,
	    .hard_bytes = options->disk_hard_bytes,
	    .reserve_bytes = options->disk_reserve_bytes,
	};
	struct space_sizes sizes = {
	    .memtable_bytes = options->memtable_bytes,
	    .segment_bytes = options->journal_segment_bytes,
	    .table_bytes = options->table_bytes_max,
	    .grown_memtable_bytes = options->grown_memtable_bytes,
	};
	struct directory_space now;
	uint64_t needed;

	*out = NULL;
	space->config = config;
	space->throttle.bytes_per_s =
	    options->memtable_bytes / THROTTLE_DIVISOR;
	/* An operator may have removed the file from a disk without inodes. */
	if ((open_reserve(space, err) != STATUS_OK &&
		err->code != STATUS_NO_SPACE) ||
	    look(space, &now, err) != STATUS_OK) {
		disk_space_close(space);
		return err->code;
	}
	sizes.disk_bytes = now.total_bytes;
	space->limits = space_choose(&wanted, &sizes);
	/* Recovery writes a manifest and a segment, and may flush. */
	needed =
	    sizes.segment_bytes + 2 * sizes.memtable_bytes + SMALL_THINGS_BYTES;
	if (now.free_bytes < needed)
		give(space, needed - now.free_bytes, 0);
	*out = space;
	return STATUS_OK;
}

void
disk_space_close(struct disk_space *space)
{
	if (space == NULL)
		return;
	file_close(space->reserve);
	mem_free(space);
}

bool
disk_space_give(struct disk_space *space, uint64_t bytes)
{
	uint64_t held = space->held_bytes;

	give(space, bytes, space->limits.start_bytes);
	return space->held_bytes < held;
}

bool
disk_space_is_there(struct disk_space *space, uint64_t bytes)
{
	struct directory_space now;
	struct error ignored;

	return look(space, &now, &ignored) != STATUS_OK ||
	    now.free_bytes >= bytes + bytes / 8 + space->limits.start_bytes;
}

static void
change_state(struct disk_space *space, enum space_state state)
{
	if (state == space->state)
		return;
	log_event(state == SPACE_OK ? LOG_INFO : LOG_WARN, "disk_state",
	    "from=%s to=%s free=%" PRIu64 " reserve=%" PRIu64 " soft=%" PRIu64
	    " hard=%" PRIu64,
	    space_state_name(space->state), space_state_name(state),
	    space->free_bytes, space->held_bytes, space->limits.soft_bytes,
	    space->limits.hard_bytes);
	space->state = state;
}

/*
 * A compaction may take all but the reserve for a while, to give more back:
 * what frees space is not refused for that, nor other writes above the hard
 * limit.
 */
static enum space_state
judge(
    struct disk_space *space, const struct disk_demand *demand, uint64_t now_ms)
{
	enum space_state state = space_judge(&space->limits, space->state,
	    left_bytes(space), demand->owed_bytes);

	if (state == SPACE_SOFT && space->state == SPACE_OK)
		state = space_judge(&space->limits, space->state,
		    left_bytes(space) + space->lent_bytes, demand->owed_bytes);

	if (state != SPACE_HARD)
		space->hard_ms = 0;
	else if (space->hard_ms == 0 || demand->compacts)
		space->hard_ms = now_ms;
	if (state == SPACE_HARD && space->state != SPACE_HARD &&
	    now_ms < space->hard_ms + DISK_SPACE_READERS_HOLD_MS)
		return SPACE_SOFT;
	return state;
}

/* How much may be written until there is less than the soft limit. */
static void
measure(struct disk_space *space, uint64_t owed_bytes)
{
	uint64_t left = left_bytes(space) + space->lent_bytes;
	uint64_t kept = space->limits.soft_bytes + owed_bytes;
	uint64_t step = space->care.kept_bytes / 2;

	space->unseen_bytes = 0;
	space->near_bytes = space->state != SPACE_OK ? SHORT_LOOK_BYTES
	    : left > kept                            ? left - kept
						     : 0;
	/* Compactions then use the headroom at the same time as the writers. */
	if (step > 0 && step < space->near_bytes)
		space->near_bytes = step;
}

/*
 * Flushes and compactions do not change the capacity, except while they hold
 * space outside the tables. So its fall during a compaction counts as borrowed.
 */
static void
measure_capacity(
    struct disk_space *space, const struct disk_demand *demand, uint64_t now_ms)
{
	if (demand->compacts || space->has_compacted)
		space->compacted_ms = now_ms;
	space->has_compacted = demand->compacts;
	space->is_settled =
	    now_ms >= space->compacted_ms + DISK_SPACE_READERS_HOLD_MS;
	space->capacity_bytes = left_bytes(space) + demand->table_bytes;
	if (space->is_settled) {
		space->peak_bytes[0] = space->peak_bytes[1] = 0;
		space->replaced_bytes[0] = space->replaced_bytes[1] = 0;
	}
	space->peak_bytes[0] =
	    u64_max(space->peak_bytes[0], space->capacity_bytes);
	/* Other files may have grown too, and those do not give it back. */
	space->lent_bytes = u64_min(disk_space_borrowed_bytes(space),
	    space->replaced_bytes[0] + space->replaced_bytes[1] +
		(demand->compacts ? space->output_bytes : 0));
}

/*
 * A compaction's temporary space does not stop a queue from draining. While it
 * runs, the room is the earlier measurement minus the bytes written since.
 * A loss that is larger than all tables has another cause, and counts at once.
 */
static void
measure_drain(struct disk_space *space, const struct disk_demand *demand)
{
	uint64_t bytes = space_drain_bytes(
	    &space->limits, left_bytes(space), demand->owed_bytes);
	uint64_t most = space_drain_bytes(
	    &space->limits, space_floor(&space->limits, 0), 0);
	uint64_t explained = space_drain_bytes(&space->limits,
	    left_bytes(space) + demand->table_bytes, demand->owed_bytes);

	/* More than a short disk can have was measured before it got short. */
	if (bytes > space->drain_bytes || space->drain_bytes > most ||
	    space->is_settled)
		space->drain_bytes = bytes;
	else if (space->drain_bytes > explained)
		space->drain_bytes = explained;
}

/*
 * The output of a merge or flush is temporary, so it does not count. All else
 * that seems borrowed does, since it may be a log that grows during a stall.
 */
static bool
compaction_needs_rest(const struct disk_space *space,
    const struct disk_demand *demand, uint64_t now_ms)
{
	uint64_t temporary = u64_min(disk_space_borrowed_bytes(space),
	    space->output_bytes + demand->owed_bytes);
	bool has_backlog =
	    space->is_for_compaction && now_ms >= space->spare_ms + BACKLOG_MS;
	bool has_work = demand->flushes ||
	    (!space->is_settled && space->failure_count < FAILURES_MAX);

	return has_work &&
	    left_bytes(space) + temporary < demand->owed_bytes +
		space_compaction_level(&space->limits, has_backlog);
}

bool
disk_space_check(
    struct disk_space *space, const struct disk_demand *demand, uint64_t now_ms)
{
	uint64_t held = space->held_bytes;
	struct directory_space now;
	struct error ignored;

	if (now_ms < space->next_check_ms)
		return false;
	space->next_check_ms = now_ms + CHECK_MS;
	if (look(space, &now, &ignored) != STATUS_OK)
		return false;
	measure_capacity(space, demand, now_ms);
	change_state(space, judge(space, demand, now_ms));
	measure(space, demand->owed_bytes);
	space->is_for_compaction = compaction_needs_rest(space, demand, now_ms);
	if (!space->is_for_compaction)
		space->spare_ms = now_ms;
	space->demand = *demand;
	protect_writes(space);
	measure_drain(space, demand);
	space->collect_bytes = space_collect_bytes(
	    &space->limits, left_bytes(space), demand->owed_bytes);
	resize(space,
	    space_reserve_bytes(&space->limits, space->state, space->free_bytes,
		held, demand->needed_bytes + SMALL_THINGS_BYTES),
	    now_ms);
	metrics_set(METRIC_DISK_FREE_BYTES, 0, 0, space->free_bytes);
	metrics_set(METRIC_DISK_STATE, 0, 0, space->state);
	metrics_set(METRIC_DISK_RESERVE_BYTES, 0, 0, space->held_bytes);
	return true;
}

bool
disk_space_count(struct disk_space *space, const struct batch *batch)
{
	space->unseen_bytes += SPACE_BYTES_PER_BYTE * batch->bytes.size;
	if (space->unseen_bytes <= space->near_bytes)
		return false;
	space->next_check_ms = 0;
	return true;
}

/* One write alone must not take the room in which deletes do their work. */
static enum status
admit_size(const struct disk_space *space, const struct batch *batch,
    uint64_t owed_bytes, uint64_t now_ms, struct error *err)
{
	uint64_t taken = SPACE_BYTES_PER_BYTE * batch->bytes.size;

	if (left_bytes(space) >=
		space->limits.hard_bytes + taken + owed_bytes ||
	    growth_of_commands(batch_cursor_at_start(batch), now_ms) <=
		GROWTH_NONE)
		return STATUS_OK;
	return error_set(err, STATUS_NO_SPACE,
	    "the disk has %" PRIu64
	    " bytes left, too few for a write of %zu: delete keys or free "
	    "space on the disk of %s",
	    left_bytes(space), batch->bytes.size, space->config->directory);
}

static bool
admit_when_short(
    struct disk_space *space, const struct batch *batch, uint64_t now_ms)
{
	enum growth growth =
	    growth_of_commands(batch_cursor_at_start(batch), now_ms);

	space->is_draining = growth == GROWTH_DRAINS &&
	    SPACE_BYTES_PER_BYTE * batch->bytes.size <= space->drain_bytes;
	return growth <= GROWTH_NONE || space->is_draining;
}

enum status
disk_space_admit(struct disk_space *space, const struct batch *batch,
    uint64_t owed_bytes, uint64_t now_ms, struct error *err)
{
	space->is_draining = false;
	/* A writer is registered with next to nothing. */
	if (batch->kind != BATCH_WRITES)
		return STATUS_OK;
	if (space->state == SPACE_OK)
		return admit_size(space, batch, owed_bytes, now_ms, err);
	if (space->state == SPACE_HARD &&
	    (batch->bytes.size > space->collect_bytes ||
		growth_of_commands(batch_cursor_at_start(batch), now_ms) !=
		    GROWTH_COLLECTS))
		return error_set(err, STATUS_NO_SPACE,
		    "the disk is full, with %" PRIu64
		    " bytes left of the %" PRIu64
		    " that deletes need: only reads are accepted; free space "
		    "on the disk of %s",
		    left_bytes(space), space_hard_floor(&space->limits),
		    space->config->directory);
	if (admit_when_short(space, batch, now_ms))
		return STATUS_OK;
	return error_set(err, STATUS_NO_SPACE,
	    "disk space is low, with %" PRIu64 " bytes left of the %" PRIu64
	    " that other writes need: only deletes are accepted; delete keys "
	    "or free space on the disk of %s",
	    left_bytes(space), space_floor(&space->limits, owed_bytes),
	    space->config->directory);
}

void
disk_space_throttle_below(
    struct disk_space *space, uint64_t headroom_bytes, uint64_t now_ms)
{
	write_throttle_update(&space->throttle, headroom_bytes, now_ms);
}

uint64_t
disk_space_throttle_level(const struct disk_space *space)
{
	return space->throttle.needed_bytes;
}

enum status
disk_space_check_throttle(const struct disk_space *space, struct error *err)
{
	if (space->state == SPACE_OK &&
	    write_throttle_holds(
		&space->throttle, disk_space_lasting_headroom(space)))
		return error_set(err, STATUS_BUSY,
		    "writes wait while compaction frees disk space");
	return STATUS_OK;
}

static void
subtract(uint64_t *room, uint64_t bytes)
{
	*room -= bytes < *room ? bytes : *room;
}

enum status
disk_space_spend(struct disk_space *space, uint64_t bytes, struct error *err)
{
	bool was_draining = space->is_draining;

	space->is_draining = false;
	if (was_draining && bytes > space->drain_bytes)
		return error_set(err, STATUS_NO_SPACE,
		    "disk space is low, with no room to move %" PRIu64
		    " bytes: only deletes are accepted; delete keys or free "
		    "space on the disk of %s",
		    bytes, space->config->directory);
	space->unseen_bytes += bytes;
	write_throttle_count(&space->throttle, bytes);
	subtract(&space->collect_bytes, SPACE_BYTES_PER_BYTE * bytes);
	subtract(&space->drain_bytes, SPACE_BYTES_PER_BYTE * bytes);
	return STATUS_OK;
}

enum space_state
disk_space_state(const struct disk_space *space)
{
	return space->state;
}

int64_t
disk_space_headroom(const struct disk_space *space)
{
	return (int64_t)left_bytes(space) -
	    (int64_t)(space_floor(&space->limits, space->demand.owed_bytes) +
		space->unseen_bytes);
}

int64_t
disk_space_lasting_headroom(const struct disk_space *space)
{
	return disk_space_headroom(space) + (int64_t)space->lent_bytes;
}

uint64_t
disk_space_lent_bytes(const struct disk_space *space)
{
	return space->lent_bytes;
}

uint64_t
disk_space_lendable_bytes(const struct disk_space *space)
{
	return space->limits.soft_bytes - space->limits.hard_bytes;
}

const struct disk_demand *
disk_space_demand(const struct disk_space *space)
{
	return &space->demand;
}

void
disk_space_note_start(struct disk_space *space, bool is_merge, uint64_t now_ms)
{
	space->has_compacted = true;
	space->is_settled = false;
	/* Else a series of compactions would hide the growth of other files. */
	if (is_merge && now_ms >= space->period_end_ms) {
		space->peak_bytes[1] = space->peak_bytes[0];
		space->peak_bytes[0] = space->capacity_bytes;
		space->replaced_bytes[1] = space->replaced_bytes[0];
		space->replaced_bytes[0] = 0;
		space->period_end_ms = now_ms + DISK_SPACE_READERS_HOLD_MS;
	}
}

void
disk_space_note_failure(struct disk_space *space)
{
	space->failure_count++;
}

void
disk_space_note_replacement(struct disk_space *space, uint64_t bytes)
{
	space->replaced_bytes[0] += bytes;
	space->has_compacted = true;
	space->is_settled = false;
	space->failure_count = 0;
	/* A merge that is picked by an outdated budget fails. */
	space->next_check_ms = 0;
}

uint64_t
disk_space_borrowed_bytes(const struct disk_space *space)
{
	return u64_max(space->peak_bytes[0], space->peak_bytes[1]) -
	    space->capacity_bytes;
}

bool
disk_space_is_full(const struct disk_space *space)
{
	return space->state == SPACE_HARD ||
	    left_bytes(space) + disk_space_borrowed_bytes(space) <
	    space->limits.hard_bytes;
}

bool
disk_space_is_settled(const struct disk_space *space)
{
	return space->is_settled;
}

bool
disk_space_pauses_compaction(const struct disk_space *space)
{
	return space->care.pauses_compaction;
}

void
disk_space_set_care(struct disk_space *space, struct disk_care care)
{
	space->care = care;
	protect_writes(space);
}

bool
disk_space_is_tight(const struct disk_space *space)
{
	return space->state != SPACE_OK || space->care.reclaims_early;
}

uint64_t
disk_space_free_bytes(const struct disk_space *space)
{
	return space->free_bytes;
}

uint64_t
disk_space_held_bytes(const struct disk_space *space)
{
	return space->held_bytes;
}

struct space_room
disk_space_room(const struct disk_space *space)
{
	return (struct space_room){.state = space->state,
	    .drain_bytes = space->drain_bytes,
	    .drain_reserve_bytes = space_drain_reserve_bytes(&space->limits),
	    .collect_bytes = space->collect_bytes,
	    .is_for_compaction = space->is_for_compaction};
}

uint64_t
disk_space_floor(const struct disk_space *space, uint64_t owed_bytes)
{
	return space_floor(&space->limits, owed_bytes);
}

uint64_t
disk_space_compaction_floor(const struct disk_space *space)
{
	const struct engine_options *options = &space->config->options;
	uint64_t flushes = space_compaction_floor(&space->limits, space->state,
	    space->held_bytes, options->memtable_bytes);
	/* Another process writes that: the reserve is of no use to it. */
	uint64_t log = options->replicated
	    ? LOG_SEGMENTS * options->journal_segment_bytes
	    : 0;

	return SMALL_THINGS_BYTES / 4 + (flushes > log ? flushes : log);
}

const _Atomic uint64_t *
disk_space_protected_bytes(const struct disk_space *space)
{
	return &space->protected_bytes;
}

_Atomic uint64_t *
disk_space_output_bytes(struct disk_space *space)
{
	return &space->output_bytes;
}

uint64_t
disk_space_budget(const struct disk_space *space)
{
	uint64_t floor = disk_space_compaction_floor(space);

	if (floor < space->protected_bytes)
		floor = space->protected_bytes;
	return space->free_bytes > floor ? space->free_bytes - floor : 0;
}
