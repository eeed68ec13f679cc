#include "replicator/snapshots/fetcher.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/adopt_message.h"
#include "common/protocols/workers/apply_message.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/os/random.h"
#include "replicator/apply/applier.h"
#include "replicator/apply/store_requests.h"
#include "replicator/node/replicator.h"
#include "replicator/protocol/piece_message.h"
#include "replicator/snapshots/fetcher_files.h"
#include "replicator/snapshots/snapshot_parts.h"
#include "replicator/snapshots/source.h"

/*
 * After which a question is asked again, each time after twice as long; and
 * after how many another member is asked. A link may take long for a piece.
 */
#define ANSWER_MS 1000
#define ANSWER_MS_MAX 8000
#define QUESTIONS_MAX 5

/* Until a checkpoint is made, and how often that may be the answer. */
#define SOON_MS 200
#define SOONS_MAX 150

/* Who is asked for what the others have just come to may have it soon. */
#define UNABLES_MAX 10

/* After something went wrong. */
#define REST_MS 1000

/* In a row, without a table in between: then healing is given up. */
#define HEALING_FAILURES_MAX 10

/*
 * While a healing store is held, no more than this is to be missing; after so
 * many copies it is held all the same.
 */
#define HELD_BYTES_MAX ((uint64_t)64 << 20)
#define COPIES_MAX 8

/* Until a copy that was given up, or is not needed any more, is removed. */
#define LEFTOVER_MS 7200000

#define WARN_INTERVAL_MS 10000

#define LISTING_BYTES_MAX ((size_t)64 << 20)
#define MANIFEST_BYTES_MAX ((uint64_t)1 << 30)

enum fetcher_state {
	FETCHER_IDLE,
	FETCHER_CHECKING,
	FETCHER_LISTING,
	FETCHER_SURVEYING,
	FETCHER_NUMBERING,
	FETCHER_COPYING, /* the manifest, then the tables */
	FETCHER_SEALING,
	FETCHER_TAKING,
	FETCHER_CLEARING,
	FETCHER_RESTING,
};

static const char *const words[] = {"idle", "checking", "listing", "surveying",
    "numbering", "copying", "sealing", "taking", "clearing", "resting"};

struct fetcher {
	struct loop *loop;
	struct snapshot_parts parts;
	enum fetcher_state state;
	struct loop_timer *timer; /* of a question, or a rest */
	struct store_call call;
	struct buffer payload; /* of the call */
	struct fetcher_files work;
	uint64_t wanted_index; /* 0: nothing is */
	uint64_t least_index; /* that the next copy must reach; or 0 */
	uint64_t source; /* who is asked; 0: to be picked */
	unsigned attempt; /* members that were tried */
	/* The question under way; its number is 0 while there is none. */
	struct fetch_message question;
	unsigned question_count; /* how often it was asked */
	unsigned soon_count; /* how often the answer was to wait */
	uint64_t last_number;
	uint64_t checkpoint;
	struct buffer gathered; /* of the listing or the manifest */
	bool has_manifest;
	uint64_t next_number; /* given out by the store */
	struct fetcher_progress progress; /* its counts */
	/* While the store is replaced (work.is_healing): */
	bool is_held;
	unsigned copy_count; /* begun */
	uint64_t missing_bytes; /* of the last one, when it began */
	unsigned failure_count; /* in a row */
	struct log_limiter limiter;
};

static void go_on(struct fetcher *fetcher);
static void check_store(struct fetcher *fetcher);
static void ask_listing(struct fetcher *fetcher);
static void copy_next(struct fetcher *fetcher);

static void
release(struct fetcher *fetcher)
{
	if (fetcher->is_held)
		applier_resume(fetcher->parts.applier);
	fetcher->is_held = false;
}

static void
stop(struct fetcher *fetcher, const char *why)
{
	uint64_t suppressed;

	if (log_limiter_pass(
		&fetcher->limiter, loop_now_ms(fetcher->loop), &suppressed))
		log_event(LOG_WARN, "copy_interrupted",
		    "state=%s source=%016" PRIx64
		    " reason=\"%s\" suppressed=%" PRIu64,
		    words[fetcher->state], fetcher->source, why, suppressed);
	release(fetcher);
	fetcher->failure_count++;
	fetcher->question.number = 0;
}

