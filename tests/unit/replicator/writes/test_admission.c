#include "replicator/writes/admission.h"

#include <string.h>

#include "common/engine/command/batch.h"
#include "tests/support/suite.h"

/*
 * Voters a, b, c as "osh-": with room, past the soft or the hard limit, or
 * down. The first is this node.
 */
static struct admission
judge(const char *voters, size_t quorum)
{
	static const char *const names[] = {"a", "b", "c", "d", "e"};
	struct admission_member all[5];
	size_t count = strlen(voters);
	struct admission admission = {0};

	for (size_t i = 0; i < count; i++)
		all[i] = (struct admission_member){.name = names[i],
		    .space = voters[i] == 's' ? SPACE_SOFT
			: voters[i] == 'h'    ? SPACE_HARD
					      : SPACE_OK,
		    .is_voter = true,
		    .is_up = voters[i] != '-',
		    .is_self = i == 0};
	admission_judge(&admission, all, count, quorum, 0);
	return admission;
}

static void
expect(const char *voters, size_t quorum, enum space_state space,
    const char *nodes)
{
	struct admission admission = judge(voters, quorum);

	CU_ASSERT_EQUAL(admission.space, space);
	CU_ASSERT_STRING_EQUAL(admission.nodes, nodes);
}

static void
it_is_short_where_too_few_have_room(void)
{
	expect("ooo", 2, SPACE_OK, "");
	expect("osh", 2, SPACE_SOFT, "b, c");
	expect("ohh", 2, SPACE_HARD, "b, c");
	expect("ooh", 2, SPACE_OK, "");
	/* Where the settings ask for all. */
	expect("ooh", 3, SPACE_HARD, "c");
	expect("s", 1, SPACE_SOFT, "a");
}

static void
who_is_down_is_no_help_and_no_reason(void)
{
	expect("o-s", 2, SPACE_SOFT, "c");
	expect("oo-", 2, SPACE_OK, "");
	/* No quorum is up, whatever room there is. */
	expect("o--", 2, SPACE_OK, "");
	expect("s----", 3, SPACE_OK, "");
}

static void
this_node_must_be_able_to_answer(void)
{
	/* It can, and another one is about to lead. */
	expect("soo", 2, SPACE_OK, "");
	expect("hoo", 2, SPACE_HARD, "a");
}

static void
deletes_are_taken_at_the_soft_limit(void)
{
	const struct command put = {.op = COMMAND_PUT,
	    .key = slice_of("k", 1),
	    .value = slice_of("v", 1)};
	const struct command remove = {
	    .op = COMMAND_DELETE, .key = slice_of("k", 1)};
	const struct {
		const struct command *command;
		const char *voters;
		enum status status;
	} cases[] = {
	    {&put, "ooo", STATUS_OK},
	    {&put, "oss", STATUS_NO_SPACE},
	    {&remove, "oss", STATUS_OK},
	    {&remove, "ohh", STATUS_NO_SPACE},
	    {NULL, "oss", STATUS_OK},
	    {NULL, "ohh", STATUS_NO_SPACE},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct admission admission = judge(cases[i].voters, 2);
		struct batch_builder builder = {0};
		struct batch_origin origin = {{7}, 1, 0};
		struct batch batch;
		struct error err;

		if (cases[i].command == NULL) {
			origin.number = 0;
		} else {
			CU_ASSERT_TRUE(
			    batch_builder_add(&builder, cases[i].command));
			batch_builder_end_group(&builder);
		}
		ASSERT_OK(
		    batch_decode(batch_builder_finish(&builder, &origin, 0),
			&batch, &err),
		    &err);
		CU_ASSERT_EQUAL(admission_admit(&admission, &batch, 1000, &err),
		    cases[i].status);
		batch_builder_deinit(&builder);
	}
}

/* Returns how many moves of a key are admitted until one is refused. */
static unsigned
count_moves(struct admission *admission)
{
	const struct command copy = {.op = COMMAND_COPY,
	    .key = slice_of("a", 1),
	    .value = slice_of("b", 1)};
	const struct command remove = {.op = COMMAND_DELETE, .key = copy.value};
	struct batch_builder builder = {0};
	struct batch_origin origin = {{7}, 1, 0};
	struct batch batch;
	struct error err;
	unsigned count = 0;

	CU_ASSERT_TRUE(batch_builder_add(&builder, &copy));
	CU_ASSERT_TRUE(batch_builder_add(&builder, &remove));
	batch_builder_end_group(&builder);
	ASSERT_OK(batch_decode(
		      batch_builder_finish(&builder, &origin, 0), &batch, &err),
	    &err);
	while (count < 1000 &&
	    admission_admit(admission, &batch, 1000, &err) == STATUS_OK)
		count++;
	batch_builder_deinit(&builder);
	return count;
}

static void
draining_needs_room_on_a_quorum(void)
{
	struct admission_member members[] = {
	    {.name = "a",
		.space = SPACE_OK,
		.is_voter = true,
		.is_up = true,
		.is_self = true},
	    {.name = "b", .space = SPACE_SOFT, .is_voter = true, .is_up = true},
	    {.name = "c", .space = SPACE_SOFT, .is_voter = true, .is_up = true},
	};
	struct admission admission = {.room.drain_bytes = UINT64_MAX};
	unsigned count;

	admission_judge(&admission, members, 3, 2, 0);
	CU_ASSERT_EQUAL(count_moves(&admission), 0);
	members[2].drain_bytes = 2000;
	admission_judge(&admission, members, 3, 2, 50);
	count = count_moves(&admission);
	CU_ASSERT_TRUE(count > 0 && count < 100);
	/* The same announcement may be older than those writes. */
	admission_judge(&admission, members, 3, 2, 500);
	CU_ASSERT_EQUAL(count_moves(&admission), 0);
	admission_judge(&admission, members, 3, 2, 1000);
	CU_ASSERT_EQUAL(count_moves(&admission), count);
	/* An older release announces nothing. */
	members[1].drain_bytes = UINT64_MAX;
	admission_judge(&admission, members, 3, 2, 1050);
	CU_ASSERT_EQUAL(count_moves(&admission), 1000);
	admission.room.drain_bytes = 0;
	CU_ASSERT_EQUAL(count_moves(&admission), 0);
}

static void
a_member_is_spared_only_beside_a_quorum_with_room(void)
{
	struct admission_member members[3];

	for (size_t i = 0; i < 3; i++)
		members[i] = (struct admission_member){
		    .is_voter = true, .is_up = true, .is_self = i == 0};
	CU_ASSERT_TRUE(admission_can_spare_self(members, 3, 2));
	CU_ASSERT_FALSE(admission_can_spare_self(members, 3, 3));
	members[2].space = SPACE_SOFT;
	CU_ASSERT_FALSE(admission_can_spare_self(members, 3, 2));
	members[2].space = SPACE_OK;
	members[2].is_up = false;
	CU_ASSERT_FALSE(admission_can_spare_self(members, 3, 2));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(it_is_short_where_too_few_have_room),
	    SUITE_CASE(who_is_down_is_no_help_and_no_reason),
	    SUITE_CASE(this_node_must_be_able_to_answer),
	    SUITE_CASE(deletes_are_taken_at_the_soft_limit),
	    SUITE_CASE(draining_needs_room_on_a_quorum),
	    SUITE_CASE(a_member_is_spared_only_beside_a_quorum_with_room),
	};

	return suite_run("admission", cases, SUITE_COUNT(cases), argc, argv);
}
