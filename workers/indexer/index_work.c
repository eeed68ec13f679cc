#include "workers/indexer/index_work.h"

#include <inttypes.h>

#include "common/base/sync_point.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "workers/indexer/search/segment/segment_add.h"
#include "workers/indexer/search/segment/segment_file.h"
#include "workers/indexer/dissolve_policy.h"
#include "workers/indexer/index_stale.h"

/* A scan yields to this many bytes of changes, so that they do not overflow. */
#define URGENT_CHANGE_BYTES (16U << 10)
#define PREFETCH_KEYS 8U
/* Longer than the pause of a frontend between two attempts of a query. */
#define TARGET_STAY_MS 70U
/* An index that stays for another's sake delays its own newer queries. */
#define COMMON_TARGET_MS_MAX 2000U

static struct segment *
find_open_segment(struct index *index)
{
	struct segment_identity identity = {.index_hash = index->hash};

	if (index->segment_count == 0 ||
	    !index->segments[index->segment_count - 1]->is_open) {
		memcpy(identity.lineage, index->shared->lineage,
		    sizeof(identity.lineage));
		index_add_segment(index,
		    segment_writer_open(&index->shared->writer, identity));
	}
	return index->segments[index->segment_count - 1];
}

/* On a short disk, unwritten segments must leave memory to a predecessor. */
static bool
has_room(const struct index *index)
{
	const struct segment_writer *writer = &index->shared->writer;

	if (index_stand_in(index) != NULL &&
	    ((writer->failure.code != STATUS_OK &&
		 writer->pool.memory_bytes >= writer->bytes_max / 2) ||
		sync_point_skips("index_rebuild")))
		return false;
	return segment_writer_has_room(writer) &&
	    !sync_point_skips("index_add");
}

/*
 * Returns false if the key is still to be added. A deleted key needs no room.
 */
static bool
add_key(struct index *index, struct source *source, struct slice key)
{
	struct segment_writer *writer = &index->shared->writer;
	struct error *err = &index->failure;
	struct segment *segment;

	if (!source->open(source, key, err))
		return err->code == STATUS_OK;
	if (!has_room(index)) {
		if (writer->failure.code != STATUS_OK)
			error_set(err, writer->failure.code,
			    "the index cannot grow: %s", writer->failure.text);
		return false;
	}
	segment = find_open_segment(index);
	segment_add(
	    segment, &index->definition, &index->analyzer, source, key, err);
	segment_writer_note_added(writer, segment);
	return err->code == STATUS_OK;
}

static enum index_state
add_some(struct index *index)
{
	struct store_source *source = index_source(index);
	struct slice rest = buffer_slice(&index->additions);
	struct slice keys[PREFETCH_KEYS];
	size_t count = 0;

	while (count < PREFETCH_KEYS && varint_sized_take(&rest, &keys[count]))
		count++;
	tcp_store_prefetch(&source->store, index->database, keys, count);
	for (size_t i = 0; i < count; i++) {
		if (!add_key(index, &source->source, keys[i]))
			return INDEX_WAITING;
		buffer_consume(&index->additions,
		    varint_size(keys[i].size) + keys[i].size);
	}
	if (rest.size == 0)
		buffer_deinit(&index->additions);
	return INDEX_BEHIND;
}

/* Returns true if the segment needed any work. */
static bool
check_segment(struct index *index, size_t position)
{
	struct segment *segment = index->segments[position];

	if (segment->is_damaged) {
		index_remove_segment(index, position);
		index_note_all(index);
	} else if (segment->document_count == 0) {
		memcpy(segment->identity.lineage, index->shared->lineage,
		    SEGMENT_LINEAGE_BYTES);
		segment_load(segment, &index->failure);
	} else if (segment_live_count(segment) == 0 &&
	    !segment->is_unverified && !segment->is_open) {
		index_remove_segment(index, position);
	} else {
		return false;
	}
	return true;
}

/* Returns false if no key is pending. */
static bool
take_pending(struct index *index)
{
	uint64_t now_ms = view_reader_now_ms(index_source(index)->reader.view);
	struct segment *due = NULL;

	for (size_t i = 0; i < index->segment_count; i++) {
		if (check_segment(index, i))
			return true;
		if (index->segments[i]->due_ms <= now_ms)
			due = index->segments[i];
	}
	if (index->range_count > 0 &&
	    buffer_size(&index->changes) < URGENT_CHANGE_BYTES)
		index_reconcile_page(index, &index->failure);
	else if (index_changes(index).size > 0)
		index_take_changes(index, &index->failure);
	else if (due != NULL)
		index_take_due(index, due, now_ms, &index->failure);
	else
		return false;
	return true;
}

