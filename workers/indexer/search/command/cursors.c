#include "workers/indexer/search/command/cursors.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/net/spool_file.h"
#include "common/os/bus_guard.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "common/protocols/resp/resp_writer.h"

/* JavaScript's numbers hold this many bits. */
#define ID_BITS 53
/* Rows go to the file in pieces of this size, so most cursors need no disk. */
#define SPOOL_AFTER_BYTES (1U << 20)

struct cursor {
	struct named named; /* by struct cursor_name */
	struct cursor_options options;
	uint64_t total;
	uint64_t used_ms;
	size_t bytes;
	struct spool_buffer *spooled; /* NULL if all rows are in memory */
	struct slice later; /* the unread part of `rows` */
	uint8_t rows[];
};

/* No row is split between the two parts. */
struct unread_rows {
	struct slice spooled;
	struct slice later;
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
	spool_buffer_close(cursor->spooled);
	name_table_remove(&cursors->table, &cursor->named);
}

static bool
has_expired(const struct cursor *cursor, uint64_t now_ms)
{
	return now_ms > cursor->used_ms + cursor->options.idle_ms;
}

static bool
disk_has_room(const struct cursors *cursors, size_t bytes)
{
	struct directory_space space;
	struct error ignored;

	return directory_space(file_system_real(), cursors->directory, &space,
		   &ignored) == STATUS_OK &&
	    space.free_bytes >= cursors->floor_bytes + bytes;
}

/* An abandoned cursor must not keep the store from accepting writes. */
static void
free_disk(struct cursors *cursors)
{
	for (size_t i = cursors->table.count; i-- > 0;) {
		struct cursor *cursor = cursors->table.all[i];

		if (cursor->spooled == NULL)
			continue;
		if (disk_has_room(cursors, 0))
			return;
		remove_cursor(cursors, cursor);
	}
}

void
cursors_expire(struct cursors *cursors, uint64_t now_ms)
{
	for (size_t i = cursors->table.count; i-- > 0;)
		if (has_expired(cursors->table.all[i], now_ms))
			remove_cursor(cursors, cursors->table.all[i]);
	free_disk(cursors);
	if (cursors->table.count == 0)
		name_table_deinit(&cursors->table);
	if (spool_file_bytes(cursors->spool) == 0) {
		spool_file_close(cursors->spool);
		cursors->spool = NULL;
	}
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
		if (!slice_starts_with(line, slice_of_string("$")) ||
		    !decimal_parse(text_behind(line, 1), &size))
			continue;
		if (size >= 0) {
			rest = text_behind(
			    rest, u64_min((uint64_t)size + 2, rest.size));
			continue;
		}
		buffer_append(
		    out, pairs.data, (size_t)(line.data - pairs.data));
		resp_write_null(out, 3);
		pairs = rest;
	}
	buffer_append_slice(out, pairs);
}

static bool
take_row(struct unread_rows *rows, uint32_t *pair_count, struct slice *pairs)
{
	struct slice *part =
	    rows->spooled.size > 0 ? &rows->spooled : &rows->later;

	return u32_take(part, pair_count) && sized_take(part, pairs);
}

/* Consumes up to `count` rows, and makes the reply from them. */
static void
write_page(struct search_reply *reply, struct unread_rows *rows, uint64_t count,
    uint64_t total)
{
	struct buffer *out = &reply->bytes;
	size_t written = 0;
	struct slice pairs;
	uint32_t pair_count;

	while (written < count && take_row(rows, &pair_count, &pairs) &&
	    reply_reserve(reply, pairs.size)) {
		if (reply->protocol == 3) {
			resp_write_map(out, reply->protocol, 2);
			resp_write_simple(out, "extra_attributes");
			resp_write_map(out, reply->protocol, pair_count);
			append_in_resp3(out, pairs);
			reply_end_result(out);
		} else {
			resp_write_map(out, reply->protocol, pair_count);
			buffer_append_slice(out, pairs);
		}
		written++;
	}
	reply_enclose(out, reply->protocol, written, total);
}

void
cursors_write_rows(
    struct search_reply *reply, struct slice rows, uint64_t total)
{
	write_page(
	    reply, &(struct unread_rows){.later = rows}, UINT64_MAX, total);
}

static bool
append_to_file(struct cursors *cursors, struct cursor_rows *rows)
{
	struct slice bytes = buffer_slice(&rows->later);
	struct error ignored;

	if (cursors->directory == NULL || !disk_has_room(cursors, bytes.size))
		return false;
	if (rows->spooled != NULL)
		return spool_buffer_append(rows->spooled, bytes);
	if (cursors->spool == NULL &&
	    spool_file_open(cursors->directory, &cursors->spool, &ignored) !=
		STATUS_OK)
		return false;
	rows->spooled = spool_buffer_create_mapped(
	    cursors->spool, bytes, bytes.size, SPOOL_REGION_BYTES);
	return rows->spooled != NULL;
}

