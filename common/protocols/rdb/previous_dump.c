#include "common/protocols/rdb/previous_dump.h"

#include <sys/stat.h>

#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/replaced_name.h"
#include "common/protocols/rdb/rdb_file.h"
#include "common/protocols/rdb/type_rdb.h"

#define VALKEY_VERSION_MIN 80

struct header {
	struct file *file;
	uint64_t offset;
	struct rdb_file rdb;
};

static enum status
read_bytes(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err)
{
	struct header *header = context;

	if (file_read_at(header->file, header->offset, bytes, size, got, err) !=
	    STATUS_OK)
		return err->code;
	header->offset += *got;
	return STATUS_OK;
}

static bool
has_contents(const char *path)
{
	struct stat info;

	return stat(path, &info) == 0 && S_ISREG(info.st_mode) &&
	    info.st_size > 0;
}

/* Reads up to the first key. An unreadable file leaves the fields empty. */
static struct header *
read_header(const char *path)
{
	struct header *header = mem_new(sizeof(*header));
	struct error ignored;

	header->rdb.input.read = read_bytes;
	header->rdb.input.context = header;
	rdb_file_init(&header->rdb);
	if (has_contents(path) &&
	    file_open(file_system_real(), path, &header->file, &ignored) ==
		STATUS_OK) {
		(void)rdb_file_next(&header->rdb, &ignored);
		file_close(header->file);
	}
	return header;
}

static void
free_header(struct header *header)
{
	rdb_file_deinit(&header->rdb);
	mem_free(header);
}

bool
previous_dump_is_for_valkey(const char *path, bool fallback)
{
	bool is_for_valkey = fallback;
	char kept[PATH_BYTES_MAX];
	struct header *header;
	struct slice writer;

	replaced_name_find_last(kept, path);
	header = read_header(has_contents(path) ? path : kept);
	writer = buffer_slice(&header->rdb.writer);
	if (writer.size > 0)
		is_for_valkey =
		    slice_starts_with(writer, slice_of_string("valkey"));
	else if (header->rdb.version >= RDB_VERSION_7_4)
		is_for_valkey = header->rdb.version >= VALKEY_VERSION_MIN;
	free_header(header);
	return is_for_valkey;
}

bool
previous_dump_is_own(const char *path, const char *store_id, uint64_t created_s)
{
	struct header *header = read_header(path);
	const struct rdb_file *rdb = &header->rdb;
	bool is_own = slice_equal(buffer_slice(&rdb->store_id),
			  slice_of_string(store_id)) &&
	    (rdb->created_s == 0 || (uint64_t)rdb->created_s == created_s);

	free_header(header);
	return is_own;
}

enum status
previous_dump_keep(const char *path, const char *store_id, uint64_t created_s,
    struct error *err)
{
	struct file_system *fs = file_system_real();
	char directory[PATH_BYTES_MAX];
	char kept[PATH_BYTES_MAX];

	if (!has_contents(path) ||
	    previous_dump_is_own(path, store_id, created_s))
		return STATUS_OK;
	replaced_name_find(kept, path);
	/* Linux may refuse a link to another user's file. */
	if (path_link(fs, path, kept, err) != STATUS_OK &&
	    path_rename(fs, path, kept, err) != STATUS_OK)
		return err->code;
	log_event(LOG_WARN, "rdb_replaced",
	    "file=\"%s\" text=\"the previous file was not the last save of "
	    "this store, and is kept under this name; delete it when you no "
	    "longer need it\"",
	    kept);
	path_around(directory, path);
	return directory_sync(fs, directory, err);
}