bool
index_report_damage(const struct index *index, const struct error *cause)
{
	for (size_t i = 0; i < index->segment_count; i++)
		if (index->segments[i]->is_damaged) {
			log_event(LOG_WARN, "segment_discarded",
			    "reason=\"%s\" text=\"its documents are indexed "
			    "again\"",
			    cause->text);
			return true;
		}
	return false;
}

void
index_distrust(struct index *index, const struct error *cause)
{
	log_event(LOG_ERROR, "index_differs",
	    "hash=%016" PRIx64 " reason=\"%s\"", index->hash, cause->text);
	for (size_t i = 0; i < index->segment_count; i++)
		index->segments[i]->is_damaged = true;
}

/* A damaged segment is replaced at once. Any other failure takes a pause. */
static void
recover(struct index *index)
{
	if (index->failure.code != STATUS_OK &&
	    index_report_damage(index, &index->failure))
		index->failure.code = STATUS_OK;
}

static bool
awaits_other_index(const struct index *index, uint64_t now_ms)
{
	const struct index_target *target = index->target;
	const struct index *other;

	if (!target->is_common ||
	    now_ms > target->view_ns / 1000000 + COMMON_TARGET_MS_MAX)
		return false;
	TAILQ_FOREACH(other, &index->shared->busy, busy_link)
		if (other->target != NULL && other->target->reached_ms == 0 &&
		    other->target->view_ns == target->view_ns)
			return true;
	return false;
}

static enum index_state
stay_at_target(struct index *index)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	struct index_target *target = index->target;

	if (target->reached_ms == 0 || awaits_other_index(index, now_ms))
		target->reached_ms = now_ms;
	index->behind_since_ms = target->view_ns / 1000000;
	if (now_ms < target->reached_ms + TARGET_STAY_MS)
		return INDEX_AT_TARGET;
	index_end_target(index);
	return INDEX_BEHIND;
}

static enum index_state
step(struct index *index)
{
	enum index_state state = INDEX_BEHIND;

	if (index->is_paused)
		return INDEX_FAILED;
	index->failure.code = STATUS_OK;
	index->is_built |=
	    index->range_count == 0 && buffer_size(&index->additions) == 0;
	if (buffer_size(&index->additions) > 0)
		state = add_some(index);
	else if (take_pending(index))
		recover(index);
	else
		state = index->target != NULL ? stay_at_target(index)
					      : INDEX_CURRENT;
	index->is_paused = index->failure.code != STATUS_OK;
	if (!index->is_paused)
		return state;
	/* A pinned view keeps deleted tables on a disk that may be short. */
	index_end_target(index);
	return INDEX_FAILED;
}

static bool
has_time(uint64_t until_ns)
{
	return clock_monotonic_ns(&clock_system) < until_ns;
}

enum index_state
index_catch_up(struct index *index, uint64_t until_ns)
{
	enum index_state state;

	do
		state = step(index);
	while (state == INDEX_BEHIND && has_time(until_ns));
	index->is_new &= state != INDEX_CURRENT;
	if (state == INDEX_CURRENT)
		index->behind_since_ms = 0;
	else
		index_note_behind(index);
	return state;
}

/*
 * Moves a few documents of a current index. Returns false if none should move.
 */
static bool
dissolve_some(struct index *index)
{
	struct index_shared *shared = index->shared;
	struct segment *segment = NULL;

	if (shared->dissolving != NULL && shared->dissolving != index &&
	    shared->dissolving->failure.code == STATUS_OK)
		return false;
	/* On a short disk, moving documents would stall an index that works. */
	if (shared->writer.failure.code == STATUS_OK)
		segment = dissolve_pick(index->segments, index->segment_count,
		    shared->writer.segment_documents_max,
		    shared->writer.segment_bytes_max);
	shared->dissolving = segment != NULL ? index : NULL;
	if (segment == NULL)
		return false;
	index_take_live(index, segment, &index->failure);
	recover(index);
	return true;
}

bool
indexes_work(struct index_shared *shared, uint64_t until_ns)
{
	const struct index *first_waiting = NULL;
	struct index *index;

	while ((index = TAILQ_FIRST(&shared->busy)) != first_waiting) {
		enum index_state state = index_catch_up(index, until_ns);

		index_set_busy(
		    index, state != INDEX_CURRENT || dissolve_some(index));
		/* The others, maybe thousands, would find no room either. */
		if (state == INDEX_WAITING)
			return false;
		if (state == INDEX_AT_TARGET || state == INDEX_FAILED)
			first_waiting =
			    first_waiting != NULL ? first_waiting : index;
		else if (index->is_busy)
			first_waiting = NULL;
		if (!has_time(until_ns))
			return state != INDEX_FAILED;
	}
	return false;
}
