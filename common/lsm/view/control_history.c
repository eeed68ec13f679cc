#include "common/lsm/view/control_history.h"

#include "common/lsm/view/control_private.h"
#include "common/os/file_lock.h"

void
control_add_time(struct control *control, uint64_t sequence, uint64_t clock_ms)
{
	struct control_block *block = control->block;
	uint64_t count = atomic_load(&block->time_count);
	const struct control_time *last =
	    &block->times[(count - 1) % CONTROL_TIMES];
	struct control_time *next = &block->times[count % CONTROL_TIMES];

	/* A recovery adds earlier sequences again. */
	if (atomic_load(&last->clock_ms) == clock_ms &&
	    atomic_load(&last->sequence) <= sequence)
		return;
	atomic_store(&next->sequence, sequence);
	atomic_store(&next->clock_ms, clock_ms);
	atomic_store(&block->time_count, count + 1);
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

uint64_t
control_time_at(const struct control *control, uint64_t sequence)
{
	const struct control_block *block = control->block;
	uint64_t number = atomic_load(&block->time_count);

	while (number-- > 0) {
		const struct control_time *time =
		    &block->times[number % CONTROL_TIMES];
		uint64_t first = atomic_load(&time->sequence);
		uint64_t clock_ms = atomic_load(&time->clock_ms);

		/* The writer may have begun to reuse the entry. */
		if (atomic_load(&block->time_count) - number >= CONTROL_TIMES)
			break;
		if (first <= sequence)
			return clock_ms;
	}
	return 0;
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
