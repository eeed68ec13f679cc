#include "kvctl/migrate/formats/import_rows.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/codec/decimal.h"
#include "common/codec/real.h"
#include "common/engine/types/elements.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/resp/resp_stream_id.h"

void
import_rows_deinit(struct import_rows *rows)
{
	buffer_deinit(&rows->key);
	buffer_deinit(&rows->list);
	hash_table_deinit(&rows->seen);
	*rows = (struct import_rows){0};
}

static enum status
begin(struct import_rows *rows, uint8_t database, enum value_type type,
    struct slice key, struct error *err)
{
	uint64_t hash = checksum64(key, database);
	bool is_new = hash_table_find(&rows->seen, hash) == NULL;

	(void)hash_table_add(&rows->seen, hash, sizeof(hash));
	if (!is_new && (type_layout(type)->is_sequence))
		return error_set(err, STATUS_INVALID,
		    "the %s appeared earlier in the file; its commands must be "
		    "consecutive, as in an AOF after BGREWRITEAOF. --format "
		    "aof accepts any order",
		    value_type_name(type));
	buffer_replace(&rows->key, key);
	buffer_clear(&rows->list, SIZE_MAX);
	elements_begin_value(&rows->list, type, !is_new);
	rows->state = (struct stream_state){0};
	rows->type = type;
	rows->database = database;
	rows->is_under_way = true;
	rows->has_any = false;
	return STATUS_OK;
}

/* Streams */

/* XSETID key last [ENTRIESADDED n] [MAXDELETEDID id] */
static bool
take_state(
    struct import_rows *rows, const struct slice *arguments, uint32_t count)
{
	struct stream_state *state = &rows->state;
	struct stream_id last;
	int64_t added;

	if (count % 2 == 0 || !resp_parse_stream_id(arguments[2], 0, &last) ||
	    stream_id_compare(last, state->last) < 0)
		return false;
	state->last = last;
	for (uint32_t i = 3; i < count; i += 2) {
		if (slice_is_word(arguments[i], "entriesadded")) {
			if (!decimal_parse(arguments[i + 1], &added) ||
			    added < 0 || (uint64_t)added < state->added)
				return false;
			state->added = (uint64_t)added;
		} else if (!slice_is_word(arguments[i], "maxdeletedid") ||
		    !resp_parse_stream_id(
			arguments[i + 1], 0, &state->deleted)) {
			return false;
		}
	}
	return true;
}

/*
 * XADD key [MAXLEN 0] id name value ...: so an AOF has a stream that is empty.
 */
static bool
take_entry(
    struct import_rows *rows, const struct slice *arguments, uint32_t count)
{
	bool is_gone = count > 4 && slice_is_word(arguments[2], "maxlen") &&
	    slice_is_word(arguments[3], "0");
	uint32_t at = is_gone ? 4 : 2;
	uint8_t bytes[STREAM_ID_BYTES];
	struct buffer fields = {0};
	struct stream_id id;

	if (count < at + 3 || (count - at) % 2 == 0 ||
	    !resp_parse_stream_id(arguments[at], 0, &id) ||
	    stream_id_compare(id, rows->state.last) <= 0)
		return false;
	rows->state.last = id;
	if (is_gone)
		return true;
	for (uint32_t i = at + 1; i < count; i++)
		varint_sized_append(&fields, arguments[i]);
	stream_id_store(bytes, id);
	elements_add(
	    &rows->list, slice_of(bytes, sizeof(bytes)), buffer_slice(&fields));
	rows->state.added++;
	buffer_deinit(&fields);
	return true;
}

/* Others */

static bool
take_scored(
    struct import_rows *rows, const struct slice *arguments, uint32_t count)
{
	uint8_t bytes[SCORE_BYTES];
	double score;

	for (uint32_t i = 2; i + 1 < count; i += 2) {
		if (!real_parse(arguments[i], &score))
			return false;
		score_store(bytes, score);
		elements_add(&rows->list, arguments[i + 1],
		    slice_of(bytes, sizeof(bytes)));
	}
	return count % 2 == 0;
}

static bool
take_fields(
    struct import_rows *rows, const struct slice *arguments, uint32_t count)
{
	for (uint32_t i = 2; i + 1 < count; i += 2)
		elements_add(&rows->list, arguments[i], arguments[i + 1]);
	return count % 2 == 0;
}

static bool
take_members(
    struct import_rows *rows, const struct slice *arguments, uint32_t count)
{
	for (uint32_t i = 2; i < count; i++)
		elements_add(&rows->list, arguments[i], SLICE_EMPTY);
	return true;
}

/* The commands with which an AOF rewrite builds a collection. */
static const struct row_command {
	const char *name;
	enum value_type type;
	/* Returns false if the arguments are invalid. */
	bool (*add)(struct import_rows *rows, const struct slice *arguments,
	    uint32_t count);
} commands[] = {
    {"hset", VALUE_HASH, take_fields},
    {"hmset", VALUE_HASH, take_fields},
    {"sadd", VALUE_SET, take_members},
    {"zadd", VALUE_SORTED_SET, take_scored},
    {"rpush", VALUE_LIST, take_members},
    {"xadd", VALUE_STREAM, take_entry},
    {"xsetid", VALUE_STREAM, take_state},
};

static const struct row_command *
find_command(struct slice name)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (slice_is_word(name, commands[i].name))
			return &commands[i];
	return NULL;
}

enum value_type
import_rows_type(struct slice name)
{
	const struct row_command *command = find_command(name);

	return command != NULL ? command->type : VALUE_STRING;
}

bool
import_rows_continues(const struct import_rows *rows, uint8_t database,
    const struct slice *arguments, uint32_t count)
{
	return rows->is_under_way && count > 1 && rows->database == database &&
	    import_rows_type(arguments[0]) == rows->type &&
	    slice_equal(arguments[1], buffer_slice(&rows->key));
}

enum status
import_rows_add(struct import_rows *rows, uint8_t database,
    const struct slice *arguments, uint32_t count, struct error *err)
{
	size_t size;

	if (count < 3)
		return error_set(
		    err, STATUS_INVALID, "the command lacks elements");
	if (!import_rows_continues(rows, database, arguments, count) &&
	    begin(rows, database, import_rows_type(arguments[0]), arguments[1],
		err) != STATUS_OK)
		return err->code;
	size = buffer_size(&rows->list);
	if (find_command(arguments[0])->add(rows, arguments, count)) {
		rows->has_any = true;
		return STATUS_OK;
	}
	/* The others of the row stay. */
	rows->list.end = rows->list.start + size;
	return error_set(err, STATUS_INVALID,
	    "%.*s must have the form that an AOF uses: with elements, scores "
	    "and ids, and without options",
	    TEXT_SHOWN(arguments[0], 10));
}

bool
import_rows_take(struct import_rows *rows, struct frame_request *out)
{
	if (!rows->is_under_way)
		return false;
	rows->is_under_way = false;
	/* A value without elements would delete the key. */
	if (!rows->has_any)
		return false;
	if (type_layout(rows->type)->has_trailer)
		stream_state_append(&rows->list, &rows->state);
	*out = (struct frame_request){.opcode = FRAME_OPCODE_ELEMENTS,
	    .database = rows->database,
	    .key = buffer_slice(&rows->key),
	    .value = buffer_slice(&rows->list)};
	return true;
}
