#include "common/protocols/binary/frame_slots.h"
#include "tests/support/suite.h"

/* These texts are what PROTOCOL.md promises: they must never change. */
static void
a_redirect_has_the_specified_text(void)
{
	static const struct {
		const char *text;
		struct frame_redirect redirect;
	} cases[] = {
	    {"slot 866 (of 0-16383) is on shard 255 at a:1,[::1]:2",
		{.slot = 866, .first = 0, .last = 16383, .shard = 255}},
	    {"the databases other than 0 are on shard 1 at a:1,[::1]:2",
		{.slot = SLOT_OTHER_DATABASES,
		    .first = SLOT_OTHER_DATABASES,
		    .last = SLOT_OTHER_DATABASES,
		    .shard = 1}},
	};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		const struct frame_redirect *expected = &cases[i].redirect;
		struct slice text = slice_of_string(cases[i].text);
		struct frame_redirect parsed;
		struct buffer again = {0};

		CU_ASSERT_FATAL(frame_redirect_parse(text, &parsed));
		CU_ASSERT_FATAL(parsed.slot == expected->slot);
		CU_ASSERT_FATAL(parsed.first == expected->first);
		CU_ASSERT_FATAL(parsed.last == expected->last);
		CU_ASSERT_FATAL(parsed.shard == expected->shard);
		CU_ASSERT_FATAL(slice_equal(
		    parsed.addresses, slice_of_string("a:1,[::1]:2")));
		frame_redirect_append(&again, &parsed);
		CU_ASSERT_FATAL(slice_equal(buffer_slice(&again), text));
		buffer_deinit(&again);
	}
}

static void
malformed_redirects_are_refused(void)
{
	static const char *const texts[] = {
	    "",
	    "slot 1 (of 0-16384) is on shard 2 at a:1",
	    "slot 9 (of 0-8) is on shard 2 at a:1",
	    "slot 1 (of 2-8) is on shard 2 at a:1",
	    "slot 4294967297 (of 0-8) is on shard 2 at a:1",
	    "slot 1 (of 0-8) is on shard 0 at a:1",
	    "slot 1 (of 0-8) is on shard 256 at a:1",
	    "slot 1 (of 0-8) is on shard 2 at ",
	    "slot 1 (of 0-8) is on shard 2 at ,",
	    "slot 1 (of 0-8) is on shard 2 at a:1,/socket",
	};
	struct frame_redirect parsed;

	for (size_t i = 0; i < SUITE_COUNT(texts); i++)
		CU_ASSERT_FATAL(
		    !frame_redirect_parse(slice_of_string(texts[i]), &parsed));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_redirect_has_the_specified_text),
	    SUITE_CASE(malformed_redirects_are_refused),
	};

	return suite_run("frame_slots", cases, SUITE_COUNT(cases), argc, argv);
}
