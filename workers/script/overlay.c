/*
 * The overlay's rounds, and what a round records. A hash table has each key
 * that a script has read or written. Scripts that use the same key are joined
 * into a set. An index orders the written keys, and a list has the ranges that
 * were scanned.
 */
#include "workers/script/overlay_private.h"

#include <stdlib.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/base/spill.h"
#include "common/codec/checksum.h"
#include "common/engine/apply/write_set.h"
#include "common/engine/command/range_check.h"
#include "common/protocols/workers/script_batch.h"
#include "frontend/core/expiry/event_classes.h"

#define BUCKETS_MIN 64u

/* More memory than this is freed between rounds. */
#define KEEP_KEYS_MAX (1u << 16)
#define KEEP_BYTES_MAX (1u << 20)

/* A larger round is freed before its reply is built. */
#define TRIM_BYTES_MIN (8u << 20)

/* About what the largest round spills: its values, its log and its commit. */
#define SPILLED_BYTES ((size_t)256 << 20)

/* Values that keep changing their sizes leave free blocks in the pool. */
#define POOL_BYTES_MAX ((size_t)1 << 30)

#define CAPACITY_MIN 64u

static void
link_key(struct overlay *overlay, uint32_t index)
{
	struct overlay_key *key = &overlay->keys[index];
	uint32_t *bucket =
	    &overlay->buckets[key->hash & (overlay->bucket_count - 1)];

	key->next = *bucket;
	*bucket = index;
}

static void
rehash(struct overlay *overlay, uint32_t bucket_count)
{
	size_t size = bucket_count * sizeof(*overlay->buckets);

	if (bucket_count != overlay->bucket_count) {
		overlay->buckets = mem_resize(overlay->buckets, size);
		overlay->bucket_count = bucket_count;
	}
	memset(overlay->buckets, 0xff, size);
	for (uint32_t i = 0; i < overlay->count; i++)
		link_key(overlay, i);
}

static void
clear_keys(struct overlay *overlay)
{
	for (uint32_t i = 0; i < overlay->count; i++)
		if (!overlay->keys[i].is_held && !overlay->keys[i].is_pooled)
			mem_free(overlay->keys[i].value);
	value_pool_deinit(&overlay->pool);
	buffer_clear(&overlay->held_keys, KEEP_KEYS_MAX);
	write_set_reset(overlay->writes, 0);
	arena_deinit(&overlay->names);
	if (overlay->capacity > KEEP_KEYS_MAX) {
		mem_free(overlay->keys);
		mem_free(overlay->index.keys);
		overlay->keys = NULL;
		overlay->capacity = 0;
		overlay->index = (struct overlay_index){0};
	}
	overlay->count = 0;
	overlay->bytes_max = overlay->budget_bytes;
	overlay->value_bytes = 0;
	overlay->pooled_bytes = 0;
	overlay->commit_bytes = 0;
	overlay->range_count = 0;
	overlay->is_kept = false;
	overlay->place = 0;
	overlay->has_large = false;
	overlay->has_additions = false;
	overlay->has_field_deadlines = false;
	overlay->has_long_string = false;
	overlay->sequence = OVERLAY_SEQUENCE_MIN;
}

/* If the setting cannot be read, events might be enabled. */
static bool
read_has_events(const struct tcp_store *snapshot)
{
	struct tcp_entry entry;
	struct error ignored;
	unsigned classes;
	bool found;

	if (snapshot->get(snapshot->context, SYSTEM_DATABASE,
		slice_of_string(EVENT_CLASSES_KEY), &entry, &found,
		&ignored) != STATUS_OK)
		return true;
	return found && event_classes_parse(entry.value, &classes) &&
	    event_classes_send(classes, EVENT_CLASS_ALL);
}

/* Begins a round at the snapshot's position. */
static void
overlay_ranges_reset(struct overlay *overlay)
{
	struct overlay_ranges *ranges = &overlay->ranges_read;
	const struct tcp_store *snapshot = &overlay->snapshot;

	buffer_clear(&ranges->list, SIZE_MAX);
	ranges->first_deadline_ms = 0;
	if (snapshot->position != NULL)
		ranges->snapshot = snapshot->position(snapshot->context);
}

