#include "common/engine/lsm/view/view_sample.h"

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/live_entry.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/os/bus_guard.h"
#include "common/engine/shard/slot_table.h"

/* Multiples of 2^64 / phi spread evenly, however many of them are used. */
#define GOLDEN_STEP UINT64_C(0x9e3779b97f4a7c15)

/* Sources are numbered from newest to oldest: memtables, then tables. */
struct sampler {
	struct view *view;
	const struct view_scan_options *options;
	const struct view_sample_visitor *visitor; /* or NULL */
	bool is_stopped; /* by the visitor */
	size_t memtable_count;
	size_t source_count;
	struct iterator **memtables;
	uint64_t *totals; /* entries of each source and of all newer ones */
	struct table_pin pin; /* of the sampled entry */
	/* The current sample. */
	uint64_t number;
	struct entry entry; /* of a table: without its value */
	struct slice value; /* not verified */
	bool is_hit;
};

static bool
overlaps(
    const struct table_summary *table, const struct view_scan_options *options)
{
	return (table->last_unbounded ||
		   slice_compare(
		       buffer_slice(&table->last_key), options->start) >= 0) &&
	    (options->end.size == 0 ||
		slice_compare(buffer_slice(&table->first_key), options->end) <
		    0);
}

static enum status
count_entries(void *context, struct error *err)
{
	struct sampler *sampler = context;
	const struct view *view = sampler->view;
	uint64_t total = 0;
	size_t i;

	for (i = 0; i < sampler->memtable_count; i++) {
		sampler->memtables[i] = memtable_iterator_create(
		    view->memtables[i], sampler->options->sequence_max);
		total += memtable_iterator_key_count(sampler->memtables[i]);
		sampler->totals[i] = total;
	}
	for (; i < sampler->source_count; i++) {
		const struct table_summary *table =
		    view->tables[i - sampler->memtable_count].summary;

		if (overlaps(table, sampler->options))
			total += table->entry_count;
		sampler->totals[i] = total;
	}
	return STATUS_OK;
}

