/*
 * shared_file - maps a file of a fixed size in the runtime directory, which the
 * first process that needs it creates, filled with zeroes.
 */
#ifndef COMMON_OS_SHARED_FILE_H
#define COMMON_OS_SHARED_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

enum shared_file_access {
	SHARED_FILE_WRITE,
	SHARED_FILE_READ,
	SHARED_FILE_READ_EXISTING, /* the only one that a sandbox allows */
};

struct shared_file {
	void *bytes; /* NULL: nothing is mapped */
	size_t size;
	uint64_t inode;
};

/* Fails if the file system cannot hold all of the file. */
enum status
shared_file_map(const char *path, size_t size, enum shared_file_access access,
    struct shared_file *out, struct error *err) MUST_CHECK;

/* Returns true if the path names a file other than the mapped one. */
bool shared_file_is_replaced(const struct shared_file *file, const char *path);

void shared_file_unmap(struct shared_file *file);

#endif
