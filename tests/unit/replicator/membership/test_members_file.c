#include <string.h>

#include "common/os/file.h"
#include "replicator/membership/members_file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

/* Reads a file with this content as the node "b". */
static enum status
read_text(struct slice text, struct peers *peers, struct member_list *listed,
    struct error *err)
{
	struct scratch scratch;
	const char *path;
	enum status status;

	scratch_init(&scratch);
	path = scratch_path(&scratch, "members");
	ASSERT_OK(file_put(file_system_real(), path, text, err), err);
	status = members_file_read(path, "b", peers, listed, err);
	scratch_deinit(&scratch);
	return status;
}

static void
nodes_are_separated_by_commas_or_whitespace(void)
{
	struct member_list listed;
	struct peers peers;
	struct error err;

	ASSERT_OK(
	    read_text(slice_of_string("d:4\r\nb=host:2,\n\ta=host:1, c:3\n"),
		&peers, &listed, &err),
	    &err);
	CU_ASSERT_EQUAL(peers.count, 3);
	CU_ASSERT_EQUAL(listed.voters.count, 4);
	CU_ASSERT_STRING_EQUAL(listed.voters.names[0], "a");
	CU_ASSERT_STRING_EQUAL(listed.voters.names[1], "b");
}

static void
this_node_is_listed_only_if_the_file_names_it(void)
{
	struct member_list listed;
	struct peers peers;
	struct error err;

	ASSERT_OK(
	    read_text(slice_of_string("a:1"), &peers, &listed, &err), &err);
	CU_ASSERT_FALSE(member_list_has(&listed, "b"));
	ASSERT_OK(
	    read_text(slice_of_string("b:1"), &peers, &listed, &err), &err);
	CU_ASSERT_EQUAL(peers.count, 0);
	CU_ASSERT_EQUAL(listed.voters.count, 1);
	CU_ASSERT_TRUE(member_list_has(&listed, "b"));
}

static void
files_saved_on_windows_are_read(void)
{
	const struct slice texts[] = {slice_of_string("\ufeffb:1\r\n"),
	    slice_of("\377\376b\0:\0001\0\r\0\n\0", 12)};
	struct member_list listed;
	struct peers peers;
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(texts); i++) {
		ASSERT_OK(read_text(texts[i], &peers, &listed, &err), &err);
		CU_ASSERT_EQUAL(listed.voters.count, 1);
		CU_ASSERT_TRUE(peers.lists_self);
	}
}

static void
an_invalid_file_leaves_the_list_unchanged(void)
{
	const struct slice texts[] = {slice_of_string(""),
	    slice_of_string(" ,\n"), slice_of_string("a:1 c"),
	    slice_of_string("a:1 a:2"), slice_of("b:1\0 c:2", 8),
	    slice_of_string("a:1 non-voter"),
	    slice_of_string("a:1 b:1\nnon-voter"),
	    slice_of_string("a:1 b:1 nonvoter")};
	struct member_list listed = {.voters = {.count = 1, .names = {"old"}}};
	struct peers peers;
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(texts); i++) {
		CU_ASSERT_EQUAL(
		    read_text(texts[i], &peers, &listed, &err), STATUS_INVALID);
		CU_ASSERT_PTR_NOT_NULL(
		    strstr(err.text, "cluster.members_file"));
		CU_ASSERT_EQUAL(listed.voters.count, 1);
		CU_ASSERT_STRING_EQUAL(listed.voters.names[0], "old");
	}
}

static void
a_mark_applies_to_the_node_before_it(void)
{
	struct member_list listed;
	struct peers peers;
	struct error err;

	ASSERT_OK(read_text(slice_of_string(
				"a:1 b=h:2\tnon-voter \r\nc:3  non-voter,d:4"),
		      &peers, &listed, &err),
	    &err);
	CU_ASSERT_EQUAL(peers.count, 3);
	CU_ASSERT_EQUAL(listed.voters.count, 2);
	CU_ASSERT_EQUAL(listed.non_voters.count, 2);
	CU_ASSERT_TRUE(name_set_has(&listed.non_voters, "b"));
	CU_ASSERT_TRUE(name_set_has(&listed.non_voters, "c"));
}

static void
the_list_of_peers_takes_no_mark(void)
{
	struct peers peers;
	struct error err;

	CU_ASSERT_EQUAL(peers_parse("a:1,c:1 non-voter", "b", &peers, &err),
	    STATUS_INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "only a members file"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(nodes_are_separated_by_commas_or_whitespace),
	    SUITE_CASE(this_node_is_listed_only_if_the_file_names_it),
	    SUITE_CASE(files_saved_on_windows_are_read),
	    SUITE_CASE(an_invalid_file_leaves_the_list_unchanged),
	    SUITE_CASE(a_mark_applies_to_the_node_before_it),
	    SUITE_CASE(the_list_of_peers_takes_no_mark),
	};

	return suite_run("members_file", cases, SUITE_COUNT(cases), argc, argv);
}
