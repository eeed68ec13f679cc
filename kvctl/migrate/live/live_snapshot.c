/*
 * The snapshot of a live import: the RDB file of a full resync replaces the
 * node's keys. Nothing is deleted before the file has been read to its end.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/engine/shard/slot_table.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/migrate/loader/import_indexes.h"
#include "kvctl/migrate/loader/import_replace.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/migrate/target/deadline.h"
#include "common/protocols/binary/frame_reply.h"

#define DATABASE_LIST_BYTES 100

/* -- The node's keys -- */

bool
live_import_is_mark(const void *context, struct slice key)
{
	const struct live_import *live = context;
	const char *range = strchr(live->mark_key, '#');

	if (!import_key_is_reserved(key))
		return false;
	FOR_EACH_IMPORT(other, live->group)
		if (target_marks_have(&other->targets, key))
			return true;
	/* The import of another key range may run at the same time. */
	return range != NULL &&
	    memmem(key.data, key.size, range, strcspn(range, "=")) == NULL;
}

struct key_search {
	const struct live_import *live;
	uint64_t ignored_count; /* of the keys that are yet to come */
};

/* Ends a scan with CONFLICT at the first key that is no mark, nor ignored. */
static enum status
find_key(void *context, const struct key_page *page, struct error *err)
{
	struct key_search *search = context;

	for (size_t i = 0; i < page->count; i++) {
		if (live_import_is_mark(search->live, page->entries[i].key))
			continue;
		if (search->ignored_count == 0)
			return error_set(
			    err, STATUS_CONFLICT, "the node has keys");
		search->ignored_count--;
	}
	return STATUS_OK;
}

/*
 * Lists the databases that have keys besides marks and the first
 * `ignored_count` keys, as "0, 3". Covers the targets whose marks have this
 * phase.
 */
static enum status
list_used_databases(struct live_import *live, enum import_phase phase,
    uint64_t ignored_count, char out[DATABASE_LIST_BYTES], struct error *err)
{
	struct key_search search = {live, ignored_count};
	unsigned next = 0; /* several shards have database 0 */
	size_t used = 0;

	out[0] = '\0';
	FOR_EACH_TARGET(target, &live->targets) {
		if (target->writer.mark.phase != phase ||
		    target->first_database < next)
			continue;
		for (unsigned i = target->first_database;
		     i <= target->last_database && used < DATABASE_LIST_BYTES;
		     i++) {
			if (node_link_scan(&target->writer.link, i,
				&live->scope.keys, find_key, &search,
				err) == STATUS_OK)
				continue;
			if (err->code != STATUS_CONFLICT)
				return err->code;
			used += (size_t)snprintf(out + used,
			    DATABASE_LIST_BYTES - used, "%s%u",
			    used > 0 ? ", " : "", i);
			next = i + 1;
		}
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

	if (has_replace(live))
		return STATUS_OK;
	if (list_used_databases(live, IMPORT_NONE, 0, used, err) != STATUS_OK)
		return err->code;
	if (used[0] == '\0')
		return live_import_owns_libraries(live) &&
			live_import_mark(live).phase == IMPORT_NONE
		    ? target_set_require_no_libraries(
			  &live->targets, false, err)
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
 * After a restart, a source without persistence has only what its clients have
 * written since. The node may then have the only copy of the data.
 */
static enum status
check_for_lost_keys(struct live_import *live, const struct copy_name *copy,
    uint64_t key_count, struct error *err)
{
	char used[DATABASE_LIST_BYTES];

	if (live_import_mark(live).phase != IMPORT_FOLLOWING ||
	    live->accepts_restart ||
	    strcmp(copy->id, live_import_mark(live).id) == 0)
		return STATUS_OK;
	if (list_used_databases(
		live, IMPORT_FOLLOWING, 2 * key_count, used, err) != STATUS_OK)
		return err->code;
	if (used[0] == '\0')
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the source has restarted or failed over without most of its keys, "
	    "and the node still has them; --finish keeps them and ends the "
	    "import, a new run with --replace deletes them");
}

static enum status
check_client_writes(struct live_import *live, struct error *err)
{
	bool has_writes;

	if (has_replace(live))
		return STATUS_OK;
	if (target_fences_find_writes(&live->targets, &has_writes, err) !=
	    STATUS_OK)
		return err->code;
	if (!has_writes)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "a full resync would delete what clients may have written to the "
	    "node; --replace accepts that, and %s keeps the node's keys",
	    ADVICE("import --finish"));
}

