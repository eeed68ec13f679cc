#include "common/engine/shard/move_state.h"

#include <inttypes.h>

#include "common/codec/append.h"
#include "common/base/limits.h"
#include "common/engine/shard/slot_table.h"

#define STATE_VERSION 1u

const char *
move_cause_text(enum move_cause cause)
{
	static const char *const texts[MOVE_CAUSE_COUNT] = {
	    [MOVE_CAUSE_NONE] = "it was not cancelled",
	    [MOVE_CAUSE_OPERATOR] = "an operator cancelled it",
	    [MOVE_CAUSE_RANGE_DELETION] =
		"a range of database 0 was deleted, for example by FLUSHDB",
	    [MOVE_CAUSE_ABANDONED] =
		"the target had a range deletion, a repair or a rejoin",
	    [MOVE_CAUSE_TARGET_BUSY] = "the target is in another move",
	    [MOVE_CAUSE_TARGET_FULL] = "the target is full",
	    [MOVE_CAUSE_REFUSED] = "the target refused the slots or their data",
	    [MOVE_CAUSE_CLOCKS] = "the clocks differ by more than a second",
	    [MOVE_CAUSE_LAPSES] =
		"the slots change faster than they can be copied",
	    [MOVE_CAUSE_REPAIR] = "a repair of the source has lost data",
	};

	return texts[cause];
}

void
move_state_encode(const struct move_state *state, struct buffer *out)
{
	buffer_append_byte(out, STATE_VERSION);
	buffer_append_byte(out, (uint8_t)state->phase);
	buffer_append_byte(out, (uint8_t)state->cause);
	buffer_append_byte(out, (uint8_t)state->source);
	buffer_append_byte(out, (uint8_t)state->target);
	u64_append(out, state->id.instance_id);
	varint_append(out, state->id.sequence);
	varint_append(out, state->epoch);
	varint_append(out, state->bytes_per_s);
	varint_append(out, state->released_ms);
	slot_set_encode(&state->slots, out);
}

_Static_assert(SHARD_NUMBER_MAX == UINT8_MAX, "a shard number is one byte");

bool
move_state_decode(struct slice *input, struct move_state *out)
{
	struct slice head;

	if (!bytes_take(input, 5, &head) || head.data[0] != STATE_VERSION ||
	    head.data[1] > MOVE_IMPORTING || head.data[2] >= MOVE_CAUSE_COUNT)
		return false;
	out->phase = (enum move_phase)head.data[1];
	out->cause = (enum move_cause)head.data[2];
	out->source = head.data[3];
	out->target = head.data[4];
	return out->source > 0 && out->target > 0 &&
	    u64_take(input, &out->id.instance_id) &&
	    varint_take(input, &out->id.sequence) &&
	    varint_take(input, &out->epoch) && out->epoch > 0 &&
	    varint_take(input, &out->bytes_per_s) &&
	    varint_take(input, &out->released_ms) &&
	    slot_set_decode(input, &out->slots);
}

bool
move_cursor_equal(const struct move_cursor *a, const struct move_cursor *b)
{
	return a->floor == b->floor && a->start == b->start &&
	    a->is_in_round == b->is_in_round && a->version == b->version &&
	    a->part == b->part && slice_equal(a->key, b->key);
}

void
move_cursor_encode(const struct move_cursor *cursor, struct buffer *out)
{
	varint_append(out, cursor->floor);
	varint_append(out, cursor->start);
	varint_append(out, cursor->round_count);
	varint_append(out, cursor->key_count);
	varint_append(out, cursor->bytes);
	buffer_append_byte(out, cursor->is_in_round);
	if (!cursor->is_in_round)
		return;
	varint_append(out, cursor->version);
	varint_append(out, cursor->part);
	varint_sized_append(out, cursor->key);
}

bool
move_cursor_decode(struct slice *input, struct move_cursor *out)
{
	uint8_t is_in_round;

	*out = (struct move_cursor){0};
	if (!varint_take(input, &out->floor) ||
	    !varint_take(input, &out->start) ||
	    !varint_take(input, &out->round_count) ||
	    !varint_take(input, &out->key_count) ||
	    !varint_take(input, &out->bytes) || !u8_take(input, &is_in_round) ||
	    is_in_round > 1)
		return false;
	out->is_in_round = is_in_round;
	/* The key after the longest one has one more byte. */
	return !is_in_round ||
	    (varint_take(input, &out->version) &&
		varint_take(input, &out->part) &&
		out->part <= (uint64_t)UINT32_MAX + 1 &&
		varint_sized_take(input, &out->key) &&
		out->key.size <= KEY_BYTES_MAX + 1);
}

void
move_closed_key(uint64_t instance_id, struct buffer *out)
{
	buffer_printf(out, MOVE_CLOSED_KEY_PREFIX "%016" PRIx64, instance_id);
}

void
move_closed_encode(const struct move_closed *closed, struct buffer *out)
{
	varint_append(out, closed->sequence);
	buffer_append_byte(out, closed->is_acquired);
}

bool
move_closed_decode(struct slice *input, struct move_closed *out)
{
	uint8_t is_acquired;

	if (!varint_take(input, &out->sequence) ||
	    !u8_take(input, &is_acquired))
		return false;
	out->is_acquired = is_acquired;
	return is_acquired <= 1;
}
