#include "common/engine/lsm/view/table_run.h"

#include <endian.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/table_reader.h"

struct run_iterator {
	struct iterator base;
	struct table_run run;
	const struct range_set *shadows; /* borrowed; NULL: none */
	struct table_misses *const *misses; /* borrowed; NULL: it waits */
	struct iterator *child; /* over tables[index]; NULL: none yet */
	size_t index;
	struct range_cursor shadow; /* in `shadows`, where it was asked last */
};

static size_t count_not_behind(
    const struct table_run *run, size_t low, uint64_t prefix, struct slice key);
static enum status
run_seek(struct iterator *it, struct slice key, struct error *err);
static enum status run_next(struct iterator *it, struct error *err);
static enum status run_take(struct iterator *it, struct entry *out,
    size_t count_max, size_t *count, struct error *err);
static void run_close(struct iterator *it);
static bool run_approach(struct iterator *it, struct slice key);
static void stand_in(struct run_iterator *run, size_t index);
static enum status settle(struct run_iterator *run, struct error *err);
static bool is_older(const struct run_iterator *run, size_t index);
static size_t behind_shadow(const struct run_iterator *run, struct slice *key);
static size_t before_shadow(const struct run_iterator *run, struct slice *key);
static bool is_shadowed(struct run_iterator *run, struct slice key);
static enum status place(struct run_iterator *run, size_t index,
    struct slice key, struct error *err);

static inline struct slice
first_key(const struct table_run *run, size_t index)
{
	return buffer_slice(&run->tables[index].summary->first_key);
}

/*
 * Where a seek begins: the last table that starts at or before `key`, or what
 * comes first on the way. run->count: there is nothing.
 */
static size_t
first_table(const struct table_run *run, struct slice key, bool is_reverse)
{
	size_t index;

	if (is_reverse && key.size == 0)
		return run->count - 1;
	index = table_run_find(run, key);
	return index == run->count && !is_reverse ? 0 : index;
}

/* What follows in a key that begins as all first keys do. */
static inline struct slice
rest_of(struct slice key, const struct table_run *run)
{
	return slice_of(
	    key.data + run->shared.size, key.size - run->shared.size);
}

uint64_t
table_run_prefix(struct slice key)
{
	uint64_t prefix = 0;

	if (LIKELY(key.size >= sizeof(prefix)))
		memcpy(&prefix, key.data, sizeof(prefix));
	else if (key.size > 0)
		memcpy(&prefix, key.data, key.size);
	return be64toh(prefix);
}

struct table_slot
table_slot_of(struct table_reader *reader)
{
	const struct table_summary *summary = table_reader_summary(reader);

	return (struct table_slot){
	    table_run_prefix(buffer_slice(&summary->first_key)),
	    summary->last_unbounded
		? UINT64_MAX
		: table_run_prefix(buffer_slice(&summary->last_key)),
	    reader, summary};
}

struct table_run
table_run_of(const struct table_slot *tables, size_t count, uint64_t *starts)
{
	struct table_run run = {.tables = tables, .count = count};

	if (count == 0)
		return run;
	run.starts = starts;
	run.shared = first_key(&run, 0);
	run.shared.size =
	    text_common_size(run.shared, first_key(&run, count - 1), SIZE_MAX);
	for (size_t i = 0; i < count; i++)
		starts[i] = table_run_prefix(rest_of(first_key(&run, i), &run));
	return run;
}

/* How many of the `count` ascending numbers are less; takes no branches. */
static size_t
count_less(const uint64_t *numbers, size_t count, uint64_t number)
{
	const uint64_t *base = numbers;

	if (count == 0)
		return 0;
	while (count > 1) {
		size_t half = count / 2;

		base += base[half - 1] < number ? half : 0;
		count -= half;
	}
	return (size_t)(base - numbers) + (*base < number);
}

size_t
table_run_find(const struct table_run *run, struct slice key)
{
	size_t common =
	    key.size < run->shared.size ? key.size : run->shared.size;
	int order =
	    common == 0 ? 0 : memcmp(key.data, run->shared.data, common);
	uint64_t prefix;
	size_t low;

	if (order < 0 || (order == 0 && key.size < run->shared.size))
		return run->count;
	if (order > 0)
		return run->count - 1;
	prefix = table_run_prefix(rest_of(key, run));
	low = count_less(run->starts, run->count, prefix);
	/* Equal numbers say nothing: only the whole keys do. */
	if (low < run->count && run->starts[low] == prefix)
		low += count_not_behind(run, low, prefix, key);
	return low == 0 ? run->count : low - 1;
}

/* Of the tables from `low` on with this start, how many begin by `key`. */
static size_t
count_not_behind(
    const struct table_run *run, size_t low, uint64_t prefix, struct slice key)
{
	size_t from = low;
	size_t to = prefix == UINT64_MAX
	    ? run->count
	    : low + count_less(run->starts + low, run->count - low, prefix + 1);

	while (from < to) {
		size_t middle = from + (to - from) / 2;

		if (slice_compare(first_key(run, middle), key) <= 0)
			from = middle + 1;
		else
			to = middle;
	}
	return from - low;
}

static struct iterator *
create_child(const struct table_slot *table, struct table_misses *const *misses)
{
	struct iterator *child = table_iterator_create(table->reader);

	table_iterator_defer(child, misses);
	table_iterator_defer_values(child);
	return child;
}

struct iterator *
table_run_iterator_create(struct table_run run, const struct range_set *shadows,
    struct table_misses *const *misses)
{
	static const struct iterator_ops ops = {
	    .seek = run_seek,
	    .next = run_next,
	    .close = run_close,
	    .approach = run_approach,
	    .take = run_take,
	};
	struct run_iterator *it;

