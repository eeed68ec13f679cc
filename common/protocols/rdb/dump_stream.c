#include "common/protocols/rdb/dump_stream.h"

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/types/type_encoding.h"
#include "common/protocols/rdb/type_rdb.h"

/* The limits of one listpack, as in Redis's default configuration. */
#define PACK_ENTRIES 100
#define PACK_BYTES 4096

/* Of an entry. */
#define FLAG_DELETED 1
#define FLAG_SAME_FIELDS 2

/* Writing */

/* Whether both have the same fields, whatever their values. */
static bool
have_same_fields(struct slice a, struct slice b)
{
	struct slice x;
	struct slice y;

	while (a.size > 0 && b.size > 0)
		if (!varint_sized_take(&a, &x) || !varint_sized_take(&b, &y) ||
		    !slice_equal(x, y) || !varint_sized_take(&a, &x) ||
		    !varint_sized_take(&b, &y))
			return false;
	return a.size == b.size;
}

static void
add_fields(struct listpack *pack, struct slice fields, bool with_names,
    bool with_values)
{
	struct slice name;
	struct slice value;

	while (varint_sized_take(&fields, &name) &&
	    varint_sized_take(&fields, &value)) {
		if (with_names)
			listpack_add(pack, name);
		if (with_values)
			listpack_add(pack, value);
	}
}

static void
add_entry(struct dump_stream_writer *writer, const struct element *entry,
    struct slice first)
{
	struct stream_id id = stream_id_load(entry->member.data);
	struct listpack *pack = &writer->pack;
	bool is_same = have_same_fields(entry->value, first);
	uint32_t before = pack->count;

	listpack_add_integer(pack, is_same ? FLAG_SAME_FIELDS : 0);
	listpack_add_integer(pack, (int64_t)(id.ms - writer->first.ms));
	listpack_add_integer(pack, (int64_t)(id.number - writer->first.number));
	if (!is_same)
		listpack_add_integer(pack, stream_field_count(entry->value));
	add_fields(pack, entry->value, !is_same, true);
	/* So it is found from the end on. */
	listpack_add_integer(pack, pack->count - before);
}

/* Writes the entries that have gathered as a listpack. */
static void
end_pack(struct dump_stream_writer *writer, struct buffer *out)
{
	struct packed rest = {
	    VALUE_STREAM, UINT32_MAX, buffer_slice(&writer->entries)};
	struct listpack *pack = &writer->pack;
	struct element entry = {0};
	struct slice first;

	if (!packed_next(&rest, &entry))
		return;
	first = entry.value;
	writer->first = stream_id_load(entry.member.data);
	listpack_begin(pack);
	listpack_add_integer(pack, writer->entry_count);
	listpack_add_integer(pack, 0);
	listpack_add_integer(pack, stream_field_count(first));
	add_fields(pack, first, true, false);
	listpack_add_integer(pack, 0);
	do
		add_entry(writer, &entry, first);
	while (packed_next(&rest, &entry));
	listpack_finish(pack);
	rdb_append_bytes(out,
	    slice_of(writer->entries.data + writer->entries.start +
		    varint_size(first.size),
		STREAM_ID_BYTES));
	rdb_append_bytes(out, buffer_slice(&pack->bytes));
	writer->pack_count++;
	writer->entry_count = 0;
	buffer_clear(&writer->entries, SIZE_MAX);
}

static void
append_id(struct stream_id id, struct buffer *out)
{
	rdb_append_size(out, id.ms);
	rdb_append_size(out, id.number);
}

void
dump_stream_writer_add(
    struct dump_stream_writer *writer, struct packed part, struct buffer *out)
{
	struct element element;

	while (packed_next(&part, &element)) {
		size_t size = element_size(VALUE_STREAM, &element);

		if (tree_is_record(&element)) {
			element_append(
			    &writer->records, VALUE_STREAM, &element);
			continue;
		}
		if (stream_encoding.is_trailer(&element)) {
			(void)stream_state_take(&element, &writer->state);
			continue;
		}
		if (writer->entry_count == PACK_ENTRIES ||
		    buffer_size(&writer->entries) + size > PACK_BYTES)
			end_pack(writer, out);
		element_append(&writer->entries, VALUE_STREAM, &element);
		writer->entry_count++;
		if (writer->length++ == 0)
			writer->least = stream_id_load(element.member.data);
	}
}

