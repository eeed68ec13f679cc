#include "common/engine/lsm/view/control_history.h"

#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/control_private.h"
#include "common/os/file_lock.h"

/* Returns the writer's entry, an unused one, or the oldest. */
static struct control_time *
find_entry(struct control_block *block, uint64_t writer)
{
	struct control_time *oldest = block->times;

	for (unsigned i = 0; i < CONTROL_TIMES; i++) {
		struct control_time *time = &block->times[i];

		if (time->writer == writer || time->last_sequence == 0)
			return time;
		if (time->last_sequence < oldest->last_sequence)
			oldest = time;
	}
	return oldest;
}

void
control_add_time(
    struct control *control, uint64_t writer, const struct batch_time *batch)
{
	struct control_time *time = find_entry(control->block, writer);

	/* A recovery applies earlier batches again. */
	if (batch->last_sequence <= control_published_sequence(control))
		return;
	time->first_sequence = UINT64_MAX;
	time->writer = writer;
	time->last_sequence = batch->last_sequence;
	time->clock_ms = batch->clock_ms;
	time->first_sequence = batch->first_sequence;
}

void
control_set_flushed(struct control *control, uint64_t sequence)
{
	atomic_store(&control->block->flushed_sequence, sequence);
}

uint64_t
control_oldest_lock(const struct control *control, uint64_t sequence)
{
	(void)!file_lock_find_first(control->file, &sequence);
	return sequence;
}

struct batch_time
control_time_at(const struct control *control, uint64_t sequence)
{
	struct batch_time found = {0};

	for (unsigned i = 0; i < CONTROL_TIMES; i++) {
		const struct control_time *time = &control->block->times[i];
		struct batch_time batch = {
		    .first_sequence = time->first_sequence};

		batch.last_sequence = time->last_sequence;
		batch.clock_ms = time->clock_ms;
		if (batch.last_sequence == 0)
			break;
		/* After a crash, a lost batch may have had these sequences. */
		if (batch.first_sequence <= sequence &&
		    sequence <= batch.last_sequence &&
		    batch.clock_ms > found.clock_ms &&
		    time->first_sequence == batch.first_sequence)
			found = batch;
	}
	return found;
}

uint64_t
control_flushed(const struct control *control)
{
	return atomic_load(&control->block->flushed_sequence);
}

void
control_lock_history(struct control *control, uint64_t sequence)
{
	if (file_lock_from(control->file, sequence) && sequence > 0)
		(void)!file_unlock_below(control->file, sequence);
}

void
control_unlock_history(struct control *control)
{
	(void)!file_unlock_all(control->file);
}
