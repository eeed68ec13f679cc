/*
 * watch_scope - whether a shard has all the keys that a client watches.
 *
 * Private to frontend/core/watch.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_SCOPE_H
#define FRONTEND_CORE_WATCH_WATCH_SCOPE_H

#include <stdbool.h>

#include "common/engine/shard/slot_table.h"
#include "frontend/core/watch/watch.h"

/* Returns the slot of the watched keys, as in slot.h. */
static inline int
watch_scope_slot(const struct watcher_options *options)
{
	if (options->is_local)
		return SLOT_LOCAL;
	return options->is_everywhere
	    ? SLOT_EVERY
	    : slot_of_prefix(options->database, options->prefix);
}

/* `table` is NULL for a store that is not a shard. */
static inline bool
watch_scope_is_served(const struct slot_table *table, int slot)
{
	return table == NULL || table->is_whole ||
	    (slot < 0 ? slot != SLOT_EVERY : slot_table_serves(table, slot));
}

#endif
