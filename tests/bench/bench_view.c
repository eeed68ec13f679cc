/*
 * bench_view - what reading through a view costs, in nanoseconds of CPU.
 *
 *	bench_view [KEYS [VALUE BYTES [FIGURE]]]     (2000000, 100, all)
 *
 * All keys, 16 decimal digits, lie in tables of level 2 with 100000 keys
 * each; above them are two tables of level 0 and two memtables of 30000 keys
 * each, chosen at random. Each figure is the median of some rounds, through
 * a reader of its own, as in a frontend, and with everything in memory. Some
 * are measured once the newest memtable has range tombstones, all over the
 * keys, which hold none of them.
 *
 * The last ones begin in front of half of all keys, a million, which are
 * deleted: one by one, then by a range besides. Each is told forwards, then
 * backwards, with the ratio.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "common/base/rng.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "tests/support/scratch.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define ROUNDS 5
#define KEY_BYTES 16
#define TABLE_KEYS 100000
#define UPPER_KEYS 30000
#define OPERATIONS 500000
#define SCANS 5000
#define SCAN_KEYS 100
#define GROUP_KEYS 16
#define RANGES 100
#define FAR_SCANS 5 /* over a million tombstones */

enum figure {
	REFRESH,
	GET_NEWEST,
	GET_ANY,
	GET_REFRESHED,
	GET_GROUP,
	MISSING,
	SCAN,
	SCAN_BACK,
	GET_RANGES,
	SCAN_RANGES,
	SCAN_TOMBSTONES,
	SCAN_TOMBSTONES_BACK,
	SCAN_HOLE,
	SCAN_HOLE_BACK,
	FIGURES
};

static const char *const names[FIGURES] = {
    "refresh, nothing changed",
    "get of a key in the newest memtable",
    "get of any key",
    "refresh and get of any key",
    "get of any key, 16 told beforehand",
    "get of a missing key",
    "scan of 100 from any key",
    "... backwards",
    "get of any key, 100 ranges deleted",
    "scan of 100, 100 ranges deleted",
    "scan of 100 behind 1 M deletions",
    "... backwards",
    "scan of 100 behind a range of 1 M",
    "... backwards",
};

struct bench {
	size_t key_count;
	size_t value_bytes;
	struct mini_store store;
	struct view_reader *reader;
	struct rng rng;
	uint64_t newest[UPPER_KEYS]; /* in the newest memtable */
	double figures[FIGURES][ROUNDS];
	uint64_t touched; /* so that no read is optimised away */
};

/* Of this process: other load on the machine is not counted. */
static uint64_t
cpu_ns(void)
{
	struct timespec now;

	CHECK(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now) == 0);
	return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static struct slice
key_of(uint64_t number, uint8_t bytes[KEY_BYTES + 1])
{
	bytes[KEY_BYTES] = 'x';
	for (int i = KEY_BYTES - 1; i >= 0; i--, number /= 10)
		bytes[i] = (uint8_t)('0' + number % 10);
	return slice_of(bytes, KEY_BYTES);
}

static void
build_last_level(struct bench *bench)
{
	struct mini_store *store = &bench->store;
	uint8_t *value = mem_new(bench->value_bytes);
	struct table_builder *builder = NULL;
	uint8_t bytes[KEY_BYTES + 1];
	struct error err;

	for (size_t i = 0; i < bench->key_count; i++) {
		struct entry entry = {key_of(i, bytes),
		    slice_of(value, bench->value_bytes), ++store->sequence, 0,
		    ENTRY_PUT, VALUE_STRING, NULL};

		if (builder == NULL)
			builder = mini_table_begin(store);
		mini_must(table_builder_add(builder, &entry, &err), &err);
		if ((i + 1) % TABLE_KEYS == 0 || i + 1 == bench->key_count) {
			mini_table_end(store, builder, 2, store->table_count);
			builder = NULL;
		}
	}
	mem_free(value);
}

static void
build_memtable(struct bench *bench)
{
	uint8_t *value = mem_new(bench->value_bytes);
	uint8_t bytes[KEY_BYTES + 1];

	for (size_t i = 0; i < UPPER_KEYS; i++) {
		bench->newest[i] = rng_below(&bench->rng, bench->key_count);
		mini_put(&bench->store, key_of(bench->newest[i], bytes),
		    slice_of(value, bench->value_bytes), 0);
	}
	mini_publish_sequence(&bench->store);
	mem_free(value);
}

