#include "kvctl/backup/bucket/bucket_index.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/hex.h"
#include "common/store/store_layout.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/cli/field.h"
#include "storaged/backup/backup_folder.h"

#define ENVELOPE_START "{\"sha256\":\""
#define ENVELOPE_MIDDLE "\",\"backup\":"
#define ENVELOPE_END "}\n"
#define HASH_DIGITS (S3_SHA256_TEXT_BYTES - 1)

/* A restore creates these paths, so none may lead out of its target. */
static enum status
append_path(struct bucket_file **files, size_t *count, const char *path,
    struct error *err)
{
	size_t size = strlen(path);
	struct slice rest = slice_of(path, size);
	bool is_valid = size < BUCKET_PATH_BYTES_MAX &&
	    strspn(path,
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		"0123456789._-/") == size;

	for (bool has_more = true; has_more && is_valid;) {
		struct slice part;

		has_more = text_cut(&rest, '/', &part);
		is_valid = !slice_starts_with(slice_of_string(".."), part);
	}
	if (!is_valid)
		return error_set(err, STATUS_INVALID,
		    "a file of the backup has an invalid path");
	*files = array_grow(*files, *count, sizeof(**files));
	(*files)[*count] = (struct bucket_file){0};
	memcpy((*files)[(*count)++].path, path, size);
	return STATUS_OK;
}

enum status
bucket_index_add_directory(
    struct bucket_index *index, const char *path, struct error *err)
{
	return append_path(
	    &index->directories, &index->directory_count, path, err);
}

enum status
bucket_index_add_file(struct bucket_index *index, const char *path,
    uint64_t size, struct error *err)
{
	if (append_path(&index->files, &index->file_count, path, err) !=
	    STATUS_OK)
		return err->code;
	index->files[index->file_count - 1].size = size;
	return STATUS_OK;
}

void
bucket_index_seal(struct slice backup, struct buffer *out)
{
	char sha256[S3_SHA256_TEXT_BYTES];

	s3_sha256_of_bytes(backup, sha256);
	buffer_printf(out, ENVELOPE_START "%s" ENVELOPE_MIDDLE, sha256);
	buffer_append_slice(out, backup);
	buffer_printf(out, ENVELOPE_END);
}

static int
append_json(const char *bytes, size_t size, void *buffer)
{
	buffer_append(buffer, bytes, size);
	return 0;
}

static bool
needs_version_2(const struct bucket_file *file)
{
	return !bucket_parts_is_plain(file) ||
	    strcmp(file->name, file->sha256) != 0;
}

static json_t *
encode_file(const struct bucket_file *file)
{
	json_t *object = json_pack("{s:s, s:I, s:s}", "path", file->path,
	    "size", (json_int_t)file->size, "sha256", file->sha256);
	json_t *parts;

	if (strcmp(file->name, file->sha256) != 0)
		json_object_set_new(object, "name", json_string(file->name));
	if (bucket_parts_is_plain(file))
		return object;
	parts = json_array();
	for (size_t i = 0; i < file->part_count; i++)
		json_array_append_new(parts,
		    json_pack("[I, I]", (json_int_t)file->parts[i].size,
			(json_int_t)file->parts[i].copy));
	json_object_set_new(object, "parts", parts);
	return object;
}

bool
bucket_index_is_stale(const struct bucket_index *index)
{
	for (size_t i = 0; i < index->file_count; i++)
		if (strcmp(index->files[i].path, BACKUP_STALE_NAME) == 0)
			return true;
	return false;
}

