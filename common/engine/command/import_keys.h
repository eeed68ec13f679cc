/*
 * import_keys - the keys in which kvctl import records its progress, among the
 * imported ones (kvctl/migrate/target/import_mark.h).
 */
#ifndef COMMON_ENGINE_COMMAND_IMPORT_KEYS_H
#define COMMON_ENGINE_COMMAND_IMPORT_KEYS_H

#include <stdbool.h>

#include "common/base/slice.h"

/* The prefix of marks. */
#define IMPORT_MARK_PREFIX "kvctl:import:"
/* The prefix of the positions in files of commands. */
#define IMPORT_COMMANDS_PREFIX "kvctl:commands:"
/* The prefix of the records of edited documents. */
#define IMPORT_EDITS_PREFIX "kvctl:import-edits:"
/* How the value of a mark begins. */
#define IMPORT_MARK_HEADER "kvctl import 1: "

static inline bool
import_key_is_reserved(struct slice key)
{
	return slice_starts_with(key, slice_of_string(IMPORT_MARK_PREFIX)) ||
	    slice_starts_with(key, slice_of_string(IMPORT_COMMANDS_PREFIX)) ||
	    slice_starts_with(key, slice_of_string(IMPORT_EDITS_PREFIX));
}

/* Takes the value of a reserved key. A mark means that deadlines are held. */
static inline bool
import_value_is_mark(struct slice value)
{
	return slice_starts_with(value, slice_of_string(IMPORT_MARK_HEADER));
}

/*
 * Returns true if a copy of the keys leaves this entry out. Readers do not
 * resolve the held deadlines of an import of release 0.7.0, which has no fence.
 * Such a copy keeps the mark, so that import --finish can restore them.
 */
static inline bool
import_entry_is_omitted(
    struct slice key, struct slice value, bool resolves_held)
{
	return import_key_is_reserved(key) &&
	    (resolves_held || !import_value_is_mark(value));
}

#endif
