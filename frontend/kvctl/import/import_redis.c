/* kvctl import redis://...: its options, and its preflight checks. */
#include "frontend/kvctl/import/import_redis.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/codec/decimal.h"
#include "common/command/limits.h"
#include "common/os/file_system.h"

#include "frontend/client/moment.h"
#include "frontend/kvctl/cli/arguments.h"
#include "frontend/kvctl/live/live_import.h"
#include "frontend/kvctl/connect/redis_login.h"
#include "frontend/kvctl/live/source_check.h"
#include "frontend/kvctl/migration/deadline.h"
#include "frontend/kvctl/migration/redis_reply.h"
#include "frontend/kvctl/migration/replica_link.h"

/* The interval at which a Redis Cluster is checked for resharding. */
#define LAYOUT_CHECK_MS 2000

/* -- The node -- */

static enum status
count_databases(struct live_import *live, struct error *err)
{
	const struct redis_reply *reply;
	const struct slice words[] = {slice_of_string("CONFIG"),
	    slice_of_string("GET"), slice_of_string("databases")};
	int64_t count = 0;

	live->last_database = (uint8_t)live->scope.target;
	if (live->scope.database >= 0)
		return STATUS_OK;
	if (node_link_request(&live->writer.link, 0, words, 3, &reply, err) !=
	    STATUS_OK)
		return err->code;
	if (reply->span != 3 || !decimal_parse(reply[2].text, &count) ||
	    count < 1 || count > 256)
		return error_set(err, STATUS_VERSION,
		    "the node does not report its number of databases");
	live->last_database = (uint8_t)(count - 1);
	return STATUS_OK;
}

/* -- The source -- */

/*
 * The import never changes repl-backlog-size: it cannot know whether the host
 * has the memory, and could not restore the setting after SIGKILL.
 */
static void
report_backlog(const struct source_facts *facts)
{
	char seconds[60] = "";

	if (facts->bytes_per_s > 0)
		snprintf(seconds, sizeof(seconds),
		    " (about %" PRIu64 " s at the current rate)",
		    facts->backlog_bytes / facts->bytes_per_s);
	import_print("the source's repl-backlog-size covers an interruption "
		     "of %.1f MB of writes%s; a longer one causes a full "
		     "resync",
	    (double)facts->backlog_bytes / 1e6, seconds);
}

/* Undoes what a cutover that was killed has left on the source. */
static enum status
restore_source(struct live_import *live, struct error *err)
{
	struct source_facts *facts = &live->facts;

	if (!facts->refuses_writes)
		return STATUS_OK;
	if (live->writer.mark.phase != IMPORT_FOLLOWING ||
	    live->writer.mark.horizon_ms == DEADLINE_HORIZON_NONE) {
		import_print("the source refuses writes since an earlier "
			     "cutover; %s undoes that",
		    facts->undo);
		return STATUS_OK;
	}
	if (redis_source_allow_writes(&live->source, err) != STATUS_OK)
		return err->code;
	facts->refuses_writes = false;
	import_print("an interrupted cutover had left the source refusing "
		     "writes; restored its settings (%s)",
	    facts->undo);
	return STATUS_OK;
}

/* Checks that the source can be imported, and reports what that takes. */
static enum status
survey(struct live_import *live, struct error *err)
{
	struct source_facts *facts = &live->facts;
	struct directory_space space;

	if (source_check_replication(&live->source, facts, err) != STATUS_OK ||
	    restore_source(live, err) != STATUS_OK ||
	    directory_space(file_system_real(), live->folder, &space, err) !=
		STATUS_OK)
		return err->code;
	/* The cutover checks again; this saves copying everything first. */
	if (arguments_has(live->kvctl->arguments, OPTION_SWITCH) &&
	    source_check_cutover(&live->source, facts,
		!live->gate.must_not_pause, err) != STATUS_OK)
		return err->code;
	import_print(
	    "%s is a %s %s with %" PRIu64
	    " keys in %.1f MB of memory. The spool directory %s needs about as "
	    "much (%.1f MB are free)",
	    live->address.endpoint, facts->product, facts->version,
	    facts->databases.key_count, (double)facts->used_bytes / 1e6,
	    live->folder, (double)space.free_bytes / 1e6);
	report_backlog(facts);
	return STATUS_OK;
}

/* -- Options -- */

