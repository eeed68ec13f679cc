#include "frontend/redis/commands/streams/delivery_size.h"

#include "common/base/arena.h"
#include "common/codec/checksum.h"
#include "common/engine/types/stream_groups.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/reader/tcp_store.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/summary_cache.h"

/* See the definition of a size in delivery_size.h. */
#define NODE_BYTES_DIVISOR 3U

/* Changing a consumer and its group rewrites about this many tree paths. */
#define PATHS_PER_STREAM 5U

/* The id of an entry, and its framing in a reply. */
#define ENTRY_OVERHEAD_BYTES 20U

/* The size of an XCLAIM is extrapolated from this many of its ids. */
#define SAMPLED_IDS_MAX 64U

struct measurement {
	const struct delivery_query *query;
	const struct group_change *change;
	struct summary_cache *cache; /* may be NULL */
	uint64_t sequence; /* of the stream */
	struct tree tree;
	uint64_t now_ms;
	size_t record_bytes; /* that one delivered entry writes */
	size_t path_bytes; /* the size of rewriting a leaf and its ancestors */
	size_t buffered_bytes; /* what storaged compares with its own limit */
	struct delivery_size size;
};

static bool
has_option(const struct measurement *measurement, uint32_t option)
{
	return (measurement->change->options & option) != 0;
}

static struct group_record
record_of(const struct measurement *measurement, enum group_record_kind kind)
{
	return (struct group_record){.kind = kind,
	    .group = measurement->change->group,
	    .consumer = measurement->change->consumer,
	    .id = measurement->change->id,
	    .delivered_ms = measurement->now_ms};
}

static size_t
encoded_size(const struct measurement *measurement, enum group_record_kind kind)
{
	const struct group_record record = record_of(measurement, kind);
	struct buffer row = {0};
	size_t size;

	group_record_append(&row, &record);
	size = buffer_size(&row);
	buffer_deinit(&row);
	return size;
}

/* Called before each further entry. Returns false if it is not counted. */
static bool
wants_more(struct measurement *measurement)
{
	struct delivery_size *size = &measurement->size;
	int64_t count = measurement->change->count;

	if ((count > 0 && size->count >= (uint64_t)count) ||
	    measurement->buffered_bytes >= DELIVERY_BYTES_MAX)
		return false;
	size->is_cut =
	    size->count > 0 && size->bytes >= measurement->query->allowed_bytes;
	return !size->is_cut;
}

static void
count_entry(struct measurement *measurement, size_t field_bytes)
{
	size_t bytes = ENTRY_OVERHEAD_BYTES + field_bytes;

	measurement->size.count++;
	measurement->size.reply_bytes += bytes;
	measurement->size.bytes += bytes + measurement->record_bytes;
	measurement->buffered_bytes += bytes + measurement->record_bytes;
}

static enum status
count_entry_by_id(
    struct measurement *measurement, struct stream_id id, struct error *err)
{
	struct element entry = {0};

	if (!has_option(measurement, GROUP_JUST_ID) &&
	    stream_find_entry(&measurement->tree, id, &entry, err) != STATUS_OK)
		return err->code;
	count_entry(measurement, entry.value.size);
	return STATUS_OK;
}

/* XREADGROUP with > */

static bool
visit_new_entry(void *measurement, uint64_t rank, const struct element *entry)
{
	if (!wants_more(measurement))
		return false;
	count_entry(measurement, entry->value.size);
	return true;
}

static enum status
visit_new_entries(struct measurement *measurement, struct error *err)
{
	const struct tree *tree = &measurement->tree;
	struct group_record group = record_of(measurement, RECORD_GROUP);
	struct tree_range range = {.end = stream_count(tree)};
	bool found = false;

	/* A write that is under way may create a missing group. */
	if ((!measurement->query->may_be_rewound &&
		stream_groups_find(tree, &group, &found, err) != STATUS_OK) ||
	    (found &&
		stream_groups_undelivered(tree, &group, &range, err) !=
		    STATUS_OK))
		return err->code;
	if (range.from == range.end)
		return STATUS_OK;
	return tree_visit(tree, &range, visit_new_entry, measurement, err);
}

