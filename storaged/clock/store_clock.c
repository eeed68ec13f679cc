#include "storaged/clock/store_clock.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/stamp.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/control.h"
#include "common/metrics/metrics.h"
#include "common/engine/shard/slot_handover.h"
#include "storaged/clock/leap_file.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/scheduler/scheduler.h"
#include "storaged/tree/tree.h"

#define SECOND_MS 1000

/* For this long after boot, the machine's clock may not be set yet. */
#define YOUNG_MS 600000

/*
 * How long keys that expired by a forward jump are kept: normally, and while
 * the disk is short.
 */
#define DOUBT_MS 86400000
#define DOUBT_MS_SHORT 600000

/* The limit on recorded TTLs. Deadlines beyond it are not moved. */
#define NOTES_BYTES_MAX (4u << 20)

/* A deadline, the size of the key, which follows, and its database. */
#define NOTE_HEAD_BYTES 11

struct store_clock {
	/* RELEASE of the first and the last recent move to this shard; or 0. */
	uint64_t first_move_ms;
	uint64_t last_move_ms;
	const struct shard_config *config; /* borrowed, as the next two */
	struct tree *tree;
	struct scheduler *scheduler;
	struct stamp stamp;
	struct leap leap; /* ahead, and still in doubt */
	bool leap_unsaved;
	bool has_begun;
	/* The last batch that set the clock back, and the earliest time. */
	uint64_t back_sequence;
	uint64_t back_ms;
	uint64_t seen_ms; /* monotonic; when the time was last asked for */
	uint64_t next_ms; /* when it is looked at again */
	/*
	 * The machine has just started, and its clock may not be set yet: what
	 * is given a time to live meanwhile is noted.
	 */
	bool is_young;
	struct buffer lifetimes;
};

struct store_clock *
store_clock_create(const struct shard_config *config, struct tree *tree,
    struct scheduler *scheduler)
{
	struct store_clock *clock = mem_new(sizeof(*clock));

	clock->config = config;
	clock->tree = tree;
	clock->scheduler = scheduler;
	return clock;
}

void
store_clock_close(struct store_clock *clock)
{
	if (clock == NULL)
		return;
	buffer_deinit(&clock->lifetimes);
	mem_free(clock);
}

static uint64_t
recovery_sequence(const struct store_clock *clock)
{
	return tree_catalog(clock->tree)->recovery.sequence;
}

static void
note_set_back(struct store_clock *clock, uint64_t sequence, uint64_t time_ms)
{
	if (clock->back_sequence <= recovery_sequence(clock) ||
	    time_ms < clock->back_ms)
		clock->back_ms = time_ms;
	clock->back_sequence = sequence;
}

/* Notes the keys to which the batch gave a time to live. */
static void
note_lifetimes(struct buffer *notes, const struct batch *batch, uint64_t now_ms)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct command command;
	uint8_t head[NOTE_HEAD_BYTES];
	bool group_end;

	while (buffer_size(notes) < NOTES_BYTES_MAX &&
	    batch_cursor_next(&cursor, &command, &group_end)) {
		if ((command.flags & COMMAND_EXPIRY_RELATIVE) == 0 ||
		    command.expiry_ms <= 0)
			continue;
		u64_store(head, now_ms + (uint64_t)command.expiry_ms);
		u16_store(head + 8, (uint16_t)command.key.size);
		head[10] = command.database;
		buffer_append(notes, head, sizeof(head));
		buffer_append_slice(notes, command.key);
	}
}

void
store_clock_note(struct store_clock *clock, const struct batch *batch,
    const struct recovery_point *point, uint64_t before_ms)
{
	if (point->clock_ms < before_ms)
		note_set_back(clock, point->sequence, point->clock_ms);
	if (clock->is_young && batch->kind == BATCH_WRITES)
		note_lifetimes(&clock->lifetimes, batch, point->clock_ms);
}

