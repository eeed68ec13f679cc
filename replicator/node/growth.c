/*
 * growth - keeps cluster.quorum_size in a cluster that began with one node.
 *
 * An established cluster limits its quorum to its voters, so that it accepts
 * writes after a lost member was removed. A growing cluster has never had
 * enough voters, and refuses writes instead. Its members have the file
 * STORE_GROWING_NAME. The leader decides when the growth is over, and sends no
 * QUORUM before that; so the first QUORUM ends it on the other members.
 */
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "config/peers.h"
#include "config/quorum_refusal.h"
#include "replicator/node/replicator_private.h"

static size_t
count_voters(const struct replicator *replicator)
{
	return configuration_voter_count(core_configuration(replicator->core));
}

bool
growth_lacks_voters(const struct replicator *replicator)
{
	return replicator->is_growing && replicator->core != NULL &&
	    count_voters(replicator) < replicator->settings.quorum_size;
}

static enum status
end_growth(struct replicator *replicator, struct error *err)
{
	replicator->is_growing = false;
	return store_mark_remove(replicator->options.fs, replicator->directory,
	    STORE_GROWING_NAME, err);
}

enum status
growth_settle(struct replicator *replicator, struct error *err)
{
	if (!replicator->is_growing)
		return STATUS_OK;
	/* A node without the setting may be elected before its next tick. */
	replicator->settings = members_settings(replicator);
	if (replicator->role != REPLICATOR_LEADER ||
	    growth_lacks_voters(replicator) ||
	    core_configuration_index(replicator->core) >
		core_commit_index(replicator->core))
		return STATUS_OK;
	return end_growth(replicator, err);
}

void
growth_on_quorum(struct replicator *replicator)
{
	struct error err;

	if (replicator->is_growing && end_growth(replicator, &err) != STATUS_OK)
		replicator_fail(replicator, &err);
}

enum status
replicator_check_voters(const struct replicator *replicator, struct error *err)
{
	const struct peers *peers = replicator->options.peers;
	size_t quorum_size = replicator->settings.quorum_size;
	struct peers missing;

	if (quorum_size > 1 &&
	    bootstrap_own_data(replicator->bootstrap)->is_served)
		return quorum_refusal_set(quorum_size, 0, peers, err);
	if (!growth_lacks_voters(replicator))
		return STATUS_OK;
	missing.count = 0;
	for (size_t i = 0; i < peers->count; i++) {
		const struct server *server = configuration_find_name(
		    core_configuration(replicator->core), peers->peers[i].name);

		if (server == NULL || server->role != SERVER_VOTER)
			missing.peers[missing.count++] = peers->peers[i];
	}
	return quorum_refusal_set(
	    quorum_size, count_voters(replicator), &missing, err);
}
