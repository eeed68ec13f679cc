#include "common/protocols/workers/apply_message.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/command/bundle.h"
#include "common/engine/command/features.h"
#include "common/ipc/message.h"

#define REQUEST_HEADER_BYTES 16
#define ENTRY_HEADER_BYTES 12
#define REPLY_HEADER_BYTES 28
#define ANSWER_HEADER_BYTES 6
#define ANSWERS_KEEP_BYTES_MAX (1u << 20)

/*
 * Once so many bytes are answers, no further entry is begun: the largest reply
 * to a batch then has room, whatever else its entry holds.
 */
#define ANSWERS_FULL_BYTES (32u << 10)

/* What answers may take, with room for a refusal and all empty answers. */
#define ANSWERS_BYTES_MAX \
	(IPC_PAYLOAD_BYTES_MAX - REPLY_HEADER_BYTES - ERROR_TEXT_BYTES_MAX)

_Static_assert(ANSWERS_FULL_BYTES + sizeof(uint32_t) +
	    (size_t)BUNDLE_BATCHES_MAX * ANSWER_HEADER_BYTES +
	    REPLY_BYTES_MAX <=
	ANSWERS_BYTES_MAX,
    "the largest reply has room");
_Static_assert(BUNDLE_BYTES_MAX + REQUEST_HEADER_BYTES + ENTRY_HEADER_BYTES <=
	IPC_PAYLOAD_BYTES_MAX,
    "the largest bundle has room");

static bool
take_entry(struct slice *input, struct apply_entry *out)
{
	uint32_t size;

	return u64_take(input, &out->term) && u32_take(input, &size) &&
	    out->term > 0 && size <= BUNDLE_BYTES_MAX &&
	    bytes_take(input, size, &out->bundle);
}

enum status
apply_request_decode(
    struct slice bytes, struct apply_request *out, struct error *err)
{
	struct apply_entry entry;
	struct slice rest;
	uint32_t wants;
	uint32_t zero;

	*out = (struct apply_request){0};
	if (!u64_take(&bytes, &out->first_index) || !u32_take(&bytes, &wants) ||
	    !u32_take(&bytes, &zero) || out->first_index == 0 || wants > 1 ||
	    zero != 0)
		return error_set(
		    err, STATUS_INVALID, "APPLY: malformed header");
	out->wants_answers = wants != 0;
	out->entries = bytes;
	rest = bytes;
	while (rest.size > 0) {
		if (!take_entry(&rest, &entry))
			return error_set(err, STATUS_INVALID,
			    "APPLY: entry %u is truncated or malformed",
			    out->entry_count);
		out->entry_count++;
	}
	if (out->entry_count == 0 ||
	    out->first_index > UINT64_MAX - out->entry_count)
		return error_set(err, STATUS_INVALID,
		    "APPLY: invalid range of %u entries starting at %llu",
		    out->entry_count, (unsigned long long)out->first_index);
	return STATUS_OK;
}

bool
apply_request_next(struct apply_request *request, struct apply_entry *out)
{
	if (request->entries.size == 0)
		return false;
	CHECK(take_entry(&request->entries, out));
	out->index = request->first_index++;
	request->entry_count--;
	return true;
}

void
apply_request_start(
    struct buffer *out, uint64_t first_index, bool wants_answers)
{
	uint8_t header[REQUEST_HEADER_BYTES] = {0};

	CHECK(first_index > 0);
	buffer_clear(out, ANSWERS_KEEP_BYTES_MAX);
	u64_store(header, first_index);
	u32_store(header + 8, wants_answers);
	buffer_append(out, header, sizeof(header));
}

bool
apply_request_add(struct buffer *out, uint64_t term, struct slice bundle)
{
	uint8_t header[ENTRY_HEADER_BYTES];

	CHECK(term > 0);
	CHECK(bundle.size <= BUNDLE_BYTES_MAX);
	if (buffer_size(out) + sizeof(header) + bundle.size >
	    IPC_PAYLOAD_BYTES_MAX)
		return false;
	u64_store(header, term);
	u32_store(header + 8, (uint32_t)bundle.size);
	buffer_append(out, header, sizeof(header));
	buffer_append_slice(out, bundle);
	return true;
}