static void
rest(struct fetcher *fetcher, const char *why)
{
	stop(fetcher, why);
	fetcher->state = FETCHER_RESTING;
	loop_timer_start(fetcher->timer, REST_MS);
}

/* What is wrong lies with the member: another one is asked next. */
static void
leave_source(struct fetcher *fetcher, const char *why)
{
	rest(fetcher, why);
	fetcher->source = 0;
	fetcher->attempt++;
}

static void
give(struct fetcher *fetcher, void (*run)(struct executor_job *job))
{
	fetcher->work.job.run = run;
	executor_submit(
	    fetcher->parts.executor, SNAPSHOT_LANE_IN, &fetcher->work.job);
}

/* Questions to a member */

static void
send_question(struct fetcher *fetcher)
{
	uint64_t wait_ms = (uint64_t)ANSWER_MS << fetcher->question_count;
	struct buffer body = {0};

	fetch_message_encode(&fetcher->question, &body);
	replicator_send(fetcher->parts.replicator, fetcher->source,
	    ENVELOPE_FETCH, buffer_slice(&body));
	buffer_deinit(&body);
	loop_timer_start(
	    fetcher->timer, wait_ms < ANSWER_MS_MAX ? wait_ms : ANSWER_MS_MAX);
}

static void
ask(struct fetcher *fetcher, const struct fetch_message *question)
{
	fetcher->question = *question;
	fetcher->question.number = ++fetcher->last_number;
	fetcher->question_count = 0;
	fetcher->soon_count = 0;
	send_question(fetcher);
}

static void
clear(struct fetcher *fetcher, bool is_taken)
{
	fetcher->state = FETCHER_CLEARING;
	fetcher->source = 0;
	fetcher->work.is_taken = is_taken;
	give(fetcher, fetcher_run_clear);
}

/* Drops the partial copy, which takes room that the store needs. */
static void
give_way(struct fetcher *fetcher, const char *why)
{
	stop(fetcher, why);
	clear(fetcher, false);
}

static void
end_healing(struct fetcher *fetcher)
{
	release(fetcher);
	fetcher->work.is_healing = false;
}

/* After a rest. */
static void
go_on(struct fetcher *fetcher)
{
	if (fetcher->failure_count >= HEALING_FAILURES_MAX) {
		end_healing(fetcher);
		fetcher->failure_count = 0;
	}
	if (fetcher->work.is_healing || fetcher->wanted_index != 0) {
		check_store(fetcher);
		return;
	}
	fetcher->least_index = 0;
	fetcher->state = FETCHER_IDLE;
	loop_timer_start(fetcher->timer, LEFTOVER_MS);
}

static void
on_timer(void *context)
{
	struct fetcher *fetcher = context;

	if (fetcher->state == FETCHER_RESTING)
		go_on(fetcher);
	else if (fetcher->state == FETCHER_IDLE)
		clear(fetcher, false);
	else if (++fetcher->question_count < QUESTIONS_MAX)
		send_question(fetcher);
	else
		leave_source(fetcher, "the source does not answer");
}

/* The store's work */

static void
call_store(
    struct fetcher *fetcher, enum ipc_type type, enum fetcher_state state)
{
	fetcher->state = state;
	fetcher->call.type = type;
	fetcher->call.payload = buffer_slice(&fetcher->payload);
	store_requests_call(fetcher->parts.store, &fetcher->call);
}

/* What the store has by itself */

static void
check_store(struct fetcher *fetcher)
{
	loop_timer_stop(fetcher->timer);
	buffer_clear(&fetcher->payload, SIZE_MAX);
	call_store(fetcher, IPC_STATE, FETCHER_CHECKING);
}

static void
reach(struct fetcher *fetcher, const struct apply_state *state)
{
	log_event(LOG_INFO, "copy_taken",
	    "index=%" PRIu64 " applied=%" PRIu64 " copied_bytes=%" PRIu64
	    " healed=%d",
	    fetcher->wanted_index, state->applied_index,
	    fetcher->progress.copied_bytes, fetcher->work.is_healing);
	fetcher->wanted_index = 0;
	fetcher->least_index = 0;
	fetcher->attempt = 0;
	fetcher->failure_count = 0;
	clear(fetcher, true);
	applier_skip(fetcher->parts.applier, state);
	fetcher->progress.healed_count += fetcher->work.is_healing;
	end_healing(fetcher);
}

