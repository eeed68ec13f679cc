#include "workers/indexer/index.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/codec/append.h"
#include "common/os/clock.h"
#include "common/engine/types/value_module.h"
#include "frontend/core/worker/backlog_page.h"
#include "workers/indexer/search/query/query.h"
#include "common/engine/lsm/view/view_reader.h"

/* With more deleted ranges than this, one scan of everything is cheaper. */
#define EXTRA_RANGES_MAX 256U

static void
find_spans(struct index *index)
{
	size_t count = index->definition.prefix_count;
	struct slice *sorted =
	    mem_dup(index->definition.prefixes, count * sizeof(*sorted));
	struct key_range *spans =
	    arena_new(&index->memory, count * sizeof(*spans));
	struct buffer end = {0};

	qsort(sorted, count, sizeof(*sorted), query_compare_keys);
	for (size_t i = 0; i < count; i++) {
		if (i > 0 &&
		    slice_starts_with(
			sorted[i], spans[index->span_count - 1].start))
			continue;
		buffer_clear(&end, SIZE_MAX);
		buffer_append_prefix_end(&end, sorted[i]);
		spans[index->span_count++] = (struct key_range){
		    sorted[i], arena_dup(&index->memory, buffer_slice(&end))};
	}
	index->spans = spans;
	buffer_deinit(&end);
	mem_free(sorted);
}

enum status
index_define(struct index *index, unsigned database, struct slice name,
    struct slice stored, struct error *err)
{
	/* An index that is created again still has its definition. */
	if (index->spans == NULL) {
		index->stored = arena_dup(&index->memory, stored);
		if (definition_decode(index->stored, &index->memory,
			&index->definition, err) != STATUS_OK)
			return err->code;
		index->database = database;
		index->name = arena_dup(&index->memory, name);
		analyzer_init(&index->analyzer, index->shared->languages,
		    &index->definition);
		find_spans(index);
	}
	index->is_defined = true;
	index->is_superseded = false;
	index->cursor_hash = index->hash;
	index_note_all(index);
	return STATUS_OK;
}

static void
forget_pending(struct index *index)
{
	index_end_target(index);
	index->shared->change_bytes -= buffer_size(&index->changes);
	buffer_deinit(&index->changes);
	buffer_deinit(&index->additions);
	while (index->range_count > 0)
		index_finish_range(index);
}

void
index_undefine(struct index *index)
{
	forget_pending(index);
	index_set_busy(index, false);
	index->is_defined = index->is_paused = false;
	index->is_built = index->is_predecessor = false;
	index->undefined_ticks = 0;
	index->behind_since_ms = index->queried_ms = 0;
	if (index->shared->dissolving == index)
		index->shared->dissolving = NULL;
}

void
index_deinit(struct index *index)
{
	index_undefine(index);
	for (size_t i = 0; i < index->segment_count; i++)
		segment_release(index->segments[i]);
	mem_free(index->segments);
	mem_free(index->ranges);
	analyzer_deinit(&index->analyzer);
	arena_deinit(&index->memory);
}

void
index_add_segment(struct index *index, struct segment *segment)
{
	size_t at = index->segment_count++;

	index->segments = array_grow(index->segments, at, sizeof(void *));
	for (; at > 0 &&
	     index->segments[at - 1]->identity.number >
		 segment->identity.number;
	     at--)
		index->segments[at] = index->segments[at - 1];
	index->segments[at] = segment;
}

void
index_remove_segment(struct index *index, size_t position)
{
	struct segment **at = &index->segments[position];

	segment_writer_discard(&index->shared->writer, *at);
	memmove(
	    at, at + 1, (--index->segment_count - position) * sizeof(void *));
}

void
index_set_busy(struct index *index, bool is_busy)
{
	if (index->is_busy)
		TAILQ_REMOVE(&index->shared->busy, index, busy_link);
	index->is_busy = is_busy;
	if (is_busy)
		TAILQ_INSERT_TAIL(&index->shared->busy, index, busy_link);
}

void
index_note_behind(struct index *index)
{
	if (index->behind_since_ms == 0)
		index->behind_since_ms = clock_monotonic_ms(&clock_system);
	if (!index->is_busy)
		index_set_busy(index, true);
}

/* The index that lags most gives up its list, and scans instead. */
static void
shed_changes(struct index *largest)
{
	for (struct index *index = TAILQ_FIRST(&largest->shared->busy);
	     index != NULL; index = TAILQ_NEXT(index, busy_link))
		if (buffer_size(&index->changes) >
		    buffer_size(&largest->changes))
			largest = index;
	index_note_all(largest);
}

