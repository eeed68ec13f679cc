#include "workers/saver/dump_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/protocols/workers/save_state.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/protocols/rdb/previous_dump.h"
#include "common/os/sleep.h"
#include "common/engine/quota/usage_page.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"

/* One sync of the whole file would delay the syncs of the journal. */
#define SYNC_INTERVAL_BYTES (8u << 20)
#define CLOCK_POLL_MS 10

static void
format_temporary_path(const struct dump_file *dump, char out[PATH_BYTES_MAX])
{
	snprintf(out, PATH_BYTES_MAX, "%s.saving", dump->path);
}

void
dump_file_discard(struct dump_file *dump)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	file_close(dump->file);
	dump->file = NULL;
	format_temporary_path(dump, path);
	(void)!path_remove(file_system_real(), path, &ignored);
}

enum status
dump_file_begin(struct dump_file *dump, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct stat previous;
	struct stat store;
	struct stat own;

	dump_file_discard(dump);
	dump->size_bytes = dump->synced_bytes = 0;
	format_temporary_path(dump, path);
	if (file_create_new(file_system_real(), path, &dump->file, err) !=
	    STATUS_OK)
		return err->code;
	dump->shares_disk = stat(path, &own) != 0 ||
	    stat(dump->data_directory, &store) != 0 ||
	    own.st_dev == store.st_dev;
	/* A backup job may run as another user. */
	if (stat(dump->path, &previous) == 0 && S_ISREG(previous.st_mode))
		(void)fchmod(file_descriptor(dump->file),
		    (previous.st_mode & 0666) | S_IRUSR | S_IWUSR);
	return STATUS_OK;
}

enum status
dump_file_check_stop(const struct dump_file *dump, struct error *err)
{
	return atomic_load(dump->stop)
	    ? error_set(err, STATUS_SHUTDOWN, "the server is stopping")
	    : STATUS_OK;
}

static enum status
check_space(const struct dump_file *dump, size_t size, struct error *err)
{
	uint64_t floor_bytes = dump->usage->disk_floor_bytes;
	struct directory_space space;

	if (!dump->shares_disk)
		return STATUS_OK;
	if (directory_space(file_system_real(), dump->data_directory, &space,
		err) != STATUS_OK)
		return err->code;
	if (space.free_bytes >= floor_bytes + size)
		return STATUS_OK;
	return error_set(err, STATUS_LIMITED,
	    "the disk is short: the file needs more than %" PRIu64
	    " bytes, and the store needs %" PRIu64
	    " free bytes to accept writes; free some space",
	    dump->size_bytes, floor_bytes);
}

enum status
dump_file_append(struct dump_file *dump, struct slice bytes, struct error *err)
{
	if (dump_file_check_stop(dump, err) != STATUS_OK ||
	    check_space(dump, bytes.size, err) != STATUS_OK ||
	    file_write_at(dump->file, dump->size_bytes, bytes, err) !=
		STATUS_OK)
		return err->code;
	dump->size_bytes += bytes.size;
	if (dump->size_bytes - dump->synced_bytes < SYNC_INTERVAL_BYTES)
		return STATUS_OK;
	dump->synced_bytes = dump->size_bytes;
	return file_sync(dump->file, err);
}

/* The time is set explicitly, because the kernel's clock for files lags. */
static enum status
set_new_time(struct dump_file *dump, uint64_t previous_s, struct error *err)
{
	struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}};
	uint64_t now_ms;

	while ((now_ms = clock_wall_ms(&clock_system)) / 1000 == previous_s) {
		if (dump_file_check_stop(dump, err) != STATUS_OK)
			return err->code;
		sleep_ms(CLOCK_POLL_MS);
	}
	times[1].tv_sec = (time_t)(now_ms / 1000);
	times[1].tv_nsec = (long)(now_ms % 1000 * 1000000);
	return futimens(file_descriptor(dump->file), times) == 0
	    ? STATUS_OK
	    : error_set_errno(
		  err, errno, "set the time of %.150s", file_path(dump->file));
}

enum status
dump_file_commit(
    struct dump_file *dump, const struct save_state *state, struct error *err)
{
	struct file_system *fs = file_system_real();
	char directory[PATH_BYTES_MAX];

	path_around(directory, dump->path);
	if (file_sync(dump->file, err) != STATUS_OK ||
	    set_new_time(dump, state->previous_s, err) != STATUS_OK)
		return err->code;
	/* The mark must precede the file: workers/launcher/FORMAT.md. */
	if (!store_has(dump->data_directory, STORE_EXPORTED_NAME) &&
	    store_mark_set(fs, dump->data_directory, STORE_EXPORTED_NAME,
		err) != STATUS_OK)
		return err->code;
	if (previous_dump_keep(dump->path, dump->store_id, state->created_s,
		err) != STATUS_OK ||
	    path_rename(fs, file_path(dump->file), dump->path, err) !=
		STATUS_OK)
		return err->code;
	return directory_sync(fs, directory, err);
}