/* Begins a round with the keys that are left in the table. */
static void
begin_round(struct overlay *overlay, uint64_t now_ms)
{
	struct tcp_time time =
	    overlay->snapshot.time(overlay->snapshot.context);
	uint32_t bucket_count = BUCKETS_MIN;

	while (bucket_count < overlay->count)
		bucket_count *= 2;
	rehash(overlay, bucket_count);
	overlay->index.count = 0;
	overlay->index.run_count = 0;
	for (uint32_t i = 0; i < overlay->count; i++)
		overlay_index_add(overlay, &overlay->keys[i]);
	buffer_clear(&overlay->log, KEEP_BYTES_MAX);
	overlay->is_log_dropped = false;
	overlay->script_count = 0;
	overlay_ranges_reset(overlay);
	overlay->now_ms = now_ms;
	overlay->shown_ms = now_ms + (time.shown_ms - time.now_ms);
	overlay->has_events = read_has_events(&overlay->snapshot);
}

struct overlay *
overlay_create(const struct tcp_store *snapshot)
{
	struct overlay *overlay = mem_new(sizeof(*overlay));

	overlay->snapshot = *snapshot;
	overlay_read_budget(overlay);
	overlay->writes = write_set_create();
	clear_keys(overlay);
	return overlay;
}

void
overlay_read_budget(struct overlay *overlay)
{
	overlay->budget_bytes =
	    memory_budget(BUDGET_TRANSACTION, OVERLAY_BYTES_MAX);
}

void
overlay_close(struct overlay *overlay)
{
	if (overlay == NULL)
		return;
	clear_keys(overlay);
	write_set_close(overlay->writes);
	mem_free(overlay->keys);
	mem_free(overlay->buckets);
	mem_free(overlay->index.keys);
	buffer_deinit(&overlay->held_keys);
	buffer_deinit(&overlay->ranges_read.list);
	buffer_deinit(&overlay->ranges_read.expiring_key);
	buffer_deinit(&overlay->log);
	mem_free(overlay->group_keys);
	batch_builder_deinit(&overlay->timed_group);
	buffer_deinit(&overlay->reply);
	mem_free(overlay);
}

void
overlay_reset(struct overlay *overlay, uint64_t now_ms)
{
	clear_keys(overlay);
	begin_round(overlay, now_ms);
}

/*
 * The written parts of a large collection fit only the other parts of the same
 * snapshot. For any other key, the conditions reveal a newer version.
 */
static bool
can_continue(const struct overlay *overlay)
{
	const struct tcp_store *snapshot = &overlay->snapshot;

	return overlay->is_kept &&
	    (!overlay->has_large || snapshot->position == NULL ||
		snapshot->position(snapshot->context).sequence ==
		    overlay->ranges_read.snapshot.sequence);
}

/* Returns a written key as the next round sees it. */
static struct overlay_key
carry(struct overlay *overlay, const struct overlay_key *key, uint64_t now_ms)
{
	return (struct overlay_key){.name = key->name,
	    .value = key->value,
	    .writer = key->is_dirty ? script_set_id(overlay->place,
					  overlay_set_of(overlay, key->script))
				    : key->writer,
	    .deadline_ms = key->deadline_ms,
	    .value_size = key->value_size,
	    .commit_bytes = key->commit_bytes,
	    .hash = key->hash,
	    .script = NO_INDEX,
	    .type = key->type,
	    .database = key->database,
	    .is_carried = true,
	    .may_expire = key->is_present && key->deadline_ms != 0 &&
		key->deadline_ms >= now_ms,
	    .is_pooled = key->is_pooled,
	    .is_written = true,
	    .is_present = key->is_present,
	    .is_large = key->is_large};
}

bool
overlay_continue(struct overlay *overlay, uint64_t now_ms)
{
	uint32_t count = 0;

	if (!can_continue(overlay))
		return false;
	for (uint32_t i = 0; i < overlay->count; i++) {
		const struct overlay_key *key = &overlay->keys[i];

		/* A key that no commit has changed must be checked again. */
		if (key->is_carried || overlay_key_is_changed(key))
			overlay->keys[count++] = carry(overlay, key, now_ms);
	}
	overlay->count = count;
	overlay->is_kept = false;
	overlay->place++;
	begin_round(overlay, now_ms);
	return true;
}

