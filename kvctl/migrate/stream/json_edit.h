/*
 * json_edit - splits a source's JSON command into edits of one document each,
 * and recognizes those whose syntax alone makes them ambiguous.
 *
 * Redis 8, Redis Stack and Valkey replicate these commands verbatim, but differ
 * on filters, overlapping matches, negative indexes and more. An edit is plain
 * if its path has only names and non-negative indexes, and it has no option
 * that only some servers know. edit_script.h checks what depends on the data.
 *
 * Ownership  An edit borrows the command's words.
 */
#ifndef KVCTL_MIGRATE_STREAM_JSON_EDIT_H
#define KVCTL_MIGRATE_STREAM_JSON_EDIT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/slice.h"

struct json_edit {
	const struct slice *arguments; /* the key, the path, and the rest */
	size_t count;
	bool sets_root;
	bool is_ambiguous;
};

/* Returns true for a JSON command with a key, unless it deletes the root. */
bool json_command_edits(const struct slice *words, size_t count);

/* Returns the edits of such a command, in an array for mem_free(). */
struct json_edit *
json_command_split(const struct slice *words, size_t count, size_t *edit_count);

#endif
