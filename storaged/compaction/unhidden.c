#include "storaged/compaction/unhidden.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/range_set.h"

/* Beyond this limit a seek is cheaper. Newer sources may be far larger. */
#define STEPS_MAX 32

struct unhidden_iterator {
	struct iterator base; /* first: an iterator is cast back */
	struct iterator *entries;
	struct iterator *newer;
	const struct range_set *ranges;
};

static enum status
advance_to(struct iterator *it, struct slice key, struct error *err)
{
	for (unsigned steps = 0;
	     it->valid && slice_compare(it->entry.key, key) < 0; steps++) {
		if (steps == STEPS_MAX)
			return iterator_seek(it, key, err);
		if (iterator_next(it, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
skip_hidden(struct unhidden_iterator *it, struct error *err)
{
	while (it->entries->valid) {
		const struct entry *entry = &it->entries->entry;

		if (advance_to(it->newer, entry->key, err) != STATUS_OK)
			return err->code;
		if (!(it->newer->valid &&
			slice_equal(it->newer->entry.key, entry->key)) &&
		    entry->sequence >=
			range_set_cover(it->ranges, entry->key)) {
			it->base.entry = *entry;
			it->base.valid = true;
			break;
		}
		if (iterator_next(it->entries, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
unhidden_seek(struct iterator *base, struct slice key, struct error *err)
{
	struct unhidden_iterator *it = (struct unhidden_iterator *)base;

	CHECK(!base->is_reverse);
	base->valid = false;
	if (iterator_seek(it->entries, key, err) != STATUS_OK ||
	    (it->entries->valid &&
		iterator_seek(it->newer, it->entries->entry.key, err) !=
		    STATUS_OK))
		return err->code;
	return skip_hidden(it, err);
}

static enum status
unhidden_next(struct iterator *base, struct error *err)
{
	struct unhidden_iterator *it = (struct unhidden_iterator *)base;

	base->valid = false;
	return iterator_next(it->entries, err) == STATUS_OK
	    ? skip_hidden(it, err)
	    : err->code;
}

static void
unhidden_close(struct iterator *base)
{
	struct unhidden_iterator *it = (struct unhidden_iterator *)base;

	iterator_close(it->entries);
	iterator_close(it->newer);
	mem_free(it);
}

struct iterator *
unhidden_iterator_create(struct iterator *entries, struct iterator *newer,
    const struct range_set *newer_ranges)
{
	static const struct iterator_ops ops = {
	    .seek = unhidden_seek,
	    .next = unhidden_next,
	    .close = unhidden_close,
	};
	struct unhidden_iterator *it = mem_new(sizeof(*it));

	it->base.ops = &ops;
	it->entries = entries;
	it->newer = newer;
	it->ranges = newer_ranges;
	return &it->base;
}
