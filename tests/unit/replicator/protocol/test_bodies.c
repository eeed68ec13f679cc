#include <string.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "replicator/protocol/charter.h"
#include "replicator/protocol/digest_message.h"
#include "replicator/protocol/forward.h"
#include "replicator/protocol/manage.h"
#include "replicator/protocol/pubsub_message.h"
#include "replicator/protocol/read_message.h"
#include "replicator/protocol/refusal.h"
#include "replicator/protocol/roster.h"
#include "tests/support/suite.h"

static void
add_name(struct name_set *set, const char *name)
{
	struct error err;

	ASSERT_OK(name_set_add(set, slice_of_string(name), &err), &err);
}

static struct charter
sample_charter(void)
{
	return (struct charter){.cluster_id = "0123456789abcdef",
	    .count = 2,
	    .founders = {{7, "n1"}, {8, "n2"}}};
}

static void
charter_is_as_agreed(void)
{
	static const char golden[] = "0123456789abcdef\2\0\0\0"
				     "\7\0\0\0\0\0\0\0\2\0\0\0n1"
				     "\10\0\0\0\0\0\0\0\2\0\0\0n2";
	struct charter charter = sample_charter();
	struct charter out;
	struct name_set names;
	struct buffer body = {0};
	struct error err;

	charter_encode(&charter, &body);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&body), slice_of(golden, sizeof(golden) - 1)));
	ASSERT_OK(charter_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_EQUAL(memcmp(out.cluster_id, charter.cluster_id, 16), 0);
	CU_ASSERT_EQUAL(out.count, 2);
	CU_ASSERT_EQUAL(charter_find(&out, "n2")->id, 8);
	CU_ASSERT_PTR_NULL(charter_find(&out, "n3"));
	charter_names(&out, &names);
	CU_ASSERT_EQUAL(names.count, 2);
	CU_ASSERT_STRING_EQUAL(names.names[0], "n1");
	buffer_deinit(&body);
}

static void
reads_are_as_agreed(void)
{
	static const char golden[] = "\3\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0"
				     "\7\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0";
	struct read_message confirm = {
	    .step = READ_CONFIRM, .term = 5, .number = 7};
	struct read_message out;
	struct buffer body = {0};

	read_message_encode(&confirm, &body);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&body), slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE_FATAL(read_message_decode(buffer_slice(&body), &out));
	CU_ASSERT_EQUAL(out.step, READ_CONFIRM);
	CU_ASSERT_EQUAL(out.term, 5);
	CU_ASSERT_EQUAL(out.number, 7);
	CU_ASSERT_EQUAL(out.index, 0);
	buffer_deinit(&body);
}

static void
reads_with_fields_of_another_step_are_refused(void)
{
	static const struct read_message wrong[] = {
	    {.step = (enum read_step)0, .number = 7},
	    {.step = (enum read_step)6, .number = 7},
	    {.step = READ_ASK},
	    {.step = READ_ASK, .number = 7, .term = 5},
	    {.step = READ_ROUND, .number = 7},
	    {.step = READ_CONFIRM, .number = 7, .term = 5, .index = 9},
	    {.step = READ_INDEX, .number = 7},
	};
	struct read_message out;
	struct buffer body = {0};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		buffer_clear(&body, SIZE_MAX);
		read_message_encode(&wrong[i], &body);
		CU_ASSERT_FALSE(read_message_decode(buffer_slice(&body), &out));
	}
	buffer_deinit(&body);
}

static void
charters_that_nobody_writes_are_refused(void)
{
	struct charter charter = sample_charter();
	struct charter out;
	struct buffer body = {0};
	struct error err;

	/* Not sorted, twice the same name, twice the same id, no cluster. */
	for (int i = 0; i < 4; i++) {
		charter = sample_charter();
		if (i == 0)
			charter.founders[0].name[1] = '3';
		else if (i == 1)
			charter.founders[0].name[1] = '2';
		else if (i == 2)
			charter.founders[0].id = 8;
		else
			memset(charter.cluster_id, 0, CLUSTER_ID_BYTES);
		buffer_clear(&body, SIZE_MAX);
		charter_encode(&charter, &body);
		CU_ASSERT_EQUAL(charter_decode(buffer_slice(&body), &out, &err),
		    STATUS_CORRUPT);
	}
	buffer_deinit(&body);
}