static bool
is_disk_short(const struct fetcher *fetcher)
{
	struct replicator_status status;

	replicator_status(fetcher->parts.replicator, &status);
	return status.hello->space != SPACE_OK ||
	    !fetcher_files_has_room(&fetcher->work);
}

static void
on_checked(struct fetcher *fetcher, struct slice reply)
{
	bool is_taken = fetcher->state == FETCHER_TAKING;
	struct apply_state state;
	struct error err;

	/* What was flushed for it has no reply. */
	if (reply.size == 0) {
		check_store(fetcher);
		return;
	}
	if (apply_state_decode(reply, &state, &err) != STATUS_OK) {
		rest(fetcher, err.text);
		return;
	}
	fetcher->work.disk_floor_bytes = state.disk_floor_bytes;
	if (fetcher->work.is_healing && !is_taken) {
		/* The store takes nothing that is not ahead of it. */
		if (fetcher->least_index <= state.applied_index)
			fetcher->least_index = state.applied_index + 1;
		ask_listing(fetcher);
	} else if (state.durable_index >= fetcher->wanted_index) {
		reach(fetcher, &state);
	} else if (state.applied_index >= fetcher->wanted_index) {
		call_store(fetcher, IPC_FLUSH, FETCHER_CHECKING);
	} else if (is_disk_short(fetcher)) {
		/* A request would keep old tables on the source's disk, too. */
		give_way(fetcher,
		    "the disk has no room for a "
		    "snapshot: " FETCHER_SPACE_ADVICE);
	} else {
		ask_listing(fetcher);
	}
}

/* The listing */

static uint64_t
pick_source(const struct fetcher *fetcher)
{
	struct replicator_member members[CONFIGURATION_SERVERS_MAX];
	struct replicator_status status;
	size_t count = replicator_members(fetcher->parts.replicator, members);

	replicator_status(fetcher->parts.replicator, &status);
	return source_pick(members, count, status.leader, fetcher->attempt);
}

static void
ask_listing(struct fetcher *fetcher)
{
	struct fetch_message question = {
	    .part = PIECE_LISTING, .index = fetcher->wanted_index};

	question.index = u64_max(question.index, fetcher->least_index);
	fetcher->state = FETCHER_LISTING;
	if (fetcher->source == 0)
		fetcher->source = pick_source(fetcher);
	buffer_clear(&fetcher->gathered, 0);
	if (fetcher->source == 0) {
		rest(fetcher, "no member is available");
		return;
	}
	ask(fetcher, &question);
}

/* Pieces of what is kept in memory; true when all are there. */
static bool
gather(struct fetcher *fetcher, const struct piece_message *piece)
{
	struct fetch_message question = fetcher->question;

	buffer_append_slice(&fetcher->gathered, piece->bytes);
	if (buffer_size(&fetcher->gathered) >= piece->size)
		return true;
	question.checkpoint = piece->checkpoint;
	question.offset = buffer_size(&fetcher->gathered);
	ask(fetcher, &question);
	return false;
}

static void
take_listing(struct fetcher *fetcher, const struct piece_message *piece)
{
	struct listing *listing = &fetcher->work.listing;
	struct error err;

	if (piece->size > LISTING_BYTES_MAX) {
		leave_source(fetcher, "the source's listing is too long");
		return;
	}
	if (!gather(fetcher, piece))
		return;
	fetcher->checkpoint = piece->checkpoint;
	listing_deinit(listing);
	if (listing_decode(buffer_slice(&fetcher->gathered), listing, &err) !=
	    STATUS_OK) {
		leave_source(fetcher, err.text);
		return;
	}
	if (listing->manifest_size > MANIFEST_BYTES_MAX) {
		leave_source(fetcher, "the source's manifest is too long");
		return;
	}
	fetcher->state = FETCHER_SURVEYING;
	fetcher->work.source = fetcher->source;
	give(fetcher, fetcher_run_survey);
}

/* Copying */

