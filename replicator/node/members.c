/* members - what this node knows of the members, itself among them. */
#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/version.h"
#include "common/ipc/cluster_report.h"
#include "replicator/node/agreed_clock.h"
#include "replicator/node/replicator_private.h"
#include "replicator/node/transfer_target.h"

const struct configuration *
replicator_configuration(const struct replicator *replicator)
{
	return replicator->core == NULL ? NULL
					: core_configuration(replicator->core);
}

const struct server *
network_member(const struct replicator *replicator, uint64_t id)
{
	const struct configuration *configuration =
	    replicator_configuration(replicator);

	/* A node that has not joined yet has no log, and knows no member. */
	return configuration == NULL ? NULL
				     : configuration_find(configuration, id);
}

const struct hello *
replicator_own_hello(const struct replicator *replicator)
{
	struct hello *own = bootstrap_own_hello(replicator->bootstrap);

	/* Others hear it with the next HELLO; here it counts at once. */
	own->space = replicator_space(replicator);
	return own;
}

void
members_tick(struct replicator *replicator)
{
	struct replicator_member leader;

	if (!replicator_takes_part(replicator))
		return;
	if (replicator_find_member(
		replicator, core_leader(replicator->core), &leader) &&
	    leader.is_up)
		replicator->leader_index = leader.hello->held_index;
	log_ages_note(&replicator->ages,
	    u64_max(
		replicator->leader_index, core_last_index(replicator->core)),
	    replicator_now_ms(replicator));
}

uint64_t
replicator_lag_ms(const struct replicator *replicator, uint64_t applied_index)
{
	uint64_t now_ms = replicator_now_ms(replicator);
	uint64_t silence_ms = now_ms - replicator->leader_heard_ms;
	uint64_t lag_ms;

	if (replicator->core == NULL)
		return 0;
	lag_ms = log_ages_lag_ms(&replicator->ages, applied_index, now_ms);
	return replicator->role != REPLICATOR_LEADER &&
		silence_ms > replicator->options.settings.election_timeout_ms
	    ? u64_max(lag_ms, silence_ms)
	    : lag_ms;
}

void
replicator_note_store_lag(
    struct replicator *replicator, uint64_t lag_ms, bool holds_writes)
{
	replicator->holds_writes = holds_writes;
	bootstrap_own_hello(replicator->bootstrap)->store_lag_ms =
	    (uint32_t)u64_min(lag_ms, UINT32_MAX);
}

/* A new leader knows the log of a member that is down only from its HELLOs. */
static uint64_t
measure_lag(
    const struct replicator *replicator, const struct replicator_member *member)
{
	size_t peer = contacts_find(replicator, member->server->id);
	uint64_t index = member->match_index;

	if (index == 0 && peer < TRANSPORT_PEERS_MAX)
		index = replicator->contacts[peer].hello.held_index;
	return log_ages_lag_ms(
	    &replicator->ages, index, replicator_now_ms(replicator));
}

bool
replicator_member(
    struct replicator *replicator, size_t place, struct replicator_member *out)
{
	static const struct hello unheard;
	const struct configuration *configuration =
	    replicator_configuration(replicator);
	size_t peer;

	if (configuration == NULL || place >= configuration->count)
		return false;
	*out = (struct replicator_member){
	    .server = &configuration->servers[place], .hello = &unheard};
	if (out->server->id == bootstrap_replica(replicator->bootstrap)->id) {
		out->is_self = true;
		out->is_up = replicator->lost_index == 0;
		out->match_index = core_last_index(replicator->core);
		out->incarnation = replicator->incarnation;
		out->hello = replicator_own_hello(replicator);
		out->store_lag_ms = out->hello->store_lag_ms;
		out->features = hello_features(out->hello);
		return true;
	}
	out->match_index = core_match_index(replicator->core, out->server->id);
	if (core_leader(replicator->core) ==
	    bootstrap_replica(replicator->bootstrap)->id) {
		out->lag_bytes =
		    entry_log_bytes_behind(replicator->log, out->match_index);
		out->lag_ms = measure_lag(replicator, out);
	}
	peer = contacts_find(replicator, out->server->id);
	out->has_peer = peer < TRANSPORT_PEERS_MAX;
	if (out->has_peer) {
		out->store_lag_ms =
		    replicator->contacts[peer].hello.store_lag_ms;
		transport_peer_status(replicator->transport, peer, &out->link);
		/* Of one whose disk is an older copy nothing can be had. */
		out->is_up = contacts_is_up(replicator, peer) &&
		    replicator->contacts[peer].hello.lost_index == 0;
		out->is_connecting =
		    out->link.is_up && replicator->contacts[peer].hello_ms == 0;
		out->is_too_old =
		    out->is_up && replicator->contacts[peer].is_too_old;
		out->is_up &= !out->is_too_old;
		out->hello = &replicator->contacts[peer].hello;
		out->incarnation = replicator->contacts[peer].incarnation;
	}
	out->features =
	    releases_features(replicator, out->server->id, out->hello);
	return true;
}