/* Chooses each source in proportion to its entries. */
static size_t
choose_source(const struct sampler *sampler)
{
	double share = (double)(sampler->number * GOLDEN_STEP >> 11) / 0x1p53;
	size_t low = 0;
	size_t high = sampler->source_count - 1;
	uint64_t rank = (uint64_t)(share * (double)sampler->totals[high]);

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (sampler->totals[middle] > rank)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

/* Clears is_hit if a memtable hides the entry of `source`. */
static enum status
check_memtables(struct sampler *sampler, size_t source,
    const struct memtable_query *query, struct error *err)
{
	struct view *view = sampler->view;

	for (size_t i = 0;
	     sampler->is_hit && i < sampler->memtable_count && i <= source;
	     i++) {
		const struct memtable_reader *memtable = view->memtables[i];
		enum lookup found = LOOKUP_ABSENT;
		uint64_t cover = 0;
		struct entry newer;

		if (memtable_reader_newest_range(memtable) != 0 &&
		    memtable_cover_find(&view->covers[i], memtable, query,
			&cover, err) != STATUS_OK)
			return err->code;
		if (i < source &&
		    memtable_reader_get(memtable, query, &view->copy, &newer,
			&found, err) != STATUS_OK)
			return err->code;
		sampler->is_hit =
		    found == LOOKUP_ABSENT && sampler->entry.sequence > cover;
	}
	return STATUS_OK;
}

/* Clears is_hit if a table before `own` in the view has the key. */
static enum status
check_run(struct sampler *sampler, const struct table_run *run,
    const struct table_slot *own, const struct memtable_query *query,
    struct error *err)
{
	uint64_t prefix = table_run_prefix(query->key);

	for (const struct table_slot *slot = run->tables;
	     sampler->is_hit && slot < run->tables + run->count && slot < own;
	     slot++) {
		enum lookup found = LOOKUP_ABSENT;
		struct entry newer;

		if (table_slot_may_hold(slot, prefix) &&
		    table_reader_get(slot->reader, query->key, query->hash,
			&sampler->view->pin, &newer, &found, err) != STATUS_OK)
			return err->code;
		sampler->is_hit = found == LOOKUP_ABSENT;
	}
	return STATUS_OK;
}

/* Clears is_hit if a table hides the entry of `own`. */
static enum status
check_tables(struct sampler *sampler, const struct table_slot *own,
    const struct memtable_query *query, struct error *err)
{
	const struct view *view = sampler->view;

	if (view->has_ranges &&
	    range_set_cover(&view->ranges, query->key) >=
		sampler->entry.sequence)
		sampler->is_hit = false;
	for (unsigned level = 0; level < view->level_count; level++) {
		struct table_run run = view->levels[level];

		/* Below level 0 only one table of a level can have the key. */
		if (level > 0) {
			size_t index = table_run_find(&run, query->key);

			if (index == run.count)
				continue;
			run.tables += index;
			run.count = 1;
		}
		if (check_run(sampler, &run, own, query, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static bool
is_live_in_range(
    const struct entry *entry, const struct view_scan_options *options)
{
	return entry_is_live(entry, options->now_ms) &&
	    slice_compare(entry->key, options->start) >= 0 &&
	    (options->end.size == 0 ||
		slice_compare(entry->key, options->end) < 0) &&
	    (options->slots == NULL || !options->slots->stores_foreign_keys ||
		!slot_table_is_foreign_stored(
		    options->slots, &options->spaces, entry->key));
}

static enum status
sample_entry(void *context, struct error *err)
{
	struct sampler *sampler = context;
	size_t source = choose_source(sampler);
	uint64_t random =
	    hash64(slice_of(&sampler->number, sizeof(sampler->number)));
	const struct table_slot *table = source < sampler->memtable_count
	    ? NULL
	    : &sampler->view->tables[source - sampler->memtable_count];
	struct entry *entry = &sampler->entry;
	struct memtable_query query;
	enum lookup found;

	if ((table == NULL
		    ? memtable_iterator_sample(sampler->memtables[source],
			  random, entry, &found, err)
		    : table_reader_sample(table->reader, random, &sampler->pin,
			  entry, &found, err)) != STATUS_OK)
		return err->code;
	sampler->value = entry->value;
	if (table != NULL)
		entry->value = SLICE_EMPTY;
	sampler->is_hit =
	    found == LOOKUP_FOUND && is_live_in_range(entry, sampler->options);
	if (!sampler->is_hit)
		return STATUS_OK;
	query = (struct memtable_query){.key = entry->key,
	    .hash = hash64(entry->key),
	    .sequence_max = sampler->options->sequence_max};
	if (check_memtables(sampler, source, &query, err) != STATUS_OK)
		return err->code;
	return table == NULL ? STATUS_OK
			     : check_tables(sampler, table, &query, err);
}

static enum status
visit_hit(void *context, struct error *err)
{
	struct sampler *sampler = context;
	const struct view_sample_visitor *visitor = sampler->visitor;
	struct entry entry = sampler->entry;

	entry.value = sampler->value;
	if (value_type_has_header(entry.type) && entry.unverified_in != NULL &&
	    table_reader_verify_value(entry.unverified_in, entry.value, err) !=
		STATUS_OK)
		return err->code;
	if (entry_is_live(&entry, sampler->options->now_ms))
		sampler->is_stopped =
		    !visitor->on_hit(visitor->context, &entry);
	return STATUS_OK;
}

static void
add_hit(const struct sampler *sampler, struct key_estimate *estimate)
{
	uint64_t deadline_ms = sampler->entry.deadline_ms;

	estimate->hits.keys++;
	estimate->weight += estimate->entries;
	if (deadline_ms == 0)
		return;
	estimate->hits.expiring++;
	estimate->hits.ttl_ms += deadline_ms - sampler->options->now_ms;
}

static void
add_samples(
    struct sampler *sampler, size_t count, struct key_estimate *estimate)
{
	struct key_estimate sum = *estimate;
	bool is_cold = false;
	struct error err;

	for (size_t i = 0; i < count && !sampler->is_stopped; i++) {
		enum status status;

		sampler->number = ++sum.drawn;
		status = bus_guard_run(sample_entry, sampler, &err);
		if (status == STATUS_OK && sampler->is_hit &&
		    sampler->visitor != NULL)
			status = bus_guard_run(visit_hit, sampler, &err);
		is_cold |= status == STATUS_COLD;
		if (is_cold && sampler->visitor != NULL)
			return;
		if (status != STATUS_OK)
			continue;
		sum.samples++;
		if (sampler->is_hit)
			add_hit(sampler, &sum);
	}
	/* The samples that are in memory alone would favour recent writes. */
	if (!is_cold)
		*estimate = sum;
}

void
view_sample(struct view *view, const struct view_scan_options *options,
    size_t count, struct key_estimate *estimate,
    const struct view_sample_visitor *visitor)
{
	size_t memtable_count = view->description.memtable_count;
	struct sampler sampler = {.view = view,
	    .options = options,
	    .visitor = visitor,
	    .memtable_count = memtable_count,
	    .source_count = memtable_count + view->description.table_count,
	    .pin.misses = view->pin.misses};
	struct error ignored;

	estimate->entries = 0;
	if (sampler.source_count == 0)
		return;
	sampler.memtables =
	    mem_new_array(sampler.source_count, sizeof(struct iterator *));
	sampler.totals = mem_new_array(sampler.source_count, sizeof(uint64_t));
	if (bus_guard_run(count_entries, &sampler, &ignored) == STATUS_OK)
		estimate->entries = sampler.totals[sampler.source_count - 1];
	if (estimate->entries > 0)
		add_samples(&sampler, count, estimate);
	table_pin_release(&sampler.pin);
	for (size_t i = 0; i < memtable_count; i++)
		iterator_close(sampler.memtables[i]);
	mem_free(sampler.memtables);
	mem_free(sampler.totals);
}
