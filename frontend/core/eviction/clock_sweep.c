#include "frontend/core/eviction/clock_sweep.h"

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/command/event_label.h"
#include "common/lsm/view/view_reader.h"
#include "common/lsm/view/view_scan.h"
#include "common/quota/access_log.h"
#include "common/quota/key_size.h"
#include "frontend/core/eviction/use_counts.h"
#include "frontend/core/store/key_reader.h"

/* storaged applies the deletions of a run in a few milliseconds. */
#define VICTIMS_MAX 4096u
#define WRITES_BYTES_MAX (256u << 10)
#define STEPS_MAX 65536u

/* A group shares its label, and is spared if one of its keys has changed. */
#define GROUP_VICTIMS_MAX 32u

/* Counts that survive this many laps are raised as fast as they fall. */
#define LAPS_TO_IGNORE_COUNTS (USE_COUNT_MAX + 1)
#define LAPS_TO_IGNORE_AGE (LAPS_TO_IGNORE_COUNTS + 1)

struct sweep {
	struct clock_hand *hand;
	const struct sweep_order *order;
	struct key_spaces spaces;
	struct use_counts *counts;
	struct batch_builder *writes;
	unsigned group_count; /* victims in the open group */
	unsigned victim_count;
	uint64_t freed_bytes;
};

static bool
wants_more(const struct sweep *sweep)
{
	return sweep->freed_bytes < sweep->order->bytes &&
	    sweep->victim_count < VICTIMS_MAX &&
	    batch_builder_commands_bytes(sweep->writes) < WRITES_BYTES_MAX;
}

static void
end_group(struct sweep *sweep)
{
	if (sweep->group_count > 0)
		batch_builder_end_group(sweep->writes);
	sweep->group_count = 0;
}

static void
add_victim(struct sweep *sweep, struct slice key, const struct entry *entry)
{
	const struct command deletion = {.op = COMMAND_DELETE,
	    .flags = COMMAND_IF_SEQUENCE,
	    .database = (uint8_t)sweep->hand->database,
	    .key = key,
	    .sequence = entry->sequence};

	if (sweep->group_count == 0) {
		const struct command label = event_label_command(
		    EVENT_LABEL_EVICTED, deletion.database, key);

		CHECK(batch_builder_add(sweep->writes, &label));
	}
	CHECK(batch_builder_add(sweep->writes, &deletion));
	if (++sweep->group_count == GROUP_VICTIMS_MAX)
		end_group(sweep);
	sweep->victim_count++;
	sweep->freed_bytes += key_size(key, entry->type, entry->value);
	sweep->hand->has_evicted = true;
}

static bool
visit_entry(void *context, const struct entry *entry)
{
	struct sweep *sweep = context;
	const struct clock_hand *hand = sweep->hand;
	struct slice key =
	    key_space_strip(&sweep->spaces, hand->database, entry->key);

	if (sweep->order->needs_deadline && entry->deadline_ms == 0)
		return true;
	if (use_counts_take(
		sweep->counts, access_hash(hand->database, hash64(key))) &&
	    hand->barren_laps < LAPS_TO_IGNORE_COUNTS)
		return true;
	if (entry->sequence > sweep->order->recent_sequence &&
	    hand->barren_laps < LAPS_TO_IGNORE_AGE)
		return true;
	add_victim(sweep, key, entry);
	return wants_more(sweep);
}

/* Returns true if the hand has left its database. */
static bool
sweep_database(struct sweep *sweep, struct key_reader *keys)
{
	struct clock_hand *hand = sweep->hand;
	const struct key_range rest = {.start = buffer_slice(&hand->key)};
	struct view_scan *scan = NULL;
	struct error ignored;
	bool is_end = true;

	if (key_reader_scan(keys, hand->database, &rest, &scan, &ignored) !=
		STATUS_OK ||
	    view_scan_visit(scan, STEPS_MAX, visit_entry, sweep, &is_end,
		&ignored) != STATUS_OK) {
		/* The failure may have interrupted a command. */
		batch_builder_reset(sweep->writes);
		sweep->group_count = 0;
	}
	buffer_clear(&hand->key, SIZE_MAX);
	if (!is_end)
		buffer_append_slice(&hand->key,
		    key_reader_strip(
			keys, hand->database, view_scan_resume_key(scan)));
	view_scan_close(scan);
	end_group(sweep);
	return is_end;
}

static void
end_lap(struct clock_hand *hand)
{
	hand->barren_laps = hand->has_evicted ? 0 : hand->barren_laps + 1;
	hand->has_evicted = false;
	hand->database = 0;
}

void
clock_sweep_run(struct clock_hand *hand, const struct sweep_order *order,
    struct key_reader *keys, struct use_counts *counts,
    struct batch_builder *writes)
{
	struct sweep sweep = {.hand = hand,
	    .order = order,
	    .spaces = view_reader_spaces(keys->view),
	    .counts = counts,
	    .writes = writes};

	for (; hand->database < SHARED_LIMIT; hand->database++) {
		if (!order->has_database[hand->database])
			buffer_clear(&hand->key, SIZE_MAX);
		else if (!wants_more(&sweep) || !sweep_database(&sweep, keys))
			break;
	}
	if (hand->database == SHARED_LIMIT)
		end_lap(hand);
	/* Once the need is met, hot keys are protected again. */
	if (sweep.freed_bytes >= order->bytes)
		hand->barren_laps = 0;
}

bool
clock_hand_is_exhausted(const struct clock_hand *hand)
{
	return hand->barren_laps > LAPS_TO_IGNORE_AGE && !hand->has_evicted;
}
