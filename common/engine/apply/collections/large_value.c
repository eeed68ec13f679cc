#include "common/engine/apply/collections/large_value.h"

#include <stdlib.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/apply/apply.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/collections/field_schedule.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/ownership.h"
#include "common/engine/apply/write_set.h"

/* The longest interval between garbage checks of a value that is in use. */
#define LOOK_MS_MAX (24u * 60 * 60 * 1000)

enum status
large_value_move(struct step *step, const struct large *large, bool *is_lost,
    struct error *err)
{
	if (large_entry_find_loss(step, large->version, is_lost, err) !=
	    STATUS_OK)
		return err->code;
	if (!*is_lost)
		large_entry_put_owner(step, large->version);
	return STATUS_OK;
}

bool
large_value_has_range(const struct evaluation *evaluation)
{
	return write_set_range_count(evaluation->writes) +
	    evaluation->batch->range_count <
	    WRITE_SET_RANGES_MAX;
}

void
large_value_clear(const struct step *step)
{
	const struct evaluation *evaluation = step->evaluation;
	struct range_tombstone range = {.sequence = step->sequence};
	const struct key_range all = {0};
	struct key_range placed;

	if (evaluation->rules <= ELEMENTS_RULES ||
	    !large_value_has_range(evaluation))
		return;
	CHECK(key_space_range(evaluation->spaces, ELEMENTS_DATABASE, &all,
	    step->memory, &placed));
	range.start = placed.start;
	range.end = placed.end;
	write_set_add_range(evaluation->writes, &range);
}

void
large_value_leave(const struct step *step)
{
	if (step->version != 0)
		large_entry_put_due(
		    step, step->version, step->evaluation->now_ms, 0);
	if (step->field_due_ms != 0)
		field_schedule_remove(step, step->field_due_ms);
}

/* Collecting */

/* The key that the owner entry of a version names. */
struct owner {
	bool has_version; /* the key still holds the version's metadata */
	bool is_imported; /* its slot is still being copied to this shard */
	bool is_detached;
	uint64_t deadline_ms;
};

static enum status
find_owner(const struct step *step, uint64_t version, struct owner *out,
    struct error *err)
{
	const struct evaluation *evaluation = step->evaluation;
	struct entry entry;
	struct large large;
	bool present;

	*out = (struct owner){0};
	if (step_find(evaluation,
		large_entry_place(step, large_owner_key(version)), &entry,
		&present, err) != STATUS_OK)
		return err->code;
	out->is_imported =
	    present && ownership_is_imported(evaluation, entry.value);
	if (!present || out->is_imported)
		return STATUS_OK;
	if (step_find(evaluation, arena_dup(step->memory, entry.value), &entry,
		&present, err) != STATUS_OK)
		return err->code;
	if (present && value_type_has_header(entry.type) &&
	    large_open(entry.value, &large) && large.version == version)
		*out = (struct owner){.has_version = true,
		    .is_detached = large.is_detached,
		    .deadline_ms = entry.deadline_ms};
	return STATUS_OK;
}

/*
 * Schedules the next check: at the deadline, or after a doubled interval. A
 * detached string is often overwritten long before its deadline, so it is
 * checked at the earlier of the two.
 */
static void
look_later(const struct step *step, uint64_t version, uint64_t later_ms,
    const struct owner *owner)
{
	uint64_t now_ms = step->evaluation->now_ms;
	uint64_t deadline_ms = owner->deadline_ms;
	uint64_t due_ms;

	later_ms = later_ms > LOOK_MS_MAX / 2 ? LOOK_MS_MAX : 2 * later_ms;
	due_ms = now_ms + later_ms;
	if (deadline_ms > now_ms &&
	    deadline_ms < (owner->is_detached ? due_ms : now_ms + LOOK_MS_MAX))
		due_ms = deadline_ms;
	large_entry_put_due(step, version, due_ms, later_ms);
}

static void
delete_buckets(const struct step *step, const struct collection *collection)
{
	struct range_tombstone range = {.sequence = step->sequence};
	struct slice rest = collection->buckets;
	uint32_t bucket;

	while (u32_take(&rest, &bucket))
		large_entry_delete(step,
		    large_entry_place(
			step, large_bucket_key(collection->version, bucket)));
	if (!collection->has_all)
		return;
	range.start =
	    large_entry_place(step, large_bucket_key(collection->version, 0));
	range.end =
	    large_entry_place(step, large_owner_key(collection->version + 1));
	write_set_add_range(step->evaluation->writes, &range);
}

enum status
large_value_collect(struct step *step, struct error *err)
{
	const struct evaluation *evaluation = step->evaluation;
	struct collection collection;
	struct owner owner;
	uint64_t later_ms;
	struct entry entry;
	struct slice due;
	bool present;

	CHECK(elements_collection(step->command.value, &collection));
	due = large_entry_place(
	    step, large_due_key(collection.due_ms, collection.version));
	if (step_find(evaluation, due, &entry, &present, err) != STATUS_OK)
		return err->code;
	/* An earlier COLLECT has done it, or no range deletion is left. */
	if (!present || entry.value.size != sizeof(later_ms) ||
	    (collection.has_all && !large_value_has_range(evaluation)))
		return STATUS_OK;
	later_ms = u64_load(entry.value.data);
	if (find_owner(step, collection.version, &owner, err) != STATUS_OK)
		return err->code;
	/* R14: the source may still send the key, or a later deadline. */
	if (owner.is_imported)
		return STATUS_OK;
	step->reply.affected = !owner.has_version;
	if (owner.has_version || collection.is_last)
		large_entry_delete(step, due);
	if (owner.has_version && later_ms > 0)
		look_later(step, collection.version, later_ms, &owner);
	if (owner.has_version)
		return STATUS_OK;
	delete_buckets(step, &collection);
	if (collection.is_last)
		large_entry_delete(step,
		    large_entry_place(
			step, large_owner_key(collection.version)));
	return STATUS_OK;
}
