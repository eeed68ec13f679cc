#include "workers/sharder/shard_link.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/client/moment.h"
#include "workers/sharder/row_update.h"
#include "workers/sharder/shard_contact.h"
#include "workers/sharder/shard_peer.h"
#include "workers/sharder/sharder_state.h"

/* A shorter problem, such as an election, is neither stored nor logged. */
#define GRACE_MS 2000u
/* Logins and handshakes are costly, so refused ones are retried slowly. */
#define RETRY_MS_MAX 4000u
/* A node that knows no leader for this long may be cut off. */
#define LEADERLESS_MS 1200u
#define LOG_INTERVAL_MS 60000u

struct shard_link {
	pthread_t thread;
	atomic_bool has_ended;
	struct sharder_state *state;
	const struct settings *settings;
	unsigned shard;
	struct link_work work;
	struct shard_info row; /* work.row, decoded */
	uint64_t row_sequence;
	struct shard_peer peer;
	char address[SHARD_ADDRESS_BYTES]; /* that was tried last */
	struct shard_report report; /* from the connected node */
	uint64_t read_map_version; /* of that node's map, when it was read */
	bool may_forward; /* the connected node has accepted `publish` */
	uint64_t
	    leave_ms; /* then, unless it knows a leader, another is tried */
	uint64_t retry_ms; /* no attempt to connect before this time */
	uint64_t retry_delay_ms;
	/* The current problem: */
	enum shard_problem problem;
	struct error cause;
	uint64_t failing_since_ms;
	enum shard_problem logged;
	struct log_limiter log_limiter;
};

/* Problems */

static bool
is_past_grace(const struct shard_link *link)
{
	return moment_ms() >= link->failing_since_ms + GRACE_MS;
}

static void
log_problem(struct shard_link *link)
{
	struct shard_info shown = {0};
	uint64_t suppressed;

	if (link->logged == link->problem)
		return;
	if (link->problem == SHARD_REACHED) {
		log_event(LOG_INFO, "shard_reached", "shard=%u address=%s",
		    link->shard, link->address);
		link->logged = SHARD_REACHED;
		return;
	}
	/* A planned restart of the shard's leader may outlast GRACE_MS. */
	if (link->problem == SHARD_UNREACHABLE &&
	    moment_ms() < link->failing_since_ms +
		    failure_timeout_of_restart_ms(SILENCE_OF_SHARD))
		return;
	/* A shard that comes and goes is logged once in an interval. */
	if (!is_past_grace(link) ||
	    (link->problem == SHARD_UNREACHABLE &&
		!log_limiter_pass(
		    &link->log_limiter, moment_ms(), &suppressed)))
		return;
	shard_info_set_problem(&shown, link->problem, 0, link->cause.text);
	log_event(LOG_WARN, "shard_not_reached",
	    "shard=%u problem=%s reason=\"%s\"", link->shard,
	    shard_problem_name(link->problem), shown.problem_text);
	link->logged = link->problem;
}

static void
set_problem(struct shard_link *link, enum shard_problem problem,
    const struct error *err)
{
	if (link->problem == SHARD_REACHED)
		link->failing_since_ms = moment_ms();
	link->problem = problem;
	if (problem != SHARD_REACHED)
		link->cause = *err;
	log_problem(link);
}

/* Connecting */

static void
disconnect_peer(struct shard_link *link)
{
	shard_peer_disconnect(&link->peer);
	shard_report_deinit(&link->report);
	link->read_map_version = 0;
	link->may_forward = false;
}

/* A map that may be stale is read again by the next poll. */
static void
pass_on_map(struct shard_link *link, bool is_current)
{
	struct shard_answer answer = {.is_current = is_current};

	if (!shard_contact_read_answer(
		&link->peer, &link->report, link->work.own_shard, &answer))
		return;
	sharder_state_post_answer(link->state, link->shard, &answer);
	/* A node that starts wins no tie, but may win it afterwards. */
	if (is_current && link->work.is_leader && !link->report.is_starting)
		link->read_map_version = link->report.map_version;
}

static enum shard_problem
fetch_report(struct shard_link *link, bool with_map, struct error *err)
{
	enum shard_problem problem;
	bool is_current;

	shard_report_deinit(&link->report);
	problem =
	    shard_peer_describe(&link->peer, with_map, &link->report, err);
	if (problem != SHARD_REACHED)
		return problem;
	problem = row_update_check(&link->row, &link->report, err);
	is_current =
	    problem == SHARD_REACHED && row_update_has_leader(&link->report);
	if (is_current)
		link->leave_ms = moment_ms() + LEADERLESS_MS;
	if (problem != SHARD_REACHED && problem != SHARD_UNREACHABLE)
		return problem;
	if (with_map)
		pass_on_map(link, is_current);
	if (link->work.is_leader && link->work.is_permitted &&
	    !shard_set_has(&link->report.known, link->work.own_shard))
		shard_contact_introduce(
		    &link->peer, &link->report, link->state);
	return problem;
}

