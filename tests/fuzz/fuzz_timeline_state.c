/*
 * The state of a timeline in the first layout, as it is and with the right
 * hash. The segments of a state that decodes can be linked.
 */
#include "kvctl/backup/bucket/piece_chain.h"
#include "kvctl/backup/bucket/timeline_segments.h"
#include "tests/fuzz/fuzz.h"

static void
decode_state(struct slice bytes)
{
	struct timeline_segments segments = {0};
	struct timeline_state *state = &segments.state;
	struct piece_chain chain = {0};
	struct error err;

	if (timeline_state_decode(bytes, state, &err) != STATUS_OK)
		return;
	CHECK(timeline_state_first_needed(state, bytes.size) < state->count);
	for (size_t i = 0; i < state->count; i++) {
		struct archive_piece piece =
		    timeline_segments_piece(&segments, i);

		piece_chain_add(&chain, &piece);
	}
	piece_chain_sort(&chain);
	piece_chain_link(&chain, bytes.size);
	CHECK(chain.last != CHAIN_NONE || piece_chain_find_break(&chain) == 0);
	piece_chain_deinit(&chain);
	timeline_segments_deinit(&segments);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char sha256[S3_SHA256_TEXT_BYTES];
	struct buffer object = {0};
	uint64_t number, generation;

	decode_state(slice_of(data, size));
	s3_sha256_of_bytes(slice_of(data, size), sha256);
	buffer_printf(&object, "%s\n", sha256);
	buffer_append(&object, data, size);
	decode_state(buffer_slice(&object));
	buffer_append_byte(&object, '\0');
	(void)timeline_state_parse_chunk(
	    (const char *)object.data + sizeof(sha256), &number, &generation);
	buffer_deinit(&object);
	return 0;
}
