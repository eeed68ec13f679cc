#include "common/protocols/rdb/function_dump.h"

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/protocols/rdb/crc64.h"
#include "common/protocols/rdb/rdb.h"

#define OPCODE_FUNCTION 245
#define RDB_VERSION_FUNCTIONS 10 /* of Redis 7.0 */
#define FOOTER_BYTES 10 /* version and CRC */

void
function_dump_add(struct buffer *dump, struct slice code)
{
	buffer_append_byte(dump, OPCODE_FUNCTION);
	rdb_append_bytes(dump, code);
}

void
function_dump_finish(struct buffer *dump)
{
	buffer_append_byte(dump, RDB_VERSION_FUNCTIONS);
	buffer_append_byte(dump, 0);
	u64_append(dump, crc64_add(0, buffer_slice(dump)));
}

enum status
function_dump_open(struct slice *dump, struct error *err)
{
	size_t summed = dump->size - sizeof(uint64_t);

	if (dump->size < FOOTER_BYTES ||
	    u64_load(dump->data + summed) !=
		crc64_add(0, slice_of(dump->data, summed)))
		return error_set(err, STATUS_INVALID,
		    "DUMP payload version or checksum are wrong");
	dump->size -= FOOTER_BYTES;
	return STATUS_OK;
}

enum status
function_dump_next(struct slice *dump, size_t bytes_max, struct buffer *code,
    struct error *err)
{
	struct rdb rdb = {.rest = *dump};
	uint8_t opcode;
	bool is_read;

	if (!u8_take(&rdb.rest, &opcode) || opcode != OPCODE_FUNCTION)
		return error_set(
		    err, STATUS_INVALID, "given type is not a function");
	is_read = rdb_take_string(&rdb, bytes_max, code);
	if (rdb.large_bytes > 0)
		return error_set(err, STATUS_LIMITED,
		    "string exceeds maximum allowed size (%zu bytes)",
		    bytes_max);
	if (!is_read)
		return error_set(
		    err, STATUS_INVALID, "Failed loading library payload");
	*dump = rdb.rest;
	return STATUS_OK;
}
