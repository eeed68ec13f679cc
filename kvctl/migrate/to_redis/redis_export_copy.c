#include <string.h>

#include "common/base/text.h"
#include "common/client/redis/redis_client.h"
#include "common/codec/decimal.h"
#include "common/engine/command/features.h"
#include "kvctl/migrate/target/key_range.h"
#include "kvctl/migrate/to_redis/redis_export_private.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define KEY_SHOWN_BYTES 40

/* Keys that are gone over at a time. */
#define PAGE_KEYS 20000u
#define PAGE_BYTES (16u << 20)

/* Returns true if the database is exported, and has keys on the target. */
static bool
is_used(const struct redis_export *export,
    const struct redis_databases *databases, unsigned database)
{
	return (export->options.database < 0 ||
		   export->options.database == (int)database) &&
	    databases->has_keys[redis_export_database(export, database)];
}

/* Reads the next page of the target's keys for a database of the node. */
static enum status
scan_target(struct redis_export *export, unsigned database, struct slice prefix,
    uint64_t *cursor, struct slice *keys, struct error *err)
{
	if (redis_target_select(&export->target,
		redis_export_database(export, database), err) != STATUS_OK ||
	    redis_server_scan(export->target.client, prefix, cursor,
		&export->sweep.keys, err) != STATUS_OK)
		return err->code;
	*keys = buffer_slice(&export->sweep.keys);
	return STATUS_OK;
}

enum status
redis_export_look(
    struct redis_export *export, bool *has_keys, struct error *err)
{
	struct redis_databases databases;
	uint64_t cursor = 0;

	*has_keys = false;
	if (redis_server_databases(export->target.client, &databases, err) !=
	    STATUS_OK)
		return err->code;
	for (unsigned i = 0; i <= DATABASE_MAX && !*has_keys;
	     i += cursor == 0) {
		struct slice keys = SLICE_EMPTY;
		struct slice key;

		if (is_used(export, &databases, i) &&
		    scan_target(export, i, export->options.prefix, &cursor,
			&keys, err) != STATUS_OK)
			return err->code;
		while (frame_list_next_key(&keys, &key))
			*has_keys |= redis_export_is_data(key);
	}
	return STATUS_OK;
}

/* Takes a key that begins with EXPORT_KEY, in a database of the target. */
static bool
shares_keys(const struct redis_export *export, unsigned database,
    struct slice key, struct slice value)
{
	const struct redis_export_options *options = &export->options;
	struct slice prefix = key;
	struct export_progress other;

	if (!text_take(&prefix, EXPORT_KEY ":"))
		prefix = SLICE_EMPTY;
	return export_progress_decode(value, &other) &&
	    strcmp(other.store, export->store) == 0 &&
	    (options->database < 0 || database == options->target_database ||
		other.only_database < 0) &&
	    (slice_starts_with(prefix, options->prefix) ||
		slice_starts_with(options->prefix, prefix));
}

static enum status
refuse_positions_in(
    struct redis_export *export, unsigned database, struct error *err)
{
	struct redis_client *client = export->target.client;
	const struct redis_reply *reply;
	uint64_t cursor = 0;
	struct slice key;

	if (redis_target_select(&export->target, database, err) != STATUS_OK)
		return err->code;
	do {
		if (redis_server_scan(client, slice_of_string(EXPORT_KEY),
			&cursor, &export->sweep.keys, err) != STATUS_OK)
			return err->code;
		for (struct slice keys = buffer_slice(&export->sweep.keys);
		     frame_list_next_key(&keys, &key);) {
			/* An error, as for another type, is no position. */
			redis_client_send_on(client, key, "GET @");
			if (redis_client_receive(client, &reply, err) !=
			    STATUS_OK)
				return err->code;
			if (shares_keys(export, database, key, reply->text))
				return error_set(err, STATUS_INVALID,
				    "the Redis may lack changes since a "
				    "cutover "
				    "or export of other keys (see %.*s in its "
				    "database %u); resume with the same --db "
				    "and --prefix. --replace also deletes the "
				    "keys that the node lacks",
				    TEXT_SHOWN(key, KEY_SHOWN_BYTES), database);
		}
	} while (cursor != 0);
	return STATUS_OK;
}

