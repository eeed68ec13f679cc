#include "frontend/binary/frame_figures.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/metrics/metrics_series.h"
#include "common/os/archive_state.h"
#include "common/os/file_system.h"
#include "common/os/time_note.h"
#include "common/quota/usage_page.h"
#include "common/worker/settings.h"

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
	uint64_t worker_count = settings_has(settings, "segments")
	    ? settings_u64(settings, "segments")
	    : 1;
	uint64_t count = 0;

	for (unsigned i = 0; i < worker_count; i++) {
		char name[METRICS_NAME_BYTES_MAX + 1];

		snprintf(name, sizeof(name), "tcp-%u", i);
		count +=
		    metrics_file_value(settings_string(settings, "runtime_dir"),
			name, METRIC_CROSS_SLOT);
	}
	return count;
}

struct frame_figures
frame_figures_read(
    const struct settings *settings, const struct usage_page *usage)
{
	const char *data_directory = settings_string(settings, "data_dir");

	return (struct frame_figures){.bytes = usage->databases[0].bytes,
	    .key_count = usage->databases[0].keys,
	    .room_bytes = find_room(data_directory, usage),
	    .backup_s = time_note_read(data_directory, BACKUP_NOTE_NAME),
	    .cross_slot_count = count_cross_slot(settings)};
}
