#include "kvctl/backup/bucket/bucket_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/s3/s3_content.h"

#define NAME_DIGITS (S3_SHA256_TEXT_BYTES - 1)
#define FLAG_NAME_BYTES (BUCKET_PART_NAME_BYTES + sizeof(BUCKET_DAMAGED))

void
bucket_parts_add(struct bucket_file *file, const struct bucket_part *part)
{
	file->parts = array_grow(file->parts, file->part_count, sizeof(*part));
	file->parts[file->part_count++] = *part;
}

static bool
is_plain(const struct bucket_file *file, const struct bucket_part *part)
{
	return part->size == file->size && part->copy == 0;
}

bool
bucket_parts_is_plain(const struct bucket_file *file)
{
	return file->part_count == 1 && is_plain(file, &file->parts[0]);
}

void
bucket_part_name(const struct bucket_file *file, const struct bucket_part *part,
    char out[BUCKET_PART_NAME_BYTES])
{
	if (is_plain(file, part))
		snprintf(out, BUCKET_PART_NAME_BYTES, "%s", file->name);
	else
		snprintf(out, BUCKET_PART_NAME_BYTES,
		    "%s.%" PRIu64 ".%" PRIu64 ".%" PRIu64, file->name,
		    part->offset, part->size, part->copy);
}

void
bucket_part_key(char out[S3_KEY_BYTES_MAX], const uint8_t *store_id,
    const struct bucket_file *file, const struct bucket_part *part)
{
	char name[BUCKET_PART_NAME_BYTES];

	bucket_part_name(file, part, name);
	bucket_key(out, store_id, BUCKET_FILES, name);
}

static void
name_flag(const struct bucket_file *file, const struct bucket_part *part,
    char out[FLAG_NAME_BYTES])
{
	char name[BUCKET_PART_NAME_BYTES];

	bucket_part_name(file, part, name);
	snprintf(out, FLAG_NAME_BYTES, "%s" BUCKET_DAMAGED, name);
}

void
bucket_part_flag_key(char out[S3_KEY_BYTES_MAX], const uint8_t *store_id,
    const struct bucket_file *file, const struct bucket_part *part)
{
	char name[FLAG_NAME_BYTES];

	name_flag(file, part, name);
	bucket_key(out, store_id, BUCKET_FILES, name);
}

bool
bucket_part_is_flagged(const struct bucket_file *file,
    const struct bucket_part *part, const struct s3_listing *listing)
{
	char name[FLAG_NAME_BYTES];

	name_flag(file, part, name);
	return s3_listing_find(listing, name) != NULL;
}

/* Parses what follows the file's name. `file_size` is that of a plain part. */
static bool
parse_suffix(const char *suffix, uint64_t file_size, struct bucket_part *out)
{
	uint64_t *fields[] = {&out->offset, &out->size, &out->copy};
	struct slice rest;

	*out = (struct bucket_part){.size = file_size};
	if (suffix[0] != '.')
		return suffix[0] == '\0';
	rest = slice_of_string(suffix + 1);
	for (size_t i = 0; i < 3; i++) {
		struct slice digits;
		int64_t number;

		if (text_cut(&rest, '.', &digits) != (i < 2) ||
		    !decimal_parse(digits, &number) || number < 0)
			return false;
		*fields[i] = (uint64_t)number;
	}
	return true;
}

bool
bucket_part_is_name(const char *name)
{
	struct bucket_part part;

	return strspn(name, "0123456789abcdef") == NAME_DIGITS &&
	    parse_suffix(name + NAME_DIGITS, 0, &part);
}

/* Returns false unless bucket_part_name() gives that name to some range. */
static bool
parse_name(
    const struct bucket_file *file, const char *name, struct bucket_part *out)
{
	char expected[BUCKET_PART_NAME_BYTES];

	if (strncmp(name, file->name, NAME_DIGITS) != 0 ||
	    !parse_suffix(name + NAME_DIGITS, file->size, out) ||
	    out->offset + out->size > file->size ||
	    (out->size == 0 && file->size > 0))
		return false;
	bucket_part_name(file, out, expected);
	return strcmp(name, expected) == 0;
}