uint8_t
dump_stream_writer_finish(struct dump_stream_writer *writer,
    uint8_t version_max, struct buffer *head, struct buffer *out)
{
	static const uint8_t numbers[] = {
	    RDB_STREAM, RDB_STREAM_2, RDB_STREAM_3};
	static const uint8_t versions[] = {
	    RDB_VERSION_5_0, RDB_VERSION_7_0, RDB_VERSION_7_2};
	const struct stream_state *state = &writer->state;
	struct group_table groups = {0};
	enum dump_stream_form form;

	end_pack(writer, out);
	group_table_load(&groups, buffer_slice(&writer->records));
	form = dump_groups_form(&groups);
	/* The form of 5.0 suffices only if no entry was ever deleted. */
	if (form == DUMP_STREAM_5 &&
	    (!stream_id_is_zero(state->deleted) ||
		state->added != writer->length))
		form = DUMP_STREAM_7;
	while (form > DUMP_STREAM_5 && versions[form] > version_max)
		form--;
	buffer_append_byte(head, numbers[form]);
	rdb_append_size(head, writer->pack_count);
	rdb_append_size(out, writer->length);
	append_id(state->last, out);
	if (form != DUMP_STREAM_5) {
		append_id(writer->least, out);
		append_id(state->deleted, out);
		rdb_append_size(out, state->added);
	}
	dump_groups_append(&groups, form, out);
	group_table_deinit(&groups);
	dump_stream_writer_deinit(writer);
	return versions[form];
}

void
dump_stream_writer_deinit(struct dump_stream_writer *writer)
{
	buffer_deinit(&writer->pack.bytes);
	buffer_deinit(&writer->entries);
	buffer_deinit(&writer->records);
	*writer = (struct dump_stream_writer){0};
}

bool
dump_stream_is_portable(struct packed stream)
{
	struct element element;
	struct slice text;

	stream.count = UINT32_MAX;
	while (packed_next(&stream, &element)) {
		if (tree_is_record(&element) ||
		    stream_encoding.is_trailer(&element))
			continue;
		while (varint_sized_take(&element.value, &text))
			if (!listpack_is_portable(text))
				return false;
	}
	return true;
}

static uint8_t
append_stream(struct packed stream, uint8_t version_max, struct buffer *out)
{
	struct dump_stream_writer writer = {0};
	struct buffer body = {0};
	uint8_t version;

	/* The size of the elements ends the stream, whatever its count. */
	stream.count = UINT32_MAX;
	dump_stream_writer_add(&writer, stream, &body);
	version = dump_stream_writer_finish(&writer, version_max, out, &body);
	buffer_append_slice(out, buffer_slice(&body));
	buffer_deinit(&body);
	return version;
}

const struct type_rdb stream_rdb = {
    .append = append_stream,
    .number = RDB_STREAM,
    .version = RDB_VERSION_5_0,
};

/* Reading */

static bool
take_integer(struct dump_stream *stream, int64_t *out)
{
	struct slice text;

	return redis_pack_next(&stream->pack, stream->number, &text) &&
	    decimal_parse(text, out);
}

/* Reads a string, and appends it with a size prefix. */
static bool
take_text(struct dump_stream *stream, struct buffer *out)
{
	struct slice text;

	if (!redis_pack_next(&stream->pack, stream->number, &text))
		return false;
	varint_sized_append(out, text);
	return true;
}

/*
 * The names of fields, times the entries that may have them. Redis cuts
 * listpacks long before that; a few bytes would make terabytes without it.
 */
#define NAMED_BYTES_MAX (UINT64_C(1) << 30)

/* Reads a listpack's master entry, which precedes its stream entries. */
static bool
take_first(struct dump_stream *stream)
{
	int64_t deleted;
	int64_t names;
	int64_t end;

	buffer_clear(&stream->names, SIZE_MAX);
	if (!take_integer(stream, &stream->entries) ||
	    !take_integer(stream, &deleted) || !take_integer(stream, &names) ||
	    stream->entries < 0 || deleted < 0 || names <= 0 ||
	    __builtin_add_overflow(stream->entries, deleted, &stream->entries))
		return false;
	stream->name_count = (uint64_t)names;
	for (; names > 0; names--)
		if (!take_text(stream, &stream->names))
			return false;
	return buffer_size(&stream->names) <=
	    NAMED_BYTES_MAX / ((uint64_t)stream->entries + 1) &&
	    take_integer(stream, &end);
}

static bool
begin_pack(struct dump_stream *stream, struct rdb *rdb)
{
	uint64_t id_bytes;
	struct slice id;

	buffer_clear(&stream->bytes, SIZE_MAX);
	if (!rdb_take_size(rdb, &id_bytes) || id_bytes != STREAM_ID_BYTES ||
	    !rdb_take_bytes(rdb, STREAM_ID_BYTES, &id))
		return false;
	stream->first = stream_id_load(id.data);
	if (!rdb_take_string(rdb, REDIS_PACK_BYTES_MAX, &stream->bytes))
		return false;
	/* An oversized listpack was skipped, and yields no entries. */
	if (buffer_size(&stream->bytes) == 0)
		return rdb->large_bytes > 0;
	return redis_pack_open(PACK_LISTPACK, buffer_slice(&stream->bytes),
		   &stream->pack) &&
	    take_first(stream);
}

/* The fields of an entry with their values, in stream->fields. */
static bool
take_fields(struct dump_stream *stream, bool are_same)
{
	struct slice names = buffer_slice(&stream->names);
	int64_t count = (int64_t)stream->name_count;
	struct slice name;

	buffer_clear(&stream->fields, SIZE_MAX);
	if (!are_same && (!take_integer(stream, &count) || count <= 0))
		return false;
	for (; count > 0; count--) {
		if (!are_same) {
			if (!take_text(stream, &stream->fields))
				return false;
		} else if (varint_sized_take(&names, &name)) {
			varint_sized_append(&stream->fields, name);
		}
		if (!take_text(stream, &stream->fields))
			return false;
	}
	return true;
}

