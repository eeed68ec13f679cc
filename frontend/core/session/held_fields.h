/*
 * held_fields - gives the fields of an imported hash their true deadlines
 * (common/engine/types/hash_fields.h), before a client's write uses them.
 *
 * Failure  Fields that cannot be read are left out.
 * Threads  All on the loop's thread. Lookups wait for the disk.
 * Limits   HELD_FIELDS_MAX in one group.
 */
#ifndef FRONTEND_CORE_SESSION_HELD_FIELDS_H
#define FRONTEND_CORE_SESSION_HELD_FIELDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"

#define HELD_FIELDS_MAX 4096U

struct view_reader;

struct held_fields {
	struct view_reader *reader;
	uint8_t database;
	struct slice key;
	uint64_t sequence;
	struct slice value; /* as stored; hash_has_deadlines() holds */
	uint64_t until_ms; /* selects the fields by their true deadlines */
};

/*
 * Returns true if a selected field is held. Unless `batch` is NULL, then adds a
 * group that restores those deadlines, if it fits. That deletes expired fields.
 */
bool held_fields_restore(
    const struct held_fields *hash, struct batch_builder *batch);

#endif
