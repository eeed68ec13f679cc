/*
 * deadline - the expiry of imported keys, while the source decides it.
 *
 * A source may extend a key's TTL at the last moment, and replicates its expiry
 * as a DEL. So the node must not expire the key earlier. Until the cutover it
 * "holds" deadlines: it stores them DEADLINE_HOLD_MS later. No real deadline is
 * that late, so a held one is always recognized.
 *
 * The deadlines of hash fields are held by FIELD_HOLD_MS. They have no horizon,
 * and are all held until the import ends. That keeps their order, which the
 * conditions GT and LT in the replication stream depend on.
 */
#ifndef KVCTL_MIGRATE_TARGET_DEADLINE_H
#define KVCTL_MIGRATE_TARGET_DEADLINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/codec/decimal.h"
#include "common/engine/command/fence.h"
#include "common/engine/types/hash_fields.h"

/* Every deadline is held. */
#define DEADLINE_HORIZON_NONE UINT64_MAX

/* No source's deadline counts as later than that. */
static inline uint64_t
deadline_bounded(uint64_t source_ms)
{
	return source_ms < DEADLINE_HOLD_MS ? source_ms : DEADLINE_HOLD_MS - 1;
}

/* As the node is to have it: held if it is sooner than the horizon. */
static inline uint64_t
deadline_of(uint64_t source_ms, uint64_t horizon_ms)
{
	source_ms = deadline_bounded(source_ms);
	return source_ms < horizon_ms ? source_ms + DEADLINE_HOLD_MS
				      : source_ms;
}

/* Returns a field's deadline in the form in which both servers agree on it. */
static inline uint64_t
field_deadline_true(uint64_t ms, bool is_held)
{
	if (ms < FIELD_HOLD_MS)
		return ms;
	return is_held ? ms - FIELD_HOLD_MS : FIELD_HOLD_MS - 1;
}

/* A command whose deadline is rewritten in place. */
#define TIMED_WORDS_ADDED_MAX 1
struct timed_command {
	struct slice *words; /* with room for TIMED_WORDS_ADDED_MAX more */
	size_t count;
	uint64_t received_ms; /* a time to live counts from then */
	uint64_t horizon_ms;
	bool holds_fields; /* the result gives hash fields held deadlines */
	/* Memory for the new words. */
	char number[DECIMAL_BYTES_MAX];
	struct buffer dump;
};

/* Replaces the command's deadline, if any, with the one for the node. */
void timed_command_hold(struct timed_command *command);

#endif
