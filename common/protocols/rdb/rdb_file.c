#include "common/protocols/rdb/rdb_file.h"

#include <stdio.h>
#include <string.h>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/codec/integer.h"
#include "common/protocols/rdb/rdb_foreign.h"

/* "REDIS0011", "VALKEY080" */
static const char *const magics[] = {"REDIS", "VALKEY"};
#define MAGICS (sizeof(magics) / sizeof(magics[0]))

/* From this version on a checksum ends the file; 0 if there is none. */
#define VERSION_WITH_CHECKSUM 5

/* The opcodes that can appear in place of a key's type. */
enum opcode {
	/* Dragonfly */
	OPCODE_KEY_FLAGS = 220,
	/* Redis */
	OPCODE_NO_EVICTION = 241,
	OPCODE_TEMPLATE = 242,
	OPCODE_KEY_DATA = 243, /* of modules; the key's type follows it */
	/* Valkey */
	OPCODE_SLOT_IMPORT = 243,
	/* All */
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

/* Of OPCODE_KEY_FLAGS: four more bytes follow. */
#define KEY_FLAG_MEMCACHED 2

/* Of a remark that is kept. */
#define REMARK_BYTES_MAX 64
#define STORE_ID_FIELD "kvstore-id"
#define PART_FIELD "kvstore-part"
#define INDEX_FIELD "kvstore-index-" /* and the database */
#define OMITTED_INDEX_FIELD "kvstore-omitted-index"
#define DRAGONFLY_FIELD "df-ver"

/* KeyDB's two fields, each with its opcode and the size of its name. */
#define MEMBER_FIELD "\xfa\x13keydb-subexpire-key"
#define MEMBER_DEADLINE_FIELD "\xfa\x14keydb-subexpire-when"

/* The beginnings of the auxiliary fields that need no further attention. */
static const char *const ignored_fields[] = {"aof-", "cluster-",
    "keydb-subexpire-", INDEX_FIELD, "mvcc-tstamp", "redis-bits", "repl-",
    "slot-info", "snapshot-id", "used-mem", NULL};

/* Only the files of Dragonfly's own snapshot format have these. */
static const char *const shard_fields[] = {"shard-count", "shard-id", NULL};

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
	if (file->is_dragonfly_shard)
		return error_set(err, STATUS_CORRUPT,
		    "this is one of the .dfs files of a Dragonfly snapshot; "
		    "import the file of SAVE RDB, or the server with --scan");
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
	file->value.product = rdb_product_of(file->version);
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

/* Adds the number of items to *total. */
static bool
skip_key_data(struct rdb *rdb, uint64_t *total)
{
	uint64_t count;
	bool is_right = rdb_take_size(rdb, &count);

	for (; is_right && count > 0; count--) {
		++*total;
		is_right = rdb_skip_bytes(rdb, sizeof(uint32_t)) &&
		    rdb_module_skip(rdb);
	}
	return is_right;
}

/* The name of a running import of slots, and their ranges. */
static bool
skip_slot_import(struct rdb *rdb)
{
	uint64_t count;
	bool is_right = rdb_skip_string(rdb) && rdb_take_size(rdb, &count);

	for (; is_right && count > 0; count--)
		is_right = rdb_skip_sizes(rdb, 2);
	return is_right;
}

static bool
take_key_flags(struct rdb_file *file)
{
	struct slice flags;

	file->has_flags = true;
	return rdb_take_bytes(&file->rdb, sizeof(uint32_t), &flags) &&
	    ((u32_load(flags.data) & KEY_FLAG_MEMCACHED) == 0 ||
		rdb_skip_bytes(&file->rdb, sizeof(uint32_t)));
}

static bool
is_field(struct slice name, const char *wanted)
{
	return slice_equal(name, slice_of_string(wanted));
}

/* `value` is empty if it has over REMARK_BYTES_MAX. */
static void
keep_remark(struct rdb_file *file, struct slice name, struct slice value)
{
	if (is_field(name, DRAGONFLY_FIELD))
		file->value.product = RDB_OF_DRAGONFLY;
	if (is_field(name, "redis-ver") || is_field(name, "valkey-ver") ||
	    is_field(name, DRAGONFLY_FIELD)) {
		buffer_replace(&file->writer, name);
		buffer_append_byte(&file->writer, ' ');
		buffer_append_slice(&file->writer, value);
	} else if (is_field(name, STORE_ID_FIELD)) {
		buffer_replace(&file->store_id, value);
	} else if (is_field(name, PART_FIELD)) {
		file->is_part = true;
	} else if (is_field(name, "ctime")) {
		(void)decimal_parse(value, &file->created_s);
	} else if (is_field(name, "repl-stream-db")) {
		(void)decimal_parse(value, &file->stream_database);
	} else if (is_field(name, "lua")) {
		file->cached_scripts++;
	} else if (is_field(name, OMITTED_INDEX_FIELD)) {
		file->module_data++;
	} else if (file->value.product == RDB_OF_DRAGONFLY &&
	    text_is_any(name, shard_fields)) {
		file->is_dragonfly_shard = true;
	} else if (!text_starts_with_any(name, ignored_fields) &&
	    file->unknown_field[0] == '\0') {
		text_copy(
		    file->unknown_field, sizeof(file->unknown_field), name);
	}
}

/* Reads an auxiliary field. */
static bool
take_remark(struct rdb_file *file)
{
	struct buffer name = {0};
	struct buffer value = {0};
	bool is_right = rdb_take_string(&file->rdb, REMARK_BYTES_MAX, &name);
	struct slice suffix = buffer_slice(&name);
	uint64_t database = 0;
	bool is_index = file->on_index != NULL &&
	    text_take(&suffix, INDEX_FIELD) &&
	    decimal_parse_up_to(suffix, UINT8_MAX, &database);

	is_right = is_right &&
	    rdb_take_string(&file->rdb,
		is_index ? file->value.bytes_max : REMARK_BYTES_MAX, &value);
	if (is_right && is_index)
		file->on_index(
		    file->context, (uint8_t)database, buffer_slice(&value));
	else if (is_right)
		keep_remark(file, buffer_slice(&name), buffer_slice(&value));
	buffer_deinit(&name);
	buffer_deinit(&value);
	return is_right && !file->is_dragonfly_shard;
}

bool
rdb_file_has_member_deadline(struct rdb_file *file)
{
	return rdb_continues_with(&file->rdb, slice_of_string(MEMBER_FIELD));
}

bool
rdb_file_take_member_deadline(
    struct rdb_file *file, struct buffer *member, uint64_t *deadline_ms)
{
	struct rdb *rdb = &file->rdb;
	struct buffer text = {0};
	int64_t time = 0;
	bool is_right;