/* Sets which keys are imported, and into which database. */
static enum exit_code
take_scope(struct live_import *live, int database)
{
	const struct kvctl *kvctl = live->kvctl;
	struct import_scope *scope = &live->scope;
	bool has_target = arguments_has(kvctl->arguments, OPTION_DB);

	scope->database = database;
	if (scope->database > (int)DATABASE_MAX)
		return kvctl_say(EXIT_MISUSED,
		    "database %d cannot be imported; the highest is %u",
		    scope->database, DATABASE_MAX);
	if (has_target && scope->database < 0)
		return kvctl_say(EXIT_MISUSED,
		    "--db needs a single source database, as in "
		    "redis://HOST/0");
	scope->target = has_target ? kvctl->database
	    : scope->database < 0  ? 0
				   : scope->database;
	scope->keys.start = buffer_slice(&kvctl->keys.start);
	scope->keys.end = buffer_slice(&kvctl->keys.end);
	return EXIT_DONE;
}

static enum status
take_numbers(struct live_import *live, struct error *err)
{
	const struct arguments *arguments = live->kvctl->arguments;
	const char *share = arguments->options[OPTION_COMPARE];

	if (arguments_number(arguments, OPTION_MAX_ERRORS, &live->errors_max,
		err) != STATUS_OK ||
	    arguments_number(arguments, OPTION_RATE, &live->pace.bytes_per_s,
		err) != STATUS_OK)
		return err->code;
	return share != NULL ? live_compare_parse(share, &live->compared, err)
			     : STATUS_OK;
}

static enum exit_code
take_options(
    struct live_import *pattern, const char *url, struct redis_address *address)
{
	struct error err;

