#include "workers/launcher/file_digest.h"

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/base/limits.h"
#include "common/os/file.h"
#include "common/engine/types/tree_record.h"
#include "common/protocols/rdb/rdb_file.h"
#include "workers/launcher/process.h"

#define CHUNK_BYTES (256u << 10)
/* The lowest RDB version of an export that names no store. */
#define EXPORT_VERSION_MIN 11

struct reader {
	struct file *file;
	uint64_t offset;
	uint64_t now_ms; /* 0, except in a comparison */
	struct rdb_file rdb;
	struct buffer bytes;
	uint64_t older_difference; /* from `sum` to `older_sum` */
};

static enum status
read_bytes(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err)
{
	struct reader *reader = context;

	if (process_check_in(err) != STATUS_OK ||
	    file_read_at(reader->file, reader->offset, bytes, size, got, err) !=
		STATUS_OK)
		return err->code;
	reader->offset += *got;
	return STATUS_OK;
}

static uint64_t
mix_number(uint64_t number, uint64_t seed)
{
	uint8_t bytes[sizeof(number)];

	u64_store(bytes, number);
	return checksum64(slice_of(bytes, sizeof(bytes)), seed);
}

static bool
add_string(struct reader *reader, uint64_t seed, uint64_t *sum)
{
	struct rdb_file *file = &reader->rdb;
	struct slice text;

	buffer_clear(&reader->bytes, SIZE_MAX);
	if (!rdb_value_next(&file->value, &file->rdb, 0, &reader->bytes))
		return false;
	text = buffer_slice(&reader->bytes);
	if (reader->now_ms > 0 &&
	    slice_starts_with(text, slice_of_string("HYLL")))
		text = SLICE_EMPTY;
	*sum += checksum64(text, seed + file->rdb.large_bytes);
	return true;
}

static bool
add_elements(struct reader *reader, uint64_t seed, uint64_t *sum)
{
	struct rdb_value *value = &reader->rdb.value;
	const struct element *element = &value->element;

	for (uint64_t index = 0;; index += value->type == VALUE_LIST) {
		enum rdb_found found;
		uint64_t deadline_ms;

		value->element = (struct element){SLICE_EMPTY, SLICE_EMPTY};
		found = rdb_value_next_element(value, &reader->rdb.rdb);
		if (found != RDB_ITEM)
			return found == RDB_END;
		/* Only some encodings keep the sign of a score of 0. */
		if (value->type == VALUE_SORTED_SET &&
		    score_load(element->value) == 0)
			value->element.value = SLICE_EMPTY;
		if (reader->now_ms > 0 &&
		    rdb_value_has_field_deadlines(value) &&
		    !varint_take(&value->element.value, &deadline_ms))
			return false;
		if (reader->now_ms == 0 ||
		    !element_is_record(value->type, element))
			*sum += checksum64(element->value,
			    checksum64(element->member, seed + index));
	}
}

/* Stands for a value that was skipped. */
static uint64_t
mix_size(const struct rdb_file *file, uint64_t seed)
{
	return mix_number(rdb_file_offset(file) - file->offset, seed);
}

static bool
add_document(struct reader *reader, uint64_t seed, uint64_t *sum)
{
	const struct rdb_file *file = &reader->rdb;
	uint64_t digest = 0;

	if (!add_string(reader, mix_number(file->value.type, seed), &digest))
		return false;
	if (file->value.refusal.code != STATUS_OK)
		digest = mix_size(file, seed);
	*sum += digest;
	reader->older_difference += mix_size(file, seed) - digest;
	return true;
}

