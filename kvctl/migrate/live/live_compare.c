/*
 * Compares a node with its source while both change. Keys are read on the
 * source in one MULTI with its replication offset, and on the node when the
 * import has applied the replication stream up to that offset.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "kvctl/migrate/live/live_compare_chunks.h"
#include "kvctl/migrate/live/live_import.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_connect.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define MYRIAD 10000u
#define ANSWER_MS 30000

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

/* Reads the types and sizes of keys from the source. */
static enum status
read_kinds(struct redis_client *source, struct compared_key *keys, size_t count,
    struct error *err)
{
	const struct redis_reply *reply;

	for (size_t i = 0; i < count; i++) {
		redis_client_send_on(source, keys[i].key, "TYPE @");
		redis_client_send_on(source, keys[i].key, "MEMORY USAGE @");
	}
	for (size_t i = 0; i < count; i++) {
		if (redis_server_receive(source, &reply, err) != STATUS_OK)
			return err->code;
		keys[i].kind = value_kind_of(reply->text);
		/* MEMORY USAGE only sizes the chunks, so it may be refused. */
		if (redis_client_receive(source, &reply, err) != STATUS_OK)
			return err->code;
		if (reply->type == REDIS_REPLY_INTEGER)
			keys[i].bytes = (uint64_t)reply->integer;
		/* A document has no pieces, so a large one fills a chunk. */
		if (keys[i].kind == KIND_JSON && keys[i].bytes > CHUNK_BYTES)
			keys[i].bytes = CHUNK_BYTES;
	}
	return STATUS_OK;
}

/*
 * Compares keys, and frees the array. Of the node's keys it compares only those
 * that the source lacks.
 */
static enum status
compare_page(struct comparison *comparison, struct compared_key *keys,
    size_t count, bool is_node, struct error *err)
{
	enum status status = read_kinds(comparison->source, keys, count, err);
	size_t kept = 0;

	for (size_t i = 0; i < count && status == STATUS_OK; i++) {
		const struct compared_key *key = &keys[i];
		bool is_equal = true;

		if (is_node != (key->kind == KIND_NONE))
			continue;
		comparison->keys[key->kind]++;
		if (key->bytes > CHUNK_BYTES && !is_node &&
		    key->kind != KIND_OTHER)
			status =
			    comparison_large(comparison, key, &is_equal, err);
		if (is_equal)
			keys[kept++] = *key;
		else
			comparison_report_value(comparison, key);
	}
	if (status == STATUS_OK)
		status = comparison_chunks(comparison, keys, kept, err);
	mem_free(keys);
	/* The stream also continues where no key has to be compared. */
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

static enum status
compare_source(
    struct comparison *comparison, struct buffer *page, struct error *err)
{
	uint64_t cursor = 0;

	do {
		struct compared_key *keys = NULL;
		struct slice rest;
		struct slice key;
		uint32_t count = 0;

		if (redis_server_scan(comparison->source, SLICE_EMPTY, &cursor,
			page, err) != STATUS_OK)
			return error_wrap(
			    err, "the source does not list its keys");
		for (rest = buffer_slice(page);
		     frame_list_next_key(&rest, &key);) {
			comparison->scanned +=
			    key_range_has(&comparison->live->scope.keys, key);
			if (!is_chosen(comparison->live, key))
				continue;
			keys = array_grow(keys, count, sizeof(*keys));
			keys[count++] = (struct compared_key){.key = key};
		}
		if (compare_page(comparison, keys, count, false, err) !=
		    STATUS_OK)
			return err->code;
	} while (cursor != 0);
	return STATUS_OK;
}

static enum status
compare_node(void *context, const struct key_page *page, struct error *err)
{
	struct comparison *comparison = context;
	struct compared_key *keys =
	    mem_new_array(page->count + 1, sizeof(*keys));
	size_t count = 0;

	for (size_t i = 0; i < page->count; i++)
		if (is_chosen(comparison->live, page->entries[i].key) &&
		    !live_import_is_mark(
			comparison->live, page->entries[i].key))
			keys[count++].key = page->entries[i].key;
	return compare_page(comparison, keys, count, true, err);
}

static enum status
compare_targets(struct comparison *comparison, struct error *err)
{
	struct live_import *live = comparison->live;

	FOR_EACH_TARGET(target, &live->targets)
		if (import_target_has_database(
			target, (int)comparison->target) &&
		    node_link_scan(&target->writer.link, comparison->target,
			&live->scope.keys, compare_node, comparison,
			err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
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
	comparison->target =
	    (unsigned)import_scope_target(&comparison->live->scope, database);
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
	unsigned last = target_set_last_database(&comparison->live->targets);
	struct redis_databases used;

	if (redis_server_databases(comparison->source, &used, err) != STATUS_OK)
		return err->code;
	if (used.last <= last)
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
	struct live_import *live = comparison->live;
	int first = live->scope.database < 0 ? 0 : live->scope.database;
	int last = live->scope.database < 0
	    ? (int)target_set_last_database(&live->targets)
	    : first;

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
		    compare_targets(comparison, err) != STATUS_OK)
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
	import_print("compared %" PRIu64 " keys (%.*s): %" PRIu64 " differ",
	    count, (int)buffer_size(&text),
	    (const char *)buffer_slice(&text).data, comparison->different);
	buffer_deinit(&text);
	if (comparison->pending > 0)
		import_print("%" PRIu64
			     " documents were just edited, and will be read "
			     "again; they do not count as different",
		    comparison->pending);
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
	struct comparison comparison = {.live = live};
	struct buffer page = {0};
	enum exit_code code;
	struct error err;

	if (live_documents_catch_up(live->group, &err) == STATUS_OK &&
	    redis_connect(&live->address, ANSWER_MS, &comparison.source,
		&err) == STATUS_OK &&
	    compare_databases(&comparison, &page, &err) == STATUS_OK &&
	    comparison_libraries(&comparison, &err) == STATUS_OK)
		code = report(&comparison);
	else
		code = kvctl_fail(&err);
	redis_client_close(comparison.source);
	buffer_deinit(&page);
	return code;
}
