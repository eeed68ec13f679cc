#include "replicator/node/replicator.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/os/random.h"
#include "replicator/node/replicator_private.h"

/* For how long a log that is full refuses only what adds. */
#define LOG_FULL_PATIENCE_MS 2000

static void on_alarm(void *context);
static void on_turn_end(void *context);

uint64_t
replicator_now_ms(const struct replicator *replicator)
{
	return clock_monotonic_ms(replicator->options.clock);
}

void
replicator_wake(struct replicator *replicator)
{
	loop_defer(replicator->loop, &replicator->settle);
}

void
replicator_fail(struct replicator *replicator, const struct error *err)
{
	if (replicator->failure.code == STATUS_OK)
		(void)error_copy(&replicator->failure, err);
	replicator_wake(replicator);
}

struct read_barrier_view
replicator_view(const struct replicator *replicator)
{
	const struct core *core = replicator->core;

	return (struct read_barrier_view){
	    .now_ms = replicator_now_ms(replicator),
	    .self = bootstrap_replica(replicator->bootstrap)->id,
	    .term = core_term(core),
	    .leader = core_leader(core),
	    .is_ready = core_is_ready(core),
	    .commit_index = core_commit_index(core),
	    .lease_ms = core_lease_ms(core),
	    .configuration = core_configuration(core),
	};
}

static void
send_read(void *context, uint64_t to, const struct read_message *message)
{
	struct replicator *replicator = context;
	struct buffer body = {0};

	read_message_encode(message, &body);
	contacts_send(
	    replicator, to, ENVELOPE_READ, buffer_slice(&body), false);
	buffer_deinit(&body);
}

/* Start and end */

static void
start_reads(struct replicator *replicator)
{
	struct read_barrier_host host = {replicator, send_read};
	uint64_t first_number;

	random_fill(&first_number, sizeof(first_number));
	read_barrier_init(&replicator->barrier, &host,
	    replicator->options.settings.heartbeat_ms, first_number);
}

enum status
replicator_create(struct loop *loop, const struct replicator_options *options,
    struct replicator **out, struct error *err)
{
	struct replicator *replicator = mem_new(sizeof(*replicator));

	CHECK(strlen(options->name) < sizeof(replicator->name));
	CHECK(strlen(options->directory) < sizeof(replicator->directory));
	*out = NULL;
	replicator->loop = loop;
	replicator->options = *options;
	replicator->settings = options->settings;
	replicator->options.peers =
	    mem_dup(options->peers, sizeof(*options->peers));
	memcpy(replicator->name, options->name, strlen(options->name) + 1);
	memcpy(replicator->directory, options->directory,
	    strlen(options->directory) + 1);
	replicator->handed_index = options->applied_index;
	replicator->started_ms = clock_monotonic_ms(options->clock);
	replicator->leader_heard_ms = replicator->started_ms;
	replicator->settle =
	    (struct loop_task){.run = on_turn_end, .context = replicator};
	submissions_init(&replicator->submissions);
	start_reads(replicator);
	replicator->alarm = loop_timer_create(loop, on_alarm, replicator);
	if (network_start(replicator, err) != STATUS_OK) {
		replicator_close(replicator);
		return err->code;
	}
	*out = replicator;
	return STATUS_OK;
}

void
replicator_close(struct replicator *replicator)
{
	if (replicator == NULL)
		return;
	loop_task_cancel(replicator->loop, &replicator->settle);
	submissions_expire(&replicator->submissions, UINT64_MAX);
	read_barrier_end(&replicator->barrier);
	network_stop(replicator);
	host_stop(replicator);
	loop_timer_close(replicator->alarm);
	mem_free((void *)(uintptr_t)replicator->options.peers);
	mem_free(replicator);
}

/* The end of a turn */

void
replicator_set_budgets(
    struct replicator *replicator, const struct replicator_options *options)
{
	replicator->options.held_bytes_max = options->held_bytes_max;
	replicator->options.pending_bytes_max = options->pending_bytes_max;
	replicator->options.waiting_bytes_max = options->waiting_bytes_max;
	if (replicator->log != NULL)
		entry_log_set_held_bytes(
		    replicator->log, options->held_bytes_max);
}

bool
replicator_takes_part(const struct replicator *replicator)
{
	return replicator->core != NULL && !replicator->is_removed;
}

void
replicator_leave(struct replicator *replicator)
{
	if (replicator->is_removed && replicator->lost_index == 0)
		return;
	replicator->lost_index = 0;
	log_event(LOG_ERROR, "removed",
	    "text=\"this node is no longer a member of the cluster: stop it, "
	    "or %s\"",
	    replicator->options.has_members_file
		? "wait until the leader's members file lists it"
		: "start it with a new, empty -data-dir and add it again");
	replicator->is_removed = true;
	loop_timer_stop(replicator->alarm);
	replicator_wake(replicator);
}

