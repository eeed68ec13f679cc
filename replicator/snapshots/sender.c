#include "replicator/snapshots/sender.h"

#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/executor/executor.h"
#include "common/ipc/checkpoint_message.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/table/table_renumber.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/random.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "replicator/apply/applier.h"
#include "replicator/apply/store_requests.h"
#include "replicator/node/replicator.h"
#include "replicator/protocol/piece_message.h"
#include "replicator/snapshots/listing.h"
#include "replicator/snapshots/snapshot_parts.h"

/* Who fetches asks more than once a second. */
#define IDLE_MS 120000

#define READINGS_MAX 8

/* The writers' state is in it, with all replies that are kept. */
#define MANIFEST_BYTES_MAX ((size_t)1 << 30)

/*
 *   NONE --asked for--> MAKING --by storaged--> LISTING --> READY
 *    ^                    |                        |          |
 *    +------ failed ------+------------------------+-- idle --+
 */
enum sender_state {
	SENDER_NONE,
	SENDER_MAKING,
	SENDER_LISTING,
	SENDER_READY,
};

/* A member's, who has one question at a time, or nobody's yet. */
struct reading {
	struct executor_job job; /* first: a job is cast back */
	struct sender *sender;
	bool is_used;
	uint64_t to;
	struct fetch_message question;
	uint64_t losses; /* when it was asked */
	char path[PATH_BYTES_MAX];
	uint8_t *bytes; /* owned */
	size_t size;
	uint64_t part_size;
	struct error error;
};

/* A folder that goes while nobody waits for it. */
struct removal {
	struct executor_job job; /* first: a job is cast back */
	char path[PATH_BYTES_MAX];
};

struct sender {
	struct snapshot_parts parts;
	struct loop_timer *idle;
	char directory[PATH_BYTES_MAX];
	enum sender_state state;
	uint64_t id;
	uint64_t free_bytes; /* on the disk, when the checkpoint was made */
	char folder[PATH_BYTES_MAX]; /* the checkpoint */
	char shard[PATH_BYTES_MAX]; /* in it */
	struct store_call call;
	struct executor_job list;
	struct listing listing; /* the job's while it runs */
	struct buffer listing_bytes;
	struct error error; /* of the listing */
	struct reading readings[READINGS_MAX];
};

static void
submit(struct sender *sender, struct executor_job *job)
{
	executor_submit(sender->parts.executor, SNAPSHOT_LANE_OUT, job);
}

/* Under the second name lies what storaged did not get done with. */
static void
run_removal(struct executor_job *job)
{
	struct removal *removal = (struct removal *)job;
	char partial[PATH_BYTES_MAX + 8];
	struct error ignored;

	(void)!file_tree_remove(removal->path, &ignored);
	snprintf(partial, sizeof(partial), "%s.partial", removal->path);
	(void)!file_tree_remove(partial, &ignored);
	mem_free(removal);
}

static void
remove_folder(struct sender *sender)
{
	struct removal *removal = mem_new(sizeof(*removal));

	removal->job =
	    (struct executor_job){.name = "drop snapshot", .run = run_removal};
	memcpy(removal->path, sender->folder, sizeof(removal->path));
	submit(sender, &removal->job);
}

static void
discard(struct sender *sender)
{
	loop_timer_stop(sender->idle);
	if (sender->state != SENDER_NONE)
		remove_folder(sender);
	listing_deinit(&sender->listing);
	buffer_clear(&sender->listing_bytes, 0);
	sender->state = SENDER_NONE;
}

static void
drop_checkpoint(void *context)
{
	struct sender *sender = context;

	if (sender->state != SENDER_READY)
		return;
	log_event(LOG_INFO, "checkpoint_dropped", "id=%016" PRIx64, sender->id);
	discard(sender);
}

static void
give_up(struct sender *sender, const struct error *err)
{
	log_event(LOG_WARN, "checkpoint_not_made", "reason=\"%s\"", err->text);
	discard(sender);
}

/* The listing of a checkpoint */

