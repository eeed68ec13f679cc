#include "frontend/kvctl/live/live_compare_chunks.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/os/clock.h"
#include "frontend/kvctl/live/live_import.h"
#include "frontend/kvctl/cli/output.h"
#include "frontend/migration/batch_writer.h"
#include "frontend/migration/deadline.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_server.h"

#define TURN_MS 200
#define NAMED_MAX 10
#define UNRELATED_MAX 600
#define KEY_IS_ABSENT (-2) /* a reply to PTTL */

/* -- Reading the keys of a chunk -- */

/* Queues what reads them at one moment, up to EXEC. */
static void
send_reads(const struct compared_chunk *chunk, struct redis_client *client,
    bool has_moments)
{
	redis_client_send_line(client, "MULTI");
	for (uint32_t i = 0; i < chunk->count; i++) {
		const struct compared_key *key = &chunk->keys[i];

		redis_client_send_on(client, key->key, "%s",
		    value_kind_command(key->kind, key->read));
		redis_client_send_on(client, key->key, "%s @",
		    has_moments ? "PEXPIRETIME" : "PTTL");
	}
}

enum status
comparison_receive(struct redis_client *client, uint32_t count,
    const struct redis_reply **out, struct error *err)
{
	enum status status = STATUS_OK;

	for (; count > 0; count--) {
		bool is_failure;

		if (redis_client_receive(client, out, err) != STATUS_OK)
			return err->code;
		is_failure = count == 1 ? (*out)->type != REDIS_REPLY_ARRAY
					: (*out)->type == REDIS_REPLY_ERROR;
		/* The first error names the cause; EXECABORT does not. */
		if (is_failure && status == STATUS_OK)
			status = error_set(err, STATUS_INVALID,
			    "keys cannot be compared: %.*s",
			    (int)(*out)->text.size,
			    (const char *)(*out)->text.data);
	}
	return status;
}

/* Goes over what EXEC has replied, key by key. */
static void
next_value(const struct redis_reply **at, const struct compared_key *key,
    bool is_node, struct compared_key *out)
{
	int64_t moment;

	*out = *key;
	out->value = value_digest(key->kind, key->read, *at, is_node);
	*at = redis_reply_next(*at);
	moment = (*at)->integer;
	*at = redis_reply_next(*at);
	out->is_absent = moment == KEY_IS_ABSENT;
	out->deadline_ms = moment < 0 ? 0 : (uint64_t)moment;
}

/* -- The node's side, when it is where the source was -- */

/* Counts a difference. Returns true if it has begun a line about the key. */
static bool
name_key(struct comparison *comparison, struct slice key)
{
	if (comparison->different++ >= NAMED_MAX)
		return false;
	progress_clear();
	fputs("kvctl: key ", stderr);
	output_escaped_to(stderr, key);
	fprintf(stderr, " of database %d ", comparison->database);
	return true;
}

void
comparison_report_value(
    struct comparison *comparison, struct slice key, enum value_kind kind)
{
	if (name_key(comparison, key))
		fprintf(stderr, "has a different value (%s)\n",
		    value_kind_name(kind));
}

void
comparison_select_node(
    const struct comparison *comparison, struct redis_client *client)
{
	const struct import_scope *scope = &comparison->live->scope;

	redis_client_send_line(client, "SELECT %d",
	    scope->database < 0 ? comparison->database : scope->target);
}

struct chunk_read {
	const struct comparison *comparison;
	const struct compared_chunk *chunk;
	const struct redis_reply *reply;
};

static enum status
read_node(void *context, struct redis_client *client, struct error *err)
{
	struct chunk_read *read = context;

	comparison_select_node(read->comparison, client);
	send_reads(read->chunk, client, true);
	redis_client_send_line(client, "EXEC");
	return comparison_receive(
	    client, 2 * read->chunk->count + 3, &read->reply, err);
}

