/* The Redis commands that inspect values, and transfer them. */
#include <inttypes.h>

#include "common/base/mem.h"
#include "common/codec/decimal.h"
#include "common/engine/command/command.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/strings/resp_string.h"
#include "frontend/redis/commands/type_resp.h"
#include "common/protocols/rdb/resp_dump.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* The longest string for which Redis uses the embstr encoding. */
#define EMBEDDED_BYTES_MAX 44
/* Redis shares the objects of integers below this. */
#define SHARED_INTEGERS 10000

/* The approximate overhead of an entry besides its key and value. */
#define ENTRY_BYTES 48

enum answer
resp_run_getrange(struct resp_call *call)
{
	struct slice bytes = SLICE_EMPTY;
	struct resp_string string;
	int64_t start;
	int64_t end;
	int64_t size;

	if (!resp_take_integer(call, 2, &start) ||
	    !resp_take_integer(call, 3, &end) ||
	    !resp_string_open(call, 1, &string))
		return resp_unread(call);
	size = (int64_t)string.size;
	/* Both would come to the first byte. */
	if (start < 0 && end < 0 && start > end)
		size = 0;
	if (start < 0)
		start = start + size < 0 ? 0 : start + size;
	if (end < 0)
		end = end + size < 0 ? 0 : end + size;
	if (end >= size)
		end = size - 1;
	if (start <= end &&
	    !resp_string_read(call, &string, (size_t)start,
		(size_t)(end - start + 1), &bytes))
		return resp_unread(call);
	resp_write_bulk(call->out, bytes);
	return ANSWER_REPLIED;
}

/* LCS */

struct lcs {
	struct slice a;
	struct slice b;
	/* Of the beginnings of both: rows for a, columns for b. */
	uint32_t *lengths;
	bool wants_length;
	bool wants_places;
	bool with_length; /* of each match */
	int64_t match_min;
};

static uint32_t *
length_at(const struct lcs *lcs, size_t i, size_t j)
{
	return &lcs->lengths[i * (lcs->b.size + 1) + j];
}

static void
measure(struct lcs *lcs)
{
	for (size_t i = 1; i <= lcs->a.size; i++)
		for (size_t j = 1; j <= lcs->b.size; j++) {
			uint32_t up = *length_at(lcs, i - 1, j);
			uint32_t left = *length_at(lcs, i, j - 1);

			*length_at(lcs, i, j) =
			    lcs->a.data[i - 1] == lcs->b.data[j - 1]
			    ? *length_at(lcs, i - 1, j - 1) + 1
			    : up > left ? up
					: left;
		}
}

/*
 * Walks back through the common subsequence to the end of its next contiguous
 * match, leaving *i and *j just after it. Returns its length, or 0 if there is
 * none.
 */
static size_t
find_match(const struct lcs *lcs, size_t *i, size_t *j)
{
	size_t length = 0;

	while (*i > 0 && *j > 0 && lcs->a.data[*i - 1] != lcs->b.data[*j - 1]) {
		if (*length_at(lcs, *i - 1, *j) > *length_at(lcs, *i, *j - 1))
			--*i;
		else
			--*j;
	}
	while (length < *i && length < *j &&
	    lcs->a.data[*i - length - 1] == lcs->b.data[*j - length - 1])
		length++;
	return length;
}

static void
write_place(struct resp_call *call, size_t end, size_t length)
{
	resp_write_array(call->out, 2);
	resp_write_integer(call->out, (int64_t)(end - length));
	resp_write_integer(call->out, (int64_t)end - 1);
}

static void
write_places(struct resp_call *call, const struct lcs *lcs)
{
	struct buffer places = {0};
	struct buffer *out = call->out;
	size_t i = lcs->a.size;
	size_t j = lcs->b.size;
	size_t count = 0;
	size_t length;

	call->out = &places;
	for (; (length = find_match(lcs, &i, &j)) > 0;
	     i -= length, j -= length) {
		if ((int64_t)length < lcs->match_min)
			continue;
		resp_write_array(&places, lcs->with_length ? 3 : 2);
		write_place(call, i, length);
		write_place(call, j, length);
		if (lcs->with_length)
			resp_write_integer(&places, (int64_t)length);
		count++;
	}
	call->out = out;
	resp_write_map(out, resp_protocol(call), 2);
	resp_write_bulk_string(out, "matches");
	resp_write_array(out, count);
	buffer_append_slice(out, buffer_slice(&places));
	resp_write_number(
	    out, "len", *length_at(lcs, lcs->a.size, lcs->b.size));
	buffer_deinit(&places);
}

