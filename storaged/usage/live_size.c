#include "storaged/usage/live_size.h"

#include <stdbool.h>
#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"

/* A bin of level 0 spans 1 ms, and one of the next level four times that. */
#define LEVEL_BITS 2
#define BIN_BITS 9
#define BINS (1u << BIN_BITS)

/* The first level whose bins span more than 1,024 ms. */
#define COARSE_LEVEL 6

struct deadline_bin {
	struct database_size size;
	uint64_t first_ms; /* at most its earliest deadline; 0: it is empty */
};

static uint64_t
bin_number(unsigned level, uint64_t time_ms)
{
	return time_ms >> (LEVEL_BITS * level);
}

/* The level must be allocated. */
static struct deadline_bin *
find_bin(const struct live_size *live, unsigned level, uint64_t time_ms)
{
	return &live->levels[level][bin_number(level, time_ms) % BINS];
}

/* Returns the finest level that reaches a future deadline. It may not exist. */
static unsigned
find_level(const struct live_size *live, uint64_t deadline_ms)
{
	unsigned bits =
	    64 - (unsigned)__builtin_clzll(deadline_ms - live->time_ms);
	unsigned level = bits <= BIN_BITS
	    ? 0
	    : (bits - BIN_BITS + LEVEL_BITS - 1) / LEVEL_BITS;
	uint64_t distance =
	    bin_number(level, deadline_ms) - bin_number(level, live->time_ms);

	return distance < BINS ? level : level + 1;
}

static bool
is_zero(const struct database_size *size)
{
	return (size->bytes | size->keys | size->expiring_bytes |
		   size->expiring_keys) == 0;
}

static void
add_to_level(struct live_size *live, unsigned level,
    const struct database_size *size, uint64_t deadline_ms)
{
	struct deadline_bin *bin;

	if (live->levels[level] == NULL) {
		live->levels[level] = mem_new_array(BINS, sizeof(*bin));
		if (level >= live->level_end)
			live->level_end = level + 1;
	}
	bin = find_bin(live, level, deadline_ms);
	database_size_add(&bin->size, size, 1);
	if (is_zero(&bin->size))
		bin->first_ms = 0;
	else if (bin->first_ms == 0 || deadline_ms < bin->first_ms)
		bin->first_ms = deadline_ms;
}

/* Cancels as much of a negative `change` as `held` has. */
static void
cancel(int64_t *held, int64_t *change)
{
	int64_t amount = *held < -*change ? *held : -*change;

	if (amount > 0) {
		*held -= amount;
		*change += amount;
	}
}

/*
 * The level of a part is not known, so it is removed from the finest bins that
 * could hold it. If that takes another part's bytes, the two swap their bins:
 * the coarser bin spans the other deadline too.
 */
static void
remove_from_levels(struct live_size *live, unsigned level,
    struct database_size *change, uint64_t deadline_ms)
{
	uint64_t first_ms = deadline_ms;

	for (; level < live->level_end; level++) {
		struct deadline_bin *bin;

		if (live->levels[level] == NULL)
			continue;
		bin = find_bin(live, level, deadline_ms);
		if (bin->first_ms == 0 || bin->first_ms > deadline_ms)
			continue;
		cancel(&bin->size.bytes, &change->bytes);
		cancel(&bin->size.keys, &change->keys);
		cancel(&bin->size.expiring_bytes, &change->expiring_bytes);
		cancel(&bin->size.expiring_keys, &change->expiring_keys);
		first_ms = u64_min(first_ms, bin->first_ms);
		bin->first_ms = is_zero(&bin->size) ? 0 : first_ms;
	}
}

void
live_size_add(
    struct live_size *live, const struct size_part *part, int64_t factor)
{
	struct database_size change = {0};
	unsigned level;

	if (part->deadline_ms != 0 && part->deadline_ms <= live->time_ms)
		return;
	database_size_add(&live->sum, &part->size, factor);
	if (part->deadline_ms == 0)
		return;
	level = find_level(live, part->deadline_ms);
	if (level >= LIVE_SIZE_LEVELS)
		return;
	database_size_add(&change, &part->size, factor);
	if (factor < 0)
		remove_from_levels(live, level, &change, part->deadline_ms);
	if (!is_zero(&change))
		add_to_level(live, level, &change, part->deadline_ms);
}

void
live_size_advance(struct live_size *live, uint64_t time_ms)
{
	if (time_ms <= live->time_ms)
		return;
	for (unsigned level = 0; level < live->level_end; level++) {
		uint64_t first = bin_number(level, live->time_ms);
		uint64_t end =
		    u64_min(bin_number(level, time_ms), first + BINS);

		if (live->levels[level] == NULL)
			continue;
		for (uint64_t i = first; i < end; i++) {
			struct deadline_bin *bin =
			    &live->levels[level][i % BINS];

			database_size_add(&live->sum, &bin->size, -1);
			*bin = (struct deadline_bin){0};
		}
	}
	live->time_ms = time_ms;
}

void
live_size_clear(struct live_size *live)
{
	for (unsigned level = 0; level < live->level_end; level++)
		mem_free(live->levels[level]);
	*live = (struct live_size){.time_ms = live->time_ms};
}

void
live_size_merge(struct live_size *live, struct live_size *from)
{
	live_size_advance(live, from->time_ms);
	live_size_advance(from, live->time_ms);
	database_size_add(&live->sum, &from->sum, 1);
	for (unsigned level = 0; level < from->level_end; level++) {
		const struct deadline_bin *bins = from->levels[level];

		for (unsigned i = 0; bins != NULL && i < BINS; i++)
			if (bins[i].first_ms != 0)
				add_to_level(live, level, &bins[i].size,
				    bins[i].first_ms);
	}
	live_size_clear(from);
}

struct database_size
live_size_get(const struct live_size *live)
{
	struct database_size size = live->sum;

	for (unsigned level = 0; level < live->level_end; level++) {
		const struct deadline_bin *bin;

		if (live->levels[level] == NULL)
			continue;
		bin = find_bin(live, level, live->time_ms);
		if (bin->first_ms <= live->time_ms)
			database_size_add(&size, &bin->size, -1);
	}
	return size;
}

uint64_t
live_size_coarse_bytes(const struct live_size *live)
{
	uint64_t bytes = 0;

	for (unsigned level = COARSE_LEVEL; level < live->level_end; level++) {
		const struct deadline_bin *bins = live->levels[level];
		uint64_t current = bin_number(level, live->time_ms);

		for (uint64_t i = current; bins != NULL && i <= current + 1;
		     i++)
			bytes += (uint64_t)llabs(bins[i % BINS].size.bytes);
	}
	return bytes;
}
