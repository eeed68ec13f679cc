/* Applies the limits to the sizes, and publishes the result. */
#include "storaged/usage/usage_state.h"

#include <stdio.h>

#include "common/base/arena.h"
#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "common/engine/command/system_keys.h"
#include "common/log/log.h"
#include "storaged/options/shard_config.h"
#include "storaged/tree/tree.h"

/* Frontends keep the cache lines of the fields that do not change. */
#define PUBLISH(field, value)                                         \
	do {                                                          \
		if ((field) != (value))                               \
			atomic_store_explicit(                        \
			    &(field), (value), memory_order_release); \
	} while (0)

static void
load_limit(struct usage *usage, const char *name)
{
	char key[sizeof(LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME)];
	struct memtable_query query = {.sequence_max = UINT64_MAX};
	struct arena memory = {0};
	struct entry entry;
	struct error err;
	bool found = false;

	snprintf(key, sizeof(key), LIMIT_KEY_PREFIX "%s", name);
	if (key_space_place(usage->spaces, SYSTEM_DATABASE,
		slice_of_string(key), &memory, &query.key)) {
		query.hash = hash64(query.key);
		if (tree_get(usage->tree, &query, 0, &entry, &found, &err) !=
		    STATUS_OK)
			log_event(LOG_ERROR, "size_limit_unreadable",
			    "name=%s error=\"%s\"", name, err.text);
	}
	if (found &&
	    !size_limits_set(
		&usage->limits, slice_of_string(name), entry.value))
		log_event(LOG_WARN, "size_limit_invalid", "name=%s", name);
	arena_deinit(&memory);
}

static void
read_limits(struct usage *usage)
{
	char name[sizeof("4294967295")];

	usage->limits = (struct size_limits){0};
	size_limits_set_list(&usage->limits,
	    slice_of_string(usage->config->options.size_limits));
	usage->page->configured_digest = size_limits_digest(&usage->limits);
	load_limit(usage, MAXMEMORY_NAME);
	load_limit(usage, MAXMEMORY_POLICY_NAME);
	for (unsigned i = 0; i < usage->database_count; i++) {
		snprintf(name, sizeof(name), "%u", i);
		load_limit(usage, name);
	}
	usage->page->effective_digest = size_limits_digest(&usage->limits);
}

static void
set_quota(struct usage *usage, unsigned number)
{
	const struct size_limit *limit = &usage->limits.limits[number];
	struct usage_quota *published = &usage->page->quotas[number];
	struct quota *quota = &usage->quotas[number];

	if (published->limit_bytes != limit->bytes)
		quota->full_bytes = 0;
	if (quota->eviction == EVICT_NOTHING)
		*quota = (struct quota){.full_bytes = quota->full_bytes,
		    .follow_up_bytes = quota->follow_up_bytes};
	quota->eviction = limit->bytes > 0 ? eviction_of_policy(limit->policy)
					   : EVICT_NOTHING;
	/* The evictor must not pair the new limit with the old size. */
	published->may_evict = false;
	published->limit_bytes = limit->bytes;
	published->policy = (uint8_t)limit->policy;
}

void
usage_load_limits(struct usage *usage, uint64_t now_ms)
{
	read_limits(usage);
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		set_quota(usage, i);
	usage->has_limits = false;
	usage->has_eviction = false;
	for (unsigned i = 0; i < usage->database_count; i++) {
		struct usage_database *published = &usage->page->databases[i];
		struct size_tracker *tracker = &usage->trackers[i];
		unsigned number = size_limits_number(&usage->limits, i);
		bool is_limited = usage->limits.limits[number].bytes > 0;

		if (is_limited && !tracker->is_limited)
			size_tracker_limit(tracker, now_ms);
		else if (!is_limited && tracker->is_limited)
			size_tracker_unlimit(tracker);
		published->quota = (uint8_t)number;
		published->eviction = (uint8_t)usage->quotas[number].eviction;
		published->is_limited = is_limited;
		usage->has_limits |= is_limited;
		usage->has_eviction |= published->eviction != EVICT_NOTHING;
	}
	usage_update_page(usage);
	usage->page->database_count = (uint8_t)usage->database_count;
	usage->page->has_limits = usage->has_limits;
	usage->page->has_eviction = usage->has_eviction;
}

