/*
 * import_room - the room that a move of slots may take at its target. A reserve
 * on the disk and under the size limit stays free for the target's own clients.
 */
#ifndef FRONTEND_CORE_SESSION_IMPORT_ROOM_H
#define FRONTEND_CORE_SESSION_IMPORT_ROOM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

struct front;

/* Returns UINT64_MAX if the room is not known, or eviction makes room. */
uint64_t import_room_bytes(const struct front *front);

/*
 * Returns true if the entries of a piece (common/engine/shard/move_step.h) fit.
 * Near the size limit it looks their keys up, and may wait for the disk.
 */
bool import_room_admits(const struct front *front, struct slice entries);

#endif
