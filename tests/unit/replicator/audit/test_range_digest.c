/* Equal states have equal digests, however they are stored; others have not. */
#include "common/base/rng.h"
#include "common/os/clock.h"
#include "replicator/audit/range_digest.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define KEYS 300
#define STEPS 3000
#define CLOCK_MS 5000

struct replica {
	struct scratch scratch;
	struct mini_store store;
	struct view_reader *reader;
};

static void
replica_init(struct replica *replica)
{
	struct view_reader_options options = {
	    .clock = &clock_system, .goes_by_store_clock = true};

	scratch_init(&replica->scratch);
	mini_open(&replica->store, replica->scratch.path);
	replica->store.clock_ms = 1;
	options.runtime_directory = replica->store.runtime;
	options.data_directory = replica->store.data;
	replica->reader = view_reader_create(&options);
	mini_publish_view(&replica->store);
}

static void
replica_deinit(struct replica *replica)
{
	view_reader_close(replica->reader);
	mini_close(&replica->store);
	scratch_deinit(&replica->scratch);
}

static struct range_digest
read_range(struct replica *replica, struct slice start, uint64_t bytes_aim)
{
	const atomic_bool stop = false;
	struct range_digest out;
	struct error err;

	mini_publish_sequence(&replica->store);
	ASSERT_OK(view_reader_refresh(replica->reader, &err), &err);
	ASSERT_OK(range_digest_read(
		      replica->reader, start, bytes_aim, &stop, &out, &err),
	    &err);
	return out;
}

static void
delete_range(struct mini_store *store, unsigned from)
{
	char start[16];
	char end[16];

	snprintf(start, sizeof(start), "%03u", from);
	snprintf(end, sizeof(end), "%03u", from + 10);
	mini_delete_range(store, slice_of_string(start), slice_of_string(end));
}

/* The same to both: some keys live on, some are deleted, some expire. */
static void
change(struct rng *rng, struct mini_store *stores[2])
{
	unsigned number = (unsigned)rng_below(rng, KEYS);
	unsigned what = (unsigned)rng_below(rng, 100);
	uint64_t deadline_ms =
	    rng_below(rng, 3) == 0 ? 1 + rng_below(rng, 2 * CLOCK_MS) : 0;
	char key[16];
	char value[32];

	snprintf(key, sizeof(key), "%03u", number);
	snprintf(
	    value, sizeof(value), "%016llx", (unsigned long long)rng_next(rng));
	for (int i = 0; i < 2; i++) {
		if (what == 0)
			delete_range(stores[i], number);
		else if (what < 20)
			mini_delete(stores[i], slice_of_string(key));
		else
			mini_put(stores[i], slice_of_string(key),
			    slice_of_string(value), deadline_ms);
	}
}

/* One of them flushes, compacts, and so reclaims, now and then. */
static void
rearrange(struct rng *rng, struct mini_store *store)
{
	if (rng_below(rng, 200) != 0)
		return;
	mini_publish_sequence(store);
	mini_add_memtable(store);
	mini_publish_view(store);
	mini_flush(store);
	if (rng_below(rng, 3) == 0)
		mini_compact(store, 1 + (unsigned)rng_below(rng, 2));
}

/* All of both, range by range; there are at least so many. */
static void
compare(struct replica replicas[2], uint64_t bytes_aim, size_t ranges_min)
{
	struct buffer start = {0};
	size_t ranges = 0;

	do {
		struct range_digest one =
		    read_range(&replicas[0], buffer_slice(&start), bytes_aim);
		struct range_digest two =
		    read_range(&replicas[1], buffer_slice(&start), bytes_aim);

		CU_ASSERT_EQUAL(one.bytes, two.bytes);
		CU_ASSERT_EQUAL(
		    memcmp(one.digest, two.digest, DIGEST_BYTES), 0);
		buffer_clear(&start, SIZE_MAX);
		buffer_append_slice(&start, buffer_slice(&one.next));
		range_digest_deinit(&one);
		range_digest_deinit(&two);
		ranges++;
	} while (buffer_size(&start) > 0);
	CU_ASSERT_TRUE(ranges >= ranges_min);
	buffer_deinit(&start);
}