static void
write_common(struct resp_call *call, const struct lcs *lcs)
{
	size_t left = *length_at(lcs, lcs->a.size, lcs->b.size);
	struct slice common = {mem_new(left + 1), left};
	size_t i = lcs->a.size;
	size_t j = lcs->b.size;
	size_t length;

	for (; (length = find_match(lcs, &i, &j)) > 0;
	     i -= length, j -= length) {
		left -= length;
		memcpy((uint8_t *)(uintptr_t)common.data + left,
		    lcs->a.data + i - length, length);
	}
	resp_write_bulk(call->out, common);
	mem_free((void *)(uintptr_t)common.data);
}

static bool
take_lcs_options(struct resp_call *call, struct lcs *lcs)
{
	for (uint32_t i = 3; i < call->count; i++) {
		struct slice word = call->arguments[i];

		if (resp_is_word(word, "len")) {
			lcs->wants_length = true;
		} else if (resp_is_word(word, "idx")) {
			lcs->wants_places = true;
		} else if (resp_is_word(word, "withmatchlen")) {
			lcs->with_length = true;
		} else if (resp_is_word(word, "minmatchlen") &&
		    i + 1 < call->count) {
			if (!resp_take_integer(call, ++i, &lcs->match_min))
				return false;
		} else {
			return resp_reject(call, RESP_ERROR_SYNTAX);
		}
	}
	if (!lcs->wants_length || !lcs->wants_places)
		return true;
	return resp_reject(call,
	    "ERR If you want both the length and indexes, please just use "
	    "IDX.");
}

/* Its table is as large as a value may be, which bounds its time, too. */
static void
run_lcs(struct resp_call *call, struct lcs *lcs)
{
	size_t cells = (lcs->a.size + 1) * (lcs->b.size + 1);

	if (cells > call->server->value_bytes_max / sizeof(*lcs->lengths)) {
		(void)resp_refuse_limit(call,
		    "ERR Insufficient memory, transient memory for LCS exceeds "
		    "proto-max-bulk-len");
		return;
	}
	lcs->lengths = mem_new(cells * sizeof(*lcs->lengths));
	measure(lcs);
	if (lcs->wants_places)
		write_places(call, lcs);
	else if (lcs->wants_length)
		resp_write_integer(
		    call->out, *length_at(lcs, lcs->a.size, lcs->b.size));
	else
		write_common(call, lcs);
	mem_free(lcs->lengths);
}

enum answer
resp_run_lcs(struct resp_call *call)
{
	struct lcs lcs = {0};
	struct buffer first = {0};
	struct tcp_entry entry;
	enum answer answer = ANSWER_REPLIED;
	bool are_strings;
	bool found;

	if (!resp_look_up(call, 1, &entry, &found) ||
	    (found && !resp_string_complete(call, 1, &entry)))
		return resp_unread(call);
	are_strings = !found || value_type_is_string(entry.type);
	/* The value is borrowed only until the next lookup. */
	if (found)
		buffer_append_slice(&first, entry.value);
	lcs.a = buffer_slice(&first);
	if (resp_look_up(call, 2, &entry, &found) &&
	    (!found || resp_string_complete(call, 2, &entry))) {
		lcs.b = found ? entry.value : SLICE_EMPTY;
		if (!are_strings ||
		    (found && !value_type_is_string(entry.type)))
			resp_write_error(call->out,
			    "ERR The specified keys must contain string "
			    "values");
		else if (take_lcs_options(call, &lcs))
			run_lcs(call, &lcs);
	} else {
		answer = resp_unread(call);
	}
	buffer_deinit(&first);
	return answer;
}

/* OBJECT and MEMORY */

/* Redis's counter starts at this value. */
#define NEW_KEY_FREQUENCY 5

/*
 * Looks up the key of a subcommand. Returns false after writing the reply, or
 * if resp_look_up() does: the caller then returns resp_unread().
 */
static bool
look_at(struct resp_call *call, struct tcp_entry *entry)
{
	bool found;

	if (!resp_look_up(call, 2, entry, &found))
		return false;
	if (!found)
		resp_write_null(call->out, resp_protocol(call));
	return found;
}

/* A listpack has about one byte more for each element than an inline value. */
static bool
has_room(const struct compact_encoding *encoding, uint64_t count, size_t bytes)
{
	return encoding->name != NULL && count <= encoding->count_max &&
	    (encoding->bytes_max == 0 || bytes + count <= encoding->bytes_max);
}

/* Returns true if the elements must be read to determine the encoding. */
static bool
may_be_compact(const struct resp_call *call, const struct tcp_entry *entry)
{
	const struct type_resp *type = type_resp(entry->type);
	struct value_view view;

	if (!value_view_open(call->store, entry, &view) || !view.is_large)
		return type->compact[0].name != NULL;
	for (size_t i = 0; i < TYPE_COMPACT_ENCODINGS_MAX; i++)
		if (has_room(
			&type->compact[i], view.count, value_view_size(&view)))
			return true;
	return false;
}

