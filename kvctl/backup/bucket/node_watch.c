#include "kvctl/backup/bucket/node_watch.h"

#include <stdio.h>
#include <string.h>

#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/time_note.h"
#include "common/engine/shard/slot_table.h"
#include "kvctl/backup/bucket/provenance_query.h"
#include "storaged/archive/timeline_stop.h"

/* A node that hangs takes about a tenth of the uploader's time. */
#define PAUSE_FACTOR 10

/*
 * A repaired or recovered store is another instance, and may answer before its
 * archiver has left the timeline. It counts once it has written there.
 */
static bool
is_from_writer(struct node_watch *watch, const struct provenance *answer,
    uint64_t archived_s)
{
	uint64_t known_id = watch->provenance.instance_id;

	if (known_id != 0 && answer->instance_id != known_id) {
		if (watch->replaced_s == 0)
			watch->replaced_s = answer->table_until_ms / 1000;
		if (archived_s <= watch->replaced_s)
			return false;
	}
	watch->replaced_s = 0;
	return true;
}

static bool
accept_answer(
    struct node_watch *watch, struct provenance *answer, uint64_t archived_s)
{
	const struct provenance *known = &watch->provenance;

	/* A restarted member does not know its cluster's id at first. */
	if (answer->instance_id == 0)
		answer->instance_id = known->instance_id;
	watch->archived_s = archived_s;
	if (!is_from_writer(watch, answer, archived_s))
		return false;
	if (known->is_recorded && slot_table_equal(known->table, answer->table))
		answer->table_from_ms = known->table_from_ms;
	provenance_copy(&watch->provenance, answer);
	return true;
}

bool
node_watch_poll(struct node_watch *watch, const struct kvctl *kvctl,
    const char *data_directory, const char *timeline)
{
	uint64_t begun_ms = clock_monotonic_ms(&clock_system);
	bool was_stopped = timeline_stop_is_recorded(timeline);
	uint64_t archived_s = time_note_read(timeline, ARCHIVED_NAME);
	struct provenance answer;
	struct error ignored;
	bool is_accepted;

	if (strcmp(watch->timeline, timeline) != 0) {
		node_watch_deinit(watch);
		snprintf(watch->timeline, PATH_BYTES_MAX, "%s", timeline);
	}
	if (begun_ms < watch->retry_ms ||
	    (watch->provenance.is_recorded && !was_stopped &&
		archived_s == watch->archived_s))
		return false;
	provenance_query_node(kvctl, data_directory, &answer);
	if (!answer.is_recorded) {
		watch->retry_ms = begun_ms +
		    PAUSE_FACTOR *
			(clock_monotonic_ms(&clock_system) - begun_ms);
		return false;
	}
	/* The node may have been started without its archiver. */
	if (was_stopped)
		(void)!timeline_stop_withdraw(timeline, &ignored);
	is_accepted = accept_answer(watch, &answer, archived_s);
	provenance_deinit(&answer);
	return is_accepted;
}

void
node_watch_deinit(struct node_watch *watch)
{
	provenance_deinit(&watch->provenance);
	*watch = (struct node_watch){0};
}
