/* host - what the core has done for it: the disk, the time, the frames. */
#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/ipc/lease_page.h"
#include "common/os/random.h"
#include "replicator/node/replicator_private.h"
#include "replicator/node/truncation.h"

#define FRAME_BYTES_MAX ((size_t)1 << 20)
/*
 * After which a leader sends a snapshot again: it is small, and who got it may
 * have died since.
 */
#define INSTALL_TIMEOUT_MS 1000

/* Heartbeats and votes are smaller. */
#define SMALL_FRAME_BYTES 65536

/* Frames up to this size are too small to fill a disk quickly. */
#define TINY_FRAME_BYTES 4096

#define WARN_INTERVAL_MS 10000

/* For so long after its last question a node is taken to wait for more. */
#define WAITING_MS 1000

/* What the core asks for */

static enum status
save_vote(void *context, uint64_t term, uint64_t voted_for, struct error *err)
{
	struct replicator *replicator = context;

	if (entry_log_save_vote(replicator->log, term, voted_for, err) !=
	    STATUS_OK)
		return err->code;
	/* A sole voter leads at once. */
	if (replicator->is_starting)
		entry_log_wait(replicator->log);
	return STATUS_OK;
}

/*
 * What is committed is never cut off, unless a majority has lost its disks, and
 * goes on without. Then this server may have the only copy. After a start it
 * knows that from its tables and its commit hint.
 */
static enum status
check_cut(struct replicator *replicator, uint64_t index, struct error *err)
{
	uint64_t last = entry_log_last_index(replicator->log);
	uint64_t handed = replicator->handed_index;

	if (index > last)
		return STATUS_OK;
	if (index > handed) {
		log_event(LOG_WARN, "entries_cut",
		    "first=%" PRIu64 " last=%" PRIu64
		    " text=\"these entries conflict with the leader's log\"",
		    index, last);
		return STATUS_OK;
	}
	/* The store goes no further, and a new one takes its place. */
	if (divergence_note(replicator, index - 1, err) != STATUS_OK)
		return err->code;
	return error_set(err, STATUS_CONFLICT,
	    "log diverged: this node has acknowledged entries %" PRIu64
	    " to %" PRIu64 ", which the cluster lacks",
	    index, last < handed ? last : handed);
}

static enum status
check_entry(const struct replicator *replicator, uint64_t index,
    const struct log_entry *entry, struct error *err)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;

	if (entry->kind == LOG_ENTRY_COMMANDS &&
	    handlers->check_entry != NULL &&
	    handlers->check_entry(handlers->context, entry->data, err) !=
		STATUS_OK)
		return error_wrap(err, "log: entry %" PRIu64, index);
	return STATUS_OK;
}