static bool
accepts_all(const struct compact_encoding *encoding, struct value_page page)
{
	struct element element;

	while (encoding->accepts != NULL && value_page_next(&page, &element))
		if (!encoding->accepts(&element))
			return false;
	return true;
}

static const char *
encoding_in_table(const struct value_view *view)
{
	const struct type_resp *type = type_resp(view->packed.type);

	for (size_t i = 0;
	     view->packed.count > 0 && i < TYPE_COMPACT_ENCODINGS_MAX; i++)
		if (has_room(
			&type->compact[i], view->count, view->value.size) &&
		    accepts_all(&type->compact[i], value_view_only_page(view)))
			return type->compact[i].name;
	return type->encoding;
}

static const char *
encoding_of(const struct resp_call *call, const struct tcp_entry *entry)
{
	struct value_view view;
	int64_t number;

	(void)value_view_open(call->store, entry, &view);
	if (!value_type_is_inline_string(entry->type))
		return encoding_in_table(&view);
	if (decimal_parse(entry->value, &number))
		return "int";
	return entry->value.size <= EMBEDDED_BYTES_MAX ? "embstr" : "raw";
}

enum answer
resp_run_object_encoding(struct resp_call *call)
{
	struct tcp_entry entry;
	bool found;

	if (!look_at(call, &entry) ||
	    (may_be_compact(call, &entry) &&
		!resp_look_up_whole(call, 2, &entry, &found)))
		return resp_unread(call);
	resp_write_bulk_string(call->out, encoding_of(call, &entry));
	return ANSWER_REPLIED;
}

static struct lookup_history
history_of(const struct resp_call *call, const struct tcp_entry *entry)
{
	/* The client's own write has no sequence while it is in the batch. */
	return lookups_find_history(call->store->lookups, call->database,
	    call->arguments[2],
	    entry->sequence != 0 ? entry->sequence : UINT64_MAX);
}

enum answer
resp_run_object_idletime(struct resp_call *call)
{
	struct tcp_entry entry;

	if (!look_at(call, &entry))
		return resp_unread(call);
	resp_write_integer(
	    call->out, (int64_t)(history_of(call, &entry).idle_ms / 1000));
	return ANSWER_REPLIED;
}

enum answer
resp_run_object_freq(struct resp_call *call)
{
	struct lookup_history history;
	struct tcp_entry entry;

	if (!look_at(call, &entry))
		return resp_unread(call);
	history = history_of(call, &entry);
	if (history.has_level) {
		resp_write_integer(
		    call->out, NEW_KEY_FREQUENCY + history.level);
		return ANSWER_REPLIED;
	}
	return resp_refuse(call,
	    "ERR An LFU maxmemory policy is not selected, access frequency not "
	    "tracked. Please note that when switching between policies at "
	    "runtime LRU and LFU data will take some time to adjust.");
}

enum answer
resp_run_object_refcount(struct resp_call *call)
{
	struct tcp_entry entry;
	int64_t number;

	if (!look_at(call, &entry))
		return resp_unread(call);
	resp_write_integer(call->out,
	    decimal_parse(entry.value, &number) && number >= 0 &&
		    number < SHARED_INTEGERS
		? INT32_MAX
		: 1);
	return ANSWER_REPLIED;
}

enum answer
resp_run_memory_usage(struct resp_call *call)
{
	struct tcp_entry entry;
	struct value_shape shape;
	struct value_view view;
	uint64_t bytes;
	int64_t samples;

	for (uint32_t i = 3; i < call->count; i++) {
		if (i + 1 == call->count ||
		    !resp_is_word(call->arguments[i], "samples"))
			return resp_refuse(call, RESP_ERROR_SYNTAX);
		if (!resp_take_integer(call, ++i, &samples))
			return ANSWER_REPLIED;
		if (samples < 0)
			return resp_refuse(call, RESP_ERROR_SYNTAX);
	}
	if (!look_at(call, &entry))
		return resp_unread(call);
	bytes = call->arguments[2].size + entry.value.size + ENTRY_BYTES;
	(void)value_view_open(call->store, &entry, &view);
	shape = value_view_shape(&view);
	if (view.is_large)
		bytes += view.bytes +
		    (shape.bucket_count + shape.node_count) * ENTRY_BYTES;
	resp_write_integer(call->out, (int64_t)bytes);
	return ANSWER_REPLIED;
}

/* DUMP and RESTORE */

