#include "workers/sharder/owner_check.h"

#include <inttypes.h>

#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/ipc/start_gate.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/engine/shard/shard_fence.h"
#include "common/worker/settings.h"
#include "common/client/client.h"
#include "common/client/moment.h"
#include "common/client/shard_call.h"
#include "common/protocols/binary/frame_format.h"
#include "workers/sharder/copy_search.h"
#include "workers/sharder/shard_contact.h"

/* A start waits this long for a shard that is down: it may be starting too. */
#define DOWN_WAIT_MS 1500u
/* And this long for one that neither answers nor fails. */
#define SILENT_WAIT_MS failure_timeout(SILENCE_OF_SHARD, 4000)
#define CACHE_BYTES ((size_t)1 << 16)

struct owner_check {
	struct sharder_state *state;
	const struct settings *settings;
	struct file *gate; /* NULL: it is open */
	struct copy_search *copies;
	/* When the starting node's store became current; 0: not yet. */
	uint64_t began_ms;
	uint64_t first_sequence; /* of a single node's store, at that time */
	struct shard_answer answers[SHARD_NUMBER_MAX + 1]; /* not judged yet */
	struct shard_set expected; /* the shards in any map */
	struct shard_set judged;
	struct shard_set concluded; /* judged by an answer that was current */
	/* For one run: */
	struct client *client;
	const struct shard_report *report;
	struct shard_report current; /* by a linearizable read */
};

struct owner_check *
owner_check_create(struct sharder_state *state, const struct settings *settings,
    struct file *gate)
{
	struct owner_check *check = mem_new(sizeof(*check));

	check->state = state;
	check->settings = settings;
	check->gate = gate;
	check->copies = copy_search_create(state, settings);
	/* A sharder that restarts in a running node holds nothing back. */
	for (unsigned i = 1; gate == NULL && i <= SHARD_NUMBER_MAX; i++)
		sharder_state_permit(state, i);
	return check;
}

void
owner_check_close(struct owner_check *check)
{
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		buffer_deinit(&check->answers[i].report);
	copy_search_close(check->copies);
	shard_report_deinit(&check->current);
	mem_free(check);
}

bool
owner_check_is_starting(const struct owner_check *check)
{
	return check->gate != NULL;
}

/* Reading this shard */

static bool
has_joined(const struct shard_report *report)
{
	return report->serves_keys && report->info.table != NULL;
}

static enum status
read_current(struct owner_check *check, struct error *err)
{
	shard_report_deinit(&check->current);
	check->report = &check->current;
	return shard_call(check->client,
	    FRAME_CONSISTENCY_QUORUM | FRAME_WITH_MAP, &check->current, err);
}