static enum status
append(void *context, uint64_t index, const struct log_entry *entries,
    size_t count, struct error *err)
{
	struct replicator *replicator = context;

	if (check_cut(replicator, index, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < count; i++)
		if (check_entry(replicator, index + i, &entries[i], err) !=
		    STATUS_OK)
			return err->code;
	if (replicator->recovered_index >= index)
		replicator->recovered_index = index - 1;
	divergence_on_append(replicator, index);
	return entry_log_append(replicator->log, index, entries, count, err);
}

static enum status
entry_at(
    void *context, uint64_t index, struct log_entry *out, struct error *err)
{
	struct replicator *replicator = context;

	if (replicator->is_starting)
		entry_log_give_back(replicator->log);
	return entry_log_entry(replicator->log, index, out, err);
}

static enum status
install(void *context, const struct snapshot *snapshot, struct error *err)
{
	struct replicator *replicator = context;

	/* host_receive() lets no frame through before that. */
	CHECK(snapshot->index <= replicator->durable_index);
	log_event(LOG_INFO, "log_begins_anew",
	    "first=%" PRIu64 " applied=%" PRIu64, snapshot->index + 1,
	    replicator->handed_index);
	return entry_log_install(replicator->log, snapshot, err);
}

static void
commit(void *context, uint64_t index)
{
	struct replicator *replicator = context;

	replicator_wake(replicator);
}

static void
send_frame(void *context, uint64_t to, struct slice frame, bool is_behind)
{
	struct replicator *replicator = context;

	if (!elections_pass(&replicator->elections, frame))
		return;
	contacts_send(replicator, to, ENVELOPE_FRAME, frame, is_behind);
	entry_log_give_back(replicator->log);
}

/* Bytes of what was sent to it that are still here. */
static size_t
waiting(void *context, uint64_t to)
{
	const struct replicator *replicator = context;
	size_t number = contacts_find(replicator, to);
	struct transport_peer_status status;

	if (number == TRANSPORT_PEERS_MAX)
		return 0;
	transport_peer_status(replicator->transport, number, &status);
	return status.queued_bytes;
}

/* Before anything is said that others could conclude more from. */
static void
on_lease(void *context, const struct core_lease *lease)
{
	struct replicator *replicator = context;

	if (replicator->options.lease_page != NULL &&
	    !replicator->is_superseded)
		lease_page_update(replicator->options.lease_page,
		    lease->commit_index, lease->lease_ms);
}

/* Start and end */

static void
on_disk(void *context)
{
	struct replicator *replicator = context;

	loop_wake_send(replicator->disk_wake);
}

/* The mark is on disk: now what is before it may go. */
static enum status
finish_truncation(struct replicator *replicator, struct error *err)
{
	uint64_t index = replicator->marked_index;

	replicator->marked_index = 0;
	if (core_snapshot(replicator->core, replicator_now_ms(replicator),
		index, SLICE_EMPTY, 0, err) != STATUS_OK)
		return err->code;
	log_event(LOG_DEBUG, "log_truncated", "first=%" PRIu64,
	    core_first_index(replicator->core));
	return entry_log_release(
	    replicator->log, core_first_index(replicator->core), err);
}

static enum status
take_event(struct replicator *replicator, enum entry_log_event event,
    struct error *err)
{
	uint64_t now_ms = replicator_now_ms(replicator);

	switch (event) {
	case ENTRY_LOG_APPENDED:
		return core_persisted(replicator->core, now_ms, err);
	case ENTRY_LOG_SAVED:
		return finish_truncation(replicator, err);
	case ENTRY_LOG_INSTALLED:
		return core_installed(replicator->core, now_ms, err);
	case ENTRY_LOG_VOTED:
		core_saved(replicator->core);
		break;
	case ENTRY_LOG_NOTHING:
		break;
	}
	return STATUS_OK;
}

static enum status
follow_disk(struct replicator *replicator, struct error *err)
{
	for (;;) {
		enum entry_log_event event;

		if (entry_log_next(replicator->log, &event, err) != STATUS_OK)
			return err->code;
		if (event == ENTRY_LOG_NOTHING)
			return STATUS_OK;
		if (take_event(replicator, event, err) != STATUS_OK)
			return err->code;
	}
}

static void
on_wake(void *context)
{
	struct replicator *replicator = context;
	struct error err;

	/* The first writes may be done before the core is there. */
	if (replicator->core == NULL || replicator->failure.code != STATUS_OK)
		return;
	if (follow_disk(replicator, &err) != STATUS_OK)
		replicator_fail(replicator, &err);
	replicator_wake(replicator);
}

/* Whether other members may have what neither store nor log have here. */
static bool
has_others(const struct replicator *replicator)
{
	/* Without a snapshot the log has all entries, and nobody is needed. */
	return entry_log_snapshot(replicator->log)->configuration.count > 1;
}

/*
 * Of a server that has joined with a copy of what its cluster was founded with:
 * its log has the charter's entry alone, and is yet to begin behind that.
 */
static bool
has_bootstrap_copy(const struct replicator *replicator)
{
	const struct replica *replica =
	    bootstrap_replica(replicator->bootstrap);

	return !charter_has(&replica->charter, replica->id) &&
	    entry_log_last_index(replicator->log) == 1 &&
	    entry_log_first_index(replicator->log) == 1;
}

static enum status
open_log(struct replicator *replicator, struct error *err)
{
	struct entry_log_options options = {
	    .fs = replicator->options.fs,
	    .segment_bytes = replicator->options.segment_bytes,
	    .spares_max = replicator->options.spares_max,
	    .kept_bytes_max = replicator->options.kept_bytes_max,
	    .held_bytes_max = replicator->options.held_bytes_max,
	    .on_done = on_disk,
	    .context = replicator,
	};
	uint64_t applied = replicator->options.applied_index;
	uint64_t first;
	uint64_t last;

	replicator->disk_wake =
	    loop_wake_create(replicator->loop, on_wake, replicator);
	if (first_log_open(bootstrap_replica(replicator->bootstrap),
		replicator->directory, &replicator->place, &options,
		&replicator->log, err) != STATUS_OK)
		return err->code;
	first = entry_log_first_index(replicator->log);
	last = entry_log_last_index(replicator->log);
	replicator->elections.opened_index = last;
	if ((applied > last && applied > replicator->options.adopted_index &&
		!has_bootstrap_copy(replicator)) ||
	    (applied + 1 < first && !has_others(replicator)))
		return error_set(err, STATUS_CORRUPT,
		    "the store has applied entry %" PRIu64
		    ", but the log has entries %" PRIu64 " to %" PRIu64,
		    applied, first, last);
	log_event(LOG_INFO, "log_opened",
	    "first=%" PRIu64 " last=%" PRIu64 " applied=%" PRIu64, first, last,
	    applied);
	return STATUS_OK;
}

static enum status
check_unapplied(struct replicator *replicator, struct error *err)
{
	struct entry_log *log = replicator->log;
	struct log_entry entry;

	for (uint64_t index = u64_max(replicator->options.applied_index + 1,
		 entry_log_first_index(log));
	     index <= entry_log_last_index(log); index++) {
		if (entry_log_entry(log, index, &entry, err) != STATUS_OK ||
		    check_entry(replicator, index, &entry, err) != STATUS_OK)
			return err->code;
		entry_log_give_back(log);
	}
	return STATUS_OK;
}

static enum status
start_core(struct replicator *replicator, struct error *err)
{
	const struct cluster_settings *settings = &replicator->options.settings;
	struct core_options options = {
	    .id = bootstrap_replica(replicator->bootstrap)->id,
	    .name = replicator->name,
	    .election_timeout_ms = settings->election_timeout_ms,
	    .heartbeat_ms = settings->heartbeat_ms,
	    .install_timeout_ms = INSTALL_TIMEOUT_MS,
	    .frame_bytes_max = FRAME_BYTES_MAX,
	};
	struct core_host host = {
	    .context = replicator,
	    .save_vote = save_vote,
	    .append = append,
	    .entry = entry_at,
	    .install = install,
	    .commit = commit,
	    .send = send_frame,
	    .waiting = waiting,
	    .on_lease = on_lease,
	};
	struct core_durable durable = {
	    .term = entry_log_vote(replicator->log).term,
	    .voted_for = entry_log_vote(replicator->log).voted_for,
	    .snapshot = *entry_log_snapshot(replicator->log),
	    .first_index = entry_log_first_index(replicator->log),
	    .last_index = entry_log_last_index(replicator->log),
	};
	enum status status;

	random_fill(&options.seed, sizeof(options.seed));
	replicator->elections.survey = memory_survey;
	replicator->elections.context = replicator;
	replicator->elections.heartbeat_ms = settings->heartbeat_ms;
	replicator->is_starting = true;
	status = core_create(&options, &host, &durable,
	    replicator_now_ms(replicator), &replicator->core, err);
	replicator->is_starting = false;
	replicator->elections.core = replicator->core;
	return status;
}

/* Returns how far the log was committed before this start, or 0. */
static uint64_t
recover_commit_index(struct replicator *replicator)
{
	struct commit_hint hint = commit_hint_read(replicator->options.fs,
	    replicator->directory, replicator->place.owner);
	uint64_t first = entry_log_first_index(replicator->log);
	struct log_entry entry;
	struct error ignored;

	if (hint.index == 0 || replicator->diverged_index != 0 ||
	    hint.index > entry_log_last_index(replicator->log))
		return 0;
	if (hint.index < first)
		return first - 1;
	/* Logs with an entry of the same index and term agree up to it. */
	return entry_log_entry(replicator->log, hint.index, &entry, &ignored) ==
		    STATUS_OK &&
		entry.term == hint.term
	    ? hint.index
	    : 0;
}

static void
start_hints(struct replicator *replicator)
{
	struct server self = {
	    .id = bootstrap_replica(replicator->bootstrap)->id,
	    .role = SERVER_VOTER};

	memcpy(self.name, replicator->name, sizeof(replicator->name));
	replicator->recovered_index = recover_commit_index(replicator);
	replicator->hint_writer = hint_writer_create(replicator->options.fs,
	    replicator->directory, &self, replicator->place.owner);
}

enum status
host_start(struct replicator *replicator, struct error *err)
{
	if (open_log(replicator, err) != STATUS_OK ||
	    check_unapplied(replicator, err) != STATUS_OK)
		return err->code;
	divergence_begin(replicator);
	start_hints(replicator);
	if (start_core(replicator, err) != STATUS_OK)
		return err->code;
	/* What the start itself has written may be done already. */
	loop_wake_send(replicator->disk_wake);
	network_update(replicator);
	replicator_wake(replicator);
	return STATUS_OK;
}

void
host_stop(struct replicator *replicator)
{
	core_close(replicator->core);
	replicator->core = NULL;
	hint_writer_close(replicator->hint_writer);
	replicator->hint_writer = NULL;
	buffer_deinit(&replicator->held_frame);
	entry_log_close(replicator->log);
	replicator->log = NULL;
	loop_wake_close(replicator->disk_wake);
	replicator->disk_wake = NULL;
}

/* Events */

/*
 * No heartbeat gets past something large, and when that is here another leader
 * may have been elected for the silence: so as long as it comes, and for an
 * election timeout more, there is no silence.
 */
uint64_t
host_listen(struct replicator *replicator)
{
	struct core *core = replicator->core;
	uint64_t leader = elections_leader(&replicator->elections);
	uint64_t before = replicator->arriving_bytes;
	uint64_t until_ms = replicator_now_ms(replicator) + BOOTSTRAP_TICK_MS +
	    replicator->options.settings.election_timeout_ms;

	replicator->arriving_bytes = 0;
	if (leader != 0 && core_state(core) != CORE_LEADER)
		replicator->arriving_bytes =
		    transport_receiving(replicator->transport, leader);
	if (replicator->arriving_bytes == 0 ||
	    replicator->arriving_bytes == before)
		return 0;
	elections_wait(&replicator->elections, until_ms);
	return leader;
}

static bool
is_majority_up(struct replicator *replicator)
{
	struct replicator_member member;
	size_t up_count = 0;

	for (size_t i = 0; replicator_member(replicator, i, &member); i++)
		up_count += member.server->role == SERVER_VOTER && member.is_up;
	return 2 * up_count >
	    configuration_voter_count(core_configuration(replicator->core));
}

/* A former leader that still runs sends no heartbeats, but it sends HELLOs. */
static bool
is_leader_stalled(const struct replicator *replicator, uint64_t now_ms)
{
	size_t number =
	    contacts_find(replicator, core_leader(replicator->core));

	return number != TRANSPORT_PEERS_MAX &&
	    contacts_is_up(replicator, number) &&
	    replicator->contacts[number].hello_ms + BOOTSTRAP_TICK_MS < now_ms;
}

/*
 * The election timeout also paces the rounds of an election, so a test does not
 * stretch it. It only never ends a term while the members count as up.
 */
static bool
test_keeps_leader(struct replicator *replicator, uint64_t now_ms)
{
	if (!failure_timeout_is_stretched(SILENCE_OF_MEMBER))
		return false;
	return core_state(replicator->core) == CORE_LEADER
	    ? is_majority_up(replicator)
	    : is_leader_stalled(replicator, now_ms);
}

enum status
host_timeout(struct replicator *replicator, struct error *err)
{
	uint64_t now_ms;

	if (!elections_time_out(&replicator->elections))
		return STATUS_OK;
	now_ms = replicator_now_ms(replicator);
	if (test_keeps_leader(replicator, now_ms))
		core_restart_election_timer(replicator->core, now_ms);
	return core_timeout(replicator->core, now_ms, err);
}

static void
warn_of_frame(struct replicator *replicator, uint64_t from, const char *why)
{
	uint64_t suppressed;

	replicator->limiter.interval_ms = WARN_INTERVAL_MS;
	if (log_limiter_pass(&replicator->limiter,
		replicator_now_ms(replicator), &suppressed))
		log_event(LOG_WARN, "frame_refused",
		    "from=%016" PRIx64 " text=\"%s\" suppressed=%" PRIu64, from,
		    why, suppressed);
}

/*
 * A snapshot is installed when who applies has what it stands for: then only
 * the log changes, and this server is away from its duties for no longer than
 * that takes.
 */
static void
hold_frame(struct replicator *replicator, uint64_t from, struct slice frame)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;

	buffer_replace(&replicator->held_frame, frame);
	replicator->held_from = from;
	handlers->on_behind(handlers->context, core_frame_installs(frame));
}

