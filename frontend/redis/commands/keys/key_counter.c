#include "frontend/redis/commands/keys/key_counter.h"

#include "frontend/redis/commands/keys/count_cache.h"
#include "frontend/core/call/tcp_call.h"
#include "common/engine/reader/tcp_store.h"

/* A sample costs about as much as counting 16 entries. */
#define SAMPLES_PER_RUN (TCP_STEPS_MAX / 16)

/* Fewer samples could miss a few percent of dead entries altogether. */
#define SAMPLES_MIN 1024u

/* The inverse square of the relative standard error. */
#define PRECISION 6400u

/* In the memory of the task. Counting continues at the task's `resume`. */
struct key_counter {
	struct store_version version; /* when the count began */
	struct key_count counted;
	struct key_estimate estimate;
};

/* With a share p of hits the relative variance is (1 - p) / hits. */
static bool
is_precise(const struct key_estimate *estimate)
{
	uint64_t hits = estimate->hits.keys;

	return estimate->samples >= SAMPLES_MIN &&
	    hits * estimate->samples >= PRECISION * (estimate->samples - hits);
}

static struct key_count
extrapolate(const struct key_estimate *estimate)
{
	const struct key_count *hits = &estimate->hits;
	struct key_count count = {.keys = estimate->weight / estimate->samples};

	if (hits->expiring == 0)
		return count;
	count.expiring = count.keys * hits->expiring / hits->keys;
	count.ttl_ms = hits->ttl_ms / hits->expiring * count.expiring;
	return count;
}

/* Returns true if an estimate leaves no doubt that there are more keys. */
static bool
is_well_above(uint64_t estimate, uint64_t keys)
{
	return estimate > keys + keys / 8;
}

static enum status
count_some(const struct tcp_store *store, unsigned database,
    struct tcp_task *task, bool *is_end, struct error *err)
{
	struct buffer start = task->resume;
	const struct tcp_range range = {.database = database,
	    .start = buffer_slice(&start),
	    .keys_only = true,
	    .steps_max = TCP_STEPS_MAX,
	    .entries_max = SIZE_MAX,
	    .bytes_max = SIZE_MAX};
	enum status status;

	task->resume = (struct buffer){0};
	status = store->count(store->context, &range, &task->counter->counted,
	    &task->resume, is_end, err);
	buffer_deinit(&start);
	return status;
}

/* Draws more samples. Returns true if *count is good enough. */
static bool
estimate_some(const struct tcp_store *store, unsigned database,
    struct key_counter *counter, uint64_t exact_max, struct key_count *count)
{
	struct key_estimate *estimate = &counter->estimate;

	/* The first run only finds out how many entries there are. */
	if (!is_precise(estimate))
		store->estimate(store->context, database,
		    estimate->entries > exact_max ? SAMPLES_PER_RUN : 0,
		    estimate);
	if (!is_precise(estimate))
		return false;
	*count = extrapolate(estimate);
	if (count->keys < counter->counted.keys)
		*count = counter->counted;
	return counter->counted.keys > exact_max ||
	    is_well_above(count->keys, exact_max);
}

static bool
find_cached(const struct tcp_store *store, unsigned database,
    const struct store_version *now, uint64_t exact_max, struct key_count *out)
{
	bool is_exact;

	return count_cache_find(store->counts, database, now, out, &is_exact) &&
	    (is_exact || is_well_above(out->keys, exact_max));
}

enum status
key_counter_run(const struct tcp_store *store, unsigned database,
    struct tcp_task *task, uint64_t exact_max, struct key_count *count,
    struct error *err)
{
	struct key_counter *counter = task->counter;
	bool is_end = false;
	enum status status;

	if (counter == NULL) {
		struct store_version now = count_cache_version(store->counts);

		if (find_cached(store, database, &now, exact_max, count))
			return STATUS_OK;
		counter = arena_new(&task->memory, sizeof(*counter));
		*counter = (struct key_counter){.version = now};
		task->counter = counter;
	}
	status = count_some(store, database, task, &is_end, err);
	if (status == STATUS_OK && is_end)
		*count = counter->counted;
	else if (status == STATUS_OK &&
	    !estimate_some(store, database, counter, exact_max, count))
		return STATUS_BUSY;
	if (status == STATUS_OK)
		count_cache_add(
		    store->counts, database, &counter->version, count, is_end);
	task->counter = NULL;
	buffer_clear(&task->resume, 0);
	return status;
}
