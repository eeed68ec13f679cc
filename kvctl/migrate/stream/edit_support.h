/*
 * edit_support - finds out how the targets can keep the record of edited
 * documents. An import must also work on a node without Lua, and for a user who
 * may run only the source's commands.
 */
#ifndef KVCTL_MIGRATE_STREAM_EDIT_SUPPORT_H
#define KVCTL_MIGRATE_STREAM_EDIT_SUPPORT_H

#include "kvctl/migrate/target/target_set.h"

enum edit_support {
	EDIT_SUPPORT_UNKNOWN,
	EDIT_SUPPORT_NONE, /* edits are only replayed */
	EDIT_SUPPORT_HASH, /* hash commands record what the syntax shows */
	EDIT_SUPPORT_SCRIPT, /* edit_script.h also looks at the data */
};

/* Returns what all targets support, and warns of a lack. Writes nothing. */
enum status edit_support_probe(struct target_set *targets,
    enum edit_support *out, struct error *err) MUST_CHECK;

/*
 * For EDIT_SUPPORT_NONE. Names the keys that a JSON command edits ambiguously:
 * in warnings if that `is_accepted`, and otherwise in the error INVALID.
 */
enum status edit_support_check_unrecorded(const struct target_set *targets,
    const struct slice *words, size_t count, bool is_accepted,
    struct error *err) MUST_CHECK;

#endif