void
overlay_trim(struct overlay *overlay, bool keeps_writes)
{
	bool is_large = overlay->value_bytes - overlay->pooled_bytes +
		overlay->pool.memory.size_bytes + buffer_size(&overlay->log) >=
	    TRIM_BYTES_MIN;

	buffer_clear(&overlay->reply, KEEP_BYTES_MAX);
	overlay->is_kept =
	    keeps_writes && !is_large && overlay->range_count == 0;
	if (overlay->is_kept)
		overlay_copy_held(overlay);
	else
		clear_keys(overlay);
	if (is_large)
		buffer_deinit(&overlay->log);
}

bool
overlay_has_events(const struct overlay *overlay)
{
	return overlay->has_events;
}

void
overlay_set_disk_short(struct overlay *overlay, bool is_short)
{
	overlay->is_disk_short = is_short;
}

/* Sets */

uint32_t
overlay_set_of(struct overlay *overlay, uint32_t script)
{
	while (overlay->sets[script] != script) {
		overlay->sets[script] = overlay->sets[overlay->sets[script]];
		script = overlay->sets[script];
	}
	return script;
}

void
overlay_join(struct overlay *overlay, uint32_t script)
{
	uint32_t current = overlay_set_of(overlay, overlay->script_count - 1);
	uint32_t other = overlay_set_of(overlay, script);

	/* The earliest script represents the set. */
	if (other < current)
		overlay->sets[current] = other;
	else
		overlay->sets[other] = current;
}

/* Puts the current script and all earlier ones in one set. */
static void
overlay_join_all(struct overlay *overlay)
{
	for (uint32_t i = 0; i + 1 < overlay->script_count; i++)
		overlay_join(overlay, i);
}

void
overlay_begin(struct overlay *overlay, uint32_t client)
{
	uint32_t script = overlay->script_count++;

	CHECK(script < SCRIPTS_MAX);
	overlay->sets[script] = script;
	overlay->keeps_commands[script] = false;
	overlay->clients[script] = client;
	overlay->taken_bytes = 0;
	overlay->reads_directly = false;
	/* The client's last script is usually the previous one. */
	for (uint32_t i = script; i > 0; i--)
		if (overlay->clients[i - 1] == client) {
			overlay_join(overlay, i - 1);
			break;
		}
	if (overlay->range_count > 0)
		overlay_join_all(overlay);
}

void
overlay_keep_commands(struct overlay *overlay)
{
	overlay->keeps_commands[overlay->script_count - 1] = true;
}

void
overlay_end(struct overlay *overlay)
{
	for (uint32_t i = 0; i < overlay->script_count; i++) {
		overlay->first_keys[i] = NO_INDEX;
		if (overlay->keeps_commands[i])
			overlay->keeps_commands[overlay_set_of(overlay, i)] =
			    true;
	}
	for (uint32_t i = overlay->count; i > 0; i--) {
		struct overlay_key *key = &overlay->keys[i - 1];
		uint32_t set;

		overlay_encode(overlay, key);
		if (key->script == NO_INDEX)
			continue;
		set = overlay_set_of(overlay, key->script);
		key->next_in_set = overlay->first_keys[set];
		overlay->first_keys[set] = i - 1;
	}
}

/* Keys */

bool
overlay_key_is_changed(const struct overlay_key *key)
{
	return key->is_dirty &&
	    (key->is_present || !key->is_checked || key->sequence != 0);
}

static uint32_t
hash_key(unsigned database, struct slice name)
{
	return (uint32_t)hash64(name) + database;
}

static struct overlay_key *
find_hashed(const struct overlay *overlay, unsigned database, struct slice name,
    uint32_t hash)
{
	uint32_t at = overlay->buckets[hash & (overlay->bucket_count - 1)];

	for (; at != NO_INDEX; at = overlay->keys[at].next) {
		struct overlay_key *key = &overlay->keys[at];

		if (key->hash == hash && key->database == database &&
		    slice_equal(key->name, name))
			return key;
	}
	return NULL;
}

struct overlay_key *
overlay_find(
    const struct overlay *overlay, unsigned database, struct slice name)
{
	return find_hashed(overlay, database, name, hash_key(database, name));
}

