#include "workers/sharder/map_keeper.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/command/system_keys.h"
#include "common/log/log.h"
#include "common/client/client.h"
#include "common/client/moment.h"
#include "common/client/shard_call.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "workers/sharder/move_runner.h"
#include "workers/sharder/old_watch.h"
#include "workers/sharder/owner_check.h"
#include "workers/sharder/row_update.h"
#include "workers/sharder/shard_link.h"
#include "workers/sharder/shard_peer.h"
#include "workers/sharder/sharder_state.h"

/* A worker that starts or restarts is not worth a warning. */
#define GRACE_MS 10000u
#define LOG_INTERVAL_MS 60000u
/* Clients wait for a node that starts, unless it has failed for GRACE_MS. */
#define START_POLL_MS 25u

struct map_keeper {
	pthread_t thread;
	atomic_bool has_ended;
	struct sharder_state *state;
	const struct settings *settings;
	struct owner_check *check;
	struct old_watch *old_watch;
	struct client *client; /* NULL: not connected */
	struct shard_report report; /* of this node */
	bool has_rows; /* they are those of report.map_version */
	/* A tombstone, or a malformed or foreign row, has only its sequence. */
	struct stored_row rows[SHARD_NUMBER_MAX + 1];
	struct shard_set removed; /* the shards with a tombstone */
	struct shard_link *links[SHARD_NUMBER_MAX + 1];
	struct move_runner *runner; /* NULL: none runs */
	uint64_t runner_sequence; /* of the slot table when it started */
	uint64_t idle_sequence; /* of a slot table that leaves it no work */
	uint64_t succeeded_ms;
	struct log_limiter log_limiter;
};

/* Returns this shard's number, or 0 if the store has not joined. */
static unsigned
get_own_shard(const struct shard_report *report)
{
	return report->serves_keys && report->info.table != NULL
	    ? report->info.table->shard
	    : 0;
}

/* Reading */

static void
add_row(struct map_keeper *keeper, const struct frame_entry *entry)
{
	char key[SHARD_ROW_KEY_BYTES];
	struct shard_info info;
	struct error ignored;
	unsigned shard = 1;

	while (!slice_equal(entry->key, shard_row_key(shard, key)))
		if (++shard > SHARD_NUMBER_MAX)
			return;
	keeper->rows[shard].sequence = entry->sequence;
	if (shard_info_decode(entry->value, &info, &ignored) == STATUS_OK &&
	    info.table->shard == shard &&
	    memcmp(info.table->deployment_id,
		keeper->report.info.table->deployment_id,
		DEPLOYMENT_ID_BYTES) == 0) {
		if (shard_info_is_tombstone(&info))
			shard_set_add(&keeper->removed, shard);
		else
			buffer_append_slice(
			    &keeper->rows[shard].bytes, entry->value);
	}
	shard_info_deinit(&info);
}

/* A clone has its original's records, which name another deployment. */
static void
add_old_address(struct map_keeper *keeper, const struct frame_entry *entry)
{
	struct slice address = entry->key;

	if (text_take(&address, SHARD_OLD_KEY_PREFIX) &&
	    slice_equal(entry->value,
		slice_of(keeper->report.info.table->deployment_id,
		    DEPLOYMENT_ID_BYTES)))
		old_watch_add(keeper->old_watch, address, entry->ttl_ms);
}

static void
clear_rows(struct map_keeper *keeper)
{
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		buffer_deinit(&keeper->rows[i].bytes);
		keeper->rows[i] = (struct stored_row){0};
	}
	keeper->removed = (struct shard_set){0};
}

static enum status
scan_rows(struct map_keeper *keeper, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .flags = FRAME_CONSISTENCY_LOCAL | FRAME_WITH_TYPES,
	    .database = SYSTEM_DATABASE,
	    .start = slice_of_string(SHARD_KEY_PREFIX),
	    .end = slice_of_string(SHARD_KEYS_END)};
	struct frame_reply reply;
	struct frame_entry entry;

	do {
		/* This encodes the request before it drops the last reply. */
		if (client_call(keeper->client, &request, &reply, err) !=
		    STATUS_OK)
			return err->code;
		while (frame_reply_next_entry(&reply.list, &entry)) {
			add_row(keeper, &entry);
			add_old_address(keeper, &entry);
		}
		request.start = reply.next;
	} while (reply.more);
	return STATUS_OK;
}