static void
begin_entry(struct apply_reply_builder *builder)
{
	builder->batch_count = 0;
	builder->entry_start = buffer_size(&builder->answers);
	if (!builder->wants_answers)
		return;
	(void)buffer_reserve(&builder->answers, sizeof(uint32_t));
	buffer_commit(&builder->answers, sizeof(uint32_t));
}

void
apply_reply_start(struct apply_reply_builder *builder, bool wants_answers)
{
	*builder = (struct apply_reply_builder){.wants_answers = wants_answers};
	begin_entry(builder);
}

bool
apply_reply_is_full(const struct apply_reply_builder *builder)
{
	return buffer_size(&builder->answers) > ANSWERS_FULL_BYTES;
}

void
apply_reply_answer(struct apply_reply_builder *builder, enum status status,
    struct slice content)
{
	uint8_t header[ANSWER_HEADER_BYTES];
	size_t left;

	if (!builder->wants_answers)
		return;
	CHECK(builder->batch_count < BUNDLE_BATCHES_MAX);
	left = ANSWERS_BYTES_MAX - buffer_size(&builder->answers) -
	    (BUNDLE_BATCHES_MAX - builder->batch_count) * ANSWER_HEADER_BYTES;
	if (content.size > left) {
		status = STATUS_UNKNOWN;
		content = SLICE_EMPTY;
	}
	u16_store(header, (uint16_t)status);
	u32_store(header + 2, (uint32_t)content.size);
	buffer_append(&builder->answers, header, sizeof(header));
	buffer_append_slice(&builder->answers, content);
	builder->batch_count++;
}

void
apply_reply_end_entry(struct apply_reply_builder *builder)
{
	if (builder->wants_answers)
		u32_store(builder->answers.data + builder->answers.start +
			builder->entry_start,
		    builder->batch_count);
	builder->entry_count++;
	begin_entry(builder);
}

void
apply_reply_finish(struct apply_reply_builder *builder,
    const struct apply_progress *progress, const struct error *refusal,
    struct buffer *out)
{
	uint8_t header[REPLY_HEADER_BYTES] = {0};
	struct slice text = refusal->code == STATUS_OK
	    ? SLICE_EMPTY
	    : slice_of_string(refusal->text);
	struct slice answers = buffer_slice(&builder->answers);

	/* The entry that was begun is none. */
	answers.size = builder->entry_start;
	u64_store(header, progress->applied_index);
	u64_store(header + 8, progress->durable_index);
	u32_store(header + 16, builder->entry_count);
	u16_store(header + 20, (uint16_t)refusal->code);
	header[22] = (uint8_t)progress->space;
	header[23] = progress->is_damaged;
	u32_store(header + 24, (uint32_t)text.size);
	buffer_append(out, header, sizeof(header));
	buffer_append_slice(out, text);
	buffer_append_slice(out, answers);
	buffer_deinit(&builder->answers);
}

static bool
take_status(struct slice *input, enum status *out)
{
	uint16_t number;

	if (!u16_take(input, &number))
		return false;
	*out = (enum status)number;
	return status_name(*out)[0] != '?';
}

/* Whether there are whole answers to so many entries, or none at all. */
static bool
answers_are_whole(struct apply_reply reply)
{
	struct slice content;
	enum status status;
	uint32_t batches;
	uint32_t entries = 0;

	if (reply.answers.size == 0)
		return true;
	for (; reply.answers.size > 0; entries++) {
		if (!u32_take(&reply.answers, &batches) ||
		    batches > BUNDLE_BATCHES_MAX)
			return false;
		for (; batches > 0; batches--) {
			if (!take_status(&reply.answers, &status) ||
			    !sized_take(&reply.answers, &content))
				return false;
		}
	}
	return entries == reply.entry_count;
}

enum status
apply_reply_decode(
    struct slice bytes, struct apply_reply *out, struct error *err)
{
	uint8_t space;
	uint8_t is_damaged;

