#include "common/protocols/binary/frame.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/support/suite.h"

static const struct frame_limits limits = {100, 1000, 16};

static struct slice
text(const char *string)
{
	return slice_of_string(string);
}

static bool
is_text(struct slice bytes, const char *string)
{
	return slice_equal(bytes, slice_of_string(string));
}

/* These bytes are what PROTOCOL.md promises: they must never change. */
static void
a_watch_and_its_reply_have_the_specified_bytes(void)
{
	static const uint8_t request[] = {0xab, 1, 0x14, 0x83, 13, 0, 0, 0, 5,
	    0, 0, 0, 0, 0, 0, 0, 3, 2, 0, 0, 0, 'a', '-', 2, 0, 0, 0, 'u', ':'};
	static const uint8_t reply[] = {0xac, 1, 0x14, 0, 52, 0, 0, 0, 5, 0, 0,
	    0, 0, 0, 0, 0, 1, 0, 0, 0, 44, 0, 0, 0, 2, 1, 1, 7, 0, 0, 0, 0, 0,
	    0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 'a', '-', '1', 3, 0, 0, 0,
	    's', 'e', 't', 1, 0, 0, 0, 'k', 1, 0, 0, 0, 'v', 3};
	struct frame_request asked = {.id = 5,
	    .opcode = FRAME_OPCODE_WATCH,
	    .flags = FRAME_KEYS_ONLY | FRAME_ALL_DATABASES,
	    .database = 3,
	    .value = text("a-"),
	    .start = text("u:")};
	struct frame_event event = {.kind = FRAME_EVENT_PUT,
	    .database = 3,
	    .type = 1,
	    .has_value = true,
	    .sequence = 7,
	    .ttl_ms = 9,
	    .place = text("a-1"),
	    .cause = text("set"),
	    .key = text("k"),
	    .value = text("v")};
	struct frame_reply_list list;
	struct buffer out = {0};

	frame_request_encode(&out, &asked);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&out), slice_of(request, sizeof(request))));
	buffer_clear(&out, 0);
	frame_reply_list_begin(&list, &out, FRAME_OPCODE_WATCH, 5);
	frame_reply_list_add_event(&list, &event);
	frame_reply_list_end(&list);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&out), slice_of(reply, sizeof(reply))));
	buffer_deinit(&out);
}

static enum frame_status
decode(const struct frame_request *request, struct frame_request *out)
{
	struct buffer bytes = {0};
	struct frame frame;
	struct slice input;
	struct error err;
	enum frame_status status;
	uint32_t index;
	size_t wanted;

	frame_request_encode(&bytes, request);
	input = buffer_slice(&bytes);
	CU_ASSERT_EQUAL_FATAL(frame_take(&input, FRAME_MAGIC_REQUEST, 1000,
				  &frame, &wanted, &err),
	    FRAME_TAKEN);
	status = frame_request_decode(&frame, &limits, out, &index, &err);
	if (status == FRAME_STATUS_OK) {
		CU_ASSERT_TRUE(slice_equal(out->start, request->start));
		CU_ASSERT_TRUE(slice_equal(out->value, request->value));
		CU_ASSERT_EQUAL(out->database, request->database);
	}
	buffer_deinit(&bytes);
	return status;
}

static void
a_watch_takes_any_prefix_that_a_key_may_have(void)
{
	static const uint8_t bytes[101];
	struct frame_request request = {.opcode = FRAME_OPCODE_WATCH};
	struct frame_request got;

	CU_ASSERT_EQUAL(decode(&request, &got), FRAME_STATUS_OK);
	request.database = 15;
	request.start = slice_of(bytes, 100);
	request.value = slice_of(bytes, FRAME_PLACE_BYTES_MAX);
	CU_ASSERT_EQUAL(decode(&request, &got), FRAME_STATUS_OK);
	request.start.size++;
	CU_ASSERT_EQUAL(decode(&request, &got), FRAME_STATUS_KEY_SIZE);
	request.start = SLICE_EMPTY;
	request.value.size++;
	CU_ASSERT_EQUAL(decode(&request, &got), FRAME_STATUS_INVALID);
	request.value = SLICE_EMPTY;
	request.database = 16;
	CU_ASSERT_EQUAL(decode(&request, &got), FRAME_STATUS_INVALID);
	request.database = 0;
	request.flags = FRAME_CONSISTENCY_LOCAL;
	CU_ASSERT_EQUAL(decode(&request, &got), FRAME_STATUS_INVALID);
}

static void
what_later_releases_add_to_an_event_is_passed_over(void)
{
	struct frame_event event = {.kind = 77, .key = text("k")};
	struct frame_event got;
	struct buffer list = {0};
	struct slice rest;

	frame_event_append(&list, &event);
	buffer_append(&list, "more", 4);
	list.data[list.start] += 4;
	event = (struct frame_event){
	    .kind = FRAME_EVENT_DELETE, .key = text("next")};
	frame_event_append(&list, &event);
	rest = buffer_slice(&list);
	CU_ASSERT_TRUE_FATAL(frame_event_next(&rest, &got));
	CU_ASSERT_EQUAL(got.kind, 77);
	CU_ASSERT_TRUE(is_text(got.key, "k"));
	CU_ASSERT_TRUE_FATAL(frame_event_next(&rest, &got));
	CU_ASSERT_TRUE(is_text(got.key, "next"));
	CU_ASSERT_FALSE(frame_event_next(&rest, &got));
	buffer_deinit(&list);
}

static void
events_that_are_cut_short_are_none(void)
{
	struct frame_event event = {.place = text("p"),
	    .cause = text("c"),
	    .key = text("k"),
	    .value = text("v")};
	struct frame_event got;
	struct buffer list = {0};

	frame_event_append(&list, &event);
	for (size_t size = 0; size < buffer_size(&list); size++) {
		struct slice cut = slice_of(list.data + list.start, size);

		CU_ASSERT_FALSE(frame_event_next(&cut, &got));
	}
	for (size_t size = 0; size < buffer_size(&list) - 4; size++) {
		struct slice whole = buffer_slice(&list);

		list.data[list.start] = (uint8_t)size;
		CU_ASSERT_FALSE(frame_event_next(&whole, &got));
	}
	buffer_deinit(&list);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_watch_and_its_reply_have_the_specified_bytes),
	    SUITE_CASE(a_watch_takes_any_prefix_that_a_key_may_have),
	    SUITE_CASE(what_later_releases_add_to_an_event_is_passed_over),
	    SUITE_CASE(events_that_are_cut_short_are_none),
	};

	return suite_run("frame_event", cases, SUITE_COUNT(cases), argc, argv);
}
