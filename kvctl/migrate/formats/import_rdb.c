#include "kvctl/migrate/formats/import_rdb.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/limits.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "kvctl/migrate/target/deadline.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

/* Of one write of a large value. */
#define PART_BYTES (240u << 10)

/* Of a value that is one write, which a node does at once. */
#define WHOLE_BYTES_MAX (16u << 20)

/* Of a key, in a text. */
#define SHOWN_BYTES_MAX 80u

struct import_rdb {
	struct rdb_file file;
	struct import_contents contents;
	struct import_rdb_options options;
	uint64_t key_data; /* modules' metadata of the keys in the filter */
	uint64_t unread_libraries; /* too large, or hidden from --scan */
	struct redisearch_losses lost_indexes;
	struct buffer value; /* the string, or a list that makes a part of it */
	struct buffer member; /* of KeyDB's last deadline */
	size_t list_bytes_max;
	bool is_field_deadline; /* the current write is such a deadline */
	bool goes_on;
	bool has_more;
	/* The error of a partly written key; OK if there is none. */
	struct error failure;
	enum import_found failed;
};

bool
import_rdb_detect(const char *path)
{
	uint8_t magic[RDB_MAGIC_BYTES];
	struct stat info;
	FILE *file = stat(path, &info) == 0 && S_ISREG(info.st_mode)
	    ? fopen(path, "re")
	    : NULL;
	bool is_one;

	if (file == NULL)
		return false;
	is_one = fread(magic, sizeof(magic), 1, file) == 1 &&
	    rdb_file_is(slice_of(magic, sizeof(magic)));
	fclose(file);
	return is_one;
}

static void
add_index(void *context, uint8_t database, struct slice script)
{
	struct import_rdb *rdb = context;

	index_list_add_script(rdb->options.indexes, database, script);
}

static bool
read_module_data(void *context, struct rdb_module_reader *parts)
{
	struct import_rdb *rdb = context;

	if (strcmp(parts->name, REDISEARCH_TYPE_NAME) != 0)
		return false;
	redisearch_rdb_read(parts, rdb->options.indexes, &rdb->lost_indexes);
	return true;
}

struct import_rdb *
import_rdb_create(enum status (*read)(void *context, uint8_t *bytes,
		      size_t size, size_t *got, struct error *err),
    void *context, const struct import_rdb_options *options)
{
	struct import_rdb *rdb = mem_new(sizeof(*rdb));

	rdb->file.input.read = read;
	rdb->file.input.context = context;
	rdb->file.key_bytes_max = KEY_BYTES_MAX;
	rdb->file.value.bytes_max = VALUE_BYTES_MAX;
	rdb->options = *options;
	rdb->file.value.now_ms = options->now_ms;
	rdb->file.value.hold_ms = options->now_ms == 0 ? FIELD_HOLD_MS : 0;
	rdb->list_bytes_max =
	    options->is_at_once ? WHOLE_BYTES_MAX : PART_BYTES;
	if (options->indexes != NULL) {
		rdb->file.on_index = add_index;
		rdb->file.on_module_data = read_module_data;
		rdb->file.context = rdb;
	}
	rdb_file_init(&rdb->file);
	return rdb;
}

void
import_rdb_close(struct import_rdb *rdb)
{
	if (rdb == NULL)
		return;
	rdb_file_deinit(&rdb->file);
	buffer_deinit(&rdb->value);
	buffer_deinit(&rdb->member);
	mem_free(rdb);
}

struct import_offset
import_rdb_place(const struct import_rdb *rdb)
{
	return (struct import_offset){.line = rdb->file.offset,
	    .goes_on = rdb->goes_on,
	    .has_more = rdb->has_more,
	    .is_library = rdb->file.is_library};
}

bool
import_rdb_is_part(const struct import_rdb *rdb)
{
	return rdb->file.is_part;
}