	buffer_clear(member, SIZE_MAX);
	is_right = rdb_skip_bytes(rdb, strlen(MEMBER_FIELD)) &&
	    rdb_take_string(rdb, file->value.bytes_max, member) &&
	    rdb_continues_with(rdb, slice_of_string(MEMBER_DEADLINE_FIELD)) &&
	    rdb_skip_bytes(rdb, strlen(MEMBER_DEADLINE_FIELD)) &&
	    rdb_take_string(rdb, DECIMAL_BYTES_MAX, &text) &&
	    decimal_parse(buffer_slice(&text), &time);
	*deadline_ms = time > 0 ? (uint64_t)time : 1;
	buffer_deinit(&text);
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

static bool
is_opcode(enum rdb_product product, uint8_t byte)
{
	if (byte >= OPCODE_SLOT)
		return byte != OPCODE_OLD_FUNCTIONS;
	if (product == RDB_OF_REDIS)
		return byte >= OPCODE_NO_EVICTION;
	return byte ==
	    (product == RDB_OF_VALKEY ? OPCODE_SLOT_IMPORT : OPCODE_KEY_FLAGS);
}

/* Handles an opcode other than a key's type or the end of the file. */
static bool
take_opcode(struct rdb_file *file, uint8_t opcode)
{
	struct slice frequency;

	switch (opcode) {
	case OPCODE_KEY_FLAGS:
		return take_key_flags(file);
	case OPCODE_NO_EVICTION:
		file->has_flags = true;
		return true;
	case OPCODE_TEMPLATE:
		return rdb_templates_read(
		    &file->value.templates, &file->rdb, file->value.bytes_max);
	case OPCODE_KEY_DATA:
		return file->value.product == RDB_OF_VALKEY
		    ? skip_slot_import(&file->rdb)
		    : skip_key_data(&file->rdb, &file->key_data);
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

/* Begins a module's value, or skips one that we cannot store. */
static bool
take_module(struct rdb_file *file)
{
	uint8_t number;
	uint64_t id;

	if (!rdb_take_size(&file->rdb, &id))
		return false;
	if (rdb_value_begin_module(&file->value, id))
		return true;
	file->is_module = !rdb_module_is_placeholder(id, &number);
	if (file->is_module)
		rdb_module_name(id, file->skipped_type);
	else
		snprintf(file->skipped_type, sizeof(file->skipped_type),
		    "number %u", number);
	file->value.is_over = true;
	return rdb_module_skip(&file->rdb);
}

/* Takes the key, and begins its value. */
static enum status
take_key(struct rdb_file *file, uint8_t type, struct error *err)
{
	const struct rdb_foreign *foreign =
	    rdb_foreign_find(file->value.product, type);
	struct rdb *rdb = &file->rdb;

	file->skipped_type[0] = '\0';
	file->is_module = false;
	if (foreign == NULL && type != RDB_MODULE &&
	    !rdb_value_begin(&file->value, type))
		return error_set(err, STATUS_CORRUPT,
		    "unknown value type %u; the file is corrupt, or has a "
		    "newer type, which only --scan --skip TYPE can omit, from "
		    "a running server",
		    type);
	buffer_clear(&file->key, SIZE_MAX);
	rdb->large_bytes = 0;
	if (!rdb_take_string(rdb, file->key_bytes_max, &file->key))
		return rdb_file_fail(file, err);
	file->key_bytes = rdb->large_bytes;
	rdb->large_bytes = 0;
	if (foreign == NULL)
		return type != RDB_MODULE || take_module(file)
		    ? STATUS_OK
		    : rdb_file_fail(file, err);
	snprintf(file->skipped_type, sizeof(file->skipped_type), "%s",
	    foreign->name);
	file->value.is_over = true;
	return foreign->skip(rdb) ? STATUS_OK : rdb_file_fail(file, err);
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
	file->has_flags = false;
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
		if (!is_opcode(file->value.product, type))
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

static void
append_remark(struct buffer *out, const char *name, struct slice value)
{
	buffer_append_byte(out, OPCODE_REMARK);
	rdb_append_bytes(out, slice_of_string(name));
	rdb_append_bytes(out, value);
}

void
rdb_file_append_store_id(struct buffer *out, struct slice id)
{
	append_remark(out, STORE_ID_FIELD, id);
}

void
rdb_file_append_index(
    struct buffer *out, unsigned database, struct slice script)
{
	char name[REMARK_BYTES_MAX];

	snprintf(name, sizeof(name), INDEX_FIELD "%u", database);
	append_remark(out, name, script);
}

void
rdb_file_append_part(struct buffer *out)
{
	append_remark(out, PART_FIELD, slice_of_string("yes"));
}

void
rdb_file_append_omitted_index(struct buffer *out, struct slice name)
{
	append_remark(out, OMITTED_INDEX_FIELD, name);
}

void
rdb_file_append_dragonfly(struct buffer *out, struct slice version)
{
	append_remark(out, DRAGONFLY_FIELD, version);
}

void
rdb_file_append_time(struct buffer *out, int64_t created_s)
{
	char text[DECIMAL_BYTES_MAX];

	append_remark(
	    out, "ctime", slice_of(text, decimal_format(created_s, text)));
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

/* Returns true if a reader of the file would find the end of this payload. */
static bool
can_skip(struct slice payload, enum rdb_product product)
{
	const struct rdb_foreign *foreign =
	    rdb_foreign_find(product, payload.data[0]);
	struct rdb_value value = {
	    .bytes_max = VALUE_BYTES_MAX, .product = product};
	struct rdb rdb = {.rest = text_behind(payload, 1)};
	bool is_valid;

	if (foreign != NULL)
		is_valid = foreign->skip(&rdb);
	else if (payload.data[0] == RDB_MODULE)
		is_valid = rdb_skip_sizes(&rdb, 1) && rdb_module_skip(&rdb);
	else
		is_valid = rdb_value_begin(&value, payload.data[0]) &&
		    rdb_value_skip(&value, &rdb);
	rdb_value_deinit(&value);
	return is_valid && rdb.rest.size == 0;
}

void
rdb_file_append_foreign_key(struct buffer *out, struct slice key,
    uint64_t deadline_ms, struct slice value, enum rdb_product product)
{
	struct rdb rdb = {.rest = text_behind(value, 1)};
	struct buffer placeholder = {0};
	uint64_t key_data = 0;

	/* The metadata of modules precedes the type, in a file too. */
	if (product == RDB_OF_REDIS && value.data[0] == OPCODE_KEY_DATA &&
	    skip_key_data(&rdb, &key_data) && rdb.rest.size > 0) {
		buffer_append(out, value.data, value.size - rdb.rest.size);
		value = rdb.rest;
	}
	if (!can_skip(value, product)) {
		buffer_append_byte(&placeholder, RDB_MODULE);
		rdb_module_append_placeholder(&placeholder, value.data[0]);
		value = buffer_slice(&placeholder);
	}
	rdb_file_append_key(out, key, deadline_ms, value);
	buffer_deinit(&placeholder);
}

void
rdb_file_append_end(struct buffer *out)
{
	buffer_append_byte(out, OPCODE_END);
}