static void
refusals_are_as_agreed(void)
{
	struct buffer body = {0};
	enum refusal out;
	struct error err;

	refusal_encode(REFUSAL_NOT_A_MEMBER, &body);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&body), slice_of("\3\0\0\0", 4)));
	ASSERT_OK(refusal_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_EQUAL(out, REFUSAL_NOT_A_MEMBER);
	CU_ASSERT_NOT_EQUAL(refusal_text(out)[0], '?');
	CU_ASSERT_EQUAL(refusal_decode(slice_of("\0\0\0\0", 4), &out, &err),
	    STATUS_CORRUPT);
	CU_ASSERT_EQUAL(refusal_decode(slice_of("\5\0\0\0", 4), &out, &err),
	    STATUS_CORRUPT);
	buffer_deinit(&body);
}

/* Bodies cut short at any place, and with a byte more. */
static void
sizes_must_fit(void)
{
	struct charter charter = sample_charter();
	struct buffer bodies[2] = {{0}, {0}};

	charter_encode(&charter, &bodies[0]);
	refusal_encode(REFUSAL_WRONG_SERVER, &bodies[1]);
	for (int i = 0; i < 2; i++) {
		size_t whole = buffer_size(&bodies[i]);

		buffer_append_byte(&bodies[i], 0);
		for (size_t size = 0; size <= whole + 1; size++) {
			/* A copy of just that size, for the sanitizer. */
			uint8_t *copy = mem_dup(bodies[i].data, size);
			struct slice body = slice_of(copy, size);
			struct charter charter_out;
			enum refusal refusal_out;
			struct error err;

			CU_ASSERT_EQUAL(i == 0
				? charter_decode(body, &charter_out, &err)
				: refusal_decode(body, &refusal_out, &err),
			    size == whole ? STATUS_OK : STATUS_CORRUPT);
			mem_free(copy);
		}
		buffer_deinit(&bodies[i]);
	}
}

static void
names_are_sorted_once_each_and_proper(void)
{
	static const char *const bad[] = {"", "a b", "a,b", "a=b", "\xc3\xa9",
	    "0123456789012345678901234567890123456789012345678901234567890123"};
	struct name_set set = {0};
	struct name_set other = {0};
	struct buffer text = {0};
	struct error err;
	char name[16];

	add_name(&set, "node2");
	add_name(&set, "node10");
	add_name(&set, "::1");
	name_set_print(&set, &text);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&text), slice_of_string("::1, node10, node2")));
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		CU_ASSERT_EQUAL(
		    name_set_add(&set, slice_of_string(bad[i]), &err),
		    STATUS_INVALID);
	CU_ASSERT_EQUAL(
	    name_set_add(&set, slice_of_string("node2"), &err), STATUS_INVALID);
	CU_ASSERT_EQUAL(set.count, 3);
	CU_ASSERT_FALSE(name_set_equal(&set, &other));
	for (int i = 0; i < NODES_MAX; i++) {
		snprintf(name, sizeof(name), "n%d", i);
		add_name(&other, name);
	}
	CU_ASSERT_EQUAL(name_set_add(&other, slice_of_string("more"), &err),
	    STATUS_INVALID);
	buffer_deinit(&text);
}

static void
forwarded_batches_are_as_agreed(void)
{
	static const uint8_t golden[] = {
	    3, 0, 0, 0, 'o', 'n', 'e', 2, 0, 0, 0, 'o', 'f'};
	struct slice body = slice_of(golden, sizeof(golden));
	struct slice rest = body;
	struct buffer bytes = {0};
	struct slice batch;

	CU_ASSERT_TRUE(forward_add(&bytes, slice_of_string("one")));
	CU_ASSERT_TRUE(forward_add(&bytes, slice_of_string("of")));
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&bytes), body));
	CU_ASSERT_TRUE_FATAL(forward_check(body));
	CU_ASSERT_TRUE(forward_take(&rest, &batch));
	CU_ASSERT_TRUE(slice_equal(batch, slice_of_string("one")));
	CU_ASSERT_TRUE(forward_take(&rest, &batch));
	CU_ASSERT_TRUE(slice_equal(batch, slice_of_string("of")));
	CU_ASSERT_FALSE(forward_take(&rest, &batch));
	/* Cut anywhere but behind the first batch, it is none. */
	for (size_t size = 0; size < body.size; size++)
		CU_ASSERT_EQUAL(
		    forward_check(slice_of(golden, size)), size == 7);
	CU_ASSERT_FALSE(forward_check(slice_of("\0\0\0\0", 4)));
	/* One that would make it too large is not taken. */
	CU_ASSERT_FALSE(
	    forward_add(&bytes, slice_of(golden, ENVELOPE_BODY_BYTES_MAX)));
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&bytes), body));
	buffer_deinit(&bytes);
}

