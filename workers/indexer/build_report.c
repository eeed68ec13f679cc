#include "workers/indexer/build_report.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/codec/json_text.h"
#include "common/ipc/index_status.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/metrics/exposition.h"
#include "common/os/file.h"

struct builds {
	uint64_t indexed_ms;
	uint64_t unbuilt;
	uint64_t scanned;
	const struct index *slowest;
};

void
build_report_begin(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	path_join(path, runtime_directory, INDEX_STATUS_BUILDS);
	(void)!path_remove(file_system_real(), path, &ignored);
}

static bool
is_unbuilt(const struct index *index)
{
	return !index->is_built || index->range_count > 0 ||
	    index->failure.code != STATUS_OK;
}

static uint64_t
count_done_bytes(const struct index *index)
{
	return u64_excess(index->noted_bytes, index_pending_bytes(index));
}

/* Under steady writes an index is never current, but it passes every mark. */
static void
advance_mark(struct index *index, uint64_t view_ms)
{
	if (is_unbuilt(index) || count_done_bytes(index) < index->mark_bytes)
		return;
	index->indexed_ms =
	    index_pending_bytes(index) == 0 ? view_ms : index->mark_ms;
	index->mark_ms = view_ms;
	index->mark_bytes = index->noted_bytes;
}

static void
add_index(struct builds *builds, const struct index *index)
{
	builds->scanned += index->compared_count;
	if (is_unbuilt(index)) {
		builds->indexed_ms = 0;
		if (builds->unbuilt++ == 0)
			builds->slowest = index;
	} else if (index->indexed_ms < builds->indexed_ms) {
		builds->indexed_ms = index->indexed_ms;
		builds->slowest = index;
	}
}

static void
append_reason(struct buffer *json, const struct index *index)
{
	struct index_figures figures = index_get_figures(index);
	struct buffer text = {0};
	struct arena memory = {0};

	buffer_printf(&text, "%.40s in database %u ",
	    exposition_encode_name(index->name, &memory), index->database);
	if (figures.error != NULL)
		buffer_printf(&text, "is stalled: %s",
		    exposition_encode_name(
			slice_of_string(figures.error), &memory));
	else if (figures.is_reconciling)
		buffer_printf(&text, "is being built: %d %% done",
		    (int)(100 * figures.progress));
	else
		buffer_printf(&text, "is catching up");
	json_member_number(json, "caught_up", count_done_bytes(index));
	buffer_printf(json, ",\"reason\":");
	json_text_append(json, buffer_slice(&text));
	buffer_deinit(&text);
	arena_deinit(&memory);
}

/* After a failure the last report stays, whose `indexed_ms` is still true. */
void
build_report_publish(const struct follower *follower)
{
	const struct index_catalog *catalog = follower->catalog;
	uint64_t view_ms = catalog->shared->view_ns / 1000000;
	struct builds builds = {.indexed_ms = view_ms};
	char path[PATH_BYTES_MAX];
	struct buffer json = {0};
	struct error ignored;

	if (follower->failure.code != STATUS_OK ||
	    (view_reader_features(catalog->shared->view) & FEATURE_SEARCH) == 0)
		return;
	for (size_t i = 0; i < catalog->indexes.count; i++) {
		struct index *index = catalog->indexes.all[i];

		if (!index->is_defined || index->is_predecessor)
			continue;
		advance_mark(index, view_ms);
		add_index(&builds, index);
	}
	buffer_printf(&json, "{\"indexed_ms\":%" PRIu64, builds.indexed_ms);
	json_member_number(&json, "unbuilt", builds.unbuilt);
	json_member_number(&json, "scanned", builds.scanned);
	if (builds.slowest != NULL)
		append_reason(&json, builds.slowest);
	buffer_append_byte(&json, '}');
	path_join(path, follower->runtime_directory, INDEX_STATUS_BUILDS);
	(void)!file_put(
	    file_system_real(), path, buffer_slice(&json), &ignored);
	buffer_deinit(&json);
}