static enum status
read_node(struct map_keeper *keeper, struct error *err)
{
	struct shard_report report;

	if (shard_call(keeper->client, FRAME_CONSISTENCY_LOCAL, &report, err) !=
	    STATUS_OK)
		return err->code;
	keeper->has_rows &= report.map_version == keeper->report.map_version &&
	    get_own_shard(&report) == get_own_shard(&keeper->report);
	shard_report_deinit(&keeper->report);
	keeper->report = report;
	sharder_state_set_leader(keeper->state, report.is_leader);
	if (keeper->has_rows)
		return STATUS_OK;
	clear_rows(keeper);
	if (get_own_shard(&report) != 0 && scan_rows(keeper, err) != STATUS_OK)
		return err->code;
	keeper->has_rows = true;
	sharder_state_set_rows(
	    keeper->state, get_own_shard(&report), keeper->rows);
	return STATUS_OK;
}

static enum status
start_links(struct map_keeper *keeper, struct error *err)
{
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		struct shard_link **link = &keeper->links[i];

		if (*link != NULL && shard_link_has_ended(*link)) {
			shard_link_close(*link);
			*link = NULL;
		}
		if (*link != NULL || i == get_own_shard(&keeper->report) ||
		    buffer_size(&keeper->rows[i].bytes) == 0)
			continue;
		*link = shard_link_start(keeper->state, keeper->settings, i);
		if (*link == NULL)
			return error_set(err, STATUS_LIMITED,
			    "cannot start a thread for shard %u", i);
	}
	return STATUS_OK;
}

/* Every move and every purge begins with a change of the slot table. */
static enum status
start_runner(struct map_keeper *keeper, struct error *err)
{
	const struct shard_report *report = &keeper->report;

	if (keeper->runner != NULL && move_runner_has_ended(keeper->runner)) {
		if (move_runner_close(keeper->runner))
			keeper->idle_sequence = keeper->runner_sequence;
		keeper->runner = NULL;
	}
	if (keeper->runner != NULL || !report->is_leader ||
	    owner_check_is_starting(keeper->check) ||
	    get_own_shard(report) == 0 ||
	    report->table_sequence == keeper->idle_sequence)
		return STATUS_OK;
	keeper->runner_sequence = report->table_sequence;
	keeper->runner =
	    move_runner_start(keeper->state, keeper->settings, report);
	if (keeper->runner == NULL)
		return error_set(
		    err, STATUS_LIMITED, "cannot start a thread for moves");
	return STATUS_OK;
}

/* Writing */

static void
propose_own_row(struct map_keeper *keeper)
{
	const struct shard_report *report = &keeper->report;
	const struct stored_row *stored = &keeper->rows[get_own_shard(report)];
	struct shard_info wanted = report->info; /* borrows */
	struct buffer bytes = {0};
	struct shard_info old;
	struct error ignored;

	/*
	 * The replicator's report may lag behind an election. And a copy must
	 * keep the addresses of its original until it has been checked.
	 */
	if (!wanted.nodes[report->self].is_leader ||
	    owner_check_is_starting(keeper->check))
		return;
	if (shard_info_decode(buffer_slice(&stored->bytes), &old, &ignored) ==
	    STATUS_OK) {
		memcpy(wanted.contact, old.contact, sizeof(wanted.contact));
		wanted.generation = old.generation;
	}
	row_update_keep_addresses(&old, &wanted);
	shard_info_encode(&wanted, &bytes);
	if (!slice_equal(buffer_slice(&bytes), buffer_slice(&stored->bytes)))
		sharder_state_propose(keeper->state, &wanted, stored->sequence);
	shard_info_deinit(&old);
	buffer_deinit(&bytes);
}

static void
send_row(struct map_keeper *keeper, unsigned shard,
    const struct stored_row *proposal)
{
	const struct stored_row *stored = &keeper->rows[shard];
	char key[SHARD_ROW_KEY_BYTES];
	const struct frame_request request = {.opcode = FRAME_OPCODE_PUT,
	    .flags =
		stored->sequence != 0 ? FRAME_IF_SEQUENCE : FRAME_IF_ABSENT,
	    .database = SYSTEM_DATABASE,
	    .sequence = stored->sequence,
	    .key = shard_row_key(shard, key),
	    .value = buffer_slice(&proposal->bytes)};

	if (proposal->sequence == stored->sequence ||
	    (proposal->sequence == 0 && buffer_size(&stored->bytes) == 0))
		client_send(keeper->client, &request);
}

