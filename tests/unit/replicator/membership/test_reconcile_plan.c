#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "replicator/membership/reconcile_plan.h"
#include "tests/support/suite.h"

#define STRANGER_ID 99

struct scene {
	struct reconcile_input input;
	struct member_list listed;
	struct stranger stranger;
};

/*
 * `members` has a letter for each of the servers "a", "b", ...: v is a voter, d
 * a voter that is down, s a non-voter, and x a non-voter that is down. "a"
 * leads. `listed` and `stranger` consist of names, in capitals for non-voters.
 */
static void
scene_init(struct scene *scene, const char *members, const char *listed,
    const char *stranger)
{
	struct change_view *view = &scene->input.view;
	struct error err;

	*scene = (struct scene){.input = {.listed = &scene->listed,
				    .stranger_count = strlen(stranger),
				    .strangers = {&scene->stranger}},
	    .stranger = {
		.id = STRANGER_ID, .is_admitted = true, .name = {stranger[0]}}};
	*view = (struct change_view){
	    .self = 1, .last_index = 1000, .is_settled = true};
	for (size_t i = 0; members[i] != '\0'; i++) {
		view->now.servers[view->now.count++] = (struct server){
		    .id = i + 1,
		    .role = strchr("vd", members[i]) != NULL ? SERVER_VOTER
							     : SERVER_STANDBY,
		    .name = {(char)('a' + i)}};
		view->members[i].is_up = strchr("vs", members[i]) != NULL;
		view->members[i].match_index = 1000;
	}
	for (; *listed != '\0'; listed++) {
		const char name = (char)tolower(*listed);

		ASSERT_OK(
		    name_set_add(name == *listed ? &scene->listed.voters
						 : &scene->listed.non_voters,
			slice_of(&name, 1), &err),
		    &err);
	}
}

/* `wanted` is "+NAME" (add), "-NAME" (remove), "~NAME" (demote), or "". */
static void
expect_step(const struct scene *scene, const char *wanted)
{
	char step[CLUSTER_NAME_BYTES_MAX + 2] = "";
	struct cluster_request request;

	if (reconcile_plan_next(&scene->input, &request)) {
		bool is_addition = request.verb == CLUSTER_ADD;

		snprintf(step, sizeof(step), "%c%s",
		    is_addition                          ? '+'
			: request.verb == CLUSTER_DEMOTE ? '~'
							 : '-',
		    request.name);
		CU_ASSERT_EQUAL(request.id == STRANGER_ID, is_addition);
	}
	CU_ASSERT_STRING_EQUAL(step, wanted);
}

static void
expect(const char *members, const char *listed, const char *stranger,
    const char *wanted)
{
	struct scene scene;

	scene_init(&scene, members, listed, stranger);
	expect_step(&scene, wanted);
}

static void
listed_members_stay_even_if_they_are_down(void)
{
	expect("vvv", "abc", "", "");
	expect("vvvdx", "abcde", "", "");
}

static void
only_listed_nodes_are_added(void)
{
	expect("vvv", "abcde", "e", "+e");
	expect("v", "abc", "b", "+b");
	expect("vvv", "abc", "e", "");
}

static void
a_lost_disk_is_removed_before_its_replacement_is_added(void)
{
	expect("vvd", "abc", "c", "-c");
	expect("vv", "abc", "c", "+c");
	expect("vvvdd", "abcde", "e", "-e");
}

static void
a_node_without_the_key_changes_nothing(void)
{
	struct scene scene;

	scene_init(&scene, "vvd", "abc", "c");
	scene.stranger.is_admitted = false;
	expect_step(&scene, "");
}

static void
a_member_that_is_up_is_not_replaced(void)
{
	expect("vvv", "abc", "c", "");
}

static void
a_node_with_other_data_replaces_no_member(void)
{
	struct scene scene;

	scene_init(&scene, "vvd", "abc", "c");
	scene.stranger.data = 7;
	expect_step(&scene, "");
}

static void
unlisted_members_that_are_down_are_removed_first(void)
{
	expect("vvvvd", "abc", "", "-e");
	expect("vvvv", "abc", "", "-d");
	expect("vvvv", "bcd", "", "-a");
}

static void
a_removal_leaves_a_quorum(void)
{
	expect("vddvv", "abc", "", "");
	expect("vdvvv", "abc", "", "-d");
}

static void
voters_stay_until_three_listed_nodes_are_voters(void)
{
	expect("vvv", "a", "", "");
	expect("vvv", "ab", "", "");
	expect("vvv", "xyz", "", "");
	expect("vvvs", "bcd", "", "");
	expect("vx", "a", "", "-b");
}

static void
a_step_waits_until_the_previous_one_is_committed(void)
{
	struct scene scene;

	scene_init(&scene, "vvvvv", "abc", "");
	scene.input.view.is_settled = false;
	expect_step(&scene, "");
}

static void
listed_non_voters_are_added_and_stay(void)
{
	expect("vvv", "abcD", "d", "+d");
	expect("vvvs", "abcD", "", "");
	expect("vvvx", "abcD", "d", "-d");
}

static void
a_switch_demotes_the_leader_last(void)
{
	expect("vvvvvs", "ABCdef", "", "");
	expect("vvdvvv", "ABCdef", "", "~c");
	expect("vvxvvv", "ABCdef", "", "~b");
	expect("vsxvvv", "ABCdef", "", "~a");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(listed_members_stay_even_if_they_are_down),
	    SUITE_CASE(only_listed_nodes_are_added),
	    SUITE_CASE(a_lost_disk_is_removed_before_its_replacement_is_added),
	    SUITE_CASE(a_node_without_the_key_changes_nothing),
	    SUITE_CASE(a_member_that_is_up_is_not_replaced),
	    SUITE_CASE(a_node_with_other_data_replaces_no_member),
	    SUITE_CASE(unlisted_members_that_are_down_are_removed_first),
	    SUITE_CASE(a_removal_leaves_a_quorum),
	    SUITE_CASE(voters_stay_until_three_listed_nodes_are_voters),
	    SUITE_CASE(a_step_waits_until_the_previous_one_is_committed),
	    SUITE_CASE(listed_non_voters_are_added_and_stay),
	    SUITE_CASE(a_switch_demotes_the_leader_last),
	};

	return suite_run(
	    "reconcile_plan", cases, SUITE_COUNT(cases), argc, argv);
}