enum status
host_install_held(struct replicator *replicator, struct error *err)
{
	struct buffer frame = replicator->held_frame;
	enum status status;

	if (buffer_size(&frame) == 0 ||
	    core_frame_installs(buffer_slice(&frame)) >
		replicator->durable_index)
		return STATUS_OK;
	replicator->held_frame = (struct buffer){0};
	status = host_receive(
	    replicator, replicator->held_from, buffer_slice(&frame), err);
	buffer_deinit(&frame);
	return status;
}

/* For what the disk has yet to take. */
static bool
has_room(const struct replicator *replicator)
{
	return entry_log_waiting_bytes(replicator->log) <=
	    replicator->options.waiting_bytes_max;
}

/*
 * The store slows down when its disk runs short, and the log must not run ahead
 * of it. Stored but uncommitted entries do not count: a commit may need more.
 */
static bool
is_store_far_behind(const struct replicator *replicator)
{
	const struct entry_log *log = replicator->log;
	uint64_t limit = replicator->options.unapplied_bytes_max;
	uint64_t unapplied = u64_excess(
	    entry_log_bytes_behind(log, replicator->handed_index),
	    entry_log_bytes_behind(log, core_commit_index(replicator->core)));

	return limit > 0 && unapplied + entry_log_waiting_bytes(log) > limit;
}

