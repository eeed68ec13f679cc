/*
 * move_driver - decides the next step of a shard's move or purge. It does no
 * I/O except reading the shard's own store.
 *
 * The leader's sharder refreshes its reader, calls move_driver_next(), performs
 * the action, reports its result, and repeats. Every step follows from the two
 * logs (README.md, R20). The driver's own state only decides when to take it,
 * so a new driver continues any move, and a stale one does no harm.
 *
 * Threads  That of the reader.
 */
#ifndef COMMON_ENGINE_MOVE_MOVE_DRIVER_H
#define COMMON_ENGINE_MOVE_MOVE_DRIVER_H

#include "common/engine/command/command.h"
#include "common/engine/move/move_status.h"

/* R18. */
#define MOVE_HOLD_MS 1000u
#define MOVE_LAPSES_MAX 30u
/* R15. */
#define MOVE_CLOCK_SKEW_MS_MAX 1000u

enum move_action_kind {
	MOVE_IDLE, /* until the slot table changes */
	MOVE_WAIT, /* for `duration_ms` */
	/* Gets the target's status, for move_driver_on_status(). */
	MOVE_ASK,
	/* The next three end with move_driver_on_outcome(). */
	MOVE_SUBMIT, /* the command, to this shard */
	MOVE_SEND, /* the command, to the target */
	/*
	 * Hold the writes of all other writers, for at most `duration_ms`. It
	 * is applied once the writes that were already admitted are visible.
	 */
	MOVE_HOLD,
};

struct move_action {
	enum move_action_kind kind;
	bool is_held; /* if not, end any hold before the action */
	unsigned target; /* ASK, SEND: its shard number */
	uint64_t instance_id; /* ASK: for move_status_read() */
	uint64_t duration_ms;
	const char *obstacle; /* WAIT: what the move waits for; or NULL */
	struct command command; /* borrowed until the next move_driver_next() */
};

enum move_outcome {
	MOVE_APPLIED,
	/* SHARD_STALE_STEP, no answer, or any other transient failure. */
	MOVE_RETRY,
	MOVE_FULL, /* a disk or a size limit refuses the write */
	/* SHARD_WRONG_SLOT_TABLE, or a format feature is not supported. */
	MOVE_REFUSED,
};

/* Of the current or the last move, since the driver was created. */
struct move_holds {
	unsigned count;
	unsigned lapse_count;
	uint64_t last_ms; /* how long the last one that has ended took */
};

struct move_driver;

/* `piece_bytes` is 1 to MOVE_PIECE_BYTES (move_round.h). */
struct move_driver *move_driver_create(size_t piece_bytes);
void move_driver_close(struct move_driver *driver);

/* For a target that takes only small requests; as in move_driver_create(). */
void move_driver_set_piece_bytes(struct move_driver *driver, size_t bytes);

/*
 * `now_ms` is monotonic. Fails if the store cannot be read; call it again
 * later. The caller must have checked R19.
 */
enum status
move_driver_next(struct move_driver *driver, struct view_reader *reader,
    uint64_t now_ms, struct move_action *out, struct error *err) MUST_CHECK;

/* Takes what move_status_read() gave at the target; empty: no answer. */
void move_driver_on_status(struct move_driver *driver, struct slice bytes);

void
move_driver_on_outcome(struct move_driver *driver, enum move_outcome outcome);

struct move_holds move_driver_holds(const struct move_driver *driver);

#endif
