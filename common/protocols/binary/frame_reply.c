#include "common/protocols/binary/frame_reply.h"

#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_export.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

/*
 * A detail is sent as a prefix of the text, because released clients refuse a
 * longer payload, and would not know what to do after a new status.
 */
static const struct {
	enum frame_status status;
	const char *prefix;
} details[FRAME_DETAIL_COUNT] = {
    [FRAME_DETAIL_NONE] = {.prefix = ""},
    [FRAME_DETAIL_OVER_QUOTA] = {FRAME_STATUS_NO_SPACE, "over_quota: "},
    [FRAME_DETAIL_TLS_REQUIRED] = {FRAME_STATUS_FORBIDDEN, "tls_required: "},
    [FRAME_DETAIL_READ_ONLY] = {FRAME_STATUS_FORBIDDEN, "read_only: "},
};

static void
append_entry(struct buffer *out, const struct frame_entry *entry)
{
	u64_append(
	    out, entry->sequence | (uint64_t)entry->type << FRAME_TYPE_SHIFT);
	u64_append(out, entry->ttl_ms);
	sized_append(out, entry->value);
}

static void
append_result(struct buffer *out, const struct frame_result *result)
{
	unsigned bits = (result->affected ? FRAME_RESULT_AFFECTED : 0) |
	    (result->has_old ? FRAME_RESULT_HAS_OLD : 0) |
	    (result->has_number ? FRAME_RESULT_HAS_NUMBER : 0);

	buffer_append_byte(out, (uint8_t)bits);
	u64_append(out, result->sequence);
	if (result->has_old)
		sized_append(out, result->old);
	if (result->has_number)
		u64_append(out, (uint64_t)result->number);
}

void
frame_reply_failure(struct buffer *out, uint8_t opcode, uint64_t id,
    const struct frame_failure *failure)
{
	struct slice prefix = slice_of_string(details[failure->detail].prefix);
	size_t mark = frame_begin(
	    out, FRAME_MAGIC_REPLY, opcode, (uint8_t)failure->status, id);

	CHECK(failure->status != FRAME_STATUS_OK);
	buffer_append_byte(out, failure->outcome);
	u32_append(out, failure->retry_after_ms);
	u32_append(out, failure->index);
	u32_append(out, (uint32_t)(prefix.size + failure->text.size));
	buffer_append_slice(out, prefix);
	buffer_append_slice(out, failure->text);
	frame_end(out, mark);
}

static size_t
begin(struct buffer *out, uint8_t opcode, uint64_t id)
{
	return frame_begin(out, FRAME_MAGIC_REPLY, opcode, FRAME_STATUS_OK, id);
}

void
frame_reply_bytes(
    struct buffer *out, uint8_t opcode, uint64_t id, struct slice bytes)
{
	size_t mark = begin(out, opcode, id);

	buffer_append_slice(out, bytes);
	frame_end(out, mark);
}

void
frame_reply_ping(struct buffer *out, uint64_t id, struct slice bytes)
{
	frame_reply_bytes(out, FRAME_OPCODE_PING, id, bytes);
}

void
frame_reply_auth(struct buffer *out, uint64_t id, const char *name)
{
	size_t mark = begin(out, FRAME_OPCODE_AUTH, id);

	buffer_append_slice(out, slice_of_string(name));
	frame_end(out, mark);
}

void
frame_reply_get(
    struct buffer *out, uint64_t id, const struct frame_entry *entry)
{
	size_t mark = begin(out, FRAME_OPCODE_GET, id);

	append_entry(out, entry);
	frame_end(out, mark);
}

void
frame_reply_stat(
    struct buffer *out, uint64_t id, const struct frame_entry *entry)
{
	size_t mark = begin(out, FRAME_OPCODE_STAT, id);

	u64_append(out, entry->sequence);
	u64_append(out, entry->ttl_ms);
	u64_append(out, entry->value.size);
	frame_end(out, mark);
}

void
frame_reply_result(struct buffer *out, uint8_t opcode, uint64_t id,
    const struct frame_result *result)
{
	size_t mark = begin(out, opcode, id);

	append_result(out, result);
	frame_end(out, mark);
}

void
frame_reply_list_begin(struct frame_reply_list *list, struct buffer *out,
    uint8_t opcode, uint64_t id)
{
	*list = (struct frame_reply_list){.out = out};
	list->mark = begin(out, opcode, id);
	list->count_at = buffer_size(out);
	u32_append(out, 0);
}

