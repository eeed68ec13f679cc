#include "frontend/core/expiry/expiry_moves.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/engine/feed/change.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/slot_handover.h"
#include "common/engine/shard/slot_table.h"
#include "frontend/core/store/expiry_index.h"
#include "frontend/core/expiry/expiry_rebuild.h"

struct expiry_move {
	struct expiry_move *next;
	struct slot_handover handover;
	struct expiry_rebuild rebuild; /* at the target */
	struct buffer resume; /* at the source: the next key of the index */
};

static void
remove_first(struct expiry_moves *moves)
{
	struct expiry_move *move = moves->first;

	moves->first = move->next;
	buffer_deinit(&move->rebuild.resume);
	buffer_deinit(&move->resume);
	mem_free(move);
}

void
expiry_moves_clear(struct expiry_moves *moves)
{
	while (moves->first != NULL)
		remove_first(moves);
}

static void
begin_rebuild(struct expiry_move *move, uint64_t sequence)
{
	struct expiry_rebuild *rebuild = &move->rebuild;

	expiry_rebuild_begin(rebuild, sequence, move->handover.released_ms);
	rebuild->earliest_ms = move->handover.next_deadline_ms;
	rebuild->kept_until_ms = move->handover.released_ms + HANDOVER_KEEP_MS;
	rebuild->slots = &move->handover.slots;
	rebuild->database_count = 1;
	/* The index has no entry for slots that were foreign. */
	rebuild->is_checked = true;
}

bool
expiry_moves_add(struct expiry_moves *moves, const struct change *change)
{
	struct expiry_move **end = &moves->first;
	struct slot_handover handover;

	if (change->value.size != sizeof(handover))
		return false;
	memcpy(&handover, change->value.data, sizeof(handover));
	for (; *end != NULL; end = &(*end)->next)
		if (slot_set_overlaps(&(*end)->handover.slots, &handover.slots))
			return false;
	/* Keys may have expired and vanished while the slots had no owner. */
	if (handover.flushed_ms > handover.released_ms)
		expiry_index_announce_gap(moves->index);
	if (handover.next_deadline_ms == UINT64_MAX)
		return true;
	*end = mem_new(sizeof(**end));
	(*end)->handover = handover;
	(*end)->rebuild.index = moves->index;
	if (handover.step == SLOTS_ACQUIRE)
		begin_rebuild(*end, change->sequence);
	return true;
}

static struct expiry_move *
find_move(const struct expiry_moves *moves, unsigned database, struct slice key)
{
	struct expiry_move *move = database == 0 ? moves->first : NULL;

	while (
	    move != NULL && !slot_set_has(&move->handover.slots, key_slot(key)))
		move = move->next;
	return move;
}

struct expiry_rebuild *
expiry_moves_find_rebuild(
    const struct expiry_moves *moves, const struct change *change)
{
	struct expiry_move *move =
	    find_move(moves, change->database, change->key);

	return move != NULL && move->handover.step == SLOTS_ACQUIRE
	    ? &move->rebuild
	    : NULL;
}

bool
expiry_moves_is_released(
    const struct expiry_moves *moves, const struct expiry *expiry)
{
	const struct expiry_move *move =
	    find_move(moves, expiry->database, expiry->key);

	return move != NULL && move->handover.step == SLOTS_RELEASE &&
	    expiry->deadline_ms > move->handover.released_ms;
}

static enum status
drop_if_released(void *context, const struct entry *entry, struct error *err)
{
	const struct expiry_moves *moves = context;
	struct expiry known;

	if (expiry_take_by_key(entry, &known) &&
	    find_move(moves, known.database, known.key) == moves->first &&
	    expiry_moves_is_released(moves, &known))
		expiry_index_change(moves->index, known.database, known.key,
		    known.deadline_ms, 0);
	return STATUS_OK;
}

static enum status
drop_page(struct expiry_moves *moves, bool *is_done, struct error *err)
{
	const struct key_range by_key = expiry_index_by_key();
	const struct expiry_scan scan = {
	    .database = SYSTEM_DATABASE,
	    .resume = &moves->first->resume,
	    .end = by_key.end,
	    .on_entry = drop_if_released,
	    .context = moves,
	};

	/*
	 * The write that follows RELEASE may also index earlier changes, which
	 * a scan sees only when they are stored. So the first step only begins.
	 */
	if (buffer_size(scan.resume) == 0) {
		buffer_append_slice(scan.resume, by_key.start);
		return STATUS_OK;
	}
	if (expiry_index_scan(moves->index, &scan, err) != STATUS_OK)
		return err->code;
	*is_done = buffer_size(scan.resume) == 0;
	return STATUS_OK;
}

/*
 * Returns false if the feed must be followed first: tables have no earlier
 * versions, and a scan skips the slots that have moved on.
 */
static bool
can_rebuild(const struct expiry_rebuild *rebuild)
{
	struct view_reader *view = rebuild->index->keys.view;
	const struct slot_table *table = view_reader_slots(view);

	for (size_t i = 0; table != NULL && i < KEY_SLOTS / 64; i++)
		if ((rebuild->slots->words[i] & ~table->served[i]) != 0)
			return false;
	return view_reader_horizon(view).sequence <= rebuild->followed_sequence;
}

enum status
expiry_moves_continue(struct expiry_moves *moves, uint64_t followed_sequence,
    uint64_t followed_ms, struct error *err)
{
	struct expiry_rebuild *rebuild = &moves->first->rebuild;
	enum status status = STATUS_OK;
	bool is_done = false;

	rebuild->followed_sequence = followed_sequence;
	rebuild->followed_ms = followed_ms;
	if (moves->first->handover.step != SLOTS_ACQUIRE)
		status = drop_page(moves, &is_done, err);
	else if (can_rebuild(rebuild))
		status = expiry_rebuild_continue(rebuild, &is_done, err);
	if (is_done)
		remove_first(moves);
	return status;
}