/* Returns the data that compactions and flushes must keep at `now_ms`. */
static struct hold
find_hold(const struct store_clock *clock, uint64_t now_ms)
{
	const struct leap *leap = &clock->leap;
	struct hold hold = {.clock_ms_max = now_ms};

	if (clock->config->options.replicated)
		return (struct hold){0};
	/* A leap back that will perhaps be believed. */
	if (clock->stamp.leap_ms < 0)
		hold.clock_ms_max += (uint64_t)clock->stamp.leap_ms;
	/*
	 * Behind the recovery point the journal has an earlier time than that
	 * one's, and what was alive then must be alive when it is replayed.
	 */
	if (clock->back_sequence > recovery_sequence(clock) &&
	    clock->back_ms < hold.clock_ms_max)
		hold.clock_ms_max = clock->back_ms;
	if (disk_space_state(scheduler_space(clock->scheduler)) != SPACE_OK &&
	    now_ms + DOUBT_MS >= leap->until_ms + DOUBT_MS_SHORT)
		return hold;
	hold.sequence = leap->sequence;
	hold.late_ms = leap->ahead_ms;
	return hold;
}

static void
set_hold(struct store_clock *clock, uint64_t now_ms)
{
	struct hold hold = find_hold(clock, now_ms);

	control_set_expiry(tree_control(clock->tree),
	    &(struct control_expiry){.expired_ms = hold.clock_ms_max,
		.held_sequence = hold.sequence,
		.held_ms = hold.late_ms});
	if (now_ms < clock->last_move_ms + HANDOVER_KEEP_MS &&
	    clock->last_move_ms != 0)
		hold.clock_ms_max = u64_min(
		    hold.clock_ms_max != 0 ? hold.clock_ms_max : UINT64_MAX,
		    u64_max(clock->first_move_ms,
			u64_excess(now_ms, HANDOVER_KEEP_MS)));
	scheduler_set_hold(clock->scheduler, &hold);
}

void
store_clock_keep_moved(struct store_clock *clock, uint64_t released_ms)
{
	if (released_ms == 0)
		return;
	if (released_ms >= clock->last_move_ms + HANDOVER_KEEP_MS)
		clock->first_move_ms = released_ms;
	clock->last_move_ms = released_ms;
}

static void
log_leap(int64_t leap_ms, bool is_start, bool is_kept)
{
	if (leap_ms < 0)
		log_event(LOG_WARN, "clock_leap",
		    "ms=%" PRId64
		    " text=\"the system clock was set back, and the store "
		    "clock follows: keys that expired by the wrong time "
		    "reappear if they are still on disk\"",
		    leap_ms);
	else if (is_kept)
		log_event(is_start ? LOG_INFO : LOG_WARN, "clock_leap",
		    "ms=%" PRId64
		    " text=\"%s: keys that expired as a result are hidden, but "
		    "stay on disk for a day; if the clock is wrong, correct it "
		    "within that day\"",
		    leap_ms,
		    is_start ? "by the system clock, this much time has passed "
			       "since the last write"
			     : "the system clock jumped ahead, and the store "
			       "clock follows");
}

/* Time has leapt, at a start or under way. */
static void
take_leap(struct store_clock *clock, int64_t leap_ms, uint64_t now_ms,
    uint64_t sequence)
{
	struct leap *leap = &clock->leap;
	uint64_t distance_ms = (uint64_t)(leap_ms < 0 ? -leap_ms : leap_ms);
	bool is_start = !clock->has_begun;
	bool is_kept = !is_start ||
	    tree_has_deadline(clock->tree, now_ms - distance_ms, UINT64_MAX);

	log_leap(leap_ms, is_start, is_kept);
	if (leap_ms < 0) {
		note_set_back(clock, sequence + 1, now_ms);
		leap->ahead_ms = u64_excess(leap->ahead_ms, distance_ms);
	} else if (is_kept) {
		leap->ahead_ms = u64_max(leap->ahead_ms, distance_ms);
		leap->sequence = sequence;
	}
	leap->until_ms = now_ms + DOUBT_MS;
	clock->leap_unsaved = true;
	clock->next_ms = 0;
	set_hold(clock, now_ms);
}

uint64_t
store_clock_now(struct store_clock *clock, uint64_t sequence)
{
	const struct clock *machine = clock->config->options.clock;
	struct stamp *stamp = &clock->stamp;
	/* In this order, a delay between the reads cannot put readers ahead. */
	uint64_t wall_ms = clock_wall_ms(machine);
	uint64_t monotonic_ms = clock_monotonic_ms(machine);
	uint64_t now_ms;
	int64_t leap_ms;

	clock->seen_ms = monotonic_ms;
	if (clock->config->options.replicated)
		return 0;
	/* Keys being dropped as of a later time must not reappear. */
	stamp->stays = clock->is_young ||
	    (stamp->leap_ms < 0 &&
		scheduler_drops_beyond_hold(clock->scheduler));
	now_ms = stamp_next(stamp, wall_ms, monotonic_ms);
	leap_ms = stamp_take_leap(stamp);
	if (leap_ms != 0)
		take_leap(clock, leap_ms, now_ms, sequence);
	/* Readers judge expiry by the same guarded time, not by their own. */
	control_set_clock_offset(
	    tree_control(clock->tree), (int64_t)now_ms - (int64_t)monotonic_ms);
	return now_ms;
}

