#include "tests/support/move/move_snapshots.h"

#include <sys/stat.h>

#include "common/engine/lsm/view/view_reader.h"
#include "common/os/file.h"
#include "tests/support/suite.h"

struct folder_pair {
	const char *from;
	const char *to;
};

static enum status
copy_folder(const char *from, const char *to, struct error *err);

static enum status
copy_entry(void *context, const char *name, struct error *err)
{
	const struct folder_pair *pair = context;
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];
	struct buffer bytes = {0};
	enum status status;
	struct stat info;

	path_join(from, pair->from, name);
	path_join(to, pair->to, name);
	if (stat(from, &info) == 0 && S_ISDIR(info.st_mode)) {
		store_folder_make(to);
		return copy_folder(from, to, err);
	}
	status =
	    file_read_whole(file_system_real(), from, 1 << 30, &bytes, err);
	if (status == STATUS_OK)
		status =
		    file_put(file_system_real(), to, buffer_slice(&bytes), err);
	buffer_deinit(&bytes);
	return status;
}

static enum status
copy_folder(const char *from, const char *to, struct error *err)
{
	return directory_list(
	    from, copy_entry, &(struct folder_pair){from, to}, err);
}

static void
copy_volume(const struct store_folders *from, struct store_folders *to)
{
	struct error err;

	store_folders_init(to);
	ASSERT_OK(copy_folder(from->data, to->data, &err), &err);
}

void
snapshot_take(
    struct snapshot *snapshot, struct world *world, struct world_shard *shard)
{
	shard_stop(shard);
	copy_volume(&shard->folders, &snapshot->folders);
	snapshot->batch_number = shard->batch_number;
	world_start(world, shard);
}

void
snapshot_deinit(struct snapshot *snapshot)
{
	store_folders_deinit(&snapshot->folders);
}

void
snapshot_roll_back(const struct snapshot *snapshot, struct world *world,
    struct world_shard *shard)
{
	shard_stop(shard);
	store_folders_deinit(&shard->folders);
	copy_volume(&snapshot->folders, &shard->folders);
	shard->batch_number = snapshot->batch_number;
	world_start(world, shard);
	/* R23: the restart breaks the other shard's connection. */
	move_driver_on_status(shard->other->driver, SLICE_EMPTY);
}

void
snapshot_start_copy(const struct snapshot *snapshot, struct world *world,
    const struct world_shard *original, struct world_shard *out)
{
	*out = (struct world_shard){.number = original->number,
	    .other = original->other,
	    .options = original->options,
	    .batch_number = snapshot->batch_number};
	manual_clock_init(&out->clock, original->clock.now_ms);
	copy_volume(&snapshot->folders, &out->folders);
	out->options.clock = &out->clock.clock;
	out->options.data_directory = out->folders.data;
	out->options.runtime_directory = out->folders.runtime;
	world_start(world, out);
}

struct fence_witness
shard_testify(struct world_shard *shard)
{
	const struct move_status status = shard_status(shard);
	struct fence_witness witness = {
	    .table = slot_table_retain(view_reader_slots(shard->reader))};

	if (status.state.phase == MOVE_IMPORTING) {
		witness.import_id = status.state.id;
		witness.read_sequence = status.cursor.start;
	}
	return witness;
}

void
witness_deinit(struct fence_witness *witness)
{
	slot_table_close((struct slot_table *)witness->table);
	*witness = (struct fence_witness){0};
}

enum shard_fence
shard_judge(struct world_shard *shard, const struct fence_witness *witness)
{
	return shard_fence_judge(
	    &(struct fence_subject){.table = view_reader_slots(shard->reader),
		.table_sequence = shard_status(shard).table_sequence,
		.sequence = view_reader_sequence(shard->reader),
		.is_starting = true},
	    witness);
}

enum shard_fence
shard_ask_other(struct world_shard *shard)
{
	struct fence_witness witness = shard_testify(shard->other);
	enum shard_fence fence = shard_judge(shard, &witness);

	witness_deinit(&witness);
	return fence;
}

void
shard_apply_fence(struct world_shard *shard, enum shard_fence fence)
{
	struct slot_table *table =
	    shard_fence_table(view_reader_slots(shard->reader), fence);

	CU_ASSERT_EQUAL(shard_assign(shard, table), GROUP_APPLIED);
	CU_ASSERT_EQUAL(
	    shard_fence_of(view_reader_slots(shard->reader)), fence);
	slot_table_close(table);
}