static void
clear(struct compared_chunk *chunk)
{
	while (chunk->count > 0)
		mem_free(
		    (void *)(uintptr_t)chunk->keys[--chunk->count].key.data);
	chunk->bytes = 0;
	chunk->point = (struct stream_point){0};
}

/* A source hides an expired key before its deletion is in the stream. */
static bool
has_just_expired(
    const struct compared_key *theirs, const struct compared_key *ours)
{
	return theirs->is_absent && ours->deadline_ms != 0 &&
	    (theirs->kind != KIND_NONE ||
		ours->deadline_ms <= clock_wall_ms(&clock_system));
}

static enum status
compare(struct comparison *comparison, struct compared_chunk *chunk,
    struct error *err)
{
	struct chunk_read read = {comparison, chunk, NULL};
	const struct redis_reply *at;

	if (batch_writer_call(
		comparison->live->writer, read_node, &read, err) != STATUS_OK)
		return err->code;
	at = redis_reply_first(read.reply);
	for (uint32_t i = 0; i < chunk->count; i++) {
		struct compared_key *key = &chunk->keys[i];
		struct compared_key ours;

		next_value(&at, key, true, &ours);
		ours.deadline_ms %= DEADLINE_HOLD_MS;
		if (has_just_expired(key, &ours))
			continue;
		if (!comparison->has_moments)
			ours.deadline_ms = ours.deadline_ms != 0;
		if (ours.value != key->value)
			comparison_report_value(
			    comparison, key->key, key->kind);
		else if (ours.deadline_ms != key->deadline_ms &&
		    name_key(comparison, key->key))
			fprintf(stderr,
			    "expires at %" PRIu64
			    " on the source, but at %" PRIu64 " on the node\n",
			    key->deadline_ms, ours.deadline_ms);
	}
	clear(chunk);
	return STATUS_OK;
}

bool
comparison_has_lost(
    const struct comparison *comparison, const struct stream_point *point)
{
	return !copy_name_equal(&point->copy, &comparison->live->reader.copy);
}

bool
comparison_has_reached(struct comparison *comparison,
    const struct stream_point *point, uint64_t position)
{
	struct live_import *live = comparison->live;

	if (comparison_has_lost(comparison, point))
		return false;
	if (point->offset > position && point->offset < live->stop)
		live->stop = point->offset;
	return point->offset <= position;
}

