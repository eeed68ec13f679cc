#include "frontend/core/store/snapshots.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/reader/key_reader.h"

struct snapshots {
	struct view_reader *current;
	struct view_reader *origin; /* of new snapshots */
	LIST_HEAD(, snapshot) all;
	uint64_t adopted_count; /* of `current` at the last update */
	bool is_full[SNAPSHOT_KIND_COUNT];
};

struct memtable_id {
	uint64_t incarnation;
	uint64_t number;
};

/* Distinct memtables, up to the limit. */
struct pinned {
	struct memtable_id ids[SNAPSHOT_MEMTABLES_MAX];
	unsigned count;
	size_t bytes;
};

struct snapshots *
snapshots_create(struct view_reader *current)
{
	struct snapshots *snapshots = mem_new(sizeof(*snapshots));

	snapshots->current = snapshots->origin = current;
	LIST_INIT(&snapshots->all);
	return snapshots;
}

void
snapshots_close(struct snapshots *snapshots)
{
	CHECK(snapshots == NULL || LIST_EMPTY(&snapshots->all));
	mem_free(snapshots);
}

void
snapshots_set_origin(struct snapshots *snapshots, struct view_reader *reader)
{
	snapshots->origin = reader;
}

void
snapshot_init(struct snapshot *snapshot, struct snapshots *snapshots,
    unsigned database, struct slice key)
{
	snapshot->reader = view_reader_pin(snapshots->origin);
	snapshot->set = snapshots;
	snapshot->database = database;
	snapshot->key = (struct buffer){0};
	buffer_append_slice(&snapshot->key, key);
	LIST_INSERT_HEAD(&snapshots->all, snapshot, link);
}

void
snapshot_deinit(struct snapshot *snapshot)
{
	LIST_REMOVE(snapshot, link);
	view_reader_close(snapshot->reader);
	buffer_deinit(&snapshot->key);
}

void
snapshot_assign(struct snapshot *snapshot, const struct snapshot *other)
{
	CHECK(buffer_size(&snapshot->key) == 0);
	view_reader_close(snapshot->reader);
	snapshot->reader = view_reader_pin(other->reader);
	snapshot->kind = other->kind;
}

/*
 * Returns the sequence of the snapshot's key. Returns 0 if it cannot be found,
 * or has an expired field: expiry changes a hash without a new sequence.
 */
static uint64_t
find_sequence(const struct snapshot *snapshot, struct view_reader *reader)
{
	struct key_reader keys = {.view = reader};
	struct entry entry;
	struct error ignored;
	bool found = false;
	enum status status = key_reader_get(&keys, snapshot->database,
	    buffer_slice(&snapshot->key), &entry, &found, &ignored);

	key_reader_deinit(&keys);
	if (status != STATUS_OK || !found)
		return 0;
	return hash_has_deadlines(entry.type, entry.value) &&
		hash_has_expired_field(
		    entry.value, view_reader_field_time(reader))
	    ? 0
	    : entry.sequence;
}

/*
 * Every change to a collection rewrites its metadata entry. Sequences that were
 * not synced can be reused after a crash, so the incarnation must match too.
 */
static void
move_if_unchanged(struct snapshot *snapshot, const struct view_description *now)
{
	const struct view_description *then =
	    view_reader_describe(snapshot->reader);
	struct view_reader *current = snapshot->set->current;
	uint64_t sequence;

	if (then == now || buffer_size(&snapshot->key) == 0)
		return;
	sequence = find_sequence(snapshot, current);
	if (sequence == 0 || then->incarnation != now->incarnation ||
	    sequence != find_sequence(snapshot, snapshot->reader)) {
		buffer_deinit(&snapshot->key);
		return;
	}
	view_reader_close(snapshot->reader);
	snapshot->reader = view_reader_pin(current);
}

static bool
view_has(const struct view_description *view, struct memtable_id id)
{
	for (size_t i = 0; i < view->memtable_count; i++)
		if (view->incarnation == id.incarnation &&
		    view->memtables[i] == id.number)
			return true;
	return false;
}

static void
pinned_add(struct pinned *pinned, struct memtable_id id, size_t bytes)
{
	for (unsigned i = 0; i < pinned->count; i++)
		if (pinned->ids[i].incarnation == id.incarnation &&
		    pinned->ids[i].number == id.number)
			return;
	if (pinned->count < SNAPSHOT_MEMTABLES_MAX) {
		pinned->ids[pinned->count++] = id;
		pinned->bytes += bytes;
	}
}

static bool
pinned_is_full(const struct pinned *pinned)
{
	return pinned->count == SNAPSHOT_MEMTABLES_MAX ||
	    pinned->bytes > memory_budget(BUDGET_PINNED_MEMTABLES, SIZE_MAX);
}

/* Adds the snapshot's memtables that the current view no longer has. */
static void
find_pinned(const struct snapshot *snapshot, const struct view_description *now,
    struct pinned *pinned)
{
	const struct view_description *then =
	    view_reader_describe(snapshot->reader);

	for (size_t i = 0; i < then->memtable_count; i++) {
		struct memtable_id id = {then->incarnation, then->memtables[i]};

		if (!view_has(now, id))
			pinned_add(pinned, id,
			    view_reader_memtable_bytes(snapshot->reader, i));
	}
}

static bool
has_full_kind(const struct snapshots *snapshots)
{
	for (unsigned i = 0; i < SNAPSHOT_KIND_COUNT; i++)
		if (snapshots->is_full[i])
			return true;
	return false;
}

void
snapshots_update(struct snapshots *snapshots)
{
	const struct view_description *now =
	    view_reader_describe(snapshots->current);
	uint64_t adopted_count = view_reader_adopted_count(snapshots->current);
	struct pinned pinned[SNAPSHOT_KIND_COUNT] = {0};
	struct snapshot *snapshot;

	/* The count grows only when the view changes. */
	if (now == NULL ||
	    (adopted_count == snapshots->adopted_count &&
		!has_full_kind(snapshots)))
		return;
	snapshots->adopted_count = adopted_count;
	LIST_FOREACH(snapshot, &snapshots->all, link) {
		move_if_unchanged(snapshot, now);
		find_pinned(snapshot, now, &pinned[snapshot->kind]);
	}
	for (unsigned i = 0; i < SNAPSHOT_KIND_COUNT; i++)
		snapshots->is_full[i] = pinned_is_full(&pinned[i]);
}

bool
snapshots_are_full(const struct snapshots *snapshots, enum snapshot_kind kind)
{
	return snapshots->is_full[kind];
}

void
snapshots_release_pinned(struct snapshots *snapshots)
{
	const struct view_description *now =
	    view_reader_describe(snapshots->current);
	struct snapshot *snapshot;

	if (now == NULL || !has_full_kind(snapshots))
		return;
	LIST_FOREACH(snapshot, &snapshots->all, link) {
		struct pinned pinned = {0};

		find_pinned(snapshot, now, &pinned);
		if (pinned.count > 0 && snapshots->is_full[snapshot->kind] &&
		    snapshot->release_soon != NULL)
			snapshot->release_soon(snapshot);
	}
}
