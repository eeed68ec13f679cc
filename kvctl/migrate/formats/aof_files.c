#include "kvctl/migrate/formats/aof_files.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/file.h"
#include "kvctl/migrate/formats/import_rdb.h"
#include "common/protocols/resp/resp_inline.h"

#define MANIFEST ".manifest"
#define MANIFEST_BYTES_MAX (1u << 20)
#define READ_BYTES (256u << 10)

/* The manifest that a path means; false if there is none. */
static bool
find_manifest(const char *path, char out[PATH_BYTES_MAX])
{
	char pattern[PATH_BYTES_MAX];
	struct stat info;
	glob_t found;
	bool is_one;

	if (stat(path, &info) != 0)
		return false;
	if (!S_ISDIR(info.st_mode)) {
		snprintf(out, PATH_BYTES_MAX, "%s", path);
		return strlen(path) > strlen(MANIFEST) &&
		    strlen(path) < PATH_BYTES_MAX &&
		    path_ends_with(path, MANIFEST);
	}
	if (snprintf(pattern, sizeof(pattern), "%s/*" MANIFEST, path) >=
		(int)sizeof(pattern) ||
	    glob(pattern, 0, NULL, &found) != 0)
		return false;
	is_one = found.gl_pathc == 1;
	snprintf(out, PATH_BYTES_MAX, "%s", found.gl_pathv[0]);
	globfree(&found);
	return is_one;
}

bool
aof_files_is(const char *path)
{
	char manifest[PATH_BYTES_MAX];

	return find_manifest(path, manifest);
}

void
aof_files_path(const struct aof_files *files, const struct aof_file *file,
    char out[PATH_BYTES_MAX])
{
	path_join(out, files->folder, file->name);
}

/* Sets the folder, and returns the name in it. */
static const char *
part_path(const char *path, char folder[PATH_BYTES_MAX])
{
	const char *slash = strrchr(path, '/');

	snprintf(folder, PATH_BYTES_MAX, "%.*s",
	    slash == NULL ? 1 : (int)(slash - path + 1),
	    slash == NULL ? "." : path);
	return slash == NULL ? path : slash + 1;
}

/* Adds the commands of a file that is in the folder. */
static enum status
add_part(struct aof_files *files, const char *name, uint64_t start,
    struct error *err)
{
	struct aof_file *part = &files->parts[files->count];
	char path[PATH_BYTES_MAX];
	struct stat info;

	if (files->count == AOF_FILES_MAX || strlen(name) >= AOF_NAME_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "the AOF has over %u files, or a name that is too long",
		    AOF_FILES_MAX);
	snprintf(part->name, sizeof(part->name), "%s", name);
	aof_files_path(files, part, path);
	if (stat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	if (!S_ISREG(info.st_mode))
		return error_set(err, STATUS_INVALID,
		    "%.100s is neither a regular file nor a directory with one "
		    "manifest",
		    path);
	part->start = start;
	part->size = (uint64_t)info.st_size - start;
	files->count++;
	return STATUS_OK;
}

/* The base comes first, wherever the manifest lists it. */
static enum status
add_first_part(struct aof_files *files, const char *name, uint64_t start,
    struct error *err)
{
	struct aof_file first;

	if (add_part(files, name, start, err) != STATUS_OK)
		return err->code;
	first = files->parts[files->count - 1];
	memmove(
	    files->parts + 1, files->parts, (files->count - 1) * sizeof(first));
	files->parts[0] = first;
	return STATUS_OK;
}

enum status
aof_files_add_base_commands(
    struct aof_files *files, uint64_t rdb_bytes, struct error *err)
{
	char folder[PATH_BYTES_MAX];

	return add_first_part(
	    files, part_path(files->base, folder), rdb_bytes, err);
}

static enum status
add_base(struct aof_files *files, const char *name, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, files->folder, name);
	if (import_rdb_detect(path)) {
		memcpy(files->base, path, sizeof(path));
		return STATUS_OK;
	}
	if (add_first_part(files, name, 0, err) != STATUS_OK)
		return err->code;
	/* An empty file would pass for one without commands. */
	return files->parts[0].size == 0 && path_ends_with(name, ".rdb")
	    ? error_set(err, STATUS_CORRUPT, "%.100s is empty", path)
	    : STATUS_OK;
}