	/* There is nothing to be done that the table's own does not do. */
	if (run.count == 1 && shadows == NULL)
		return create_child(&run.tables[0], misses);
	it = mem_new(sizeof(*it));
	it->base.ops = &ops;
	it->run = run;
	it->shadows = shadows;
	it->misses = misses;
	return &it->base;
}

static enum status
run_seek(struct iterator *it, struct slice key, struct error *err)
{
	struct run_iterator *run = (struct run_iterator *)it;

	it->valid = false;
	run->shadow.has_piece = false;
	if (place(run, first_table(&run->run, key, it->is_reverse), key, err) !=
	    STATUS_OK)
		return err->code;
	return settle(run, err);
}

static bool
run_approach(struct iterator *it, struct slice key)
{
	struct run_iterator *run = (struct run_iterator *)it;

	stand_in(run, first_table(&run->run, key, it->is_reverse));
	return run->child != NULL &&
	    iterator_approach(run->child, key, it->is_reverse);
}

static enum status
run_next(struct iterator *it, struct error *err)
{
	struct run_iterator *run = (struct run_iterator *)it;

	CHECK(it->valid);
	it->valid = false;
	if (iterator_next(run->child, err) != STATUS_OK)
		return err->code;
	return settle(run, err);
}

/*
 * Only the first of those that are taken together is looked at: a stretch that
 * is shadowed is left out from the next call on, and its start is shown.
 */
static enum status
run_take(struct iterator *it, struct entry *out, size_t count_max,
    size_t *count, struct error *err)
{
	struct run_iterator *run = (struct run_iterator *)it;

	CHECK(it->valid);
	if (iterator_take(run->child, out, count_max, count, err) != STATUS_OK)
		return err->code;
	if (*count > 0 && !is_shadowed(run, out[0].key))
		return STATUS_OK;
	/* The child's own is void, and settle() goes on from there. */
	if (*count > 0)
		run->child->entry = out[0];
	*count = 0;
	it->valid = false;
	if (settle(run, err) != STATUS_OK)
		return err->code;
	if (it->valid) {
		*out = it->entry;
		*count = 1;
	}
	return STATUS_OK;
}

static void
run_close(struct iterator *it)
{
	struct run_iterator *run = (struct run_iterator *)it;

	iterator_close(run->child);
	mem_free(run);
}

/*
 * Goes on from where the child stands to an entry that is to be shown. Before
 * the first table the index is the greatest number: there is none, either.
 */
static enum status
settle(struct run_iterator *run, struct error *err)
{
	for (;;) {
		size_t index = run->index;
		struct slice key = SLICE_EMPTY;

		if (index >= run->run.count)
			return STATUS_OK;
		if (run->child->valid) {
			if (!is_shadowed(run, run->child->entry.key))
				break;
			index = run->base.is_reverse ? before_shadow(run, &key)
						     : behind_shadow(run, &key);
		} else {
			index += run->base.is_reverse ? SIZE_MAX : 1;
		}
		if (place(run, index, key, err) != STATUS_OK)
			return err->code;
	}
	run->base.valid = true;
	run->base.entry = run->child->entry;
	return STATUS_OK;
}

/* True if the shadow hides what the table has of its keys. */
static bool
is_older(const struct run_iterator *run, size_t index)
{
	return run->run.tables[index].summary->sequence_max <
	    run->shadow.piece.sequence;
}

/*
 * Where to go on behind the shadow: the table, and the key in it. On the way
 * to its end there may be tables that are newer, whose entries it leaves.
 */
static size_t
behind_shadow(const struct run_iterator *run, struct slice *key)
{
	const struct slice end = run->shadow.piece.end;
	size_t last =
	    end.size > 0 ? table_run_find(&run->run, end) : run->run.count;
	size_t index = run->index;

	CHECK(last >= index);
	while (index < last && is_older(run, index))
		index++;
	*key =
	    index < run->run.count && is_older(run, index) ? end : SLICE_EMPTY;
	return index;
}

/* The same backwards: before its start, and before tables that it hides. */
static size_t
before_shadow(const struct run_iterator *run, struct slice *key)
{
	const struct slice start = run->shadow.piece.start;
	size_t last =
	    start.size > 0 ? table_run_find(&run->run, start) : run->run.count;
	size_t index = run->index;

	while (index != last && index < run->run.count && is_older(run, index))
		index--;
	*key = index == last && index < run->run.count && is_older(run, index)
	    ? start
	    : SLICE_EMPTY;
	return index;
}

/*
 * True if a range tombstone that holds `key` is newer than all of the table
 * that the iterator is in; then run->shadow stands on it.
 */
static bool
is_shadowed(struct run_iterator *run, struct slice key)
{
	if (run->shadows == NULL)
		return false;
	if (run->base.is_reverse)
		range_cursor_move_back(&run->shadow, run->shadows, key);
	else
		range_cursor_move(&run->shadow, run->shadows, key);
	return is_older(run, run->index);
}

/* Makes the child one over the table at `index`, if there is one. */
static void
stand_in(struct run_iterator *run, size_t index)
{
	if (run->child != NULL && index != run->index) {
		iterator_close(run->child);
		run->child = NULL;
	}
	run->index = index;
	if (index < run->run.count && run->child == NULL)
		run->child = create_child(&run->run.tables[index], run->misses);
}

/* Stands the child on what comes first in a table from `key` on, its way. */
static enum status
place(
    struct run_iterator *run, size_t index, struct slice key, struct error *err)
{
	stand_in(run, index);
	if (index >= run->run.count)
		return STATUS_OK;
	return iterator_seek_way(run->child, key, run->base.is_reverse, err);
}
