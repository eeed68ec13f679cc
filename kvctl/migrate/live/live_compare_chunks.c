#include "kvctl/migrate/live/live_compare_chunks.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/os/clock.h"
#include "kvctl/cli/output.h"
#include "kvctl/migrate/target/deadline.h"
#include "kvctl/migrate/stream/edited_documents.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"

#define STEP_MS 200
#define CHUNK_KEYS 200u
#define NAMED_MAX 10
#define UNRELATED_MAX 600
#define KEY_IS_ABSENT (-2) /* a reply to PTTL */

/* Keys that are read in one MULTI. */
struct chunk {
	struct comparison *comparison;
	struct compared_key *keys;
	uint32_t count;
	const struct redis_reply *node_reply;
};

enum status
comparison_receive(struct redis_client *client, uint32_t count,
    const struct redis_reply **out, struct error *err)
{

	if (redis_server_receive_all(client, count, out, NULL, err) !=
	    STATUS_OK)
		return error_wrap(err, "keys cannot be compared");
	return (*out)->type == REDIS_REPLY_ARRAY
	    ? STATUS_OK
	    : error_set(err, STATUS_UNAVAILABLE,
		  "keys cannot be compared: EXEC was aborted");
}

enum status
comparison_exec(struct comparison *comparison, uint32_t queued,
    struct stream_point *point, const struct redis_reply **out,
    struct error *err)
{
	struct live_import *live = comparison->live;
	struct spool_extent extent = spool_look(live->spool);
	struct slice info;
	struct slice id;

	redis_client_send_line(comparison->source, "INFO replication");
	redis_client_send_line(comparison->source, "EXEC");
	if (comparison_receive(comparison->source, queued + 3, out, err) !=
	    STATUS_OK)
		return err->code;
	info = (*out)[(*out)->span - 1].text;
	if ((*out)->count != queued + 1 ||
	    redis_info_find(info, "master_repl_offset").size == 0)
		return error_set(err, STATUS_INVALID,
		    "keys cannot be compared: the source does not report its "
		    "replication offset");
	*point = (struct stream_point){
	    extent.copy, redis_info_number(info, "master_repl_offset")};
	/* The link may not have noticed a restart or a failover yet. */
	id = redis_info_find(info, "master_replid");
	if (id.size > 0 && !slice_equal(id, slice_of_string(extent.id)))
		*point = (struct stream_point){0};
	return STATUS_OK;
}

enum status
comparison_reach(struct comparison *comparison,
    const struct stream_point *point, bool *is_reached, struct error *err)
{
	struct live_import *live = comparison->live;
	bool is_ahead = stream_applier_set_stop(live->applier, point->offset);

	*is_reached = false;
	while (is_ahead && !*is_reached &&
	    copy_name_equal(&point->copy, &live->reader.copy)) {
		*is_reached = stream_applier_count(live->applier).is_at_stop;
		if ((*is_reached ? stream_applier_flush(live->applier, err)
				 : live_import_step(live, STEP_MS, err)) !=
		    STATUS_OK)
			return err->code;
	}
	(void)stream_applier_set_stop(live->applier, UINT64_MAX);
	if (*is_reached)
		comparison->unrelated = 0;
	else if (++comparison->unrelated == UNRELATED_MAX)
		return error_set(err, STATUS_INVALID,
		    "the source failed over during the comparison; run it "
		    "again");
	/* After repeated failures, wait for the link to reconnect. */
	return comparison->unrelated > 1 ? live_import_step(live, STEP_MS, err)
					 : STATUS_OK;
}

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
    struct comparison *comparison, const struct compared_key *key)
{
	if (name_key(comparison, key->key))
		fprintf(stderr, "has a different value (%s)\n",
		    value_kind_name(key->kind));
}

static enum value_read
choose_read(const struct chunk *chunk, const struct compared_key *key)
{
	const struct source_facts *facts = &chunk->comparison->live->facts;

	if (key->bytes > CHUNK_BYTES)
		return READ_SUMMARY;
	return (key->kind == KIND_HASH ? facts->expires_fields
				       : facts->major >= 6)
	    ? READ_ALL
	    : READ_ELEMENTS;
}

/* Without PEXPIRETIME, only the presence of a deadline is compared. */
static bool
has_expiretime(const struct chunk *chunk)
{
	return chunk->comparison->live->facts.major >= 7;
}

static void
send_reads(const struct chunk *chunk, struct redis_client *client,
    const char *ttl_command)
{
	redis_client_send_line(client, "MULTI");
	for (uint32_t i = 0; i < chunk->count; i++) {
		const struct compared_key *key = &chunk->keys[i];

		redis_client_send_on(client, key->key, "%s",
		    value_kind_command(key->kind, choose_read(chunk, key)));
		redis_client_send_on(client, key->key, "%s", ttl_command);
	}
}

/* Consumes the two replies for a key. */
static void
parse_state(const struct chunk *chunk, const struct redis_reply **at,
    bool is_node, struct compared_key *key)
{
	const struct redis_reply *ttl = redis_reply_next(*at);
	uint64_t ms = ttl->integer < 0 ? 0 : (uint64_t)ttl->integer;

	key->digest =
	    value_digest(key->kind, choose_read(chunk, key), *at, is_node);
	key->is_absent = ttl->integer == KEY_IS_ABSENT;
	key->deadline_ms = is_node  ? ms % DEADLINE_HOLD_MS
	    : has_expiretime(chunk) ? deadline_bounded(ms)
				    : (uint64_t)(ms != 0);
	*at = redis_reply_next(ttl);
}

