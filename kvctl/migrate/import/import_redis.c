/* kvctl import redis://...: its options, and its preflight checks. */
#include "kvctl/migrate/import/import_redis.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/limits.h"
#include "common/os/file_system.h"

#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/connect/redis_login.h"
#include "kvctl/migrate/live/source_check.h"
#include "kvctl/migrate/live/source_setup.h"
#include "kvctl/migrate/target/deadline.h"
#include "kvctl/migrate/source/replica_link.h"

/* The interval at which a Redis Cluster is checked for resharding. */
#define LAYOUT_CHECK_MS 2000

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
	if (live_import_mark(live).phase != IMPORT_FOLLOWING ||
	    live_import_mark(live).horizon_ms == DEADLINE_HORIZON_NONE) {
		import_print("the source refuses writes since an earlier "
			     "cutover; %s undoes that",
		    facts->undo);
		return STATUS_OK;
	}
	if (write_gate_restore(&live->source, import_print, err) != STATUS_OK)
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
	bool has_mark = false;

	progress_clear();
	FOR_EACH_IMPORT(live, group)
		has_mark |= live->targets.count > 0 &&
		    live_import_mark(live).phase != IMPORT_NONE;
	FOR_EACH_IMPORT(live, group) {
		if (!has_mark)
			target_fences_withdraw(&live->targets);
		replica_link_stop(live->link);
		live_import_leave_stream(live);
		spool_close(live->spool);
		/* --finish needs the mark to keep what is left. */
		if (!arguments_has(live->kvctl->arguments, OPTION_FINISH))
			target_marks_discard_evicted(&live->targets);
		target_set_deinit(&live->targets);
		source_replicas_deinit(&live->gate.replicas);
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
	/*
	 * With shards, the number of databases decides which marks exist.
	 * Otherwise the mark comes first: that read reports a missing leader.
	 */
	if ((live->targets.is_sharded &&
		target_set_count_databases(&live->targets, err) != STATUS_OK) ||
	    live_group_adopt(live, err) != STATUS_OK ||
	    spool_open(file_system_real(), live->folder, &live->spool, err) !=
		STATUS_OK ||
	    target_marks_load(&live->targets, live->mark_key, err) != STATUS_OK)
		return err->code;
	FOR_EACH_TARGET(target, &live->targets)
		if (target->writer.mark.phase == IMPORT_FOREIGN)
			return error_set(err, STATUS_VERSION,
			    "the node's key %s is not an import position that "
			    "this release can read",
			    target->writer.mark_key);
	return live->targets.is_sharded
	    ? STATUS_OK
	    : target_set_count_databases(&live->targets, err);
}

static enum exit_code
open_targets(struct live_import *live)
{
	struct target_set *set = &live->targets;

	set->scope = live->scope;
	set->is_other_mark = live_import_is_mark;
	set->context = live;
	set->owns_libraries = live_import_owns_libraries(live);
	set->passes_fences = !import_is_check(live->kvctl);
	if (!import_is_check(live->kvctl))
		set->pattern =
		    (struct node_link){.consistency = CONSISTENCY_QUORUM,
			.name = IMPORT_CLIENT_NAME,
			.is_patient = true,
			.may_retry = live_import_may_wait,
			.context = live};
	return import_open_targets(live->kvctl, set);
}

static enum exit_code
run_check(struct live_group *group)
{
	enum exit_code worst = open_targets(group->imports);
	struct error err;

	if (worst != EXIT_DONE)
		return worst;
	if (target_set_declare(&group->imports->targets, &err) != STATUS_OK)
		return kvctl_fail(&err);
	FOR_EACH_TARGET(target, &group->imports->targets)
		if (node_link_check_cross_slot(&target->writer.link, &err) !=
		    STATUS_OK)
			return kvctl_fail(&err);

	FOR_EACH_IMPORT(live, group) {
		enum exit_code code;

		if (group->count > 1)
			import_print("checking %s", live->address.endpoint);
		if (source_check_replication(
			&live->source, &live->facts, &err) != STATUS_OK ||
		    source_check_later_steps(
			&live->source, &live->facts, &err) != STATUS_OK ||
		    source_setup_run(live->kvctl, &live->source,
			&group->imports->targets, SETUP_PREVIEW,
			&err) != STATUS_OK)
			return kvctl_fail(&err);
		source_replicas_check(&live->gate.replicas);
		code = redis_check(live);
		worst = code > worst ? code : worst;
	}
	return live_group_check_layout(group, &err) == STATUS_OK
	    ? worst
	    : kvctl_fail(&err);
}