void
bucket_index_encode(const struct bucket_index *index, struct buffer *out)
{
	const struct archive_backup *position = &index->position;
	json_t *directories = json_array();
	json_t *files = json_array();
	char store[BUCKET_STORE_TEXT_BYTES];
	struct buffer text = {0};
	int version = 1;
	json_t *backup;

	for (size_t i = 0; i < index->directory_count; i++)
		json_array_append_new(
		    directories, json_string(index->directories[i].path));
	for (size_t i = 0; i < index->file_count; i++) {
		json_array_append_new(files, encode_file(&index->files[i]));
		if (needs_version_2(&index->files[i]))
			version = 2;
	}
	hex_format(store, position->store_id, STORE_ID_BYTES);
	backup = json_pack("{s:i, s:s, s:s, s:I, s:I, s:I, s:I, s:o, s:o}",
	    "version", version, "name", position->name, "store_id", store,
	    "order", (json_int_t)index->order, "sequence",
	    (json_int_t)position->sequence, "clock_ms",
	    (json_int_t)position->clock_ms, "applied_index",
	    (json_int_t)position->applied_index, "directories", directories,
	    "files", files);
	provenance_encode(&index->provenance, backup);
	CHECK(
	    json_dump_callback(backup, append_json, &text, JSON_COMPACT) == 0);
	json_decref(backup);
	bucket_index_seal(buffer_slice(&text), out);
	buffer_deinit(&text);
}

/* Returns the JSON of the backup; NULL if the checksum does not match. */
static json_t *
open_envelope(struct slice bytes)
{
	size_t start = strlen(ENVELOPE_START ENVELOPE_MIDDLE) + HASH_DIGITS;
	size_t overhead = start + strlen(ENVELOPE_END);
	struct buffer expected = {0};
	struct slice backup;
	bool is_intact;

	if (bytes.size < overhead)
		return NULL;
	backup = slice_of(bytes.data + start, bytes.size - overhead);
	bucket_index_seal(backup, &expected);
	is_intact = slice_equal(bytes, buffer_slice(&expected));
	buffer_deinit(&expected);
	return is_intact ? field_parse(backup) : NULL;
}

static bool
decode_number(const json_t *object, const char *name, uint64_t *out)
{
	*out = (uint64_t)field_number(object, name);
	return json_is_integer(json_object_get(object, name)) &&
	    *out <= INT64_MAX;
}

static bool
decode_parts(const json_t *parts, struct bucket_file *file)
{
	struct bucket_part part = {.size = file->size};

	if (parts == NULL) {
		bucket_parts_add(file, &part);
		return true;
	}
	for (size_t i = 0; i < json_array_size(parts); i++) {
		const json_t *size =
		    json_array_get(json_array_get(parts, i), 0);
		const json_t *copy =
		    json_array_get(json_array_get(parts, i), 1);

		part.size = (uint64_t)json_integer_value(size);
		part.copy = (uint64_t)json_integer_value(copy);
		if (!json_is_integer(size) || !json_is_integer(copy) ||
		    part.size > file->size - part.offset ||
		    (part.size == 0 && file->size > 0) || part.copy > INT64_MAX)
			return false;
		bucket_parts_add(file, &part);
		part.offset += part.size;
	}
	return file->part_count > 0 && part.offset == file->size;
}

static bool
decode_file(const json_t *object, struct bucket_index *out)
{
	const char *sha256 = field_text(object, "sha256");
	const char *name = json_object_get(object, "name") != NULL
	    ? field_text(object, "name")
	    : sha256;
	struct bucket_file *file;
	struct error ignored;
	uint64_t size;

	if (!bucket_is_hex(sha256, HASH_DIGITS) ||
	    !bucket_is_hex(name, HASH_DIGITS) ||
	    !decode_number(object, "size", &size) ||
	    bucket_index_add_file(
		out, field_text(object, "path"), size, &ignored) != STATUS_OK)
		return false;
	file = &out->files[out->file_count - 1];
	memcpy(file->sha256, sha256, S3_SHA256_TEXT_BYTES);
	memcpy(file->name, name, S3_SHA256_TEXT_BYTES);
	return decode_parts(json_object_get(object, "parts"), file);
}