static void
build(struct bench *bench, const char *root)
{
	struct mini_store *store = &bench->store;

	mini_open(store, root);
	store->memtable_bytes = memtable_capacity_for(2 * UPPER_KEYS,
	    2 * UPPER_KEYS * (KEY_BYTES + bench->value_bytes), 1);
	build_last_level(bench);
	mini_publish_view(store);
	mini_publish_sequence(store);
	for (int i = 0; i < 4; i++) {
		mini_add_memtable(store);
		mini_publish_view(store);
		build_memtable(bench);
	}
	mini_flush(store); /* the empty first one */
	mini_flush(store);
	mini_flush(store);
	bench->reader = mini_reader(store, &clock_system);
}

static void
delete_ranges(struct bench *bench)
{
	for (size_t i = 0; i < RANGES; i++) {
		uint64_t number = i * bench->key_count / RANGES;
		uint8_t start[KEY_BYTES + 1];
		uint8_t end[KEY_BYTES + 1];

		key_of(number, start);
		key_of(number, end);
		end[KEY_BYTES]++;
		mini_delete_range(&bench->store, slice_of(start, sizeof(start)),
		    slice_of(end, sizeof(end)));
	}
	mini_publish_sequence(&bench->store);
}

/* Where the deleted half begins or ends. */
static uint64_t
edge_of(const struct bench *bench, bool is_end)
{
	return bench->key_count / 4 + (is_end ? bench->key_count / 2 : 0);
}

/* Moves all but the newest memtable to level 1, which keeps tombstones. */
static void
settle(struct bench *bench)
{
	struct mini_store *store = &bench->store;

	mini_add_memtable(store);
	mini_publish_view(store);
	mini_publish_sequence(store);
	while (store->memtable_count > 1)
		mini_flush(store);
	mini_compact(store, 1);
}

static void
delete_half(struct bench *bench)
{
	struct mini_store *store = &bench->store;
	uint8_t bytes[KEY_BYTES + 1];

	store->table_entries = TABLE_KEYS;
	for (uint64_t i = edge_of(bench, false); i < edge_of(bench, true); i++)
		mini_delete(store, key_of(i, bytes));
	settle(bench);
}

static void
delete_half_as_range(struct bench *bench)
{
	uint8_t start[KEY_BYTES + 1];
	uint8_t end[KEY_BYTES + 1];

	mini_delete_range(&bench->store, key_of(edge_of(bench, false), start),
	    key_of(edge_of(bench, true), end));
	mini_publish_sequence(&bench->store);
}

static void
get(struct bench *bench, struct slice key, bool exists)
{
	struct entry entry;
	enum lookup found;
	struct error err;

	mini_must(
	    view_reader_get(bench->reader, key, &entry, &found, &err), &err);
	CHECK((found == LOOKUP_FOUND) == exists);
	if (exists)
		bench->touched += entry.value.data[0];
}

static void
get_group(struct bench *bench)
{
	uint8_t bytes[GROUP_KEYS][KEY_BYTES + 1];
	struct slice keys[GROUP_KEYS];

	for (size_t i = 0; i < GROUP_KEYS; i++)
		keys[i] =
		    key_of(rng_below(&bench->rng, bench->key_count), bytes[i]);
	view_reader_prefetch(bench->reader, keys, GROUP_KEYS);
	for (size_t i = 0; i < GROUP_KEYS; i++)
		get(bench, keys[i], true);
}

static void
refresh(struct bench *bench)
{
	struct error err;

	mini_must(view_reader_refresh(bench->reader, &err), &err);
}

static void
scan(struct bench *bench, struct slice from, bool is_reverse)
{
	struct view_scan_limits limits = {
	    SCAN_KEYS, 1u << 20, VIEW_SCAN_STEPS_DEFAULT, false};
	struct view_scan_page page = {0};
	struct view_scan *scan;
	struct error err;

	mini_must(
	    view_reader_scan(bench->reader, is_reverse ? SLICE_EMPTY : from,
		is_reverse ? from : SLICE_EMPTY, &scan, &err),
	    &err);
	if (is_reverse)
		view_scan_reverse(scan);
	while (limits.entries_max > 0 && !page.is_end) {
		mini_must(view_scan_read(scan, &limits, &page, &err), &err);
		limits.entries_max -= page.count;
		bench->touched += page.count;
	}
	view_scan_close(scan);
}

