#include "frontend/core/store/expiry_index.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/growth.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/view_scan.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/write_client/write_submit.h"

/* The size of both prefixes. */
#define HEAD_BYTES (sizeof(EXPIRY_BY_KEY_PREFIX) - 1)

/* Entries that one page of a scan inspects. */
#define STEPS_MAX 4096u

/* A key whose deadline the next write changes. */
struct indexed {
	uint64_t hash; /* of key and database */
	uint64_t deadline_ms; /* 0: none */
};

void
expiry_index_init(struct expiry_index *index, struct view_reader *view,
    struct cold_reads *cold)
{
	*index = (struct expiry_index){.keys = {.view = view}, .cold = cold};
	expiry_index_begin(index);
}

void
expiry_index_deinit(struct expiry_index *index)
{
	key_reader_deinit(&index->keys);
	batch_builder_deinit(&index->batch);
	hash_table_deinit(&index->indexed);
	buffer_deinit(&index->key);
	buffer_deinit(&index->value);
}

/* The saved cursor */

enum status
expiry_index_read_cursor(
    struct expiry_index *index, struct expiry_cursor *out, struct error *err)
{
	struct entry entry;
	bool found;

	*out = (struct expiry_cursor){0};
	if (key_reader_ask(&index->keys, SYSTEM_DATABASE,
		slice_of_string(EXPIRY_CURSOR_KEY), &entry, &found,
		err) != STATUS_OK)
		return err->code;
	if (found && entry.value.size == EXPIRY_CURSOR_BYTES)
		*out = (struct expiry_cursor){.entry_sequence = entry.sequence,
		    .history = u64_load(entry.value.data),
		    .sequence = u64_load(entry.value.data + 8),
		    .writer = u64_load(entry.value.data + 16),
		    .is_whole = entry.value.data[24] != 0};
	return STATUS_OK;
}

struct slice
expiry_cursor_encode(
    const struct expiry_cursor *cursor, uint8_t value[EXPIRY_CURSOR_BYTES])
{
	u64_store(value, cursor->history);
	u64_store(value + 8, cursor->sequence);
	u64_store(value + 16, cursor->writer);
	value[24] = cursor->is_whole;
	return slice_of(value, EXPIRY_CURSOR_BYTES);
}

/* The next write */

/* Each job has its own part of the write, so that none can starve another. */
static void
begin_part(struct expiry_index *index)
{
	index->part_keys = 0;
	index->part_offset = buffer_size(&index->batch.buffer);
}

void
expiry_index_begin(struct expiry_index *index)
{
	batch_builder_reset(&index->batch);
	index->begun = batch_builder_mark(&index->batch);
	hash_table_deinit(&index->indexed);
	index->requires_slots = false;
	index->has_range = false;
	index->earliest_ms = UINT64_MAX;
	begin_part(index);
}

bool
expiry_index_is_empty(const struct expiry_index *index)
{
	return index->batch.end.command_count == index->begun.command_count;
}

bool
expiry_index_is_full(const struct expiry_index *index)
{
	return index->has_range || index->part_keys >= EXPIRY_KEYS_MAX ||
	    buffer_size(&index->batch.buffer) >=
	    index->part_offset + EXPIRY_BYTES_MAX;
}

static void
add_command(struct expiry_index *index, const struct command *command)
{
	/* A batch has room for far more than the limits allow. */
	CHECK(batch_builder_add(&index->batch, command));
	/* A cursor reads only ended groups. add_write() merges them again. */
	batch_builder_end_group(&index->batch);
}

static void
add(struct expiry_index *index, enum command_op op, struct slice key,
    struct slice value)
{
	const struct command command = {
	    .op = op, .database = SYSTEM_DATABASE, .key = key, .value = value};

	add_command(index, &command);
}

struct index_write {
	const struct command *first;
	struct batch_cursor rest;
};

static bool
add_write(struct batch_builder *batch, const void *source)
{
	struct index_write write = *(const struct index_write *)source;
	bool fits = batch_builder_add(batch, write.first);
	struct command command;
	bool is_end;

	while (fits && batch_cursor_next(&write.rest, &command, &is_end))
		fits = batch_builder_add(batch, &command);
	return fits;
}

bool
expiry_index_send(struct expiry_index *index, struct write_client *client,
    const struct command *place, void *token)
{
	const struct index_write write = {
	    place, batch_builder_since(&index->batch, &index->begun)};
	struct error ignored;

	return write_submit(client, add_write, &write, token, &ignored) ==
	    STATUS_OK;
}

