#include "common/engine/lsm/view/view_hidden.h"

#include "common/base/rng.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/os/bus_guard.h"

struct draw {
	struct table_reader *reader;
	double position;
	double end; /* of the positions that have the same entry */
	bool is_hidden;
	struct table_pin pin;
	struct entry entry;
};

static enum status
draw_entry(void *context, struct error *err)
{
	struct draw *draw = context;

	return table_reader_entry_at(draw->reader, draw->position, &draw->pin,
	    &draw->entry, &draw->end, err);
}

static enum status
check_entry(struct view *view, struct draw *draw, struct error *err)
{
	struct memtable_query query = {.sequence_max = UINT64_MAX};
	struct entry newest;
	enum lookup found;

	draw->is_hidden = false;
	if (bus_guard_run(draw_entry, draw, err) != STATUS_OK)
		return err->code;
	if (draw->entry.kind != ENTRY_PUT)
		return STATUS_OK;
	query.key = draw->entry.key;
	query.hash = hash64(query.key);
	if (view_find(view, &query, &newest, &found, err) != STATUS_OK)
		return err->code;
	draw->is_hidden =
	    found != LOOKUP_FOUND || newest.sequence != draw->entry.sequence;
	return STATUS_OK;
}

enum status
view_count_hidden(struct view *view, size_t index, unsigned count,
    struct rng *rng, unsigned *hidden_count, struct error *err)
{
	struct draw draw = {.reader = view->tables[index].reader};
	enum table_skip skip_before = view->pin.skip;
	enum status status = STATUS_OK;

	*hidden_count = 0;
	if (view->tables[index].summary->entry_count == 0)
		return STATUS_OK;
	view->pin.skip = TABLE_SKIP_ALL;
	for (unsigned i = 0; i < count && status == STATUS_OK; i++) {
		double offset = (double)rng_below(rng, UINT32_MAX) / UINT32_MAX;

		draw.position = (i + offset) / count;
		/* A huge value gets many samples, but is read only once. */
		if (draw.position >= draw.end)
			status = check_entry(view, &draw, err);
		*hidden_count += draw.is_hidden;
	}
	view->pin.skip = skip_before;
	table_pin_release(&draw.pin);
	return status;
}
