/* memory - what members remember about each other's disks: see vote_guard.h. */
#include <inttypes.h>

#include "common/os/small_file.h"
#include "common/os/time_note.h"
#include "replicator/bootstrap/recovery.h"
#include "replicator/node/replicator_private.h"

uint64_t
memory_held(const struct replicator *replicator)
{
	return replicator_takes_part(replicator)
	    ? elections_held(&replicator->elections, replicator->handed_index)
	    : 0;
}

uint64_t
memory_of(const struct replicator *replicator, uint64_t id)
{
	size_t number = contacts_find(replicator, id);
	uint64_t said = number < TRANSPORT_PEERS_MAX
	    ? replicator->contacts[number].held_index
	    : 0;

	return replicator_takes_part(replicator)
	    ? elections_known(&replicator->elections, id, said)
	    : said;
}

void
memory_survey(void *context, struct vote_guard *out)
{
	const struct replicator *replicator = context;
	const struct configuration *configuration =
	    core_configuration(replicator->core);
	uint64_t self = bootstrap_replica(replicator->bootstrap)->id;

	*out = (struct vote_guard){
	    .now_ms = replicator_now_ms(replicator),
	    .started_ms = replicator->started_ms,
	};
	for (size_t i = 0; i < configuration->count; i++) {
		const struct server *server = &configuration->servers[i];
		struct vote_guard_peer *peer = &out->peers[out->count];
		size_t number = contacts_find(replicator, server->id);

		if (server->role != SERVER_VOTER || server->id == self)
			continue;
		out->count++;
		if (number == TRANSPORT_PEERS_MAX)
			continue;
		peer->has_answered = replicator->contacts[number].has_answered;
		peer->is_up = contacts_is_up(replicator, number);
		peer->held_index =
		    replicator->contacts[number].hello.held_index;
	}
}

static void
log_loss(const struct replicator *replicator)
{
	log_event(LOG_ERROR, "disk_is_older",
	    "held=%" PRIu64
	    " text=\"this node has acknowledged entries up to that index, but "
	    "its disk is an older copy that lacks some, so the node does not "
	    "participate in the cluster. Restore the newer disk; or run 'kvctl "
	    "cluster remove %s' on another node, start this one with a new, "
	    "empty -data-dir, and run 'kvctl cluster add %s --voter'\"",
	    replicator->lost_index, replicator->name, replicator->name);
}

bool
memory_is_marked(const struct replicator *replicator)
{
	return time_note_read(replicator->directory, LOST_NAME) != 0;
}

void
memory_recall(struct replicator *replicator)
{
	replicator->lost_index =
	    time_note_read(replicator->directory, LOST_NAME);
	if (replicator->lost_index == 0)
		return;
	replicator->is_removed = true;
	log_loss(replicator);
}

/*
 * A loss persists even when no member that remembers it is up, so it is
 * recorded on disk for all later starts.
 */
enum status
memory_compare(
    struct replicator *replicator, const struct hello *hello, struct error *err)
{
	struct buffer text = {0};

	if (!replicator_takes_part(replicator) ||
	    !elections_has_lost(&replicator->elections, hello->known_index))
		return STATUS_OK;
	replicator->lost_index = hello->known_index;
	replicator->is_removed = true;
	loop_timer_stop(replicator->alarm);
	log_loss(replicator);
	replicator_wake(replicator);
	/* The index up to which it once had the log. */
	buffer_printf(&text, "%" PRIu64 "\n", replicator->lost_index);
	return small_file_replace(replicator->options.fs, replicator->directory,
	    LOST_NAME, &text, err);
}