/* Keys */

static struct slice
name(struct expiry_index *index, const char *head, struct slice time,
    unsigned database, struct slice key)
{
	buffer_clear(&index->key, EXPIRY_BYTES_MAX);
	buffer_append(&index->key, head, HEAD_BYTES);
	buffer_append_slice(&index->key, time);
	buffer_append_byte(&index->key, (uint8_t)database);
	buffer_append_slice(&index->key, key);
	return buffer_slice(&index->key);
}

static struct slice
by_key(struct expiry_index *index, unsigned database, struct slice key)
{
	return name(index, EXPIRY_BY_KEY_PREFIX, SLICE_EMPTY, database, key);
}

static struct slice
by_time(struct expiry_index *index, uint64_t deadline_ms, unsigned database,
    struct slice key)
{
	uint64_t big = htobe64(deadline_ms);

	return name(index, EXPIRY_BY_TIME_PREFIX, slice_of(&big, sizeof(big)),
	    database, key);
}

struct key_range
expiry_index_by_key(void)
{
	return (struct key_range){slice_of_string(EXPIRY_BY_KEY_PREFIX),
	    slice_of_string(EXPIRY_BY_KEY_END)};
}

struct slice
expiry_index_time_bound(struct expiry_index *index, uint64_t deadline_ms)
{
	return by_time(index, deadline_ms, 0, SLICE_EMPTY);
}

bool
expiry_take_by_key(const struct entry *entry, struct expiry *out)
{
	struct slice key = entry->key;

	if (key.size <= HEAD_BYTES + 1 || entry->value.size != 8)
		return false;
	*out = (struct expiry){
	    .database = key.data[HEAD_BYTES],
	    .key =
		slice_of(key.data + HEAD_BYTES + 1, key.size - HEAD_BYTES - 1),
	    .deadline_ms = u64_load(entry->value.data),
	};
	return true;
}

bool
expiry_take_due(struct slice key, struct expiry *out)
{
	size_t head = HEAD_BYTES + sizeof(uint64_t);
	uint64_t big;

	if (key.size <= head + 1)
		return false;
	memcpy(&big, key.data + HEAD_BYTES, sizeof(big));
	*out = (struct expiry){
	    .database = key.data[head],
	    .key = slice_of(key.data + head + 1, key.size - head - 1),
	    .deadline_ms = be64toh(big),
	};
	return true;
}

/* Deadlines */

enum status
expiry_index_find(struct expiry_index *index, unsigned database,
    struct slice key, uint64_t *out, struct error *err)
{
	const struct indexed *indexed =
	    hash_table_find(&index->indexed, hash64(key) + database);
	struct entry entry;
	bool found;

	*out = indexed != NULL ? indexed->deadline_ms : 0;
	if (indexed != NULL)
		return STATUS_OK;
	if (key_reader_ask(&index->keys, SYSTEM_DATABASE,
		by_key(index, database, key), &entry, &found, err) != STATUS_OK)
		return err->code;
	if (found && entry.value.size == 8)
		*out = u64_load(entry.value.data);
	return STATUS_OK;
}

void
expiry_index_change(struct expiry_index *index, unsigned database,
    struct slice key, uint64_t old_ms, uint64_t new_ms)
{
	struct indexed *indexed = hash_table_add(
	    &index->indexed, hash64(key) + database, sizeof(*indexed));
	uint8_t value[8];

	CHECK(
	    index->indexed.count <= (size_t)EXPIRY_PARTS_MAX * EXPIRY_KEYS_MAX);
	index->part_keys++;
	indexed->deadline_ms = new_ms;
	if (old_ms != 0)
		add(index, COMMAND_DELETE,
		    by_time(index, old_ms, database, key), SLICE_EMPTY);
	if (new_ms == 0) {
		add(index, COMMAND_DELETE, by_key(index, database, key),
		    SLICE_EMPTY);
		return;
	}
	if (new_ms < index->earliest_ms)
		index->earliest_ms = new_ms;
	u64_store(value, new_ms);
	add(index, COMMAND_PUT, by_key(index, database, key),
	    slice_of(value, sizeof(value)));
	add(index, COMMAND_PUT, by_time(index, new_ms, database, key),
	    SLICE_EMPTY);
}

