/*
 * move_state - the entries under MOVE_KEY_PREFIX, in which a shard records the
 * progress of a move (common/engine/move/README.md).
 *
 * Bytes: FORMAT.md, "Moves". Each decoder consumes its bytes, and returns false
 * if they are malformed.
 */
#ifndef COMMON_ENGINE_SHARD_MOVE_STATE_H
#define COMMON_ENGINE_SHARD_MOVE_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/shard/slot_set.h"

#define MOVE_STATE_KEY MOVE_KEY_PREFIX "state"
/* Only its sequence matters: that of the last write to the exported slots. */
#define MOVE_WRITTEN_KEY MOVE_KEY_PREFIX "written"
#define MOVE_CURSOR_KEY MOVE_KEY_PREFIX "cursor"
#define MOVE_CLOSED_KEY_PREFIX MOVE_KEY_PREFIX "closed/"
#define MOVE_VERSION_KEY_PREFIX MOVE_KEY_PREFIX "version/"
#define MOVE_VERSION_KEYS_END MOVE_KEY_PREFIX "version0"

struct buffer;

struct move_id {
	uint64_t instance_id; /* of the source */
	uint64_t sequence; /* of its EXPORT */
};

static inline bool
move_id_equal(const struct move_id *a, const struct move_id *b)
{
	return a->instance_id == b->instance_id && a->sequence == b->sequence;
}

/* The numbers of both enums are part of the encoding. */
enum move_phase {
	MOVE_NONE = 0,
	MOVE_EXPORTING = 1,
	MOVE_RELEASED = 2, /* the target has yet to confirm ACQUIRE */
	MOVE_CANCELLED = 3, /* the target has yet to confirm DROP */
	MOVE_IMPORTING = 4,
};

/* Why a move was cancelled. */
enum move_cause {
	MOVE_CAUSE_NONE = 0,
	MOVE_CAUSE_OPERATOR = 1,
	MOVE_CAUSE_RANGE_DELETION = 2, /* at the source */
	MOVE_CAUSE_ABANDONED = 3, /* by the target */
	MOVE_CAUSE_TARGET_BUSY = 4, /* with another move */
	MOVE_CAUSE_TARGET_FULL = 5, /* its disk or its size limit */
	MOVE_CAUSE_REFUSED = 6, /* the target cannot take the slots or a key */
	MOVE_CAUSE_CLOCKS = 7,
	MOVE_CAUSE_LAPSES = 8, /* no round fits into a hold */
	MOVE_CAUSE_REPAIR = 9, /* of the source's files */
	MOVE_CAUSE_COUNT
};

/* Returns a clause for operators, such as "the target is full". */
const char *move_cause_text(enum move_cause cause);

/*
 * The entry MOVE_STATE_KEY. After a move has ended, the phase is MOVE_NONE and
 * the other fields still describe it. Zeroed: the store has had no move.
 */
struct move_state {
	enum move_phase phase;
	enum move_cause cause;
	struct move_id id;
	unsigned source; /* shard numbers */
	unsigned target;
	uint64_t epoch; /* of the slots at the target */
	uint64_t bytes_per_s; /* the limit on the copy rate; 0: none */
	/* The time of the last RELEASE of slots from or to this shard, or 0. */
	uint64_t released_ms;
	struct slot_set slots;
};

void move_state_encode(const struct move_state *state, struct buffer *out);
bool move_state_decode(struct slice *input, struct move_state *out);

/*
 * The entry MOVE_CURSOR_KEY: how far an import or a purge has come. Zeroed: it
 * has not begun.
 */
struct move_cursor {
	uint64_t floor; /* the round sends the entries after this sequence */
	uint64_t start; /* the source's sequence when the round began */
	bool is_in_round; /* else the next three fields are zero */
	uint64_t version; /* if not 0, the parts of this value come next */
	uint64_t part; /* the least number of those parts */
	struct slice key; /* borrowed; the least key that remains */
	/* Totals of all rounds: */
	uint64_t round_count;
	uint64_t key_count;
	uint64_t bytes;
};

/* Returns true between two rounds, when the source may have released. */
static inline bool
move_cursor_is_complete(const struct move_cursor *cursor)
{
	return cursor->start > 0 && !cursor->is_in_round;
}

bool
move_cursor_equal(const struct move_cursor *a, const struct move_cursor *b);
void move_cursor_encode(const struct move_cursor *cursor, struct buffer *out);
bool move_cursor_decode(struct slice *input, struct move_cursor *out);

/* The last move from one source that a target has closed. Zeroed: none. */
struct move_closed {
	uint64_t sequence; /* of its id */
	bool is_acquired;
};

void move_closed_key(uint64_t instance_id, struct buffer *out);
void move_closed_encode(const struct move_closed *closed, struct buffer *out);
bool move_closed_decode(struct slice *input, struct move_closed *out);

#endif
