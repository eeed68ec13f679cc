#include "common/protocols/rdb/dump_groups.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/codec/append.h"

/* Writing */

enum dump_stream_form
dump_groups_form(const struct group_table *table)
{
	/* For an older form, Redis takes the seen-time as the active-time. */
	for (size_t i = 0; i < table->count; i++) {
		struct group_record record = group_table_at(table, i);

		if (record.kind > RECORD_CONSUMER)
			break;
		if (record.active_ms != record.seen_ms)
			return DUMP_STREAM_7_2;
	}
	return table->count > 0 ? DUMP_STREAM_7 : DUMP_STREAM_5;
}

static struct tree_range
begin_list(struct group_table *table, enum group_record_kind kind,
    struct group_record owner, struct buffer *out)
{
	struct tree_range list;

	owner.kind = kind;
	list = group_table_list(table, &owner);
	rdb_append_size(out, list.end - list.from);
	return list;
}

static void
append_pending(struct group_table *table, enum group_record_kind kind,
    const struct group_record *owner, struct buffer *out)
{
	struct tree_range list = begin_list(table, kind, *owner, out);

	for (size_t i = list.from; i < list.end; i++) {
		struct group_record pending = group_table_at(table, i);

		stream_id_store(
		    buffer_reserve(out, STREAM_ID_BYTES), pending.id);
		buffer_commit(out, STREAM_ID_BYTES);
		if (kind == RECORD_PENDING) {
			u64_append(out, pending.delivered_ms);
			rdb_append_size(out, pending.delivery_count);
		}
	}
}

static void
append_consumers(struct group_table *table, const struct group_record *group,
    enum dump_stream_form form, struct buffer *out)
{
	struct tree_range list =
	    begin_list(table, RECORD_CONSUMER, *group, out);

	for (size_t i = list.from; i < list.end; i++) {
		struct group_record consumer = group_table_at(table, i);

		rdb_append_string(out, consumer.consumer);
		u64_append(out, consumer.seen_ms);
		if (form >= DUMP_STREAM_7_2)
			u64_append(out,
			    consumer.active_ms == 0 ? UINT64_MAX
						    : consumer.active_ms);
		append_pending(table, RECORD_OWNED, &consumer, out);
	}
}

void
dump_groups_append(
    struct group_table *table, enum dump_stream_form form, struct buffer *out)
{
	struct tree_range list =
	    begin_list(table, RECORD_GROUP, (struct group_record){0}, out);

	for (size_t i = list.from; i < list.end; i++) {
		struct group_record group = group_table_at(table, i);

		rdb_append_string(out, group.group);
		rdb_append_size(out, group.id.ms);
		rdb_append_size(out, group.id.number);
		if (form >= DUMP_STREAM_7)
			rdb_append_size(out, (uint64_t)group.entries_read);
		append_pending(table, RECORD_PENDING, &group, out);
		append_consumers(table, &group, form, out);
	}
}

/* Reading */

/* An entry of a group's pending list. Its owner follows later. */
struct delivered {
	struct stream_id id; /* first */
	uint64_t delivered_ms;
	uint64_t delivery_count;
};

struct reader {
	struct rdb *rdb;
	enum dump_stream_form form;
	struct group_table table;
	struct buffer group; /* the names */
	struct buffer consumer;
	struct delivered *pending; /* of this group */
	size_t pending_count;
	size_t owned_count;
	bool has_unnamed_consumer;
};

static int
compare_ids(const void *a, const void *b)
{
	return stream_id_compare(
	    *(const struct stream_id *)a, *(const struct stream_id *)b);
}

static bool
read_name(struct reader *reader, struct buffer *name, struct slice *out)
{
	buffer_clear(name, SIZE_MAX);
	if (!rdb_take_string(reader->rdb, GROUP_NAME_BYTES_MAX, name))
		return false;
	*out = buffer_slice(name);
	return true;
}

static bool
read_id(struct reader *reader, struct stream_id *out)
{
	struct slice bytes;

	if (!rdb_take_bytes(reader->rdb, STREAM_ID_BYTES, &bytes))
		return false;
	*out = stream_id_load(bytes.data);
	return true;
}

/* A negative time, which means never, becomes 0. */
static bool
read_time(struct reader *reader, uint64_t *out)
{
	struct slice bytes;

	if (!rdb_take_bytes(reader->rdb, sizeof(*out), &bytes))
		return false;
	*out = u64_load(bytes.data) <= INT64_MAX ? u64_load(bytes.data) : 0;
	return true;
}

