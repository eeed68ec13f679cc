#include "tests/support/apply/log_sample.h"

#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/apply/apply.h"
#include "tests/support/values/random_command.h"

#define START_MS 1700000000000u
#define BATCHES_MAX 12
#define COMMANDS_MAX 8

void
log_sample_init(struct log_sample *sample, uint64_t seed)
{
	*sample = (struct log_sample){.rng = rng_seeded(seed),
	    .apply = apply_create(),
	    .term = 1,
	    .stamp_ms = START_MS};
	map_store_init(&sample->map);
}

void
log_sample_deinit(struct log_sample *sample)
{
	for (size_t i = 0; i < sample->count; i++) {
		buffer_deinit(&sample->entries[i].bundle);
		buffer_deinit(&sample->entries[i].answers);
	}
	mem_free(sample->entries);
	for (size_t i = 0; i < LOG_SAMPLE_WRITERS; i++) {
		for (size_t k = 0; k < BATCHES_IN_FLIGHT_MAX; k++)
			buffer_deinit(&sample->writers[i].last[k]);
	}
	apply_close(sample->apply);
	map_store_deinit(&sample->map);
	batch_builder_deinit(&sample->batch);
	bundle_builder_deinit(&sample->bundle);
	arena_deinit(&sample->arena);
}

const struct log_sample_entry *
log_sample_at(const struct log_sample *sample, uint64_t index)
{
	CHECK(index > 0 && index <= sample->count);
	return &sample->entries[index - 1];
}

void
log_sample_add_answer(
    struct buffer *out, enum status status, struct slice reply)
{
	uint8_t head[8];

	if (status != STATUS_OK)
		reply = SLICE_EMPTY;
	u32_store(head, (uint32_t)status);
	u32_store(head + 4, (uint32_t)reply.size);
	buffer_append(out, head, sizeof(head));
	buffer_append_slice(out, reply);
}

bool
log_sample_take_answer(
    struct slice *answers, enum status *status, struct slice *reply)
{
	uint32_t number;
	uint32_t size;

	if (!u32_take(answers, &number))
		return false;
	CHECK(u32_take(answers, &size) && bytes_take(answers, size, reply));
	*status = (enum status)number;
	return true;
}

void
log_sample_dump(struct buffer *out, const struct entry *entry)
{
	uint64_t numbers[] = {entry->key.size, entry->value.size,
	    entry->sequence, entry->deadline_ms, entry->type};

	buffer_append(out, numbers, sizeof(numbers));
	buffer_append_slice(out, entry->key);
	buffer_append_slice(out, entry->value);
}

uint64_t
log_sample_digest(struct slice dump)
{
	return hash64(dump);
}

static struct batch_origin
origin_of(size_t writer, uint64_t number, uint64_t answered)
{
	return (struct batch_origin){
	    {0xe0, (uint8_t)(writer + 1)}, number, answered};
}

static void
add_commands(struct log_sample *sample)
{
	struct rng *rng = &sample->rng;
	const struct random_command_options options = {
	    .key_count = LOG_SAMPLE_KEYS,
	    .value_bytes_max = rng_below(rng, 10) == 0 ? 30000 : 400,
	    .now_ms = sample->stamp_ms,
	    .sequence_max = sample->map.last_sequence + 10,
	    .has_types = rng_below(rng, 5) == 0,
	};
	size_t count = 1 + (size_t)rng_below(rng, COMMANDS_MAX);

	batch_builder_reset(&sample->batch);
	for (size_t i = 0; i < count; i++) {
		struct command command =
		    random_command(rng, &sample->arena, &options);

		CHECK(batch_builder_add(&sample->batch, &command));
		if (i + 1 == count || rng_below(rng, 3) != 0)
			batch_builder_end_group(&sample->batch);
	}
}

/* The next batch of a writer, which it may send again later. */
static struct slice
next_batch(struct log_sample *sample, size_t writer)
{
	uint64_t number = ++sample->writers[writer].number;
	uint64_t *answered = &sample->writers[writer].answered;
	struct buffer *kept =
	    &sample->writers[writer].last[number % BATCHES_IN_FLIGHT_MAX];
	uint64_t behind = 1 + rng_below(&sample->rng, BATCHES_IN_FLIGHT_MAX);
	struct batch_origin origin;

	if (number > behind && number - behind > *answered)
		*answered = number - behind;
	if (number - *answered > BATCHES_IN_FLIGHT_MAX)
		*answered = number - BATCHES_IN_FLIGHT_MAX;
	origin = origin_of(writer, number, *answered);
	add_commands(sample);
	buffer_clear(kept, SIZE_MAX);
	buffer_append_slice(
	    kept, batch_builder_finish(&sample->batch, &origin, 0));
	return buffer_slice(kept);
}

