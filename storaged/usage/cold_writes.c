#include "storaged/usage/cold_writes.h"

#include "common/base/arithmetic.h"
#include "common/engine/quota/key_parts.h"
#include "storaged/usage/size_tracker.h"

#define QUEUE_BYTES_MAX (1u << 20)
#define PARTS_BYTES_MAX (1u << 20)

/* A smaller sample stands only for itself. */
#define SAMPLE_MIN 16

/* A prime above any count of records, so its multiples visit each once. */
#define STRIDE UINT64_C(2654435761)

struct cold_record {
	unsigned database;
	bool is_resolved;
	uint32_t key_offset;
	uint32_t key_size;
	uint32_t name_size;
	uint32_t first_part;
	uint32_t part_count;
	uint64_t generation;
	uint64_t sequence;
	struct database_size guess;
};

/* The resolved writes of one database. */
struct sample {
	uint64_t count;
	uint64_t settled_count;
	uint64_t corrected_bytes;
};

void
cold_writes_clear(struct cold_writes *cold)
{
	buffer_deinit(&cold->records);
	buffer_deinit(&cold->keys);
	buffer_deinit(&cold->parts);
	*cold = (struct cold_writes){0};
}

void
cold_writes_add(struct cold_writes *cold, struct size_tracker *tracker,
    const struct cold_write *write)
{
	struct cold_database *database = &cold->databases[write->database];
	const struct size_part guess = {.size = write->guess};
	const struct cold_record record = {.database = write->database,
	    .key_offset = (uint32_t)buffer_size(&cold->keys),
	    .key_size = (uint32_t)write->key.size,
	    .name_size = (uint32_t)write->name.size,
	    .generation = tracker->generation,
	    .sequence = write->sequence,
	    .guess = write->guess};

	size_tracker_count(tracker, write->key, &guess, 1, -1);
	if (database->generation != tracker->generation)
		*database =
		    (struct cold_database){.generation = tracker->generation};
	database->count++;
	database->guessed_bytes += (uint64_t)write->guess.bytes;
	if (buffer_size(&cold->records) + buffer_size(&cold->keys) >=
	    QUEUE_BYTES_MAX)
		return;
	buffer_append(&cold->records, &record, sizeof(record));
	buffer_append_slice(&cold->keys, write->key);
}

size_t
cold_writes_count(const struct cold_writes *cold)
{
	return buffer_size(&cold->records) / sizeof(struct cold_record);
}

static struct cold_record *
find_record(const struct cold_writes *cold, size_t turn)
{
	return (struct cold_record *)cold->records.data +
	    turn * STRIDE % cold_writes_count(cold);
}

struct cold_write
cold_writes_get(const struct cold_writes *cold, size_t turn)
{
	const struct cold_record *record = find_record(cold, turn);
	const uint8_t *key = cold->keys.data + record->key_offset;

	return (struct cold_write){.database = record->database,
	    .key = slice_of(key, record->key_size),
	    .name = slice_of(
		key + record->key_size - record->name_size, record->name_size),
	    .sequence = record->sequence,
	    .guess = record->guess};
}

void
cold_writes_resolve(
    struct cold_writes *cold, size_t turn, const struct entry *old)
{
	struct cold_record *record = find_record(cold, turn);
	struct size_part parts[KEY_PARTS_MAX];

	record->is_resolved = buffer_size(&cold->parts) < PARTS_BYTES_MAX;
	if (old == NULL || !record->is_resolved)
		return;
	record->first_part =
	    (uint32_t)(buffer_size(&cold->parts) / sizeof(*parts));
	record->part_count = (uint32_t)key_parts_split(
	    cold_writes_get(cold, turn).name, old, parts);
	buffer_append(&cold->parts, parts, record->part_count * sizeof(*parts));
}

/* Returns for how many of `total` writes the next one of the sample stands. */
static int64_t
next_weight(struct sample *sample, uint64_t total)
{
	uint64_t done = sample->settled_count++;

	if (sample->count < SAMPLE_MIN)
		return 1;
	return (int64_t)(total * (done + 1) / sample->count -
	    total * done / sample->count);
}

static void
settle_write(const struct cold_writes *cold, size_t turn,
    struct size_tracker *tracker, struct sample *sample)
{
	const struct cold_record *record = find_record(cold, turn);
	const struct size_part guess = {.size = record->guess};
	struct slice key = cold_writes_get(cold, turn).key;
	int64_t weight =
	    next_weight(sample, cold->databases[record->database].count);

	size_tracker_correct(tracker, key, &guess, weight);
	for (size_t i = 0; i < record->part_count; i++) {
		const struct size_part *part =
		    (const struct size_part *)cold->parts.data +
		    record->first_part + i;

		size_tracker_correct(tracker, key, part, -weight);
		sample->corrected_bytes +=
		    (uint64_t)(weight * part->size.bytes);
	}
}

/* A database that was emptied since, or lost its limit, needs no correction. */
static bool
is_usable(const struct cold_record *record, const struct size_tracker *trackers)
{
	return record->is_resolved &&
	    record->generation == trackers[record->database].generation;
}

void
cold_writes_settle(struct cold_writes *cold, struct size_tracker *trackers)
{
	struct sample samples[SHARED_LIMIT] = {0};
	size_t count = cold_writes_count(cold);

	for (size_t i = 0; i < count; i++) {
		const struct cold_record *record = find_record(cold, i);

		samples[record->database].count += is_usable(record, trackers);
	}
	for (size_t i = 0; i < count; i++) {
		const struct cold_record *record = find_record(cold, i);

		if (is_usable(record, trackers))
			settle_write(cold, i, &trackers[record->database],
			    &samples[record->database]);
	}
	for (unsigned i = 0; i < SHARED_LIMIT; i++) {
		const struct cold_database *database = &cold->databases[i];

		if (samples[i].count < database->count &&
		    database->generation == trackers[i].generation)
			size_tracker_mark_inexact(&trackers[i],
			    u64_max(database->guessed_bytes,
				samples[i].corrected_bytes));
	}
	cold_writes_clear(cold);
}
