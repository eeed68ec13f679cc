#include "common/protocols/search/search_message.h"

#include "common/codec/append.h"

#define SEARCH_MESSAGE_VERSION 1

void
search_request_encode(struct buffer *out, const struct search_request *request)
{
	buffer_append_byte(out, SEARCH_MESSAGE_VERSION);
	buffer_append_byte(out, (uint8_t)request->verb);
	buffer_append_byte(out, request->protocol);
	buffer_append_byte(out, request->database);
	varint_sized_append(out, request->index);
	u64_append(out, request->definition_hash);
	varint_append(out, request->waited_ms);
	varint_append(out, request->fresh_ns);
	varint_append(out, request->request_timeout_ms);
	search_words_append(out, request->words, request->word_count);
}

static bool
take_request(
    struct slice *bytes, struct arena *memory, struct search_request *out)
{
	uint8_t version;
	uint8_t verb;

	if (!u8_take(bytes, &version) || version != SEARCH_MESSAGE_VERSION ||
	    !u8_take(bytes, &verb) || verb >= SEARCH_VERB_COUNT)
		return false;
	out->verb = verb;
	return u8_take(bytes, &out->protocol) &&
	    (out->protocol == 2 || out->protocol == 3) &&
	    u8_take(bytes, &out->database) &&
	    varint_sized_take(bytes, &out->index) &&
	    u64_take(bytes, &out->definition_hash) &&
	    varint_take(bytes, &out->waited_ms) &&
	    varint_take(bytes, &out->fresh_ns) &&
	    varint_take(bytes, &out->request_timeout_ms) &&
	    search_words_take(bytes, memory, &out->words, &out->word_count) &&
	    (verb != SEARCH_REFUSED || out->word_count == 1);
}

static bool
may_share_message(enum search_verb verb)
{
	return verb == SEARCH_SEARCH || verb == SEARCH_AGGREGATE ||
	    verb == SEARCH_TAGVALS || verb == SEARCH_REFUSED;
}

bool
search_requests_decode(
    struct slice bytes, struct arena *memory, struct search_requests *out)
{
	struct search_request request;
	struct buffer taken = {0};
	bool is_valid;

	out->count = 0;
	do {
		is_valid = out->count++ < SEARCH_REQUESTS_MAX &&
		    take_request(&bytes, memory, &request) &&
		    (may_share_message(request.verb) ||
			(out->count == 1 && bytes.size == 0));
		if (is_valid)
			buffer_append(&taken, &request, sizeof(request));
	} while (is_valid && bytes.size > 0);
	if (is_valid)
		out->all = memcpy(arena_new(memory, buffer_size(&taken)),
		    buffer_slice(&taken).data, buffer_size(&taken));
	buffer_deinit(&taken);
	return is_valid;
}

void
search_words_append(struct buffer *out, const struct slice *words, size_t count)
{
	varint_append(out, count);
	for (size_t i = 0; i < count; i++)
		varint_sized_append(out, words[i]);
}

bool
search_words_take(struct slice *bytes, struct arena *memory,
    const struct slice **words, size_t *count)
{
	struct slice *taken;
	uint64_t claimed;

	if (!varint_take(bytes, &claimed) || claimed > bytes->size)
		return false;
	taken = arena_new(memory, (claimed + 1) * sizeof(*taken));
	for (size_t i = 0; i < claimed; i++)
		if (!varint_sized_take(bytes, &taken[i]))
			return false;
	*words = taken;
	*count = claimed;
	return true;
}
