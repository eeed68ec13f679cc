#include "kvctl/migrate/loader/import_replace.h"

#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/indexes/index_copy.h"
#include "kvctl/migrate/loader/import_options.h"
#include "kvctl/migrate/target/target_marks.h"

enum status
import_replace_check(const struct kvctl *kvctl,
    const struct import_replacement *replacement, struct error *err)
{
	if (replacement->is_whole_store || replacement->database >= 0 ||
	    kvctl_has_key_range(kvctl) ||
	    arguments_has(kvctl->arguments, OPTION_YES))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "--replace would delete all keys of all databases, but the file is "
	    "not known to hold a whole store; select the keys to replace with "
	    "--db or --prefix, or confirm with --yes");
}

/* Finds what would stop the import only after the deletion. */
static enum status
check_targets(struct target_set *set,
    const struct import_replacement *replacement, struct error *err)
{
	unsigned last = replacement->last_database;

	if (node_link_request(
		&target_set_find(set, last, SLICE_EMPTY)->writer.link, last,
		NULL, 0, NULL, err) != STATUS_OK)
		return error_wrap(err,
		    "nothing was deleted: the node cannot select database %u",
		    last);
	if (replacement->database >= 0)
		return STATUS_OK;
	return target_set_count_databases(set, err) == STATUS_OK
	    ? STATUS_OK
	    : error_wrap(err,
		  "nothing was deleted: cannot count the databases; name one "
		  "with --db");
}

static enum status
flush_target(struct import_target *target, int only, struct error *err)
{
	const struct redis_reply *reply;

	for (unsigned i = target->first_database; i <= target->last_database;
	     i++)
		if ((only < 0 || (unsigned)only == i) &&
		    node_link_request(&target->writer.link, i,
			WORDS(slice_of_string("FLUSHDB")), &reply,
			err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
import_replace_run(const struct kvctl *kvctl, struct target_set *set,
    const struct import_replacement *replacement, struct error *err)
{
	int only = replacement->database;
	/* FLUSHDB also drops the indexes, which only such a file restores. */
	bool flushes =
	    replacement->is_whole_store && import_takes_indexes(kvctl);

	if (check_targets(set, replacement, err) != STATUS_OK)
		return err->code;
	set->scope.keys =
	    (struct import_range){.start = buffer_slice(&kvctl->keys.start),
		.end = buffer_slice(&kvctl->keys.end)};
	FOR_EACH_TARGET(target, set)
		if ((flushes ? flush_target(target, only, err)
			     : target_marks_clear(set, target, only, err)) !=
		    STATUS_OK)
			return error_wrap(
			    err, "--replace could not delete all keys");
	return replacement->is_whole_store && only < 0 &&
		import_takes_libraries(kvctl)
	    ? target_set_require_no_libraries(set, true, err)
	    : STATUS_OK;
}

/* Indexes that the user may not list count as present. */
static enum status
find_indexes(struct target_set *set, bool *out, struct error *err)
{
	struct index_list indexes = {0};
	enum status status = STATUS_OK;

	*out = false;
	FOR_EACH_TARGET(target, set)
		if (status == STATUS_OK)
			status = index_copy_list(
			    &target->writer.link, -1, &indexes, out, err);
	*out |= buffer_size(&indexes.bytes) > 0;
	index_list_deinit(&indexes);
	return status;
}

static enum status
read_databases(void *out, struct redis_client *client, struct error *err)
{
	return redis_server_databases(client, out, err);
}

/* The import of an AOF may lack the right to count the node's databases. */
static enum status
clear_used_databases(const struct target_set *set, struct import_target *target,
    struct error *err)
{
	struct redis_databases used;

	if (node_link_run(&target->writer.link, read_databases, &used, err) !=
	    STATUS_OK)
		return err->code;
	for (int i = 0; i <= used.last; i++)
		if (used.has_keys[i] &&
		    target_marks_clear(set, target, i, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
import_replace_restart(struct target_set *set, const struct import_mark *mark,
    bool drops_indexes, struct error *err)
{
	const struct import_mark none = {.phase = IMPORT_COPYING,
	    .holds_fields = target_marks_common(set).holds_fields};
	bool keeps_indexes = false;

	if (!drops_indexes &&
	    find_indexes(set, &keeps_indexes, err) != STATUS_OK)
		return err->code;
	/* Its FLUSHDB is faster than deleting each key, but drops indexes. */
	if (!keeps_indexes)
		return target_marks_restart(set, mark, err);
	/* A later run must not resume on keys that are half deleted. */
	if (target_marks_write(set, &none, err) != STATUS_OK)
		return err->code;
	FOR_EACH_TARGET(target, set)
		if (clear_used_databases(set, target, err) != STATUS_OK)
			return err->code;
	return target_marks_write(set, mark, err);
}