/* A proposal that fails is made again by the next poll, if it still holds. */
static enum status
write_rows(struct map_keeper *keeper, struct error *err)
{
	bool is_leader =
	    keeper->report.is_leader && get_own_shard(&keeper->report) != 0;
	struct stored_row proposal;
	struct frame_reply reply;

	if (is_leader)
		propose_own_row(keeper);
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		if (sharder_state_take_proposal(keeper->state, i, &proposal) &&
		    is_leader && !shard_set_has(&keeper->removed, i))
			send_row(keeper, i, &proposal);
		buffer_deinit(&proposal.bytes);
	}
	if (client_in_flight(keeper->client) == 0)
		return STATUS_OK;
	while (client_in_flight(keeper->client) > 0) {
		enum status status =
		    client_receive(keeper->client, &reply, err);

		if (status != STATUS_OK && status != STATUS_CONFLICT)
			return status;
	}
	return read_node(keeper, err);
}

/* The thread */

static enum status
update_map(struct map_keeper *keeper, struct error *err)
{
	if (keeper->client == NULL) {
		keeper->has_rows = false;
		if (shard_peer_open_own(
			keeper->settings, &keeper->client, err) != STATUS_OK)
			return err->code;
	}
	if (read_node(keeper, err) != STATUS_OK ||
	    start_links(keeper, err) != STATUS_OK ||
	    owner_check_run(keeper->check, keeper->client, &keeper->report,
		&keeper->removed, err) != STATUS_OK ||
	    start_runner(keeper, err) != STATUS_OK)
		return err->code;
	if (sharder_state_leads(keeper->state) &&
	    !owner_check_is_starting(keeper->check))
		old_watch_run(keeper->old_watch);
	sharder_state_trim(keeper->state);
	return write_rows(keeper, err);
}

static void
note_failure(struct map_keeper *keeper, const struct error *err)
{
	uint64_t suppressed;

	client_close(keeper->client);
	keeper->client = NULL;
	if (moment_ms() >= keeper->succeeded_ms + GRACE_MS &&
	    log_limiter_pass(&keeper->log_limiter, moment_ms(), &suppressed))
		log_event(LOG_WARN, "shard_map_not_updated", "reason=\"%s\"",
		    err->text);
}

static uint64_t
next_turn_ms(const struct map_keeper *keeper)
{
	return owner_check_is_starting(keeper->check) &&
		moment_ms() < keeper->succeeded_ms + GRACE_MS
	    ? moment_ms() + START_POLL_MS
	    : sharder_state_next_poll_ms();
}

static void *
run_keeper(void *context)
{
	struct map_keeper *keeper = context;
	struct error err;

	do {
		if (update_map(keeper, &err) == STATUS_OK)
			keeper->succeeded_ms = moment_ms();
		else
			note_failure(keeper, &err);
	} while (sharder_state_sleep(keeper->state, next_turn_ms(keeper)));
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		shard_link_close(keeper->links[i]);
	(void)move_runner_close(keeper->runner);
	owner_check_close(keeper->check);
	old_watch_close(keeper->old_watch);
	client_close(keeper->client);
	shard_report_deinit(&keeper->report);
	clear_rows(keeper);
	atomic_store(&keeper->has_ended, true);
	return NULL;
}

struct map_keeper *
map_keeper_start(struct sharder_state *state, const struct settings *settings,
    struct file *gate)
{
	struct map_keeper *keeper = mem_new(sizeof(*keeper));

	keeper->state = state;
	keeper->settings = settings;
	keeper->check = owner_check_create(state, settings, gate);
	keeper->old_watch = old_watch_create(state, settings);
	keeper->succeeded_ms = moment_ms();
	keeper->log_limiter.interval_ms = LOG_INTERVAL_MS;
	CHECK(pthread_create(&keeper->thread, NULL, run_keeper, keeper) == 0);
	return keeper;
}

bool
map_keeper_has_ended(struct map_keeper *keeper)
{
	return atomic_load(&keeper->has_ended);
}

void
map_keeper_close(struct map_keeper *keeper)
{
	CHECK(pthread_join(keeper->thread, NULL) == 0);
	mem_free(keeper);
}
