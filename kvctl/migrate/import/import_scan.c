#include "kvctl/migrate/import/import_scan.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/codec/checksum.h"
#include "common/client/moment.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/progress.h"
#include "kvctl/connect/redis_login.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/migrate/live/source_setup.h"
#include "kvctl/migrate/live/spool_directory.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/source/redis_source.h"
#include "kvctl/migrate/target/key_range.h"
#include "common/client/failover.h"
#include "kvctl/migrate/import/redis_scan.h"

/* -- Fences -- */

bool
import_scan_needs_fences(const struct kvctl *kvctl)
{
	return !import_is_check(kvctl) &&
	    !arguments_has(kvctl->arguments, OPTION_IF_ABSENT);
}

/* `has_keys` is indexed by the databases of the source. */
static enum status
raise_fences(struct import_scan *scan, const bool *has_keys, struct error *err)
{
	const struct kvctl *kvctl = scan->kvctl;
	bool replaces = arguments_has(kvctl->arguments, OPTION_REPLACE);
	int only = arguments_has(kvctl->arguments, OPTION_DB)
	    ? kvctl->database
	    : scan->address.database;
	bool is_target[DATABASE_MAX + 1];

	if (!import_scan_needs_fences(kvctl))
		return STATUS_OK;
	for (int i = 0; i <= (int)DATABASE_MAX; i++)
		is_target[i] = only >= 0 ? i == only : replaces || has_keys[i];
	scan->fences.pattern = (struct fence){.kind = FENCE_SCAN,
	    .flags = replaces && only < 0 && import_takes_libraries(kvctl)
		? FENCE_COVERS_LIBRARIES
		: 0,
	    .keys = {buffer_slice(&kvctl->keys.start),
		buffer_slice(&kvctl->keys.end)},
	    .mark_key = slice_of_string(scan->name)};
	return scan_fences_raise(&scan->fences, is_target, err);
}

bool
import_scan_is_fenced(struct import_scan *scan)
{
	scan->fences.pattern.mark_key = slice_of_string(scan->name);
	return scan->was_there && scan_fences_exist(&scan->fences);
}

enum status
import_scan_fence_copy(struct import_scan *scan,
    const struct import_contents *contents, struct error *err)
{
	bool has_keys[DATABASE_MAX + 1] = {0};

	for (unsigned i = 0; i <= DATABASE_MAX; i++)
		for (unsigned type = 0; type <= VALUE_TYPE_MAX; type++)
			has_keys[i] |= contents->keys[i][type] > 0;
	return raise_fences(scan, has_keys, err);
}

static void
end_fences(struct import_scan *scan)
{
	struct error err;

	if (!scan->fences.is_raised)
		return;
	if (!scan->has_ended &&
	    (scan->has_written ||
		(scan->was_there && scan->fences.is_inherited)))
		import_print(
		    "the imported keys stay read-only until the import "
		    "is complete; %s abandons it",
		    ADVICE("import --finish"));
	else if (scan_fences_remove(&scan->fences, &err) != STATUS_OK)
		kvctl_shortfall(
		    "the target may still refuse writes (%s); %s ends that",
		    err.text, ADVICE("import --finish"));
	scan->fences.is_raised = false;
}

/* -- The copy -- */

struct copying {
	struct import_scan *scan;
	struct progress progress;
};

/* After a signal, removes the fences and ends the program. */
static void
stop_if_interrupted(struct import_scan *scan)
{
	if (!kvctl_is_interrupted())
		return;
	progress_clear();
	end_fences(scan);
	kvctl_release_signals();
}

static enum status
begin_copy(
    void *context, const struct redis_databases *databases, struct error *err)
{
	struct copying *copying = context;

	if (import_scan_needs_fences(copying->scan->kvctl))
		kvctl_catch_signals();
	return raise_fences(copying->scan, databases->has_keys, err);
}

static void
show(void *context, const struct redis_scan_counts *counts)
{
	struct copying *copying = context;

	stop_if_interrupted(copying->scan);
	copying->progress.keys = counts->keys;
	copying->progress.bytes = counts->bytes;
	progress_show(&copying->progress);
}

static void
report_left_out(struct slice key)
{
	kvctl_say_bytes("left out, because the source cannot DUMP it: ", key);
}

static void
report_index(struct slice name, const struct error *err)
{
	kvctl_warn("the search index %.*s is not imported: %s", (int)name.size,
	    (const char *)name.data, err->text);
}

/*
 * The copy is in the directory of --spool, or in the default one. A copy of one
 * database or prefix has its own name, so no other import resumes from it.
 * A suffix marks the copy of one shard of a Redis Cluster.
 */