/* A node without a leader takes messages, but does not refresh the row. */
static void
note_connected(struct shard_link *link)
{
	struct error err;

	link->retry_delay_ms = 0;
	if (row_update_has_leader(&link->report)) {
		set_problem(link, SHARD_REACHED, NULL);
		return;
	}
	error_set(&err, STATUS_UNAVAILABLE, "%s: the node knows no leader",
	    link->address);
	set_problem(link, SHARD_UNREACHABLE, &err);
}

static enum shard_problem
try_address(struct shard_link *link, struct slice address, struct error *err)
{
	enum shard_problem problem;

	snprintf(link->address, sizeof(link->address), "%.*s",
	    (int)address.size, (const char *)address.data);
	problem =
	    shard_peer_connect(&link->peer, link->settings, link->address, err);
	if (problem == SHARD_REACHED)
		problem = fetch_report(link, true, err);
	link->leave_ms = moment_ms() + LEADERLESS_MS;
	if (problem == SHARD_REACHED)
		return problem;
	disconnect_peer(link);
	if (strstr(err->text, link->address) == NULL)
		error_wrap(err, "%s", link->address);
	return problem;
}

static void
delay_retry(struct shard_link *link)
{
	link->retry_delay_ms = link->problem == SHARD_UNREACHABLE
	    ? 0
	    : backoff_next(link->retry_delay_ms, SHARDER_POLL_MS, RETRY_MS_MAX);
	link->retry_ms = sharder_state_next_poll_ms() + link->retry_delay_ms;
	sharder_state_drop_messages(link->state, link->shard);
}

/* Tries each address once. The one that has just failed comes last. */
static bool
connect_peer(struct shard_link *link)
{
	struct error cause = {.code = STATUS_UNAVAILABLE,
	    .text = "no address of the shard is known"};
	enum shard_problem worst = SHARD_UNREACHABLE;
	struct shard_addresses addresses;
	size_t first = 0;

	shard_peer_list_addresses(&link->row, &addresses);
	for (size_t i = 0; i < addresses.count; i++)
		if (slice_equal(
			addresses.list[i], slice_of_string(link->address)))
			first = i + 1;
	for (size_t i = 0; i < addresses.count; i++) {
		struct error err;
		enum shard_problem problem = try_address(
		    link, addresses.list[(first + i) % addresses.count], &err);

		if (problem == SHARD_REACHED)
			return true;
		if (i == 0 || problem > worst) {
			worst = problem;
			cause = err;
		}
	}
	set_problem(link, worst, &cause);
	delay_retry(link);
	return false;
}

/*
 * Makes the connection ready for messages. A user that may not forward them is
 * a problem, but its connection still refreshes the row.
 */
static bool
prepare_forwarding(struct shard_link *link)
{
	struct error err;
	enum shard_problem problem = shard_peer_prepare(&link->peer, &err);

	link->may_forward = problem == SHARD_REACHED;
	if (problem == SHARD_REACHED) {
		note_connected(link);
		return true;
	}
	error_wrap(&err, "%s", link->address);
	set_problem(link, problem, &err);
	if (problem != SHARD_LOGIN_REFUSED)
		disconnect_peer(link);
	return false;
}

/* The row */

static void
propose_if_changed(struct shard_link *link, const struct shard_info *wanted)
{
	struct buffer bytes = {0};

	shard_info_encode(wanted, &bytes);
	if (!slice_equal(
		buffer_slice(&bytes), buffer_slice(&link->work.row.bytes)))
		sharder_state_propose(link->state, wanted, link->row_sequence);
	buffer_deinit(&bytes);
}

/* A stored problem is rewritten only when its kind changes. */
static void
propose_row(struct shard_link *link)
{
	const struct shard_info *row = &link->row;
	struct shard_info wanted = *row; /* borrows */

	/* A node that is starting may yet turn out to be a copy. */
	if (link->report.is_starting)
		return;
	if (row_update_has_leader(&link->report)) {
		row_update_keep_addresses(row, &link->report.info);
		wanted.table = link->report.info.table;
		wanted.generation =
		    u64_max(row->generation, link->report.info.generation);
		wanted.term = link->report.info.term;
		wanted.nodes = link->report.info.nodes;
		wanted.node_count =
		    link->report.info.node_count - link->report.is_non_voter;
	}
	if (link->problem == SHARD_REACHED)
		shard_info_set_problem(&wanted, SHARD_REACHED, 0, "");
	else if (link->problem != row->problem && is_past_grace(link))
		shard_info_set_problem(&wanted, link->problem,
		    row->problem != SHARD_REACHED
			? row->problem_since_ms
			: clock_wall_ms(&clock_system) -
			    (moment_ms() - link->failing_since_ms),
		    link->cause.text);
	propose_if_changed(link, &wanted);
}

static bool
knows_other_shards(const struct shard_link *link)
{
	for (size_t i = 0; i < sizeof(link->work.known.bits); i++)
		if ((link->report.known.bits[i] & ~link->work.known.bits[i]) !=
		    0)
			return true;
	return false;
}

