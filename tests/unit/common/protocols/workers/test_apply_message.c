#include <string.h>

#include "common/base/mem.h"
#include "common/engine/command/bundle.h"
#include "common/protocols/workers/apply_message.h"
#include "common/ipc/message.h"
#include "tests/support/suite.h"

static const struct error no_refusal;

/* Three entries from 7 on, the second without a bundle. */
static void
build_request(struct buffer *out)
{
	apply_request_start(out, 7, true);
	CU_ASSERT_TRUE(apply_request_add(out, 3, slice_of("a bundle", 8)));
	CU_ASSERT_TRUE(apply_request_add(out, 4, SLICE_EMPTY));
	CU_ASSERT_TRUE(apply_request_add(out, 4, slice_of("another.", 8)));
}

static const struct apply_progress progress = {8, 6, SPACE_SOFT, true};

/* Two entries are answered, and the third was refused. */
static void
build_reply(struct buffer *out)
{
	struct apply_reply_builder builder;
	struct error refusal;

	apply_reply_start(&builder, true);
	apply_reply_answer(&builder, STATUS_OK, slice_of("reply", 5));
	apply_reply_answer(&builder, STATUS_INVALID, slice_of("why", 3));
	apply_reply_end_entry(&builder);
	apply_reply_end_entry(&builder);
	apply_reply_answer(&builder, STATUS_OK, slice_of("forgotten", 9));
	error_set(&refusal, STATUS_BUSY, "later");
	apply_reply_finish(&builder, &progress, &refusal, out);
}

static void
they_have_their_golden_bytes(void)
{
	/* clang-format off */
	static const uint8_t request[] = {
	    7, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0,
	    3, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0,
	    'a', ' ', 'b', 'u', 'n', 'd', 'l', 'e',
	    4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
	    4, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0,
	    'a', 'n', 'o', 't', 'h', 'e', 'r', '.'
	};
	static const uint8_t reply[] = {
	    8, 0, 0, 0, 0, 0, 0, 0, 6, 0, 0, 0, 0, 0, 0, 0,
	    2, 0, 0, 0, 5, 0, 1, 1,
	    5, 0, 0, 0, 'l', 'a', 't', 'e', 'r',
	    2, 0, 0, 0,
	    0, 0, 5, 0, 0, 0, 'r', 'e', 'p', 'l', 'y',
	    1, 0, 3, 0, 0, 0, 'w', 'h', 'y',
	    0, 0, 0, 0
	};
	/* clang-format on */
	struct buffer bytes = {0};

	build_request(&bytes);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&bytes), slice_of(request, sizeof(request))));
	buffer_clear(&bytes, SIZE_MAX);
	build_reply(&bytes);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&bytes), slice_of(reply, sizeof(reply))));
	buffer_deinit(&bytes);
}

static void
a_request_comes_back(void)
{
	struct apply_request request;
	struct apply_entry entry;
	struct buffer bytes = {0};
	struct error err;

	build_request(&bytes);
	ASSERT_OK(
	    apply_request_decode(buffer_slice(&bytes), &request, &err), &err);
	CU_ASSERT_EQUAL(request.first_index, 7);
	CU_ASSERT_EQUAL(request.entry_count, 3);
	CU_ASSERT_TRUE(request.wants_answers);
	for (uint64_t i = 7; i < 10; i++) {
		CU_ASSERT_TRUE_FATAL(apply_request_next(&request, &entry));
		CU_ASSERT_EQUAL(entry.index, i);
		CU_ASSERT_EQUAL(entry.term, i == 7 ? 3 : 4);
		CU_ASSERT_EQUAL(entry.bundle.size, i == 8 ? 0 : 8);
	}
	CU_ASSERT_FALSE(apply_request_next(&request, &entry));
	buffer_deinit(&bytes);
}