bool
bucket_parts_has(const struct bucket_file *file, const char *name)
{
	struct bucket_part part;

	if (!parse_name(file, name, &part))
		return false;
	for (size_t i = 0; i < file->part_count; i++)
		if (memcmp(&file->parts[i], &part, sizeof(part)) == 0)
			return true;
	return false;
}

static const struct s3_object *
find_object(const struct bucket_file *file, const struct bucket_part *part,
    const struct s3_listing *listing)
{
	char name[BUCKET_PART_NAME_BYTES];

	bucket_part_name(file, part, name);
	return s3_listing_find(listing, name);
}

static bool
is_usable(const struct s3_object *object, const struct bucket_part *part)
{
	return object != NULL && s3_object_has_size(object, part->size) &&
	    !s3_object_is_cold(object) && !object->is_reserved;
}

/* Returns the position of the first key that is not less than `name`. */
static size_t
find_first(const struct s3_listing *listing, const char *name)
{
	size_t low = 0;

	for (size_t high = listing->count; low < high;) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(listing->objects[middle].key, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct s3_object *
bucket_parts_find_objects(const struct bucket_file *file,
    const struct s3_listing *listing, size_t *count)
{
	size_t first = find_first(listing, file->name);

	*count = 0;
	while (first + *count < listing->count &&
	    strncmp(listing->objects[first + *count].key, file->name,
		NAME_DIGITS) == 0)
		++*count;
	return *count > 0 ? &listing->objects[first] : NULL;
}

bool
bucket_parts_pick(const struct bucket_file *file,
    const struct s3_listing *listing, uint64_t offset, uint64_t size_max,
    struct bucket_part *out)
{
	size_t count;
	const struct s3_object *objects =
	    bucket_parts_find_objects(file, listing, &count);
	const struct s3_object *object;
	uint64_t end = file->size;
	bool is_found = false;
	bool is_stored = false;

	for (size_t i = 0; i < count; i++) {
		struct bucket_part part;
		bool is_intact;

		if (!parse_name(file, objects[i].key, &part) ||
		    !is_usable(&objects[i], &part))
			continue;
		is_intact = !bucket_part_is_flagged(file, &part, listing);
		if (part.offset > offset)
			end = u64_min(end, part.offset);
		if (part.offset == offset &&
		    (!is_found ||
			(is_intact != is_stored ? is_intact
						: part.size > out->size))) {
			*out = part;
			is_stored = is_intact;
			is_found = true;
		}
	}
	if (is_found)
		return is_stored;
	*out = (struct bucket_part){
	    .offset = offset, .size = u64_min(end - offset, size_max)};
	/* Older backups need an archived object, and it may be locked. */
	while ((object = find_object(file, out, listing)) != NULL &&
	    (s3_object_is_cold(object) || object->is_reserved))
		out->copy++;
	return false;
}

enum status
bucket_parts_check(const struct bucket_file *file,
    const struct s3_listing *listing, struct error *err)
{
	for (size_t i = 0; i < file->part_count; i++) {
		const struct bucket_part *part = &file->parts[i];
		const struct s3_object *object =
		    find_object(file, part, listing);
		char name[BUCKET_PART_NAME_BYTES];
		bool is_cold = object != NULL && s3_object_is_cold(object);
		bool is_listed = is_usable(object, part);

		if (is_listed && !bucket_part_is_flagged(file, part, listing))
			continue;
		bucket_part_name(file, part, name);
		return error_set(err, STATUS_CORRUPT,
		    "%s: object " BUCKET_FILES "%s %s%s", file->path, name,
		    object == NULL  ? "is missing"
			: is_listed ? "was found damaged by verify"
			: is_cold   ? "is in the storage class "
				    : "has the wrong size",
		    is_cold ? object->storage_class : "");
	}
	return STATUS_OK;
}