static enum status
run_setup(struct live_group *group, enum setup_step step, struct error *err)
{
	FOR_EACH_IMPORT(live, group)
		if (source_setup_run(live->kvctl, &live->source,
			&group->imports->targets, step, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Takes and returns the result of a cutover. */
static enum exit_code
copy_limit(struct live_group *group, const struct source_facts *facts,
    enum exit_code code)
{
	struct live_import *first = group->imports;

	if (code == EXIT_DONE)
		source_setup_copy_limit(
		    first->kvctl, &first->source, facts, &first->targets);
	return code;
}

/* Writes that precede the fences are found before the snapshot is loaded. */
static enum status
raise_fences(struct live_group *group, struct error *err)
{
	struct target_set *targets = &group->imports->targets;
	bool has_writes = false;

	FOR_EACH_IMPORT(live, group)
		if (target_fences_raise(&live->targets, false, err) !=
		    STATUS_OK)
			return err->code;
	if (!arguments_has(group->imports->kvctl->arguments, OPTION_REPLACE))
		return target_fences_check_resume(targets, err);
	if (target_fences_find_writes(targets, &has_writes, err) != STATUS_OK)
		return err->code;
	FOR_EACH_IMPORT(live, group)
		live->needs_snapshot = has_writes;
	return STATUS_OK;
}

/* Checks all sources, and then copies one after the other. */
static enum exit_code
begin(struct live_group *group)
{
	bool switches =
	    arguments_has(group->imports->kvctl->arguments, OPTION_SWITCH);
	struct error err;

	/* Clients may have moved, so neither side is changed before this. */
	if (!arguments_has(group->imports->kvctl->arguments, OPTION_REPLACE) &&
	    target_fences_check_resume(&group->imports->targets, &err) !=
		STATUS_OK)
		return kvctl_fail(&err);
	FOR_EACH_IMPORT(live, group) {
		enum exit_code code;

		if (survey(live, &err) == STATUS_OK &&
		    target_set_declare(&live->targets, &err) == STATUS_OK &&
		    live_import_check_target(live, &err) == STATUS_OK)
			continue;
		code = kvctl_fail(&err);
		if (code == EXIT_UNREACHABLE &&
		    live_import_mark(live).phase != IMPORT_NONE)
			live_import_hint_finish();
		return code;
	}
	if (live_group_check_layout(group, &err) != STATUS_OK ||
	    run_setup(group, switches ? SETUP_REQUIRE : SETUP_PREVIEW, &err) !=
		STATUS_OK ||
	    raise_fences(group, &err) != STATUS_OK)
		return kvctl_fail(&err);
	FOR_EACH_IMPORT(live, group)
		if (live_import_begin(live, &err) != STATUS_OK)
			return kvctl_fail(&err);
	/* The masters of a Redis Cluster share the fences. */
	FOR_EACH_IMPORT(live, group)
		if (target_fences_forget_writes(&live->targets, &err) !=
		    STATUS_OK)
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
		if ((code = open_targets(live)) != EXIT_DONE)
			return code;
	if (live_group_save(group, &err) != STATUS_OK)
		return kvctl_fail(&err);
	FOR_EACH_IMPORT(live, group) {
		if (prepare(live, &err) != STATUS_OK)
			return kvctl_fail(&err);
		is_switched |= live_import_mark(live).phase == IMPORT_SWITCHED;
	}
	if (is_switched)
		return copy_limit(group, NULL, live_import_finish(group));
	if (arguments_has(arguments, OPTION_FINISH))
		return target_set_declare(&group->imports->targets, &err) ==
			STATUS_OK
		    ? live_import_finish_alone(group)
		    : kvctl_fail(&err);
	code = begin(group);
	if (code == EXIT_DONE && first->compared > 0)
		code = compare(group);
	if (code == EXIT_DONE && arguments_has(arguments, OPTION_SWITCH))
		return run_setup(group, SETUP_COPY, &err) == STATUS_OK
		    ? copy_limit(
			  group, &first->facts, live_import_switch(group))
		    : kvctl_fail(&err);
	return code != EXIT_DONE || first->compared > 0 ? code : follow(group);
}

enum exit_code
kvctl_import_redis(const struct kvctl *kvctl, const char *url)
{
	struct live_import pattern = {.kvctl = kvctl};
	struct live_group group = {0};
	struct error err;
	enum exit_code code = take_options(&pattern, url, &group.address);

	if (code == EXIT_DONE)
		code = live_group_discover(&group, &pattern, &err) == STATUS_OK
		    ? run(&group)
		    : kvctl_fail(&err);
	deinit(&group);
	return code;
}
