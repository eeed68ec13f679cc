/* test_event_label - the encoding of event labels, which logs store. */
#include "common/engine/command/event_label.h"

#include <string.h>

#include "tests/support/suite.h"

static void
every_label_is_a_valid_command_of_the_first_release(void)
{
	for (unsigned number = 0; number <= UINT8_MAX; number++) {
		const struct command command = event_label_command(
		    (enum event_label)number, 0, slice_of_string("key"));
		enum event_label label = EVENT_LABEL_NONE;
		struct error err;

		ASSERT_OK(command_check(&command, &err), &err);
		CU_ASSERT_EQUAL(command_features(&command), 0);
		CU_ASSERT_FALSE(command_adds(&command, 0));
		CU_ASSERT_EQUAL(command.expiry_ms, INT64_MIN + number);
		CU_ASSERT_TRUE(event_label_decode(&command, &label));
		CU_ASSERT_EQUAL(label, number);
	}
}

static void
other_expires_are_not_labels(void)
{
	struct command command =
	    event_label_command(EVENT_LABEL_PFADD, 0, slice_of_string("key"));
	enum event_label label;

	command.flags = COMMAND_EXPIRY_ABSOLUTE;
	CU_ASSERT_FALSE(event_label_decode(&command, &label));
	command.flags |= COMMAND_EXPIRE_IF_GREATER;
	command.expiry_ms = INT64_MIN + UINT8_MAX + 1;
	CU_ASSERT_FALSE(event_label_decode(&command, &label));
}

static void
only_known_labels_have_events(void)
{
	CU_ASSERT_EQUAL(event_label_find("pfadd"), 4);
	CU_ASSERT_STRING_EQUAL(event_label_event(4)->name, "pfadd");
	CU_ASSERT_EQUAL(event_label_find("get"), EVENT_LABEL_NONE);
	CU_ASSERT_PTR_NULL(event_label_event(EVENT_LABEL_SILENT));
	CU_ASSERT_PTR_NULL(event_label_event((enum event_label)UINT8_MAX));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(every_label_is_a_valid_command_of_the_first_release),
	    SUITE_CASE(other_expires_are_not_labels),
	    SUITE_CASE(only_known_labels_have_events),
	};

	return suite_run("event_label", cases, SUITE_COUNT(cases), argc, argv);
}