static void
a_reply_comes_back(void)
{
	struct buffer bytes = {0};
	struct apply_reply reply;
	struct slice content;
	enum status status;
	struct error err;
	uint32_t count;

	build_reply(&bytes);
	ASSERT_OK(apply_reply_decode(buffer_slice(&bytes), &reply, &err), &err);
	CU_ASSERT_EQUAL(reply.progress.applied_index, 8);
	CU_ASSERT_EQUAL(reply.progress.durable_index, 6);
	CU_ASSERT_EQUAL(reply.progress.space, SPACE_SOFT);
	CU_ASSERT_TRUE(reply.progress.is_damaged);
	CU_ASSERT_EQUAL(reply.entry_count, 2);
	CU_ASSERT_EQUAL(reply.status, STATUS_BUSY);
	CU_ASSERT_TRUE(slice_equal(reply.text, slice_of("later", 5)));
	CU_ASSERT_TRUE_FATAL(apply_reply_next_entry(&reply, &count));
	CU_ASSERT_EQUAL(count, 2);
	CU_ASSERT_TRUE(apply_reply_next_answer(&reply, &status, &content));
	CU_ASSERT_EQUAL(status, STATUS_OK);
	CU_ASSERT_TRUE(slice_equal(content, slice_of("reply", 5)));
	CU_ASSERT_TRUE(apply_reply_next_answer(&reply, &status, &content));
	CU_ASSERT_EQUAL(status, STATUS_INVALID);
	CU_ASSERT_TRUE_FATAL(apply_reply_next_entry(&reply, &count));
	CU_ASSERT_EQUAL(count, 0);
	CU_ASSERT_FALSE(apply_reply_next_entry(&reply, &count));
	buffer_deinit(&bytes);
}

static void
answers_that_nobody_wants_are_left_out(void)
{
	struct apply_reply_builder builder;
	struct buffer bytes = {0};
	struct apply_reply reply;
	struct error err;
	uint32_t count;

	apply_reply_start(&builder, false);
	for (int i = 0; i < 100000; i++) {
		apply_reply_answer(&builder, STATUS_OK, slice_of("reply", 5));
		apply_reply_end_entry(&builder);
	}
	CU_ASSERT_FALSE(apply_reply_is_full(&builder));
	apply_reply_finish(&builder, &progress, &no_refusal, &bytes);
	ASSERT_OK(apply_reply_decode(buffer_slice(&bytes), &reply, &err), &err);
	CU_ASSERT_EQUAL(reply.entry_count, 100000);
	CU_ASSERT_EQUAL(reply.status, STATUS_OK);
	CU_ASSERT_FALSE(apply_reply_next_entry(&reply, &count));
	buffer_deinit(&bytes);
}

/* However much was said before it, and however many batches come behind. */
static void
the_largest_reply_has_room_until_it_is_full(void)
{
	struct slice large = {mem_new(REPLY_BYTES_MAX), REPLY_BYTES_MAX};
	struct apply_reply_builder builder;
	struct buffer bytes = {0};
	struct apply_reply reply;
	struct slice content;
	enum status status;
	struct error err;
	uint32_t count;

	apply_reply_start(&builder, true);
	do {
		apply_reply_answer(&builder, STATUS_OK, slice_of("reply", 5));
		apply_reply_end_entry(&builder);
	} while (buffer_size(&builder.answers) < (32u << 10));
	CU_ASSERT_FALSE(buffer_size(&builder.answers) > (32u << 10) + 15);
	apply_reply_answer(&builder, STATUS_OK, large);
	apply_reply_answer(&builder, STATUS_OK, large);
	for (unsigned i = 2; i < BUNDLE_BATCHES_MAX; i++)
		apply_reply_answer(&builder, STATUS_OK, SLICE_EMPTY);
	apply_reply_end_entry(&builder);
	CU_ASSERT_TRUE(apply_reply_is_full(&builder));
	apply_reply_finish(&builder, &progress, &no_refusal, &bytes);
	CU_ASSERT_TRUE(buffer_size(&bytes) <= IPC_PAYLOAD_BYTES_MAX);
	ASSERT_OK(apply_reply_decode(buffer_slice(&bytes), &reply, &err), &err);
	for (uint32_t i = 1; i < reply.entry_count; i++) {
		CU_ASSERT_TRUE(apply_reply_next_entry(&reply, &count));
		CU_ASSERT_TRUE(
		    apply_reply_next_answer(&reply, &status, &content));
	}
	CU_ASSERT_TRUE(apply_reply_next_entry(&reply, &count));
	CU_ASSERT_EQUAL(count, BUNDLE_BATCHES_MAX);
	CU_ASSERT_TRUE(apply_reply_next_answer(&reply, &status, &content));
	CU_ASSERT_EQUAL(status, STATUS_OK);
	CU_ASSERT_EQUAL(content.size, REPLY_BYTES_MAX);
	CU_ASSERT_TRUE(apply_reply_next_answer(&reply, &status, &content));
	CU_ASSERT_EQUAL(status, STATUS_UNKNOWN);
	buffer_deinit(&bytes);
	mem_free((void *)(uintptr_t)large.data);
}

