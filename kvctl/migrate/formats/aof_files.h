/*
 * aof_files - the files of an append-only file (AOF) of Redis: since 7.0 a
 * folder whose manifest names a base and the commands since; before that, one
 * file, which can begin with an RDB part.
 *
 * The commands of all files are one stream, with one count of its bytes.
 */
#ifndef KVCTL_MIGRATE_FORMATS_AOF_FILES_H
#define KVCTL_MIGRATE_FORMATS_AOF_FILES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"

#define AOF_FILES_MAX 64u
#define AOF_NAME_BYTES_MAX 256

struct aof_files {
	char folder[PATH_BYTES_MAX];
	char base[PATH_BYTES_MAX]; /* with an RDB part; "": there is none */
	struct aof_file {
		char name[AOF_NAME_BYTES_MAX]; /* in the folder */
		uint64_t start; /* where its commands begin */
		uint64_t size;
	} parts[AOF_FILES_MAX];
	unsigned count;
};

/* Whether it is a folder with a manifest, or that manifest. */
bool aof_files_is(const char *path);

/* Finds the files by the manifest, or takes `path` as a single file. */
enum status aof_files_find(
    const char *path, struct aof_files *out, struct error *err) MUST_CHECK;

/* Puts the commands after the base's first `rdb_bytes` before all others. */
enum status aof_files_add_base_commands(
    struct aof_files *files, uint64_t rdb_bytes, struct error *err) MUST_CHECK;

void aof_files_path(const struct aof_files *files, const struct aof_file *file,
    char out[PATH_BYTES_MAX]);

/* Bytes of all commands. */
uint64_t aof_files_size(const struct aof_files *files);

struct aof_reader {
	struct buffer *bytes; /* read, and not yet consumed by on_bytes() */
	enum status (*on_bytes)(
	    void *context, struct buffer *bytes, struct error *err);
	void *context;
};

/* Reads a file's commands from `offset` to its end; errors name the file. */
enum status aof_files_read(const struct aof_files *files,
    const struct aof_file *file, uint64_t offset,
    const struct aof_reader *reader, struct error *err) MUST_CHECK;

#endif