enum status
redis_export_refuse_other_position(
    struct redis_export *export, struct error *err)
{
	const struct redis_export_options *options = &export->options;
	struct redis_databases databases;

	if (redis_server_databases(export->target.client, &databases, err) !=
	    STATUS_OK)
		return err->code;
	/* Database 0 has the position of all databases. */
	for (unsigned i = 0; i <= DATABASE_MAX; i++)
		if (databases.has_keys[i] &&
		    (i == 0 || options->database < 0 ||
			i == options->target_database) &&
		    refuse_positions_in(export, i, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Moves to the next database, or ends the round after the last one. */
static void
end_database(struct redis_export *export, bool is_last)
{
	struct export_progress *place = &export->now;

	place->key_size = 0;
	if (!is_last && export->options.database < 0 &&
	    place->database < DATABASE_MAX) {
		place->database++;
		return;
	}
	export_progress_end_round(place);
	/*
	 * A key that a sweep has kept may have expired, without an event,
	 * before this round reached it. The target then has a stale value.
	 */
	if (place->deletes)
		redis_export_clean(export);
}

enum status
redis_export_compare(struct redis_export *export, struct error *err)
{
	struct export_progress *place = &export->now;
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .flags =
		FRAME_KEYS_ONLY | FRAME_WITH_TYPES | FRAME_CONSISTENCY_QUORUM,
	    .count_max = PAGE_KEYS,
	    .bytes_max = PAGE_BYTES};
	struct buffer end = {0};
	struct frame_reply reply;
	struct frame_entry entry;
	enum status status;

	if (export->options.database >= 0)
		place->database = (uint8_t) export->options.database;
	buffer_append_prefix_end(&end, export->options.prefix);
	request.database = place->database;
	request.start = place->key_size > 0
	    ? slice_of(place->key, place->key_size)
	    : export->options.prefix;
	request.end = buffer_slice(&end);
	status = failover_call(&export->node.nodes, &request, &reply, err);
	buffer_deinit(&end);
	/* Which databases there are is only known by their being refused. */
	if (reply.failure.status == FRAME_STATUS_INVALID &&
	    place->database > 0 && export->options.database < 0) {
		end_database(export, true);
		return STATUS_OK;
	}
	if (status != STATUS_OK)
		return status;
	while (frame_reply_next_entry(&reply.list, &entry))
		if (entry.sequence > place->since)
			redis_export_note(export, place->database, entry.key);
	if (!reply.more)
		end_database(export, false);
	else if (!export_progress_set_key(place, reply.next))
		return error_set(
		    err, STATUS_CORRUPT, "the node's key is too long");
	return STATUS_OK;
}

/* Returns the common prefix of all keys between two bounds. */
static struct slice
common_prefix(const struct changed_range *range)
{
	return slice_of(range->start.data,
	    text_common_size(range->start, range->end, SIZE_MAX));
}

/* Whether the node could have the key, and would if it were to stay. */
static bool
is_swept(const struct redis_export *export, const struct changed_range *range,
    struct slice key)
{
	size_t bytes_max = export->sweep.database == 0 ? KEY_BYTES_MAX
						       : DATABASE_KEY_BYTES_MAX;

	return key.size > 0 && key.size <= bytes_max &&
	    redis_export_is_data(key) &&
	    slice_starts_with(key, export->options.prefix) &&
	    key_range_has(
		&(struct import_range){range->start, range->end, NULL}, key);
}

/*
 * An import by a release before 0.6.0 has left the documents on the old server.
 * They must not pass for keys that were deleted since.
 */
static enum status
has_had_documents(struct redis_export *export, bool *out, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	int64_t features;

	if (failover_call(&export->node.nodes, &request, &reply, err) !=
	    STATUS_OK)
		return err->code;
	*out = decimal_parse(
		   frame_reply_info(&reply, "format_features"), &features) &&
	    (features & FEATURE_JSON) != 0;
	return STATUS_OK;
}

static enum status
delete_keys(struct redis_export *export, struct slice keys, struct error *err)
{
	unsigned database = export->target.database;
	enum status status = STATUS_BUSY;
	uint64_t count = 0;

	while (status == STATUS_BUSY) {
		count = 0;
		if (redis_target_select(&export->target, database, err) !=
			STATUS_OK ||
		    redis_target_delete_movable(
			&export->target, keys, &count, err) != STATUS_OK)
			return err->code;
		status = redis_target_settle(&export->target, err);
	}
	export->figures.deleted += count;
	return status;
}

/* Of the keys that the target has those go which the node has not. */
static enum status
sweep_keys(struct redis_export *export, struct slice keys, uint32_t count,
    struct error *err)
{
	unsigned database = export->sweep.database;
	struct buffer absent = {0};
	enum status status;
	struct frame_reply reply;
	struct frame_entry entry;
	struct slice key;

	if (count == 0)
		return STATUS_OK;
	if (redis_export_read(export, database, keys, count,
		FRAME_KEYS_ONLY | FRAME_WITH_TYPES, &reply, err) != STATUS_OK)
		return err->code;
	while (frame_list_next_key(&keys, &key) &&
	    frame_reply_next_value(&reply.list, &entry))
		if (entry.state == FRAME_KEY_ABSENT)
			frame_list_add_key(&absent, key);
	status = export->target.has_json && !export->target.deletes_documents
	    ? has_had_documents(export, &export->target.deletes_documents, err)
	    : STATUS_OK;
	if (status == STATUS_OK)
		status = delete_keys(export, buffer_slice(&absent), err);
	buffer_deinit(&absent);
	return status;
}

/* Takes the next page of a database. */
static enum status
sweep_page(struct redis_export *export, const struct changed_range *range,
    struct error *err)
{
	struct export_sweep *sweep = &export->sweep;
	struct buffer list = {0};
	struct slice rest = SLICE_EMPTY;
	struct slice key;
	uint32_t count = 0;
	enum status status;

	if (scan_target(export, sweep->database, common_prefix(range),
		&sweep->cursor, &rest, err) != STATUS_OK)
		return err->code;
	while (frame_list_next_key(&rest, &key))
		if (is_swept(export, range, key)) {
			frame_list_add_key(&list, key);
			count++;
		}
	status = sweep_keys(export, buffer_slice(&list), count, err);
	buffer_deinit(&list);
	return status;
}

enum status
redis_export_sweep(struct redis_export *export, struct error *err)
{
	struct export_sweep *sweep = &export->sweep;
	struct change_set *set = &export->deletions;
	const struct changed_range *range;

	if (!sweep->is_on) {
		set->range_begun++;
		sweep->is_on = true;
		sweep->database = 0;
		sweep->cursor = 0;
		return redis_server_databases(
		    export->target.client, &sweep->databases, err);
	}
	range = &set->ranges[set->range_begun - 1];
	for (; sweep->database <= DATABASE_MAX; sweep->database++) {
		if ((range->database != FRAME_EVERY_DATABASE &&
			range->database != sweep->database) ||
		    !is_used(export, &sweep->databases, sweep->database))
			continue;
		if (sweep_page(export, range, err) != STATUS_OK)
			return err->code;
		sweep->database += sweep->cursor == 0;
		return STATUS_OK;
	}
	sweep->is_on = false;
	if (set->range_begun == set->range_count) {
		change_set_clear(set);
		/* A round in progress ends with another sweep. */
		export->now.deletes = export->now.since != EXPORT_NOT;
	}
	return STATUS_OK;
}