bool
replicator_member_is_current(const struct replicator_member *member)
{
	return member->match_index > 0 &&
	    member->lag_ms <= CLUSTER_CURRENT_LAG_MS &&
	    member->lag_bytes <= TRANSFER_LAG_BYTES_MAX;
}

size_t
replicator_members(struct replicator *replicator,
    struct replicator_member out[CONFIGURATION_SERVERS_MAX])
{
	size_t count = 0;

	while (count < CONFIGURATION_SERVERS_MAX &&
	    replicator_member(replicator, count, &out[count]))
		count++;
	return count;
}

bool
replicator_find_member(
    struct replicator *replicator, uint64_t id, struct replicator_member *out)
{
	for (size_t i = 0; replicator_member(replicator, i, out); i++) {
		if (out->server->id == id)
			return true;
	}
	return false;
}

struct cluster_settings
members_settings(struct replicator *replicator)
{
	struct cluster_settings settings = replicator->options.settings;
	struct replicator_member member;

	for (size_t i = 0; replicator_member(replicator, i, &member); i++) {
		const struct cluster_settings *theirs = &member.hello->settings;

		/*
		 * A lost member must not hold up the others. But a founder's
		 * restart must not end the growth that its setting requires.
		 */
		if (!member.is_up && !replicator->is_growing)
			continue;
		if (theirs->quorum_size > settings.quorum_size)
			settings.quorum_size = theirs->quorum_size;
		if (member.is_up &&
		    theirs->heartbeat_ms < settings.heartbeat_ms)
			settings.heartbeat_ms = theirs->heartbeat_ms;
	}
	return settings;
}

bool
replicator_has_turn(struct replicator *replicator)
{
	struct replicator_member leader;
	struct replicator_status status;

	replicator_status(replicator, &status);
	return replicator_find_member(replicator, status.leader, &leader) &&
	    leader.is_up && leader.hello->turn == status.id;
}

bool
replicator_wall_ms(const struct replicator *replicator, uint64_t *out)
{
	const struct configuration *configuration =
	    replicator_configuration(replicator);
	uint64_t self = bootstrap_replica(replicator->bootstrap)->id;
	uint64_t now_ms = replicator_now_ms(replicator);
	uint64_t clocks_ms[1 + CONFIGURATION_SERVERS_MAX];
	size_t count = 1;
	size_t voters = 0;
	size_t known = 0;

	clocks_ms[0] = clock_wall_ms(replicator->options.clock);
	for (size_t i = 0; configuration != NULL && i < configuration->count;
	     i++) {
		const struct server *server = &configuration->servers[i];
		size_t number = contacts_find(replicator, server->id);
		const struct contact *contact = &replicator->contacts[number];

		if (server->role != SERVER_VOTER)
			continue;
		voters++;
		if (server->id == self) {
			known++;
		} else if (number < TRANSPORT_PEERS_MAX &&
		    contact->hello_ms != 0) {
			clocks_ms[count++] =
			    contact->hello.wall_ms + now_ms - contact->hello_ms;
			known++;
		}
	}
	*out = agreed_clock(clocks_ms, count);
	return 2 * known > voters;
}

/* Those that were listed */

const char *
replicator_peer(const struct replicator *replicator, size_t peer)
{
	const struct peers *peers = replicator->options.peers;

	return peer < peers->count ? peers->peers[peer].name : NULL;
}

const struct hello *
replicator_peer_hello(const struct replicator *replicator, size_t peer)
{
	struct transport_peer_status link;

	transport_peer_status(replicator->transport, peer, &link);
	return link.is_up || link.is_answering
	    ? bootstrap_peer(replicator->bootstrap, peer)
	    : NULL;
}

const char *
replicator_trouble(
    struct replicator *replicator, size_t peer, struct buffer *out)
{
	const char *refusal = admission_trouble(replicator, peer);
	struct transport_peer_status link;

	if (refusal != NULL) {
		buffer_printf(out, "%s", refusal);
		return "other";
	}
	transport_peer_status(replicator->transport, peer, &link);
	if (link.is_up && !link.is_dialed) {
		buffer_printf(out,
		    "is unreachable from this node, which uses the peer's "
		    "inbound connections instead: %s",
		    link.failure);
		return "other";
	}
	bootstrap_trouble(replicator->bootstrap, peer, out);
	if (bootstrap_peer(replicator->bootstrap, peer) != NULL)
		return "other";
	if (link.failure[0] == '\0')
		return "silent";
	buffer_printf(out, ": %s", link.failure);
	return link.has_tls_failed ? "tls" : "other";
}
