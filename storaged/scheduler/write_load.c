#include "storaged/scheduler/write_load.h"

#include "common/base/arithmetic.h"

/* A load is heavy if it fills a memtable that has not grown in this time. */
#define HEAVY_FILL_MS 2000

/*
 * Commands on large values write the same nodes and buckets again and again:
 * many times the bytes that they take of the log. Where that fills memtables
 * quickly, a flush waits for some more of them, and writes each node once.
 * The time is that for a memtable that has not grown.
 */
#define AMPLIFIED_TIMES 8
#define AMPLIFIED_FILL_MS 300
#define AMPLIFIED_MEMTABLES 3

/* A load is rewriting if this fraction of its bytes supersedes parts. */
#define REWRITING_DIVISOR 5

static void
note_full(struct write_load *load, const struct write_load_sample *sample,
    bool is_quick)
{
	uint64_t least_bytes =
	    (sample->used_bytes + sample->recycled_bytes) / REWRITING_DIVISOR;

	load->full_ms = sample->now_ms;
	load->is_heavy |= is_quick;
	load->is_rewriting =
	    load->is_heavy && sample->rewritten_bytes > least_bytes;
	load->needs_large = load->is_rewriting &&
	    (load->needs_large || is_quick) &&
	    sample->recycled_bytes > least_bytes &&
	    sample->recyclable_bytes > load->grown_bytes / 2;
}

void
write_load_note_freeze(
    struct write_load *load, const struct write_load_sample *sample)
{
	uint64_t age_ms = u64_excess(sample->now_ms, sample->begun_ms);
	uint64_t fill_ms = u64_max(AMPLIFIED_FILL_MS,
	    AMPLIFIED_FILL_MS * sample->used_bytes / load->memtable_bytes);
	bool is_amplified = age_ms < fill_ms &&
	    sample->used_bytes / AMPLIFIED_TIMES > sample->log_bytes;

	/* A single large batch can end a memtable that is nearly empty. */
	if (sample->is_full &&
	    sample->used_bytes + sample->recycled_bytes >=
		load->memtable_bytes / 2)
		note_full(load, sample, age_ms < HEAVY_FILL_MS);
	/* A large memtable does what several grown ones do together. */
	load->next_full_ms = is_amplified &&
		!(load->needs_large && sample->used_bytes > load->grown_bytes)
	    ? sample->now_ms + fill_ms
	    : 0;
}

void
write_load_end(struct write_load *load)
{
	load->is_heavy = load->is_rewriting = load->needs_large = false;
}

void
write_load_note_time(struct write_load *load, uint64_t now_ms)
{
	if (now_ms >= load->full_ms + WRITE_LOAD_END_MS)
		write_load_end(load);
}

bool
write_load_delays_flush(
    const struct write_load *load, size_t frozen_count, uint64_t now_ms)
{
	return frozen_count < AMPLIFIED_MEMTABLES &&
	    now_ms < load->next_full_ms;
}
