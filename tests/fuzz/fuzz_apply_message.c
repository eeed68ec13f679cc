/*
 * Payloads of APPLY and STATE. What decodes is the same, to the very byte,
 * when it is built again of what it is said to hold.
 */
#include <string.h>

#include "common/base/mem.h"
#include "common/protocols/workers/apply_message.h"
#include "tests/fuzz/fuzz.h"

static void
request(struct slice bytes)
{
	struct apply_request request;
	struct buffer again = {0};
	struct apply_entry entry;
	struct error err;
	uint64_t index;

	if (apply_request_decode(bytes, &request, &err) != STATUS_OK)
		return;
	CHECK(request.entry_count > 0);
	index = request.first_index;
	apply_request_start(&again, index, request.wants_answers);
	while (apply_request_next(&request, &entry)) {
		CHECK(entry.index == index++);
		CHECK(apply_request_add(&again, entry.term, entry.bundle));
	}
	CHECK(request.entry_count == 0);
	CHECK(slice_equal(buffer_slice(&again), bytes));
	buffer_deinit(&again);
}

static void
take_entry(struct apply_reply *reply, struct apply_reply_builder *builder,
    uint32_t batches)
{
	struct slice content;
	enum status status;

	for (; batches > 0; batches--) {
		CHECK(apply_reply_next_answer(reply, &status, &content));
		apply_reply_answer(builder, status, content);
	}
	apply_reply_end_entry(builder);
}

static void
reply(struct slice bytes)
{
	struct apply_reply_builder builder;
	struct error refusal = {0};
	struct buffer again = {0};
	struct apply_reply reply;
	struct error err;
	uint32_t batches;
	uint32_t entries = 0;

	if (apply_reply_decode(bytes, &reply, &err) != STATUS_OK)
		return;
	apply_reply_start(&builder, reply.answers.size > 0);
	for (; apply_reply_next_entry(&reply, &batches); entries++)
		take_entry(&reply, &builder, batches);
	CHECK(entries == 0 || entries == reply.entry_count);
	builder.entry_count = reply.entry_count;
	refusal.code = reply.status;
	/* Only as much text as there may be, and some with any refusal. */
	if (reply.text.size < sizeof(refusal.text) &&
	    (reply.status != STATUS_OK || reply.text.size == 0) &&
	    memchr(reply.text.data, 0, reply.text.size) == NULL) {
		memcpy(refusal.text, reply.text.data, reply.text.size);
		apply_reply_finish(&builder, &reply.progress, &refusal, &again);
		CHECK(slice_equal(buffer_slice(&again), bytes));
	}
	buffer_deinit(&builder.answers);
	buffer_deinit(&again);
}

static void
state(struct slice bytes)
{
	uint8_t again[APPLY_STATE_BYTES];
	struct apply_state state;
	struct error err;

	if (apply_state_decode(bytes, &state, &err) != STATUS_OK)
		return;
	apply_state_encode(&state, again);
	CHECK(slice_equal(bytes, slice_of(again, sizeof(again))));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *bytes = fuzz_copy(slice_of(data, size));

	request(slice_of(bytes, size));
	reply(slice_of(bytes, size));
	state(slice_of(bytes, size));
	mem_free(bytes);
	return 0;
}
