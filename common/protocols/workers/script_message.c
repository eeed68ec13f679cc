#include "common/protocols/workers/script_message.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/ipc/message.h"

enum {
	BY_DIGEST = 1,
	ONLY_READS = 2,
	IS_RESP3 = 4,
	IS_LIMITED = 8,
	ONLY_LOADS = 16,
	IS_MULTI = 32,
	IS_COMMAND = 64,
	IS_EXTENDED = 128,
	/* These mean nothing else there. */
	REPORTS_CALLS = IS_COMMAND,
	MULTI_REPORTS_CALLS = BY_DIGEST,
	MULTI_TAKES_NAMES = ONLY_LOADS,
	IS_FUNCTION = BY_DIGEST | ONLY_LOADS | IS_EXTENDED,
};

/* In the number of the client. */
#define CLIENT_ID_BITS UINT32_C(0x0003ffff)
#define IS_IMPORT UINT32_C(0x00040000)
#define IS_NO_TOUCH UINT32_C(0x00080000)
#define MARK_BITS UINT32_C(0xffc00000)
#define MARK UINT32_C(0xb1c00000)
#define ALLOWS_BUILDS UINT32_C(0x00100000)
#define REFUSES_CROSS_SLOT UINT32_C(0x00200000)
#define CLIENT_OFFSET 2

/* The size of the fields before the user, the text and the arguments. */
#define HEAD_BYTES (2 + 3 * sizeof(uint32_t))

static int
calls_bit(bool is_multi)
{
	return is_multi ? MULTI_REPORTS_CALLS : REPORTS_CALLS;
}

void
script_request_add(struct buffer *out, const struct script_request *request)
{
	uint8_t *head = buffer_reserve(out, HEAD_BYTES);

	head[0] = (uint8_t)((request->by_digest ? BY_DIGEST : 0) |
	    (request->only_reads ? ONLY_READS : 0) |
	    (request->is_resp3 ? IS_RESP3 : 0) |
	    (request->is_limited ? IS_LIMITED : 0) |
	    (request->only_loads ? ONLY_LOADS : 0) |
	    (request->is_multi ? IS_MULTI : 0) |
	    (request->is_command ? IS_COMMAND : 0) |
	    (request->is_extended ? IS_EXTENDED : 0) |
	    (request->is_function ? IS_FUNCTION : 0) |
	    (request->reports_calls ? calls_bit(request->is_multi) : 0) |
	    (request->takes_names ? MULTI_TAKES_NAMES : 0));
	head[1] = request->database;
	u32_store(head + CLIENT_OFFSET, request->client);
	u32_store(head + 6, request->key_count);
	u32_store(head + 10, request->argument_count);
	buffer_commit(out, HEAD_BYTES);
	sized_append(out, request->user);
	sized_append(out, request->text);
	buffer_append_slice(out, request->arguments);
}

uint32_t
script_client_number(uint64_t client_id, bool refuses_cross_slot,
    bool is_no_touch, bool is_import)
{
	return MARK | ALLOWS_BUILDS |
	    (refuses_cross_slot ? REFUSES_CROSS_SLOT : 0) |
	    (is_no_touch ? IS_NO_TOUCH : 0) | (is_import ? IS_IMPORT : 0) |
	    ((uint32_t)client_id & CLIENT_ID_BITS);
}

static bool
has_client_flag(const struct script_request *request, uint32_t flag)
{
	return (request->client & (MARK_BITS | flag)) == (MARK | flag);
}

bool
script_request_allows_builds(const struct script_request *request)
{
	return has_client_flag(request, ALLOWS_BUILDS);
}

bool
script_request_refuses_cross_slot(const struct script_request *request)
{
	return has_client_flag(request, REFUSES_CROSS_SLOT);
}

bool
script_request_is_import(const struct script_request *request)
{
	return has_client_flag(request, IS_IMPORT);
}

bool
script_request_is_no_touch(const struct script_request *request)
{
	return has_client_flag(request, IS_NO_TOUCH);
}

void
script_request_forbid_builds(struct buffer *request)
{
	uint8_t *client = request->data + request->start + CLIENT_OFFSET;

	u32_store(client, u32_load(client) & ~ALLOWS_BUILDS);
}

/* Whether a MULTI is whole, and has a command at least in each place. */
static bool
is_multi(struct slice text)
{
	struct slice argument;
	uint32_t count;

	while (text.size > 0) {
		if (!u32_take(&text, &count) || count == 0)
			return false;
		for (; count > 0; count--)
			if (!sized_take(&text, &argument))
				return false;
	}
	return true;
}

