#include "common/protocols/rdb/rdb_file.h"

#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/codec/integer.h"
#include "common/protocols/rdb/rdb_types.h"

/* "REDIS0011", "VALKEY080" */
static const char *const magics[] = {"REDIS", "VALKEY"};
#define MAGICS (sizeof(magics) / sizeof(magics[0]))

/* From this version on a checksum ends the file; 0 if there is none. */
#define VERSION_WITH_CHECKSUM 5

/* The opcodes that can appear in place of a key's type. */
enum opcode {
	OPCODE_KEY_DATA = 243, /* of modules; the key's type follows it */
	OPCODE_SLOT = 244,
	OPCODE_FUNCTIONS = 245,
	OPCODE_OLD_FUNCTIONS = 246, /* of release candidates */
	OPCODE_MODULE = 247,
	OPCODE_IDLE = 248,
	OPCODE_FREQUENCY = 249,
	OPCODE_REMARK = 250,
	OPCODE_SIZES = 251,
	OPCODE_DEADLINE_MS = 252,
	OPCODE_DEADLINE = 253,
	OPCODE_DATABASE = 254,
	OPCODE_END = 255,
};

/* Of a remark that is kept. */
#define REMARK_BYTES_MAX 64
#define STORE_ID_FIELD "kvstore-id"
#define INDEX_FIELD "kvstore-index-" /* and the database */

void
rdb_file_init(struct rdb_file *file)
{
	file->rdb.input = &file->input;
	file->value.is_over = true;
}

void
rdb_file_deinit(struct rdb_file *file)
{
	rdb_input_deinit(&file->input);
	rdb_value_deinit(&file->value);
	buffer_deinit(&file->writer);
	buffer_deinit(&file->store_id);
	buffer_deinit(&file->key);
	buffer_deinit(&file->library);
}

uint64_t
rdb_file_offset(const struct rdb_file *file)
{
	return file->input.passed + buffer_size(&file->input.window) -
	    file->rdb.rest.size;
}

enum status
rdb_file_fail(const struct rdb_file *file, struct error *err)
{
	const struct rdb_input *input = &file->input;

	if (input->err.code != STATUS_OK)
		return error_copy(err, &input->err);
	return input->is_short ? error_set(err, STATUS_CORRUPT,
				     "the file ends here; it is truncated")
			       : error_set(err, STATUS_CORRUPT,
				     "the RDB file is corrupt at this offset");
}

/* The row of magics[] that it begins with, or MAGICS. */
static size_t
find_magic(struct slice bytes)
{
	size_t i = 0;

	while (
	    i < MAGICS && !slice_starts_with(bytes, slice_of_string(magics[i])))
		i++;
	return i;
}

bool
rdb_file_is(struct slice magic)
{
	return find_magic(magic) < MAGICS;
}

/* Takes the beginning. */
static enum status
begin(struct rdb_file *file, struct error *err)
{
	struct slice head;
	int64_t version = 0;
	size_t magic;

	if (!rdb_take_bytes(&file->rdb, RDB_MAGIC_BYTES, &head))
		return rdb_file_fail(file, err);
	magic = find_magic(head);
	if (magic < MAGICS)
		for (size_t i = strlen(magics[magic]); i < head.size; i++)
			version = 10 * version + head.data[i] - '0';
	if (version <= 0)
		return error_set(
		    err, STATUS_CORRUPT, "this is not an RDB file");
	/* A newer version is read until it has a type that is unknown. */
	file->version = (unsigned)version;
	return STATUS_OK;
}

/* The search module may save its counts of indexes even if they are zero. */
static bool
take_module_data(struct rdb_file *file)
{
	struct rdb_module_reader parts;
	bool is_empty;
	bool is_read;
	uint64_t id;

	/* The two sizes say whether the data precedes the keys. */
	if (!rdb_take_size(&file->rdb, &id) || !rdb_skip_sizes(&file->rdb, 2))
		return false;
	rdb_module_reader_init(&parts, &file->rdb, id);
	is_read = file->on_module_data != NULL &&
	    file->on_module_data(file->context, &parts);
	if (!rdb_module_skip_rest(&parts, &is_empty))
		return false;
	file->module_data += !is_read && !is_empty;
	return true;
}

static bool
skip_key_data(struct rdb_file *file)
{
	struct slice whose;
	uint64_t count;
	bool is_right = rdb_take_size(&file->rdb, &count);

	for (; is_right && count > 0; count--) {
		file->key_data++;
		is_right =
		    rdb_take_bytes(&file->rdb, sizeof(uint32_t), &whose) &&
		    rdb_module_skip(&file->rdb);
	}
	return is_right;
}

