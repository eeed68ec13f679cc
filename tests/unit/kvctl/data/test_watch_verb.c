#include "common/engine/types/packed.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/support/memory/memory_door.h"
#include "tests/unit/kvctl/fixture.h"

static struct slice
text(const char *string)
{
	return slice_of_string(string);
}

/* {"f": "v"} */
static struct slice
make_hash(uint8_t bytes[PACKED_HEAD_BYTES_MAX + 16])
{
	const struct element element = {text("f"), text("v")};
	uint8_t *elements = bytes + PACKED_HEAD_BYTES_MAX;

	return packed_finish(elements,
	    element_store(elements, VALUE_HASH, &element), VALUE_HASH, 1);
}

/* Sends a few changes from the start, or a gap after any cursor. */
static bool
tell(struct memory_watch *watch, const struct frame_request *request,
    struct buffer *out)
{
	uint8_t hash[PACKED_HEAD_BYTES_MAX + 16];
	const struct frame_event events[] = {
	    {.kind = FRAME_EVENT_PLACE, .place = text("h-1")},
	    {.kind = FRAME_EVENT_PUT,
		.has_value = true,
		.sequence = 17,
		.ttl_ms = 1500,
		.cause = text("set"),
		.key = text("u:\t$(exit 9)"),
		.value = text("a\nb")},
	    {.kind = FRAME_EVENT_DELETE,
		.place = text("h-2"),
		.cause = text("del"),
		.key = slice_of("u:\0z", 4)},
	    {.kind = FRAME_EVENT_DELETE_RANGE,
		.place = text("h-3"),
		.cause = text("delete-range"),
		.key = text("u:"),
		.value = text("u;")},
	    /* It has to be asked for; there is one, and there is none. */
	    {.kind = FRAME_EVENT_PUT,
		.place = text("h-4"),
		.cause = text("append"),
		.key = text("u:long")},
	    {.kind = FRAME_EVENT_PUT,
		.place = text("h-5"),
		.cause = text("append"),
		.key = text("u:gone")},
	    {.kind = FRAME_EVENT_PUT,
		.type = VALUE_HASH,
		.has_value = true,
		.place = text("h-6"),
		.cause = text("hset"),
		.key = text("u:hash"),
		.value = make_hash(hash)},
	};
	const struct frame_event gap = {
	    .kind = FRAME_EVENT_GAP, .place = text("h-9")};
	struct frame_reply_list list;

	frame_reply_list_begin(&list, out, FRAME_OPCODE_WATCH, request->id);
	if (request->value.size > 0)
		frame_reply_list_add_event(&list, &gap);
	for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
		frame_reply_list_add_event(&list, &events[i]);
	frame_reply_list_end(&list);
	return true;
}

