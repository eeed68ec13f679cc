#include <pthread.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/rng.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define READERS 3
#define COUNTERS 4

/*
 * One writer publishes without a pause while others read. Each batch gives
 * all counters one new value; so a reader must see the same value in all of
 * them, none lower than it saw before, and none lower than the last one that
 * was published before it refreshed.
 */
struct race {
	_Atomic uint64_t acknowledged; /* the last value published */
	_Atomic bool is_over;
	_Atomic uint64_t reads;
	_Atomic uint64_t views; /* that readers moved on to */
	_Atomic uint64_t failures; /* of readers; the first says why */
};

struct racer {
	struct race *race;
	const struct mini_store *store;
};

static struct slice
counter_key(size_t index, char text[32])
{
	snprintf(text, 32, "counter-%zu", index);
	return slice_of_string(text);
}

static bool
complain(struct race *race, const char *what, uint64_t got, uint64_t wanted)
{
	if (atomic_fetch_add(&race->failures, 1) == 0)
		fprintf(stderr, "reader: %s: %llu, not %llu\n", what,
		    (unsigned long long)got, (unsigned long long)wanted);
	return false;
}

/* All counters by point reads: one value, at least `floor`. */
static bool
read_counters(struct race *race, struct view_reader *reader, uint64_t *value)
{
	uint64_t first = 0;

	for (size_t i = 0; i < COUNTERS; i++) {
		struct entry entry;
		enum lookup found;
		char text[32];
		struct error err;

		if (view_reader_get(reader, counter_key(i, text), &entry,
			&found, &err) != STATUS_OK) {
			fprintf(stderr, "reader: %s\n", err.text);
			return complain(race, "get", err.code, STATUS_OK);
		}
		if (found != LOOKUP_FOUND || entry.value.size < 8)
			return complain(race, "counter is missing", i, 0);
		if (i == 0)
			first = u64_load(entry.value.data);
		if (u64_load(entry.value.data) != first)
			return complain(race, "counters differ",
			    u64_load(entry.value.data), first);
	}
	if (first < *value)
		return complain(race, "value went back", first, *value);
	*value = first;
	return true;
}

/* The same by a scan, which must see exactly what the point reads saw. */
static bool
scan_counters(struct race *race, struct view_reader *reader, uint64_t value)
{
	struct view_scan_limits limits = {2 * COUNTERS, 1u << 20, 2048, false};
	struct view_scan_page page = {0};
	struct view_scan *scan;
	struct error err;

	if (view_reader_scan(reader, slice_of_string("counter-"),
		slice_of_string("counter."), &scan, &err) != STATUS_OK ||
	    view_scan_read(scan, &limits, &page, &err) != STATUS_OK)
		return complain(race, "scan", err.code, STATUS_OK);
	if (page.count != COUNTERS)
		complain(race, "scan count", page.count, COUNTERS);
	for (size_t i = 0; i < page.count; i++) {
		if (u64_load(page.entries[i].value.data) != value)
			complain(race, "scanned value",
			    u64_load(page.entries[i].value.data), value);
	}
	view_scan_close(scan);
	return atomic_load(&race->failures) == 0;
}

static void *
run_reader(void *context)
{
	struct racer *racer = context;
	struct race *race = racer->race;
	struct view_reader *reader = mini_reader(racer->store, &clock_system);
	uint64_t value = 0;
	struct error err;

	while (
	    !atomic_load(&race->is_over) && atomic_load(&race->failures) == 0) {
		uint64_t floor = atomic_load(&race->acknowledged);

		if (value < floor)
			value = floor;
		if (view_reader_refresh(reader, &err) != STATUS_OK) {
			fprintf(stderr, "reader: %s\n", err.text);
			complain(race, "refresh", err.code, STATUS_OK);
			break;
		}
		if (!read_counters(race, reader, &value) ||
		    (value % 8 == 0 && !scan_counters(race, reader, value)))
			break;
		atomic_fetch_add(&race->reads, 1);
	}
	atomic_fetch_add(&race->views, view_reader_adopted_count(reader));
	view_reader_close(reader);
	return NULL;
}

/* The commands of one batch, without publishing it. */
static void
add_batch(struct mini_store *store, uint64_t value)
{
	uint8_t bytes[40] = {0};
	char text[32];

	u64_store(bytes, value);
	/* Sometimes the old ones are deleted by a range first. */
	if (value % 5 == 0)
		mini_delete_range(store, slice_of_string("counter-"),
		    slice_of_string("counter."));
	for (size_t i = 0; i < COUNTERS; i++)
		mini_put(store, counter_key(i, text),
		    slice_of(bytes, 8 + value % 32), 0);
}