/* The log and the vote are intact, so this is like the end of a pause. */
void
replicator_rejoin(struct replicator *replicator)
{
	if (!replicator->is_removed || replicator->is_superseded ||
	    memory_is_marked(replicator))
		return;
	log_event(LOG_INFO, "rejoined",
	    "text=\"this node is a member of the cluster again\"");
	replicator->is_removed = false;
	replicator_wake(replicator);
}

static uint64_t
leader_of(const struct replicator *replicator)
{
	return replicator_takes_part(replicator) ? core_leader(replicator->core)
						 : 0;
}

static enum replicator_role
role_of(const struct replicator *replicator)
{
	if (replicator->core == NULL)
		return REPLICATOR_FORMING;
	if (replicator->is_removed)
		return REPLICATOR_FOLLOWER;
	switch (core_state(replicator->core)) {
	case CORE_LEADER:
		return REPLICATOR_LEADER;
	case CORE_CANDIDATE:
		return REPLICATOR_CANDIDATE;
	default:
		return REPLICATOR_FOLLOWER;
	}
}

const char *
replicator_role_name(enum replicator_role role)
{
	static const char *const names[] = {
	    "forming", "follower", "candidate", "leader"};

	return names[role];
}

static void
log_role(const struct replicator *replicator)
{
	log_event(LOG_INFO, "role",
	    "role=%s term=%" PRIu64 " leader=%016" PRIx64,
	    replicator_role_name(replicator->role), replicator->term,
	    replicator->leader);
}

/* The duration counts from the last sign of life of the previous leader. */
static void
log_election(struct replicator *replicator)
{
	const struct server *leader =
	    network_member(replicator, replicator->leader);
	uint64_t now_ms = replicator_now_ms(replicator);
	uint64_t duration_ms = now_ms - replicator->leader_heard_ms;
	bool is_failover = replicator->elected_term != 0 &&
	    duration_ms >= replicator->options.settings.election_timeout_ms;
	uint64_t suppressed = 0;

	replicator->leader_heard_ms = now_ms;
	if (replicator->term == replicator->elected_term)
		return;
	replicator->elected_term = replicator->term;
	if (!is_failover ||
	    log_slow_limiter_pass(
		&replicator->failovers, now_ms, duration_ms, &suppressed))
		log_event(LOG_INFO, "leader_elected",
		    "leader=%s term=%" PRIu64 " duration_ms=%" PRIu64
		    " suppressed=%" PRIu64,
		    leader != NULL ? leader->name : "?", replicator->term,
		    duration_ms, suppressed);
}

static void
tell_role(struct replicator *replicator)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;
	enum replicator_role role = role_of(replicator);
	uint64_t term = core_term(replicator->core);
	uint64_t leader = leader_of(replicator);

	if (role == replicator->role && term == replicator->term &&
	    leader == replicator->leader &&
	    replicator->is_removed == replicator->has_told_removal)
		return;
	replicator->has_told_removal = replicator->is_removed;
	/* It may lead again, in another term: what it led before is over. */
	if (replicator->role == REPLICATOR_LEADER) {
		submissions_orphan(&replicator->submissions);
		replicator->judged_index = 0;
		replicator->leader_heard_ms = replicator_now_ms(replicator);
	}
	replicator->role = role;
	replicator->term = term;
	replicator->leader = leader;
	log_role(replicator);
	if (leader != 0)
		log_election(replicator);
	handlers->on_change(handlers->context, REPLICATOR_ROLE);
}

/*
 * Whether an entry took effect that was proposed in a term that is over. Terms
 * never go down along a log: behind a committed entry of a later term there
 * is none of this one.
 */
static enum status
judge_orphan(struct replicator *replicator, const struct submission *orphan,
    bool *is_known, enum status *verdict, struct error *err)
{
	uint64_t commit = core_commit_index(replicator->core);
	uint64_t at = u64_min(orphan->index, commit);
	struct log_entry entry;

	*is_known = orphan->index < core_first_index(replicator->core);
	*verdict = STATUS_UNKNOWN;
	if (at < core_first_index(replicator->core))
		return STATUS_OK;
	if (entry_log_entry(replicator->log, at, &entry, err) != STATUS_OK)
		return err->code;
	*is_known = orphan->index <= commit || entry.term > orphan->term;
	*verdict = orphan->index <= commit && entry.term == orphan->term
	    ? STATUS_OK
	    : STATUS_NOT_LEADER;
	return STATUS_OK;
}

