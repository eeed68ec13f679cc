#include "replicator/writes/admission.h"

#include <stdio.h>
#include <string.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/growth.h"

/* A write shows in another member's announced room within this time. */
#define DRAIN_PERIOD_MS 500

/*
 * Whether too few are left without those that are worse off than `allowed`.
 * Where no quorum is up, that is another trouble.
 */
static bool
is_short(const struct admission_member *members, size_t count, size_t quorum,
    enum space_state allowed)
{
	size_t up = 0;
	size_t fit = 0;

	for (size_t i = 0; i < count; i++) {
		const struct admission_member *member = &members[i];

		if (member->is_self && allowed == SPACE_SOFT &&
		    member->space > allowed)
			return true;
		if (!member->is_voter || !member->is_up)
			continue;
		up++;
		fit += member->space <= allowed;
	}
	return up >= quorum && fit < quorum;
}

static void
name_nodes(struct admission *admission, const struct admission_member *members,
    size_t count)
{
	size_t size = 0;

	for (size_t i = 0; i < count; i++) {
		int more;

		if (!members[i].is_up || members[i].space < admission->space)
			continue;
		more = snprintf(admission->nodes + size,
		    sizeof(admission->nodes) - size, "%s%s",
		    size == 0 ? "" : ", ", members[i].name);
		if (more < 0 || (size_t)more >= sizeof(admission->nodes) - size)
			return;
		size += (size_t)more;
	}
}

/* The most that `quorum` voters have; this node is checked separately. */
static uint64_t
find_quorum_room(
    const struct admission_member *members, size_t count, size_t quorum)
{
	uint64_t most = 0;

	for (size_t i = 0; i < count; i++) {
		uint64_t bytes =
		    members[i].is_self ? UINT64_MAX : members[i].drain_bytes;
		size_t fit = 0;

		for (size_t m = 0; m < count; m++)
			fit += members[m].is_voter && members[m].is_up &&
			    (members[m].is_self ||
				members[m].drain_bytes >= bytes);
		if (fit >= quorum && bytes > most)
			most = bytes;
	}
	return most;
}

void
admission_judge(struct admission *admission,
    const struct admission_member *members, size_t count, size_t quorum,
    uint64_t now_ms)
{
	if (now_ms >= admission->period_end_ms) {
		admission->drained_bytes[1] = admission->drained_bytes[0];
		admission->drained_bytes[0] = 0;
		admission->period_end_ms = now_ms + DRAIN_PERIOD_MS;
	}
	admission->space = SPACE_OK;
	admission->nodes[0] = '\0';
	if (is_short(members, count, quorum, SPACE_SOFT))
		admission->space = SPACE_HARD;
	else if (is_short(members, count, quorum, SPACE_OK))
		admission->space = SPACE_SOFT;
	if (admission->space == SPACE_OK)
		return;
	name_nodes(admission, members, count);
	admission->quorum_drain_bytes =
	    find_quorum_room(members, count, quorum);
}

bool
admission_can_spare_self(
    const struct admission_member *members, size_t count, size_t quorum)
{
	size_t fit = 0;

	for (size_t i = 0; i < count; i++)
		fit += !members[i].is_self && members[i].is_voter &&
		    members[i].is_up && members[i].space == SPACE_OK;
	return fit >= quorum;
}

static bool
admit_when_short(
    struct admission *admission, const struct batch *batch, uint64_t now_ms)
{
	enum growth growth =
	    growth_of_commands(batch_cursor_at_start(batch), now_ms);
	uint64_t bytes = SPACE_BYTES_PER_BYTE * batch->bytes.size;
	uint64_t *drained = admission->drained_bytes;

	if (growth != GROWTH_DRAINS)
		return growth <= GROWTH_NONE;
	if (bytes > admission->room.drain_bytes ||
	    drained[0] + drained[1] + bytes > admission->quorum_drain_bytes)
		return false;
	drained[0] += bytes;
	return true;
}

static bool
is_admitted_when_full(const struct admission *admission,
    const struct batch *batch, uint64_t now_ms)
{
	return batch->kind == BATCH_WRITES &&
	    batch->bytes.size <= admission->room.collect_bytes &&
	    growth_of_commands(batch_cursor_at_start(batch), now_ms) ==
	    GROWTH_COLLECTS;
}

enum status
admission_admit(struct admission *admission, const struct batch *batch,
    uint64_t now_ms, struct error *err)
{
	if (admission->space == SPACE_OK)
		return STATUS_OK;
	if (admission->space == SPACE_HARD &&
	    !is_admitted_when_full(admission, batch, now_ms))
		return error_set(err, STATUS_NO_SPACE,
		    "the disk is full: only reads are accepted; free space on "
		    "the disk of %s",
		    admission->nodes);
	/* A writer is registered with next to nothing. */
	if (batch->kind != BATCH_WRITES ||
	    admit_when_short(admission, batch, now_ms))
		return STATUS_OK;
	return error_set(err, STATUS_NO_SPACE,
	    "disk space is low: only deletes are accepted; delete keys or free "
	    "space on the disk of %s",
	    admission->nodes);
}