void
frame_reply_list_add_pair(
    struct frame_reply_list *list, const char *name, struct slice value)
{
	sized_append(list->out, slice_of_string(name));
	sized_append(list->out, value);
	list->count++;
}

void
frame_reply_list_add_value(
    struct frame_reply_list *list, const struct frame_entry *entry)
{
	buffer_append_byte(list->out, entry->state);
	if (entry->state == FRAME_KEY_FOUND)
		append_entry(list->out, entry);
	list->count++;
}

void
frame_reply_list_add_entry(
    struct frame_reply_list *list, const struct frame_entry *entry)
{
	sized_append(list->out, entry->key);
	append_entry(list->out, entry);
	list->count++;
}

void
frame_reply_list_add_event(
    struct frame_reply_list *list, const struct frame_event *event)
{
	frame_event_append(list->out, event);
	list->count++;
}

void
frame_reply_list_add_result(
    struct frame_reply_list *list, const struct frame_result *result)
{
	append_result(list->out, result);
	list->count++;
}

size_t
frame_reply_list_bytes(const struct frame_reply_list *list)
{
	return buffer_size(list->out) - list->mark - FRAME_HEADER_BYTES;
}

void
frame_reply_list_end(struct frame_reply_list *list)
{
	u32_store(
	    list->out->data + list->out->start + list->count_at, list->count);
	frame_end(list->out, list->mark);
}

void
frame_reply_list_end_scan(
    struct frame_reply_list *list, bool more, struct slice next)
{
	buffer_append_byte(list->out, more);
	sized_append(list->out, more ? next : SLICE_EMPTY);
	frame_reply_list_end(list);
}

static bool
take_entry(struct slice *input, struct frame_entry *out)
{
	if (!u64_take(input, &out->sequence) ||
	    !u64_take(input, &out->ttl_ms) || !sized_take(input, &out->value))
		return false;
	out->type = (uint8_t)(out->sequence >> FRAME_TYPE_SHIFT);
	out->sequence &= (UINT64_C(1) << FRAME_TYPE_SHIFT) - 1;
	return true;
}

bool
frame_reply_is_evicting(const struct frame_reply *reply, unsigned database)
{
	struct slice list = frame_reply_info(reply, "evicting_databases");
	struct slice name;
	char number[16];

	snprintf(number, sizeof(number), "%u", database);
	while (list.size > 0) {
		(void)text_cut(&list, ',', &name);
		if (slice_equal(name, slice_of_string(number)))
			return true;
	}
	return false;
}

bool
frame_reply_next_pair(
    struct slice *list, struct slice *name, struct slice *value)
{
	return sized_take(list, name) && sized_take(list, value);
}

struct slice
frame_reply_info(const struct frame_reply *reply, const char *name)
{
	struct slice list = reply->list;
	struct slice found;
	struct slice value;

	while (frame_reply_next_pair(&list, &found, &value))
		if (slice_equal(found, slice_of_string(name)))
			return value;
	return SLICE_EMPTY;
}

bool
frame_reply_next_value(struct slice *list, struct frame_entry *out)
{
	*out = (struct frame_entry){0};
	if (!u8_take(list, &out->state) || out->state > FRAME_KEY_OMITTED)
		return false;
	return out->state != FRAME_KEY_FOUND || take_entry(list, out);
}

bool
frame_reply_next_entry(struct slice *list, struct frame_entry *out)
{
	*out = (struct frame_entry){0};
	return sized_take(list, &out->key) && take_entry(list, out);
}

bool
frame_reply_next_result(struct slice *list, struct frame_result *out)
{
	uint8_t bits;
	uint64_t number;

	*out = (struct frame_result){0};
	if (!u8_take(list, &bits) || !u64_take(list, &out->sequence))
		return false;
	out->affected = bits & FRAME_RESULT_AFFECTED;
	out->has_old = bits & FRAME_RESULT_HAS_OLD;
	out->has_number = bits & FRAME_RESULT_HAS_NUMBER;
	if (out->has_old && !sized_take(list, &out->old))
		return false;
	if (!out->has_number)
		return true;
	if (!u64_take(list, &number))
		return false;
	memcpy(&out->number, &number, sizeof(number));
	return true;
}

/*
 * Walks over the items, so that whoever takes them later need not check;
 * *input is then what stands behind them.
 */