static bool
needs_map(const struct shard_link *link)
{
	return link->report.map_version != link->read_map_version ||
	    knows_other_shards(link);
}

static void
propose_unknown_shards(struct shard_link *link)
{
	const struct shard_map *map = &link->report.map;

	for (size_t i = 0; i < map->count; i++) {
		struct shard_info *row = &map->shards[i];

		if (shard_set_has(&link->work.known, row->table->shard) ||
		    memcmp(row->table->deployment_id,
			link->row.table->deployment_id,
			DEPLOYMENT_ID_BYTES) != 0)
			continue;
		shard_info_set_problem(row, SHARD_REACHED, 0, "");
		sharder_state_propose(link->state, row, 0);
	}
}

static void
poll_shard(struct shard_link *link)
{
	bool may_retry = moment_ms() >= link->retry_ms;
	struct error ignored;
	bool is_failing;

	if (link->peer.client != NULL &&
	    (fetch_report(link, needs_map(link), &ignored) != SHARD_REACHED ||
		moment_ms() >= link->leave_ms)) {
		disconnect_peer(link);
		may_retry = true;
	}
	if (link->may_forward)
		note_connected(link);
	else if (may_retry &&
	    (link->peer.client != NULL || connect_peer(link)) &&
	    !prepare_forwarding(link))
		delay_retry(link);
	is_failing = !row_update_has_leader(&link->report);
	sharder_state_set_failing(link->state, link->shard, is_failing);
	/* The owner check forgets what such a shard has said. */
	if (is_failing)
		link->read_map_version = 0;
	if (!link->work.is_leader)
		return;
	propose_unknown_shards(link);
	propose_row(link);
}

/* Messages */

static void
forward_batch(struct shard_link *link)
{
	struct message_batch batch;
	enum shard_problem problem;
	struct error err;

	/* A node may have closed an idle connection; that loses no message. */
	if ((link->peer.client == NULL || !prepare_forwarding(link)) &&
	    (link->peer.client != NULL || !connect_peer(link) ||
		!prepare_forwarding(link))) {
		if (link->retry_ms <= moment_ms())
			delay_retry(link);
		return;
	}
	sharder_state_take_batch(link->state, link->shard, &batch);
	problem =
	    shard_peer_publish(&link->peer, buffer_slice(&batch.bytes), &err);
	sharder_state_end_batch(link->state, &batch, problem == SHARD_REACHED);
	if (problem != SHARD_REACHED) {
		set_problem(link, problem, &err);
		disconnect_peer(link);
	}
}

/* The thread */

static void
reload_row(struct shard_link *link)
{
	struct error ignored;

	if (link->row_sequence == link->work.row.sequence)
		return;
	link->row_sequence = link->work.row.sequence;
	shard_info_deinit(&link->row);
	/* The map keeper publishes only rows that it has decoded. */
	CHECK(shard_info_decode(buffer_slice(&link->work.row.bytes), &link->row,
		  &ignored) == STATUS_OK);
	/* The new row may have the remedy, or name another instance. */
	link->retry_ms = 0;
	if (link->peer.client != NULL &&
	    row_update_check(&link->row, &link->report, &ignored) !=
		SHARD_REACHED)
		disconnect_peer(link);
}

static void *
run_link(void *context)
{
	struct shard_link *link = context;
	uint64_t poll_ms = 0;

	for (;;) {
		bool may_retry = moment_ms() >= link->retry_ms;

		sharder_state_await(
		    link->state, link->shard, poll_ms, may_retry, &link->work);
		if (!link->work.is_wanted)
			break;
		reload_row(link);
		if (!link->work.is_leader)
			link->read_map_version = 0;
		if (moment_ms() >= poll_ms) {
			/* A follower only finds out whether it can connect. */
			if (link->work.is_leader || poll_ms == 0 ||
			    link->problem != SHARD_REACHED)
				poll_shard(link);
			poll_ms = sharder_state_next_poll_ms();
		} else if (!may_retry) {
			/* Only a stop ends the wait early. */
			sharder_state_drop_messages(link->state, link->shard);
		}
		if (link->work.has_messages && moment_ms() >= link->retry_ms)
			forward_batch(link);
	}
	disconnect_peer(link);
	shard_info_deinit(&link->row);
	buffer_deinit(&link->work.row.bytes);
	atomic_store(&link->has_ended, true);
	return NULL;
}

struct shard_link *
shard_link_start(struct sharder_state *state, const struct settings *settings,
    unsigned shard)
{
	struct shard_link *link = mem_new(sizeof(*link));

	link->state = state;
	link->settings = settings;
	link->shard = shard;
	link->log_limiter.interval_ms = LOG_INTERVAL_MS;
	if (!sharder_state_start_thread(&link->thread, run_link, link)) {
		mem_free(link);
		link = NULL;
	}
	return link;
}

bool
shard_link_has_ended(struct shard_link *link)
{
	return atomic_load(&link->has_ended);
}

void
shard_link_close(struct shard_link *link)
{
	if (link == NULL)
		return;
	CHECK(pthread_join(link->thread, NULL) == 0);
	mem_free(link);
}