struct overlay_key *
overlay_use(struct overlay *overlay, unsigned database, struct slice name)
{
	uint32_t hash = hash_key(database, name);
	struct overlay_key *key = find_hashed(overlay, database, name, hash);

	if (key != NULL) {
		if (key->script != NO_INDEX &&
		    key->script != overlay->script_count - 1)
			overlay_join(overlay, key->script);
		key->script = overlay->script_count - 1;
		return key;
	}
	if (overlay->count == overlay->capacity) {
		overlay->capacity = 2 * overlay->capacity + BUCKETS_MIN;
		overlay->keys = mem_resize(
		    overlay->keys, overlay->capacity * sizeof(*overlay->keys));
	}
	if (overlay->count == overlay->bucket_count)
		rehash(overlay, 2 * overlay->bucket_count);
	key = &overlay->keys[overlay->count];
	*key = (struct overlay_key){
	    .name = arena_dup(&overlay->names, name),
	    .hash = hash,
	    .script = overlay->script_count - 1,
	    .database = (uint16_t)database,
	    .is_large = database == ELEMENTS_DATABASE,
	    .is_written = overlay_is_flushed(overlay, database, name),
	};
	link_key(overlay, overlay->count++);
	return key;
}

bool
overlay_raise_limit(struct overlay *overlay)
{
	if (overlay->bytes_max == OVERLAY_BYTES_MAX ||
	    !spill_has_room(SPILLED_BYTES))
		return false;
	overlay->bytes_max = OVERLAY_BYTES_MAX;
	return true;
}

enum status
overlay_check_size(
    struct overlay *overlay, size_t more_bytes, struct error *err)
{
	size_t bytes =
	    overlay->names.size_bytes + overlay->value_bytes + more_bytes;

	if (bytes > overlay->bytes_max)
		(void)overlay_raise_limit(overlay);
	if (overlay->count < OVERLAY_KEYS_MAX && bytes <= overlay->bytes_max &&
	    overlay->pool.memory.size_bytes <= POOL_BYTES_MAX)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "a script or transaction can use at most %u keys, of %zu MiB with "
	    "the values that it writes; split it%s",
	    OVERLAY_KEYS_MAX, overlay->bytes_max >> 20,
	    overlay->bytes_max < OVERLAY_BYTES_MAX
		? ", free disk space, or raise memory.limit"
		: "");
}

static bool
range_covers(const struct command *range, unsigned database, struct slice name)
{
	/* FLUSHALL also deletes the parts of all large collections. */
	if (range->database == 0 && range->key.size + range->value.size == 0)
		return database != SYSTEM_DATABASE;
	return database == range->database &&
	    slice_compare(name, range->key) >= 0 &&
	    (range->value.size == 0 || slice_compare(name, range->value) < 0);
}

bool
overlay_is_flushed(
    const struct overlay *overlay, unsigned database, struct slice name)
{
	for (uint32_t i = 0; i < overlay->range_count; i++)
		if (range_covers(&overlay->ranges[i], database, name))
			return true;
	return false;
}

void
overlay_flush(struct overlay *overlay, struct command range)
{
	CHECK(overlay->range_count < BATCH_RANGES_MAX);
	range.key = arena_dup(&overlay->names, range.key);
	range.value = arena_dup(&overlay->names, range.value);
	overlay->ranges[overlay->range_count++] = range;
	overlay_copy_held(overlay);
	overlay_join_all(overlay);
	for (uint32_t i = 0; i < overlay->count; i++) {
		struct overlay_key *key = &overlay->keys[i];

		if (!range_covers(&range, key->database, key->name))
			continue;
		overlay_set_value(overlay, key, VALUE_STRING, SLICE_EMPTY);
		key->is_written = true;
		key->is_present = false;
	}
}

/*
 * The written keys of the overlay in key order, for SCAN and for finding the
 * parts of a collection.
 *
 * Most scripts never need an order, so a write only appends to an array. A
 * visit sorts the new keys as a run, together with those earlier runs that are
 * not much longer, as a tiered compaction does. So a script that alternates
 * between SCAN and writes sorts each key a logarithmic number of times.
 */

void
overlay_index_add(struct overlay *overlay, struct overlay_key *key)
{
	struct overlay_index *index = &overlay->index;

	if (key->is_indexed)
		return;
	if (index->count == index->capacity) {
		index->capacity = 2 * index->capacity + CAPACITY_MIN;
		index->keys = mem_resize(
		    index->keys, index->capacity * sizeof(*index->keys));
	}
	index->keys[index->count++] = (uint32_t)(key - overlay->keys);
	key->is_indexed = true;
}

