/*
 * The snapshot of a live import: the RDB file of a full resync replaces the
 * node's keys. Nothing is deleted before the file has been read to its end.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "frontend/kvctl/cli/arguments.h"
#include "frontend/kvctl/formats/import_contents.h"
#include "frontend/kvctl/loader/import_run.h"
#include "frontend/kvctl/live/live_import.h"
#include "frontend/migration/backoff.h"
#include "frontend/migration/batch_writer.h"
#include "frontend/migration/deadline.h"
#include "frontend/migration/node_libraries.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_server.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

#define DATABASE_LIST_BYTES 100
#define PAGE_KEYS 1000

/* -- The node's keys -- */

bool
live_import_is_mark(const struct live_import *live, struct slice key)
{
	if (slice_starts_with(key, slice_of_string(IMPORT_MARK_PREFIX)))
		FOR_EACH_IMPORT(other, live->group)
			if (slice_equal(key, slice_of_string(other->mark_key)))
				return true;
	return false;
}

/* Finds the keys in the import's scope, or with `deletes` deletes them. */
struct key_sweep {
	struct live_import *live;
	uint8_t database;
	bool deletes;
	struct buffer start; /* of the next page */
	bool has_keys;
	bool is_done;
};

static enum status
sweep_page(void *context, struct redis_client *client, struct error *err)
{
	struct key_sweep *sweep = context;
	struct live_import *live = sweep->live;
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SCAN,
	    .flags =
		FRAME_KEYS_ONLY | frame_consistency_flag(CONSISTENCY_QUORUM),
	    .database = sweep->database,
	    .start = buffer_slice(&sweep->start),
	    .end = live->scope.keys.end,
	    .count_max = PAGE_KEYS,
	};
	struct slice words[1 + PAGE_KEYS] = {slice_of_string("UNLINK")};
	struct frame_reply reply;
	struct frame_entry entry;
	size_t count = 0;

	if (failover_call(&live->nodes, &request, &reply, err) != STATUS_OK)
		return err->code;
	while (count < PAGE_KEYS && frame_reply_next_entry(&reply.list, &entry))
		if (key_range_has(&live->scope.keys, entry.key) &&
		    !live_import_is_mark(live, entry.key))
			words[++count] = entry.key;
	sweep->has_keys |= count > 0;
	if (sweep->deletes && count > 0) {
		redis_client_send_line(client, "SELECT %u", sweep->database);
		redis_client_send(client, words, 1 + count);
		if (redis_server_expect(client, 2, err) != STATUS_OK)
			return err->code;
	}
	sweep->is_done = !reply.more || (sweep->has_keys && !sweep->deletes);
	buffer_clear(&sweep->start, SIZE_MAX);
	buffer_append_slice(&sweep->start, reply.next);
	return STATUS_OK;
}

static enum status
sweep_database(struct key_sweep *sweep, struct error *err)
{
	enum status status = STATUS_OK;

	buffer_append_slice(&sweep->start, sweep->live->scope.keys.start);
	while (!sweep->is_done && status == STATUS_OK)
		status = batch_writer_call(
		    sweep->live->writer, sweep_page, sweep, err);
	buffer_deinit(&sweep->start);
	return status;
}

/* Lists the target databases that have keys besides the mark, as "0, 3". */
static enum status
list_used_databases(
    struct live_import *live, char out[DATABASE_LIST_BYTES], struct error *err)
{
	size_t used = 0;

	out[0] = '\0';
	for (unsigned i = live->first_database; i <= live->last_database; i++) {
		struct key_sweep sweep = {.live = live, .database = (uint8_t)i};

		if (sweep_database(&sweep, err) != STATUS_OK)
			return err->code;
		if (sweep.has_keys && used < DATABASE_LIST_BYTES)
			used += (size_t)snprintf(out + used,
			    DATABASE_LIST_BYTES - used, "%s%u",
			    used > 0 ? ", " : "", i);
	}
	return STATUS_OK;
}

