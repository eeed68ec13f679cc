/*
 * A memtable recycles the versions of parts. Readers with pins always succeed.
 * Readers without pins may fail, but never see a wrong byte.
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/rng.h"
#include "common/base/sync_point.h"
#include "common/engine/lsm/memtable/memtable_map.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/view_largest.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define KEYS 24
#define PART_BYTES_MAX 5000
#define READERS 3
#define RACE_ROUNDS 2000
#define ROUNDS_PER_READ 20 /* at most */

static struct scratch scratch;
static struct mini_store store;
static struct view_reader *reader;
static uint64_t seed;
static atomic_bool are_pins_disabled;
static void (*before_copy)(void); /* runs once */

bool
sync_point_hook(const char *name)
{
	void (*run)(void) = before_copy;

	if (strcmp(name, "memtable-pin") == 0)
		return are_pins_disabled;
	if (run != NULL && strcmp(name, "memtable-copy") == 0) {
		before_copy = NULL;
		run();
	}
	return false;
}

struct write {
	struct entry entry;
	char key[16];
	uint8_t value[PART_BYTES_MAX];
};

/*
 * The model: a write follows from its sequence, and the keys take turns. Values
 * have few sizes, so that keys often get each other's memory.
 */
static void
make_write(uint64_t sequence, struct write *out)
{
	static const size_t sizes[] = {0, 20, 100, 100, 104, 300, 300, 300};
	uint64_t mixed[2] = {seed, sequence};
	uint64_t random = hash64(slice_of(mixed, sizeof(mixed)));
	size_t size = sizes[random % 8];

	if (random / 8 % 512 == 0)
		size = 4090 + random / 4096 % 12; /* around the limit */
	for (size_t i = 0; i < size; i++)
		out->value[i] = (uint8_t)((random >> i % 8 * 8) + i / 8);
	snprintf(out->key, sizeof(out->key), "part-%02u",
	    (unsigned)(sequence % KEYS));
	out->entry = (struct entry){.key = slice_of_string(out->key),
	    .value = slice_of(out->value, size),
	    .sequence = sequence,
	    .kind = size == 0 ? ENTRY_TOMBSTONE : ENTRY_PUT};
	if (size > 0 && (random >> 40) % 256 == 0)
		out->entry.deadline_ms = UINT64_MAX / 2 + sequence;
}

static void
start_memtable(void)
{
	mini_add_memtable(&store);
	memtable_writer_enable_recycling(store.memtables[0]);
	mini_publish_view(&store);
	mini_flush(&store);
}

/* Each round is a batch that writes every key. */
static void
write_rounds(unsigned count)
{
	struct write write;

	for (unsigned round = 0; round < count; round++) {
		memtable_writer_recycle(store.memtables[0], store.sequence);
		if (!memtable_writer_fits(
			store.memtables[0], KEYS, KEYS * sizeof(write), 0))
			start_memtable();
		for (unsigned i = 0; i < KEYS; i++) {
			make_write(++store.sequence, &write);
			memtable_writer_add_part(store.memtables[0],
			    &write.entry, hash64(write.entry.key));
		}
		mini_publish_sequence(&store);
	}
}

static void
write_some(void)
{
	write_rounds(20);
}

static const struct memtable_stats *
stats(void)
{
	return memtable_writer_stats(store.memtables[0]);
}

/* Returns true if the writer gets past the present sequence. */
static bool
keeps_recycling(void)
{
	uint64_t before = store.sequence;

	write_some();
	return memtable_writer_reader(store.memtables[0])
		   ->header->recycled_sequence > before;
}

static void
refresh(struct view_reader *which)
{
	struct error err;

	mini_must(view_reader_refresh(which, &err), &err);
}

static void
set_up(void)
{
	seed = suite_seed();
	are_pins_disabled = false;
	scratch_init(&scratch);
	mini_open(&store, scratch.path);
	mini_publish_view(&store);
	start_memtable();
	write_rounds(2);
	reader = mini_reader(&store, &clock_system);
}

static void
tear_down(void)
{
	view_reader_close(reader);
	mini_close(&store);
	scratch_deinit(&scratch);
}

/* The write of key number `index` that is visible at `sequence`. */
static void
find_write(unsigned index, uint64_t sequence, struct write *out)
{
	make_write(sequence - (sequence - index) % KEYS, out);
}