/* Has everything that visit_new_entries() depends on. */
static struct summary_key
cache_key_of(const struct measurement *measurement)
{
	const struct delivery_query *query = measurement->query;
	const uint64_t numbers[] = {hash64(measurement->change->group),
	    (uint64_t)measurement->change->count, measurement->record_bytes,
	    query->allowed_bytes, query->may_be_rewound};

	return (struct summary_key){.kind = SUMMARY_DELIVERY,
	    .database = query->command->database,
	    .key = query->command->key,
	    .sequence = measurement->sequence,
	    .arguments_hash = hash64(slice_of(numbers, sizeof(numbers)))};
}

/*
 * All requests for one batch see the same stream, and so the same entries. A
 * cached number has their count in its upper half, and their size in the lower.
 */
static enum status
measure_new(struct measurement *measurement, struct error *err)
{
	struct delivery_size *size = &measurement->size;
	struct summary_key key;
	uint64_t number;

	if (!has_option(measurement, GROUP_NO_ACK))
		measurement->record_bytes =
		    encoded_size(measurement, RECORD_PENDING) +
		    encoded_size(measurement, RECORD_OWNED);
	key = cache_key_of(measurement);
	if (summary_cache_find(measurement->cache, &key, &number)) {
		size->count = number >> 32;
		size->reply_bytes = (uint32_t)number;
		size->bytes =
		    size->reply_bytes + size->count * measurement->record_bytes;
		return STATUS_OK;
	}
	if (visit_new_entries(measurement, err) != STATUS_OK)
		return err->code;
	if (!size->is_cut)
		summary_cache_add(measurement->cache, &key,
		    size->count << 32 | size->reply_bytes);
	return STATUS_OK;
}

/* Pending lists */

/*
 * Returns the size of rewriting a record that is `distance` ranks after the
 * previous one. Neighbours share a leaf, and so the cost of its path.
 */
static size_t
scatter_bytes(const struct measurement *measurement, uint64_t distance)
{
	size_t per_leaf = TREE_LEAF_BYTES_MAX / measurement->record_bytes + 1;

	return distance >= per_leaf
	    ? measurement->path_bytes
	    : measurement->path_bytes * distance / per_leaf;
}

/* XREADGROUP with an id */
static enum status
measure_history(struct measurement *measurement, struct error *err)
{
	const struct tree *tree = &measurement->tree;
	struct group_record record = record_of(measurement, RECORD_OWNED);
	struct tree_range list = {0};
	struct tree_range pending;
	uint64_t previous = 0;

	if (stream_id_next(&record.id) &&
	    stream_groups_from(tree, &record, &list, err) != STATUS_OK)
		return err->code;
	measurement->record_bytes = encoded_size(measurement, RECORD_PENDING);
	for (; list.from < list.end && wants_more(measurement); list.from++) {
		if (stream_groups_at(tree, list.from, &record, err) !=
		    STATUS_OK)
			return err->code;
		record = (struct group_record){.kind = RECORD_PENDING,
		    .group = measurement->change->group,
		    .id = record.id};
		if (stream_groups_from(tree, &record, &pending, err) !=
			STATUS_OK ||
		    count_entry_by_id(measurement, record.id, err) != STATUS_OK)
			return err->code;
		measurement->size.bytes +=
		    scatter_bytes(measurement, pending.from - previous);
		previous = pending.from;
	}
	return STATUS_OK;
}