static void
run_lines(struct fixture *fixture)
{
	struct memory_watch watch = {tell};

	memory_server_set_watch(fixture->server, &watch);
	CU_ASSERT_EQUAL(RUN("put", "u:long", "long"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("watch", "u:", "--count", "6"), EXIT_DONE);
	EXPECT_OUT("put\tu:\\t$(exit 9)\ta\\nb\n"
		   "delete\tu:\\x00z\n"
		   "delete-range\tu:\tu;\n"
		   "put\tu:long\tlong\n"
		   "put\tu:gone\n"
		   "put\tu:hash\t{\"hash\":{\"f\":\"v\"}}\n");
	CU_ASSERT_STRING_EQUAL(fixture->err, "");
	CU_ASSERT_EQUAL(
	    RUN("watch", "--after", "h-0", "--count", "1"), EXIT_INCOMPLETE);
	EXPECT_OUT("gap\nput\tu:\\t$(exit 9)\ta\\nb\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "changes are missing"));
}

static void
a_line_has_the_change_as_scan_writes_it(void)
{
	with_fixture(run_lines);
}

static void
run_json(struct fixture *fixture)
{
	struct memory_watch watch = {tell};

	memory_server_set_watch(fixture->server, &watch);
	CU_ASSERT_EQUAL(RUN("watch", "--count", "3", "-o", "json"), EXIT_DONE);
	EXPECT_OUT("{\"event\":\"place\",\"place\":\"h-1\"}\n"
		   "{\"event\":\"put\",\"key\":\"u:\\t$(exit 9)\","
		   "\"etag\":\"17\",\"value\":\"a\\nb\",\"ttl\":1.500,"
		   "\"cause\":\"set\"}\n"
		   "{\"event\":\"delete\",\"key\":\"u:\\u0000z\","
		   "\"cause\":\"del\",\"place\":\"h-2\"}\n"
		   "{\"event\":\"delete-range\",\"from\":\"u:\","
		   "\"to\":\"u;\",\"cause\":\"delete-range\","
		   "\"place\":\"h-3\"}\n");
}

static void
json_has_the_names_of_the_route(void)
{
	with_fixture(run_json);
}

static void
run_command(struct fixture *fixture)
{
	struct memory_watch watch = {tell};

	memory_server_set_watch(fixture->server, &watch);
	CU_ASSERT_EQUAL(RUN("put", "u:long", "long"), EXIT_DONE);
	setenv("WATCH_TO", "of somebody else", 1);
	CU_ASSERT_EQUAL(RUN("watch", "--count", "6", "--exec",
			    "printf '%s\\n' \"$WATCH_EVENT|$WATCH_KEY|"
			    "$WATCH_KEY_ESCAPED|$WATCH_FROM|$WATCH_TO|"
			    "$WATCH_CAUSE|$WATCH_PLACE|$(cat)\"; "
			    "[ $WATCH_EVENT != delete ]"),
	    EXIT_INCOMPLETE);
	EXPECT_OUT("put|u:\t$(exit 9)|u:\\t$(exit 9)|||set||a\nb\n"
		   "delete||u:\\x00z|||del|h-2|\n"
		   "delete-range|||u:|u;|delete-range|h-3|\n"
		   "put|u:long|u:long|||append|h-4|long\n"
		   "put|u:gone|u:gone|||append|h-5|\n"
		   "put|u:hash|u:hash|||hset|h-6|{\"hash\":{\"f\":\"v\"}}\n");
	CU_ASSERT_STRING_EQUAL(fixture->err,
	    "kvctl: incomplete: the command failed with exit code 1: delete "
	    "u:\\x00z\n");
	CU_ASSERT_EQUAL(RUN("watch", "--count", "1", "--exec", "kill -9 $$"),
	    EXIT_INCOMPLETE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "killed by signal 9: put"));
	CU_ASSERT_EQUAL(
	    RUN("watch", "--count", "1", "--exec", "--help; echo; exit 0"),
	    EXIT_DONE);
}

static void
the_command_runs_for_each_change_and_may_fail(void)
{
	with_fixture(run_command);
}

static void
run_refused(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("watch"), EXIT_REFUSED);
	CU_ASSERT_STRING_EQUAL(fixture->err,
	    "kvctl: watch: the node's release does not support this "
	    "request; upgrade the node\n");
	CU_ASSERT_EQUAL(RUN("watch", "--count", "many"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(
	    RUN("watch", "--exec", "true", "-o", "json"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("watch", "a", "--prefix", "b"), EXIT_MISUSED);
}

static void
older_nodes_and_wrong_words_get_a_sentence(void)
{
	with_fixture(run_refused);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_line_has_the_change_as_scan_writes_it),
	    SUITE_CASE(json_has_the_names_of_the_route),
	    SUITE_CASE(the_command_runs_for_each_change_and_may_fail),
	    SUITE_CASE(older_nodes_and_wrong_words_get_a_sentence),
	};

	return suite_run("watch_verb", cases, SUITE_COUNT(cases), argc, argv);
}