enum status
host_receive(struct replicator *replicator, uint64_t from, struct slice frame,
    struct error *err)
{
	struct error rejected;
	uint64_t ignored;

	if (from == replicator->leader && !core_frame_elects(frame, &ignored))
		replicator->leader_heard_ms = replicator_now_ms(replicator);
	/* It waits for its end. */
	if ((divergence_holds(replicator) && !replicator->has_begun_anew) ||
	    !elections_pass(&replicator->elections, frame))
		return STATUS_OK;
	if (core_frame_installs(frame) > replicator->durable_index) {
		hold_frame(replicator, from, frame);
		return STATUS_OK;
	}
	/* As if it had been lost on the way: it comes again. */
	if ((frame.size > SMALL_FRAME_BYTES && !has_room(replicator)) ||
	    (frame.size > TINY_FRAME_BYTES && is_store_far_behind(replicator)))
		return STATUS_OK;
	if (core_receive(replicator->core, replicator_now_ms(replicator), from,
		frame, &rejected, err) != STATUS_OK)
		return err->code;
	if (rejected.code != STATUS_OK)
		warn_of_frame(replicator, from, rejected.text);
	return STATUS_OK;
}

/*
 * Others hear of it with the next entries or the next heartbeat. Who has passed
 * a write on or asked for a read has clients waiting, and likely more to come.
 */