static void
check_entry(const struct entry *found, const struct entry *expected)
{
	CHECK(slice_equal(found->key, expected->key));
	CHECK(slice_equal(found->value, expected->value));
	CHECK(found->sequence == expected->sequence);
	CHECK(found->deadline_ms == expected->deadline_ms);
}

/* Returns the first failure. A wrong result aborts, as in check_scan(). */
static enum status
check_gets(struct view_reader *which)
{
	for (unsigned i = 0; i < KEYS; i++) {
		struct write write;
		struct entry entry;
		enum lookup found;
		struct error err;

		find_write(i, view_reader_sequence(which), &write);
		if (view_reader_get(which, write.entry.key, &entry, &found,
			&err) != STATUS_OK)
			return err.code;
		CHECK(
		    (found == LOOKUP_FOUND) == (write.entry.kind == ENTRY_PUT));
		if (found == LOOKUP_FOUND)
			check_entry(&entry, &write.entry);
	}
	return STATUS_OK;
}

static struct view_scan *
open_scan(struct view_reader *which, const char *start, const char *end)
{
	struct view_scan *scan;
	struct error err;

	mini_must(view_reader_scan(which, slice_of_string(start),
		      slice_of_string(end), &scan, &err),
	    &err);
	return scan;
}

static const struct view_scan_limits limits = {
    .entries_max = 2 * KEYS, .bytes_max = SIZE_MAX, .steps_max = 4 * KEYS};

/* Closes the scan. */
static enum status
check_scan(struct view_scan *scan, uint64_t sequence)
{
	struct view_scan_page page;
	struct error err;
	enum status status = view_scan_read(scan, &limits, &page, &err);
	size_t count = 0;

	for (unsigned i = 0; status == STATUS_OK && i < KEYS; i++) {
		struct write write;

		find_write(i, sequence, &write);
		if (write.entry.kind != ENTRY_PUT)
			continue;
		CHECK(count < page.count);
		check_entry(&page.entries[count++], &write.entry);
	}
	CHECK(status != STATUS_OK || (count == page.count && page.is_end));
	view_scan_close(scan);
	return status;
}

static enum status
scan_parts(struct view_reader *which)
{
	return check_scan(
	    open_scan(which, "part-", "part."), view_reader_sequence(which));
}

static void
a_memtable_is_full_after_it_has_recycled_a_few_times_its_size(void)
{
	const size_t limit = MEMTABLE_RECYCLED_TIMES_MAX * MINI_MEMTABLE_BYTES;

	set_up();
	while (stats()->recycled_bytes <= limit) {
		CU_ASSERT_TRUE_FATAL(
		    stats()->used_bytes < MINI_MEMTABLE_BYTES / 2);
		write_rounds(1);
	}
	CU_ASSERT_FALSE(memtable_writer_fits(store.memtables[0], 1, 1, 0));
	CU_ASSERT_TRUE(memtable_writer_fits(store.memtables[0], 0, 0, 0));
	/* The table has the newest version of each part. */
	start_memtable();
	refresh(reader);
	CU_ASSERT_EQUAL(check_gets(reader), STATUS_OK);
	tear_down();
}

static void
a_refresh_pins_until_the_reader_rests(void)
{
	set_up();
	for (int i = 0; i < 2; i++) {
		refresh(reader);
		CU_ASSERT_FALSE(keeps_recycling());
		CU_ASSERT_EQUAL(check_gets(reader), STATUS_OK);
		CU_ASSERT_EQUAL(scan_parts(reader), STATUS_OK);
		view_reader_rest(reader);
		CU_ASSERT_TRUE(keeps_recycling());
	}
	tear_down();
}

static void
count_pin(void *context)
{
	++*(unsigned *)context;
}

static void
a_pin_advances_while_it_is_used(void)
{
	unsigned pin_count = 0;

	set_up();
	view_reader_on_pin(reader, count_pin, &pin_count);
	for (int i = 0; i < 100; i++) {
		refresh(reader);
		CU_ASSERT_TRUE(view_reader_advance_pin(reader));
		write_rounds(5);
		CU_ASSERT_EQUAL(check_gets(reader), STATUS_OK);
	}
	CU_ASSERT_EQUAL(pin_count, 1);
	CU_ASSERT_TRUE(stats()->recycled_bytes > 2 * stats()->used_bytes);
	CU_ASSERT_FALSE(view_reader_advance_pin(reader));
	CU_ASSERT_TRUE(keeps_recycling());
	tear_down();
}

