#include "common/protocols/rdb/export_rdb.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/types/hash_fields.h"
#include "common/protocols/binary/frame_export.h"
#include "common/protocols/rdb/crc64.h"
#include "common/protocols/rdb/function_dump.h"
#include "common/protocols/rdb/type_rdb.h"

#define KEY_SHOWN_BYTES 60

static const char *const magics[] = {
    [RDB_FOR_BOTH] = "REDIS0011",
    [RDB_FOR_REDIS] = "REDIS0012",
    [RDB_FOR_VALKEY] = "VALKEY080",
};

void
export_rdb_deinit(struct export_rdb *rdb)
{
	dump_stream_writer_deinit(&rdb->stream);
	buffer_deinit(&rdb->head);
	buffer_deinit(&rdb->scratch);
	*rdb = (struct export_rdb){.dialect = rdb->dialect};
}

static void
require_version(struct export_rdb *rdb, uint8_t version)
{
	if (rdb->version < version)
		rdb->version = version;
}

void
export_rdb_begin(
    struct export_rdb *rdb, struct slice store_id, struct buffer *out)
{
	buffer_append(out, magics[rdb->dialect], RDB_MAGIC_BYTES);
	if (store_id.size > 0)
		rdb_file_append_store_id(out, store_id);
	rdb_file_append_database(out, rdb->database);
	require_version(rdb, RDB_VERSION_5_0);
}

void
export_rdb_add_library(
    struct export_rdb *rdb, struct slice code, struct buffer *out)
{
	function_dump_add(out, code);
	require_version(rdb, RDB_VERSION_7_0);
}

/* Appends the key and rdb->head. */
static void
append_key(struct export_rdb *rdb, const struct frame_export_item *item,
    struct buffer *out)
{
	if (item->database != rdb->database)
		rdb_file_append_database(out, item->database);
	rdb->database = item->database;
	rdb_file_append_key(
	    out, item->key, item->deadline_ms, buffer_slice(&rdb->head));
	buffer_clear(&rdb->head, SIZE_MAX);
}

void
export_rdb_survey(struct export_rdb *rdb, struct packed part)
{
	uint64_t first_ms = part.type == VALUE_TIMED_HASH
	    ? hash_fields_next_deadline(part, 0)
	    : 0;
	struct element element;

	if (first_ms != 0 &&
	    (rdb->first_deadline_ms == 0 || first_ms < rdb->first_deadline_ms))
		rdb->first_deadline_ms = first_ms;
	if (part.type == VALUE_STREAM)
		dump_stream_writer_add(&rdb->stream, part, &rdb->scratch);
	buffer_clear(&rdb->scratch, SIZE_MAX);
	while (packed_next(&part, &element))
		rdb->count++;
}

/* Returns the RDB version that the value needs. */
static uint8_t
encode_head(struct export_rdb *rdb, enum value_type type)
{
	if (type == VALUE_STREAM)
		return dump_stream_writer_finish(
		    &rdb->stream, RDB_VERSION_7_4, &rdb->head, &rdb->scratch);
	if (rdb->first_deadline_ms == 0) {
		buffer_append_byte(&rdb->head, (uint8_t)type_rdb(type)->number);
	} else if (rdb->dialect == RDB_FOR_VALKEY) {
		buffer_append_byte(&rdb->head, RDB_HASH_ENDING);
	} else {
		buffer_append_byte(&rdb->head, RDB_HASH_TIMED);
		u64_append(&rdb->head, rdb->first_deadline_ms);
	}
	if (value_type_is_collection(type))
		rdb_append_size(&rdb->head, rdb->count);
	return rdb->first_deadline_ms == 0 ? type_rdb(type)->version
					   : RDB_VERSION_7_4;
}

enum status
export_rdb_begin_key(struct export_rdb *rdb,
    const struct frame_export_item *item, struct buffer *out, struct error *err)
{
	if (rdb->first_deadline_ms != 0 && rdb->dialect == RDB_FOR_BOTH)
		return error_set(err, STATUS_INVALID,
		    "the key %.*s of database %u has fields with deadlines, "
		    "which Redis and Valkey store differently; add --for redis "
		    "or --for valkey",
		    TEXT_SHOWN(item->key, KEY_SHOWN_BYTES), item->database);
	require_version(rdb, encode_head(rdb, (enum value_type)item->type));
	append_key(rdb, item, out);
	return STATUS_OK;
}

static void
append_valkey_fields(struct packed part, struct buffer *out)
{
	struct hash_field field;

	while (hash_field_next(&part, &field)) {
		rdb_append_string(out, field.name);
		rdb_append_string(out, field.value);
		u64_append(out,
		    field.deadline_ms != 0 ? field.deadline_ms : UINT64_MAX);
	}
}

void
export_rdb_add(struct export_rdb *rdb, struct packed part, struct buffer *out)
{
	if (part.type == VALUE_STREAM)
		dump_stream_writer_add(&rdb->stream, part, out);
	else if (rdb->first_deadline_ms == 0)
		type_rdb(part.type)->append_part(part, out);
	else if (rdb->dialect == RDB_FOR_VALKEY)
		append_valkey_fields(part, out);
	else
		type_rdb_append_timed_fields(part, rdb->first_deadline_ms, out);
}

void
export_rdb_end_key(
    struct export_rdb *rdb, enum value_type type, struct buffer *out)
{
	if (type == VALUE_STREAM)
		(void)dump_stream_writer_finish(
		    &rdb->stream, RDB_VERSION_7_4, &rdb->scratch, out);
	rdb->count = rdb->first_deadline_ms = 0;
}

enum status
export_rdb_add_value(struct export_rdb *rdb,
    const struct frame_export_item *item, struct buffer *out, struct error *err)
{
	struct frame_export_item encoded = *item;
	struct packed packed;

	if (!type_rdb_open((enum value_type)item->type, item->value, &packed))
		return error_set(err, STATUS_INVALID,
		    "the key %.*s of database %u is damaged, or has a type "
		    "that this release does not know",
		    TEXT_SHOWN(item->key, KEY_SHOWN_BYTES), item->database);
	encoded.type = (uint8_t)packed.type;
	export_rdb_survey(rdb, packed);
	if (export_rdb_begin_key(rdb, &encoded, out, err) != STATUS_OK)
		return err->code;
	export_rdb_add(rdb, packed, out);
	export_rdb_end_key(rdb, packed.type, out);
	return STATUS_OK;
}

/* The CRC is linear: it changes by the CRC of the files' difference. */
void
export_rdb_lower_version(
    struct export_rdb *rdb, uint64_t size, char magic[RDB_MAGIC_BYTES + 1])
{
	static const uint8_t zeroes[4096];
	const char *old = magics[rdb->dialect];
	uint64_t change;

	if (rdb->version >= RDB_VERSION_7_4)
		snprintf(magic, RDB_MAGIC_BYTES + 1, "%s", old);
	else
		snprintf(magic, RDB_MAGIC_BYTES + 1, "REDIS%04u", rdb->version);
	change = crc64_add(0, slice_of(old, RDB_MAGIC_BYTES)) ^
	    crc64_add(0, slice_of(magic, RDB_MAGIC_BYTES));
	for (size -= RDB_MAGIC_BYTES; change != 0 && size > 0;) {
		size_t step = u64_min(size, sizeof(zeroes));

		change = crc64_add(change, slice_of(zeroes, step));
		size -= step;
	}
	rdb->checksum ^= change;
}

void
export_rdb_end(const struct export_rdb *rdb, struct buffer *out)
{
	rdb_file_append_end(out);
	u64_append(out, crc64_add(rdb->checksum, buffer_slice(out)));
}
