/*
 * core_lease - until when a leader surely leads, without asking anybody.
 *
 * Each frame with entries, heartbeats included, says when the leader sent it.
 * The answers repeat what was heard last, and for how long from then on the
 * follower surely gives no vote to others, nor stands itself, which both wait
 * for its election timeout (but see guard.h, N and O). So while a majority is
 * bound by what it has heard, nobody else is elected. Only a transfer goes
 * round that, and a leader that has begun one gives no lease any more in its
 * term.
 */
#include "replicator/core/core_private.h"

/*
 * What is left of a time that another clock measures from a later moment on: a
 * tenth is for clocks that do not run alike, and two are for those that tell
 * whole milliseconds.
 */
static uint64_t
surely(uint64_t ms)
{
	uint64_t left_ms = ms - ms / 10;

	return left_ms > 2 ? left_ms - 2 : 0;
}

static uint64_t
promise_of(const struct core *core)
{
	uint64_t timeout_ms = core->options.election_timeout_ms;

	return timeout_ms < PROMISE_MS_MAX ? timeout_ms : PROMISE_MS_MAX;
}

void
core_hear(struct core *core, const struct message *message)
{
	core->heard_ms = core->now_ms;
	core->heard_term = message->term;
	core->heard_stamp = message->stamp;
}

void
core_put_stamp(const struct core *core, struct message *message)
{
	const struct raft_message *raft = &message->raft;

	if (raft->type == RAFT_APPEND_ENTRIES) {
		message->stamp = (uint32_t)core->now_ms;
	} else if (raft->type == RAFT_APPEND_ENTRIES_RESULT &&
	    message_term(raft) == core->heard_term) {
		message->stamp = core->heard_stamp;
		message->promise_ms = promise_of(core);
	}
}

/* The place of a server; NULL if there is none left. */
static struct supporter *
supporter_of(struct core *core, uint64_t id)
{
	for (size_t i = 0; i < core->supporter_count; i++) {
		if (core->supporters[i].id == id)
			return &core->supporters[i];
	}
	if (core->supporter_count == CONFIGURATION_SERVERS_MAX)
		return NULL;
	core->supporters[core->supporter_count] = (struct supporter){.id = id};
	return &core->supporters[core->supporter_count++];
}

uint64_t
core_stamp_age_ms(const struct core *core, uint32_t stamp)
{
	return (uint32_t)((uint32_t)core->now_ms - stamp);
}

void
core_take_stamp(struct core *core, const struct message *message)
{
	uint64_t ago_ms = core_stamp_age_ms(core, message->stamp);
	uint64_t promise_ms = message->promise_ms;
	struct supporter *supporter;
	uint64_t until_ms;

	if (message->raft.type != RAFT_APPEND_ENTRIES_RESULT ||
	    core->raft.state != RAFT_LEADER || message->stamp == 0 ||
	    message->term != core->raft.current_term ||
	    core->now_ms < core->led_ms + ago_ms)
		return;
	if (promise_ms > PROMISE_MS_MAX)
		promise_ms = PROMISE_MS_MAX;
	until_ms = core->now_ms - ago_ms + surely(promise_ms);
	supporter = supporter_of(core, message->from);
	if (supporter != NULL && supporter->until_ms < until_ms)
		supporter->until_ms = until_ms;
}

/* Until when this server votes for no other; 0: it may do so. */
static uint64_t
bound_until(const struct core *core, uint64_t id)
{
	if (id == core->options.id)
		return core->now_ms + surely(promise_of(core));
	for (size_t i = 0; i < core->supporter_count; i++) {
		if (core->supporters[i].id == id)
			return core->supporters[i].until_ms;
	}
	return 0;
}

/* The latest time until which a majority of the voters votes for no other. */
static uint64_t
majority_bound_until(const struct core *core)
{
	const struct configuration *members = core_configuration(core);
	uint64_t times[CONFIGURATION_SERVERS_MAX];

	for (size_t i = 0; i < members->count; i++)
		times[i] = bound_until(core, members->servers[i].id);
	return configuration_reached(
	    members, times, configuration_voter_count(members) / 2 + 1);
}

void
core_begin_lead(struct core *core)
{
	/* Where its term begins in the log is known when that is written. */
	core->term_index = UINT64_MAX;
	core->led_ms = core->now_ms;
	core->supporter_count = 0;
	core->has_transferred = false;
	core_forget_followers(core);
}

static void
tell(struct core *core, const struct core_lease *lease)
{
	if (lease->lease_ms == core->lease.lease_ms &&
	    lease->commit_index == core->lease.commit_index)
		return;
	core->lease = *lease;
	if (core->host.on_lease != NULL)
		core->host.on_lease(core->host.context, lease);
}

void
core_renew_lease(struct core *core)
{
	uint64_t index = raft_commit_index(&core->raft);
	struct core_lease lease = {.commit_index = index};

	if (index < core->lease.commit_index)
		lease.commit_index = core->lease.commit_index;
	if (core->raft.state == RAFT_LEADER && !core->has_transferred &&
	    index >= core->term_index)
		lease.lease_ms = majority_bound_until(core);
	tell(core, &lease);
}

uint64_t
core_lease_ms(const struct core *core)
{
	return core->lease.lease_ms;
}