static void
snapshots_and_scans_have_pins_of_their_own(void)
{
	struct view_reader *snapshots[2];
	struct view_largest *largest;
	struct view_scan *scan;
	bool is_done = false;
	uint64_t sequence;
	struct error err;

	set_up();
	refresh(reader);
	snapshots[0] = view_reader_pin(reader);
	write_some();
	refresh(reader);
	sequence = view_reader_sequence(reader);
	scan = open_scan(reader, "part-", "part.");
	snapshots[1] = view_reader_pin(snapshots[0]);
	view_reader_close(snapshots[0]);
	view_reader_rest(reader);
	write_some();
	CU_ASSERT_EQUAL(check_gets(snapshots[1]), STATUS_OK);
	view_reader_close(snapshots[1]);
	write_some();
	CU_ASSERT_EQUAL(check_scan(scan, sequence), STATUS_OK);

	refresh(reader);
	ASSERT_OK(view_reader_largest(reader, &largest, &err), &err);
	view_reader_rest(reader);
	write_some();
	while (!is_done)
		ASSERT_OK(
		    view_largest_run(largest, NULL, &is_done, &err), &err);
	view_largest_close(largest);
	CU_ASSERT_TRUE(keeps_recycling());
	tear_down();
}

static void
a_missed_pin_fails_the_read_until_the_next_refresh(void)
{
	struct table_misses misses;

	set_up();
	are_pins_disabled = true;
	refresh(reader);
	write_some();
	CU_ASSERT_EQUAL(check_gets(reader), STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(scan_parts(reader), STATUS_UNAVAILABLE);
	table_misses_init(&misses);
	(void)view_reader_defer(reader, &misses);
	CU_ASSERT_EQUAL(check_gets(reader), STATUS_COLD);
	CU_ASSERT_TRUE(misses.is_new);
	refresh(reader);
	CU_ASSERT_EQUAL(check_gets(reader), STATUS_OK);
	CU_ASSERT_EQUAL(scan_parts(reader), STATUS_OK);
	table_misses_deinit(&misses);
	tear_down();
}

static void
a_version_that_is_recycled_during_its_copy_is_not_returned(void)
{
	set_up();
	are_pins_disabled = true;
	refresh(reader);
	before_copy = write_some;
	CU_ASSERT_EQUAL(check_gets(reader), STATUS_UNAVAILABLE);
	refresh(reader);
	before_copy = write_some;
	CU_ASSERT_EQUAL(scan_parts(reader), STATUS_UNAVAILABLE);
	tear_down();
}

/* Size counts and expiry events read such keys at earlier sequences. */
static void
other_keys_keep_all_versions(void)
{
	static const char *const keys[] = {"other", "plain"};
	static const uint8_t values[2][100] = {{1}, {2}};
	uint64_t sequence;

	set_up();
	for (size_t i = 0; i < 2; i++)
		sequence = mini_put(&store, slice_of_string(keys[i]),
		    slice_of(values[0], 100), 0);
	for (size_t i = 0; i < 2; i++)
		mini_put(&store, slice_of_string(keys[i]),
		    slice_of(values[1], 100), 0);
	CU_ASSERT_TRUE(keeps_recycling());
	refresh(reader);
	/* Each scan meets a recycled part just beyond its bound. */
	for (size_t i = 0; i < 2; i++) {
		struct view_scan *scan = i == 0 ? open_scan(reader, "", "part")
						: open_scan(reader, "pb", "");
		struct view_scan_page page;
		struct error err;

		view_scan_backdate(scan, sequence, UINT64_MAX);
		if (i == 1)
			view_scan_reverse(scan);
		ASSERT_OK(view_scan_read(scan, &limits, &page, &err), &err);
		CU_ASSERT_TRUE_FATAL(page.is_end && page.count == 1);
		CU_ASSERT_TRUE(
		    slice_equal(page.entries->value, slice_of(values[0], 100)));
		view_scan_close(scan);
	}
	tear_down();
}

/* Returns a process that has stopped with a pin. */
static pid_t
stop_reader(void)
{
	pid_t pid = fork();
	int status;

	CHECK(pid >= 0);
	if (pid == 0) {
		refresh(reader);
		raise(SIGSTOP);
		_exit(check_gets(reader) != STATUS_OK);
	}
	CHECK(waitpid(pid, &status, WUNTRACED) == pid && WIFSTOPPED(status));
	return pid;
}

static void
a_killed_reader_leaves_no_pin(void)
{
	pid_t pid;

	set_up();
	pid = stop_reader();
	CU_ASSERT_FALSE(keeps_recycling());
	CHECK(kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid);
	CU_ASSERT_TRUE(keeps_recycling());
	tear_down();
}

static void
a_stopped_reader_holds_back_only_its_own_memtable(void)
{
	uint64_t number;
	int status;
	pid_t pid;

	set_up();
	pid = stop_reader();
	/* Another reader's release must not affect that pin. */
	refresh(reader);
	view_reader_rest(reader);
	for (number = store.memtable_number; store.memtable_number == number;)
		write_rounds(1);
	CU_ASSERT_TRUE(keeps_recycling());
	CHECK(kill(pid, SIGCONT) == 0 && waitpid(pid, &status, 0) == pid);
	CU_ASSERT_EQUAL(status, 0);
	tear_down();
}

struct race {
	atomic_bool is_over;
	atomic_uint read_count;
	atomic_uint failure_count;
};

static void *
run_reader(void *context)
{
	struct view_reader *own = mini_reader(&store, &clock_system);
	struct race *race = context;
	struct error err;

	for (unsigned i = 0; !race->is_over; i++) {
		uint64_t adopted_count = view_reader_adopted_count(own);
		enum status status;

		/* A view that was just opened may end before the sequence. */
		if (view_reader_refresh(own, &err) != STATUS_OK ||
		    view_reader_adopted_count(own) != adopted_count)
			continue;
		(void)view_reader_advance_pin(own);
		status = i % 2 == 0 ? check_gets(own) : scan_parts(own);
		CHECK(status == STATUS_OK || status == STATUS_UNAVAILABLE);
		race->failure_count += status != STATUS_OK;
		race->read_count++;
		if (i % 3 == 0)
			view_reader_rest(own);
		if (i % 12 == 0)
			sched_yield();
	}
	view_reader_close(own);
	return NULL;
}

/* Returns how many reads have failed. */
static unsigned
run_race(void)
{
	pthread_t threads[READERS];
	struct race race = {0};

	for (int i = 0; i < READERS; i++)
		CHECK(
		    pthread_create(&threads[i], NULL, run_reader, &race) == 0);
	for (unsigned i = 0; i < RACE_ROUNDS; i += ROUNDS_PER_READ) {
		unsigned before = race.read_count;

		write_rounds(ROUNDS_PER_READ);
		while (race.read_count == before)
			sched_yield();
	}
	race.is_over = true;
	for (int i = 0; i < READERS; i++)
		CHECK(pthread_join(threads[i], NULL) == 0);
	printf("%u reads, %u failed, ", race.read_count, race.failure_count);
	return race.failure_count;
}

static void
concurrent_readers_with_pins_never_fail(void)
{
	set_up();
	CU_ASSERT_EQUAL(run_race(), 0);
	tear_down();
}

static void
concurrent_readers_without_pins_see_no_wrong_byte(void)
{
	set_up();
	are_pins_disabled = true;
	(void)run_race();
	CU_ASSERT_TRUE(store.memtable_number > 2);
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		a_memtable_is_full_after_it_has_recycled_a_few_times_its_size),
	    SUITE_CASE(a_refresh_pins_until_the_reader_rests),
	    SUITE_CASE(a_pin_advances_while_it_is_used),
	    SUITE_CASE(snapshots_and_scans_have_pins_of_their_own),
	    SUITE_CASE(a_missed_pin_fails_the_read_until_the_next_refresh),
	    SUITE_CASE(
		a_version_that_is_recycled_during_its_copy_is_not_returned),
	    SUITE_CASE(other_keys_keep_all_versions),
	    SUITE_CASE(a_killed_reader_leaves_no_pin),
	    SUITE_CASE(a_stopped_reader_holds_back_only_its_own_memtable),
	    SUITE_CASE(concurrent_readers_with_pins_never_fail),
	    SUITE_CASE(concurrent_readers_without_pins_see_no_wrong_byte),
	};

	return suite_run(
	    "view_recycling", cases, SUITE_COUNT(cases), argc, argv);
}
