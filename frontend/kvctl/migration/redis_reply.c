#include "frontend/kvctl/migration/redis_reply.h"

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"

#define LINE_BYTES_MAX (64u << 10)

static struct redis_reply *
add_item(struct redis_reply_reader *reader)
{
	reader->items =
	    array_grow(reader->items, reader->count, sizeof(*reader->items));
	reader->items[reader->count] = (struct redis_reply){.span = 1};
	return &reader->items[reader->count++];
}

static enum status
no_reply(struct slice line, struct error *err)
{
	return error_set(err, STATUS_INVALID, "invalid Redis reply: \"%.*s\"",
	    TEXT_SHOWN(line, 60));
}

/* Closes arrays whose last element was the item before. */
static void
close_arrays(struct redis_reply_reader *reader)
{
	while (reader->depth > 0) {
		struct redis_reply_array *last =
		    &reader->arrays[reader->depth - 1];

		if (--last->left > 0)
			return;
		reader->items[last->item].span = reader->count - last->item;
		reader->depth--;
	}
}

static enum status
open_array(struct redis_reply_reader *reader, struct slice line,
    struct redis_reply *item, struct error *err)
{
	if (item->integer > UINT32_MAX ||
	    reader->depth == REDIS_REPLY_DEPTH_MAX)
		return no_reply(line, err);
	item->count = (uint32_t)item->integer;
	if (item->count == 0) {
		close_arrays(reader);
		return STATUS_OK;
	}
	reader->arrays[reader->depth++] =
	    (struct redis_reply_array){reader->count - 1, item->count};
	return STATUS_OK;
}

/* Reads one item; *is_there is false, and nothing done, if it is cut short. */
static enum status
read_item(struct redis_reply_reader *reader, struct slice bytes, bool *is_there,
    struct error *err)
{
	static const char marks[] = "+-:$*";
	struct slice rest = text_behind(bytes, reader->position);
	struct redis_reply *item;
	struct slice line;
	const char *mark;

	*is_there = text_cut_line(&rest, &line);
	if (!*is_there)
		return line.size > LINE_BYTES_MAX ? no_reply(line, err)
						  : STATUS_OK;
	mark = line.size > 0 && line.data[0] != '\0'
	    ? strchr(marks, line.data[0])
	    : NULL;
	if (mark == NULL)
		return no_reply(line, err);
	item = add_item(reader);
	item->type = (enum redis_reply_type)(mark - marks);
	item->text = slice_of(line.data + 1, line.size - 1);
	if (item->type >= REDIS_REPLY_INTEGER &&
	    !decimal_parse(item->text, &item->integer))
		return no_reply(line, err);
	if (item->type >= REDIS_REPLY_TEXT && item->integer < 0)
		item->type = REDIS_REPLY_NIL;
	if (item->type >= REDIS_REPLY_INTEGER)
		item->text = SLICE_EMPTY;
	if (item->type == REDIS_REPLY_TEXT) {
		size_t size = (size_t)item->integer;

		if (rest.size < 2 || rest.size - 2 < size) {
			*is_there = false;
			reader->count--;
			return STATUS_OK;
		}
		item->text = slice_of(rest.data, size);
		rest = text_behind(rest, size + 2);
	}
	/* The bytes may move until the rest has come. */
	if (item->type < REDIS_REPLY_INTEGER || item->type == REDIS_REPLY_TEXT)
		item->integer = item->text.data - bytes.data;
	reader->position = bytes.size - rest.size;
	if (item->type == REDIS_REPLY_ARRAY)
		return open_array(reader, line, item, err);
	close_arrays(reader);
	return STATUS_OK;
}

/* Texts are where the bytes are now. */
static void
place_texts(struct redis_reply_reader *reader, struct slice bytes)
{
	for (uint32_t i = 0; i < reader->count; i++) {
		struct redis_reply *item = &reader->items[i];

		if (item->type != REDIS_REPLY_STATUS &&
		    item->type != REDIS_REPLY_ERROR &&
		    item->type != REDIS_REPLY_TEXT)
			continue;
		item->text.data = bytes.data + item->integer;
		item->integer = 0;
	}
}

enum status
redis_reply_read(struct redis_reply_reader *reader, struct slice bytes,
    const struct redis_reply **out, size_t *size, struct error *err)
{
	*out = NULL;
	if (reader->is_done) {
		reader->is_done = false;
		reader->position = 0;
		reader->count = 0;
	}
	do {
		bool is_there;
		enum status status = read_item(reader, bytes, &is_there, err);

		if (status != STATUS_OK || !is_there)
			return status;
	} while (reader->depth > 0);
	place_texts(reader, bytes);
	reader->is_done = true;
	*out = reader->items;
	*size = reader->position;
	return STATUS_OK;
}

void
redis_reply_reader_deinit(struct redis_reply_reader *reader)
{
	mem_free(reader->items);
	*reader = (struct redis_reply_reader){0};
}

const struct redis_reply *
redis_reply_find(const struct redis_reply *map, const char *name)
{
	static const struct redis_reply nil = {
	    .type = REDIS_REPLY_NIL, .span = 1};
	const struct redis_reply *item = redis_reply_first(map);

	for (uint32_t i = 0; i + 1 < map->count; i += 2) {
		const struct redis_reply *value = redis_reply_next(item);

		if (redis_reply_is(item, name))
			return value;
		item = redis_reply_next(value);
	}
	return &nil;
}