/* storaged dies in the middle of a batch, comes back and applies it again. */
static void
restart(struct mini_store *store, const char *root, uint64_t value)
{
	struct mini_store *next = mem_new(sizeof(*next));
	uint64_t before = store->sequence;
	uint64_t batch_size = COUNTERS + (value % 5 == 0);
	struct error err;
	char text[32];

	mini_put(store, counter_key(0, text), slice_of_string("half"), 0);
	mini_close(store);
	mini_open(next, root);
	next->memtable_bytes = store->memtable_bytes;
	next->table_number = store->table_number;
	next->table_count = store->table_count;
	memcpy(next->tables, store->tables, sizeof(next->tables));
	next->sequence = before - batch_size;
	*store = *next;
	mem_free(next);
	add_batch(store, value);
	CHECK(store->sequence == before);
	add_batch(store, value + 1);
	mini_publish_view(store);
	mini_publish_sequence(store);
	mini_must(view_publisher_sweep(store->publisher, &err), &err);
}

static void
run_writer(struct race *race, struct mini_store *store, const char *root,
    uint64_t batches)
{
	struct rng rng = rng_seeded(suite_seed());

	for (uint64_t value = 2;
	     value < batches && atomic_load(&race->failures) == 0; value++) {
		uint64_t dice = rng_below(&rng, 200);

		if (dice < 10 ||
		    !memtable_writer_fits(
			store->memtables[0], 64, 64 * 128, 4)) {
			mini_add_memtable(store);
			mini_publish_view(store);
		}
		add_batch(store, value);
		mini_publish_sequence(store);
		if (dice == 199) {
			restart(store, root, value);
			value++;
		}
		atomic_store(&race->acknowledged, value);
		if (store->memtable_count > 3 || dice < 12)
			while (store->memtable_count > 1)
				mini_flush(store);
		if (store->table_count > 4 || dice == 13)
			mini_compact(store, dice % 2 == 0 ? 1 : 2);
		if (dice == 14)
			for (int i = 0; i < 20; i++)
				mini_publish_view(store);
	}
	atomic_store(&race->is_over, true);
}

static struct race *
race_begin(struct scratch *scratch, struct mini_store *store)
{
	struct race *race = mmap(NULL, 4096, PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	CHECK(race != MAP_FAILED);
	scratch_init(scratch);
	mini_open(store, scratch->path);
	store->memtable_bytes = MEMTABLE_CAPACITY_BYTES_MIN;
	mini_publish_view(store);
	add_batch(store, 1);
	mini_publish_sequence(store);
	atomic_store(&race->acknowledged, 1);
	return race;
}

static void
race_end(struct race *race, struct scratch *scratch, struct mini_store *store)
{
	printf("%llu reads, %llu views, ",
	    (unsigned long long)atomic_load(&race->reads),
	    (unsigned long long)atomic_load(&race->views));
	CU_ASSERT_EQUAL(atomic_load(&race->failures), 0);
	CU_ASSERT_TRUE(atomic_load(&race->reads) > 0);
	CU_ASSERT_EQUAL(munmap(race, 4096), 0);
	mini_close(store);
	mem_free(store);
	scratch_deinit(scratch);
}

static void
reader_processes_see_what_was_published_and_never_go_back(void)
{
	struct mini_store *store = mem_new(sizeof(*store));
	struct scratch scratch;
	struct race *race = race_begin(&scratch, store);
	struct racer racer = {race, store};
	pid_t children[READERS];

	for (int i = 0; i < READERS; i++) {
		children[i] = fork();
		CHECK(children[i] >= 0);
		if (children[i] == 0) {
			run_reader(&racer);
			_exit(0);
		}
	}
	run_writer(race, store, scratch.path, 20000);
	for (int i = 0; i < READERS; i++) {
		int status;

		CU_ASSERT_EQUAL(waitpid(children[i], &status, 0), children[i]);
		CU_ASSERT_TRUE(WIFEXITED(status));
	}
	race_end(race, &scratch, store);
}

static void
reader_threads_see_what_was_published_and_never_go_back(void)
{
	struct mini_store *store = mem_new(sizeof(*store));
	struct scratch scratch;
	struct race *race = race_begin(&scratch, store);
	/* The writer replaces what it knows of the store; folders stay. */
	struct mini_store *copy = mem_dup(store, sizeof(*store));
	struct racer racer = {race, copy};
	pthread_t threads[READERS];

	for (int i = 0; i < READERS; i++)
		CHECK(
		    pthread_create(&threads[i], NULL, run_reader, &racer) == 0);
	run_writer(race, store, scratch.path, 10000);
	for (int i = 0; i < READERS; i++)
		CHECK(pthread_join(threads[i], NULL) == 0);
	race_end(race, &scratch, store);
	mem_free(copy);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		reader_processes_see_what_was_published_and_never_go_back),
	    SUITE_CASE(reader_threads_see_what_was_published_and_never_go_back),
	};

	return suite_run(
	    "concurrent_readers", cases, SUITE_COUNT(cases), argc, argv);
}
