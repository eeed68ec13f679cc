/* The cached size of a delivery equals the measured one. */
#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/types/elements.h"
#include "frontend/redis/commands/streams/delivery_size.h"
#include "frontend/redis/commands/summary_cache.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

static struct memory_store *memory;
static struct tcp_store plain;
static struct rng rng;
static size_t lookup_count;

static enum status
count_lookup(void *context, unsigned database, struct slice key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	lookup_count++;
	return plain.ask(context, database, key, out, found, err);
}

static struct slice
draw_name(void)
{
	return slice_of("name", 1 + rng_below(&rng, 2));
}

static struct command
draw_target(void)
{
	return (struct command){.op = COMMAND_ELEMENTS,
	    .database = (uint8_t)rng_below(&rng, 2),
	    .key = draw_name()};
}

static struct group_change
draw_delivery(void)
{
	return (struct group_change){.op = ORDERED_DELIVER,
	    .options = rng_below(&rng, 2) == 0 ? GROUP_NO_ACK : 0,
	    .group = draw_name(),
	    .consumer = draw_name(),
	    .count = (int64_t)rng_below(&rng, 3)};
}

/* Adds an entry, creates a group, or delivers to one. */
static void
write_randomly(void)
{
	static const uint8_t fields[] = "\1f\3one\1g\3two";
	struct group_change change = draw_delivery();
	struct command command = draw_target();
	struct batch_builder batch = {0};
	struct buffer mutation = {0};

	change.count = 1;
	if (rng_below(&rng, 4) == 0) {
		change.op = ORDERED_GROUP;
		change.options = GROUP_MAKE_STREAM;
	}
	if (rng_below(&rng, 2) == 0) {
		group_change_encode(&change, &mutation);
	} else {
		ordered_begin(&mutation,
		    &(struct ordered_change){.type = VALUE_STREAM,
			.op = ORDERED_PUT,
			.flags = STREAM_ANY_ID});
		stream_entry_append(&mutation, (struct stream_id){0},
		    slice_of(fields, 6 + 6 * rng_below(&rng, 2)));
	}
	command.value = buffer_slice(&mutation);
	command.delta = elements_rules(command.value);
	CHECK(batch_builder_add(&batch, &command));
	batch_builder_end_group(&batch);
	(void)memory_store_write(memory, &batch);
	batch_builder_deinit(&batch);
	buffer_deinit(&mutation);
}

/* Returns the number of lookups. */
static size_t
measure(const struct tcp_store *store, const struct delivery_query *query,
    struct delivery_size *out)
{
	struct error err;

	lookup_count = 0;
	ASSERT_OK(delivery_size_measure(store, query, out, &err), &err);
	return lookup_count;
}

/* Returns true if the cache has saved lookups. */
static bool
compare_randomly(struct summary_cache *cache)
{
	const struct group_change change = draw_delivery();
	const struct command command = draw_target();
	const struct delivery_query query = {.command = &command,
	    .change = &change,
	    .allowed_bytes = rng_below(&rng, 2) == 0 ? 300 : 1u << 20,
	    .may_be_rewound = rng_below(&rng, 2) == 0};
	struct tcp_store store = plain;
	struct delivery_size sizes[2];
	size_t counts[2];

	store.ask = count_lookup;
	counts[0] = measure(&store, &query, &sizes[0]);
	store.summaries = cache;
	counts[1] = measure(&store, &query, &sizes[1]);
	CU_ASSERT_EQUAL_FATAL(sizes[1].count, sizes[0].count);
	CU_ASSERT_EQUAL_FATAL(sizes[1].bytes, sizes[0].bytes);
	CU_ASSERT_EQUAL_FATAL(sizes[1].reply_bytes, sizes[0].reply_bytes);
	CU_ASSERT_EQUAL_FATAL(sizes[1].is_cut, sizes[0].is_cut);
	return counts[1] < counts[0];
}

static void
cached_sizes_equal_measured_ones(void)
{
	const struct view_reader_options options = {
	    .runtime_directory = "unused", .data_directory = "unused"};
	struct key_reader reader = {.view = view_reader_create(&options)};
	struct summary_cache *cache = summary_cache_create(&reader);
	unsigned hit_count = 0;

	rng = rng_seeded(suite_seed());
	memory = memory_store_create();
	plain = memory_store_reads(memory);
	for (unsigned i = 0; i < 1500; i++) {
		write_randomly();
		for (unsigned j = 0; j < 40; j++)
			hit_count += compare_randomly(cache);
	}
	CU_ASSERT(hit_count > 1000);
	memory_store_close(memory);
	summary_cache_close(cache);
	view_reader_close(reader.view);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(cached_sizes_equal_measured_ones),
	};

	return suite_run(
	    "delivery_size", cases, SUITE_COUNT(cases), argc, argv);
}
