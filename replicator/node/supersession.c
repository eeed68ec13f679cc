/*
 * supersession - stops a cluster that `kvctl cluster recover` has replaced.
 *
 * The recovered node lists its former cluster as superseded, and the members of
 * each cluster pass that list on in their HELLOs. A node whose own cluster is
 * in its list takes no part any more, also after a restart.
 */
#include "common/ipc/lease_page.h"
#include "common/os/time_note.h"
#include "common/store/store_mark.h"
#include "replicator/bootstrap/recovery.h"
#include "replicator/bootstrap/superseded_file.h"
#include "replicator/node/replicator_private.h"

static uint64_t
own_history(const struct replicator *replicator)
{
	return cluster_id_history(
	    bootstrap_replica(replicator->bootstrap)->charter.cluster_id);
}

/* Release 0.7.0 ignores the list, but takes no part if its disk is marked. */
static void
exclude_previous_release(const struct replicator *replicator)
{
	struct error err;

	if (!memory_is_marked(replicator) &&
	    time_note_replace(replicator->options.fs, replicator->directory,
		LOST_NAME, 1, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "superseded_not_saved", "error=\"%s\"", err.text);
}

static void
stop_if_listed(struct replicator *replicator)
{
	if (replicator->is_superseded ||
	    !server_set_has(&replicator->superseded, own_history(replicator)))
		return;
	exclude_previous_release(replicator);
	log_event(LOG_ERROR, "cluster_superseded",
	    "text=\"" REPLICATOR_SUPERSEDED_TEXT ". This node serves no "
	    "clients: stop it, keep its data directory for the writes that the "
	    "new cluster lacks, and add it with an empty one\"");
	replicator->is_superseded = true;
	replicator->is_removed = true;
	if (replicator->options.lease_page != NULL)
		lease_page_update(replicator->options.lease_page, 0, 0);
	loop_timer_stop(replicator->alarm);
	replicator_wake(replicator);
}

/* Without the file, the node learns it again after a restart. */
static void
add_history(struct replicator *replicator, uint64_t history)
{
	struct error err;

	if (server_set_has(&replicator->superseded, history))
		return;
	if (superseded_file_add(replicator->options.fs, replicator->directory,
		&replicator->superseded, history, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "superseded_not_saved", "error=\"%s\"", err.text);
	stop_if_listed(replicator);
}

void
supersession_recall(struct replicator *replicator)
{
	struct error err;

	if (superseded_file_load(replicator->options.fs, replicator->directory,
		&replicator->superseded, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "superseded_lost", "error=\"%s\"", err.text);
	replicator->is_recovering =
	    store_has(replicator->directory, RECOVERING_NAME);
	stop_if_listed(replicator);
}

/*
 * After an unfinished recovery the old cluster stays. The node is then either
 * still its member, or has a new identity and no leader.
 */
void
supersession_tick(struct replicator *replicator)
{
	if (replicator->is_superseded ? !replicator->is_recovering
				      : replicator->leader != 0)
		bootstrap_own_hello(replicator->bootstrap)->superseded =
		    replicator->superseded;
}

void
supersession_on_member(struct replicator *replicator, const struct hello *hello)
{
	const struct server_set *list = &hello->superseded;

	/* Two full lists must not keep replacing each other's entries. */
	for (size_t i = 0; i < list->count; i++)
		if (replicator->superseded.count < SUPERSEDED_MAX ||
		    list->ids[i] == own_history(replicator))
			add_history(replicator, list->ids[i]);
}

/*
 * Only a node that answers at a member's address counts. One that dials this
 * node may be a copy that was recovered elsewhere, for a drill.
 */
void
supersession_on_outsider(struct replicator *replicator,
    const struct transport_message *message, const struct hello *hello)
{
	const struct contact *contact;

	if (!message->is_trusted || message->peer == TRANSPORT_NO_PEER)
		return;
	contact = &replicator->contacts[message->peer];
	if (network_member(replicator, contact->id) != NULL &&
	    server_set_has(&hello->superseded, own_history(replicator)))
		add_history(replicator, own_history(replicator));
}
