#include "frontend/kvctl/live/live_compare.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "frontend/kvctl/live/live_compare_chunks.h"
#include "frontend/kvctl/live/live_compare_large.h"
#include "frontend/kvctl/live/live_compare_libraries.h"
#include "frontend/kvctl/live/live_import.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_connect.h"
#include "frontend/migration/redis_server.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

#define MYRIAD 10000u
#define ANSWER_MS 30000
#define PAGE_KEYS "1000"
#define NODE_PAGE_KEYS 1000
#define PIECES_PER_PAGE 100

enum status
live_compare_parse(const char *text, unsigned *per_myriad, struct error *err)
{
	double share;
	char *end;

	*per_myriad = MYRIAD;
	if (strcmp(text, "all") == 0)
		return STATUS_OK;
	share = strtod(text, &end);
	if (strcmp(end, "%") != 0 || !(share > 0 && share <= 100))
		return error_set(err, STATUS_INVALID,
		    "--compare takes all, or a share of the keys such as 5%%");
	*per_myriad = (unsigned)(share * MYRIAD / 100 + 0.5);
	/* 0 would mean that no comparison was asked for. */
	if (*per_myriad == 0)
		*per_myriad = 1;
	return STATUS_OK;
}

static enum status
on_stop(struct comparison *comparison, uint64_t position, struct error *err)
{
	comparison->live->stop = LIVE_NO_STOP;
	if (comparison_on_stop(comparison, position, err) != STATUS_OK)
		return err->code;
	return large_compare_on_stop(comparison, position, err);
}

/* Compares a key that uses `bytes` of the source's memory. */
static enum status
compare_key(struct comparison *comparison, struct slice key,
    enum value_kind kind, uint64_t bytes, struct error *err)
{
	bool is_equal = true;

	comparison->keys[kind]++;
	if (bytes > CHUNK_BYTES && kind != KIND_NONE && kind != KIND_OTHER &&
	    large_compare(comparison, key, kind, &is_equal, err) != STATUS_OK)
		return err->code;
	if (is_equal)
		return comparison_add(comparison, key, kind, bytes, err);
	comparison_report_value(comparison, key, kind);
	return STATUS_OK;
}

/*
 * Compares the keys of a page, which sized_append() has made; of those that
 * only the node may have, `missing`, the ones that the source has not.
 */
static enum status
compare_page(struct comparison *comparison, struct buffer *page, bool missing,
    struct error *err)
{
	struct redis_client *client = comparison->source;
	struct slice rest = buffer_slice(page);
	struct compared_key *found;
	struct slice key;
	uint32_t count = 0;
	enum status status = STATUS_OK;

	for (; sized_take(&rest, &key); count++) {
		redis_client_send_on(client, key, "TYPE @");
		redis_client_send_on(client, key, "MEMORY USAGE @");
	}
	found = mem_new_array(count + 1, sizeof(found[0]));
	for (uint32_t i = 0; i < 2 * count && status == STATUS_OK; i++) {
		const struct redis_reply *reply;

		/* MEMORY USAGE only sizes the chunks, so it may be refused. */
		status = i % 2 == 0 ? redis_server_receive(client, &reply, err)
				    : redis_client_receive(client, &reply, err);
		if (status == STATUS_OK && i % 2 == 0)
			found[i / 2].kind = value_kind_of(reply->text);
		else if (status == STATUS_OK &&
		    reply->type == REDIS_REPLY_INTEGER)
			found[i / 2].value = (uint64_t)reply->integer;
	}
	rest = buffer_slice(page);
	for (uint32_t i = 0; status == STATUS_OK && sized_take(&rest, &key);
	     i++)
		if (missing == (found[i].kind == KIND_NONE))
			status = compare_key(comparison, key, found[i].kind,
			    found[i].value, err);
	mem_free(found);
	buffer_clear(page, SIZE_MAX);
	/* The stream goes on, also where no key has to be compared. */
	for (int i = 0; i < PIECES_PER_PAGE && status == STATUS_OK; i++)
		status = live_import_step(comparison->live, 0, err);
	return status;
}

/* -- All keys -- */

static bool
is_chosen(const struct live_import *live, struct slice key)
{
	return hash64(key) % MYRIAD < live->compared &&
	    key_range_has(&live->scope.keys, key);
}

/* Those that the source has. */
static enum status
compare_source(
    struct comparison *comparison, struct buffer *page, struct error *err)
{
	char line[80] = "SCAN 0 COUNT " PAGE_KEYS;
	bool is_end = false;

