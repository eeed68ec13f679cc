#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "frontend/binary/frame_pending.h"
#include "common/protocols/binary/frame_reply.h"
#include "tests/support/suite.h"

/* No retry can help, so the status must not be `busy`. */
static void
a_collection_without_room_is_too_large(void)
{
	struct frame_pending pending = {.opcode = FRAME_OPCODE_ELEMENTS};
	struct reply_group group = {
	    .result = GROUP_REFUSED, .reason = ELEMENTS_TOO_LARGE};
	struct frame_failure failure = {.status = FRAME_STATUS_TOO_LARGE,
	    .text = slice_of_string(
		"the collection has no room for these elements")};
	struct buffer expected = {0};
	struct buffer reply = {0};

	frame_reply_failure(&expected, pending.opcode, pending.id, &failure);
	frame_pending_reply(&pending, &group, NULL, &reply);
	CU_ASSERT(slice_equal(buffer_slice(&reply), buffer_slice(&expected)));
	buffer_deinit(&expected);
	buffer_deinit(&reply);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_collection_without_room_is_too_large),
	};

	return suite_run(
	    "frame_pending", cases, SUITE_COUNT(cases), argc, argv);
}