static void
differences_are_named(void)
{
	struct name_set listed = {0};
	struct name_set members = {0};
	struct buffer text = {0};

	name_set_compare(&listed, &members, &text);
	add_name(&listed, "a");
	add_name(&members, "a");
	add_name(&listed, "c");
	add_name(&members, "C.");
	name_set_compare(&listed, &members, &text);
	CU_ASSERT_EQUAL(buffer_size(&text), 0);
	add_name(&listed, "b");
	add_name(&members, "d");
	add_name(&members, "e");
	name_set_compare(&listed, &members, &text);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&text),
	    slice_of_string(
		"b is listed but is not a member; d is a member but is not "
		"listed; e is a member but is not listed")));
	buffer_deinit(&text);
}

static void
a_roster_is_as_agreed(void)
{
	static const char golden[] = "\11\0\0\0\0\0\0\0\1\0\0\0\2\0\0\0"
				     "\7\0\0\0\0\0\0\0\2\0\0\0n1\3\0\0\0h:1"
				     "\10\0\0\0\0\0\0\0\2\0\0\0n2\0\0\0\0";
	struct roster roster = {.index = 9,
	    .is_committed = true,
	    .count = 2,
	    .members = {{7, "n1", "h:1"}, {8, "n2", ""}}};
	struct roster out;
	struct buffer body = {0};
	struct error err;

	roster_encode(&roster, &body);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&body), slice_of(golden, sizeof(golden) - 1)));
	ASSERT_OK(roster_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_EQUAL(out.index, 9);
	CU_ASSERT_TRUE(out.is_committed);
	CU_ASSERT_STRING_EQUAL(roster_find(&out, 7)->address, "h:1");
	CU_ASSERT_STRING_EQUAL(roster_find(&out, 8)->name, "n2");
	CU_ASSERT_PTR_NULL(roster_find(&out, 9));
	for (size_t size = 0; size < buffer_size(&body); size++)
		CU_ASSERT_EQUAL(
		    roster_decode(slice_of(golden, size), &out, &err),
		    STATUS_CORRUPT);
	/* Nobody is there twice. */
	roster.members[1].id = 7;
	buffer_clear(&body, SIZE_MAX);
	roster_encode(&roster, &body);
	CU_ASSERT_EQUAL(
	    roster_decode(buffer_slice(&body), &out, &err), STATUS_CORRUPT);
	roster.members[1] = (struct roster_member){8, "n1", ""};
	buffer_clear(&body, SIZE_MAX);
	roster_encode(&roster, &body);
	CU_ASSERT_EQUAL(
	    roster_decode(buffer_slice(&body), &out, &err), STATUS_CORRUPT);
	buffer_deinit(&body);
}

static void
an_admission_is_for_who_founded_nothing(void)
{
	struct charter charter = sample_charter();
	struct charter out;
	struct buffer body = {0};
	struct error err;
	uint64_t id;

	admission_encode(&charter, 9, &body);
	ASSERT_OK(admission_decode(buffer_slice(&body), &out, &id, &err), &err);
	CU_ASSERT_EQUAL(id, 9);
	CU_ASSERT_TRUE(charter_has(&out, 8));
	buffer_clear(&body, SIZE_MAX);
	admission_encode(&charter, 8, &body);
	CU_ASSERT_EQUAL(admission_decode(buffer_slice(&body), &out, &id, &err),
	    STATUS_CORRUPT);
	buffer_deinit(&body);
}

static void
what_is_managed_is_as_agreed(void)
{
	static const char golden[] = "\7\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0why";
	struct managed managed = {7, STATUS_BUSY, slice_of_string("why")};
	struct managed out;
	struct buffer body = {0};
	struct buffer much = {0};
	struct slice request;
	uint64_t number;

	managed_encode(&managed, &body);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&body), slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE_FATAL(managed_decode(buffer_slice(&body), &out));
	CU_ASSERT_EQUAL(out.number, 7);
	CU_ASSERT_EQUAL(out.status, STATUS_BUSY);
	CU_ASSERT_TRUE(slice_equal(out.content, managed.content));
	CU_ASSERT_FALSE(managed_decode(slice_of(golden, 15), &out));
	/* What is too long for an envelope is cut. */
	memset(buffer_reserve(&much, 70000), 'x', 70000);
	buffer_commit(&much, 70000);
	managed.content = buffer_slice(&much);
	buffer_clear(&body, SIZE_MAX);
	managed_encode(&managed, &body);
	CU_ASSERT_EQUAL(
	    buffer_size(&body), envelope_body_bytes_max(ENVELOPE_MANAGED));
	buffer_clear(&body, SIZE_MAX);
	manage_encode(9, slice_of_string("do"), &body);
	CU_ASSERT_TRUE_FATAL(
	    manage_decode(buffer_slice(&body), &number, &request));
	CU_ASSERT_EQUAL(number, 9);
	CU_ASSERT_TRUE(slice_equal(request, slice_of_string("do")));
	CU_ASSERT_FALSE(manage_decode(slice_of(golden, 8), &number, &request));
	buffer_deinit(&much);
	buffer_deinit(&body);
}

