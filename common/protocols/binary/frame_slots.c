#include "common/protocols/binary/frame_slots.h"

#include "common/base/text.h"
#include "common/engine/shard/slot_table.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

#define DATABASES_TEXT "the databases other than 0 are on shard "

struct frame_slots
frame_slots_begin(const struct frame_request *request)
{
	return (struct frame_slots){.request = request, .list = request->list};
}

static int
find_range_slot(const struct frame_request *request, unsigned database)
{
	bool is_watch = request->opcode == FRAME_OPCODE_WATCH;

	if ((is_watch || request->opcode == FRAME_OPCODE_EXPORT) &&
	    (request->flags & FRAME_ALL_DATABASES) != 0)
		return request->is_local ? SLOT_LOCAL : SLOT_EVERY;
	if (request->is_local && database == 0)
		return SLOT_LOCAL;
	if (is_watch && (request->flags & FRAME_ONE_KEY) != 0)
		return slot_of_key(database, request->start);
	return is_watch ? slot_of_prefix(database, request->start)
			: slot_of_range(database, request->start, request->end);
}

/* `item` is a request without a list, or a command of a batch. */
static int
find_slot(struct frame_slots *slots, const struct frame_request *item)
{
	unsigned database = slots->request->database;

	switch (item->opcode) {
	case FRAME_OPCODE_PING:
	case FRAME_OPCODE_INFO:
	case FRAME_OPCODE_AUTH:
	case FRAME_OPCODE_SHARD:
	case FRAME_OPCODE_PUBLISH:
	case FRAME_OPCODE_MOVE:
	case FRAME_OPCODE_SIZES:
	case FRAME_OPCODE_BACKUP:
	case FRAME_OPCODE_SLOTS:
	case FRAME_OPCODE_STEP:
	case FRAME_OPCODE_FENCES:
	case FRAME_OPCODE_FENCE:
	case FRAME_OPCODE_IMPORT_SOURCE:
	case FRAME_OPCODE_LOG_DELETION:
		return SLOT_NONE;
	case FRAME_OPCODE_SCAN:
	case FRAME_OPCODE_LIST:
	case FRAME_OPCODE_EXPORT:
	case FRAME_OPCODE_WATCH:
	case FRAME_OPCODE_DELETE_RANGE:
		slots->key = item->start;
		return find_range_slot(item, database);
	default:
		slots->key = item->key;
		/* A client may be given an empty key, which has no data. */
		return item->key.size > 0 ? slot_of_key(database, item->key)
					  : SLOT_NONE;
	}
}

bool
frame_slots_next(struct frame_slots *slots, int *slot)
{
	const struct frame_request *request = slots->request;
	struct frame_request item;

	if (request->opcode == FRAME_OPCODE_MULTI_GET) {
		item = (struct frame_request){.opcode = FRAME_OPCODE_GET};
		if (!frame_list_next_key(&slots->list, &item.key))
			return false;
		request = &item;
	} else if (request->opcode == FRAME_OPCODE_BATCH) {
		if (!frame_list_next_command(&slots->list, &item))
			return false;
		request = &item;
	} else if (slots->is_done) {
		return false;
	}
	slots->is_done = true;
	*slot = find_slot(slots, request);
	return true;
}

void
frame_redirect_append(
    struct buffer *text, const struct frame_redirect *redirect)
{
	if (redirect->slot == SLOT_OTHER_DATABASES)
		buffer_printf(text, DATABASES_TEXT);
	else
		buffer_printf(text, "slot %d (of %d-%d) is on shard ",
		    redirect->slot, redirect->first, redirect->last);
	buffer_printf(text, "%u at ", redirect->shard);
	buffer_append_slice(text, redirect->addresses);
}

/* Parses a number below `limit`, and the words that follow it. */
static bool
parse_number(struct slice *text, int limit, const char *suffix, int *out)
{
	size_t size = 0;

	*out = 0;
	while (size < text->size && *out < limit && text->data[size] >= '0' &&
	    text->data[size] <= '9')
		*out = *out * 10 + (text->data[size++] - '0');
	if (size == 0 || *out >= limit)
		return false;
	*text = text_behind(*text, size);
	return text_take(text, suffix);
}

static bool
are_addresses(struct slice text)
{
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] <= ' ' || text.data[i] > '~' ||
		    text.data[i] == '/')
			return false;
	return text.size > 0 && text.data[0] != ',' &&
	    text.size <= FRAME_REDIRECT_ADDRESSES_BYTES_MAX;
}

bool
frame_redirect_parse(struct slice text, struct frame_redirect *out)
{
	int shard;

	out->slot = out->first = out->last = SLOT_OTHER_DATABASES;
	if (!text_take(&text, DATABASES_TEXT) &&
	    !(text_take(&text, "slot ") &&
		parse_number(&text, KEY_SLOTS, " (of ", &out->slot) &&
		parse_number(&text, KEY_SLOTS, "-", &out->first) &&
		parse_number(&text, KEY_SLOTS, ") is on shard ", &out->last)))
		return false;
	if (!parse_number(&text, SHARD_NUMBER_MAX + 1, " at ", &shard))
		return false;
	out->shard = (unsigned)shard;
	out->addresses = text;
	return shard > 0 && out->first <= out->slot && out->slot <= out->last &&
	    are_addresses(text);
}