static bool
has_replace(const struct live_import *live)
{
	return arguments_has(live->kvctl->arguments, OPTION_REPLACE);
}

bool
live_import_takes_libraries(const struct live_import *live)
{
	return live == live->group->imports &&
	    import_takes_libraries(live->kvctl);
}

bool
live_import_owns_libraries(const struct live_import *live)
{
	return live->scope.database < 0 && live_import_takes_libraries(live);
}

enum status
live_import_check_target(struct live_import *live, struct error *err)
{
	char used[DATABASE_LIST_BYTES];

	if (live->mark->phase != IMPORT_NONE || has_replace(live))
		return STATUS_OK;
	if (list_used_databases(live, used, err) != STATUS_OK)
		return err->code;
	if (used[0] == '\0')
		return live_import_owns_libraries(live)
		    ? node_libraries_require_none(&live->nodes, false, err)
		    : STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the node has keys in database %s, which the import needs empty; "
	    "--replace deletes them%s",
	    used,
	    live->scope.database < 0
		? "; redis://HOST/0 imports only database 0"
		: "");
}

/*
 * A source without persistence is empty after a restart. The node may then have
 * the only copy of the data.
 */
static enum status
check_empty_snapshot(
    struct live_import *live, const struct copy_name *copy, struct error *err)
{
	char used[DATABASE_LIST_BYTES];

	if (live->mark->phase != IMPORT_FOLLOWING || has_replace(live) ||
	    strcmp(copy->id, live->mark->id) == 0)
		return STATUS_OK;
	if (list_used_databases(live, used, err) != STATUS_OK)
		return err->code;
	if (used[0] == '\0')
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the source has restarted without keys, and the node still has the "
	    "imported ones; --finish keeps them and ends the import, --replace "
	    "deletes them");
}

static enum status
delete_range(struct live_import *live, uint8_t database, struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_DELETE_RANGE,
	    .database = database,
	    .start = live->scope.keys.start,
	    .end = live->scope.keys.end,
	};
	struct key_sweep sweep = {
	    .live = live, .database = database, .deletes = true};
	struct backoff backoff = {0};
	struct frame_reply reply;

	/* The keys of a shard are not contiguous. */
	if (live->scope.keys.slots != NULL)
		return sweep_database(&sweep, err);
	while (failover_call(&live->nodes, &request, &reply, err) != STATUS_OK)
		if (!failover_is_passing(err->code) ||
		    !backoff_wait(&backoff, err))
			return err->code;
	return STATUS_OK;
}

