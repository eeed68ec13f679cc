#include "common/client/redis/redis_reply.h"

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/protocols/resp/resp_reply.h"

static bool
has_text(enum redis_reply_type type)
{
	return type == REDIS_REPLY_STATUS || type == REDIS_REPLY_ERROR ||
	    type == REDIS_REPLY_TEXT;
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

/* Returns false for a type of RESP3, and for an array that nests too deeply. */
static bool
add_item(struct redis_reply_reader *reader, struct slice bytes,
    const struct resp_token *token)
{
	struct redis_reply item = {.type = token->type,
	    .span = 1,
	    .integer = token->number,
	    .text = token->text};

	if (strchr("+-:$*", token->type) == NULL)
		return false;
	if (item.type != REDIS_REPLY_INTEGER && token->number < 0)
		item.type = REDIS_REPLY_NIL;
	if (item.type == REDIS_REPLY_ARRAY) {
		if (reader->depth == REDIS_REPLY_DEPTH_MAX)
			return false;
		item.count = (uint32_t)token->number;
	}
	/* The bytes may move until the rest has come. */
	if (has_text(item.type))
		item.integer = item.text.data - bytes.data;
	reader->items = array_grow(reader->items, reader->count, sizeof(item));
	reader->items[reader->count++] = item;
	if (item.count > 0)
		reader->arrays[reader->depth++] =
		    (struct redis_reply_array){reader->count - 1, item.count};
	else
		close_arrays(reader);
	return true;
}

/* Texts are where the bytes are now. */
static void
place_texts(struct redis_reply_reader *reader, struct slice bytes)
{
	for (uint32_t i = 0; i < reader->count; i++) {
		struct redis_reply *item = &reader->items[i];

		if (!has_text(item->type))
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
	do {
		struct slice line = text_behind(bytes, reader->position);
		struct slice rest = line;
		struct resp_token token;
		enum resp_read read = resp_reply_next(&rest, &token);

		if (read == RESP_READ_INCOMPLETE)
			return STATUS_OK;
		if (read != RESP_READ_OK || !add_item(reader, bytes, &token)) {
			rest = line;
			(void)text_cut_line(&rest, &line);
			return error_set(err, STATUS_INVALID,
			    "invalid Redis reply: \"%.*s\"",
			    TEXT_SHOWN(line, 60));
		}
		reader->position = bytes.size - rest.size;
	} while (reader->depth > 0);
	place_texts(reader, bytes);
	*out = reader->items;
	*size = reader->position;
	reader->position = reader->count = 0;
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