static enum status
read_source(struct chunk *chunk, struct error *err)
{
	const struct redis_reply *at;

	send_reads(chunk, chunk->comparison->source,
	    has_expiretime(chunk) ? "PEXPIRETIME" : "PTTL");
	if (comparison_exec(chunk->comparison, 2 * chunk->count,
		&chunk->keys->point, &at, err) != STATUS_OK)
		return err->code;
	at = redis_reply_first(at);
	for (uint32_t i = 0; i < chunk->count; i++)
		parse_state(chunk, &at, false, &chunk->keys[i]);
	return STATUS_OK;
}

static enum status
read_node(void *context, struct redis_client *client, struct error *err)
{
	struct chunk *chunk = context;

	redis_client_send_line(client, "SELECT %u", chunk->comparison->target);
	send_reads(chunk, client, "PEXPIRETIME");
	redis_client_send_line(client, "EXEC");
	return comparison_receive(
	    client, 2 * chunk->count + 3, &chunk->node_reply, err);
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
compare_key(const struct chunk *chunk, const struct compared_key *key,
    const struct compared_key *ours, struct error *err)
{
	struct comparison *comparison = chunk->comparison;
	struct live_import *live = comparison->live;
	uint64_t deadline_ms =
	    has_expiretime(chunk) ? ours->deadline_ms : ours->deadline_ms != 0;
	bool is_pending = false;

	if (has_just_expired(key, ours) ||
	    (ours->digest == key->digest && deadline_ms == key->deadline_ms))
		return STATUS_OK;
	if (live_documents_pending(live) > 0 &&
	    edited_documents_have(live->documents.edited, comparison->target,
		key->key, &is_pending, err) != STATUS_OK)
		return err->code;
	if (is_pending)
		comparison->pending++;
	else if (ours->digest != key->digest)
		comparison_report_value(comparison, key);
	else if (name_key(comparison, key->key))
		fprintf(stderr,
		    "expires at %" PRIu64 " on the source, but at %" PRIu64
		    " on the node\n",
		    key->deadline_ms, deadline_ms);
	return STATUS_OK;
}

static enum status
compare_chunk(struct chunk *chunk, struct error *err)
{
	struct comparison *comparison = chunk->comparison;
	const struct redis_reply *at;
	struct compared_key ours[CHUNK_KEYS];
	bool is_reached = false;

	while (!is_reached)
		if (comparison_reach(comparison, &chunk->keys->point,
			&is_reached, err) != STATUS_OK ||
		    (!is_reached && read_source(chunk, err) != STATUS_OK))
			return err->code;
	if (node_link_run(comparison_link(comparison, chunk->keys->key),
		read_node, chunk, err) != STATUS_OK)
		return err->code;
	at = redis_reply_first(chunk->node_reply);
	/* compare_key() may use the link, which frees this reply. */
	for (uint32_t i = 0; i < chunk->count; i++) {
		ours[i] = chunk->keys[i];
		parse_state(chunk, &at, true, &ours[i]);
	}
	for (uint32_t i = 0; i < chunk->count; i++)
		if (compare_key(chunk, &chunk->keys[i], &ours[i], err) !=
		    STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Moves to the keys after the chunk. Returns false at `end`. */
static bool
next_chunk(struct chunk *chunk, const struct compared_key *end)
{
	struct compared_key *first = chunk->keys += chunk->count;
	uint64_t bytes = 0;

	chunk->count = 0;
	for (const struct compared_key *key = first;
	     key < end && chunk->count < CHUNK_KEYS; key++, chunk->count++) {
		bytes += key->bytes <= CHUNK_BYTES ? key->bytes : 0;
		/* A Redis Cluster refuses a MULTI with keys of two slots. */
		if (bytes > CHUNK_BYTES ||
		    (chunk->comparison->live->facts.is_in_cluster &&
			key_slot(key->key) != key_slot(first->key)) ||
		    comparison_link(chunk->comparison, key->key) !=
			comparison_link(chunk->comparison, first->key))
			break;
	}
	return chunk->count > 0;
}

static int
compare_slots(const void *first, const void *second)
{
	const struct compared_key *a = first;
	const struct compared_key *b = second;

	return key_slot(a->key) - key_slot(b->key);
}

/* All chunks are read first, so the replication lag is awaited only once. */
enum status
comparison_chunks(struct comparison *comparison, struct compared_key *keys,
    size_t count, struct error *err)
{
	struct chunk chunk = {.comparison = comparison, .keys = keys};

	/* A chunk ends where the shard changes. */
	if (comparison->live->targets.is_sharded && count > 1)
		qsort(keys, count, sizeof(*keys), compare_slots);
	while (next_chunk(&chunk, keys + count))
		if (read_source(&chunk, err) != STATUS_OK)
			return err->code;
	chunk.keys = keys;
	while (next_chunk(&chunk, keys + count))
		if (compare_chunk(&chunk, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}