static enum status
read_sequence(const struct owner_check *check, uint64_t *out, struct error *err)
{
	struct view_reader *reader = view_reader_create(&(
	    struct view_reader_options){
	    .runtime_directory =
		settings_string(check->settings, CONFIG_RUNTIME_DIR),
	    .data_directory = settings_string(check->settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	    .goes_by_store_clock = check->report->is_cluster,
	    .cache_bytes = CACHE_BYTES});
	enum status status = view_reader_refresh(reader, err);

	if (status == STATUS_OK)
		*out = view_reader_sequence(reader);
	view_reader_close(reader);
	return status;
}

/* The stored row still has the addresses at which this data last served. */
static enum status
begin(struct owner_check *check, struct error *err)
{
	const struct shard_report *own = &check->current;

	if (read_current(check, err) != STATUS_OK)
		return err->code;
	if (has_joined(own)) {
		unsigned shard = own->info.table->shard;

		if (!own->is_cluster &&
		    read_sequence(check, &check->first_sequence, err) !=
			STATUS_OK)
			return err->code;
		copy_search_record(
		    check->copies, shard, shard_map_find(&own->map, shard));
	}
	check->began_ms = moment_ms();
	return STATUS_OK;
}

/* Fencing */

/* Needs the current report, and replaces it. */
static enum status
write_fence(
    struct owner_check *check, enum shard_fence fence, struct error *err)
{
	if (shard_contact_fence(check->client, &check->current, fence, err) !=
	    STATUS_OK)
		return err->code;
	/* The keeper's next turn ends the links. */
	sharder_state_wake_keeper(check->state);
	/* A follower's gate must not open before it has applied the fence. */
	return read_current(check, err);
}

static enum status
fence_if_copy(struct owner_check *check, struct error *err)
{
	const char *original;
	unsigned shard = check->report->info.table->shard;

	copy_search_run(check->copies, check->report->info.table);
	original = copy_search_original(check->copies);
	if (original == NULL)
		return STATUS_OK;
	if (read_current(check, err) != STATUS_OK ||
	    (has_joined(check->report) &&
		write_fence(check, FENCE_COPY, err) != STATUS_OK))
		return err->code;
	log_event(LOG_ERROR, "shard_is_copy", "shard=%u original=%s", shard,
	    original);
	return STATUS_OK;
}

static enum status
find_fence(struct owner_check *check, const struct fence_witness *witness,
    enum shard_fence *out, struct error *err)
{
	const struct shard_report *own = check->report;
	struct fence_subject subject = {.table = own->info.table,
	    .generation = own->info.generation,
	    .table_sequence = own->table_sequence,
	    .is_starting = check->gate != NULL};

	*out = FENCE_NONE;
	if (!has_joined(own))
		return STATUS_OK;
	/* No piece is sent between the start and the first answer. */
	if (!shard_set_has(&check->judged, witness->table->shard))
		subject.sequence = check->first_sequence;
	if (subject.sequence == 0 && witness->read_sequence != 0 &&
	    read_sequence(check, &subject.sequence, err) != STATUS_OK)
		return err->code;
	*out = shard_fence_judge(&subject, witness);
	return STATUS_OK;
}

/* Only a state that is newer than the answer can prove that it is outdated. */
static enum status
fence_if_outdated(struct owner_check *check,
    const struct fence_witness *witness, struct error *err)
{
	unsigned shard = check->report->info.table->shard;
	enum shard_fence fence;

	if (find_fence(check, witness, &fence, err) != STATUS_OK ||
	    (fence != FENCE_NONE &&
		(read_current(check, err) != STATUS_OK ||
		    find_fence(check, witness, &fence, err) != STATUS_OK)))
		return err->code;
	if (fence == FENCE_NONE)
		return STATUS_OK;
	if (write_fence(check, fence, err) != STATUS_OK)
		return err->code;
	log_event(LOG_ERROR,
	    fence == FENCE_REPLACED ? "shard_replaced" : "shard_outdated",
	    "shard=%u recorded_by=%u", shard, witness->table->shard);
	return STATUS_OK;
}

/* After a failure the answer is kept, and judged again. */
static enum status
judge_answer(struct owner_check *check, unsigned shard, struct error *err)
{
	struct shard_answer *answer = &check->answers[shard];
	const struct slot_table *own = check->report->info.table;
	struct fence_witness witness = {.import_id = answer->import_id,
	    .read_sequence = answer->read_sequence};
	struct shard_report report;
	enum status status;

	if (shard_report_decode(buffer_slice(&answer->report), &report, err) !=
	    STATUS_OK)
		return err->code;
	witness.table = report.info.table;
	witness.row = shard_map_find(&report.map, own->shard);
	witness.is_starting = report.is_starting;
	copy_search_record(check->copies, shard, witness.row);
	shard_set_join(&check->expected, &report.known);
	status = fence_if_outdated(check, &witness, err);
	shard_report_deinit(&report);
	if (status != STATUS_OK)
		return status;
	shard_set_add(&check->judged, shard);
	if (answer->is_current)
		shard_set_add(&check->concluded, shard);
	buffer_deinit(&answer->report);
	return STATUS_OK;
}

static enum status
judge_answers(struct owner_check *check, struct error *err)
{
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX && has_joined(check->report);
	     i++) {
		sharder_state_take_answer(check->state, i, &check->answers[i]);
		if (buffer_size(&check->answers[i].report) > 0 &&
		    judge_answer(check, i, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* After a rejoin, nothing that was learned before it is valid. */
static void
forget_answers(struct owner_check *check)
{
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		sharder_state_take_answer(check->state, i, &check->answers[i]);
		buffer_deinit(&check->answers[i].report);
	}
	copy_search_forget(check->copies);
	check->first_sequence = 0;
}

/* The gate */

/* Counts the shards that have not answered. Returns true to keep waiting. */
static bool
awaits_shards(const struct owner_check *check, const struct shard_set *removed,
    unsigned *silent_count)
{
	struct shard_set failing = sharder_state_failing(check->state);
	uint64_t waited_ms = moment_ms() - check->began_ms;
	bool waits = false;

	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		waits |= copy_search_is_pending(check->copies, i);
		if (i == check->report->info.table->shard ||
		    !shard_set_has(&check->expected, i) ||
		    shard_set_has(removed, i) ||
		    shard_set_has(&check->concluded, i))
			continue;
		++*silent_count;
		waits |=
		    waited_ms < DOWN_WAIT_MS || !shard_set_has(&failing, i);
	}
	return waits && waited_ms < SILENT_WAIT_MS;
}

static enum status
open_gate(struct owner_check *check, const struct shard_set *removed,
    struct error *err)
{
	unsigned silent_count = 0;

	shard_set_join(&check->expected, &check->report->known);
	if (has_joined(check->report) &&
	    awaits_shards(check, removed, &silent_count))
		return STATUS_OK;
	if (start_gate_open(check->gate, err) != STATUS_OK)
		return err->code;
	check->gate = NULL;
	if (has_joined(check->report))
		log_event(LOG_INFO, "shard_checked",
		    "unanswered=%u ms=%" PRIu64, silent_count,
		    moment_ms() - check->began_ms);
	return STATUS_OK;
}

/*
 * An address counts only while its row is being read. Otherwise a copy could
 * take an address that this shard has left, and pass for the original.
 */
static void
permit_links(struct owner_check *check)
{
	struct shard_set failing = sharder_state_failing(check->state);

	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		if (copy_search_is_pending(check->copies, i))
			continue;
		if (shard_set_has(&check->judged, i))
			sharder_state_permit(check->state, i);
		if (i == check->report->info.table->shard ||
		    !check->report->is_leader || shard_set_has(&failing, i) ||
		    !shard_set_has(&check->report->known, i))
			copy_search_record(check->copies, i, NULL);
	}
}

enum status
owner_check_run(struct owner_check *check, struct client *client,
    const struct shard_report *report, const struct shard_set *removed,
    struct error *err)
{
	check->client = client;
	check->report = report;
	if ((check->gate != NULL && check->began_ms == 0 &&
		begin(check, err) != STATUS_OK) ||
	    judge_answers(check, err) != STATUS_OK ||
	    (has_joined(check->report) &&
		fence_if_copy(check, err) != STATUS_OK) ||
	    (check->gate != NULL &&
		open_gate(check, removed, err) != STATUS_OK))
		return err->code;
	if (!has_joined(check->report))
		forget_answers(check);
	else if (check->gate == NULL)
		permit_links(check);
	return STATUS_OK;
}
