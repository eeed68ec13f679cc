/* What a batch writes again and again comes into the store once. */
#include "common/codec/checksum.h"
#include "storaged/apply/apply.h"
#include "storaged/apply/write_set.h"
#include "tests/support/suite.h"

/* The sequences that the store was given, and those it was told alone. */
struct seen {
	uint64_t put[8];
	unsigned put_count;
	unsigned passed;
};

static void
put(void *context, const struct entry *entry, uint64_t hash)
{
	struct seen *seen = context;

	(void)hash;
	seen->put[seen->put_count++] = entry->sequence;
}

static void
pass(void *context, const struct entry *entry)
{
	struct seen *seen = context;

	(void)entry;
	seen->passed++;
}

static void
write_node(struct write_set *set, uint64_t sequence)
{
	const struct entry entry = {.key = slice_of_string("node"),
	    .sequence = sequence,
	    .kind = ENTRY_PUT};

	write_set_put(set, &entry, hash64(entry.key));
}

static struct seen
emit(const struct write_set *set)
{
	struct seen seen = {0};
	const struct apply_store store = {
	    .context = &seen, .put = put, .pass = pass};

	write_set_emit(set, &store);
	CU_ASSERT_EQUAL(write_set_need(set).entries, seen.put_count);
	return seen;
}

static void
the_last_write_of_a_node_is_kept(void)
{
	struct write_set *set = write_set_create();
	struct seen seen;

	write_set_reset(set, 1);
	for (uint64_t sequence = 1; sequence <= 3; sequence++)
		write_node(set, sequence);
	seen = emit(set);
	CU_ASSERT_EQUAL(seen.put_count, 1);
	CU_ASSERT_EQUAL(seen.put[0], 3);
	CU_ASSERT_EQUAL(seen.passed, 2);
	write_set_close(set);
}

static void
what_somebody_reads_is_kept_too(void)
{
	struct write_set *set = write_set_create();
	struct seen seen;

	write_set_reset(set, 1);
	write_node(set, 1);
	write_node(set, 2);
	write_set_keep(set);
	write_node(set, 3);
	write_node(set, 4);
	seen = emit(set);
	CU_ASSERT_EQUAL(seen.put_count, 2);
	CU_ASSERT_EQUAL(seen.put[0], 2);
	CU_ASSERT_EQUAL(seen.put[1], 4);
	write_set_close(set);
}

static void
a_group_that_fails_leaves_what_was_there(void)
{
	struct write_set *set = write_set_create();
	struct seen seen;

	write_set_reset(set, 1);
	write_node(set, 1);
	write_node(set, 2);
	write_set_keep(set);
	write_node(set, 3);
	write_set_undo(set, 1);
	seen = emit(set);
	CU_ASSERT_EQUAL(seen.put_count, 1);
	CU_ASSERT_EQUAL(seen.put[0], 1);
	write_set_close(set);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_last_write_of_a_node_is_kept),
	    SUITE_CASE(what_somebody_reads_is_kept_too),
	    SUITE_CASE(a_group_that_fails_leaves_what_was_there),
	};

	return suite_run("write_set", cases, SUITE_COUNT(cases), argc, argv);
}