static bool
take_entry(struct dump_stream *stream, bool *is_deleted)
{
	struct stream_id id;
	int64_t flags;
	int64_t ms;
	int64_t number;
	int64_t end;

	if (!take_integer(stream, &flags) || !take_integer(stream, &ms) ||
	    !take_integer(stream, &number) ||
	    !take_fields(stream, (flags & FLAG_SAME_FIELDS) != 0) ||
	    !take_integer(stream, &end))
		return false;
	*is_deleted = (flags & FLAG_DELETED) != 0;
	if (*is_deleted)
		return true;
	id = (struct stream_id){stream->first.ms + (uint64_t)ms,
	    stream->first.number + (uint64_t)number};
	if (stream_id_compare(id, stream->last) <= 0)
		return false;
	if (stream->count == 0)
		stream->least = id;
	stream->last = id;
	stream->count++;
	stream_id_store(stream->id, id);
	return true;
}

static bool
take_id(struct rdb *rdb, struct stream_id *out)
{
	return rdb_take_size(rdb, &out->ms) && rdb_take_size(rdb, &out->number);
}

/* Reads the stream's metadata. */
static bool
take_state(struct dump_stream *stream, struct rdb *rdb)
{
	struct stream_state *state = &stream->state;
	struct stream_id first;
	uint64_t count;

	if (!rdb_take_size(rdb, &count) ||
	    (count != stream->count && rdb->large_bytes == 0) ||
	    !take_id(rdb, &state->last) ||
	    stream_id_compare(state->last, stream->last) < 0)
		return false;
	state->added = count;
	return stream->form == DUMP_STREAM_5 ||
	    (take_id(rdb, &first) && take_id(rdb, &state->deleted) &&
		rdb_take_size(rdb, &state->added));
}

/* Skips the state of idempotent producers. */
static bool
skip_producers(struct dump_stream *stream, struct rdb *rdb)
{
	uint64_t producers = 0;
	uint64_t entries;
	/* For how long it is known, and how many entries. */
	bool is_right =
	    rdb_skip_sizes(rdb, 2) && rdb_take_size(rdb, &producers);

	stream->has_producers = producers > 0;
	for (; is_right && producers > 0; producers--) {
		is_right = rdb_skip_string(rdb) && rdb_take_size(rdb, &entries);
		/* The producer's ID for the entry, and the stream ID. */
		for (; is_right && entries > 0; entries--)
			is_right =
			    rdb_skip_string(rdb) && rdb_skip_sizes(rdb, 2);
	}
	/* Counts of all that was sent, and sent again. */
	return is_right && rdb_skip_sizes(rdb, 2);
}

/* Reads all that follows the entries. */
static bool
finish(struct dump_stream *stream, struct rdb *rdb)
{
	struct stream_summary summary = {
	    .length = stream->count, .first = stream->least};

	if (!take_state(stream, rdb))
		return false;
	summary.state = stream->state;
	if (!dump_groups_read(rdb, stream->form, &summary, &stream->records))
		return false;
	stream->is_finished = true;
	stream->next_records = buffer_slice(&stream->records);
	return stream->form < DUMP_STREAM_8_6 || skip_producers(stream, rdb);
}

static enum rdb_found
next_record(struct dump_stream *stream, struct element *out)
{
	return element_take(&stream->next_records, VALUE_STREAM, out) ? RDB_ITEM
								      : RDB_END;
}

enum rdb_found
dump_stream_next(
    struct dump_stream *stream, struct rdb *rdb, struct element *out)
{
	bool is_deleted = true;

	if (stream->is_finished)
		return next_record(stream, out);
	if (!stream->is_begun && !rdb_take_size(rdb, &stream->packs))
		return RDB_WRONG;
	stream->is_begun = true;
	while (is_deleted) {
		if (stream->entries == 0) {
			if (buffer_size(&stream->bytes) > 0 &&
			    !redis_pack_is_end(&stream->pack))
				return RDB_WRONG;
			if (stream->packs == 0)
				return finish(stream, rdb)
				    ? next_record(stream, out)
				    : RDB_WRONG;
			stream->packs--;
			if (!begin_pack(stream, rdb))
				return RDB_WRONG;
			continue;
		}
		stream->entries--;
		if (!take_entry(stream, &is_deleted))
			return RDB_WRONG;
	}
	*out = (struct element){slice_of(stream->id, sizeof(stream->id)),
	    buffer_slice(&stream->fields)};
	return RDB_ITEM;
}

void
dump_stream_deinit(struct dump_stream *stream)
{
	buffer_deinit(&stream->bytes);
	buffer_deinit(&stream->names);
	buffer_deinit(&stream->fields);
	buffer_deinit(&stream->records);
}