void
index_note_change(struct index *index, const struct change *change)
{
	struct index_shared *shared = index->shared;
	size_t before = buffer_size(&index->changes);

	varint_append(&index->changes, change->sequence);
	varint_sized_append(&index->changes, change->key);
	shared->change_bytes += buffer_size(&index->changes) - before;
	index->noted_bytes += buffer_size(&index->changes) - before;
	if (change->kind == CHANGE_PUT &&
	    change->type == index_value_type(index))
		index->load = load_add(index->load, BACKLOG_WRITE_WEIGHT,
		    shared->view_ns / 1000000);
	index_note_behind(index);
	if (shared->change_bytes > shared->change_bytes_max)
		shed_changes(index);
}

static void
push_range(struct index *index, const struct key_range *range)
{
	struct pending_range pending = {0};

	index_end_target(index);
	if (index->range_count == 0) {
		index->compared_count = 0;
		index->progress = 0;
	}
	buffer_append_slice(&pending.start, range->start);
	buffer_append_slice(&pending.end, range->end);
	index->ranges =
	    array_grow(index->ranges, index->range_count, sizeof(pending));
	index->ranges[index->range_count++] = pending;
	index_note_behind(index);
}

void
index_note_range(struct index *index, const struct key_range *range)
{
	if (index->range_count < index->span_count + EXTRA_RANGES_MAX)
		push_range(index, range);
	else
		index_note_all(index);
}

void
index_note_all(struct index *index)
{
	forget_pending(index);
	for (size_t i = index->span_count; i-- > 0;)
		push_range(index, &index->spans[i]);
}

void
index_finish_range(struct index *index)
{
	struct pending_range *range = &index->ranges[--index->range_count];

	buffer_deinit(&range->start);
	buffer_deinit(&range->end);
}

void
index_set_target(struct index *index)
{
	index_end_target(index);
	index_note_behind(index);
	index->target = mem_new(sizeof(*index->target));
	store_source_init(
	    &index->target->source, view_reader_pin(index->shared->view));
	index->target->change_bytes = buffer_size(&index->changes);
	index->target->view_ns = index->shared->view_ns;
}

void
index_end_target(struct index *index)
{
	if (index->target == NULL)
		return;
	view_reader_close(index->target->source.reader.view);
	store_source_deinit(&index->target->source);
	mem_free(index->target);
	index->target = NULL;
	index->target_ended_ms = clock_monotonic_ms(&clock_system);
}

enum value_type
index_value_type(const struct index *index)
{
	return index->definition.is_json ? VALUE_JSON : VALUE_HASH;
}

struct store_source *
index_aim(const struct index *index, struct store_source *source)
{
	source->database = index->database;
	source->source.is_json = index->definition.is_json;
	return source;
}

struct store_source *
index_source(const struct index *index)
{
	return index_aim(index,
	    index->target != NULL ? &index->target->source
				  : &index->shared->source);
}

static struct index_figures
get_own_figures(const struct index *index)
{
	const struct error *writing = &index->shared->writer.failure;
	bool is_reconciling = index->range_count > 0 || !index->is_built;
	struct index_figures figures = {.database = index->database,
	    .name = index->name,
	    .segments = index->segment_count,
	    .memory_bytes = index->memory.size_bytes + index->changes.capacity,
	    .is_reconciling = is_reconciling,
	    .progress = is_reconciling ? index->progress : 1,
	    .error =
		index->failure.code != STATUS_OK ? index->failure.text : NULL};

	if (index->behind_since_ms != 0)
		figures.lag_ms = 1 + clock_monotonic_ms(&clock_system) -
		    index->behind_since_ms;
	for (size_t i = 0; i < index->segment_count; i++) {
		const struct segment *segment = index->segments[i];

		if (segment->file_bytes == 0 && !segment->is_open &&
		    writing->code != STATUS_OK)
			figures.unwritten = writing->text;
		figures.documents += segment->indexed_count;
		figures.failures += segment->failed_count;
		figures.disk_bytes += segment->file_bytes;
		figures.memory_bytes += sizeof(*segment) +
		    segment->document_count / 8 + segment->reader_bytes +
		    (segment->file_bytes == 0 ? segment->memory_bytes : 0);
	}
	return figures;
}

struct index_figures
index_get_figures(const struct index *index)
{
	struct index_figures figures = get_own_figures(index);
	struct index_figures earlier;

	if (index_stand_in(index) == NULL)
		return figures;
	earlier = get_own_figures(index_stand_in(index));
	figures.documents = earlier.documents;
	figures.failures = earlier.failures;
	figures.segments += earlier.segments;
	figures.disk_bytes += earlier.disk_bytes;
	figures.memory_bytes += earlier.memory_bytes;
	return figures;
}