static void
a_request_takes_what_a_message_may_have(void)
{
	struct slice large = {mem_new(BUNDLE_BYTES_MAX), BUNDLE_BYTES_MAX};
	struct apply_request request;
	struct buffer bytes = {0};
	struct error err;

	apply_request_start(&bytes, 1, false);
	CU_ASSERT_TRUE(apply_request_add(&bytes, 1, large));
	CU_ASSERT_FALSE(apply_request_add(&bytes, 1, large));
	while (apply_request_add(&bytes, 1, SLICE_EMPTY))
		;
	CU_ASSERT_TRUE(buffer_size(&bytes) <= IPC_PAYLOAD_BYTES_MAX);
	ASSERT_OK(
	    apply_request_decode(buffer_slice(&bytes), &request, &err), &err);
	CU_ASSERT_FALSE(request.wants_answers);
	buffer_deinit(&bytes);
	mem_free((void *)(uintptr_t)large.data);
}

static enum status
decode_request(struct slice bytes)
{
	struct apply_request request;
	struct error err;

	return apply_request_decode(bytes, &request, &err);
}

static enum status
decode_reply(struct slice bytes)
{
	struct apply_reply reply;
	struct error err;

	return apply_reply_decode(bytes, &reply, &err);
}

/* Between two entries of a request is the end of another one. */
static void
truncations_are_refused(void)
{
	struct buffer request = {0};
	struct buffer reply = {0};

	build_request(&request);
	for (size_t size = 0; size < buffer_size(&request); size++) {
		uint8_t *copy = mem_dup(request.data, size);

		CU_ASSERT_EQUAL(decode_request(slice_of(copy, size)),
		    size == 36 || size == 48 ? STATUS_OK : STATUS_INVALID);
		mem_free(copy);
	}
	build_reply(&reply);
	for (size_t size = 0; size < buffer_size(&reply); size++) {
		uint8_t *copy = mem_dup(reply.data, size);

		/* Without any answers it is one to a request for none. */
		CU_ASSERT_EQUAL(decode_reply(slice_of(copy, size)),
		    size == 33 ? STATUS_OK : STATUS_INVALID);
		mem_free(copy);
	}
	buffer_deinit(&request);
	buffer_deinit(&reply);
}

static void
what_makes_no_sense_is_refused(void)
{
	struct buffer bytes = {0};

	build_request(&bytes);
	bytes.data[0] = 0; /* no index */
	CU_ASSERT_EQUAL(decode_request(buffer_slice(&bytes)), STATUS_INVALID);
	bytes.data[0] = 7;
	bytes.data[8] = 2; /* neither wanted nor not */
	CU_ASSERT_EQUAL(decode_request(buffer_slice(&bytes)), STATUS_INVALID);
	bytes.data[8] = 1;
	bytes.data[12] = 1; /* no zero */
	CU_ASSERT_EQUAL(decode_request(buffer_slice(&bytes)), STATUS_INVALID);
	bytes.data[12] = 0;
	bytes.data[16] = 0; /* no term */
	CU_ASSERT_EQUAL(decode_request(buffer_slice(&bytes)), STATUS_INVALID);
	bytes.data[16] = 3;
	CU_ASSERT_EQUAL(decode_request(buffer_slice(&bytes)), STATUS_OK);
	memset(bytes.data, 0xff, 8); /* indices that come round */
	CU_ASSERT_EQUAL(decode_request(buffer_slice(&bytes)), STATUS_INVALID);
	buffer_clear(&bytes, SIZE_MAX);
	build_reply(&bytes);
	bytes.data[20] = 99; /* no status */
	CU_ASSERT_EQUAL(decode_reply(buffer_slice(&bytes)), STATUS_INVALID);
	bytes.data[20] = 0;
	bytes.data[16] = 3; /* not as many */
	CU_ASSERT_EQUAL(decode_reply(buffer_slice(&bytes)), STATUS_INVALID);
	buffer_deinit(&bytes);
}