static enum status
answer_orphans(struct replicator *replicator, struct error *err)
{
	struct submissions *submissions = &replicator->submissions;
	struct submission *orphan = submissions_orphan_next(submissions, NULL);
	uint64_t commit = core_commit_index(replicator->core);

	/* A large entry is not read back from the disk each turn. */
	if (commit == replicator->judged_index)
		return STATUS_OK;
	replicator->judged_index = commit;
	while (orphan != NULL) {
		struct submission *next =
		    submissions_orphan_next(submissions, orphan);
		enum status verdict;
		bool is_known;

		if (judge_orphan(replicator, orphan, &is_known, &verdict,
			err) != STATUS_OK)
			return err->code;
		if (is_known)
			submissions_settle(submissions, orphan, verdict);
		orphan = next;
	}
	return STATUS_OK;
}

static enum status
answer_committed(struct replicator *replicator, struct error *err)
{
	if (answer_orphans(replicator, err) != STATUS_OK)
		return err->code;
	submissions_commit(
	    &replicator->submissions, core_commit_index(replicator->core));
	return STATUS_OK;
}

/*
 * What is committed may be on the disks of others alone. It is handed out when
 * it is on this one too: so who applies it is never ahead of a log that was
 * found after a crash, unless that has lost what it had.
 */
static uint64_t
ready_index(const struct replicator *replicator)
{
	uint64_t commit = core_commit_index(replicator->core);
	uint64_t stored = core_stored_index(replicator->core);

	/* Without a leader, the core does not learn it again after a start. */
	commit = u64_max(commit, replicator->recovered_index);
	return u64_min(commit, stored);
}

static void
tell_committed(struct replicator *replicator)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;
	uint64_t ready = ready_index(replicator);

	if (ready <= replicator->told_index ||
	    ready <= replicator->handed_index)
		return;
	replicator->told_index = ready;
	handlers->on_change(handlers->context, REPLICATOR_COMMITTED);
}

/*
 * The store was lost, or put back to an earlier state: what the log has given
 * up since is in the stores of others.
 */
static void
tell_behind(struct replicator *replicator)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;
	uint64_t before = core_first_index(replicator->core) - 1;

	if (replicator->handed_index >= before) {
		replicator->behind_index = 0;
	} else if (replicator->behind_index != before) {
		replicator->behind_index = before;
		log_event(LOG_ERROR, "store_behind_log",
		    "applied=%" PRIu64 " first=%" PRIu64
		    " text=\"fetching a snapshot from another node\"",
		    replicator->handed_index, before + 1);
		handlers->on_behind(handlers->context, before);
	}
}

/* Of the leader: how far `count` voters have the log. */
static uint64_t
index_of_voters(const struct replicator *replicator, size_t count)
{
	const struct configuration *configuration =
	    core_configuration(replicator->core);
	uint64_t matches[CONFIGURATION_SERVERS_MAX];

	for (size_t i = 0; i < configuration->count; i++)
		matches[i] = core_match_index(
		    replicator->core, configuration->servers[i].id);
	return configuration_reached(configuration, matches, count);
}

/* How many voters are to have an entry before it is acknowledged. */
static size_t
quorum_of(const struct replicator *replicator, size_t *majority)
{
	size_t voters =
	    configuration_voter_count(core_configuration(replicator->core));
	size_t asked = replicator->settings.quorum_size;

	*majority = voters / 2 + 1;
	/* Until the voters have joined, the log gets no write of a client. */
	if (asked < *majority || growth_lacks_voters(replicator))
		return *majority;
	return u64_min(asked, voters);
}

void
replicator_note_quorum(struct replicator *replicator, uint64_t index)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;

	if (index <= replicator->quorum_index)
		return;
	replicator->quorum_index = index;
	handlers->on_change(handlers->context, REPLICATOR_QUORUM);
}

/*
 * A leader's count of what is not committed yet may be taken back by another;
 * what is committed stays where it is.
 */
static void
watch_quorum(struct replicator *replicator)
{
	uint64_t commit = core_commit_index(replicator->core);
	uint64_t index = commit;
	uint64_t before = replicator->quorum_index;
	size_t majority;
	size_t quorum = quorum_of(replicator, &majority);

	if (quorum > majority) {
		if (replicator->role != REPLICATOR_LEADER)
			return;
		index = index_of_voters(replicator, quorum);
		index = u64_min(index, commit);
	}
	replicator_note_quorum(replicator, index);
	if (quorum > majority && replicator->quorum_index > before)
		network_tell_quorum(replicator);
}