/* Takes a line: names and values in turn, such as "file a seq 1 type b". */
static enum status
take_line(struct aof_files *files, struct slice line, struct error *err)
{
	struct resp_inline rest = {
	    (uint8_t *)line.data, (uint8_t *)line.data + line.size};
	struct slice file = SLICE_EMPTY;
	struct slice type = SLICE_EMPTY;
	struct slice word;
	struct slice value;
	char name[AOF_NAME_BYTES_MAX];

	while (resp_inline_next(&rest, &word) == RESP_WORD_FOUND &&
	    resp_inline_next(&rest, &value) == RESP_WORD_FOUND) {
		if (slice_equal(word, slice_of_string("file")))
			file = value;
		else if (slice_equal(word, slice_of_string("type")))
			type = value;
	}
	if (file.size == 0 || file.size >= sizeof(name) || type.size != 1 ||
	    memchr(file.data, '/', file.size) != NULL)
		return error_set(err, STATUS_INVALID,
		    "the manifest of the AOF has a malformed line:  %.*s",
		    TEXT_SHOWN(line, 80));
	/* "h": a file of before, which is to be removed. */
	if (type.data[0] == 'h')
		return STATUS_OK;
	text_copy(name, sizeof(name), file);
	return type.data[0] == 'b' ? add_base(files, name, err)
				   : add_part(files, name, 0, err);
}

enum status
aof_files_find(const char *path, struct aof_files *out, struct error *err)
{
	char manifest[PATH_BYTES_MAX];
	struct buffer text = {0};
	struct slice rest;

	if (!find_manifest(path, manifest))
		return add_base(out, part_path(path, out->folder), err);
	(void)part_path(manifest, out->folder);
	if (file_read_whole(file_system_real(), manifest, MANIFEST_BYTES_MAX,
		&text, err) != STATUS_OK)
		return err->code;
	rest = buffer_slice(&text);
	err->code = STATUS_OK;
	while (rest.size > 0 && err->code == STATUS_OK) {
		struct slice line;

		(void)text_cut(&rest, '\n', &line);
		if (line.size > 0 && line.data[0] != '#')
			(void)!take_line(out, line, err);
	}
	buffer_deinit(&text);
	if (err->code == STATUS_OK && out->count == 0 && out->base[0] == '\0')
		return error_set(err, STATUS_CORRUPT,
		    "the manifest %.100s lists no file", manifest);
	return err->code;
}

uint64_t
aof_files_size(const struct aof_files *files)
{
	uint64_t size = 0;

	for (unsigned i = 0; i < files->count; i++)
		size += files->parts[i].size;
	return size;
}

enum status
aof_files_read(const struct aof_files *files, const struct aof_file *file,
    uint64_t offset, const struct aof_reader *reader, struct error *err)
{
	char path[PATH_BYTES_MAX];
	enum status status = STATUS_OK;
	uint64_t end = file->start + offset;
	int fd;

	aof_files_path(files, file, path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return error_set_errno(err, errno, "%s", path);
	while (status == STATUS_OK) {
		ssize_t got =
		    pread(fd, buffer_reserve(reader->bytes, READ_BYTES),
			READ_BYTES, (off_t)end);

		if (got < 0)
			status = error_set_errno(err, errno, "cannot read");
		if (got <= 0)
			break;
		buffer_commit(reader->bytes, (size_t)got);
		end += (uint64_t)got;
		status = reader->on_bytes(reader->context, reader->bytes, err);
	}
	(void)close(fd);
	if (status == STATUS_OK)
		return STATUS_OK;
	return error_wrap(
	    err, "%s, byte %" PRIu64, path, end - buffer_size(reader->bytes));
}
