/*
 * store_files - numbered files. A name has 16 hexadecimal digits, with a prefix
 * and suffix for its kind. Only this module builds such names.
 */
#ifndef COMMON_STORE_STORE_FILES_H
#define COMMON_STORE_STORE_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/number_list.h"
#include "common/base/status.h"
#include "common/os/path.h"

enum store_file {
	STORE_TABLE,
	STORE_MANIFEST,
	STORE_MEMTABLE,
	STORE_VIEW,
	/* Of a journal: journal_directory.h says what they are. */
	STORE_SEGMENT,
	STORE_SEGMENT_NEW,
	STORE_SEGMENT_NEXT,
	STORE_SEGMENT_KEPT,
	STORE_SEGMENT_SYNCED,
	STORE_SEGMENT_STOPPED,
	STORE_SEGMENT_SPARE,
	/* Of a copy that comes in: replicator/FORMAT.md. */
	STORE_COPY_PART,
	STORE_COPY_SOURCE,
};

void store_file_path(char out[PATH_BYTES_MAX], const char *folder,
    enum store_file kind, uint64_t number);

/* Whether it is the name of one of that kind; then *number is its number. */
bool store_file_is(const char *name, enum store_file kind, uint64_t *number);

/* Those of that kind in a folder, ascending; one that is not there has none. */
enum status store_files_read(const char *folder, enum store_file kind,
    struct number_list *out, struct error *err) MUST_CHECK;

/*
 * Reads `size` bytes at the beginning of a file, or at its end; false where
 * that cannot be. *file_bytes is how long the file is.
 */
bool store_file_edge(const char *path, bool at_end, void *bytes, size_t size,
    uint64_t *file_bytes);

#endif