static void
operate(struct bench *bench, enum figure figure)
{
	uint8_t bytes[KEY_BYTES + 1];
	uint64_t any = rng_below(&bench->rng, bench->key_count);

	switch (figure) {
	case REFRESH:
		refresh(bench);
		break;
	case GET_NEWEST:
		get(bench, key_of(bench->newest[any % UPPER_KEYS], bytes),
		    true);
		break;
	case GET_REFRESHED:
		refresh(bench);
		get(bench, key_of(any, bytes), true);
		break;
	case GET_GROUP:
		get_group(bench);
		break;
	case GET_ANY:
	case GET_RANGES:
		get(bench, key_of(any, bytes), true);
		break;
	case MISSING:
		key_of(any, bytes);
		get(bench, slice_of(bytes, KEY_BYTES + 1), false);
		break;
	case SCAN:
	case SCAN_BACK:
	case SCAN_RANGES:
		scan(bench, key_of(any, bytes), figure == SCAN_BACK);
		break;
	case SCAN_TOMBSTONES:
	case SCAN_HOLE:
		scan(bench, key_of(edge_of(bench, false), bytes), false);
		break;
	case SCAN_TOMBSTONES_BACK:
	case SCAN_HOLE_BACK:
		scan(bench, key_of(edge_of(bench, true), bytes), true);
		break;
	case FIGURES:
		break;
	}
}

static int
compare_figures(const void *a, const void *b)
{
	const double *x = a;
	const double *y = b;

	return (*x > *y) - (*x < *y);
}

/* How often a figure is measured in a round. */
static size_t
count_of(enum figure figure)
{
	switch (figure) {
	case SCAN:
	case SCAN_BACK:
	case SCAN_RANGES:
	case SCAN_HOLE:
	case SCAN_HOLE_BACK:
		return SCANS;
	case SCAN_TOMBSTONES:
	case SCAN_TOMBSTONES_BACK:
		return FAR_SCANS;
	default:
		return OPERATIONS;
	}
}

/* Measures the figures from `first` up to, not including, `end`. */
static void
run(struct bench *bench, enum figure first, enum figure end, long only)
{
	refresh(bench);
	for (int round = -1; round < ROUNDS; round++) {
		for (enum figure figure = first; figure < end; figure++) {
			size_t count = count_of(figure);
			size_t step = figure == GET_GROUP ? GROUP_KEYS : 1;
			uint64_t start = cpu_ns();
			uint64_t took;

			if (only >= 0 && (enum figure)only != figure)
				continue;
			for (size_t i = 0; i < count; i += step)
				operate(bench, figure);
			took = cpu_ns() - start;
			/* The first round only warms up. */
			if (round >= 0)
				bench->figures[figure][round] =
				    (double)took / (double)count;
		}
	}
}

/* The median of each figure; backwards also as a ratio to the one before. */
static void
print(struct bench *bench)
{
	double before = 0;

	for (enum figure figure = 0; figure < FIGURES; figure++) {
		double median;

		qsort(bench->figures[figure], ROUNDS, sizeof(double),
		    compare_figures);
		median = bench->figures[figure][ROUNDS / 2];
		printf("%-40s %10.1f ns", names[figure], median);
		if (names[figure][0] == '.' && before > 0)
			printf("  %.2f times", median / before);
		putchar('\n');
		before = median;
	}
	printf("(%" PRIu64 ")\n", bench->touched);
}

int
main(int argc, char **argv)
{
	struct bench *bench = mem_new(sizeof(*bench));
	long only = argc > 3 ? strtol(argv[3], NULL, 10) : -1;
	struct scratch scratch;

	bench->key_count = argc > 1 ? strtoul(argv[1], NULL, 10) : 2000000;
	bench->value_bytes = argc > 2 ? strtoul(argv[2], NULL, 10) : 100;
	CHECK(bench->key_count > 0);
	CHECK(bench->value_bytes > 0);
	bench->rng = rng_seeded(1);
	scratch_init(&scratch);
	build(bench, scratch.path);
	run(bench, REFRESH, GET_RANGES, only);
	delete_ranges(bench);
	run(bench, GET_RANGES, SCAN_TOMBSTONES, only);
	delete_half(bench);
	run(bench, SCAN_TOMBSTONES, SCAN_HOLE, only);
	delete_half_as_range(bench);
	run(bench, SCAN_HOLE, FIGURES, only);
	print(bench);
	view_reader_close(bench->reader);
	mini_close(&bench->store);
	scratch_deinit(&scratch);
	mem_free(bench);
	return 0;
}