static bool
read_pending(struct reader *reader)
{
	struct delivered next;
	uint64_t count;

	reader->pending_count = reader->owned_count = 0;
	if (!rdb_take_size(reader->rdb, &count))
		return false;
	for (; count > 0; count--) {
		if (!read_id(reader, &next.id) ||
		    !read_time(reader, &next.delivered_ms) ||
		    !rdb_take_size(reader->rdb, &next.delivery_count) ||
		    next.delivery_count > INT64_MAX)
			return false;
		reader->pending = array_grow(
		    reader->pending, reader->pending_count, sizeof(next));
		reader->pending[reader->pending_count++] = next;
	}
	if (reader->pending_count > 1)
		qsort(reader->pending, reader->pending_count, sizeof(next),
		    compare_ids);
	return true;
}

/* Reads the ids of the pending entries that belong to a consumer. */
static bool
read_owned(struct reader *reader, struct group_record owner, uint64_t count)
{
	if (count > reader->pending_count - reader->owned_count)
		return false;
	reader->owned_count += count;
	for (owner.kind = RECORD_PENDING; count > 0; count--) {
		const struct delivered *found;

		if (!read_id(reader, &owner.id))
			return false;
		found = bsearch(&owner.id, reader->pending,
		    reader->pending_count, sizeof(*found), compare_ids);
		if (found == NULL)
			return false;
		owner.delivered_ms = found->delivered_ms;
		owner.delivery_count = found->delivery_count;
		group_table_add(&reader->table, &owner);
	}
	return true;
}

static bool
read_consumer(struct reader *reader, struct slice group)
{
	struct group_record record = {.kind = RECORD_CONSUMER, .group = group};
	uint64_t count;

	if (!read_name(reader, &reader->consumer, &record.consumer) ||
	    !read_time(reader, &record.seen_ms))
		return false;
	record.active_ms = record.seen_ms;
	if ((reader->form >= DUMP_STREAM_7_2 &&
		!read_time(reader, &record.active_ms)) ||
	    !rdb_take_size(reader->rdb, &count))
		return false;
	group_table_add(&reader->table, &record);
	reader->has_unnamed_consumer |= record.consumer.size == 0;
	return read_owned(reader, record, count);
}

/* Reads the pending entries that XNACK has released. */
static bool
read_released(struct reader *reader, struct slice group)
{
	const struct group_record owner = {
	    .kind = RECORD_CONSUMER, .group = group};
	uint64_t count;

	if (!rdb_take_size(reader->rdb, &count))
		return false;
	if (count > 0 && !reader->has_unnamed_consumer)
		group_table_add(&reader->table, &owner);
	return read_owned(reader, owner, count);
}

static bool
read_group(struct reader *reader, const struct stream_summary *stream)
{
	struct group_record group = {.kind = RECORD_GROUP};
	struct rdb *rdb = reader->rdb;
	uint64_t count;

	if (!read_name(reader, &reader->group, &group.group) ||
	    !rdb_take_size(rdb, &group.id.ms) ||
	    !rdb_take_size(rdb, &group.id.number))
		return false;
	if (reader->form == DUMP_STREAM_5)
		group.entries_read = stream_entries_up_to(stream, group.id);
	else if (rdb_take_size(rdb, &count))
		group.entries_read =
		    count <= INT64_MAX ? (int64_t)count : ENTRIES_READ_UNKNOWN;
	else
		return false;
	group_table_add(&reader->table, &group);
	if (!read_pending(reader) || !rdb_take_size(rdb, &count))
		return false;
	reader->has_unnamed_consumer = false;
	for (; count > 0; count--)
		if (!read_consumer(reader, group.group))
			return false;
	if (reader->form >= DUMP_STREAM_8_8 &&
	    !read_released(reader, group.group))
		return false;
	return reader->owned_count == reader->pending_count;
}

bool
dump_groups_read(struct rdb *rdb, enum dump_stream_form form,
    const struct stream_summary *stream, struct buffer *row)
{
	struct reader reader = {.rdb = rdb, .form = form};
	uint64_t count;
	bool is_valid = rdb_take_size(rdb, &count);

	for (; is_valid && count > 0; count--)
		is_valid = read_group(&reader, stream);
	/* Names that were skipped are empty, and may be equal. */
	is_valid = is_valid &&
	    (group_table_sort(&reader.table) || rdb->large_bytes > 0);
	if (is_valid)
		group_table_encode(&reader.table, row);
	group_table_deinit(&reader.table);
	buffer_deinit(&reader.group);
	buffer_deinit(&reader.consumer);
	mem_free(reader.pending);
	return is_valid;
}