static void
set_alarm(struct replicator *replicator)
{
	uint64_t due_ms = elections_deadline_ms(&replicator->elections);
	uint64_t submission_ms = submissions_due_ms(&replicator->submissions);
	uint64_t read_ms = read_barrier_due_ms(&replicator->barrier);
	uint64_t now_ms = replicator_now_ms(replicator);

	due_ms = u64_min(due_ms, submission_ms);
	due_ms = u64_min(due_ms, read_ms);
	loop_timer_start(
	    replicator->alarm, due_ms > now_ms ? due_ms - now_ms : 0);
}

static enum status
settle(struct replicator *replicator, struct error *err)
{
	struct read_barrier_view view;

	if (growth_settle(replicator, err) != STATUS_OK)
		return err->code;
	tell_role(replicator);
	if (host_install_held(replicator, err) != STATUS_OK ||
	    host_tell(replicator, err) != STATUS_OK)
		return err->code;
	entry_log_give_back(replicator->log);
	if (core_configuration_index(replicator->core) !=
	    replicator->known_configuration)
		network_update(replicator);
	if (answer_committed(replicator, err) != STATUS_OK)
		return err->code;
	submissions_expire(
	    &replicator->submissions, replicator_now_ms(replicator));
	tell_behind(replicator);
	tell_committed(replicator);
	watch_quorum(replicator);
	view = replicator_view(replicator);
	read_barrier_settle(&replicator->barrier, &view);
	set_alarm(replicator);
	return STATUS_OK;
}

static void
tell_failure(struct replicator *replicator)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;

	loop_timer_stop(replicator->alarm);
	submissions_expire(&replicator->submissions, UINT64_MAX);
	read_barrier_end(&replicator->barrier);
	if (replicator->has_told_failure)
		return;
	replicator->has_told_failure = true;
	handlers->on_failure(handlers->context, &replicator->failure);
}

/* In no cluster yet, or no more. */
static void
stand_aside(struct replicator *replicator)
{
	read_barrier_end(&replicator->barrier);
	submissions_expire(&replicator->submissions, UINT64_MAX);
	if (replicator->core != NULL)
		tell_role(replicator);
}

static void
on_turn_end(void *context)
{
	struct replicator *replicator = context;
	struct error err;

	if (!replicator_takes_part(replicator))
		stand_aside(replicator);
	else if (replicator->failure.code == STATUS_OK &&
	    settle(replicator, &err) != STATUS_OK)
		replicator_fail(replicator, &err);
	if (replicator->failure.code != STATUS_OK)
		tell_failure(replicator);
}

static void
on_alarm(void *context)
{
	struct replicator *replicator = context;
	struct error err;

	if (host_timeout(replicator, &err) != STATUS_OK)
		replicator_fail(replicator, &err);
	replicator_wake(replicator);
}

/* What its owner asks */

void
replicator_read(struct replicator *replicator, struct read_request *request)
{
	read_barrier_add(&replicator->barrier, request,
	    replicator_now_ms(replicator) +
		replicator->options.read_timeout_ms);
	replicator_wake(replicator);
}

uint64_t
replicator_recovered_index(const struct replicator *replicator)
{
	uint64_t self = bootstrap_replica(replicator->bootstrap)->id;

	if (!replicator_takes_part(replicator) ||
	    replicator->diverged_index != 0 ||
	    network_member(replicator, self) == NULL)
		return 0;
	return replicator->recovered_index;
}

bool
replicator_next(struct replicator *replicator, struct committed *out)
{
	struct log_entry entry;
	uint64_t ready;
	struct error err;

	if (replicator->failure.code != STATUS_OK || replicator->core == NULL ||
	    divergence_holds(replicator))
		return false;
	ready = ready_index(replicator);
	if (ready <= replicator->handed_index ||
	    replicator->handed_index + 1 < core_first_index(replicator->core))
		return false;
	entry_log_give_back(replicator->log);
	if (entry_log_entry(replicator->log, replicator->handed_index + 1,
		&entry, &err) != STATUS_OK) {
		replicator_fail(replicator, &err);
		return false;
	}
	replicator->handed_index++;
	if (replicator->handed_index > replicator->recovered_index)
		hint_writer_update(replicator->hint_writer,
		    (struct commit_hint){replicator->handed_index, entry.term});
	*out = (struct committed){
	    .index = replicator->handed_index,
	    .term = entry.term,
	    .has_commands = entry.kind == LOG_ENTRY_COMMANDS,
	};
	if (out->has_commands)
		out->commands = entry.data;
	return true;
}

enum status
replicator_rewind(
    struct replicator *replicator, uint64_t applied_index, struct error *err)
{
	uint64_t first = replicator->core == NULL
	    ? replicator->options.applied_index + 1
	    : core_first_index(replicator->core);

