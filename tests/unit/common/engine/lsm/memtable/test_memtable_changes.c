/* The changes between two sequences, within the ring and beyond it. */
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/memtable/memtable_changes.h"
#include "common/engine/lsm/memtable/memtable_map.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/os/file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

/* Such a memtable has a ring of 64 slots. */
#define CAPACITY_BYTES (1u << 20)
#define KEY_COUNT 256u
#define PUT_COUNT 2000u

struct put {
	uint8_t key;
	uint64_t sequence;
	enum entry_kind kind;
};

static struct scratch scratch;
static struct memtable_writer *writer;
static struct put history[PUT_COUNT];
static struct put visited[KEY_COUNT];

static void
create_memtable(void)
{
	static const uint8_t store_id[16];
	const struct memtable_options options = {
	    1, store_id, 0, 1, CAPACITY_BYTES};
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(memtable_writer_create(file_system_real(),
		      scratch_path(&scratch, "m"), &options, &writer, &err),
	    &err);
}

static void
close_memtable(void)
{
	memtable_writer_close(writer);
	scratch_deinit(&scratch);
}

static void
add_put(const struct put *put)
{
	const struct entry entry = {.key = slice_of(&put->key, 1),
	    .sequence = put->sequence,
	    .kind = put->kind};

	memtable_writer_add(writer, &entry, hash64(entry.key));
}

static enum status
on_change(void *context, const struct entry *entry, struct error *err)
{
	uint8_t key = entry->key.data[0];

	CU_ASSERT_EQUAL_FATAL(visited[key].sequence, 0);
	visited[key] = (struct put){key, entry->sequence, entry->kind};
	return STATUS_OK;
}

static enum status
visit(uint64_t since, uint64_t sequence_max, struct error *err)
{
	memset(visited, 0, sizeof(visited));
	return memtable_changes_visit(memtable_writer_reader(writer), since,
	    sequence_max, on_change, NULL, err);
}

static void
check_changes(size_t put_count, uint64_t since, uint64_t sequence_max)
{
	struct put expected[KEY_COUNT] = {0};
	struct error err;

	for (size_t i = 0; i < put_count; i++)
		if (history[i].sequence > since &&
		    history[i].sequence <= sequence_max)
			expected[history[i].key] = history[i];
	ASSERT_OK(visit(since, sequence_max, &err), &err);
	for (size_t i = 0; i < KEY_COUNT; i++) {
		CU_ASSERT_EQUAL_FATAL(
		    visited[i].sequence, expected[i].sequence);
		CU_ASSERT_EQUAL_FATAL(visited[i].kind, expected[i].kind);
	}
}

static void
each_changed_key_is_visited_once(void)
{
	struct rng rng = rng_seeded(suite_seed());
	uint64_t sequence = 1;

	create_memtable();
	for (size_t i = 0; i < PUT_COUNT; i++) {
		uint64_t since;

		/* Some commands write a key twice. */
		sequence += rng_below(&rng, 3);
		history[i] = (struct put){
		    (uint8_t)rng_below(&rng, 1 + rng_below(&rng, KEY_COUNT)),
		    sequence,
		    rng_below(&rng, 2) == 0 ? ENTRY_PUT : ENTRY_TOMBSTONE};
		add_put(&history[i]);
		since = sequence -
		    rng_below(&rng, sequence < 100 ? sequence + 1 : 100);
		check_changes(i + 1, since,
		    since + rng_below(&rng, sequence - since + 1));
	}
	close_memtable();
}

static void
recent_changes_need_no_pass_over_the_nodes(void)
{
	struct memtable_header *header;
	struct error err;

	create_memtable();
	header = (void *)(uintptr_t)memtable_writer_reader(writer)->header;
	for (size_t i = 0; i < PUT_COUNT; i++) {
		history[i] = (struct put){(uint8_t)i, i + 1, ENTRY_PUT};
		add_put(&history[i]);
	}
	/* The writer of release 0.7.0 keeps no ring. */
	header->put_count = 0;
	check_changes(PUT_COUNT, PUT_COUNT - 60, PUT_COUNT);
	header->put_count = PUT_COUNT;
	header->newest_node = UINT32_MAX;
	check_changes(PUT_COUNT, PUT_COUNT - 60, PUT_COUNT);
	CU_ASSERT_EQUAL(visit(PUT_COUNT - 70, PUT_COUNT, &err), STATUS_CORRUPT);
	close_memtable();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_changed_key_is_visited_once),
	    SUITE_CASE(recent_changes_need_no_pass_over_the_nodes),
	};

	return suite_run(
	    "memtable_changes", cases, SUITE_COUNT(cases), argc, argv);
}