static uint64_t
not_negative(int64_t number)
{
	return number > 0 ? (uint64_t)number : 0;
}

static void
publish_database(struct usage *usage, unsigned number)
{
	const struct size_tracker *tracker = &usage->trackers[number];
	struct usage_database *published = &usage->page->databases[number];

	PUBLISH(published->bytes, not_negative(tracker->size.bytes));
	PUBLISH(published->keys, not_negative(tracker->size.keys));
	PUBLISH(published->expiring_keys,
	    not_negative(tracker->size.expiring_keys));
	PUBLISH(published->is_measured, tracker->is_measured);
}

static void
add_database(struct quota *quota, const struct size_tracker *tracker)
{
	quota->bytes += not_negative(tracker->size.bytes);
	quota->evictable_bytes += not_negative(quota->eviction == EVICT_EXPIRING
		? tracker->size.expiring_bytes
		: tracker->size.bytes);
	if (size_tracker_awaits_first_scan(tracker))
		quota->unmeasured_growth += not_negative(tracker->size.bytes);
	if (quota->eviction == EVICT_ANY)
		quota->has_evictable_keys |= tracker->size.bytes > 0;
	else if (quota->eviction == EVICT_EXPIRING)
		quota->has_evictable_keys |= tracker->size.expiring_keys > 0;
	if (tracker->accuracy > quota->accuracy)
		quota->accuracy = tracker->accuracy;
}

static void
reset_sums(struct quota *quota)
{
	quota->bytes = 0;
	quota->evictable_bytes = 0;
	quota->unmeasured_growth = 0;
	quota->has_evictable_keys = false;
	quota->accuracy = SIZE_CURRENT;
}

/* Returns true if the quota is not open. */
static bool
publish_quota(struct usage *usage, unsigned number, bool waits_for_disk)
{
	struct quota *quota = &usage->quotas[number];
	struct usage_quota *published = &usage->page->quotas[number];
	const struct quota_facts facts = {
	    .limit_bytes = usage->limits.limits[number].bytes,
	    .bytes = quota->bytes,
	    .full_bytes = quota->full_bytes,
	    .follow_up_bytes = quota->follow_up_bytes,
	    .unmeasured_growth = quota->unmeasured_growth,
	    .accuracy = quota->accuracy,
	    .has_evictable_keys = quota->has_evictable_keys,
	    .disk_cap_bytes =
		usage->disk_cap_bytes == 0 || quota->eviction == EVICT_NOTHING
		? UINT64_MAX
		: usage->disk_cap_bytes +
		    u64_excess(quota->bytes, quota->evictable_bytes),
	    .waits_for_disk = waits_for_disk};
	struct quota_verdict verdict;

	if (facts.limit_bytes == 0)
		return false;
	verdict = quota_check(&facts);
	quota->full_bytes = verdict.full_bytes;
	quota->follow_up_bytes = verdict.follow_up_bytes;
	PUBLISH(published->bytes, quota->bytes);
	PUBLISH(published->refuses_follow_ups, verdict.refuses_follow_ups);
	PUBLISH(published->target_bytes, verdict.target_bytes);
	PUBLISH(published->room_bytes, verdict.room_bytes);
	PUBLISH(published->state, (uint8_t)verdict.state);
	PUBLISH(published->may_evict, verdict.may_evict);
	return verdict.state != QUOTA_OPEN;
}

void
usage_update_page(struct usage *usage)
{
	bool waits = usage_signal_disk(usage);
	bool is_closed = false;

	reset_sums(&usage->quotas[SHARED_LIMIT]);
	for (unsigned i = 0; i < usage->database_count; i++) {
		unsigned number = size_limits_number(&usage->limits, i);

		publish_database(usage, i);
		reset_sums(&usage->quotas[i]);
		if (!usage->trackers[i].is_limited)
			continue;
		add_database(&usage->quotas[number], &usage->trackers[i]);
		if (number != SHARED_LIMIT)
			is_closed |= publish_quota(usage, number, waits);
	}
	is_closed |= publish_quota(usage, SHARED_LIMIT, waits);
	PUBLISH(usage->page->has_closed_quota, is_closed);
}