static void
digests_are_as_agreed(void)
{
	static const char golden[] =
	    "\7\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0a digest of bytes";
	struct slice bytes = slice_of(golden, sizeof(golden) - 1);
	struct digest_message message = {.index = 7, .outcome = DIGEST_READ};
	struct digest_message out;
	struct buffer body = {0};
	char wrong[32];
	struct error err;

	memcpy(message.digest, "a digest of bytes", DIGEST_BYTES);
	digest_message_encode(&message, &body);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&body), slice_of(golden, 32)));
	CU_ASSERT_EQUAL(
	    digest_message_decode(bytes, &out, &err), STATUS_CORRUPT);
	bytes.size = 32;
	ASSERT_OK(digest_message_decode(bytes, &out, &err), &err);
	CU_ASSERT_EQUAL(out.index, 7);
	CU_ASSERT_EQUAL(memcmp(out.digest, message.digest, DIGEST_BYTES), 0);
	/* No such outcome; a digest of what was not read; no index. */
	for (int i = 0; i < 4; i++) {
		memcpy(wrong, golden, sizeof(wrong));
		wrong[i < 3 ? 8 : 0] = (char)(i == 1 ? 2 : i == 2 ? 4 : 0);
		CU_ASSERT_EQUAL(digest_message_decode(
				    slice_of(wrong, sizeof(wrong)), &out, &err),
		    STATUS_CORRUPT);
	}
	buffer_deinit(&body);
}

static void
events_of_channels_are_as_agreed(void)
{
	static const char golden[] = "\1\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0"
				     "\11\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0"
				     "\6\0\0\0\0\0\0\0\2\0\0\0\3\0\0\0events";
	struct slice bytes = slice_of(golden, sizeof(golden) - 1);
	struct pubsub_message message = {.step = PUBSUB_EVENTS,
	    .message_count = 2,
	    .change_count = 3,
	    .run = 7,
	    .index = 9,
	    .messages = 5,
	    .changes = 6,
	    .events = slice_of_string("events")};
	struct pubsub_message out;
	struct buffer body = {0};
	char wrong[sizeof(golden)];

	pubsub_message_encode(&message, &body);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&body), bytes));
	CU_ASSERT_TRUE_FATAL(pubsub_message_decode(bytes, &out));
	CU_ASSERT_EQUAL(out.index, 9);
	CU_ASSERT_EQUAL(out.messages, 5);
	CU_ASSERT_EQUAL(out.changes, 6);
	CU_ASSERT_EQUAL(out.message_count, 2);
	CU_ASSERT_EQUAL(out.change_count, 3);
	CU_ASSERT_TRUE(slice_equal(out.events, message.events));
	/* A TABLE or an ASK with what is not theirs; no such step; no run. */
	for (int i = 0; i < 4; i++) {
		memcpy(wrong, golden, sizeof(wrong));
		wrong[i < 3 ? 0 : 8] = (char)(i < 3 ? i + 2 : 0);
		CU_ASSERT_FALSE(
		    pubsub_message_decode(slice_of(wrong, bytes.size), &out));
	}
	CU_ASSERT_FALSE(pubsub_message_decode(slice_of(golden, 47), &out));
	buffer_deinit(&body);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(charter_is_as_agreed),
	    SUITE_CASE(charters_that_nobody_writes_are_refused),
	    SUITE_CASE(reads_are_as_agreed),
	    SUITE_CASE(reads_with_fields_of_another_step_are_refused),
	    SUITE_CASE(refusals_are_as_agreed),
	    SUITE_CASE(forwarded_batches_are_as_agreed),
	    SUITE_CASE(a_roster_is_as_agreed),
	    SUITE_CASE(an_admission_is_for_who_founded_nothing),
	    SUITE_CASE(what_is_managed_is_as_agreed),
	    SUITE_CASE(digests_are_as_agreed),
	    SUITE_CASE(events_of_channels_are_as_agreed),
	    SUITE_CASE(sizes_must_fit),
	    SUITE_CASE(names_are_sorted_once_each_and_proper),
	    SUITE_CASE(differences_are_named),
	};

	return suite_run("bodies", cases, SUITE_COUNT(cases), argc, argv);
}