	if (redis_login_take(pattern->kvctl->arguments, url, address, &err) !=
		STATUS_OK ||
	    take_numbers(pattern, &err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	return take_scope(pattern, address->database);
}

/* -- Running -- */

static void
deinit(struct live_group *group)
{
	progress_clear();
	FOR_EACH_IMPORT(live, group) {
		replica_link_stop(live->link);
		live_import_leave_stream(live);
		spool_close(live->spool);
		/* --finish needs the mark to keep what is left. */
		if (!arguments_has(live->kvctl->arguments, OPTION_FINISH))
			node_writer_discard_evicted(&live->writer);
		node_writer_deinit(&live->writer);
		redis_source_deinit(&live->source);
	}
	mem_free(group->imports);
	cluster_layout_deinit(&group->layout);
	buffer_deinit(&group->nodes);
	redis_address_deinit(&group->address);
}

static enum status
prepare(struct live_import *live, struct error *err)
{
	live->losses_left = live->errors_max;
	live->writer.mark_key = live->mark_key;
	live->writer.mark_database = live->scope.target;
	live->writer.link.consistency = CONSISTENCY_QUORUM;
	live->writer.link.is_patient = true;
	live->writer.link.may_retry = live_import_may_wait;
	live->writer.link.context = live;
	if (live_group_adopt(live, err) != STATUS_OK ||
	    spool_open(file_system_real(), live->folder, &live->spool, err) !=
		STATUS_OK ||
	    node_writer_load_mark(&live->writer, err) != STATUS_OK)
		return err->code;
	if (live->writer.mark.phase == IMPORT_FOREIGN)
		return error_set(err, STATUS_VERSION,
		    "the node's key %s is not an import position that this "
		    "release can read",
		    live->mark_key);
	return count_databases(live, err);
}

static enum status
add_targets(struct live_import *live, struct error *err)
{
	return node_writer_add_targets(&live->writer,
	    (unsigned)live->scope.target,
	    live->scope.database < 0 ? DATABASE_MAX
				     : (unsigned)live->scope.target,
	    err);
}

static enum exit_code
run_check(struct live_group *group)
{
	enum exit_code worst =
	    import_open_writer(group->imports->kvctl, &group->imports->writer);
	struct error err;

	if (add_targets(group->imports, &err) != STATUS_OK)
		return kvctl_fail(&err);

	FOR_EACH_IMPORT(live, group) {
		enum exit_code code;

		if (group->count > 1)
			import_print("checking %s", live->address.endpoint);
		if (source_check_replication(
			&live->source, &live->facts, &err) != STATUS_OK ||
		    source_check_later_steps(
			&live->source, &live->facts, &err) != STATUS_OK)
			return kvctl_fail(&err);
		code = redis_check(live);
		worst = code > worst ? code : worst;
	}
	return live_group_check_layout(group, &err) == STATUS_OK
	    ? worst
	    : kvctl_fail(&err);
}

/* Checks all sources, and then copies one after the other. */
static enum exit_code
begin(struct live_group *group)
{
	struct error err;

	FOR_EACH_IMPORT(live, group) {
		enum exit_code code;

		if (survey(live, &err) == STATUS_OK &&
		    add_targets(live, &err) == STATUS_OK &&
		    live_import_check_target(live, &err) == STATUS_OK)
			continue;
		code = kvctl_fail(&err);
		if (code == EXIT_UNREACHABLE &&
		    live->writer.mark.phase != IMPORT_NONE)
			live_import_hint_finish();
		return code;
	}
	if (live_group_check_layout(group, &err) != STATUS_OK)
		return kvctl_fail(&err);
	FOR_EACH_IMPORT(live, group)
		if (live_import_begin(live, &err) != STATUS_OK)
			return kvctl_fail(&err);
	import_print("following %s", group->address.endpoint);
	return EXIT_DONE;
}

static enum exit_code
compare(struct live_group *group)
{
	enum exit_code worst = EXIT_DONE;

	FOR_EACH_IMPORT(live, group) {
		enum exit_code code = live_compare(live);

		worst = code > worst ? code : worst;
	}
	return worst;
}

static enum exit_code
follow(struct live_group *group)
{
	uint64_t checked_ms = moment_ms();
	struct error err;

	while (live_import_step_all(group, &err) == STATUS_OK) {
		if (moment_ms() < checked_ms + LAYOUT_CHECK_MS)
			continue;
		/* The replication link handles a master that is unreachable. */
		if (live_group_check_layout(group, &err) == STATUS_INVALID)
			break;
		checked_ms = moment_ms();
	}
	return kvctl_fail(&err);
}

static enum exit_code
run(struct live_group *group)
{
	const struct live_import *first = group->imports;
	const struct arguments *arguments = first->kvctl->arguments;
	bool is_switched = false;
	enum exit_code code;
	struct error err;

	if (import_is_check(first->kvctl))
		return run_check(group);
	FOR_EACH_IMPORT(live, group)
		if ((code = import_open_writer(live->kvctl, &live->writer)) !=
		    EXIT_DONE)
			return code;
	if (live_group_save(group, &err) != STATUS_OK)
		return kvctl_fail(&err);
	FOR_EACH_IMPORT(live, group) {
		if (prepare(live, &err) != STATUS_OK)
			return kvctl_fail(&err);
		is_switched |= live->writer.mark.phase == IMPORT_SWITCHED;
	}
	if (is_switched)
		return live_import_finish(group);
	if (arguments_has(arguments, OPTION_FINISH))
		return add_targets(group->imports, &err) == STATUS_OK
		    ? live_import_finish_alone(group)
		    : kvctl_fail(&err);
	code = begin(group);
	if (code == EXIT_DONE && first->compared > 0)
		code = compare(group);
	if (code == EXIT_DONE && arguments_has(arguments, OPTION_SWITCH))
		return live_import_switch(group);
	return code != EXIT_DONE || first->compared > 0 ? code : follow(group);
}

enum exit_code
kvctl_import_redis(const struct kvctl *kvctl, const char *url)
{
	struct live_import pattern = {.kvctl = kvctl};
	struct live_group group = {0};
	struct error err;
	/* Options that select entries do not apply to a stream. */
	static const enum option others[] = {OPTION_CONTINUE, OPTION_IF_ABSENT,
	    OPTION_FORMAT, OPTION_PARTIAL, OPTION_SHARD, OPTION_COUNT};
	static const enum option with_source[] = {
	    OPTION_COMPARE, OPTION_EXEC, OPTION_COUNT};
	enum exit_code code = kvctl_exclude(
	    kvctl, others, "is for files, not for a running Redis");

	if (code == EXIT_DONE && arguments_has(kvctl->arguments, OPTION_FINISH))
		code = kvctl_exclude(
		    kvctl, with_source, "cannot be used with --finish");
	if (code == EXIT_DONE)
		code = take_options(&pattern, url, &group.address);
	if (code == EXIT_DONE)
		code = live_group_discover(&group, &pattern, &err) == STATUS_OK
		    ? run(&group)
		    : kvctl_fail(&err);
	deinit(&group);
	return code;
}