static enum status
find_place(const struct kvctl *kvctl, const struct redis_address *address,
    struct import_scan *out, char shard_path[PATH_BYTES_MAX], struct error *err)
{
	const char *folder = kvctl->arguments->options[OPTION_SPOOL];
	struct slice prefix = buffer_slice(&kvctl->keys.prefix);
	char name[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	char scope[40] = "";
	int size;
	struct stat info;
	time_t begun = time(NULL);
	struct tm parts;

	if (address->database >= 0 || prefix.size > 0)
		snprintf(scope, sizeof(scope), "-%016" PRIx64,
		    checksum64(prefix, (uint64_t)address->database));
	redis_address_name(address, name);
	snprintf(out->name, sizeof(out->name), "%s%s", name, scope);
	size = snprintf(out->path, sizeof(out->path), "%s%simport-%s.rdb",
	    folder != NULL ? folder : spool_directory_default(),
	    folder != NULL ? "/" : "", out->name);
	if (size >= (int)sizeof(out->path) ||
	    snprintf(shard_path, PATH_BYTES_MAX, "%s.shard", out->path) >=
		PATH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, "--spool is too long");
	out->is_part = stat(shard_path, &info) == 0;
	if (out->is_part)
		memcpy(out->path, shard_path, PATH_BYTES_MAX);
	out->was_there = stat(out->path, &info) == 0;
	if (out->was_there)
		begun = info.st_mtime;
	strftime(out->begun, sizeof(out->begun), "%Y-%m-%d %H:%M:%S",
	    localtime_r(&begun, &parts));
	return STATUS_OK;
}

static enum status
run_setup(const struct kvctl *kvctl, const struct import_scan *scan,
    struct target_set *targets, enum setup_step step, struct error *err)
{
	struct redis_source source = {.address = &scan->address};
	enum status status =
	    source_setup_run(kvctl, &source, targets, step, err);

	redis_source_deinit(&source);
	return status;
}

static enum status
copy(const struct kvctl *kvctl, struct target_set *targets,
    struct import_scan *out, struct error *err)
{
	const struct redis_address *address = &out->address;
	struct copying copying = {out, {.started_ms = moment_ms()}};
	char shard_path[PATH_BYTES_MAX];
	const struct redis_scan_options options = {.address = address,
	    .timeout_ms = kvctl->timeout_ms,
	    .path = out->path,
	    .shard_path = shard_path,
	    .prefix = buffer_slice(&kvctl->keys.prefix),
	    .omits_member_deadlines =
		command_names_have(kvctl->arguments->options[OPTION_SKIP],
		    slice_of_string("MEMBERTTL")),
	    .on_left_out =
		command_names_have(kvctl->arguments->options[OPTION_SKIP],
		    slice_of_string("DUMP"))
		? report_left_out
		: NULL,
	    .on_index_left_out = report_index,
	    .on_begin = begin_copy,
	    .on_progress = show,
	    .context = &copying};
	struct redis_scan_counts counts;
	enum status status;

	if (address->database < 0 && arguments_has(kvctl->arguments, OPTION_DB))
		return error_set(err, STATUS_INVALID,
		    "--db needs a single source database, as in "
		    "redis://HOST/0");
	if (find_place(kvctl, address, out, shard_path, err) != STATUS_OK)
		return err->code;
	/* The keys of an earlier copy are imported even without the source. */
	if (run_setup(kvctl, out, targets,
		import_is_check(kvctl) ? SETUP_PREVIEW : SETUP_REQUIRE,
		err) != STATUS_OK &&
	    !(out->was_there && failover_is_passing(err->code)))
		return err->code;
	if (out->was_there) {
		import_print("resuming from the copy made at %s; delete %s to "
			     "make a new one",
		    out->begun, out->path);
		return STATUS_OK;
	}
	import_print(
	    "copying key by key; changes on %s from now on may be missed",
	    address->endpoint);
	status = redis_scan_copy(&options, &counts, err);
	stop_if_interrupted(out);
	kvctl_release_signals();
	progress_clear();
	if (counts.has_indexes)
		kvctl_warn("FT.INFO does not report the aliases of search "
			   "indexes, PHONETIC and TEMPORARY, so those are "
			   "unchecked and not copied");
	if (counts.hides_indexes)
		kvctl_warn("%s refuses FT._LIST, so its search indexes are "
			   "unchecked and not copied",
		    address->endpoint);
	if (status != STATUS_OK || !counts.is_part)
		return status;
	out->is_part = true;
	memcpy(out->path, shard_path, PATH_BYTES_MAX);
	import_print(
	    "%s is a node of a Redis Cluster and has only a part of its "
	    "keys; also import each other master",
	    address->endpoint);
	return STATUS_OK;
}

enum exit_code
import_scan_copy(const struct kvctl *kvctl, const char *url,
    struct target_set *targets, struct import_scan *out)
{
	struct error err;

	*out = (struct import_scan){.kvctl = kvctl, .fences.targets = targets};
	if (redis_login_take(kvctl->arguments, url, &out->address, &err) !=
	    STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	return copy(kvctl, targets, out, &err) == STATUS_OK ? EXIT_DONE
							    : kvctl_fail(&err);
}

void
import_scan_deinit(struct import_scan *scan)
{
	end_fences(scan);
	redis_address_deinit(&scan->address);
}

void
import_scan_copy_setup(const struct kvctl *kvctl,
    const struct import_scan *scan, struct target_set *targets)
{
	struct error err;

	if (run_setup(kvctl, scan, targets, SETUP_COPY, &err) != STATUS_OK)
		kvctl_shortfall("the keys are imported, but not the source's "
				"users and settings: %s",
		    err.text);
}

void
import_scan_end(struct import_scan *scan)
{
	scan->has_ended = true;
	unlink(scan->path);
	import_print(
	    "changes on the source since %s may be missing", scan->begun);
}