static void
begin_copying(struct fetcher *fetcher)
{
	const struct listing *listing = &fetcher->work.listing;
	size_t missing = inventory_missing(&fetcher->work.inventory);

	fetcher->progress.bytes = listing_bytes(listing);
	fetcher->progress.bytes_here =
	    inventory_bytes_here(&fetcher->work.inventory);
	fetcher->missing_bytes =
	    fetcher->progress.bytes - fetcher->progress.bytes_here;
	fetcher->copy_count++;
	log_event(LOG_INFO, "copy_begins",
	    "source=%016" PRIx64 " index=%" PRIu64
	    " tables=%zu missing=%zu bytes=%" PRIu64 " here=%" PRIu64,
	    fetcher->source, listing->applied_index, listing->count, missing,
	    fetcher->progress.bytes, fetcher->progress.bytes_here);
	buffer_clear(&fetcher->payload, SIZE_MAX);
	adopt_request_start(&(struct adopt_request){.step = ADOPT_RESERVE,
				.table_count = (uint32_t)missing},
	    &fetcher->payload);
	call_store(fetcher, IPC_ADOPT, FETCHER_NUMBERING);
}

static void
on_numbered(struct fetcher *fetcher, struct slice reply)
{
	if (reply.size != sizeof(uint64_t)) {
		rest(fetcher, "the store did not allocate table numbers");
		return;
	}
	fetcher->next_number = u64_load(reply.data);
	fetcher->has_manifest = false;
	buffer_clear(&fetcher->gathered, 0);
	fetcher->state = FETCHER_COPYING;
	copy_next(fetcher);
}

/* One piece for each round trip would leave a distant link mostly idle. */
static uint32_t
count_further_pieces(const struct fetcher *fetcher)
{
	struct replicator_member source;

	return replicator_find_member(
		   fetcher->parts.replicator, fetcher->source, &source) &&
		source_is_distant(&source) &&
		(source.features & FEATURE_APPLY_V5) != 0
	    ? FETCH_FURTHER_MAX
	    : 0;
}

static void
copy_table(struct fetcher *fetcher, size_t place)
{
	struct fetcher_files *work = &fetcher->work;
	const struct listed_table *table = &work->listing.tables[place];
	struct fetch_message question = {
	    .part = PIECE_TABLE,
	    .checkpoint = fetcher->checkpoint,
	    .table = table->number,
	    .offset = work->inventory.tables[place].size,
	    .further_count = count_further_pieces(fetcher),
	};

	work->place = place;
	buffer_clear(&work->bytes, SIZE_MAX);
	if (question.offset < table->size) {
		ask(fetcher, &question);
		return;
	}
	work->number = fetcher->next_number++;
	give(fetcher, fetcher_run_finish);
}

/* All is here, but the store has gone on meanwhile. */
static void
hold(struct fetcher *fetcher)
{
	if (fetcher->missing_bytes <= HELD_BYTES_MAX ||
	    fetcher->copy_count >= COPIES_MAX) {
		if (!replicator_has_turn(fetcher->parts.replicator)) {
			rest(fetcher, "another node is being repaired first");
			return;
		}
		applier_pause(fetcher->parts.applier);
		fetcher->is_held = true;
	}
	check_store(fetcher);
}

static void
copy_next(struct fetcher *fetcher)
{
	struct fetch_message manifest = {
	    .part = PIECE_MANIFEST, .checkpoint = fetcher->checkpoint};
	size_t place = inventory_next(&fetcher->work.inventory);

	if (!fetcher->has_manifest) {
		ask(fetcher, &manifest);
	} else if (place < fetcher->work.listing.count) {
		copy_table(fetcher, place);
	} else if (fetcher->work.listing.applied_index <
	    fetcher->wanted_index) {
		/* The others have gone on: the rest is little. */
		ask_listing(fetcher);
	} else if (fetcher->work.is_healing && !fetcher->is_held) {
		hold(fetcher);
	} else {
		fetcher->state = FETCHER_SEALING;
		give(fetcher, fetcher_run_seal);
	}
}

static void
take_manifest(struct fetcher *fetcher, const struct piece_message *piece)
{
	if (!gather(fetcher, piece))
		return;
	fetcher->has_manifest = true;
	buffer_replace(&fetcher->work.bytes, buffer_slice(&fetcher->gathered));
	give(fetcher, fetcher_run_manifest);
}

/* The pieces of one request are written together. */
static void
take_table(struct fetcher *fetcher, const struct piece_message *piece)
{
	struct fetch_message *question = &fetcher->question;

	buffer_append_slice(&fetcher->work.bytes, piece->bytes);
	question->offset += piece->bytes.size;
	if (question->further_count == 0 || question->offset >= piece->size) {
		give(fetcher, fetcher_run_write);
		return;
	}
	question->number = piece->number;
	question->further_count--;
	fetcher->question_count = 0;
	loop_timer_start(fetcher->timer, ANSWER_MS);
}

