#include "kvctl/migrate/loader/import_replace.h"

#include "common/client/redis/redis_client.h"
#include "kvctl/cli/arguments.h"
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