bool
script_request_next(struct slice *bytes, struct script_request *out)
{
	struct slice argument;
	uint8_t bits;

	if (!u8_take(bytes, &bits) || !u8_take(bytes, &out->database) ||
	    !u32_take(bytes, &out->client) ||
	    !u32_take(bytes, &out->key_count) ||
	    !u32_take(bytes, &out->argument_count) ||
	    out->argument_count > SCRIPT_ARGUMENTS_MAX ||
	    out->key_count > out->argument_count ||
	    !sized_take(bytes, &out->user) || !sized_take(bytes, &out->text))
		return false;
	out->is_multi = (bits & IS_MULTI) != 0;
	out->is_function = (bits & (IS_MULTI | IS_FUNCTION)) == IS_FUNCTION;
	if (out->is_function)
		bits &= (uint8_t)~IS_FUNCTION;
	out->is_extended = (bits & IS_EXTENDED) != 0;
	out->by_digest = !out->is_multi && (bits & BY_DIGEST) != 0;
	out->only_reads = (bits & ONLY_READS) != 0;
	out->is_resp3 = (bits & IS_RESP3) != 0;
	out->is_limited = (bits & IS_LIMITED) != 0;
	out->only_loads = !out->is_multi && (bits & ONLY_LOADS) != 0;
	out->takes_names = out->is_multi && (bits & MULTI_TAKES_NAMES) != 0;
	out->is_command = out->is_multi && (bits & IS_COMMAND) != 0;
	out->reports_calls = (bits & calls_bit(out->is_multi)) != 0;
	out->arguments = *bytes;
	for (uint32_t i = 0; i < out->argument_count; i++)
		if (!sized_take(bytes, &argument))
			return false;
	out->arguments.size -= bytes->size;
	return true;
}

enum status
script_request_check(struct slice bytes, uint32_t *count, struct error *err)
{
	struct script_request request;

	for (*count = 0; bytes.size > 0; ++*count)
		if (*count == SCRIPTS_MAX ||
		    !script_request_next(&bytes, &request) ||
		    (request.is_multi && !is_multi(request.text)))
			return error_set(err, STATUS_INVALID,
			    "SCRIPT: request %u is malformed, or exceeds the "
			    "limit of requests",
			    *count);
	return STATUS_OK;
}

void
script_name_add(
    struct buffer *names, bool is_multi, const struct script_name *name)
{
	buffer_append(names, name->text, SCRIPT_SHA_BYTES - 1);
	if (is_multi)
		u32_append(names, name->command);
}

bool
script_name_take(struct slice *names, bool is_multi, struct script_name *out)
{
	struct slice text;

	*out = (struct script_name){0};
	if (!bytes_take(names, SCRIPT_SHA_BYTES - 1, &text) ||
	    (is_multi && !u32_take(names, &out->command)))
		return false;
	memcpy(out->text, text.data, text.size);
	return true;
}

void
script_result_add(struct buffer *out, const struct script_result *result)
{
	buffer_append_byte(out, (uint8_t)result->outcome);
	u32_append(out, result->set);
	sized_append(out, result->reply);
	sized_append(out, result->new_names);
}

static bool
take_result(struct slice *bytes, struct script_result *out)
{
	uint8_t outcome;

	if (!u8_take(bytes, &outcome) || outcome > SCRIPT_AGAIN ||
	    !u32_take(bytes, &out->set) || out->set >= SCRIPTS_MAX ||
	    !sized_take(bytes, &out->reply) ||
	    !sized_take(bytes, &out->new_names))
		return false;
	out->outcome = (enum script_outcome)outcome;
	return true;
}

static bool
are_refusals(struct slice bytes)
{
	struct script_refusal refusal;

	while (bytes.size > 0)
		if (!script_refusal_take(&bytes, &refusal))
			return false;
	return true;
}

enum status
script_reply_check(struct slice bytes, uint32_t count, struct slice *refusals,
    struct error *err)
{
	struct script_result result;
	struct slice part;
	uint32_t sets = 0;

	for (uint32_t i = 0; i < count; i++) {
		if (!take_result(&bytes, &result))
			return error_set(err, STATUS_INVALID,
			    "reply to SCRIPT: a result is truncated or "
			    "malformed");
		if (result.outcome == SCRIPT_DONE && result.set >= sets)
			sets = result.set + 1;
	}
	for (; sets > 0; sets--)
		if (!sized_take(&bytes, &part))
			return error_set(err, STATUS_INVALID,
			    "reply to SCRIPT: a batch is missing");
	*refusals = bytes;
	for (; bytes.size > 0; count--)
		if (count == 0 || !sized_take(&bytes, &part) ||
		    !are_refusals(part))
			return error_set(err, STATUS_INVALID,
			    "reply to SCRIPT: malformed list of refusals");
	return STATUS_OK;
}

void
script_result_take(struct slice *bytes, struct script_result *out)
{
	CHECK(take_result(bytes, out));
}

void
script_batch_take(struct slice *bytes, struct slice *batch)
{
	CHECK(sized_take(bytes, batch));
}

bool
script_notes_find_build(struct slice notes, struct slice *request)
{
	struct script_refusal note;

	while (script_refusal_take(&notes, &note))
		if (note.access == SCRIPT_BUILD) {
			*request = note.object;
			return true;
		}
	return false;
}