static bool
take_list(struct slice *input, struct frame_reply *out)
{
	const uint8_t *first;

	if (!u32_take(input, &out->count))
		return false;
	first = input->data;
	for (uint32_t i = 0; i < out->count; i++) {
		struct frame_entry entry;
		struct frame_result result;
		struct frame_event event;
		struct frame_export_item item;
		struct slice name;
		bool ok;

		switch (out->opcode) {
		case FRAME_OPCODE_INFO:
			ok = frame_reply_next_pair(input, &name, &entry.value);
			break;
		case FRAME_OPCODE_MULTI_GET:
			ok = frame_reply_next_value(input, &entry);
			break;
		case FRAME_OPCODE_SCAN:
		case FRAME_OPCODE_LIST:
			ok = frame_reply_next_entry(input, &entry);
			break;
		case FRAME_OPCODE_WATCH:
			ok = frame_event_next(input, &event);
			break;
		case FRAME_OPCODE_EXPORT:
			ok = frame_export_next(input, &item);
			break;
		default:
			ok = frame_reply_next_result(input, &result);
			break;
		}
		if (!ok)
			return false;
	}
	out->list = slice_of(first, (size_t)(input->data - first));
	return true;
}

static bool
take_success(struct slice *payload, struct frame_reply *out)
{
	uint8_t more;

	switch (out->opcode) {
	case FRAME_OPCODE_PING:
	case FRAME_OPCODE_AUTH:
	case FRAME_OPCODE_SHARD:
	case FRAME_OPCODE_PUBLISH:
	case FRAME_OPCODE_MOVE:
	case FRAME_OPCODE_SIZES:
	case FRAME_OPCODE_BACKUP:
	case FRAME_OPCODE_FENCES:
	case FRAME_OPCODE_IMPORT_SOURCE:
	case FRAME_OPCODE_LOG_DELETION:
		return bytes_take(payload, payload->size, &out->bytes);
	case FRAME_OPCODE_GET:
		return take_entry(payload, &out->entry);
	case FRAME_OPCODE_STAT:
		return u64_take(payload, &out->entry.sequence) &&
		    u64_take(payload, &out->entry.ttl_ms) &&
		    u64_take(payload, &out->value_bytes);
	case FRAME_OPCODE_SCAN:
	case FRAME_OPCODE_LIST:
		if (!take_list(payload, out) || !u8_take(payload, &more) ||
		    !sized_take(payload, &out->next))
			return false;
		out->more = more != 0;
		return true;
	case FRAME_OPCODE_INFO:
	case FRAME_OPCODE_MULTI_GET:
	case FRAME_OPCODE_WATCH:
	case FRAME_OPCODE_EXPORT:
	case FRAME_OPCODE_BATCH:
		return take_list(payload, out);
	default:
		return frame_opcode_is_write(out->opcode) &&
		    frame_reply_next_result(payload, &out->result);
	}
}

/* Returns the detail, and removes its prefix from `text`. */
static enum frame_detail
decode_detail(enum frame_status status, struct slice *text)
{
	for (unsigned i = FRAME_DETAIL_NONE + 1; i < FRAME_DETAIL_COUNT; i++)
		if (details[i].status == status &&
		    text_take(text, details[i].prefix))
			return (enum frame_detail)i;
	return FRAME_DETAIL_NONE;
}

enum status
frame_reply_decode(
    const struct frame *frame, struct frame_reply *out, struct error *err)
{
	struct slice payload = frame->payload;
	struct frame_failure *failure = &out->failure;
	bool ok;

	*out = (struct frame_reply){.id = frame->id, .opcode = frame->opcode};
	if (frame->version != FRAME_VERSION)
		return error_set(err, STATUS_VERSION,
		    "the server speaks version %u of the protocol, not %u",
		    frame->version, FRAME_VERSION);
	failure->status = (enum frame_status)frame->code;
	if (failure->status == FRAME_STATUS_OK)
		ok = take_success(&payload, out);
	else
		ok = u8_take(&payload, &failure->outcome) &&
		    u32_take(&payload, &failure->retry_after_ms) &&
		    u32_take(&payload, &failure->index) &&
		    sized_take(&payload, &failure->text);
	if (!ok || payload.size != 0)
		return error_set(err, STATUS_CORRUPT, "malformed reply to %s",
		    frame_opcode_name(frame->opcode));
	if (failure->text.size > 0)
		failure->detail =
		    decode_detail(failure->status, &failure->text);
	return STATUS_OK;
}

struct frame_result
frame_reply_last_result(const struct frame_reply *reply)
{
	struct frame_result last = reply->result;
	struct slice list = reply->list;

	for (struct frame_result next; frame_reply_next_result(&list, &next);)
		last = next;
	return last;
}
