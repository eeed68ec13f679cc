/*
 * change - the effect of one command, as reported to readers of the feed.
 */
#ifndef COMMON_ENGINE_FEED_CHANGE_H
#define COMMON_ENGINE_FEED_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/command/command.h"
#include "common/engine/command/event_label.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/value_type.h"

/* A longer value is to be read from the store. */
#define CHANGE_VALUE_BYTES_MAX 4096u

enum change_kind {
	CHANGE_PUT, /* the key has a value: a new one, or another deadline */
	CHANGE_DELETE,
	/*
	 * All keys from `key` up to, not including, `value` are gone; empty: no
	 * bound. Without either in database 0: those of all databases.
	 */
	CHANGE_DELETE_RANGE,
	/*
	 * The key has expired. The variant says whether it has been written
	 * since. Reported only on demand: frontend/core/expiry/expiries.h.
	 */
	CHANGE_EXPIRED,
};

/*
 * Writes of four keys of SYSTEM_DATABASE reach the feed (system_keys.h).
 *
 * A write of CHANGE_EXPIRED_KEY becomes a CHANGE_EXPIRED. Its value names the
 * expired key: one byte for the database, then the key. The other three appear
 * as ordinary writes. CHANGE_EXPIRY_GAP_KEY announces that a CHANGE_EXPIRED may
 * be missing.
 *
 * A write of CHANGE_EVENT_CLASSES_KEY or WATCHED_KEY starts the feed, unless
 * its value is empty. The deadline_ms of that change is a lower bound of the
 * future deadlines in the store: UINT64_MAX if there is none, 0 if that is not
 * known. The deletion of WATCHED_KEY appears too.
 *
 * The handover of a move hides or reveals keys without writing them. It appears
 * as a write of SLOTS_KEY, with a value of common/engine/shard/slot_handover.h.
 */

/* Details that the operation alone does not convey. */
enum change_variant {
	CHANGE_PLAIN,
	CHANGE_AT_END, /* an OVERWRITE that appends */
	CHANGE_WITH_DEADLINE, /* a PUT that says until when */
	/* A DELETE: the COPY before it has put all that elsewhere. */
	CHANGE_MOVED,
	/* Only elements were written: the deadline stays, and is not given. */
	CHANGE_ELEMENTS_ONLY,
	/* An EXPIRED has one of these two, or is PLAIN if that is not known. */
	CHANGE_KEY_ABSENT,
	CHANGE_KEY_REWRITTEN,
	/* Never in the feed: a PUT of a key that a watch begins with. */
	CHANGE_PRESENT,
};

struct change {
	/* Of the command: they count up, and an entry has that of its last. */
	uint64_t sequence;
	enum change_kind kind;
	/* The cause. A PUT of a value and an ADD to one are the same kind. */
	enum command_op op;
	enum elements_op elements_op; /* if that is ELEMENTS */
	uint8_t elements_flags; /* elements_list_flags() */
	enum change_variant variant;
	enum event_label label; /* overrides the keyspace event of `op` */
	enum value_type type; /* of the value, or that which ELEMENTS deleted */
	uint8_t database;
	bool is_last; /* of those that took effect together */
	/* Of a PUT; else it is too long for the feed, or in several entries. */
	bool has_value;
	uint64_t time_ms; /* of the store, when it took effect */
	uint64_t deadline_ms; /* 0: none */
	struct slice key; /* as its user has it */
	/* packed, but for strings: common/engine/types/packed.h */
	struct slice value;
};

static inline bool
change_is_handover(const struct change *change)
{
	return change->database == SYSTEM_DATABASE &&
	    change->op == COMMAND_SLOTS;
}

static inline bool
change_is_expiry_gap(const struct change *change)
{
	return change->database == SYSTEM_DATABASE &&
	    slice_equal(change->key, slice_of_string(CHANGE_EXPIRY_GAP_KEY));
}

#endif
