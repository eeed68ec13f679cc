#include "frontend/core/session/import_room.h"

#include "common/base/arithmetic.h"
#include "common/os/file_system.h"
#include "common/engine/quota/key_size.h"
#include "common/engine/quota/usage_page.h"
#include "common/engine/shard/move_step.h"
#include "common/worker/settings.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/worker/front.h"

#define RESERVE_DIVISOR 10
#define DISK_RESERVE_BYTES_MAX (UINT64_C(1) << 30)

struct room {
	uint64_t disk_bytes;
	uint64_t limit_bytes;
};

static struct room
find_room(const struct front *front)
{
	const struct usage_page *usage = front->usage.page;
	const struct usage_database *database = &usage->databases[0];
	const struct usage_quota *quota = &usage->quotas[database->quota];
	struct room room = {UINT64_MAX, UINT64_MAX};
	struct directory_space space;
	struct error ignored;

	if (database->eviction != EVICT_NOTHING)
		return room;
	if (directory_space(file_system_real(),
		settings_string(front->settings, CONFIG_DATA_DIR), &space,
		&ignored) == STATUS_OK)
		room.disk_bytes = u64_excess(space.free_bytes,
		    usage->disk_floor_bytes +
			u64_min(space.total_bytes / RESERVE_DIVISOR,
			    DISK_RESERVE_BYTES_MAX));
	if (database->is_limited)
		room.limit_bytes = u64_excess(quota->limit_bytes,
		    quota->bytes + quota->limit_bytes / RESERVE_DIVISOR);
	return room;
}

uint64_t
import_room_bytes(const struct front *front)
{
	const struct room room = find_room(front);

	return u64_min(room.disk_bytes, room.limit_bytes);
}

/* A large value counts as a whole with its key, which precedes its parts. */
static uint64_t
sum_new_sizes(struct slice entries)
{
	struct move_entry entry;
	uint64_t bytes = 0;

	while (move_entry_decode(&entries, &entry))
		if (entry.key.size > 0 && !entry.is_tombstone)
			bytes += key_size(entry.key, entry.type, entry.value);
	return bytes;
}

/* A later round sends the keys again that have changed, such as a queue. */
static bool
replaces_at_least(
    const struct front *front, struct slice entries, uint64_t bytes)
{
	struct key_reader keys = {.view = front->reader};
	struct move_entry entry;
	struct entry old;

	while (bytes > 0 && move_entry_decode(&entries, &entry))
		if (entry.key.size > 0 &&
		    key_reader_find_imported(&keys, entry.key, &old))
			bytes = u64_excess(
			    bytes, key_size(entry.key, old.type, old.value));
	key_reader_deinit(&keys);
	return bytes == 0;
}

bool
import_room_admits(const struct front *front, struct slice entries)
{
	const struct room room = find_room(front);

	return entries.size <= room.disk_bytes &&
	    (room.limit_bytes == UINT64_MAX ||
		replaces_at_least(front, entries,
		    u64_excess(sum_new_sizes(entries), room.limit_bytes)));
}