void
store_clock_on_entry(struct store_clock *clock)
{
	clock->seen_ms = clock_monotonic_ms(clock->config->options.clock);
	control_set_clock_offset(
	    tree_control(clock->tree), -(int64_t)clock->seen_ms);
}

uint64_t
store_clock_seen_ms(const struct store_clock *clock)
{
	return clock->seen_ms;
}

bool
store_clock_was_set(struct store_clock *clock, uint64_t now_ms,
    int64_t *leap_ms, struct buffer *lifetimes)
{
	*leap_ms = stamp_waiting_leap(&clock->stamp, now_ms);
	if (!clock->is_young || (*leap_ms == 0 && now_ms < YOUNG_MS) ||
	    (*leap_ms < 0 && scheduler_drops_beyond_hold(clock->scheduler)))
		return false;
	*lifetimes = clock->lifetimes;
	clock->lifetimes = (struct buffer){0};
	return true;
}

bool
store_clock_next_lifetime(struct slice *notes, struct lifetime *out)
{
	struct slice head;

	if (notes->size == 0)
		return false;
	CHECK(bytes_take(notes, NOTE_HEAD_BYTES, &head) &&
	    bytes_take(notes, u16_load(head.data + 8), &out->key));
	out->deadline_ms = u64_load(head.data);
	out->database = head.data[10];
	return true;
}

void
store_clock_follow(struct store_clock *clock)
{
	clock->is_young = false;
}

/* Where it cannot be saved now, it is tried again with the next second. */
static enum status
save_leap(struct store_clock *clock, struct error *err)
{
	enum status status;

	if (!clock->leap_unsaved)
		return STATUS_OK;
	status = leap_file_save(clock->config->options.fs,
	    clock->config->directory, &clock->leap, err);
	clock->leap_unsaved = status != STATUS_OK;
	return status == STATUS_UNSYNCED ? status : STATUS_OK;
}

enum status
store_clock_step(struct store_clock *clock, uint64_t time_ms, bool *is_second,
    struct error *err)
{
	set_hold(clock, time_ms);
	*is_second = clock->seen_ms >= clock->next_ms &&
	    !clock->config->options.replicated;
	if (!*is_second)
		return STATUS_OK;
	clock->next_ms = clock->seen_ms + SECOND_MS;
	if (clock->leap.ahead_ms > 0 && time_ms >= clock->leap.until_ms) {
		clock->leap = (struct leap){0};
		clock->leap_unsaved = true;
	}
	metrics_set(METRIC_CLOCK_LEAP, 0, 0, clock->leap.ahead_ms * 1000000);
	return save_leap(clock, err);
}

void
store_clock_begin(struct store_clock *clock, const struct recovery_point *point)
{
	const struct engine_options *options = &clock->config->options;
	uint64_t monotonic_ms = clock_monotonic_ms(options->clock);
	uint64_t wall_ms = clock_wall_ms(options->clock);
	struct control_state shown;
	struct error err;

	if (options->replicated)
		return;
	if (leap_file_load(options->fs, clock->config->directory, &clock->leap,
		&err) != STATUS_OK)
		log_event(LOG_WARN, "leap_unknown", "error=\"%s\"", err.text);
	control_load(tree_control(clock->tree), &shown);
	/* A worker was restarted: continue from the time that readers see. */
	if (shown.clock_offset_ms != 0)
		wall_ms = stamp_predict(
		    monotonic_ms + (uint64_t)shown.clock_offset_ms, wall_ms);
	clock->stamp =
	    stamp_start_alone(point->clock_ms, wall_ms, monotonic_ms);
	if (shown.clock_offset_ms != 0 && clock->stamp.believed_ms > 0)
		(void)stamp_take_leap(&clock->stamp);
	(void)store_clock_now(clock, point->sequence);
	clock->has_begun = true;
	clock->is_young = monotonic_ms < YOUNG_MS;
}