static int
compare_key(const struct overlay_key *key, unsigned database, struct slice name)
{
	if (key->database != database)
		return key->database < database ? -1 : 1;
	return slice_compare(key->name, name);
}

static int
compare_indexes(const void *a, const void *b, void *context)
{
	const struct overlay_key *keys = context;
	const struct overlay_key *other = &keys[*(const uint32_t *)b];

	return compare_key(
	    &keys[*(const uint32_t *)a], other->database, other->name);
}

static uint32_t
run_start(const struct overlay_index *index, uint32_t run)
{
	return run == 0 ? 0 : index->run_ends[run - 1];
}

static void
sort_new_keys(struct overlay *overlay)
{
	struct overlay_index *index = &overlay->index;
	uint32_t start = run_start(index, index->run_count);

	if (start == index->count)
		return;
	while (index->run_count > 0 &&
	    start - run_start(index, index->run_count - 1) <=
		2 * (index->count - start))
		start = run_start(index, --index->run_count);
	qsort_r(index->keys + start, index->count - start, sizeof(*index->keys),
	    compare_indexes, overlay->keys);
	index->run_ends[index->run_count++] = index->count;
}

/* Returns the position of the run's first key that is not less than `name`. */
static uint32_t
seek(const struct overlay *overlay, uint32_t run, unsigned database,
    struct slice name)
{
	const struct overlay_index *index = &overlay->index;
	uint32_t low = run_start(index, run);
	uint32_t high = index->run_ends[run];

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (compare_key(&overlay->keys[index->keys[middle]], database,
			name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void
overlay_index_visit(struct overlay *overlay, unsigned database,
    const struct key_range *range,
    void (*visit)(void *context, const struct overlay_key *key), void *context)
{
	const struct overlay_index *index = &overlay->index;

	sort_new_keys(overlay);
	for (uint32_t run = 0; run < index->run_count; run++) {
		uint32_t end = seek(overlay, run,
		    range->end.size == 0 ? database + 1 : database, range->end);

		for (uint32_t at = seek(overlay, run, database, range->start);
		     at < end; at++)
			visit(context, &overlay->keys[index->keys[at]]);
	}
}

/*
 * The ranges that KEYS, SCAN, DBSIZE and similar commands have read in a round.
 * Each such command joins all earlier scripts, so one set has all the ranges.
 */

void
overlay_ranges_add(
    struct overlay *overlay, unsigned database, const struct key_range *range)
{
	overlay_join_all(overlay);
	if (database < SYSTEM_DATABASE)
		range_list_add(
		    &overlay->ranges_read.list, (uint8_t)database, range);
}

void
overlay_ranges_note_key(
    struct overlay *overlay, unsigned database, const struct tcp_entry *entry)
{
	struct overlay_ranges *ranges = &overlay->ranges_read;

	if (entry->deadline_ms == 0 || database >= SYSTEM_DATABASE ||
	    (ranges->first_deadline_ms != 0 &&
		ranges->first_deadline_ms <= entry->deadline_ms))
		return;
	ranges->first_deadline_ms = entry->deadline_ms;
	ranges->expiring_database = (uint8_t)database;
	buffer_replace(&ranges->expiring_key, entry->key);
}

bool
overlay_ranges_add_checks(
    const struct overlay *overlay, uint32_t set, struct batch_builder *out)
{
	const struct overlay_ranges *ranges = &overlay->ranges_read;
	const struct range_check check = {
	    ranges->snapshot, buffer_slice(&ranges->list)};
	/* An expiry is not a write, so the range check would miss it. */
	const struct command unexpired = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_PRESENT,
	    .database = ranges->expiring_database,
	    .key = buffer_slice(&ranges->expiring_key)};
	struct buffer key = {0};
	struct command command;
	bool has_room;

	if (set != 0 || check.ranges.size == 0)
		return true;
	command = range_check_encode(&check, &key);
	has_room = batch_builder_add(out, &command) &&
	    (ranges->first_deadline_ms == 0 ||
		batch_builder_add(out, &unexpired));
	buffer_deinit(&key);
	return has_room;
}
