#include "storaged/usage/disk_pressure.h"

#include "common/base/arithmetic.h"

#define CUSHION_DIVISOR 16
#define CUSHION_BYTES_MAX (UINT64_C(2) << 30)

/* About the most that one compaction writes. */
#define MERGE_BYTES_MAX (UINT64_C(1) << 30)

/* Time for a compaction, and for idle readers to close its input tables. */
#define SETTLE_MS 2500

/* A compaction that still runs may make shrinking needless. */
#define SLOW_COMPACTION_MS 7500

/* The same while no data grows: a busy machine gives compaction little time. */
#define STARVED_COMPACTION_MS 30000

/* A compaction that ran out of space gets its first retries within this. */
#define RETRY_MS 4500

/* A full cache swings by less than this share, which must not lower its cap. */
#define SWING_DIVISOR 16

static int64_t
find_cushion(const struct disk_facts *facts)
{
	return (int64_t)u64_min(
	    facts->disk_bytes / CUSHION_DIVISOR, CUSHION_BYTES_MAX);
}

/*
 * A small cache shares its tables with other data, which is rewritten too. The
 * added cushion is for the journal's growth, which the lasting headroom shows
 * only seconds later.
 */
static int64_t
find_merge_bytes(const struct disk_facts *facts)
{
	uint64_t cushion = (uint64_t)find_cushion(facts);

	return (int64_t)(cushion +
	    u64_min(MERGE_BYTES_MAX, u64_max(facts->cache_bytes, cushion)));
}

static int64_t
find_reserve(const struct disk_facts *facts)
{
	return find_merge_bytes(facts) + find_cushion(facts);
}

static void
note_capacity(struct disk_pressure *pressure, const struct disk_facts *facts,
    uint64_t now_ms)
{
	int64_t bytes = facts->headroom_bytes + (int64_t)facts->data_bytes;
	int64_t *capacity = pressure->capacity_bytes;

	if (now_ms >= pressure->period_end_ms) {
		capacity[1] =
		    pressure->period_end_ms == 0 ? bytes : capacity[0];
		capacity[0] = bytes;
		pressure->period_end_ms = now_ms + SETTLE_MS;
	} else if (bytes > capacity[0]) {
		capacity[0] = bytes;
	}
}

/* Returns by how much the lasting headroom exceeds the reserve. */
static int64_t
find_surplus(
    const struct disk_pressure *pressure, const struct disk_facts *facts)
{
	const int64_t *capacity = pressure->capacity_bytes;
	int64_t lasting =
	    (capacity[0] > capacity[1] ? capacity[0] : capacity[1]) -
	    (int64_t)facts->data_bytes;

	return (lasting > facts->headroom_bytes ? lasting
						: facts->headroom_bytes) -
	    find_reserve(facts);
}

bool
disk_pressure_is_low(
    const struct disk_pressure *pressure, const struct disk_facts *facts)
{
	return facts->headroom_bytes - (int64_t)facts->memtable_bytes <
	    find_cushion(facts) ||
	    find_surplus(pressure, facts) < 0;
}

static uint64_t
find_patience_ms(const struct disk_pressure *pressure,
    const struct disk_facts *facts, uint64_t now_ms)
{
	uint64_t slack = (uint64_t)find_cushion(facts) / 2;

	if (facts->data_bytes > pressure->low_data_bytes + slack)
		return facts->is_compacting ? SLOW_COMPACTION_MS : SETTLE_MS;
	return now_ms < pressure->compacting_until_ms ? STARVED_COMPACTION_MS
						      : SETTLE_MS;
}

static double
find_shrink_share(struct disk_pressure *pressure,
    const struct disk_facts *facts, uint64_t now_ms)
{
	int64_t surplus = find_surplus(pressure, facts);
	uint64_t missing = (uint64_t)(find_cushion(facts) - surplus);

	if (facts->cache_bytes == 0 || surplus >= 0) {
		pressure->low_since_ms = 0;
		return 0;
	}
	if (pressure->low_since_ms == 0) {
		pressure->low_since_ms = now_ms;
		pressure->low_data_bytes = facts->data_bytes;
	}
	if (now_ms - pressure->low_since_ms <
	    find_patience_ms(pressure, facts, now_ms))
		return 0;
	pressure->low_since_ms = 0;
	/* An evicted byte also needs no room in the merge. */
	if (facts->cache_bytes < MERGE_BYTES_MAX)
		missing /= 2;
	return (double)u64_min(missing, facts->cache_bytes) /
	    (double)facts->cache_bytes;
}

struct disk_action
disk_pressure_update(struct disk_pressure *pressure,
    const struct disk_facts *facts, uint64_t now_ms)
{
	struct disk_action action = {0};
	int64_t spare;

	if (facts->is_compacting)
		pressure->compacting_until_ms = now_ms + RETRY_MS;
	note_capacity(pressure, facts, now_ms);
	spare = find_surplus(pressure, facts) - find_cushion(facts);
	action.shrink_share = find_shrink_share(pressure, facts, now_ms);
	if (spare > 0)
		action.grow_bytes = (uint64_t)spare / 2;
	if (facts->cache_bytes == 0)
		return action;
	action.reclaims_early =
	    spare <= 0 || facts->headroom_bytes < find_reserve(facts);
	if (find_surplus(pressure, facts) + find_merge_bytes(facts) >= 0)
		action.kept_bytes = (uint64_t)find_cushion(facts) / 2;
	return action;
}

uint64_t
disk_pressure_cap(
    const struct disk_action *action, uint64_t cap_bytes, uint64_t bytes)
{
	uint64_t grown = bytes + action->grow_bytes;

	if (action->shrink_share > 0)
		return u64_min(cap_bytes,
		    (uint64_t)((double)bytes * (1 - action->shrink_share)));
	if (action->grow_bytes > 0 && grown > cap_bytes)
		return grown;
	return u64_min(
	    cap_bytes, u64_max(grown, bytes + bytes / SWING_DIVISOR));
}