	/* What the log has no more, others can give. */
	if ((applied_index + 1 < first &&
		(replicator->core == NULL ||
		    core_configuration(replicator->core)->count <= 1)) ||
	    applied_index > replicator->handed_index)
		return error_set(err, STATUS_CORRUPT,
		    "the store has applied entry %" PRIu64
		    ", but only entries %" PRIu64 " to %" PRIu64
		    " can be replayed",
		    applied_index, first, replicator->handed_index);
	replicator->handed_index = applied_index;
	return STATUS_OK;
}

void
replicator_note_durable(struct replicator *replicator, uint64_t index)
{
	CHECK(index <= replicator->handed_index);
	replicator->durable_index = u64_max(replicator->durable_index, index);
}

enum space_state
replicator_space(const struct replicator *replicator)
{
	uint64_t since_ms = replicator->log_full_ms;

	if (replicator->log == NULL || !entry_log_is_full(replicator->log))
		return replicator->store_space;
	/*
	 * A compaction may have taken it, to give more back: what frees space
	 * waits for that.
	 */
	if (since_ms == 0 ||
	    replicator_now_ms(replicator) < since_ms + LOG_FULL_PATIENCE_MS)
		return replicator->store_space == SPACE_OK
		    ? SPACE_SOFT
		    : replicator->store_space;
	return SPACE_HARD;
}

void
replicator_skip(struct replicator *replicator, uint64_t index)
{
	replicator->handed_index = u64_max(replicator->handed_index, index);
	replicator_note_durable(replicator, index);
	replicator_wake(replicator);
}

void
replicator_send(struct replicator *replicator, uint64_t to,
    enum envelope_kind kind, struct slice body)
{
	if (replicator->failure.code != STATUS_OK)
		return;
	/* These stay in order, however large they are. */
	contacts_send(replicator, to, kind, body,
	    kind == ENVELOPE_PUBSUB || kind == ENVELOPE_PIECE);
}

static bool
is_voter(const struct replicator *replicator)
{
	const struct server *self = network_member(
	    replicator, bootstrap_replica(replicator->bootstrap)->id);

	return self != NULL && self->role == SERVER_VOTER;
}

static void
describe_core(
    const struct replicator *replicator, struct replicator_status *out)
{
	const struct server *server;
	size_t majority;
	size_t leader;

	out->term = core_term(replicator->core);
	out->leader = leader_of(replicator);
	leader = contacts_find(replicator, out->leader);
	out->is_leader_up = role_of(replicator) == REPLICATOR_LEADER ||
	    (leader < TRANSPORT_PEERS_MAX &&
		contacts_is_up(replicator, leader));
	out->is_removed = replicator->is_removed;
	out->is_superseded = replicator->is_superseded;
	out->lost_index = replicator->lost_index;
	out->is_changing = core_configuration_index(replicator->core) >
	    core_commit_index(replicator->core);
	out->first_index = core_first_index(replicator->core);
	out->last_index = core_last_index(replicator->core);
	out->commit_index = core_commit_index(replicator->core);
	out->waiting_bytes = entry_log_waiting_bytes(replicator->log);
	out->is_log_full = entry_log_is_full(replicator->log);
	out->quorum_size = quorum_of(replicator, &majority);
	out->configured_quorum_size = replicator->settings.quorum_size;
	out->lacks_voters = growth_lacks_voters(replicator);
	out->quorum_index = replicator->quorum_index;
	server = network_member(replicator, out->leader);
	/* A non-voter starts no election, so its core keeps a lost leader. */
	if (server != NULL && (out->is_leader_up || is_voter(replicator)))
		out->leader_name = server->name;
}

void
replicator_status(struct replicator *replicator, struct replicator_status *out)
{
	const struct replica *replica =
	    bootstrap_replica(replicator->bootstrap);

	*out = (struct replicator_status){
	    .role = role_of(replicator),
	    .id = replica->id,
	    .incarnation = replicator->incarnation,
	    .leader_name = "",
	    .handed_index = replicator->handed_index,
	    .pending_bytes = replicator->submissions.bytes,
	    .hello = replicator_own_hello(replicator),
	    .written_ms = bootstrap_own_data(replicator->bootstrap)->written_ms,
	};
	if (replica->is_formed)
		memcpy(out->cluster_id, replica->charter.cluster_id,
		    CLUSTER_ID_BYTES);
	if (replicator->core != NULL)
		describe_core(replicator, out);
}

uint64_t
replicator_quorum_index(const struct replicator *replicator)
{
	return replicator->quorum_index;
}
