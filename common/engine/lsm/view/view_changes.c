#include "common/engine/lsm/view/view_changes.h"

#include "common/codec/checksum.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/engine/lsm/view/view_reader_private.h"
#include "common/os/bus_guard.h"

struct changes {
	const struct view *earlier;
	const struct view *later;
	uint64_t since;
	uint64_t sequence_max;
	const struct key_range *range;
	memtable_on_change *on_change;
	void *context;
	/* Those that may have changes, newest first. */
	const struct memtable_reader *memtables[2 * VIEW_MEMTABLES_MAX];
	size_t count;
	size_t current; /* the one that is being visited */
};

/* Returns false if a memtable between the two states is missing. */
static bool
find_memtables(struct changes *changes)
{
	const struct view_description *earlier = &changes->earlier->description;
	const struct view_description *later = &changes->later->description;
	size_t earlier_count = earlier->memtable_count;
	uint64_t oldest;

	if (earlier_count == 0 || later->memtable_count == 0 ||
	    earlier->incarnation != later->incarnation)
		return false;
	oldest = later->memtables[later->memtable_count - 1];
	if (oldest > earlier->memtables[0] &&
	    oldest !=
		memtable_changes_successor(changes->earlier->memtables[0]))
		return false;
	for (size_t i = 0; i < later->memtable_count; i++)
		if (later->memtables[i] > earlier->memtables[0])
			changes->memtables[changes->count++] =
			    changes->later->memtables[i];
	/* A view can precede the last sequences of its older memtables. */
	if (earlier->first_sequence <= changes->since + 1)
		earlier_count = 1;
	for (size_t i = 0; i < earlier_count; i++)
		changes->memtables[changes->count++] =
		    changes->earlier->memtables[i];
	return true;
}

static enum status
check_range_deletions(const struct changes *changes, struct error *err)
{
	struct range_set deleted = {0};
	enum status status = STATUS_OK;

	for (size_t i = 0; i < changes->count && status == STATUS_OK; i++)
		status = memtable_reader_ranges(changes->memtables[i],
		    changes->sequence_max, &deleted, err);
	for (size_t i = 0; i < deleted.range_count && status == STATUS_OK;
	     i++) {
		const struct range_tombstone *range = &deleted.ranges[i];

		if (range->sequence > changes->since &&
		    key_is_before_end(range->start, changes->range->end) &&
		    key_is_before_end(changes->range->start, range->end))
			status = error_set(
			    err, STATUS_NOT_FOUND, "a range was deleted");
	}
	range_set_deinit(&deleted);
	return status;
}

static enum status
visit_if_newest(void *context, const struct entry *entry, struct error *err)
{
	const struct changes *changes = context;
	struct memtable_query query = {
	    .key = entry->key, .sequence_max = changes->sequence_max};
	enum lookup found = LOOKUP_ABSENT;
	struct entry newer;

	if (slice_compare(entry->key, changes->range->start) < 0 ||
	    !key_is_before_end(entry->key, changes->range->end))
		return STATUS_OK;
	query.hash = hash64(entry->key);
	for (size_t i = 0; i < changes->current && found == LOOKUP_ABSENT; i++)
		if (memtable_reader_get(changes->memtables[i], &query, NULL,
			&newer, &found, err) != STATUS_OK)
			return err->code;
	return found == LOOKUP_FOUND
	    ? STATUS_OK
	    : changes->on_change(changes->context, entry, err);
}

static enum status
visit_guarded(void *context, struct error *err)
{
	struct changes *changes = context;
	enum status status;

	if (changes->sequence_max < changes->since || !find_memtables(changes))
		return error_set(err, STATUS_NOT_FOUND,
		    "the memtables between the two states are gone");
	if (changes->sequence_max == changes->since)
		return STATUS_OK;
	status = check_range_deletions(changes, err);
	for (; changes->current < changes->count && status == STATUS_OK;
	     changes->current++)
		status = memtable_changes_visit(
		    changes->memtables[changes->current], changes->since,
		    changes->sequence_max, visit_if_newest, changes, err);
	return status;
}

enum status
view_changes_visit(const struct view_reader *earlier,
    const struct view_reader *later, const struct key_range *range,
    memtable_on_change *on_change, void *context, struct error *err)
{
	struct changes changes = {.earlier = earlier->view,
	    .later = later->view,
	    .since = view_reader_sequence(earlier),
	    .sequence_max = view_reader_sequence(later),
	    .range = range,
	    .on_change = on_change,
	    .context = context};

	return bus_guard_run(visit_guarded, &changes, err);
}
