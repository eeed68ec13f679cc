#include "frontend/search/command/cursors.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/os/random.h"
#include "frontend/redis/protocol/resp_writer.h"

/* JavaScript's numbers hold this many bits. */
#define ID_BITS 53

struct cursor {
	struct named named; /* by struct cursor_name */
	struct cursor_options options;
	uint64_t total;
	uint64_t used_ms;
	size_t bytes;
	struct slice unread;
	uint8_t rows[];
};

/* Rights are checked by index, so no other index may lead to a cursor. */
struct cursor_name {
	uint64_t index_hash;
	uint64_t id;
};

static void
remove_cursor(struct cursors *cursors, struct cursor *cursor)
{
	cursors->bytes -= cursor->bytes;
	name_table_remove(&cursors->table, &cursor->named);
}

static bool
has_expired(const struct cursor *cursor, uint64_t now_ms)
{
	return now_ms > cursor->used_ms + cursor->options.idle_ms;
}

void
cursors_expire(struct cursors *cursors, uint64_t now_ms)
{
	for (size_t i = cursors->table.count; i-- > 0;)
		if (has_expired(cursors->table.all[i], now_ms))
			remove_cursor(cursors, cursors->table.all[i]);
	if (cursors->table.count == 0)
		name_table_deinit(&cursors->table);
}

void
cursors_remove_index(struct cursors *cursors, uint64_t index_hash)
{
	for (size_t i = cursors->table.count; i-- > 0;) {
		struct cursor *cursor = cursors->table.all[i];

		if (slice_starts_with(cursor->named.name,
			slice_of(&index_hash, sizeof(index_hash))))
			remove_cursor(cursors, cursor);
	}
}

/* A cursor may be read in another protocol than it was opened in. */
static void
append_in_resp3(struct buffer *out, struct slice pairs)
{
	struct slice rest = pairs;
	struct slice line;
	int64_t size;

	while (text_cut_line(&rest, &line)) {
		if (line.data[0] != '$' ||
		    !decimal_parse(text_behind(line, 1), &size))
			continue;
		if (size >= 0) {
			rest = text_behind(rest, (size_t)size + 2);
			continue;
		}
		buffer_append(
		    out, pairs.data, (size_t)(line.data - pairs.data));
		resp_write_null(out, 3);
		pairs = rest;
	}
	buffer_append_slice(out, pairs);
}

void
cursors_write_rows(struct search_reply *reply, struct slice *rows,
    uint64_t count, uint64_t total)
{
	struct buffer *out = &reply->bytes;
	size_t written = 0;
	struct slice pairs;
	uint32_t pair_count;

	while (written < count && u32_take(rows, &pair_count) &&
	    sized_take(rows, &pairs) && reply_reserve(reply, pairs.size)) {
		if (reply->protocol == 3) {
			resp_write_map(out, reply->protocol, 2);
			resp_write_simple(out, "extra_attributes");
		}
		resp_write_map(out, reply->protocol, pair_count);
		if (reply->protocol == 3) {
			append_in_resp3(out, pairs);
			reply_end_result(out);
		} else {
			buffer_append_slice(out, pairs);
		}
		written++;
	}
	reply_enclose(out, reply->protocol, written, total);
}

static void
write_id(struct search_reply *reply, uint64_t id)
{
	struct buffer header = {0};

	resp_write_array(&header, 2);
	reply_insert(&reply->bytes, 0, &header);
	resp_write_integer(&reply->bytes, (int64_t)id);
}

static struct cursor *
find_cursor(const struct cursors *cursors, const struct cursor_name *name)
{
	return name_table_find(
	    &cursors->table, 0, slice_of(name, sizeof(*name)));
}

void
cursors_open(struct search_command *command, struct slice rows, uint64_t total,
    const struct cursor_options *options)
{
	struct cursor_name name = {.index_hash = command->setup.index_hash};
	struct cursors *cursors = command->setup.cursors;
	struct cursor *cursor;
	size_t bytes;

	cursors_write_rows(&command->reply, &rows, options->count, total);
	bytes = sizeof(*cursor) + rows.size;
	if (rows.size > 0 && cursors->bytes + bytes > cursors->bytes_max)
		budget_fail(&command->budget,
		    "ERR the open cursors would exceed their %zu MiB of "
		    "memory; read or delete some",
		    cursors->bytes_max >> 20);
	if (rows.size == 0 || !budget_is_ok(&command->budget)) {
		write_id(&command->reply, 0);
		return;
	}
	while (name.id == 0 || find_cursor(cursors, &name) != NULL) {
		random_fill(&name.id, sizeof(name.id));
		name.id >>= 64 - ID_BITS;
	}
	cursor = name_table_add(
	    &cursors->table, 0, slice_of(&name, sizeof(name)), bytes);
	cursor->options = *options;
	cursor->total = total;
	cursor->used_ms = clock_monotonic_ms(command->setup.clock);
	cursor->bytes = bytes;
	cursor->unread =
	    slice_of(memcpy(cursor->rows, rows.data, rows.size), rows.size);
	cursors->bytes += bytes;
	write_id(&command->reply, name.id);
}

/* FT.CURSOR READ and DEL */
struct cursor_call {
	struct cursor_name name;
	uint64_t count; /* 0: as before */
};

static void
parse(struct search_command *command, struct arguments *args)
{
	struct cursor_call *call = command->state;

	call->name.index_hash = command->setup.index_hash;
	call->name.id = arguments_take_count(args, "the cursor", 0, INT64_MAX);
	if (arguments_accept(args, "COUNT"))
		call->count = arguments_take_count(args, "COUNT", 0, INT64_MAX);
}

/* A read that fails consumes nothing, so it can be repeated with fewer rows. */
static void
read_cursor(struct search_command *command, struct cursor *cursor)
{
	const struct cursor_call *call = command->state;
	struct slice rows = cursor->unread;

	cursors_write_rows(&command->reply, &rows,
	    call->count > 0 ? call->count : cursor->options.count,
	    cursor->total);
	if (!budget_is_ok(&command->budget))
		return;
	cursor->unread = rows;
	write_id(&command->reply, rows.size > 0 ? call->name.id : 0);
	if (rows.size == 0)
		remove_cursor(command->setup.cursors, cursor);
}

static bool
step(struct search_command *command)
{
	const struct cursor_call *call = command->state;
	struct cursor *cursor =
	    find_cursor(command->setup.cursors, &call->name);
	uint64_t now_ms = clock_monotonic_ms(command->setup.clock);

	if (cursor == NULL || has_expired(cursor, now_ms)) {
		budget_fail(&command->budget, "Cursor not found, id: %" PRIu64,
		    call->name.id);
	} else if (command->setup.request->verb == SEARCH_CURSOR_READ) {
		cursor->used_ms = now_ms;
		read_cursor(command, cursor);
	} else {
		remove_cursor(command->setup.cursors, cursor);
		resp_write_simple(&command->reply.bytes, "OK");
	}
	return true;
}

const struct command_type ft_cursor = {
    sizeof(struct cursor_call), false, parse, step, NULL};