enum answer
resp_run_dump(struct resp_call *call)
{
	struct buffer dump = {0};
	struct tcp_entry entry;
	bool found;

	if (!resp_look_up_whole(call, 1, &entry, &found))
		return resp_unread(call);
	if (!found) {
		resp_write_null(call->out, resp_protocol(call));
		return ANSWER_REPLIED;
	}
	if (!resp_dump_encode(
		RESP_DUMP_ANY_VERSION, entry.type, entry.value, &dump))
		return resp_refuse_limit(call, RESP_ERROR_DAMAGED);
	buffer_deinit(&call->task->whole);
	resp_write_bulk(call->out, buffer_slice(&dump));
	buffer_deinit(&dump);
	return ANSWER_REPLIED;
}

/* A number that only has to be right. */
static bool
take_usage(struct resp_call *call, uint32_t index, bool is_frequency)
{
	int64_t number;

	if (!resp_take_integer(call, index, &number))
		return false;
	if (number >= 0 && (!is_frequency || number <= 255))
		return true;
	return resp_reject(call, "%s",
	    is_frequency ? "ERR Invalid FREQ value, must be >= 0 and <= 255"
			 : "ERR Invalid IDLETIME value, must be >= 0");
}

/* Takes the options of RESTORE; false after it has written the error. */
static bool
take_restore_options(
    struct resp_call *call, struct command *command, bool *is_deadline)
{
	bool has_time = false;
	bool has_frequency = false;

	for (uint32_t i = 4; i < call->count; i++) {
		struct slice word = call->arguments[i];
		bool has_more = i + 1 < call->count;

		if (resp_is_word(word, "replace")) {
			command->flags = 0;
		} else if (resp_is_word(word, "absttl")) {
			*is_deadline = true;
		} else if (has_more && !has_frequency &&
		    resp_is_word(word, "idletime")) {
			has_time = true;
			if (!take_usage(call, ++i, false))
				return false;
		} else if (has_more && !has_time &&
		    resp_is_word(word, "freq")) {
			has_frequency = true;
			if (!take_usage(call, ++i, true))
				return false;
		} else {
			return resp_reject(call, RESP_ERROR_SYNTAX);
		}
	}
	return true;
}

/* Takes when it expires, and the value; false with the error. */
static bool
take_dump(struct resp_call *call, bool is_deadline, struct command *command,
    enum value_type *type, struct buffer *value, struct error *err)
{
	if (!decimal_parse(call->arguments[2], &command->expiry_ms))
		return error_set(err, STATUS_INVALID,
			   "value is not an integer or out of range") ==
		    STATUS_OK;
	if (command->expiry_ms < 0 ||
	    (!is_deadline && command->expiry_ms > RESP_EXPIRY_MS_MAX))
		return error_set(err, STATUS_INVALID,
			   "Invalid TTL value, must be >= 0") == STATUS_OK;
	if (command->expiry_ms > 0)
		command->flags |= is_deadline ? COMMAND_EXPIRY_ABSOLUTE
					      : COMMAND_EXPIRY_RELATIVE;
	if (resp_dump_decode(call->arguments[3], call->server->value_bytes_max,
		type, value, err) != STATUS_OK)
		return false;
	command->value = buffer_slice(value);
	if (value_type_is_opaque(*type)) {
		command->op = COMMAND_EXTENSION;
		command->delta = EXTENSION_PUT_ANY_TYPE;
	}
	return true;
}

/* That the key is there counts for more than what is wrong. */
static enum answer
refuse_restore(
    struct resp_call *call, bool may_replace, const struct error *err)
{
	struct tcp_entry entry;
	bool found = false;

	call->hit_limit = err->code == STATUS_LIMITED;
	if (!may_replace && resp_may_write(call))
		return ANSWER_READS;
	if (!may_replace && !resp_look_up(call, 1, &entry, &found))
		return resp_unread(call);
	return found ? resp_refuse(call, RESP_ERROR_BUSY_KEY)
		     : resp_refuse(call, "ERR %s", err->text);
}

enum answer
resp_run_restore(struct resp_call *call)
{
	struct command command = {.op = COMMAND_PUT,
	    .flags = COMMAND_IF_ABSENT,
	    .database = call->database,
	    .key = call->arguments[1]};
	bool is_deadline = false;
	enum value_type type = VALUE_STRING;
	struct buffer value = {0};
	enum answer answer;
	struct error err;

	if (!take_restore_options(call, &command, &is_deadline) ||
	    !resp_check_key(call, 1))
		return ANSWER_REPLIED;
	if (!take_dump(call, is_deadline, &command, &type, &value, &err)) {
		answer = refuse_restore(
		    call, (command.flags & COMMAND_IF_ABSENT) == 0, &err);
	} else if (value_type_is_bytes(type)) {
		answer = resp_queue(call, &command, 1);
	} else {
		answer = resp_queue_whole(
		    call, command, elements_named(command.value));
	}
	buffer_deinit(&value);
	return answer;
}
