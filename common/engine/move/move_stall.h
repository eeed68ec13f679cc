/*
 * move_stall - why a shard's move or purge does not advance.
 *
 * Only the leader's sharder knows that. It publishes the cause in a file of the
 * runtime directory, because the log may be what cannot be written.
 *
 * Bytes: common/engine/shard/FORMAT.md, "Move status".
 */
#ifndef COMMON_ENGINE_MOVE_MOVE_STALL_H
#define COMMON_ENGINE_MOVE_MOVE_STALL_H

#include <stdbool.h>

#include "common/base/buffer.h"

#define MOVE_STALL_TEXT_BYTES 256

struct file;

/* Zeroed: the move advances, or there is none. */
struct move_stall {
	bool needs_repair; /* a single node's store is damaged */
	char cause[MOVE_STALL_TEXT_BYTES]; /* printable ASCII */
};

static inline bool
move_stall_is_set(const struct move_stall *stall)
{
	return stall->cause[0] != '\0';
}

/* `cause` is cut to size, and made printable. */
struct move_stall move_stall_of(struct slice cause, bool needs_repair);

void move_stall_encode(const struct move_stall *stall, struct buffer *out);

/* Returns no stall for malformed or missing bytes. */
struct move_stall move_stall_decode(struct slice *bytes);

/* Creates the file without a stall. Returns NULL if that fails. */
struct file *move_stall_create_file(const char *runtime_directory);

/* `file` may be NULL. */
void move_stall_publish(struct file *file, const struct move_stall *stall);

/* Returns no stall if the file cannot be read. */
struct move_stall move_stall_read(const char *runtime_directory);

#endif