/*
 * Reads an auxiliary field. Keeps the writer's version or store, the time, and
 * the database in which a replication stream continues after the file.
 */
static bool
take_remark(struct rdb_file *file)
{
	struct buffer remark = {0};
	bool is_right = rdb_take_string(&file->rdb, REMARK_BYTES_MAX, &remark);
	struct slice name = buffer_slice(&remark);
	bool is_writer = slice_equal(name, slice_of_string("redis-ver")) ||
	    slice_equal(name, slice_of_string("valkey-ver"));
	bool is_time = slice_equal(name, slice_of_string("ctime"));
	uint64_t database;

	if (is_right && file->on_index != NULL &&
	    text_take(&name, INDEX_FIELD) &&
	    decimal_parse_up_to(name, UINT8_MAX, &database)) {
		buffer_clear(&remark, SIZE_MAX);
		is_right =
		    rdb_take_string(&file->rdb, file->value.bytes_max, &remark);
		if (is_right)
			file->on_index(file->context, (uint8_t)database,
			    buffer_slice(&remark));
	} else if (is_right && is_writer) {
		buffer_append_byte(&remark, ' ');
		is_right =
		    rdb_take_string(&file->rdb, REMARK_BYTES_MAX, &remark);
		buffer_replace(&file->writer, buffer_slice(&remark));
	} else if (is_right &&
	    slice_equal(name, slice_of_string(STORE_ID_FIELD))) {
		buffer_clear(&file->store_id, SIZE_MAX);
		is_right = rdb_take_string(
		    &file->rdb, REMARK_BYTES_MAX, &file->store_id);
	} else if (is_right &&
	    (is_time || slice_equal(name, slice_of_string("repl-stream-db")))) {
		buffer_clear(&remark, SIZE_MAX);
		is_right =
		    rdb_take_string(&file->rdb, REMARK_BYTES_MAX, &remark);
		(void)decimal_parse(buffer_slice(&remark),
		    is_time ? &file->created_s : &file->stream_database);
	} else if (is_right) {
		is_right = rdb_skip_string(&file->rdb);
	}
	buffer_deinit(&remark);
	return is_right;
}

/* Reads a deadline. One at or before 0 becomes 1, since 0 means none. */
static bool
take_deadline(struct rdb_file *file, size_t size, uint64_t unit_ms)
{
	struct slice bytes;
	int64_t time;

	if (!rdb_take_bytes(&file->rdb, size, &bytes))
		return false;
	time = size == sizeof(uint32_t) ? (int32_t)u32_load(bytes.data)
					: (int64_t)u64_load(bytes.data);
	file->deadline_ms = time > 0 ? (uint64_t)time * unit_ms : 1;
	return true;
}

/* Handles an opcode other than a key's type or the end of the file. */
static bool
take_opcode(struct rdb_file *file, uint8_t opcode)
{
	struct slice frequency;

	switch (opcode) {
	case OPCODE_KEY_DATA:
		return skip_key_data(file);
	case OPCODE_SLOT:
		return rdb_skip_sizes(&file->rdb, 3);
	case OPCODE_FUNCTIONS:
		file->is_library = true;
		buffer_clear(&file->library, 0);
		return rdb_take_string(
		    &file->rdb, file->value.bytes_max, &file->library);
	case OPCODE_MODULE:
		return take_module_data(file);
	case OPCODE_IDLE:
		return rdb_skip_sizes(&file->rdb, 1);
	case OPCODE_FREQUENCY:
		return rdb_take_bytes(&file->rdb, 1, &frequency);
	case OPCODE_REMARK:
		return take_remark(file);
	case OPCODE_SIZES:
		return rdb_skip_sizes(&file->rdb, 2);
	case OPCODE_DEADLINE_MS:
		return take_deadline(file, sizeof(uint64_t), 1);
	case OPCODE_DEADLINE:
		return take_deadline(file, sizeof(uint32_t), 1000);
	default:
		return opcode == OPCODE_DATABASE &&
		    rdb_take_size(&file->rdb, &file->database);
	}
}