static bool
decode_paths(const json_t *backup, struct bucket_index *out)
{
	const json_t *directories = json_object_get(backup, "directories");
	const json_t *files = json_object_get(backup, "files");
	bool has_identity = false;
	struct error ignored;

	for (size_t i = 0; i < json_array_size(directories); i++) {
		const char *path =
		    json_string_value(json_array_get(directories, i));

		if (path == NULL ||
		    bucket_index_add_directory(out, path, &ignored) !=
			STATUS_OK)
			return false;
	}
	for (size_t i = 0; i < json_array_size(files); i++) {
		const json_t *file = json_array_get(files, i);

		if (!decode_file(file, out))
			return false;
		has_identity |= field_is(file, "path", STORE_IDENTITY_NAME);
	}
	return has_identity;
}

static bool
decode_backup(const json_t *backup, struct bucket_index *out)
{
	struct archive_backup *position = &out->position;
	const char *name = field_text(backup, "name");

	text_copy(position->name, BACKUP_NAME_BYTES, slice_of_string(name));
	provenance_decode(backup, &out->provenance);
	return field_number(backup, "version") >= 1 && backup_is_name(name) &&
	    bucket_parse_store(
		field_text(backup, "store_id"), position->store_id) &&
	    decode_number(backup, "order", &out->order) &&
	    decode_number(backup, "sequence", &position->sequence) &&
	    decode_number(backup, "clock_ms", &position->clock_ms) &&
	    decode_number(backup, "applied_index", &position->applied_index) &&
	    decode_paths(backup, out);
}

/* Ignores what follows the file's name in the name of a part. */
static int
compare_name(const void *name, const void *file)
{
	return strncmp(
	    name, ((const struct bucket_file *)file)->name, HASH_DIGITS);
}

static int
compare_files(const void *one, const void *other)
{
	return compare_name(((const struct bucket_file *)one)->name, other);
}

enum status
bucket_index_decode(
    struct slice bytes, struct bucket_index *out, struct error *err)
{
	json_t *backup = open_envelope(bytes);
	long long version = field_number(backup, "version");
	enum status status = STATUS_OK;

	*out = (struct bucket_index){0};
	if (version > BUCKET_INDEX_VERSION)
		status = error_set(err, STATUS_VERSION,
		    "the index has version %lld; use a newer kvctl", version);
	else if (!decode_backup(backup, out))
		status = error_set(err, STATUS_CORRUPT, "the index is corrupt");
	json_decref(backup);
	if (status == STATUS_OK)
		qsort(out->files, out->file_count, sizeof(*out->files),
		    compare_files);
	else
		bucket_index_deinit(out);
	return status;
}

bool
bucket_index_has(const struct bucket_index *index, const char *name)
{
	const struct bucket_file *file = index->file_count == 0
	    ? NULL
	    : bsearch(name, index->files, index->file_count,
		  sizeof(*index->files), compare_name);

	if (file == NULL)
		return false;
	/* Files with the same content may be divided differently. */
	while (file > index->files && compare_name(name, file - 1) == 0)
		file--;
	for (; file < index->files + index->file_count &&
	     compare_name(name, file) == 0;
	     file++)
		if (bucket_parts_has(file, name))
			return true;
	return false;
}

bool
bucket_file_is_table(const struct bucket_file *file)
{
	return path_ends_with(file->path, ".sst");
}

struct backup_size
bucket_index_measure(const struct bucket_index *index)
{
	struct backup_size size = {0};

	for (size_t i = 0; i < index->file_count; i++) {
		size.table_count += bucket_file_is_table(&index->files[i]);
		size.bytes += index->files[i].size;
	}
	return size;
}

void
bucket_index_deinit(struct bucket_index *index)
{
	for (size_t i = 0; i < index->file_count; i++)
		mem_free(index->files[i].parts);
	mem_free(index->files);
	mem_free(index->directories);
	provenance_deinit(&index->provenance);
	*index = (struct bucket_index){0};
}