/* Whether a piece is of what was asked for, and goes on with it. */
static bool
fits(const struct fetcher *fetcher, const struct piece_message *piece)
{
	const struct fetch_message *question = &fetcher->question;
	const struct fetcher_files *work = &fetcher->work;

	if (piece->bytes.size == 0 ||
	    (question->checkpoint != 0 &&
		piece->checkpoint != question->checkpoint))
		return false;
	if (question->part == PIECE_MANIFEST)
		return piece->size == work->listing.manifest_size;
	return question->part != PIECE_TABLE ||
	    piece->size == work->listing.tables[work->place].size;
}

static void
take_piece(struct fetcher *fetcher, const struct piece_message *piece)
{
	/* An earlier piece was lost, or this one was sent again. */
	if (piece->offset != fetcher->question.offset)
		return;
	if (!fits(fetcher, piece)) {
		leave_source(fetcher,
		    "the source sent data that does not match its listing");
		return;
	}
	loop_timer_stop(fetcher->timer);
	fetcher->question.number = 0;
	fetcher->progress.copied_bytes += piece->bytes.size;
	fetcher->progress.bytes_here += piece->bytes.size;
	if (fetcher->state == FETCHER_LISTING)
		take_listing(fetcher, piece);
	else if (fetcher->question.part == PIECE_MANIFEST)
		take_manifest(fetcher, piece);
	else
		take_table(fetcher, piece);
}

/* Asks the same again in a moment, up to `count_max` times. */
static void
ask_later(struct fetcher *fetcher, unsigned count_max, const char *trouble)
{
	fetcher->question_count = 0;
	if (++fetcher->soon_count < count_max)
		loop_timer_start(fetcher->timer, SOON_MS);
	else
		leave_source(fetcher, trouble);
}

void
fetcher_receive(struct fetcher *fetcher, uint64_t from, struct slice body)
{
	struct piece_message piece;

	if (!piece_message_decode(body, &piece) || from != fetcher->source ||
	    piece.number != fetcher->question.number)
		return;
	switch (piece.answer) {
	case PIECE_HERE:
		take_piece(fetcher, &piece);
		break;
	case PIECE_SOON:
		ask_later(fetcher, SOONS_MAX,
		    "the source did not finish its checkpoint in time");
		break;
	case PIECE_GONE:
		/* What is here stays, and another checkpoint has most of it. */
		fetcher->question.number = 0;
		ask_listing(fetcher);
		break;
	case PIECE_UNABLE:
		ask_later(fetcher, fetcher->work.is_healing ? UNABLES_MAX : 1,
		    "the source cannot provide the snapshot");
		break;
	}
}

/* Taking it over */

static void
take_over(struct fetcher *fetcher)
{
	buffer_clear(&fetcher->payload, SIZE_MAX);
	fetcher_files_take(&fetcher->work, &fetcher->payload);
	call_store(fetcher, IPC_ADOPT, FETCHER_TAKING);
}

/* The folder is gone; something may be wanted, again or already. */
static void
end_clearing(struct fetcher *fetcher)
{
	fetcher->state = FETCHER_IDLE;
	fetcher->progress.bytes = 0;
	fetcher->progress.bytes_here = 0;
	buffer_deinit(&fetcher->work.bytes);
	if (fetcher->wanted_index != 0 || fetcher->work.is_healing) {
		fetcher->state = FETCHER_RESTING;
		loop_timer_start(fetcher->timer, REST_MS);
	}
}

/*
 * What the store does not take for what it is, it would never take: a table
 * that was damaged here, or numbers that it has forgotten with its disk. The
 * copy begins anew.
 */
static void
begin_anew(struct fetcher *fetcher, const char *why)
{
	log_event(LOG_WARN, "copy_refused",
	    "source=%016" PRIx64 " reason=\"%s\"", fetcher->source, why);
	release(fetcher);
	fetcher->failure_count = HEALING_FAILURES_MAX;
	fetcher->attempt++;
	clear(fetcher, false);
}