void
expiry_index_report(
    struct expiry_index *index, unsigned database, struct slice key)
{
	buffer_clear(&index->value, EXPIRY_BYTES_MAX);
	buffer_append_byte(&index->value, (uint8_t)database);
	buffer_append_slice(&index->value, key);
	add(index, COMMAND_PUT, slice_of_string(CHANGE_EXPIRED_KEY),
	    buffer_slice(&index->value));
}

void
expiry_index_require_slots(struct expiry_index *index, uint64_t sequence)
{
	const struct command check = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_SEQUENCE,
	    .sequence = sequence,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY)};

	CHECK(batch_builder_add(&index->batch, &check));
	batch_builder_end_group(&index->batch);
	index->requires_slots = true;
}

void
expiry_index_announce_gap(struct expiry_index *index)
{
	add(index, COMMAND_PUT, slice_of_string(CHANGE_EXPIRY_GAP_KEY),
	    SLICE_EMPTY);
}

void
expiry_index_pass_short_disk(struct expiry_index *index)
{
	const struct command marker = growth_removal_marker();

	add_command(index, &marker);
}

static void
delete_range(struct expiry_index *index, struct slice start, struct slice end)
{
	add(index, COMMAND_DELETE_RANGE, start, end);
	index->has_range = true;
}

/* Returns a bound that fits in a key, and divides the indexed keys alike. */
static struct slice
shorten_bound(struct slice bound)
{
	return bound.size > EXPIRY_KEY_BYTES_MAX
	    ? slice_of(bound.data, EXPIRY_KEY_BYTES_MAX + 1)
	    : bound;
}

void
expiry_index_forget(struct expiry_index *index, unsigned database,
    const struct key_range *range)
{
	struct slice end;

	buffer_clear(&index->value, EXPIRY_BYTES_MAX);
	buffer_append_slice(&index->value,
	    by_key(index, database, shorten_bound(range->start)));
	end = range->end.size > 0
	    ? by_key(index, database, shorten_bound(range->end))
	    : by_key(index, database + 1, SLICE_EMPTY);
	if (slice_compare(buffer_slice(&index->value), end) < 0)
		delete_range(index, buffer_slice(&index->value), end);
}

void
expiry_index_clear(struct expiry_index *index)
{
	delete_range(index, slice_of_string(EXPIRY_BY_KEY_PREFIX),
	    slice_of_string(EXPIRY_BY_KEY_END));
	delete_range(index, slice_of_string(EXPIRY_BY_TIME_PREFIX),
	    slice_of_string(EXPIRY_BY_TIME_END));
}

/* Scans */

enum status
expiry_index_scan(struct expiry_index *index, const struct expiry_scan *options,
    struct error *err)
{
	unsigned database = options->database;
	const struct view_scan_limits limits = {.entries_max = EXPIRY_KEYS_MAX,
	    .bytes_max = EXPIRY_BYTES_MAX,
	    .steps_max = STEPS_MAX,
	    .keys_only = database != SYSTEM_DATABASE};
	struct buffer *resume = options->resume;
	const struct key_range range = {buffer_slice(resume), options->end};
	struct key_reader *keys = &index->keys;
	struct view_scan_page page = {0};
	struct view_scan *scan;
	enum status status = STATUS_OK;
	size_t done = 0;

	if (key_reader_scan(keys, database, &range, &scan, err) != STATUS_OK)
		return err->code;
	if (options->sequence != 0)
		view_scan_backdate(scan, options->sequence, options->since_ms);
	if (view_scan_read(scan, &limits, &page, err) != STATUS_OK) {
		view_scan_close(scan);
		return err->code;
	}
	if (page.count == 0 && !page.is_end && cold_reads_miss(index->cold))
		status = error_set(err, STATUS_COLD, "it is on the disk");
	begin_part(index);
	while (status == STATUS_OK && done < page.count &&
	    !expiry_index_is_full(index)) {
		struct entry entry = page.entries[done];

		entry.key = key_reader_strip(keys, database, entry.key);
		status = options->on_entry(options->context, &entry, err);
		done += status == STATUS_OK;
	}
	buffer_clear(resume, 0);
	if (done < page.count || !page.is_end)
		buffer_append_slice(resume,
		    key_reader_strip(keys, database,
			done < page.count ? page.entries[done].key
					  : view_scan_resume_key(scan)));
	view_scan_close(scan);
	return status;
}
