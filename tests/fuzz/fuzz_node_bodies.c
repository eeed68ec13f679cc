/*
 * What stands in envelopes between nodes: each decoder over the input. What
 * decodes encodes to the same bytes, within its kind's bound.
 */
#include "replicator/protocol/charter.h"
#include "replicator/protocol/digest_message.h"
#include "replicator/protocol/forward.h"
#include "replicator/protocol/hello.h"
#include "replicator/protocol/key_message.h"
#include "replicator/protocol/manage.h"
#include "replicator/protocol/piece_message.h"
#include "replicator/protocol/pubsub_message.h"
#include "replicator/protocol/read_message.h"
#include "replicator/protocol/refusal.h"
#include "replicator/protocol/roster.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/formats/hello_size.h"

static void
compare(struct buffer *again, struct slice input, enum envelope_kind kind)
{
	CHECK(slice_equal(buffer_slice(again), input));
	CHECK(input.size <= envelope_body_bytes_max(kind));
	buffer_clear(again, SIZE_MAX);
}

static void
try_others(struct slice input)
{
	struct buffer again = {0};
	struct fetch_message fetch;
	struct piece_message piece;
	struct pubsub_message pubsub;
	struct read_message read;
	struct key_message key;
	struct error err;

	if (key_message_decode(input, &key, &err) == STATUS_OK) {
		key_message_encode(&key, &again);
		compare(&again, input, ENVELOPE_KEY);
	}
	if (read_message_decode(input, &read)) {
		read_message_encode(&read, &again);
		compare(&again, input, ENVELOPE_READ);
	}
	if (fetch_message_decode(input, &fetch)) {
		fetch_message_encode(&fetch, &again);
		compare(&again, input, ENVELOPE_FETCH);
	}
	if (piece_message_decode(input, &piece)) {
		piece_message_encode(&piece, &again);
		compare(&again, input, ENVELOPE_PIECE);
	}
	if (pubsub_message_decode(input, &pubsub)) {
		pubsub_message_encode(&pubsub, &again);
		compare(&again, input, ENVELOPE_PUBSUB);
	}
	buffer_deinit(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	struct buffer again = {0};
	struct charter charter;
	struct hello hello;
	struct digest_message digest;
	struct managed managed;
	struct roster roster;
	struct slice request;
	uint64_t number;
	enum refusal refusal;
	struct error err;

	if (hello_decode(input, &hello, &err) == STATUS_OK) {
		hello_encode(&hello, &again);
		again.end = again.start + hello_required_size(&hello);
		CHECK(slice_starts_with(input, buffer_slice(&again)));
		buffer_clear(&again, SIZE_MAX);
	}
	if (charter_decode(input, &charter, &err) == STATUS_OK) {
		CHECK(charter_find(&charter, charter.founders[0].name) ==
		    &charter.founders[0]);
		charter_encode(&charter, &again);
		compare(&again, input, ENVELOPE_CHARTER);
	}
	if (admission_decode(input, &charter, &number, &err) == STATUS_OK) {
		admission_encode(&charter, number, &again);
		compare(&again, input, ENVELOPE_ADMIT);
	}
	if (roster_decode(input, &roster, &err) == STATUS_OK) {
		CHECK(roster.count == 0 ||
		    roster_find(&roster, roster.members[0].id) ==
			&roster.members[0]);
		roster_encode(&roster, &again);
		compare(&again, input, ENVELOPE_ROSTER);
	}
	if (refusal_decode(input, &refusal, &err) == STATUS_OK) {
		CHECK(refusal_text(refusal)[0] != '?');
		refusal_encode(refusal, &again);
		compare(&again, input, ENVELOPE_REFUSE);
	}
	if (digest_message_decode(input, &digest, &err) == STATUS_OK) {
		digest_message_encode(&digest, &again);
		compare(&again, input, ENVELOPE_DIGEST);
	}
	if (manage_decode(input, &number, &request)) {
		manage_encode(number, request, &again);
		CHECK(slice_equal(buffer_slice(&again), input));
		buffer_clear(&again, SIZE_MAX);
	}
	/* Of an answer that is too long the end is left out. */
	if (managed_decode(input, &managed)) {
		managed_encode(&managed, &again);
		CHECK(slice_starts_with(input, buffer_slice(&again)));
		buffer_clear(&again, SIZE_MAX);
	}
	if (forward_check(input)) {
		struct slice rest = input;
		struct slice batch;

		while (forward_take(&rest, &batch))
			CHECK(forward_add(&again, batch));
		compare(&again, input, ENVELOPE_FORWARD);
	}
	buffer_deinit(&again);
	try_others(input);
	return 0;
}