enum status
comparison_on_stop(
    struct comparison *comparison, uint64_t position, struct error *err)
{
	for (uint32_t i = 0; i < CHUNKS; i++) {
		struct compared_chunk *chunk = &comparison->chunks[i];

		if (chunk->count > 0 &&
		    comparison_has_reached(
			comparison, &chunk->point, position) &&
		    compare(comparison, chunk, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* -- The source's side -- */

enum status
comparison_exec(struct comparison *comparison, uint32_t queued,
    struct stream_point *point, const struct redis_reply **out,
    struct error *err)
{
	struct live_import *live = comparison->live;
	struct spool_extent extent = spool_look(live->spool);
	struct slice info;
	struct slice id;
	int64_t offset;

	redis_client_send_line(comparison->source, "INFO replication");
	redis_client_send_line(comparison->source, "EXEC");
	if (comparison_receive(comparison->source, queued + 3, out, err) !=
	    STATUS_OK)
		return err->code;
	info = (*out)[(*out)->span - 1].text;
	if ((*out)->count != queued + 1 ||
	    !decimal_parse(
		redis_info_find(info, "master_repl_offset"), &offset))
		return error_set(err, STATUS_INVALID,
		    "keys cannot be compared: the source does not report its "
		    "replication offset");
	/* The link may not have noticed a restart or a failover yet. */
	id = redis_info_find(info, "master_replid");
	if (!copy_name_equal(&extent.copy, &live->reader.copy) ||
	    (id.size > 0 && !slice_equal(id, slice_of_string(extent.id)))) {
		*point = (struct stream_point){0};
		return ++comparison->unrelated < UNRELATED_MAX
		    ? STATUS_OK
		    : error_set(err, STATUS_INVALID,
			  "the source failed over during the comparison; run "
			  "it "
			  "again");
	}
	comparison->unrelated = 0;
	*point = (struct stream_point){extent.copy, (uint64_t)offset};
	if (point->offset < live->stop)
		live->stop = point->offset;
	return STATUS_OK;
}

static enum status
read_source(struct comparison *comparison, struct compared_chunk *chunk,
    struct error *err)
{
	const struct redis_reply *at;

	send_reads(chunk, comparison->source, comparison->has_moments);
	if (comparison_exec(comparison, 2 * chunk->count, &chunk->point, &at,
		err) != STATUS_OK)
		return err->code;
	at = redis_reply_first(at);
	for (uint32_t i = 0; i < chunk->count; i++) {
		struct compared_key *key = &chunk->keys[i];

		next_value(&at, key, false, key);
		/* Earlier releases tell how much is left of it. */
		key->deadline_ms = comparison->has_moments
		    ? deadline_bounded(key->deadline_ms)
		    : key->deadline_ms != 0;
	}
	return STATUS_OK;
}

/* Applies the stream until the chunk is compared. */
static enum status
await(struct comparison *comparison, struct compared_chunk *chunk,
    struct error *err)
{
	struct live_import *live = comparison->live;

	while (chunk->count > 0) {
		if (comparison_has_lost(comparison, &chunk->point) &&
		    read_source(comparison, chunk, err) != STATUS_OK)
			return err->code;
		if (live_import_step(live, TURN_MS, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Reads the chunk that was filled, and turns to the next one. */
static enum status
turn(struct comparison *comparison, struct error *err)
{
	struct compared_chunk *chunk = &comparison->chunks[comparison->current];

	if (chunk->count == 0)
		return STATUS_OK;
	if (read_source(comparison, chunk, err) != STATUS_OK)
		return err->code;
	comparison->current = (comparison->current + 1) % CHUNKS;
	return await(comparison, &comparison->chunks[comparison->current], err);
}

static enum value_read
choose_read(const struct comparison *comparison, enum value_kind kind)
{
	const struct source_facts *facts = &comparison->live->facts;

	return (kind == KIND_HASH ? facts->expires_fields : facts->major >= 6)
	    ? READ_ALL
	    : READ_ELEMENTS;
}

enum status
comparison_add(struct comparison *comparison, struct slice key,
    enum value_kind kind, uint64_t bytes, struct error *err)
{
	struct compared_chunk *chunk = &comparison->chunks[comparison->current];
	bool is_whole = bytes <= CHUNK_BYTES;
	/* A Redis Cluster refuses a MULTI with keys of two slots. */
	bool crosses_slots = comparison->live->facts.is_in_cluster &&
	    chunk->count > 0 && key_slot(key) != key_slot(chunk->keys[0].key);

	if (!is_whole)
		bytes = 0;
	if ((chunk->count == CHUNK_KEYS || crosses_slots ||
		chunk->bytes + bytes > CHUNK_BYTES) &&
	    turn(comparison, err) != STATUS_OK)
		return err->code;
	chunk = &comparison->chunks[comparison->current];
	chunk->bytes += bytes;
	chunk->keys[chunk->count++] = (struct compared_key){
	    .key = slice_of(mem_dup(key.data, key.size), key.size),
	    .kind = kind,
	    .read = is_whole ? choose_read(comparison, kind) : READ_SUMMARY,
	};
	return STATUS_OK;
}

enum status
comparison_finish(struct comparison *comparison, struct error *err)
{
	if (turn(comparison, err) != STATUS_OK)
		return err->code;
	for (uint32_t i = 0; i < CHUNKS; i++)
		if (await(comparison, &comparison->chunks[i], err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

void
comparison_deinit(struct comparison *comparison)
{
	for (uint32_t i = 0; i < CHUNKS; i++)
		clear(&comparison->chunks[i]);
	mem_free(comparison->chunks);
	redis_client_close(comparison->source);
}