enum status
live_import_delete_range(void *context, struct error *err)
{
	struct live_import *live = context;

	for (unsigned i = live->first_database; i <= live->last_database; i++)
		if (delete_range(live, (uint8_t)i, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Deletes the keys in the import's scope, and writes the mark of a snapshot. */
static enum status
clear_target(struct live_import *live, const struct copy_name *copy,
    const struct import_contents *contents, struct error *err)
{
	const struct import_mark none = {
	    .phase = IMPORT_COPYING, .holds_fields = live->mark->holds_fields};
	const struct import_mark mark = {.phase = IMPORT_COPYING,
	    .copy = *copy,
	    .holds_fields = contents->has_field_deadlines};

	if (live->mark->copy.id[0] != '\0')
		live_import_say("the source started a full resync; discarding "
				"the previous copy");
	if (key_range_is_all(&live->scope.keys))
		return batch_writer_mark(live->writer, &mark,
		    live->scope.database < 0 ? "FLUSHALL" : "FLUSHDB", err);
	/* A later run must not resume on a range that is half deleted. */
	if (batch_writer_mark(live->writer, &none, NULL, err) != STATUS_OK ||
	    live_import_delete_range(live, err) != STATUS_OK)
		return err->code;
	return batch_writer_mark(live->writer, &mark, NULL, err);
}

/* -- The file -- */

static void
on_read(void *context, const struct progress *progress)
{
	(void)progress;
	live_import_show(context);
}

static void
on_written(void *context, const struct progress *progress)
{
	struct live_import *live = context;

	pace_keep(&live->pace, progress->bytes - live->applied.bytes);
	live->applied = *progress;
	live_import_show(live);
}

/* Reads the whole file without writing, and reports what is not imported. */
static enum status
verify_snapshot(struct live_import *live, struct import_options options,
    const struct copy_name *copy, struct error *err)
{
	struct import_counts counts;

	options.is_trial = true;
	options.goes_on = false;
	options.on_progress = on_read;
	(void)import_run(&options, &counts);
	if (!counts.is_whole)
		return error_set(err, STATUS_INVALID,
		    "the source's snapshot cannot be read to its end; the "
		    "node's keys are unchanged");
	import_contents_print_losses(options.contents, stderr);
	if (import_contents_check_losses(options.contents,
		live->kvctl->arguments->options[OPTION_SKIP], err) != STATUS_OK)
		return error_wrap(err, "the node's keys are unchanged");
	if (counts.wrong > live->errors_max)
		return error_set(err, STATUS_INVALID,
		    "%" PRIu64 " keys of the source cannot be imported; the "
		    "node's keys are unchanged. --max-errors %" PRIu64
		    " continues without them",
		    counts.wrong, counts.wrong);
	return counts.written == 0 ? check_empty_snapshot(live, copy, err)
				   : STATUS_OK;
}

/* Writes the keys, and then the mark from which the stream is applied. */
static enum status
write_snapshot(struct live_import *live, const struct import_options *options,
    const struct copy_name *copy, struct error *err)
{
	struct import_mark mark = *live->mark;
	struct import_counts counts;

	if (live_import_owns_libraries(live) &&
	    node_libraries_require_none(&live->nodes, true, err) != STATUS_OK)
		return err->code;
	live->applied = (struct progress){0};
	(void)import_run(options, &counts);
	if (!counts.is_whole || counts.wrong > live->errors_max)
		return error_set(err, STATUS_INVALID,
		    "the snapshot was not written completely; run the same "
		    "command to resume");
	live_import_say("the copy is written: %" PRIu64 " keys in %.1f s",
	    counts.written, counts.seconds);
	mark.phase = IMPORT_FOLLOWING;
	memcpy(mark.id, copy->id, sizeof(mark.id));
	mark.position = copy->offset;
	mark.database = options->contents->stream_database;
	mark.horizon_ms = DEADLINE_HORIZON_NONE;
	mark.holds_fields = options->contents->has_field_deadlines;
	if (batch_writer_mark(live->writer, &mark, NULL, err) != STATUS_OK)
		return err->code;
	live->needs_snapshot = false;
	return spool_drop_copy(live->spool, copy, err);
}

enum status
live_import_load_snapshot(
    struct live_import *live, const struct copy_name *copy, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct import_contents contents = {0};
	const struct import_options options = {
	    .kvctl = live->kvctl,
	    .path = path,
	    .goes_on = true,
	    .errors_max = live->errors_max,
	    .later_ms = DEADLINE_HOLD_MS,
	    .keeps_expired = true,
	    .has_database = live->scope.database >= 0,
	    .database = (uint8_t)live->scope.database,
	    .slots = live->scope.keys.slots,
	    .skips_libraries = live != live->group->imports,
	    .contents = &contents,
	    .context = live,
	    .on_progress = on_written,
	};
	bool is_begun = live->mark->phase == IMPORT_COPYING &&
	    copy_name_equal(&live->mark->copy, copy);
	struct spool_extent extent;

	spool_copy_path(live->spool, copy, path);
	if (verify_snapshot(live, options, copy, err) == STATUS_OK &&
	    live_import_check_target(live, err) == STATUS_OK &&
	    (is_begun ||
		clear_target(live, copy, &contents, err) == STATUS_OK) &&
	    write_snapshot(live, &options, copy, err) == STATUS_OK)
		return STATUS_OK;
	/* Another full resync deletes the file. */
	extent = spool_look(live->spool);
	if (!copy_name_equal(copy, &extent.copy))
		err->code = STATUS_CONFLICT;
	return err->code;
}
