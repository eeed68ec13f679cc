/*
 * move_status - what a shard reports about its part in a move. The driver of
 * the source decides by its own status and the target's, and kvctl shows both.
 *
 * Bytes: common/engine/shard/FORMAT.md, "Move status".
 */
#ifndef COMMON_ENGINE_MOVE_MOVE_STATUS_H
#define COMMON_ENGINE_MOVE_MOVE_STATUS_H

#include "common/base/attributes.h"
#include "common/base/status.h"
#include "common/engine/move/move_stall.h"
#include "common/engine/shard/move_state.h"

struct view_reader;

struct move_status {
	uint64_t clock_ms;
	uint64_t table_sequence; /* 0: the store has no slot table */
	uint64_t written_sequence; /* of MOVE_WRITTEN_KEY */
	uint64_t key_estimate; /* of the slots that it exports */
	uint64_t purging_count; /* of slots */
	struct move_closed closed; /* of the source that has asked */
	struct move_state state;
	struct move_cursor cursor;
	struct move_stall stall; /* if move_stall_encode() has appended one */
};

/*
 * Appends the status as of the reader's last refresh, for the source with that
 * instance id. May wait for the disk.
 */
enum status move_status_read(struct view_reader *reader, uint64_t instance_id,
    struct buffer *out, struct error *err) MUST_CHECK;

/* Returns false if the bytes are malformed. The cursor borrows from them. */
bool move_status_decode(struct slice bytes, struct move_status *out);

enum move_stage {
	MOVE_STAGE_IDLE,
	MOVE_STAGE_OPENING, /* the target has not begun the import */
	MOVE_STAGE_COPYING, /* the first round */
	MOVE_STAGE_CATCHING_UP,
	MOVE_STAGE_HANDING_OVER,
	MOVE_STAGE_CANCELLING,
	MOVE_STAGE_PURGING,
};

struct move_progress {
	enum move_stage stage;
	unsigned slot_count;
	uint64_t round_count;
	uint64_t bytes; /* that were copied, in all rounds */
	uint64_t key_count; /* that were copied or, while purging, deleted */
	uint64_t key_estimate; /* of the first round; at least key_count */
};

/* `target` is NULL if it has not answered. */
struct move_progress move_progress_of(
    const struct move_status *source, const struct move_status *target);

#endif
