/*
 * clock_tick - the writes that a store makes by itself as time passes: the
 * time, when deadlines pass without other writes, and new deadlines for keys
 * that got a TTL before the machine's clock was set. All are ordinary batches
 * in the journal.
 */
#include <inttypes.h>

#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/log/log.h"
#include "common/engine/lsm/record/entry.h"
#include "common/os/random.h"
#include "storaged/clock/store_clock.h"
#include "storaged/commit/commit_state.h"
#include "storaged/commit/engine_request.h"
#include "storaged/scheduler/scheduler.h"
#include "storaged/tree/tree.h"

/* A batch's limits on commands and on value bytes. One value always fits. */
#define BATCH_KEYS_MAX 256
#define BATCH_VALUE_BYTES_MAX (16u << 20)

/* The writer of the commands, and the pending ones. */
struct mover {
	struct commit *commit;
	struct batch_builder builder;
	struct batch_origin origin;
	size_t value_bytes;
	uint64_t moved;
};

/* If the batch is refused, its keys keep their deadlines. */
static enum status
write_batch(struct mover *mover, struct error *err)
{
	struct slice bytes =
	    batch_builder_finish(&mover->builder, &mover->origin, 0);
	struct engine_request request = {
	    .batch = mem_dup(bytes.data, bytes.size),
	    .batch_size = bytes.size,
	};
	enum status status = commit_write(mover->commit, &request, 1, err);

	if (status == STATUS_OK && request.status == STATUS_OK) {
		mover->moved += mover->builder.end.command_count;
		mover->origin.answered = mover->origin.number++;
	}
	mem_free(request.batch);
	buffer_deinit(&request.reply);
	batch_builder_reset(&mover->builder);
	mover->value_bytes = 0;
	return status;
}

/* Moves a deadline, if the key still has that one. */
static enum status
move(struct mover *mover, const struct lifetime *lifetime, int64_t leap_ms,
    struct error *err)
{
	struct command command = {
	    .op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_ABSOLUTE | COMMAND_IF_SEQUENCE,
	    .database = lifetime->database,
	    .key = lifetime->key,
	    .expiry_ms = (int64_t)lifetime->deadline_ms + leap_ms,
	};
	struct entry entry;

	if (!commit_look_up(mover->commit, &command, &entry) ||
	    entry.deadline_ms != lifetime->deadline_ms)
		return STATUS_OK;
	command.sequence = entry.sequence;
	mover->value_bytes += entry.value.size;
	if (batch_builder_add(&mover->builder, &command))
		batch_builder_end_group(&mover->builder);
	return mover->builder.end.command_count >= BATCH_KEYS_MAX ||
		mover->value_bytes >= BATCH_VALUE_BYTES_MAX
	    ? write_batch(mover, err)
	    : STATUS_OK;
}

static enum status
move_deadlines(struct commit *commit, struct slice lifetimes, int64_t leap_ms,
    struct error *err)
{
	struct mover mover = {.commit = commit};
	enum status status = STATUS_OK;
	struct lifetime lifetime;

	if (lifetimes.size == 0)
		return STATUS_OK;
	random_fill(mover.origin.writer, sizeof(mover.origin.writer));
	/* The first batch, an empty one, makes the writer known. */
	status = write_batch(&mover, err);
	while (status == STATUS_OK &&
	    store_clock_next_lifetime(&lifetimes, &lifetime))
		status = move(&mover, &lifetime, leap_ms, err);
	if (status == STATUS_OK && mover.builder.end.command_count > 0)
		status = write_batch(&mover, err);
	log_event(LOG_INFO, "lifetimes_moved",
	    "keys=%" PRIu64 " ms=%" PRId64
	    " text=\"the system clock was changed; keys with a relative TTL "
	    "keep their remaining time\"",
	    mover.moved, leap_ms);
	batch_builder_deinit(&mover.builder);
	return status;
}

/* By the earlier of the two times all of the keys live. */
static enum status
follow_machine(struct commit *commit, uint64_t now_ms, struct error *err)
{
	struct store_clock *clock = commit->clock;
	struct buffer lifetimes;
	enum status status = STATUS_OK;
	int64_t leap_ms;

	if (!store_clock_was_set(clock, now_ms, &leap_ms, &lifetimes))
		return STATUS_OK;
	if (leap_ms > 0)
		status = move_deadlines(
		    commit, buffer_slice(&lifetimes), leap_ms, err);
	store_clock_follow(clock);
	(void)commit_now_ms(commit);
	if (leap_ms < 0)
		status = move_deadlines(
		    commit, buffer_slice(&lifetimes), leap_ms, err);
	buffer_deinit(&lifetimes);
	return status;
}

/*
 * When deadlines pass without any writes, the store clock and then the recovery
 * point must still reach them, or nothing would ever be reclaimed. Moving the
 * clock counts as a write, so that the memtable ages and is flushed. A clock
 * that goes back does so at once, so that readers see it.
 */
static enum status
move_store_clock(struct commit *commit, uint64_t time_ms, struct error *err)
{
	const struct tree *tree = commit->tree;
	uint64_t store_ms = commit->point.clock_ms;
	bool goes_back = time_ms < store_ms;

	if (!goes_back &&
	    !tree_has_deadline(
		tree, tree_catalog(tree)->recovery.clock_ms, time_ms))
		return STATUS_OK;
	scheduler_note_applied(commit->scheduler, 0);
	return goes_back || tree_has_deadline(tree, store_ms, time_ms)
	    ? commit_write_tick(commit, err)
	    : STATUS_OK;
}

enum status
commit_follow_time(struct commit *commit, uint64_t now_ms, struct error *err)
{
	uint64_t time_ms;
	bool is_second;

	if (follow_machine(commit, now_ms, err) != STATUS_OK)
		return err->code;
	commit_count_expired(commit, commit->point.clock_ms);
	/* Readers' time must follow the guarded clock also without writes. */
	time_ms = commit_now_ms(commit);
	if (store_clock_step(commit->clock, time_ms, &is_second, err) !=
	    STATUS_OK)
		return err->code;
	return is_second ? move_store_clock(commit, time_ms, err) : STATUS_OK;
}
