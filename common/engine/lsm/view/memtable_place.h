/*
 * memtable_place - where the file of a memtable lies: in the runtime directory,
 * which is memory, or, where that has no room, on the disk, with a link to it
 * under the name that readers know.
 *
 * So a batch that is larger than /dev/shm can be applied, and others that fill
 * it stop no writes. A memtable on the disk costs disk writes and is no less
 * right.
 *
 * Threads  Any.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_MEMTABLE_PLACE_H
#define COMMON_ENGINE_LSM_VIEW_MEMTABLE_PLACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct file_system;
struct memtable_options;
struct memtable_writer;

/* What memtables leave of the runtime directory's space, for views. */
#define MEMTABLE_PLACE_VIEWS_BYTES 262144u

/* Absolute paths, borrowed. */
struct memtable_place {
	struct file_system *fs;
	const char *runtime; /* RUNTIME/shard-N */
	const char *disk; /* DATA/shard-N */
	bool prefers_disk; /* if that has plenty of room */
};

/* Returns true if the runtime directory has room for `bytes` of memtables. */
bool memtable_place_fits(const struct memtable_place *place, uint64_t bytes);

/* Makes one where there is room; NO_SPACE says what was looked at. */
enum status memtable_place_create(const struct memtable_place *place,
    const struct memtable_options *options, struct memtable_writer **out,
    struct error *err) MUST_CHECK;

/* Removes the file of that name, wherever it lies. */
enum status memtable_place_remove(
    struct file_system *fs, const char *path, struct error *err) MUST_CHECK;

/* Removes from the disk what no link leads to: of a runtime that is gone. */
enum status memtable_place_sweep(
    const struct memtable_place *place, struct error *err) MUST_CHECK;

#endif
