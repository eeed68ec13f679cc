#include "common/engine/reader/stored_map.h"

#include <string.h>

#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/reader/key_reader.h"

void
stored_map_deinit(struct stored_map *stored)
{
	shard_map_deinit(&stored->map);
}

static void
add_row(struct shard_map *map, struct slot_table *own, struct slice row)
{
	struct shard_info info;
	struct error ignored;

	if (shard_info_decode(row, &info, &ignored) != STATUS_OK)
		return;
	if (shard_info_is_tombstone(&info) ||
	    memcmp(info.table->deployment_id, own->deployment_id,
		DEPLOYMENT_ID_BYTES) != 0) {
		shard_info_deinit(&info);
		return;
	}
	if (info.table->shard == own->shard) {
		slot_table_close(info.table);
		info.table = slot_table_retain(own);
	}
	shard_map_put(map, &info);
}

static enum status
add_rows(struct shard_map *map, struct view_reader *reader, struct error *err)
{
	static const struct view_scan_limits limits = {
	    .entries_max = SHARD_NUMBER_MAX,
	    .bytes_max = SIZE_MAX,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT};
	const struct key_range rows = {
	    slice_of_string(SHARD_KEY_PREFIX), slice_of_string(SHARD_KEYS_END)};
	struct key_reader keys = {.view = reader};
	struct view_scan_page page = {0};
	struct view_scan *scan;
	enum status status =
	    key_reader_scan(&keys, SYSTEM_DATABASE, &rows, &scan, err);

	while (status == STATUS_OK && !page.is_end) {
		status = view_scan_read(scan, &limits, &page, err);
		for (size_t i = 0; status == STATUS_OK && i < page.count; i++)
			add_row(map, view_reader_slots(reader),
			    page.entries[i].value);
	}
	view_scan_close(scan);
	key_reader_deinit(&keys);
	return status;
}

static enum status
load(struct shard_map *map, struct view_reader *reader, struct error *err)
{
	struct shard_info own = {
	    .table = slot_table_retain(view_reader_slots(reader))};
	struct table_misses *misses;
	enum status status;

	if (own.table == NULL)
		return STATUS_OK;
	shard_map_put(map, &own);
	misses = view_reader_defer(reader, NULL);
	status = add_rows(map, reader, err);
	(void)view_reader_defer(reader, misses);
	return status;
}

enum status
stored_map_update(
    struct stored_map *stored, struct view_reader *reader, struct error *err)
{
	struct shard_map map = {0};

	if (stored->version == view_reader_shards_version(reader))
		return STATUS_OK;
	if (load(&map, reader, err) != STATUS_OK) {
		shard_map_deinit(&map);
		return err->code;
	}
	shard_map_deinit(&stored->map);
	stored->map = map;
	stored->version = view_reader_shards_version(reader);
	return STATUS_OK;
}