/* Compares the checksum at the end. */
static enum rdb_found
finish(struct rdb_file *file, struct error *err)
{
	struct slice bytes;
	uint64_t sum;
	uint64_t wanted;

	if (file->version < VERSION_WITH_CHECKSUM)
		return RDB_END;
	rdb_input_pass(&file->input, &file->rdb.rest);
	sum = file->input.sum;
	if (!rdb_take_bytes(&file->rdb, sizeof(wanted), &bytes)) {
		(void)rdb_file_fail(file, err);
		return RDB_WRONG;
	}
	wanted = u64_load(bytes.data);
	if (wanted == 0 || wanted == sum)
		return RDB_END;
	error_set(err, STATUS_CORRUPT,
	    "the checksum at the end does not match, so the file is corrupt "
	    "although all of it could be read");
	return RDB_WRONG;
}

/* Takes the key, and begins its value. */
static enum status
take_key(struct rdb_file *file, uint8_t type, struct error *err)
{
	struct rdb *rdb = &file->rdb;
	uint64_t id;

	file->module[0] = '\0';
	if (type != RDB_MODULE && !rdb_value_begin(&file->value, type))
		return error_set(err, STATUS_CORRUPT,
		    "unknown value type %u; the file is corrupt, or has a "
		    "newer type, such as the arrays of Redis 8.8",
		    type);
	buffer_clear(&file->key, SIZE_MAX);
	rdb->large_bytes = 0;
	if (!rdb_take_string(rdb, file->key_bytes_max, &file->key))
		return rdb_file_fail(file, err);
	file->key_bytes = rdb->large_bytes;
	rdb->large_bytes = 0;
	if (type != RDB_MODULE)
		return STATUS_OK;
	if (!rdb_take_size(rdb, &id))
		return rdb_file_fail(file, err);
	if (rdb_value_begin_module(&file->value, id))
		return STATUS_OK;
	if (!rdb_module_skip(rdb))
		return rdb_file_fail(file, err);
	rdb_module_name(id, file->module);
	file->value.is_over = true;
	return STATUS_OK;
}

enum rdb_found
rdb_file_next(struct rdb_file *file, struct error *err)
{
	struct slice taken;
	uint8_t type;

	if ((file->version == 0 && begin(file, err) != STATUS_OK))
		return RDB_WRONG;
	file->deadline_ms = 0;
	file->key_data = 0;
	file->is_library = false;
	if (!file->value.is_over && !rdb_value_skip(&file->value, &file->rdb)) {
		(void)rdb_file_fail(file, err);
		return RDB_WRONG;
	}
	for (;;) {
		file->offset = rdb_file_offset(file);
		if (!rdb_take_bytes(&file->rdb, 1, &taken))
			break;
		type = taken.data[0];
		if (type == OPCODE_END)
			return finish(file, err);
		if (type < OPCODE_KEY_DATA || type == OPCODE_OLD_FUNCTIONS)
			return take_key(file, type, err) == STATUS_OK
			    ? RDB_ITEM
			    : RDB_WRONG;
		if (!take_opcode(file, type))
			break;
		if (file->is_library)
			return RDB_ITEM;
	}
	(void)rdb_file_fail(file, err);
	return RDB_WRONG;
}

void
rdb_file_append_store_id(struct buffer *out, struct slice id)
{
	buffer_append_byte(out, OPCODE_REMARK);
	rdb_append_bytes(out, slice_of_string(STORE_ID_FIELD));
	rdb_append_bytes(out, id);
}

void
rdb_file_append_index(
    struct buffer *out, unsigned database, struct slice script)
{
	char name[REMARK_BYTES_MAX];

	snprintf(name, sizeof(name), INDEX_FIELD "%u", database);
	buffer_append_byte(out, OPCODE_REMARK);
	rdb_append_bytes(out, slice_of_string(name));
	rdb_append_bytes(out, script);
}

void
rdb_file_append_time(struct buffer *out, int64_t created_s)
{
	char text[DECIMAL_BYTES_MAX];

	buffer_append_byte(out, OPCODE_REMARK);
	rdb_append_bytes(out, slice_of_string("ctime"));
	rdb_append_bytes(out, slice_of(text, decimal_format(created_s, text)));
}

void
rdb_file_append_database(struct buffer *out, unsigned database)
{
	buffer_append_byte(out, OPCODE_DATABASE);
	rdb_append_size(out, database);
}

void
rdb_file_append_key(struct buffer *out, struct slice key, uint64_t deadline_ms,
    struct slice value)
{
	if (deadline_ms != 0) {
		buffer_append_byte(out, OPCODE_DEADLINE_MS);
		u64_append(out, deadline_ms);
	}
	buffer_append_byte(out, value.data[0]);
	rdb_append_bytes(out, key);
	buffer_append(out, value.data + 1, value.size - 1);
}

void
rdb_file_append_end(struct buffer *out)
{
	buffer_append_byte(out, OPCODE_END);
}