static bool
fits_memory(const struct cursors *cursors, const struct cursor_rows *rows)
{
	return cursors->bytes + sizeof(struct cursor) +
	    buffer_size(&rows->later) <=
	    cursors->bytes_max;
}

/* Rows that cannot be written stay in memory, so a full disk is tolerated. */
static void
spool_rows(struct cursor_rows *rows, struct search_command *command)
{
	struct cursors *cursors = command->setup.cursors;

	rows->is_disk_short =
	    rows->is_disk_short || !append_to_file(cursors, rows);
	if (!rows->is_disk_short) {
		budget_refund(&command->budget, buffer_size(&rows->later));
		buffer_clear(&rows->later, SIZE_MAX);
	}
	if (!fits_memory(cursors, rows))
		budget_fail(&command->budget,
		    "ERR the open cursors would exceed their %zu MiB of memory "
		    "and their room on the disk; read or delete some, or free "
		    "some space",
		    cursors->bytes_max >> 20);
}

void
cursor_rows_add(
    struct cursor_rows *rows, struct search_command *command, struct slice row)
{
	if (!budget_charge(&command->budget, row.size) ||
	    !budget_spend(&command->budget, row.size / 16))
		return;
	buffer_append_slice(&rows->later, row);
	if (buffer_size(&rows->later) >= SPOOL_AFTER_BYTES)
		spool_rows(rows, command);
}

void
cursor_rows_deinit(struct cursor_rows *rows)
{
	spool_buffer_close(rows->spooled);
	buffer_deinit(&rows->later);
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

static uint64_t
add_cursor(struct search_command *command, struct cursor_rows *rows,
    uint64_t total, const struct cursor_options *options)
{
	struct cursor_name name = {.index_hash = command->setup.index_hash};
	struct cursors *cursors = command->setup.cursors;
	struct slice later = buffer_slice(&rows->later);
	size_t bytes = sizeof(struct cursor) + later.size;
	struct cursor *cursor;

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
	cursor->spooled = rows->spooled;
	rows->spooled = NULL;
	cursor->later =
	    slice_of(memcpy(cursor->rows, later.data, later.size), later.size);
	cursors->bytes += bytes;
	return name.id;
}

void
cursors_open(struct search_command *command, struct cursor_rows *rows,
    uint64_t total, const struct cursor_options *options)
{
	bool has_rows = rows->spooled != NULL || buffer_size(&rows->later) > 0;

	if (has_rows &&
	    (rows->spooled != NULL ||
		!fits_memory(command->setup.cursors, rows)))
		spool_rows(rows, command);
	write_id(&command->reply,
	    has_rows && budget_is_ok(&command->budget)
		? add_cursor(command, rows, total, options)
		: 0);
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

struct page_read {
	struct search_reply *reply;
	struct unread_rows *rows;
	uint64_t count;
	uint64_t total;
};

static enum status
read_page(void *context, struct error *err)
{
	const struct page_read *page = context;

	write_page(page->reply, page->rows, page->count, page->total);
	return STATUS_OK;
}

/* A read that fails consumes nothing, so it can be repeated with fewer rows. */
static void
read_cursor(struct search_command *command, struct cursor *cursor)
{
	const struct cursor_call *call = command->state;
	struct unread_rows rows = {.later = cursor->later};
	struct page_read page = {&command->reply, &rows,
	    call->count > 0 ? call->count : cursor->options.count,
	    cursor->total};
	struct error cause;
	bool has_more;

	if (cursor->spooled != NULL)
		rows.spooled = spool_buffer_slice(cursor->spooled);
	if (bus_guard_run(read_page, &page, &cause) != STATUS_OK)
		budget_fail(&command->budget,
		    "ERR cannot read the cursor's file: %s", cause.text);
	if (!budget_is_ok(&command->budget))
		return;
	has_more = rows.spooled.size > 0 || rows.later.size > 0;
	write_id(&command->reply, has_more ? call->name.id : 0);
	cursor->later = rows.later;
	if (!has_more) {
		remove_cursor(command->setup.cursors, cursor);
	} else if (rows.spooled.size > 0) {
		spool_buffer_discard(cursor->spooled,
		    spool_buffer_size(cursor->spooled) - rows.spooled.size);
	} else {
		spool_buffer_close(cursor->spooled);
		cursor->spooled = NULL;
	}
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