struct slice
script_refusals_decode(struct slice *refusals)
{
	struct slice list = SLICE_EMPTY;

	CHECK(refusals->size == 0 || sized_take(refusals, &list));
	return list;
}

void
script_refusal_add(struct buffer *out, const struct script_refusal *refusal)
{
	buffer_append_byte(out, refusal->access);
	sized_append(out, refusal->object);
}

bool
script_refusal_take(struct slice *bytes, struct script_refusal *out)
{
	return u8_take(bytes, &out->access) && sized_take(bytes, &out->object);
}

void
script_publication_add(
    struct buffer *out, const struct script_publication *publication)
{
	size_t size = 1 + sizeof(uint32_t) + publication->channel.size +
	    publication->text.size;

	buffer_append_byte(out, SCRIPT_PUBLISHED);
	u32_append(out, (uint32_t)size);
	buffer_append_byte(out, publication->is_sharded);
	sized_append(out, publication->channel);
	buffer_append_slice(out, publication->text);
}

bool
script_publication_take(struct slice *bytes, struct script_publication *out)
{
	struct script_refusal next;
	uint8_t is_sharded = 0;

	while (script_refusal_take(bytes, &next)) {
		if (next.access != SCRIPT_PUBLISHED ||
		    !u8_take(&next.object, &is_sharded) ||
		    !sized_take(&next.object, &out->channel))
			continue;
		out->is_sharded = is_sharded != 0;
		out->text = next.object;
		return true;
	}
	return false;
}

void
script_called_add(struct buffer *out, const struct script_called *called,
    const struct slice *words, uint32_t count)
{
	size_t size = 1 + sizeof(uint32_t);

	for (uint32_t i = 0; i < count; i++)
		size += sizeof(uint32_t) + words[i].size;
	buffer_append_byte(out, SCRIPT_CALLED);
	u32_append(out, (uint32_t)size);
	buffer_append_byte(out, called->database);
	u32_append(out, called->left_out);
	for (uint32_t i = 0; i < count; i++)
		sized_append(out, words[i]);
}

bool
script_called_take(struct slice *bytes, struct script_called *out)
{
	struct script_refusal next;

	while (script_refusal_take(bytes, &next)) {
		if (next.access != SCRIPT_CALLED ||
		    !u8_take(&next.object, &out->database) ||
		    !u32_take(&next.object, &out->left_out))
			continue;
		out->words = next.object;
		return true;
	}
	return false;
}

void
script_reply_add_damage(struct buffer *reply, uint32_t count, uint64_t table)
{
	uint8_t number[sizeof(table)];
	const struct script_refusal note = {
	    SCRIPT_DAMAGE, slice_of(number, sizeof(number))};
	const size_t note_bytes = 1 + sizeof(uint32_t) + sizeof(number);
	struct slice last = SLICE_EMPTY;
	struct slice refusals;
	struct error ignored;

	if (buffer_size(reply) + sizeof(uint32_t) + note_bytes >
		IPC_SCRIPT_REPLY_BYTES_MAX ||
	    script_reply_check(
		buffer_slice(reply), count, &refusals, &ignored) != STATUS_OK)
		return;
	if (refusals.size == 0)
		u32_append(reply, 0);
	while (refusals.size > 0)
		last = script_refusals_decode(&refusals);
	/* The last script's part ends the reply, so it can grow in place. */
	u32_store(reply->data + reply->end - last.size - sizeof(uint32_t),
	    (uint32_t)(last.size + note_bytes));
	u64_store(number, table);
	script_refusal_add(reply, &note);
}

uint64_t
script_refusals_find_damage(struct slice refusals)
{
	while (refusals.size > 0) {
		struct slice part = script_refusals_decode(&refusals);
		struct script_refusal note;
		uint64_t table;

		while (script_refusal_take(&part, &note))
			if (note.access == SCRIPT_DAMAGE &&
			    u64_take(&note.object, &table))
				return table;
	}
	return 0;
}

void
script_cursor_add(struct buffer *out, struct slice cursor)
{
	const struct script_refusal note = {SCRIPT_CURSOR, cursor};

	script_refusal_add(out, &note);
}

bool
script_cursor_take(struct slice *bytes, struct slice *cursor)
{
	struct script_refusal note;

	while (script_refusal_take(bytes, &note)) {
		*cursor = note.object;
		if (note.access == SCRIPT_CURSOR)
			return true;
	}
	return false;
}

void
script_unreadable_add(struct buffer *notes)
{
	script_refusal_add(
	    notes, &(struct script_refusal){SCRIPT_UNREADABLE, SLICE_EMPTY});
}

bool
script_unreadable_find(struct slice notes)
{
	struct script_refusal note;

	while (script_refusal_take(&notes, &note))
		if (note.access == SCRIPT_UNREADABLE)
			return true;
	return false;
}