static enum status
list_table(struct sender *sender, struct listed_table *table, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	store_table_path(path, sender->shard, table->number);
	if (stat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	table->size = (uint64_t)info.st_size;
	return table_read_seal(file_system_real(), path, &table->seal, err);
}

static enum status
list_tables(struct sender *sender, struct error *err)
{
	struct listing *listing = &sender->listing;
	char folder[PATH_BYTES_MAX];
	struct number_list tables;
	enum status status;

	store_path(folder, sender->folder, STORE_ONLY_SHARD, STORE_TABLES);
	status = store_files_read(folder, STORE_TABLE, &tables, err);
	listing->tables =
	    mem_new_array(tables.count + 1, sizeof(*listing->tables));
	for (size_t i = 0; i < tables.count && status == STATUS_OK; i++) {
		listing->tables[i].number = tables.numbers[i];
		status = list_table(sender, &listing->tables[i], err);
	}
	listing->count = tables.count;
	number_list_deinit(&tables);
	return status;
}

static enum status
list_manifest(struct sender *sender, struct error *err)
{
	struct listing *listing = &sender->listing;
	struct buffer bytes = {0};
	char path[PATH_BYTES_MAX];
	enum status status;

	store_file_path(
	    path, sender->shard, STORE_MANIFEST, STORE_FIRST_MANIFEST);
	status = file_read_whole(
	    file_system_real(), path, MANIFEST_BYTES_MAX, &bytes, err);
	listing->manifest_size = buffer_size(&bytes);
	listing->manifest_checksum = checksum64(buffer_slice(&bytes), 0);
	buffer_deinit(&bytes);
	return status;
}

static void
run_list(struct executor_job *job)
{
	struct sender *sender = job->context;
	struct error *err = &sender->error;

	if (store_identity_read(
		sender->folder, sender->listing.store_id, err) == STATUS_OK &&
	    list_manifest(sender, err) == STATUS_OK &&
	    list_tables(sender, err) == STATUS_OK)
		*err = (struct error){0};
}

static void
on_listed(struct executor_job *job)
{
	struct sender *sender = job->context;

	if (sender->error.code != STATUS_OK) {
		give_up(sender, &sender->error);
		return;
	}
	listing_encode(&sender->listing, &sender->listing_bytes);
	sender->state = SENDER_READY;
	loop_timer_start(sender->idle, IDLE_MS);
	log_event(LOG_INFO, "checkpoint_offered",
	    "id=%016" PRIx64 " index=%" PRIu64 " tables=%zu bytes=%" PRIu64,
	    sender->id, sender->listing.applied_index, sender->listing.count,
	    listing_bytes(&sender->listing));
}

/* Making a checkpoint */

static void
on_made(void *context, enum status status, struct slice reply)
{
	struct sender *sender = context;
	struct checkpoint_message made;
	struct error err;

	if (status != STATUS_OK || !checkpoint_message_decode(reply, &made)) {
		error_set(&err, status, "%.*s", (int)reply.size,
		    (const char *)reply.data);
		give_up(sender, &err);
		return;
	}
	sender->listing.applied_index = made.applied_index;
	sender->listing.applied_term = made.applied_term;
	sender->state = SENDER_LISTING;
	submit(sender, &sender->list);
}

static uint64_t
measure_free_bytes(const struct sender *sender)
{
	struct directory_space space;
	struct error ignored;

	return directory_space(file_system_real(), sender->parts.data_directory,
		   &space, &ignored) == STATUS_OK
	    ? space.free_bytes
	    : 0;
}

static void
make_checkpoint(struct sender *sender)
{
	struct error ignored;
	char name[32];

	discard(sender);
	/* On a full disk the checkpoint fails too, and both are retried. */
	(void)!directory_create(
	    file_system_real(), sender->directory, 0750, &ignored);
	do {
		random_fill(&sender->id, sizeof(sender->id));
	} while (sender->id == 0);
	snprintf(name, sizeof(name), "%016" PRIx64, sender->id);
	path_join(sender->folder, sender->directory, name);
	store_path(sender->shard, sender->folder, STORE_ONLY_SHARD, "");
	sender->free_bytes = measure_free_bytes(sender);
	sender->state = SENDER_MAKING;
	sender->call.payload = slice_of_string(sender->folder);
	store_requests_call(sender->parts.store, &sender->call);
}

/* Answers */

static void
answer(struct sender *sender, uint64_t to, const struct piece_message *piece)
{
	struct buffer body = {0};

	piece_message_encode(piece, &body);
	replicator_send(
	    sender->parts.replicator, to, ENVELOPE_PIECE, buffer_slice(&body));
	buffer_deinit(&body);
}

static void
refuse(struct sender *sender, uint64_t to, const struct fetch_message *question,
    enum piece_answer why)
{
	struct piece_message piece = {
	    .answer = why, .number = question->number};

	answer(sender, to, &piece);
}

static void
answer_listing(
    struct sender *sender, uint64_t to, const struct fetch_message *question)
{
	struct slice bytes = buffer_slice(&sender->listing_bytes);
	struct piece_message piece = {
	    .number = question->number,
	    .checkpoint = sender->id,
	    .size = bytes.size,
	    .offset = question->offset,
	};

	if (question->offset > bytes.size)
		return;
	piece.bytes = slice_of(
	    bytes.data + question->offset, bytes.size - question->offset);
	if (piece.bytes.size > PIECE_BYTES_MAX)
		piece.bytes.size = PIECE_BYTES_MAX;
	answer(sender, to, &piece);
}

/* Up to where the store may be offered: what is wrong is not to spread. */
static uint64_t
sound_index(const struct sender *sender)
{
	struct replicator_status status;

	replicator_status(sender->parts.replicator, &status);
	return status.hello->health == STORE_SOUND
	    ? applier_applied_index(sender->parts.applier)
	    : 0;
}

/* Who asks for a listing without a checkpoint wants one that is new enough. */
static void
offer(struct sender *sender, uint64_t to, const struct fetch_message *question)
{
	if (sender->state == SENDER_READY &&
	    sender->listing.applied_index >= question->index) {
		answer_listing(sender, to, question);
		return;
	}
	if (sound_index(sender) < question->index) {
		refuse(sender, to, question, PIECE_UNABLE);
		return;
	}
	if (sender->state == SENDER_NONE || sender->state == SENDER_READY)
		make_checkpoint(sender);
	refuse(sender, to, question, PIECE_SOON);
}

/* Pieces of files */

/* So that whoever reads and writes here beside it gets on. */
static void
pace(uint64_t bytes, uint64_t bytes_per_s)
{
	uint64_t ns = bytes * UINT64_C(1000000000) / bytes_per_s;
	struct timespec time = {
	    .tv_sec = (time_t)(ns / 1000000000),
	    .tv_nsec = (long)(ns % 1000000000),
	};

	(void)nanosleep(&time, NULL);
}

static void
run_reading(struct executor_job *job)
{
	struct reading *reading = (struct reading *)job;
	struct error *err = &reading->error;
	struct file *file;

	if (file_open(file_system_real(), reading->path, &file, err) !=
	    STATUS_OK)
		return;
	if (file_size(file, &reading->part_size, err) == STATUS_OK &&
	    file_read_at(file, reading->question.offset, reading->bytes,
		PIECE_BYTES_MAX, &reading->size, err) == STATUS_OK) {
		pace(reading->size, reading->sender->parts.bytes_per_s);
		*err = (struct error){0};
	}
	file_close(file);
}

static bool
is_current(const struct sender *sender, uint64_t checkpoint)
{
	return sender->state == SENDER_READY && checkpoint == sender->id;
}

/* Another number than before: what was sent since may be lost. */
static uint64_t
count_losses(const struct sender *sender, uint64_t to)
{
	struct replicator_member member;

	return replicator_find_member(sender->parts.replicator, to, &member)
	    ? member.link.links + member.link.dropped
	    : 0;
}

/* Starts on the next piece, if that was requested too. */
static bool
read_further(struct reading *reading)
{
	struct fetch_message *question = &reading->question;

	if (question->further_count == 0 ||
	    question->offset + reading->size >= reading->part_size)
		return false;
	question->further_count--;
	question->offset += reading->size;
	reading->is_used = true;
	submit(reading->sender, &reading->job);
	return true;
}

static void
on_read(struct executor_job *job)
{
	struct reading *reading = (struct reading *)job;
	struct sender *sender = reading->sender;
	struct piece_message piece = {
	    .number = reading->question.number,
	    .checkpoint = reading->question.checkpoint,
	    .size = reading->part_size,
	    .offset = reading->question.offset,
	    .bytes = slice_of(reading->bytes, reading->size),
	};

	reading->is_used = false;
	if (!is_current(sender, reading->question.checkpoint)) {
		refuse(sender, reading->to, &reading->question, PIECE_GONE);
	} else if (reading->error.code != STATUS_OK) {
		log_event(LOG_ERROR, "checkpoint_unreadable", "reason=\"%s\"",
		    reading->error.text);
		refuse(sender, reading->to, &reading->question, PIECE_UNABLE);
	} else if (piece.offset <= piece.size) {
		answer(sender, reading->to, &piece);
		if (read_further(reading))
			return;
	}
	mem_free(reading->bytes);
	reading->bytes = NULL;
}

/* NULL: too many are under way. */
static struct reading *
find_reading(struct sender *sender, uint64_t to)
{
	struct reading *unused = NULL;

	for (size_t i = 0; i < READINGS_MAX; i++) {
		struct reading *reading = &sender->readings[i];

		if (reading->to == to)
			return reading;
		if (!reading->is_used)
			unused = reading;
	}
	return unused;
}

/* On a slow link it is asked for again before it gets there. */
static bool
is_on_its_way(const struct sender *sender, const struct reading *reading,
    uint64_t to, uint64_t number)
{
	return reading->is_used ||
	    (reading->to == to && reading->question.number == number &&
		reading->losses == count_losses(sender, to));
}

/* A question that is dropped here comes again. */
static void
read_piece(
    struct sender *sender, uint64_t to, const struct fetch_message *question)
{
	struct reading *reading = find_reading(sender, to);

	if (reading == NULL ||
	    is_on_its_way(sender, reading, to, question->number))
		return;
	*reading = (struct reading){
	    .job = {.name = "send snapshot",
		.run = run_reading,
		.on_done = on_read},
	    .sender = sender,
	    .is_used = true,
	    .to = to,
	    .question = *question,
	    .losses = count_losses(sender, to),
	    .bytes = mem_new(PIECE_BYTES_MAX),
	};
	if (question->part == PIECE_MANIFEST)
		store_file_path(reading->path, sender->shard, STORE_MANIFEST,
		    STORE_FIRST_MANIFEST);
	else
		store_table_path(reading->path, sender->shard, question->table);
	submit(sender, &reading->job);
}

void
sender_receive(struct sender *sender, uint64_t from, struct slice body)
{
	struct fetch_message question;

	/* It was whole when it was sent: another version's, then. */
	if (!fetch_message_decode(body, &question))
		return;
	/*
	 * The tables that it keeps for a slow member must not fill this disk.
	 */
	if (sender->state == SENDER_READY &&
	    measure_free_bytes(sender) < sender->free_bytes / 2)
		drop_checkpoint(sender);
	if (sender->state == SENDER_READY)
		loop_timer_start(sender->idle, IDLE_MS);
	if (question.checkpoint == 0)
		offer(sender, from, &question);
	else if (!is_current(sender, question.checkpoint))
		refuse(sender, from, &question, PIECE_GONE);
	else if (question.part == PIECE_LISTING)
		answer_listing(sender, from, &question);
	else
		read_piece(sender, from, &question);
}

/* Start and end */

struct sender *
sender_create(struct loop *loop, const struct snapshot_parts *parts)
{
	struct sender *sender = mem_new(sizeof(*sender));
	struct error err;

	CHECK(parts->bytes_per_s > 0);
	sender->parts = *parts;
	sender->idle = loop_timer_create(loop, drop_checkpoint, sender);
	sender->call = (struct store_call){.type = IPC_CHECKPOINT,
	    .waits = true,
	    .on_done = on_made,
	    .context = sender};
	sender->list = (struct executor_job){.name = "list snapshot",
	    .run = run_list,
	    .on_done = on_listed,
	    .context = sender};
	path_join(sender->directory, parts->data_directory, STORE_OUTGOING);
	/* Nobody fetches from what an earlier start has left. */
	(void)!file_tree_remove(sender->directory, &err);
	return sender;
}

void
sender_close(struct sender *sender)
{
	struct error ignored;

	if (sender == NULL)
		return;
	loop_timer_close(sender->idle);
	for (size_t i = 0; i < READINGS_MAX; i++)
		mem_free(sender->readings[i].bytes);
	listing_deinit(&sender->listing);
	buffer_deinit(&sender->listing_bytes);
	(void)!file_tree_remove(sender->directory, &ignored);
	mem_free(sender);
}
