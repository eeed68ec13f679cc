#include "common/protocols/rdb/rdb_module.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"

/* An ID has 6 bits for each letter of the name, and then the encoding. */
#define LETTER_BITS 6
#define ENCODING_BITS 10
#define ENCODING_MASK ((1u << ENCODING_BITS) - 1)

#define PLACEHOLDER_NAME "kv-unread"

static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
			      "abcdefghijklmnopqrstuvwxyz0123456789-_";

/* How a module marks what it writes, so that others can pass over it. */
enum module_part {
	PART_END = 0,
	PART_SIGNED = 1,
	PART_UNSIGNED = 2,
	PART_FLOAT = 3,
	PART_DOUBLE = 4,
	PART_STRING = 5,
	PART_MALFORMED, /* not a tag of the format */
};

void
rdb_module_name(uint64_t id, char out[RDB_MODULE_NAME_BYTES])
{
	for (int i = 0; i < RDB_MODULE_NAME_BYTES - 1; i++, id <<= LETTER_BITS)
		out[i] = letters[id >> (64 - LETTER_BITS)];
	out[RDB_MODULE_NAME_BYTES - 1] = '\0';
}

static uint64_t
make_id(const char *name, unsigned encoding)
{
	uint64_t id = 0;

	CHECK(strspn(name, letters) == RDB_MODULE_NAME_BYTES - 1);
	for (; *name != '\0'; name++)
		id = id << LETTER_BITS |
		    (uint64_t)(strchr(letters, *name) - letters);
	return id << ENCODING_BITS | encoding;
}

uint64_t
rdb_module_id(enum value_type type)
{
	return make_id(value_type_name(type), value_module(type)->rdb_encoding);
}

bool
rdb_module_find(uint64_t id, enum value_type *out)
{
	for (*out = VALUE_OPAQUE_MIN; *out <= VALUE_TYPE_MAX; (*out)++) {
		const struct value_module *module = value_module(*out);

		if (module != NULL &&
		    id - rdb_module_id(*out) <=
			module->rdb_encoding_max - module->rdb_encoding)
			return true;
	}
	return false;
}

void
rdb_module_append(struct buffer *out, struct slice value)
{
	enum value_type type;
	struct slice payload;

	CHECK(opaque_open(value, &type, &payload));
	rdb_append_size(out, rdb_module_id(type));
	rdb_append_size(out, PART_STRING);
	rdb_append_bytes(out, payload);
	rdb_append_size(out, PART_END);
}

void
rdb_module_append_placeholder(struct buffer *out, uint8_t number)
{
	rdb_append_size(out, make_id(PLACEHOLDER_NAME, number));
	rdb_append_size(out, PART_END);
}

bool
rdb_module_is_placeholder(uint64_t id, uint8_t *number)
{
	*number = (uint8_t)id;
	return id == make_id(PLACEHOLDER_NAME, *number);
}

static bool
take_part(struct rdb *rdb, enum module_part expected)
{
	uint64_t part;

	return rdb_take_size(rdb, &part) && part == expected;
}

bool
rdb_module_take_saved(struct rdb *rdb, uint64_t id, size_t bytes_max,
    struct buffer *out, struct error *refusal)
{
	size_t start = buffer_size(out);
	struct buffer saved = {0};
	enum value_type type;
	bool is_valid = rdb_module_find(id, &type) &&
	    rdb_take_string(rdb, bytes_max, &saved);

	if (is_valid && rdb->large_bytes == 0) {
		opaque_begin(out, type);
		refusal->code = value_module(type)->read_rdb(
		    id & ENCODING_MASK, buffer_slice(&saved), out, refusal);
	}
	if (buffer_size(out) - start > bytes_max)
		rdb->large_bytes = buffer_size(out) - start;
	buffer_deinit(&saved);
	return is_valid;
}

bool
rdb_module_take(struct rdb *rdb, uint64_t id, size_t bytes_max,
    struct buffer *out, struct error *refusal)
{
	return take_part(rdb, PART_STRING) &&
	    rdb_module_take_saved(rdb, id, bytes_max, out, refusal) &&
	    take_part(rdb, PART_END);
}

bool
rdb_module_skip(struct rdb *rdb)
{
	struct rdb_module_reader reader;
	bool is_empty;

	rdb_module_reader_init(&reader, rdb, 0);
	return rdb_module_skip_rest(&reader, &is_empty);
}

/* `is_valid` says whether the contents of the previous part could be read. */
static void
take_tag(struct rdb_module_reader *reader, bool is_valid)
{
	if (!is_valid || !rdb_take_size(reader->rdb, &reader->next))
		reader->next = PART_MALFORMED;
	reader->has_failed |= reader->next > PART_STRING;
}

void
rdb_module_reader_init(
    struct rdb_module_reader *reader, struct rdb *rdb, uint64_t id)
{
	*reader = (struct rdb_module_reader){
	    .rdb = rdb, .encoding = (unsigned)(id & ENCODING_MASK)};
	rdb_module_name(id, reader->name);
	take_tag(reader, true);
}

static bool
expect_part(struct rdb_module_reader *reader, enum module_part part)
{
	reader->has_failed |= reader->next != part;
	return !reader->has_failed;
}

/* Redis tags signed integers as unsigned too. */
uint64_t
rdb_module_take_integer(struct rdb_module_reader *reader)
{
	uint64_t number = 0;

	if (expect_part(reader, PART_UNSIGNED))
		take_tag(reader, rdb_take_size(reader->rdb, &number));
	return number;
}

double
rdb_module_take_double(struct rdb_module_reader *reader)
{
	struct slice bytes;
	double number = 0;
	bool is_valid;

	if (!expect_part(reader, PART_DOUBLE))
		return 0;
	is_valid = rdb_take_bytes(reader->rdb, sizeof(number), &bytes);
	if (is_valid) {
		uint64_t bits = u64_load(bytes.data);

		memcpy(&number, &bits, sizeof(number));
	}
	take_tag(reader, is_valid);
	return number;
}

void
rdb_module_take_string(
    struct rdb_module_reader *reader, size_t bytes_max, struct buffer *out)
{
	buffer_clear(out, SIZE_MAX);
	if (!expect_part(reader, PART_STRING))
		return;
	reader->rdb->large_bytes = 0;
	take_tag(reader, rdb_take_string(reader->rdb, bytes_max, out));
	reader->has_failed |= reader->rdb->large_bytes > 0;
}

bool
rdb_module_is_complete(const struct rdb_module_reader *reader)
{
	return !reader->has_failed && reader->next == PART_END;
}

static bool
skip_part(struct rdb *rdb, uint64_t part, uint64_t *number)
{
	struct slice skipped;

	if (part == PART_STRING)
		return rdb_skip_string(rdb);
	if (part >= PART_FLOAT)
		return rdb_take_bytes(
		    rdb, part == PART_FLOAT ? 4 : 8, &skipped);
	return rdb_take_size(rdb, number);
}

bool
rdb_module_skip_rest(struct rdb_module_reader *reader, bool *is_empty)
{
	*is_empty = true;
	while (reader->next != PART_END && reader->next <= PART_STRING) {
		uint64_t part = reader->next;
		uint64_t number = 0;

		take_tag(reader, skip_part(reader->rdb, part, &number));
		*is_empty &= part == PART_UNSIGNED && number == 0;
	}
	return reader->next == PART_END;
}
