#include "common/engine/lsm/view/memtable_cover.h"

#include "common/base/attributes.h"
#include "common/engine/lsm/memtable/memtable_reader.h"

/* If some ranges are newer than `newest`, the next lookup rebuilds the set. */
static enum status
make_set(struct memtable_cover *cover, const struct memtable_reader *memtable,
    struct error *err)
{
	if (memtable_reader_ranges(memtable, UINT64_MAX, &cover->ranges, err) !=
	    STATUS_OK) {
		range_set_deinit(&cover->ranges);
		return err->code;
	}
	range_set_seal(&cover->ranges);
	cover->sequence_max = 0;
	for (size_t i = 0; i < cover->ranges.range_count; i++)
		if (cover->ranges.ranges[i].sequence > cover->sequence_max)
			cover->sequence_max = cover->ranges.ranges[i].sequence;
	cover->has_set = true;
	return STATUS_OK;
}

enum status
memtable_cover_find(struct memtable_cover *cover,
    const struct memtable_reader *memtable, const struct memtable_query *query,
    uint64_t *out, struct error *err)
{
	uint32_t newest = memtable_reader_newest_range(memtable);

	if (UNLIKELY(newest != cover->newest)) {
		memtable_cover_deinit(cover);
		cover->newest = newest;
	}
	if (!cover->has_set && ++cover->lookups == MEMTABLE_COVER_LOOKUPS &&
	    make_set(cover, memtable, err) != STATUS_OK)
		return err->code;
	/* A set has the newest tombstone of each key alone. */
	if (!cover->has_set ||
	    UNLIKELY(cover->sequence_max > query->sequence_max))
		return memtable_reader_cover(
		    memtable, query->key, query->sequence_max, out, err);
	*out = range_set_cover(&cover->ranges, query->key);
	return STATUS_OK;
}

void
memtable_cover_deinit(struct memtable_cover *cover)
{
	range_set_deinit(&cover->ranges);
	*cover = (struct memtable_cover){0};
}
