#include "storaged/compaction/compaction.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/engine/lsm/record/merge.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/bus_guard.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"
#include "storaged/compaction/pick.h"
#include "storaged/compaction/unhidden.h"

struct compaction {
	const struct rewrite_options *options;
	struct table_file *const *inputs;
	size_t count;
	size_t shadow_count; /* the last inputs */
	struct table_reader **readers;
	struct range_set ranges;
	struct range_set shadow_ranges;
	struct iterator *entries; /* of read_through() */
};

/* The inputs of a level below 0 are read one after the other. */
static struct table_reader *
read_before(const struct compaction *compaction, size_t i)
{
	struct table_file *const *inputs = compaction->inputs;

	if (i == 0 || inputs[i]->level == 0 ||
	    inputs[i]->level != inputs[i - 1]->level)
		return NULL;
	return compaction->readers[i - 1];
}

/* Runs inside a bus guard. */
static enum status
open_inputs(void *context, struct error *err)
{
	struct compaction *compaction = context;

	for (size_t i = 0; i < compaction->count; i++) {
		const struct table_summary *summary =
		    &compaction->inputs[i]->summary;
		bool is_shadow =
		    i + compaction->shadow_count >= compaction->count;
		struct table_reader *reader;
		char path[PATH_BYTES_MAX];

		store_table_path(path, compaction->options->shard_directory,
		    summary->number);
		if (table_reader_open(path, summary->number,
			compaction->options->store_id, summary->size_bytes,
			NULL, &reader, err) != STATUS_OK)
			return err->code;
		compaction->readers[i] = reader;
		if (!is_shadow)
			table_reader_read_through(
			    reader, read_before(compaction, i));
		if (table_reader_ranges(reader,
			is_shadow ? &compaction->shadow_ranges
				  : &compaction->ranges,
			err) != STATUS_OK)
			return err->code;
	}
	range_set_seal(&compaction->ranges);
	range_set_seal(&compaction->shadow_ranges);
	return STATUS_OK;
}

/* True if one range tombstone hides everything in `table`. */
static bool
is_covered(const struct range_set *ranges, const struct table_file *table)
{
	struct range_tombstone range;
	size_t index = 0;

	while (range_set_next(ranges, &index, &range)) {
		if (range.sequence > table->summary.sequence_max &&
		    range_tombstone_holds(
			&range, table_file_first_key(table)) &&
		    (range.end.size == 0 ||
			(!table->summary.last_unbounded &&
			    range_tombstone_holds(
				&range, table_file_last_key(table)))))
			return true;
	}
	return false;
}

static struct iterator *
merge_inputs(const struct compaction *compaction, size_t first, size_t end)
{
	struct iterator **children =
	    mem_new_array(compaction->count, sizeof(*children));
	struct iterator *merged;
	size_t count = 0;

	for (size_t i = first; i < end; i++) {
		if (is_covered(&compaction->ranges, compaction->inputs[i]) ||
		    is_covered(
			&compaction->shadow_ranges, compaction->inputs[i]))
			continue;
		children[count] = table_iterator_create(compaction->readers[i]);
		table_iterator_defer_values(children[count++]);
	}
	merged = merge_iterator_create(children, count);
	mem_free(children);
	return merged;
}

static struct iterator *
iterate_inputs(const struct compaction *compaction)
{
	size_t replaced = compaction->count - compaction->shadow_count;
	struct iterator *entries = merge_inputs(compaction, 0, replaced);

	if (compaction->shadow_count == 0)
		return entries;
	return unhidden_iterator_create(entries,
	    merge_inputs(compaction, replaced, compaction->count),
	    &compaction->shadow_ranges);
}

static void
close_inputs(struct compaction *compaction)
{
	for (size_t i = 0; i < compaction->count; i++)
		table_reader_close(compaction->readers[i]);
	mem_free(compaction->readers);
	range_set_deinit(&compaction->ranges);
	range_set_deinit(&compaction->shadow_ranges);
}

enum status
compaction_run(const struct rewrite_options *options, const struct pick *pick,
    struct older_tables *older, const atomic_bool *stop,
    struct rewrite_result *result, struct error *err)
{
	struct compaction compaction = {
	    .options = options,
	    .inputs = pick->inputs,
	    .count = pick->input_count,
	    .shadow_count = pick->shadow_count,
	    .readers =
		mem_new_array(pick->input_count, sizeof(struct table_reader *)),
	};
	enum status status = bus_guard_run(open_inputs, &compaction, err);

	*result = (struct rewrite_result){0};
	if (status == STATUS_OK) {
		struct iterator *merged = iterate_inputs(&compaction);

		status = rewrite_run(options, merged, &compaction.ranges, older,
		    stop, result, err);
		iterator_close(merged);
	}
	close_inputs(&compaction);
	return status;
}

/* Runs inside a bus guard: what it acquires hangs on `compaction`. */
static enum status
read_through(void *context, struct error *err)
{
	struct compaction *compaction = context;
	enum status status;

	if (open_inputs(compaction, err) != STATUS_OK)
		return err->code;
	compaction->entries = table_iterator_create(compaction->readers[0]);
	status = iterator_seek(compaction->entries, SLICE_EMPTY, err);
	while (status == STATUS_OK && compaction->entries->valid)
		status = iterator_next(compaction->entries, err);
	return status;
}

struct error *
compaction_find_damage(const struct rewrite_options *options,
    struct table_file *const *inputs, size_t count)
{
	struct error *errors = mem_new_array(count, sizeof(*errors));

	for (size_t i = 0; i < count; i++) {
		struct table_reader *reader = NULL;
		struct compaction compaction = {
		    .options = options,
		    .inputs = &inputs[i],
		    .count = 1,
		    .readers = &reader,
		};

		errors[i].code =
		    bus_guard_run(read_through, &compaction, &errors[i]);
		iterator_close(compaction.entries);
		table_reader_close(reader);
		range_set_deinit(&compaction.ranges);
	}
	return errors;
}