static void
a_state_comes_back(void)
{
	struct apply_state state = {.applied_index = 9,
	    .applied_term = 2,
	    .applied_batches = 5,
	    .durable_index = 4,
	    .durable_term = 1,
	    .sequence = 1000,
	    .store_clock_ms = 1700000000000,
	    .is_live = 1,
	    .disk_floor_bytes = 7,
	    .store_id = "0123456789abcde"};
	uint8_t bytes[APPLY_STATE_BYTES];
	uint8_t same[APPLY_STATE_BYTES];
	struct apply_state again;
	struct error err;

	CU_ASSERT_EQUAL(ipc_reply_bytes_max(IPC_STATE), IPC_ERROR_BYTES_MAX);
	CU_ASSERT_TRUE(APPLY_STATE_BYTES <= IPC_ERROR_BYTES_MAX);
	apply_state_encode(&state, bytes);
	CU_ASSERT_EQUAL(bytes[0], 9);
	CU_ASSERT_EQUAL(bytes[72], '0');
	ASSERT_OK(
	    apply_state_decode(slice_of(bytes, sizeof(bytes)), &again, &err),
	    &err);
	apply_state_encode(&again, same);
	CU_ASSERT_EQUAL(memcmp(bytes, same, sizeof(bytes)), 0);
	CU_ASSERT_EQUAL(again.sequence, state.sequence);
	CU_ASSERT_TRUE(again.is_live);
	bytes[56] = 2;
	ASSERT_OK(
	    apply_state_decode(slice_of(bytes, sizeof(bytes)), &again, &err),
	    &err);
	CU_ASSERT_FALSE(again.is_live);
	CU_ASSERT_EQUAL(again.features, FEATURE_SPACES);
	bytes[56] = 5;
	ASSERT_OK(
	    apply_state_decode(slice_of(bytes, sizeof(bytes)), &again, &err),
	    &err);
	CU_ASSERT_TRUE(again.is_live);
	CU_ASSERT_EQUAL(again.features, FEATURE_SPACES | FEATURE_HASHES);
	again.features |= 1u << 31;
	apply_state_encode(&again, same);
	CU_ASSERT_EQUAL(memcmp(same + 56, "\13\0\0\0\3\0\0\x80", 8), 0);
	CU_ASSERT_EQUAL(
	    apply_state_decode(slice_of(same, sizeof(same)), &again, &err),
	    STATUS_VERSION);
	bytes[56] = 10;
	CU_ASSERT_EQUAL(
	    apply_state_decode(slice_of(bytes, sizeof(bytes)), &again, &err),
	    STATUS_INVALID);
	bytes[56] = 0;
	bytes[24] = 10;
	CU_ASSERT_EQUAL(
	    apply_state_decode(slice_of(bytes, sizeof(bytes)), &again, &err),
	    STATUS_INVALID);
	CU_ASSERT_EQUAL(apply_state_decode(slice_of(bytes, 87), &again, &err),
	    STATUS_INVALID);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(they_have_their_golden_bytes),
	    SUITE_CASE(a_request_comes_back),
	    SUITE_CASE(a_reply_comes_back),
	    SUITE_CASE(answers_that_nobody_wants_are_left_out),
	    SUITE_CASE(the_largest_reply_has_room_until_it_is_full),
	    SUITE_CASE(a_request_takes_what_a_message_may_have),
	    SUITE_CASE(truncations_are_refused),
	    SUITE_CASE(what_makes_no_sense_is_refused),
	    SUITE_CASE(a_state_comes_back),
	};

	return suite_run(
	    "apply_message", cases, SUITE_COUNT(cases), argc, argv);
}