static void
on_not_taken(struct fetcher *fetcher, enum status status, const char *why)
{
	if (status == STATUS_CORRUPT || status == STATUS_INVALID ||
	    status == STATUS_NOT_FOUND) {
		begin_anew(fetcher, why);
		return;
	}
	/*
	 * The store has got further by itself; or it was lost, and its readers
	 * have seen more than is in the copy: then only a later one will do.
	 */
	if (status == STATUS_CONFLICT)
		fetcher->least_index = fetcher->work.listing.applied_index + 1;
	rest(fetcher, why);
}

static void
on_copied(struct fetcher *fetcher)
{
	if (fetcher->work.job.run == fetcher_run_finish)
		fetcher->failure_count = 0;
	copy_next(fetcher);
}

static void
on_worked(struct executor_job *job)
{
	struct fetcher_files *work = (struct fetcher_files *)job;
	struct fetcher *fetcher = work->context;

	if (work->error.code == STATUS_CORRUPT)
		leave_source(fetcher, work->error.text);
	else if (work->error.code == STATUS_NO_SPACE)
		give_way(fetcher, work->error.text);
	else if (work->error.code != STATUS_OK)
		rest(fetcher, work->error.text);
	else if (fetcher->state == FETCHER_SURVEYING)
		begin_copying(fetcher);
	else if (fetcher->state == FETCHER_SEALING)
		take_over(fetcher);
	else if (fetcher->state == FETCHER_COPYING)
		on_copied(fetcher);
	else
		end_clearing(fetcher);
}

static void
on_store_answer(void *context, enum status status, struct slice reply)
{
	struct fetcher *fetcher = context;
	struct error err;

	if (status != STATUS_OK) {
		error_set(&err, status, "the store: %.*s", (int)reply.size,
		    (const char *)reply.data);
		if (fetcher->state == FETCHER_TAKING)
			on_not_taken(fetcher, status, err.text);
		else
			rest(fetcher, err.text);
	} else if (fetcher->state == FETCHER_NUMBERING) {
		on_numbered(fetcher, reply);
	} else {
		/* The reply to TAKE is that to STATE. */
		on_checked(fetcher, reply);
	}
}

/* Outside */

struct fetcher *
fetcher_create(struct loop *loop, const struct snapshot_parts *parts)
{
	struct fetcher *fetcher = mem_new(sizeof(*fetcher));

	fetcher->loop = loop;
	fetcher->parts = *parts;
	fetcher->limiter.interval_ms = WARN_INTERVAL_MS;
	fetcher->timer = loop_timer_create(loop, on_timer, fetcher);
	fetcher->call = (struct store_call){
	    .waits = true, .on_done = on_store_answer, .context = fetcher};
	fetcher_files_init(&fetcher->work, file_system_real(),
	    parts->data_directory, parts->store_id);
	fetcher->work.job.name = "fetch snapshot";
	fetcher->work.job.on_done = on_worked;
	fetcher->work.context = fetcher;
	/* So that an answer to this server's life before this one is none. */
	random_fill(&fetcher->last_number, sizeof(fetcher->last_number));
	fetcher->last_number >>= 1;
	fetcher->source = fetcher_files_find_source(&fetcher->work);
	if (fetcher->source != 0)
		loop_timer_start(fetcher->timer, LEFTOVER_MS);
	return fetcher;
}

void
fetcher_want(struct fetcher *fetcher, uint64_t index)
{
	fetcher->wanted_index = u64_max(fetcher->wanted_index, index);
	if (fetcher->state == FETCHER_IDLE)
		check_store(fetcher);
}

bool
fetcher_heal(struct fetcher *fetcher)
{
	if (fetcher->state != FETCHER_IDLE)
		return false;
	fetcher->work.is_healing = true;
	fetcher->copy_count = 0;
	fetcher->failure_count = 0;
	check_store(fetcher);
	return true;
}

void
fetcher_progress(const struct fetcher *fetcher, struct fetcher_progress *out)
{
	*out = fetcher->progress;
	out->state = words[fetcher->state];
	out->index = u64_max(fetcher->wanted_index, fetcher->least_index);
	out->is_healing = fetcher->work.is_healing;
}

void
fetcher_close(struct fetcher *fetcher)
{
	if (fetcher == NULL)
		return;
	loop_timer_close(fetcher->timer);
	fetcher_files_deinit(&fetcher->work);
	buffer_deinit(&fetcher->payload);
	buffer_deinit(&fetcher->gathered);
	mem_free(fetcher);
}