/* XAUTOCLAIM, which also moves a record from one consumer to another. */
static enum status
measure_autoclaim(struct measurement *measurement, struct error *err)
{
	const struct group_change *change = measurement->change;
	const struct tree *tree = &measurement->tree;
	struct group_record record = record_of(measurement, RECORD_PENDING);
	uint64_t attempts = (uint64_t)group_autoclaim_attempts(change);
	struct tree_range list;
	uint64_t previous = 0;

	if (stream_groups_from(tree, &record, &list, err) != STATUS_OK)
		return err->code;
	if (list.end - list.from > attempts)
		list.end = list.from + attempts;
	measurement->record_bytes = encoded_size(measurement, RECORD_PENDING) +
	    2 * encoded_size(measurement, RECORD_OWNED);
	for (; list.from < list.end && wants_more(measurement); list.from++) {
		if (stream_groups_at(tree, list.from, &record, err) !=
		    STATUS_OK)
			return err->code;
		if (change->min_idle_ms > 0 &&
		    record.delivered_ms + change->min_idle_ms >
			measurement->now_ms)
			continue;
		if (count_entry_by_id(measurement, record.id, err) != STATUS_OK)
			return err->code;
		measurement->size.bytes +=
		    scatter_bytes(measurement, list.from - previous);
		previous = list.from;
	}
	return STATUS_OK;
}

/* XCLAIM names its entries, so it cannot be cut. Only its reply is measured. */
static enum status
measure_claim(struct measurement *measurement, struct error *err)
{
	struct delivery_size *size = &measurement->size;
	struct slice ids = measurement->change->ids;
	uint64_t count = 0;
	struct stream_id id;
	struct slice fields;

	for (; stream_entry_take(&ids, &id, &fields); count++)
		if (count < SAMPLED_IDS_MAX &&
		    count_entry_by_id(measurement, id, err) != STATUS_OK)
			return err->code;
	if (count > 0)
		*size = (struct delivery_size){
		    .reply_bytes = size->reply_bytes / size->count * count};
	return STATUS_OK;
}

/* Adds the size of the writes that do not depend on the number of entries. */
static enum status
measure_consumer(struct measurement *measurement, struct error *err)
{
	const struct tree *tree = &measurement->tree;
	struct group_record consumer = record_of(measurement, RECORD_CONSUMER);
	bool found = false;

	if (measurement->size.count == 0 &&
	    stream_groups_find(tree, &consumer, &found, err) != STATUS_OK)
		return err->code;
	if (found &&
	    consumer.seen_ms + CONSUMER_SEEN_REFRESH_MS > measurement->now_ms)
		return STATUS_OK;
	measurement->size.bytes += 2 * tree->root.size +
	    (tree->level > 0 ? PATHS_PER_STREAM * measurement->path_bytes : 0);
	return STATUS_OK;
}

static enum status
measure_stream(struct measurement *measurement, struct error *err)
{
	enum group_variant variant = measurement->change->variant;
	enum status status;

	measurement->path_bytes = (measurement->tree.level + 1) *
	    TREE_NODE_BYTES_MAX / NODE_BYTES_DIVISOR;
	if (variant == DELIVER_CLAIM)
		return measure_claim(measurement, err);
	if (variant == DELIVER_AUTOCLAIM)
		status = measure_autoclaim(measurement, err);
	else if (has_option(measurement, GROUP_HISTORY))
		status = measure_history(measurement, err);
	else
		status = measure_new(measurement, err);
	return status == STATUS_OK ? measure_consumer(measurement, err)
				   : status;
}

enum status
delivery_size_measure(const struct tcp_store *store,
    const struct delivery_query *query, struct delivery_size *out,
    struct error *err)
{
	struct measurement measurement = {.query = query,
	    .change = query->change,
	    .cache = store->summaries,
	    .now_ms = store->time(store->context).now_ms};
	struct value_tree stream;
	enum status status = STATUS_OK;
	struct arena memory = {0};
	struct tcp_entry entry;
	bool found;

	*out = (struct delivery_size){0};
	if (store->ask(store->context, query->command->database,
		query->command->key, &entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found || entry.type != VALUE_STREAM)
		return STATUS_OK;
	measurement.sequence = entry.sequence;
	entry.value = arena_dup(&memory, entry.value);
	if (value_view_open(store, &entry, &stream.view))
		measurement.tree = *value_tree_open(&stream);
	if (measurement.tree.count > 0)
		status = measure_stream(&measurement, err);
	if (status == STATUS_OK)
		*out = measurement.size;
	arena_deinit(&memory);
	return status;
}