/* Adds the current key or library. Returns false if it is malformed. */
static bool
add_item(struct reader *reader, uint64_t *sum)
{
	struct rdb_file *file = &reader->rdb;
	uint64_t seed;

	if (file->is_library) {
		*sum += hash64(buffer_slice(&file->library));
		return true;
	}
	if (file->deadline_ms > 0 && file->deadline_ms <= reader->now_ms)
		return true;
	seed = checksum64(buffer_slice(&file->key), file->database);
	if (reader->now_ms == 0)
		seed = mix_number(file->deadline_ms, seed);
	if (file->skipped_type[0] != '\0') {
		*sum += mix_size(file, seed);
		return true;
	}
	if (value_type_is_opaque(file->value.type))
		return add_document(reader, seed, sum);
	seed = mix_number(file->value.type, seed);
	/* A stream also exists without entries. */
	if (file->value.type == VALUE_STREAM)
		*sum += seed;
	return value_type_is_bytes(file->value.type)
	    ? add_string(reader, seed, sum)
	    : add_elements(reader, seed, sum);
}

/* Returns the size of the RDB part, or 0 if it is absent or malformed. */
static uint64_t
add_rdb_part(struct reader *reader, struct file_digest *out)
{
	struct rdb_file *file = &reader->rdb;
	/* A file without keys differs from an empty one. */
	uint64_t sum = 1;
	enum rdb_found found;
	struct error ignored;

	do
		found = rdb_file_next(file, &ignored);
	while (found == RDB_ITEM && add_item(reader, &sum));
	if (found != RDB_END)
		return 0;
	out->sum = sum;
	out->older_sum = sum + reader->older_difference;
	out->created_s = file->created_s > 0 && file->created_s < UINT32_MAX
	    ? file->created_s
	    : 0;
	text_copy(out->store_id, sizeof(out->store_id),
	    buffer_slice(&file->store_id));
	return rdb_file_offset(file);
}

static enum status
add_all(struct reader *reader, struct file_digest *out, struct error *err)
{
	uint64_t rdb_bytes = add_rdb_part(reader, out);
	size_t got = CHUNK_BYTES;
	uint8_t *chunk;

	buffer_clear(&reader->bytes, SIZE_MAX);
	chunk = buffer_reserve(&reader->bytes, CHUNK_BYTES);
	for (reader->offset = rdb_bytes; got == CHUNK_BYTES;) {
		if (read_bytes(reader, chunk, CHUNK_BYTES, &got, err) !=
		    STATUS_OK)
			return err->code;
		if (got == 0)
			break;
		out->sum = checksum64(slice_of(chunk, got), out->sum);
		out->older_sum =
		    checksum64(slice_of(chunk, got), out->older_sum);
	}
	out->is_rdb = rdb_bytes > 0 && reader->offset == rdb_bytes;
	out->is_export = out->is_rdb && buffer_size(&reader->rdb.writer) == 0 &&
	    (out->store_id[0] != '\0' ||
		reader->rdb.version >= EXPORT_VERSION_MIN);
	return STATUS_OK;
}

static enum status
read_digest(const char *path, uint64_t now_ms, struct file_digest *out,
    struct error *err)
{
	struct reader *reader = mem_new(sizeof(*reader));
	enum status status =
	    file_open(file_system_real(), path, &reader->file, err);

	*out = (struct file_digest){0};
	reader->now_ms = now_ms;
	reader->rdb.input.read = read_bytes;
	reader->rdb.input.context = reader;
	reader->rdb.key_bytes_max = KEY_BYTES_MAX;
	reader->rdb.value.bytes_max = VALUE_BYTES_MAX;
	reader->rdb.value.now_ms = now_ms;
	rdb_file_init(&reader->rdb);
	if (status == STATUS_OK) {
		status = add_all(reader, out, err);
		file_close(reader->file);
	}
	rdb_file_deinit(&reader->rdb);
	buffer_deinit(&reader->bytes);
	mem_free(reader);
	return status;
}

enum status
file_digest_read(const char *path, struct file_digest *out, struct error *err)
{
	return read_digest(path, 0, out, err);
}

enum status
file_digest_compare(const char *first, const char *second, uint64_t now_ms,
    bool *is_equal, struct error *err)
{
	struct file_digest a;
	struct file_digest b;

	if (read_digest(first, now_ms, &a, err) != STATUS_OK ||
	    read_digest(second, now_ms, &b, err) != STATUS_OK)
		return err->code;
	*is_equal = a.is_rdb && b.is_rdb && a.sum == b.sum;
	return STATUS_OK;
}