const struct import_contents *
import_rdb_contents(struct import_rdb *rdb)
{
	struct import_contents *contents = &rdb->contents;

	contents->version = rdb->file.version;
	text_copy(contents->writer, sizeof(contents->writer),
	    buffer_slice(&rdb->file.writer));
	contents->stream_database = (int)rdb->file.stream_database;
	contents->module_data = rdb->key_data;
	contents->cached_scripts = rdb->file.cached_scripts;
	memcpy(contents->unknown_field, rdb->file.unknown_field,
	    sizeof(contents->unknown_field));
	if (!rdb->options.is_keys_only) {
		contents->lost_libraries = rdb->unread_libraries;
		contents->lost_indexes = rdb->lost_indexes;
		contents->module_data +=
		    rdb->file.module_data + rdb->lost_indexes.count;
	}
	if (rdb->options.indexes != NULL)
		contents->indexes = rdb->options.indexes->count;
	return contents;
}

/* Adds the key that was just read to its end to the summary of the file. */
static void
summarize_key(struct import_rdb *rdb)
{
	const struct rdb_file *file = &rdb->file;
	struct import_contents *contents = &rdb->contents;
	struct slice key = buffer_slice(&file->key);

	if (rdb->options.has_key != NULL &&
	    !rdb->options.has_key(
		rdb->options.context, file->database, key, file->deadline_ms))
		return;
	rdb->key_data += file->key_data;
	if (file->skipped_type[0] != '\0') {
		import_contents_add_skipped(contents, file);
		return;
	}
	contents->has_field_deadlines |= file->value.timed_fields > 0;
	if (file->value.timed_members > 0)
		import_lost_keys_add(&contents->member_deadlines, key);
	if (file->value.stream.has_producers)
		import_lost_keys_add(&contents->producers, key);
	if (file->has_flags)
		import_lost_keys_add(&contents->flags, key);
}

/* Puts the key before the text. */
static void
name_key(const struct import_rdb *rdb, struct error *err)
{
	struct slice key = buffer_slice(&rdb->file.key);

	error_wrap(err, "key %.*s%s", TEXT_SHOWN(key, SHOWN_BYTES_MAX),
	    key.size > SHOWN_BYTES_MAX ? "..." : "");
}

/* Whether the key can be there. */
static enum status
check_key(const struct import_rdb *rdb, struct error *err)
{
	const struct rdb_file *file = &rdb->file;

	if (file->database > DATABASE_MAX)
		return error_set(err, STATUS_INVALID,
		    "the key is in database %" PRIu64 "; the highest is %u",
		    file->database, DATABASE_MAX);
	return import_check_key(
	    file->key_bytes > 0 ? file->key_bytes : buffer_size(&file->key),
	    err);
}

/* Finds the next library, or key with a value of Redis's own: ITEM. */
static enum import_found
next_key(struct import_rdb *rdb, struct error *err)
{
	struct rdb_file *file = &rdb->file;
	struct slice next;

	for (;;) {
		enum rdb_found found = rdb_file_next(file, err);

		if (found == RDB_WRONG)
			file->offset = rdb_file_offset(file);
		if (found == RDB_END) {
			rdb->contents.size = rdb_file_offset(file);
			rdb->contents.has_commands =
			    rdb_take_bytes(&file->rdb, 1, &next);
		}
		if (found != RDB_ITEM)
			return found == RDB_END ? IMPORT_NOTHING
						: IMPORT_BROKEN;
		if (file->is_library && buffer_size(&file->library) > 0) {
			rdb->contents.libraries++;
			return IMPORT_ITEM;
		}
		if (file->is_library) {
			rdb->unread_libraries++;
			continue;
		}
		if (file->skipped_type[0] == '\0')
			break;
		summarize_key(rdb);
	}
	if (check_key(rdb, err) != STATUS_OK)
		return IMPORT_WRONG;
	rdb->contents.keys[file->database][file->value.type]++;
	return IMPORT_ITEM;
}

/* Makes a write of a deadline that KeyDB has saved after its hash. */
static bool
take_field_deadline(struct import_rdb *rdb)
{
	struct rdb_value *value = &rdb->file.value;
	struct field_change change = {
	    .op = ELEMENTS_EXPIRE_FIELDS, .flags = FIELD_ABSOLUTE};

	if (!rdb_file_take_member_deadline(
		&rdb->file, &rdb->member, &change.time_ms))
		return false;
	change.time_ms = rdb_value_field_deadline(value, change.time_ms);
	field_change_begin(&rdb->value, &change);
	elements_add(&rdb->value, buffer_slice(&rdb->member), SLICE_EMPTY);
	value->timed_fields++;
	return true;
}

