#include "common/engine/apply/collections/large_entries.h"

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/apply/write_set.h"

/*
 * The collector first checks a new value after this time; the interval doubles.
 */
#define LOOK_MS_MIN (10u * 60 * 1000)

struct slice
large_entry_place(const struct step *step, struct large_key key)
{
	struct slice placed;

	CHECK(key_space_place(step->evaluation->spaces, ELEMENTS_DATABASE,
	    large_key_slice(&key), step->memory, &placed));
	return placed;
}

void
large_entry_put(const struct step *step, struct slice key, enum value_type type,
    struct slice value)
{
	const struct entry entry = {.key = key,
	    .value = value,
	    .sequence = step->sequence,
	    .kind = ENTRY_PUT,
	    .type = type};

	write_set_put_part(step->evaluation->writes, &entry, hash64(key));
}

void
large_entry_delete(const struct step *step, struct slice key)
{
	const struct entry entry = {
	    .key = key, .sequence = step->sequence, .kind = ENTRY_TOMBSTONE};

	write_set_put(step->evaluation->writes, &entry, hash64(key));
}

void
large_entry_put_due(const struct step *step, uint64_t version, uint64_t due_ms,
    uint64_t later_ms)
{
	uint8_t *bytes = arena_new(step->memory, sizeof(later_ms));

	due_ms = large_due_ms(due_ms, later_ms > 0);
	u64_store(bytes, later_ms);
	large_entry_put(step,
	    large_entry_place(step, large_due_key(due_ms, version)),
	    VALUE_STRING, slice_of(bytes, sizeof(later_ms)));
}

void
large_entry_put_owner(const struct step *step, uint64_t version)
{
	large_entry_put(step, large_entry_place(step, large_owner_key(version)),
	    VALUE_STRING, step->command.key);
}

enum status
large_entry_find_loss(
    const struct step *step, uint64_t version, bool *is_lost, struct error *err)
{
	struct entry entry;
	bool present;

	if (step_find(step->evaluation,
		large_entry_place(step, large_owner_key(version)), &entry,
		&present, err) != STATUS_OK)
		return err->code;
	*is_lost = !present;
	return STATUS_OK;
}

uint64_t
large_entry_put_new(const struct step *step)
{
	return large_entry_put_version(step, step->sequence);
}

uint64_t
large_entry_put_version(const struct step *step, uint64_t version)
{
	uint64_t due_ms = step->evaluation->now_ms + LOOK_MS_MIN;

	large_entry_put_owner(step, version);
	large_entry_put_due(step, version, due_ms, LOOK_MS_MIN);
	return large_due_ms(due_ms, true);
}

void
large_entry_forget(const struct step *step, const struct large *large)
{
	large_entry_delete(step,
	    large_entry_place(
		step, large_due_key(large->due_ms, large->version)));
	large_entry_delete(
	    step, large_entry_place(step, large_owner_key(large->version)));
}
