/* A key that a batch writes repeatedly reaches the store once. */
#include "common/base/arena.h"
#include "common/codec/checksum.h"
#include "common/engine/apply/apply.h"
#include "common/engine/apply/write_set.h"
#include "tests/support/suite.h"

/* The sequences that were put in the store, and the count only passed on. */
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
emit(struct write_set *set)
{
	struct seen seen = {0};
	const struct apply_store store = {
	    .context = &seen, .put = put, .pass = pass};
	const struct apply_need need = write_set_finish(set, true);

	write_set_emit(set, &store);
	CU_ASSERT_EQUAL(need.entries, seen.put_count);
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
	write_set_commit(set);
	write_node(set, 2);
	write_set_keep(set);
	write_node(set, 3);
	write_set_undo(set);
	seen = emit(set);
	CU_ASSERT_EQUAL(seen.put_count, 1);
	CU_ASSERT_EQUAL(seen.put[0], 1);
	write_set_close(set);
}

#define PART_BYTES 400

/* Writes the node in bytes that all are the lowest of the sequence. */
static void
write_part(struct write_set *set, uint64_t sequence)
{
	char key[] = "node";
	uint8_t bytes[PART_BYTES];
	const struct entry entry = {.key = slice_of_string(key),
	    .value = slice_of(bytes, sizeof(bytes)),
	    .sequence = sequence,
	    .kind = ENTRY_PUT};

	memset(bytes, (uint8_t)sequence, sizeof(bytes));
	write_set_put_part(set, &entry, hash64(entry.key));
}

static struct slice
find_part(struct write_set *set)
{
	struct slice key = slice_of_string("node");
	struct entry entry = {0};

	CU_ASSERT_EQUAL(
	    write_set_find(set, key, hash64(key), &entry), LOOKUP_FOUND);
	return entry.value;
}

static bool
is_part_of(struct slice value, uint64_t sequence)
{
	uint8_t bytes[PART_BYTES];

	memset(bytes, (uint8_t)sequence, sizeof(bytes));
	return slice_equal(value, slice_of(bytes, sizeof(bytes)));
}

static void
commit_parts(struct write_set *set, uint64_t first, uint64_t last)
{
	for (uint64_t sequence = first; sequence <= last; sequence++) {
		write_part(set, sequence);
		write_set_commit(set);
	}
}

static void
a_part_takes_memory_once(void)
{
	struct write_set *set = write_set_create();

	for (int batch = 0; batch < 2; batch++) {
		write_set_reset(set, 1);
		commit_parts(set, 1, 1000);
		CU_ASSERT(is_part_of(find_part(set), 1000));
		CU_ASSERT(write_set_memory(set)->size_bytes < 3 * PART_BYTES);
		CU_ASSERT_EQUAL(emit(set).passed, 999);
	}
	write_set_close(set);
}

static void
a_part_is_whole_again_behind_a_group_that_fails(void)
{
	struct write_set *set = write_set_create();

	write_set_reset(set, 1);
	commit_parts(set, 1, 3);
	for (uint64_t sequence = 4; sequence <= 8; sequence++)
		write_part(set, sequence);
	write_set_undo(set);
	CU_ASSERT(is_part_of(find_part(set), 3));
	commit_parts(set, 9, 12);
	CU_ASSERT(is_part_of(find_part(set), 12));
	write_set_close(set);
}

static void
a_part_that_somebody_reads_stays_whole(void)
{
	struct write_set *set = write_set_create();
	struct slice read;

	write_set_reset(set, 1);
	commit_parts(set, 1, 3);
	write_set_keep(set);
	read = find_part(set);
	commit_parts(set, 4, 8);
	CU_ASSERT(is_part_of(read, 3));
	CU_ASSERT_EQUAL(emit(set).put_count, 2);
	write_set_close(set);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_last_write_of_a_node_is_kept),
	    SUITE_CASE(what_somebody_reads_is_kept_too),
	    SUITE_CASE(a_group_that_fails_leaves_what_was_there),
	    SUITE_CASE(a_part_takes_memory_once),
	    SUITE_CASE(a_part_is_whole_again_behind_a_group_that_fails),
	    SUITE_CASE(a_part_that_somebody_reads_stays_whole),
	};

	return suite_run("write_set", cases, SUITE_COUNT(cases), argc, argv);
}
