#include "common/store/store_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/os/file.h"

#define NAME_BYTES_MAX 40

static const struct {
	const char *prefix;
	const char *suffix;
} kinds[] = {
    [STORE_TABLE] = {"", ".sst"},
    [STORE_MANIFEST] = {"manifest-", ""},
    [STORE_MEMTABLE] = {"memtable-", ""},
    [STORE_VIEW] = {"view-", ""},
    [STORE_SEGMENT] = {"", ".log"},
    [STORE_SEGMENT_NEW] = {"", ".log.new"},
    [STORE_SEGMENT_NEXT] = {"", ".next"},
    [STORE_SEGMENT_KEPT] = {"", ".kept"},
    [STORE_SEGMENT_SYNCED] = {"", ".synced"},
    [STORE_SEGMENT_STOPPED] = {"", ".stopped"},
    [STORE_SEGMENT_SPARE] = {"", ".spare"},
    [STORE_COPY_PART] = {"", ".part"},
    [STORE_COPY_SOURCE] = {"", ".source"},
};

static void
write_name(char out[NAME_BYTES_MAX], enum store_file kind, uint64_t number)
{
	snprintf(out, NAME_BYTES_MAX, "%s%016" PRIx64 "%s", kinds[kind].prefix,
	    number, kinds[kind].suffix);
}

void
store_file_path(char out[PATH_BYTES_MAX], const char *folder,
    enum store_file kind, uint64_t number)
{
	char name[NAME_BYTES_MAX];

	write_name(name, kind, number);
	path_join(out, folder, name);
}

bool
store_file_is(const char *name, enum store_file kind, uint64_t *number)
{
	size_t size = strlen(kinds[kind].prefix);
	char again[NAME_BYTES_MAX];

	if (strncmp(name, kinds[kind].prefix, size) != 0)
		return false;
	*number = strtoull(name + size, NULL, 16);
	write_name(again, kind, *number);
	return strcmp(name, again) == 0;
}

struct listing {
	enum store_file kind;
	struct number_list *files;
};

static enum status
add_name(void *context, const char *name, struct error *err)
{
	const struct listing *listing = context;
	uint64_t number;

	if (store_file_is(name, listing->kind, &number))
		number_list_add(listing->files, number);
	return STATUS_OK;
}

enum status
store_files_read(const char *folder, enum store_file kind,
    struct number_list *out, struct error *err)
{
	struct listing listing = {kind, out};

	*out = (struct number_list){0};
	/* An unreadable directory does not count as empty. */
	if (access(folder, F_OK) != 0 && errno == ENOENT)
		return STATUS_OK;
	if (directory_list(folder, add_name, &listing, err) != STATUS_OK) {
		number_list_deinit(out);
		return err->code;
	}
	number_list_sort(out);
	return STATUS_OK;
}

bool
store_file_edge(const char *path, bool at_end, void *bytes, size_t size,
    uint64_t *file_bytes)
{
	struct file *file;
	struct error ignored;
	size_t got = 0;
	bool is_read;

	if (file_open(file_system_real(), path, &file, &ignored) != STATUS_OK)
		return false;
	is_read = file_size(file, file_bytes, &ignored) == STATUS_OK &&
	    *file_bytes >= size &&
	    file_read_at(file, at_end ? *file_bytes - size : 0, bytes, size,
		&got, &ignored) == STATUS_OK &&
	    got == size;
	file_close(file);
	return is_read;
}
