#include "common/engine/types/bucket_cuts.h"

#include "common/base/arithmetic.h"
#include "common/codec/integer.h"
#include "common/engine/types/row_edit.h"

/* Returns the offset of the first cut after `hash`. */
static size_t
offset_after(struct slice cuts, uint32_t hash)
{
	size_t low = 0;
	size_t high = cuts.size / BUCKET_CUT_BYTES;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (u32_load(cuts.data + middle * BUCKET_CUT_BYTES) <= hash)
			low = middle + 1;
		else
			high = middle;
	}
	return low * BUCKET_CUT_BYTES;
}

bool
bucket_cuts_are_valid(struct slice cuts)
{
	uint32_t last = 0;
	uint32_t cut;

	while (u32_take(&cuts, &cut)) {
		if (cut <= last || cut % 2 != 0)
			return false;
		last = cut;
	}
	return last > 0 && cuts.size == 0;
}

uint32_t
bucket_cuts_floor(struct slice cuts, uint32_t start, uint32_t hash)
{
	size_t offset = offset_after(cuts, hash);

	if (offset == 0)
		return start;
	return (uint32_t)u64_max(
	    start, u32_load(cuts.data + offset - BUCKET_CUT_BYTES));
}

uint64_t
bucket_cuts_next(struct slice cuts, uint32_t hash, uint64_t end)
{
	size_t offset = offset_after(cuts, hash);

	return offset == cuts.size ? end
				   : u64_min(end, u32_load(cuts.data + offset));
}

struct slice
bucket_cuts_add(struct slice cuts, uint32_t cut, struct arena *memory)
{
	uint8_t bytes[BUCKET_CUT_BYTES];
	struct row_edit edit = {.row = cuts, .offset = offset_after(cuts, cut)};

	u32_store(bytes, cut);
	edit.inserted = slice_of(bytes, sizeof(bytes));
	return row_edit_copy(&edit, memory);
}

struct slice
bucket_cuts_remove(struct slice cuts, uint32_t cut, struct arena *memory)
{
	struct row_edit edit = {.row = cuts, .removed = BUCKET_CUT_BYTES};

	if (cut == 0 || bucket_cuts_floor(cuts, 0, cut) != cut)
		return cuts;
	edit.offset = offset_after(cuts, cut) - BUCKET_CUT_BYTES;
	return row_edit_copy(&edit, memory);
}