/* Reads the value on, as far as one write has it. */
static enum import_found
take_value(struct import_rdb *rdb, struct error *err)
{
	struct rdb_file *file = &rdb->file;

	buffer_clear(&rdb->value, PART_BYTES);
	rdb->is_field_deadline = file->value.is_over;
	if (rdb->is_field_deadline ? !take_field_deadline(rdb)
				   : !rdb_value_next(&file->value, &file->rdb,
					 rdb->list_bytes_max, &rdb->value)) {
		(void)rdb_file_fail(file, err);
		file->offset = rdb_file_offset(file);
		return IMPORT_BROKEN;
	}
	if (file->value.refusal.code != STATUS_OK) {
		error_set(err, STATUS_INVALID, "%s", file->value.refusal.text);
		return IMPORT_WRONG;
	}
	if (file->rdb.large_bytes == 0 && !file->value.is_over &&
	    rdb->list_bytes_max == WHOLE_BYTES_MAX) {
		error_set(err, STATUS_INVALID,
		    "--if-absent needs a single write, but the value exceeds "
		    "%u MB",
		    WHOLE_BYTES_MAX >> 20);
		return IMPORT_WRONG;
	}
	if (file->rdb.large_bytes == 0)
		return IMPORT_ITEM;
	error_set(err, STATUS_INVALID,
	    "%s has %" PRIu64 " bytes; the limit is %u",
	    value_type_is_bytes(file->value.type) ? "the value" : "an element",
	    file->rdb.large_bytes,
	    value_type_is_bytes(file->value.type) ? VALUE_BYTES_MAX
						  : ELEMENT_BYTES_MAX);
	return IMPORT_WRONG;
}

static struct frame_request
make_request(const struct import_rdb *rdb)
{
	const struct rdb_file *file = &rdb->file;
	struct frame_request request = {
	    .opcode = value_type_is_bytes(file->value.type)
		? FRAME_OPCODE_PUT
		: FRAME_OPCODE_ELEMENTS,
	    .flags = value_type_is_opaque(file->value.type) ? FRAME_OPAQUE : 0,
	    .database = (uint8_t)file->database,
	    .key = buffer_slice(&file->key),
	    .value = buffer_slice(&rdb->value)};

	if (!rdb->is_field_deadline)
		import_set_deadline(&request, file->deadline_ms);
	return request;
}

/* Returns true if the current key needs another write. */
static bool
continues(struct import_rdb *rdb)
{
	struct rdb_value *value = &rdb->file.value;

	if (!value->is_over)
		return true;
	if (!rdb_file_has_member_deadline(&rdb->file))
		return false;
	value->timed_members += value->type != VALUE_HASH;
	return value->type == VALUE_HASH;
}

enum import_found
import_rdb_next(
    struct import_rdb *rdb, struct frame_request *out, struct error *err)
{
	enum import_found found = IMPORT_ITEM;

	rdb->goes_on = rdb->has_more;
	rdb->has_more = false;
	if (rdb->failure.code != STATUS_OK) {
		*err = rdb->failure;
		rdb->failure.code = STATUS_OK;
		return rdb->failed;
	}
	do {
		if (!rdb->goes_on)
			found = next_key(rdb, err);
		if (found != IMPORT_ITEM)
			return found;
		if (rdb->file.is_library) {
			*out = (struct frame_request){
			    .value = buffer_slice(&rdb->file.library)};
			return IMPORT_ITEM;
		}
		found = take_value(rdb, err);
	} while (found == IMPORT_ITEM && rdb->file.value.is_empty);
	*out = make_request(rdb);
	if (found == IMPORT_ITEM) {
		rdb->has_more = continues(rdb);
		if (!rdb->has_more)
			summarize_key(rdb);
		return IMPORT_ITEM;
	}
	name_key(rdb, err);
	if (!rdb->goes_on)
		return found;
	/* Half a value is worse than none. */
	rdb->failure = *err;
	rdb->failed = found;
	rdb->has_more = true;
	*out = (struct frame_request){.opcode = FRAME_OPCODE_DELETE,
	    .database = out->database,
	    .key = out->key};
	return IMPORT_ITEM;
}