static struct slice
old_batch(struct log_sample *sample, size_t writer)
{
	uint64_t number = sample->writers[writer].number;
	uint64_t back = rng_below(
	    &sample->rng, number < 8 ? number : BATCHES_IN_FLIGHT_MAX);

	return buffer_slice(
	    &sample->writers[writer]
		 .last[(number - back) % BATCHES_IN_FLIGHT_MAX]);
}

static struct slice
bare_batch(struct log_sample *sample, size_t writer, uint64_t number)
{
	struct batch_origin origin =
	    origin_of(writer, number, number == 0 ? 0 : number - 1);

	batch_builder_reset(&sample->batch);
	if (number > 0)
		add_commands(sample);
	return batch_builder_finish(&sample->batch, &origin, 0);
}

static struct slice
random_batch(struct log_sample *sample)
{
	size_t writer = (size_t)rng_below(&sample->rng, LOG_SAMPLE_WRITERS);
	uint64_t dice = rng_below(&sample->rng, 100);

	if (dice < 2)
		return bare_batch(sample, LOG_SAMPLE_WRITERS, 1);
	if (!sample->writers[writer].registered || dice < 4) {
		sample->writers[writer].registered = true;
		return bare_batch(sample, writer, 0);
	}
	if (dice < 6)
		return bare_batch(
		    sample, writer, sample->writers[writer].number + 2);
	if (dice < 16 && sample->writers[writer].number > 0)
		return old_batch(sample, writer);
	return next_batch(sample, writer);
}

/* Applies a batch as the entry has it, and notes the answer. */
static void
apply(struct log_sample *sample, struct log_sample_entry *entry,
    const struct batch *batch)
{
	struct apply_result result;
	struct error err;
	enum status status;

	CHECK(apply_batch(sample->apply, batch, entry->sequence + 1,
		  &sample->map.store, &result, &err) == STATUS_OK);
	entry->sequence += 1 + batch->command_count;
	if (batch->kind == BATCH_TICK)
		return;
	status = writers_verdict_status(result.verdict, &err);
	log_sample_add_answer(&entry->answers, status, result.reply);
}

static void
apply_all(struct log_sample *sample, struct log_sample_entry *entry)
{
	struct batch tick = {.kind = BATCH_TICK};
	struct bundle bundle = {0};
	struct buffer dump = {0};
	struct error err;

	if (buffer_size(&entry->bundle) > 0)
		CHECK(bundle_decode(buffer_slice(&entry->bundle), &bundle,
			  &err) == STATUS_OK);
	for (uint32_t i = 0; i < bundle.batch_count; i++)
		apply(sample, entry, &bundle.batches[i]);
	tick.stamp_ms = bundle.stamp_ms;
	bundle_deinit(&bundle);
	apply(sample, entry, &tick);
	entry->clock_ms = apply_clock_ms(sample->apply);
	map_store_dump(&sample->map, entry->clock_ms, &dump);
	entry->digest = log_sample_digest(buffer_slice(&dump));
	buffer_deinit(&dump);
}

static void
build_bundle(struct log_sample *sample, struct log_sample_entry *entry)
{
	uint64_t dice = rng_below(&sample->rng, 100);
	size_t count =
	    dice < 15 ? 0 : 1 + (size_t)rng_below(&sample->rng, BATCHES_MAX);

	/* A leader's first entry has no commands. */
	if (dice < 5) {
		sample->term += 1 + rng_below(&sample->rng, 3);
		return;
	}
	sample->stamp_ms += rng_below(&sample->rng, 300);
	if (rng_below(&sample->rng, 50) == 0)
		sample->stamp_ms += rng_below(&sample->rng, 5000);
	bundle_builder_reset(&sample->bundle);
	for (size_t i = 0; i < count; i++)
		CHECK(
		    bundle_builder_add(&sample->bundle, random_batch(sample)));
	buffer_append_slice(&entry->bundle,
	    bundle_builder_finish(&sample->bundle, sample->stamp_ms));
}

void
log_sample_grow(struct log_sample *sample)
{
	struct log_sample_entry entry = {0};

	if (sample->count == sample->capacity) {
		sample->capacity = 2 * sample->capacity + 64;
		sample->entries = mem_resize(sample->entries,
		    sample->capacity * sizeof(*sample->entries));
	}
	if (sample->count > 0)
		entry.sequence = sample->entries[sample->count - 1].sequence;
	build_bundle(sample, &entry);
	entry.term = sample->term;
	apply_all(sample, &entry);
	sample->entries[sample->count++] = entry;
	arena_deinit(&sample->arena);
	sample->arena = (struct arena){0};
}