	while (!is_end) {
		const struct redis_reply *reply;
		const struct redis_reply *keys;

		redis_client_send_line(comparison->source, "%s", line);
		if (redis_client_receive(comparison->source, &reply, err) !=
		    STATUS_OK)
			return err->code;
		if (reply->type != REDIS_REPLY_ARRAY || reply->count != 2)
			return error_set(err, STATUS_INVALID,
			    "the source does not list its keys: %.*s",
			    (int)reply->text.size,
			    (const char *)reply->text.data);
		reply = redis_reply_first(reply);
		keys = redis_reply_next(reply);
		is_end = redis_reply_is(reply, "0");
		snprintf(line, sizeof(line), "SCAN %.*s COUNT " PAGE_KEYS,
		    (int)reply->text.size, (const char *)reply->text.data);
		reply = redis_reply_first(keys);
		for (uint32_t i = 0; i < keys->count; i++) {
			comparison->scanned += key_range_has(
			    &comparison->live->scope.keys, reply->text);
			if (is_chosen(comparison->live, reply->text))
				sized_append(page, reply->text);
			reply = redis_reply_next(reply);
		}
		if (compare_page(comparison, page, false, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Those that the node has, and maybe alone. */
static enum status
compare_node(
    struct comparison *comparison, struct buffer *page, struct error *err)
{
	struct live_import *live = comparison->live;
	const struct key_range *range = &live->scope.keys;
	struct buffer next = {0};
	struct frame_reply reply = {.more = true};
	enum status status = STATUS_OK;

	buffer_append_slice(&next, range->start);
	while (reply.more && status == STATUS_OK) {
		struct frame_request request = {
		    .opcode = FRAME_OPCODE_SCAN,
		    .flags = FRAME_KEYS_ONLY |
			frame_consistency_flag(CONSISTENCY_QUORUM),
		    .database = (uint8_t)(live->scope.database < 0
			    ? comparison->database
			    : live->scope.target),
		    .start = buffer_slice(&next),
		    .end = range->end,
		    .count_max = NODE_PAGE_KEYS,
		};
		struct frame_entry entry;

		status = failover_call(&live->nodes, &request, &reply, err);
		if (status != STATUS_OK)
			break;
		while (frame_reply_next_entry(&reply.list, &entry))
			if (is_chosen(live, entry.key) &&
			    !live_import_is_mark(live, entry.key))
				sized_append(page, entry.key);
		buffer_clear(&next, SIZE_MAX);
		buffer_append_slice(&next, reply.next);
		status = compare_page(comparison, page, true, err);
	}
	buffer_deinit(&next);
	return status;
}

/* Selects a database of the source; *exists is false if it has fewer. */
static enum status
select_database(struct comparison *comparison, int database, bool *exists,
    struct error *err)
{
	static const char *const missing[] = {"ERR DB index is out of range",
	    "ERR invalid DB index", "ERR SELECT is not allowed in cluster",
	    NULL};
	const struct redis_reply *reply;

	comparison->database = database;
	*exists = true;
	/* Database 0 comes first, and a new connection has it selected. */
	if (database == 0)
		return STATUS_OK;
	redis_client_send_line(comparison->source, "SELECT %d", database);
	if (redis_server_receive(comparison->source, &reply, err) == STATUS_OK)
		return STATUS_OK;
	*exists = false;
	if (reply != NULL && comparison->live->scope.database < 0 &&
	    text_starts_with_any(reply->text, missing))
		return STATUS_OK;
	return error_wrap(err, "database %d cannot be compared", database);
}

/* Fails if the source has keys in a database that the node does not have. */
static enum status
check_database_count(struct comparison *comparison, struct error *err)
{
	unsigned last = comparison->live->last_database;
	struct redis_databases used;
	bool has_more;

	if (redis_server_databases(comparison->source, &used, err) != STATUS_OK)
		return err->code;
	has_more = used.has_others;
	for (unsigned i = last + 1; i <= UINT8_MAX; i++)
		has_more |= redis_databases_has(&used, i);
	if (!has_more)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the source has keys in databases above %u, which the node does "
	    "not have (limits.databases)",
	    last);
}

static enum status
compare_databases(
    struct comparison *comparison, struct buffer *page, struct error *err)
{
	const struct live_import *live = comparison->live;
	int first = live->scope.database < 0 ? 0 : live->scope.database;
	int last = live->scope.database < 0 ? live->last_database : first;

	if (live->scope.database < 0 &&
	    check_database_count(comparison, err) != STATUS_OK)
		return err->code;
	for (int database = first; database <= last; database++) {
		bool exists;

		if (select_database(comparison, database, &exists, err) !=
		    STATUS_OK)
			return err->code;
		if (!exists)
			break;
		if (compare_source(comparison, page, err) != STATUS_OK ||
		    compare_node(comparison, page, err) != STATUS_OK ||
		    comparison_finish(comparison, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum exit_code
report(const struct comparison *comparison)
{
	struct buffer text = {0};
	uint64_t count = 0;

	for (int i = KIND_STRING; i < KIND_COUNT; i++) {
		if (comparison->keys[i] > 0)
			buffer_printf(&text, "%s%" PRIu64 " %s",
			    count > 0 ? ", " : "", comparison->keys[i],
			    value_kind_name((enum value_kind)i));
		count += comparison->keys[i];
	}
	live_import_say("compared %" PRIu64 " keys (%.*s): %" PRIu64 " differ",
	    count, (int)buffer_size(&text),
	    (const char *)buffer_slice(&text).data, comparison->different);
	buffer_deinit(&text);
	if (count == 0 && comparison->scanned > 0 &&
	    comparison->live->compared < MYRIAD)
		return kvctl_say(EXIT_REFUSED,
		    "the sample contains none of the source's %" PRIu64
		    " keys; use a larger share, or --compare all",
		    comparison->scanned);
	return comparison->different > 0 ? EXIT_REFUSED : EXIT_DONE;
}

enum exit_code
live_compare(struct live_import *live)
{
	struct comparison comparison = {
	    .live = live,
	    .has_moments = live->facts.major >= 7,
	    .chunks = mem_new_array(CHUNKS, sizeof(struct compared_chunk)),
	};
	struct buffer page = {0};
	enum exit_code code;
	struct error err;

	live->comparison = &comparison;
	live->on_stop = on_stop;
	if (redis_connect(&live->address, ANSWER_MS, &comparison.source,
		&err) == STATUS_OK &&
	    compare_databases(&comparison, &page, &err) == STATUS_OK &&
	    libraries_compare(&comparison, &err) == STATUS_OK)
		code = report(&comparison);
	else
		code = kvctl_fail(&err);
	live->comparison = NULL;
	live->stop = LIVE_NO_STOP;
	comparison_deinit(&comparison);
	buffer_deinit(&page);
	return code;
}