/* Deletes the keys in the import's scope, and writes the mark of a snapshot. */
static enum status
clear_target(struct live_import *live, const struct copy_name *copy,
    const struct import_contents *contents, bool has_indexes, struct error *err)
{
	const struct import_mark mark = {.phase = IMPORT_COPYING,
	    .copy = *copy,
	    .holds_fields = contents->has_field_deadlines};
	bool is_resync = live_import_mark(live).copy.id[0] != '\0';
	/* Nothing records which indexes an earlier copy has created. */
	bool drops_indexes = import_takes_indexes(live->kvctl) &&
	    (has_replace(live) || (is_resync && has_indexes));

	if (check_client_writes(live, err) != STATUS_OK)
		return err->code;
	if (is_resync)
		import_print("the source started a full resync; discarding "
			     "the previous copy");
	if (import_replace_restart(&live->targets, &mark, drops_indexes, err) !=
	    STATUS_OK)
		return err->code;
	/* The masters of a Redis Cluster share the fences. */
	return target_fences_raise(
	    &live->targets, live->group->count == 1, err);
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

/* RediSearch indexes only database 0, which shards cannot search. */
static bool
cannot_index(const struct live_import *live)
{
	const struct import_target *target = live->targets.targets;

	return target->table != NULL && !target->table->is_whole &&
	    target->first_database == 0;
}

/* Reads the whole file without writing, and reports what is not imported. */
static enum status
verify_snapshot(struct live_import *live, struct import_options options,
    const struct copy_name *copy, bool *has_indexes, struct error *err)
{
	struct import_counts counts;

	options.is_dry_run = true;
	options.targets = NULL;
	options.goes_on = false;
	options.on_progress = on_read;
	(void)import_run(&options, &counts);
	*has_indexes = counts.indexes > 0;
	if (!counts.is_whole)
		return error_set(err, STATUS_INVALID,
		    "the source's snapshot cannot be read to its end; the "
		    "node's keys are unchanged");
	import_contents_print_losses(options.contents, stderr);
	if (import_contents_check_losses(options.contents,
		live->kvctl->arguments->options[OPTION_SKIP], err) != STATUS_OK)
		return error_wrap(err, "the node's keys are unchanged");
	if (counts.module_indexes > 0 && cannot_index(live))
		return error_set(err, STATUS_INVALID,
		    "the node's keys are unchanged: database 0 of several "
		    "shards cannot have the source's search indexes; --skip "
		    "MODULE accepts that loss");
	if (counts.wrong > live->errors_max)
		return error_set(err, STATUS_INVALID,
		    "%" PRIu64 " keys of the source cannot be imported; the "
		    "node's keys are unchanged. --max-errors %" PRIu64
		    " continues without them",
		    counts.wrong, counts.wrong);
	return check_for_lost_keys(live, copy, counts.written, err);
}

/* Writes the keys, and then the mark from which the stream is applied. */
static enum status
write_snapshot(struct live_import *live, const struct import_options *options,
    const struct copy_name *copy, struct error *err)
{
	struct import_mark mark = live_import_mark(live);
	struct import_counts counts;

	if (live_import_owns_libraries(live) &&
	    target_set_require_no_libraries(&live->targets, true, err) !=
		STATUS_OK)
		return err->code;
	live->applied = (struct progress){0};
	(void)import_run(options, &counts);
	if (!counts.is_whole || counts.wrong > live->errors_max)
		return error_set(err, STATUS_INVALID,
		    "the snapshot was not written completely; run the same "
		    "command to resume");
	if (import_indexes_check(&counts, err) != STATUS_OK)
		return err->code;
	import_print("the copy is written: %" PRIu64 " keys in %.1f s",
	    counts.written, counts.seconds);
	mark.phase = IMPORT_FOLLOWING;
	memcpy(mark.id, copy->id, sizeof(mark.id));
	mark.position = copy->offset;
	mark.database = options->contents->stream_database;
	mark.horizon_ms = DEADLINE_HORIZON_NONE;
	mark.holds_fields = options->contents->has_field_deadlines;
	if (target_marks_write(&live->targets, &mark, err) != STATUS_OK)
		return err->code;
	live->needs_snapshot = false;
	live->accepts_restart = false;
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
	    .targets = &live->targets,
	    .path = path,
	    .goes_on = true,
	    .errors_max = live->errors_max,
	    .holds_deadlines = true,
	    .scope = &live->scope,
	    .has_only_keys = live != live->group->imports,
	    .replaces_indexes = has_replace(live),
	    .contents = &contents,
	    .context = live,
	    .on_progress = on_written,
	};
	const struct import_mark mark = live_import_mark(live);
	bool is_begun = mark.phase == IMPORT_COPYING && !live->needs_snapshot &&
	    copy_name_equal(&mark.copy, copy);
	struct spool_extent extent;
	bool has_indexes;

	spool_copy_path(live->spool, copy, path);
	if (verify_snapshot(live, options, copy, &has_indexes, err) ==
		STATUS_OK &&
	    live_import_check_target(live, err) == STATUS_OK &&
	    (is_begun ||
		clear_target(live, copy, &contents, has_indexes, err) ==
		    STATUS_OK) &&
	    write_snapshot(live, &options, copy, err) == STATUS_OK)
		return STATUS_OK;
	/* Another full resync deletes the file. */
	extent = spool_look(live->spool);
	if (!copy_name_equal(copy, &extent.copy))
		err->code = STATUS_CONFLICT;
	return err->code;
}