void
host_note_waiting(struct replicator *replicator, uint64_t id)
{
	size_t number = contacts_find(replicator, id);

	if (number != TRANSPORT_PEERS_MAX)
		replicator->contacts[number].waits_until_ms =
		    replicator_now_ms(replicator) + WAITING_MS;
}

enum status
host_tell(struct replicator *replicator, struct error *err)
{
	uint64_t now_ms = replicator_now_ms(replicator);

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		const struct contact *contact = &replicator->contacts[i];

		if (contact->is_used && contact->waits_until_ms > now_ms &&
		    core_tell_commit(replicator->core, contact->id, err) !=
			STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Up to where all have the log whom this node, as it leads, sends it to. */
static uint64_t
slowest_index(const struct replicator *replicator)
{
	struct core *core = replicator->core;
	const struct configuration *configuration = core_configuration(core);
	uint64_t slowest = UINT64_MAX;

	if (core_state(core) != CORE_LEADER)
		return slowest;
	for (size_t i = 0; i < configuration->count; i++) {
		const struct server *server = &configuration->servers[i];
		uint64_t match = core_match_index(core, server->id);

		if (match < slowest && server->role != SERVER_SPARE)
			slowest = match;
	}
	return slowest;
}

static uint64_t
pick_first(const struct replicator *replicator)
{
	const struct replicator_options *options = &replicator->options;
	const struct entry_log *log = replicator->log;
	uint64_t commit = core_commit_index(replicator->core);
	/* A member that stays behind must not fill this disk, too. */
	uint64_t bytes_max = replicator_space(replicator) == SPACE_OK
	    ? options->log_bytes_max
	    : options->log_bytes_min;
	uint64_t first;
	struct truncation_view view = {
	    .first_index = core_first_index(replicator->core),
	    .durable_index = u64_min(replicator->durable_index, commit),
	    .tail_index = entry_log_tail(log, options->log_bytes_min),
	    .bound_index = entry_log_tail(log, bytes_max),
	    .slowest_index = slowest_index(replicator),
	};

	first = truncation_pick(&view);
	/* Whatever the store has: it gets all that from another one. */
	if (replicator->has_begun_anew && first <= replicator->diverged_index &&
	    commit >= replicator->diverged_index)
		return replicator->diverged_index + 1;
	return entry_log_boundary(log, first);
}

enum status
host_truncate(struct replicator *replicator, struct error *err)
{
	struct core *core = replicator->core;
	struct snapshot snapshot;
	uint64_t first;

	if (core == NULL || replicator->marked_index != 0 ||
	    core_is_installing(core))
		return STATUS_OK;
	first = pick_first(replicator);
	if (first <= core_first_index(core))
		return STATUS_OK;
	/* The log begins right behind the snapshot, which needs no content. */
	if (core_describe(core, first - 1, &snapshot, err) != STATUS_OK)
		return err->code;
	replicator->marked_index = first - 1;
	return entry_log_save_snapshot(replicator->log, &snapshot, first, err);
}

enum status
replicator_propose(struct replicator *replicator,
    struct submission *const *submissions, size_t count)
{
	uint64_t now_ms = replicator_now_ms(replicator);
	struct slice entries[REPLICATOR_PROPOSE_MAX];
	uint64_t index;
	struct error err;

	CHECK(count > 0 && count <= REPLICATOR_PROPOSE_MAX);
	if (replicator->failure.code != STATUS_OK ||
	    !replicator_takes_part(replicator) ||
	    core_state(replicator->core) != CORE_LEADER)
		return STATUS_NOT_LEADER;
	if (!has_room(replicator) ||
	    replicator->submissions.bytes >
		replicator->options.pending_bytes_max)
		return STATUS_BUSY;
	for (size_t i = 0; i < count; i++) {
		entries[i] = submissions[i]->entry;
		if (entries[i].size == 0 ||
		    entries[i].size > LOG_ENTRY_BYTES_MAX)
			return STATUS_INVALID;
	}
	replicator_wake(replicator);
	switch (core_propose(
	    replicator->core, now_ms, entries, count, &index, &err)) {
	case STATUS_OK:
		break;
	case STATUS_UNAVAILABLE:
		/* It leads, and is about to hand that over. */
		return STATUS_NOT_LEADER;
	default:
		replicator_fail(replicator, &err);
		return STATUS_UNKNOWN;
	}
	for (size_t i = 0; i < count; i++) {
		submissions[i]->index = index + i;
		submissions[i]->term = core_term(replicator->core);
		submissions[i]->due_ms =
		    now_ms + replicator->options.submit_timeout_ms;
		submissions_add(&replicator->submissions, submissions[i]);
	}
	return STATUS_OK;
}
