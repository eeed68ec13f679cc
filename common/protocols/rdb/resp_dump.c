#include "common/protocols/rdb/resp_dump.h"

#include <stdbool.h>

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/packed.h"
#include "common/protocols/rdb/crc64.h"
#include "common/protocols/rdb/rdb.h"
#include "common/protocols/rdb/rdb_types.h"
#include "common/protocols/rdb/rdb_value.h"
#include "common/protocols/rdb/type_rdb.h"

/* Of all elements: no batch has more (common/base/limits.h). */
#define ELEMENTS_TOGETHER_MAX (64u << 20)

/* Writing */

/* Ends the dump that begins at `start` with its version and checksum. */
static void
append_footer(uint8_t version, size_t start, struct buffer *out)
{
	buffer_append_byte(out, version);
	buffer_append_byte(out, 0);
	u64_append(out, 0);
	resp_dump_sign(
	    out->data + out->start + start, buffer_size(out) - start);
}

bool
resp_dump_encode(uint8_t version_max, enum value_type type, struct slice value,
    struct buffer *out)
{
	size_t start = buffer_size(out);
	struct packed packed;

	if (!type_rdb_open(type, value, &packed))
		return false;
	append_footer(type_rdb(packed.type)->append(packed, version_max, out),
	    start, out);
	return true;
}

void
resp_dump_sign(uint8_t *dump, size_t size)
{
	size -= sizeof(uint64_t);
	u64_store(dump + size, crc64_add(0, slice_of(dump, size)));
}

/* Reading */

unsigned
resp_dump_version(struct slice dump)
{
	return u16_load(dump.data + dump.size - RESP_DUMP_FOOTER_BYTES);
}

/* Begins the value, which is zeroed except for its limits. */
static bool
begin_value(struct slice dump, struct rdb_value *value, struct rdb *rdb)
{
	struct slice number;
	uint64_t module_id;

	*rdb = (struct rdb){
	    .rest = slice_of(dump.data, dump.size - RESP_DUMP_FOOTER_BYTES)};
	value->product = rdb_product_of(resp_dump_version(dump));
	if (!rdb_take_bytes(rdb, 1, &number))
		return false;
	return number.data[0] == RDB_MODULE
	    ? rdb_take_size(rdb, &module_id) &&
		rdb_value_begin_module(value, module_id)
	    : rdb_value_begin(value, number.data[0]);
}

static enum status
decode(struct slice dump, struct rdb_value *value, struct buffer *out,
    struct error *err)
{
	struct rdb rdb;
	bool is_right;

	if (dump.size < RESP_DUMP_FOOTER_BYTES ||
	    u64_load(dump.data + dump.size - sizeof(uint64_t)) !=
		crc64_add(0, slice_of(dump.data, dump.size - sizeof(uint64_t))))
		return error_set(err, STATUS_INVALID,
		    "DUMP payload version or checksum are wrong");
	if (dump.size == RESP_DUMP_FOOTER_BYTES)
		return error_set(err, STATUS_INVALID, "Bad data format");
	if (!begin_value(dump, value, &rdb))
		return error_set(err, STATUS_INVALID,
		    "Bad data format: unsupported value type");
	is_right = rdb_value_next(value, &rdb, ELEMENTS_TOGETHER_MAX, out);
	rdb_value_deinit(value);
	if (value->timed_members > 0)
		return error_set(err, STATUS_INVALID,
		    "Bad data format: members of a set cannot have deadlines");
	if (value->refusal.code != STATUS_OK)
		return error_set(err, STATUS_INVALID, "Bad data format: %s",
		    value->refusal.text);
	if (rdb.large_bytes > 0 || (is_right && !value->is_over))
		return error_set(err, STATUS_LIMITED,
		    "%s exceeds maximum allowed size (%zu bytes)",
		    value_type_is_opaque(value->type) ? "value" : "string",
		    value->bytes_max);
	if (!is_right || value->is_empty)
		return error_set(err, STATUS_INVALID, "Bad data format");
	return STATUS_OK;
}

enum status
resp_dump_decode(struct slice dump, size_t bytes_max, enum value_type *type,
    struct buffer *out, struct error *err)
{
	struct rdb_value value = {.bytes_max = bytes_max};
	enum status status = decode(dump, &value, out, err);

	*type = value.type;
	return status;
}

bool
resp_dump_hold_fields(struct slice dump, uint64_t hold_ms, struct buffer *out)
{
	struct rdb_value value = {
	    .bytes_max = ELEMENTS_TOGETHER_MAX, .hold_ms = hold_ms};
	size_t start = buffer_size(out);
	struct buffer mutation = {0};
	struct error ignored;
	struct rdb rdb;
	bool is_held = dump.size > RESP_DUMP_FOOTER_BYTES &&
	    begin_value(dump, &value, &rdb) &&
	    rdb_value_has_field_deadlines(&value) &&
	    decode(dump, &value, &mutation, &ignored) == STATUS_OK;

	if (is_held) {
		struct packed fields = elements_named(buffer_slice(&mutation));

		fields.count = (uint32_t)value.count;
		append_footer(
		    timed_hash_rdb.append(fields, UINT8_MAX, out), start, out);
	}
	buffer_deinit(&mutation);
	return is_held;
}