	*out = (struct apply_reply){0};
	if (!u64_take(&bytes, &out->progress.applied_index) ||
	    !u64_take(&bytes, &out->progress.durable_index) ||
	    !u32_take(&bytes, &out->entry_count) ||
	    !take_status(&bytes, &out->status) || !u8_take(&bytes, &space) ||
	    space > SPACE_HARD || !u8_take(&bytes, &is_damaged) ||
	    is_damaged > 1 || !sized_take(&bytes, &out->text))
		return error_set(
		    err, STATUS_INVALID, "reply to APPLY: malformed header");
	out->progress.space = (enum space_state)space;
	out->progress.is_damaged = is_damaged == 1;
	out->answers = bytes;
	if (!answers_are_whole(*out))
		return error_set(err, STATUS_INVALID,
		    "reply to APPLY: truncated or malformed results");
	return STATUS_OK;
}

bool
apply_reply_next_entry(struct apply_reply *reply, uint32_t *batch_count)
{
	return u32_take(&reply->answers, batch_count);
}

bool
apply_reply_next_answer(
    struct apply_reply *reply, enum status *status, struct slice *content)
{
	return take_status(&reply->answers, status) &&
	    sized_take(&reply->answers, content);
}

#define STATE_IS_LIVE UINT64_C(1)
#define STATE_IS_NEW (UINT64_C(1) << 4)

/* Leaves the bits of the flags free. */
static uint64_t
encode_features(uint32_t features)
{
	unsigned version = features_version(features);

	return (uint64_t)(version - 1) << 1 |
	    (version == FEATURE_SET_VERSION ? (uint64_t)features << 32 : 0);
}

static enum status
decode_features(uint64_t bits, uint32_t *out, struct error *err)
{
	unsigned version = (unsigned)(bits >> 1 & 7) + 1;

	*out = version < FEATURE_SET_VERSION ? features_of_version(version)
					     : (uint32_t)(bits >> 32);
	if (encode_features(*out) != bits)
		return error_set(
		    err, STATUS_INVALID, "STATE: inconsistent fields");
	if (version == FEATURE_SET_VERSION &&
	    features_check_listed(*out, err) != STATUS_OK)
		return error_wrap(err, "STATE");
	return STATUS_OK;
}

void
apply_state_encode(
    const struct apply_state *state, uint8_t bytes[APPLY_STATE_BYTES])
{
	const uint64_t fields[] = {state->applied_index, state->applied_term,
	    state->applied_batches, state->durable_index, state->durable_term,
	    state->sequence, state->store_clock_ms,
	    (state->is_live ? STATE_IS_LIVE : 0) |
		(state->is_new ? STATE_IS_NEW : 0) |
		encode_features(state->features),
	    state->disk_floor_bytes};

	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		u64_store(bytes + 8 * i, fields[i]);
	memcpy(bytes + sizeof(fields), state->store_id, APPLY_STORE_ID_BYTES);
}

enum status
apply_state_decode(
    struct slice bytes, struct apply_state *out, struct error *err)
{
	uint64_t bits;
	uint64_t *const fields[] = {&out->applied_index, &out->applied_term,
	    &out->applied_batches, &out->durable_index, &out->durable_term,
	    &out->sequence, &out->store_clock_ms, &bits,
	    &out->disk_floor_bytes};

	*out = (struct apply_state){0};
	if (bytes.size != APPLY_STATE_BYTES)
		return error_set(
		    err, STATUS_INVALID, "STATE: %zu bytes", bytes.size);
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		CHECK(u64_take(&bytes, fields[i]));
	memcpy(out->store_id, bytes.data, APPLY_STORE_ID_BYTES);
	out->is_live = (bits & STATE_IS_LIVE) != 0;
	out->is_new = (bits & STATE_IS_NEW) != 0;
	if (out->durable_index > out->applied_index)
		return error_set(
		    err, STATUS_INVALID, "STATE: inconsistent fields");
	return decode_features(
	    bits & ~(STATE_IS_LIVE | STATE_IS_NEW), &out->features, err);
}
