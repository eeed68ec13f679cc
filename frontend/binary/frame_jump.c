#include "frontend/binary/frame_jump.h"

#include "common/base/arithmetic.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/features.h"
#include "common/engine/command/sequence_jump.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/engine/shard/move_step.h"

static bool
can_jump(const struct view_reader *reader)
{
	return (view_reader_features(reader) & FEATURE_APPLY_V5) != 0;
}

/* An entry that is newer than its round's start is sent again in the next. */
static bool
is_behind(const struct view_reader *reader, const struct move_step *step)
{
	return step->kind == SLOTS_PIECE &&
	    view_reader_sequence(reader) < step->after.start;
}

bool
frame_jump_is_impossible(
    const struct view_reader *reader, const struct move_step *step)
{
	return is_behind(reader, step) && !can_jump(reader);
}

bool
frame_jump_add_slots(struct batch_builder *batch,
    const struct view_reader *reader, const struct command *slots)
{
	uint64_t last = sequence_of_time(clock_wall_ms(&clock_system));
	uint8_t key[JUMP_KEY_BYTES];
	struct command jump;
	struct move_step step;

	if (!can_jump(reader))
		return batch_builder_add(batch, slots);
	/* An operator's table may have the slots of a shard that is lost. */
	if (slots->delta == SLOTS_ASSIGN) {
		jump = sequence_jump_command(last, key);
		return batch_builder_add(batch, slots) &&
		    batch_builder_add(batch, &jump);
	}
	if (!move_step_decode(slots, &step) || !is_behind(reader, &step))
		return batch_builder_add(batch, slots);
	/* With the clock's number, the later rounds need no jump. */
	jump = sequence_jump_command(u64_max(last, step.after.start), key);
	jump.flags = COMMAND_IF_PRESENT;
	return batch_builder_add(batch, &jump);
}
