#include "frontend/binary/frame_figures.h"

#include <stdio.h>

#include "common/base/arena.h"
#include "common/base/arithmetic.h"
#include "common/engine/command/key_space.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_sample.h"
#include "common/metrics/metrics_series.h"
#include "common/os/archive_state.h"
#include "common/os/file_system.h"
#include "common/os/small_file.h"
#include "common/os/time_note.h"
#include "common/engine/quota/key_size.h"
#include "common/engine/quota/usage_page.h"
#include "common/engine/shard/shard_instance.h"
#include "common/worker/settings.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/worker/front.h"

#define SAMPLE_COUNT 2048u

static uint64_t
find_room(const char *data_directory, const struct usage_page *usage)
{
	const struct usage_database *database = &usage->databases[0];
	const struct usage_quota *quota = &usage->quotas[database->quota];
	uint64_t room_bytes = UINT64_MAX;
	struct directory_space space;
	struct error ignored;

	if (directory_space(file_system_real(), data_directory, &space,
		&ignored) == STATUS_OK)
		room_bytes =
		    u64_excess(space.free_bytes, usage->disk_floor_bytes);
	/* A cache makes room by eviction. */
	if (database->is_limited && database->eviction != EVICT_ANY)
		room_bytes = u64_min(
		    room_bytes, u64_excess(quota->limit_bytes, quota->bytes));
	return room_bytes;
}

/* A TCP worker has a metrics segment for each TCP worker of its node. */
static uint64_t
count_cross_slot(const struct settings *settings)
{
	uint64_t worker_count = settings_u64(settings, DERIVED_SEGMENTS);
	uint64_t count = 0;

	for (unsigned i = 0; i < worker_count; i++) {
		char name[METRICS_NAME_BYTES_MAX + 1];

		snprintf(name, sizeof(name), "tcp-%u", i);
		count += metrics_file_value(
		    settings_string(settings, CONFIG_RUNTIME_DIR), name,
		    METRIC_CROSS_SLOT);
	}
	return count;
}

struct frame_figures
frame_figures_read(
    const struct settings *settings, const struct usage_page *usage)
{
	const char *data_directory = settings_string(settings, CONFIG_DATA_DIR);
	struct frame_figures figures = {
	    .room_bytes = find_room(data_directory, usage),
	    .backup_s = time_note_read(data_directory, BACKUP_NOTE_NAME),
	    .cross_slot_count = count_cross_slot(settings)};

	small_file_text(data_directory, SHARD_RESTORE_RECORD_NAME,
	    figures.restore_record, sizeof(figures.restore_record));
	return figures;
}

static bool
add_hit(void *context, const struct entry *entry)
{
	uint64_t *bytes = context;

	*bytes += key_size(entry->key, entry->type, entry->value);
	return true;
}

/*
 * The measured size of a database without a limit can be hours old. A sample is
 * current, but misses rare large values. So it counts only if it contradicts
 * the measured number of keys.
 */
bool
frame_figures_estimate_size(struct front *front, struct frame_size *out)
{
	const struct usage_database *measured =
	    &front->usage.page->databases[0];
	const struct key_spaces spaces = view_reader_spaces(front->reader);
	uint64_t bytes = 0;
	const struct view_sample_visitor visitor = {add_hit, &bytes};
	struct key_estimate sample = {0};
	const struct key_range all = {0};
	struct arena memory = {0};
	struct key_range range;
	uint64_t margin;
	uint64_t count;
	double scale;

	if (key_space_range(&spaces, 0, &all, &memory, &range))
		view_reader_sample(front->reader, range.start, range.end,
		    SAMPLE_COUNT, &sample, &visitor);
	arena_deinit(&memory);
	if (cold_reads_miss(front->cold))
		return false;
	*out = (struct frame_size){measured->bytes, measured->keys};
	if (sample.samples == 0)
		return true;
	scale = (double)sample.entries / (double)sample.samples;
	count = (uint64_t)(scale * (double)sample.hits.keys);
	margin = count / 5 + (uint64_t)(4 * scale);
	if (out->key_count + margin < count || out->key_count > count + margin)
		*out = (struct frame_size){
		    (uint64_t)(scale * (double)bytes), count};
	return true;
}