static void
equal_states_have_equal_digests_wherever_entries_are(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct replica replicas[2];
	struct mini_store *stores[2] = {&replicas[0].store, &replicas[1].store};

	replica_init(&replicas[0]);
	replica_init(&replicas[1]);
	for (unsigned i = 1; i <= STEPS; i++) {
		change(&rng, stores);
		stores[0]->clock_ms = stores[1]->clock_ms =
		    1 + i * CLOCK_MS / STEPS;
		rearrange(&rng, stores[0]);
		if (i % (STEPS / 5) != 0)
			continue;
		compare(replicas, 100, 10);
		compare(replicas, UINT64_MAX, 1);
	}
	replica_deinit(&replicas[0]);
	replica_deinit(&replicas[1]);
}

struct content {
	const char *key;
	const char *value;
	uint64_t deadline_ms;
	unsigned writes; /* of it: the last one gives it its sequence */
	enum value_type type;
};

static void
digest_of(const struct content *content, uint8_t out[DIGEST_BYTES])
{
	struct replica replica;
	struct range_digest range;

	replica_init(&replica);
	for (unsigned i = 0; i < content->writes; i++)
		mini_add(&replica.store,
		    (struct entry){.key = slice_of_string(content->key),
			.value = slice_of_string(content->value),
			.deadline_ms = content->deadline_ms,
			.kind = ENTRY_PUT,
			.type = content->type});
	/* The store's own sequence is to be the same for all. */
	while (replica.store.sequence < 5)
		mini_delete(&replica.store, slice_of_string("zzz"));
	range = read_range(&replica, SLICE_EMPTY, UINT64_MAX);
	memcpy(out, range.digest, DIGEST_BYTES);
	range_digest_deinit(&range);
	replica_deinit(&replica);
}

static void
whatever_differs_shows(void)
{
	static const struct content contents[] = {
	    {"key", "value", 9000, 1, VALUE_STRING},
	    {"key", "valuf", 9000, 1, VALUE_STRING},
	    {"kez", "value", 9000, 1, VALUE_STRING},
	    {"keyv", "alue", 9000, 1, VALUE_STRING},
	    {"key", "value", 9001, 1, VALUE_STRING},
	    {"key", "value", 0, 1, VALUE_STRING},
	    {"key", "value", 9000, 2, VALUE_STRING},
	    {"key", "", 9000, 1, VALUE_STRING},
	    {"key", "value", 9000, 0, VALUE_STRING},
	    {"key", "value", 9000, 1, VALUE_HASH},
	    {"key", "value", 9000, 1, VALUE_SET},
	};
	uint8_t digests[SUITE_COUNT(contents)][DIGEST_BYTES];
	uint8_t again[DIGEST_BYTES];

	for (size_t i = 0; i < SUITE_COUNT(contents); i++) {
		digest_of(&contents[i], digests[i]);
		for (size_t k = 0; k < i; k++)
			CU_ASSERT_NOT_EQUAL(
			    memcmp(digests[i], digests[k], DIGEST_BYTES), 0);
	}
	digest_of(&contents[0], again);
	CU_ASSERT_EQUAL(memcmp(again, digests[0], DIGEST_BYTES), 0);
}

static void
reading_ends_when_it_is_stopped(void)
{
	const atomic_bool stop = true;
	struct replica replica;
	struct range_digest out;
	struct error err;

	replica_init(&replica);
	mini_put(&replica.store, slice_of_string("a"), SLICE_EMPTY, 0);
	mini_publish_sequence(&replica.store);
	ASSERT_OK(view_reader_refresh(replica.reader, &err), &err);
	CU_ASSERT_EQUAL(range_digest_read(
			    replica.reader, SLICE_EMPTY, 1, &stop, &out, &err),
	    STATUS_SHUTDOWN);
	replica_deinit(&replica);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(equal_states_have_equal_digests_wherever_entries_are),
	    SUITE_CASE(whatever_differs_shows),
	    SUITE_CASE(reading_ends_when_it_is_stopped),
	};

	return suite_run("range_digest", cases, SUITE_COUNT(cases), argc, argv);
}
