#include "kvctl/migrate/export/export_redis.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/base/limits.h"

#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/codec/decimal.h"
#include "common/engine/command/features.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/progress.h"
#include "kvctl/connect/redis_login.h"
#include "kvctl/connect/stored_indexes.h"
#include "kvctl/migrate/loader/import_indexes.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/shard/shard_selection.h"
#include "common/client/redis/redis_address.h"
#include "kvctl/migrate/to_redis/redis_export.h"
#include "kvctl/migrate/source/redis_source.h"
#include "kvctl/migrate/source/write_gate.h"

#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* Between two figures that are shown. */
#define SHOW_MS 1000

/* Refused values that are named; the others are counted. */
#define NAMED_MAX 20u

static void
on_refused(
    uint64_t count, unsigned database, struct slice key, struct slice reason)
{
	if (count > NAMED_MAX)
		return;
	progress_clear();
	fprintf(stderr, "kvctl: left out, database %u: ", database);
	output_escaped_to(stderr, key);
	fprintf(
	    stderr, ": %.*s\n", (int)reason.size, (const char *)reason.data);
	if (count == NAMED_MAX)
		import_print(
		    "further values that are left out are counted, but "
		    "not listed");
}

static void
on_index_refused(const struct listed_index *index, const struct error *err)
{
	kvctl_shortfall("the search index %.*s of database %u is not exported "
			"(--skip MODULE exports none): %s",
	    TEXT_SHOWN(index->name, ERROR_TEXT_BYTES_MAX), index->database,
	    err->text);
}

/* Shows the progress: in the terminal's current line, or as lines of JSON. */
static void
show(struct export_run *run)
{
	struct redis_export_stats now = redis_export_stats(run->export);
	char count[AMOUNT_TEXT_BYTES];

	if (run->follows && run->figures.is_copying && !now.is_copying &&
	    !run->kvctl->is_json)
		import_print("the target has all keys; following changes");
	if (now.lacks_libraries && !run->figures.lacks_libraries)
		export_report_hidden_libraries(run->kvctl);
	if (now.lacks_indexes && !run->figures.lacks_indexes)
		export_report_hidden_indexes();
	run->figures = now;
	if (moment_ms() - run->shown_ms < SHOW_MS)
		return;
	run->shown_ms = moment_ms();
	if (run->kvctl->is_json && run->follows) {
		output_json(json_pack("{s:s, s:I, s:I, s:I, s:I}", "state",
		    now.is_copying ? "copying" : "following", "behind_ms",
		    (json_int_t)now.behind_ms, "written",
		    (json_int_t)now.written, "deleted", (json_int_t)now.deleted,
		    "left_out", (json_int_t)now.refused));
		fflush(stdout);
	}
	if (run->kvctl->is_json || !isatty(STDERR_FILENO))
		return;
	amount_text_count(now.written + now.deleted, count);
	fprintf(stderr, "\r%s%s keys sent, %.1f s behind\033[K",
	    now.is_copying ? "copying: " : "", count,
	    (double)now.behind_ms / 1000);
	(void)progress_take_line();
}

/* Returns true, after a delay, if the failure is worth a retry. */
static bool
waits(struct export_run *run, struct error *err)
{
	if (!run->has_begun || !failover_is_passing(err->code))
		return false;
	if (run->retries.delay_ms == 0)
		import_print("%s; retrying", err->text);
	return retries_wait(&run->retries,
	    run->follows ? UINT64_MAX : run->kvctl->timeout_ms, err);
}

static enum exit_code
fail(const struct error *err)
{
	if (err->code != STATUS_CONFLICT)
		return kvctl_fail(err);
	return kvctl_say(EXIT_REFUSED,
	    "%s: use --from-now if it already has the node's data, or "
	    "--replace to overwrite it and delete its keys that the node lacks",
	    err->text);
}

static enum exit_code
finish(struct export_run *run)
{
	const struct redis_export_stats figures = run->figures;
	struct error err;
	uint64_t evicted;

	if (redis_export_save(run->export, &err) != STATUS_OK ||
	    redis_export_count_evicted(run->export, &evicted, &err) !=
		STATUS_OK)
		return fail(&err);
	/* The next export must not resume as if those keys were there. */
	if (evicted > 0 && redis_export_forget(run->export, &err) != STATUS_OK)
		return fail(&err);
	progress_clear();
	if (run->kvctl->is_json)
		output_json(json_pack("{s:I, s:I, s:I}", "written",
		    (json_int_t)figures.written, "deleted",
		    (json_int_t)figures.deleted, "left_out",
		    (json_int_t)figures.refused));
	else
		printf("%" PRIu64 " keys written, %" PRIu64
		       " deleted (%.1f s)\n",
		    figures.written, figures.deleted,
		    (double)(moment_ms() - run->started_ms) / 1000);
	if (evicted > 0)
		return kvctl_say(EXIT_REFUSED,
		    "the Redis evicted %" PRIu64 " keys during the export; "
		    "raise its maxmemory, and export again with --replace",
		    evicted);
	if (figures.index_conflicts > 0)
		return kvctl_say(EXIT_REFUSED,
		    "the Redis has other search indexes of the same names; "
		    "drop those there, or export no index with --skip MODULE");
	return figures.refused == 0
	    ? EXIT_DONE
	    : kvctl_say(EXIT_REFUSED, "%" PRIu64 " values were left out",
		  figures.refused);
}

/* An unreachable Redis is reported by the export. */
static bool
is_closed(const struct redis_address *address)
{
	struct redis_source source = {.address = address};
	struct source_facts facts;
	struct error ignored;
	bool is_closed =
	    redis_source_survey(&source, &facts, &ignored) == STATUS_OK &&
	    facts.refuses_writes;

	redis_source_deinit(&source);
	return is_closed;
}

/*
 * Whether the Redis refused writes since its clients were led to the node, and
 * takes them again.
 */
static bool
is_opened(struct export_run *run)
{
	struct redis_source source = {.address = run->address};
	struct source_facts facts;
	struct error err;
	bool is_opened = redis_export_stats(run->export).lacks_replicas &&
	    redis_source_survey(&source, &facts, &err) == STATUS_OK &&
	    facts.refuses_writes &&
	    write_gate_restore(&source, import_print, &err) == STATUS_OK;

	redis_source_deinit(&source);
	if (is_opened)
		import_print(
		    "the Redis has refused writes since the cutover; restored "
		    "its settings (%s), so it accepts writes from any client",
		    facts.undo);
	return is_opened;
}

enum status
export_run_step(struct export_run *run, bool *is_current, struct error *err)
{
	enum status status = redis_export_step(run->export, is_current, err);

	if (status == STATUS_OK) {
		if (run->retries.delay_ms > 0)
			import_print("the export has resumed");
		run->has_begun = true;
		run->retries = (struct retries){0};
	} else if (!is_opened(run) && !waits(run, err)) {
		return status;
	}
	show(run);
	return STATUS_OK;
}

static enum exit_code
work(struct export_run *run)
{
	bool switches = arguments_has(run->kvctl->arguments, OPTION_SWITCH);
	bool is_current = false;
	struct error err;

	run->started_ms = run->shown_ms = moment_ms();
	while (!is_current || (run->follows && !switches))
		if (export_run_step(run, &is_current, &err) != STATUS_OK)
			return fail(&err);
	return switches ? export_switch(run) : finish(run);
}

/* Which keys go where, and how. */
static enum status
take_options(const struct kvctl *kvctl, const struct redis_address *address,
    struct redis_export_options *out, struct error *err)
{
	const struct arguments *arguments = kvctl->arguments;

	if (arguments_has(arguments, OPTION_START) ||
	    arguments_has(arguments, OPTION_END) ||
	    arguments_has(arguments, OPTION_CONTINUE))
		return error_set(err, STATUS_INVALID,
		    "--start, --end and --continue are for files; an export to "
		    "a Redis always resumes where the last one stopped");
	if (arguments_has(arguments, OPTION_FROM_NOW) &&
	    arguments_has(arguments, OPTION_REPLACE))
		return error_set(err, STATUS_INVALID,
		    "--from-now and --replace exclude each other");
	if (!arguments_has(arguments, OPTION_SWITCH) &&
	    (arguments_has(arguments, OPTION_EXEC) ||
		arguments_has(arguments, OPTION_YES)))
		return error_set(
		    err, STATUS_INVALID, "--exec and --yes need --switch");
	if (arguments_has(arguments, OPTION_SKIP) &&
	    strcasecmp(arguments->options[OPTION_SKIP], "MODULE") != 0)
		return error_set(err, STATUS_INVALID,
		    "for a running Redis, --skip takes only MODULE");
	out->database = -1;
	if (arguments_has(arguments, OPTION_DB))
		out->database = kvctl->database;
	else if (address->database >= 0)
		out->database = address->database;
	out->target_database = address->database >= 0
	    ? (unsigned)address->database
	    : kvctl->database;
	out->prefix = buffer_slice(&kvctl->keys.prefix);
	out->is_shared = arguments_has(arguments, OPTION_FORCE);
	if (out->is_shared && !redis_export_is_partial(out))
		return error_set(err, STATUS_INVALID,
		    "--force needs --db or --prefix, because an export of all "
		    "keys leaves none to other writers");
	if (import_takes_indexes(kvctl))
		out->on_index_refused = on_index_refused;
	if (arguments_has(arguments, OPTION_FROM_NOW))
		out->start = EXPORT_FROM_NOW;
	else if (arguments_has(arguments, OPTION_REPLACE))
		out->start = EXPORT_REPLACES;
	if (out->database > (int)DATABASE_MAX || out->target_database > 255)
		return error_set(err, STATUS_INVALID,
		    "database %u does not exist; the databases are 0 to %u",
		    out->target_database, DATABASE_MAX);
	return arguments_number(arguments, OPTION_RATE, &out->bytes_per_s, err);
}

void
export_report_hidden_libraries(const struct kvctl *kvctl)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	struct error ignored;
	int64_t features;

	/* A store that has never had a library lacks this feature. */
	if (failover_call(node_client_nodes(kvctl), &request, &reply,
		&ignored) == STATUS_OK &&
	    decimal_parse(
		frame_reply_info(&reply, "format_features"), &features) &&
	    (features & FEATURE_FUNCTIONS) == 0)
		return;
	kvctl_shortfall(
	    "function libraries are not exported, because the node "
	    "refuses FUNCTION LIST to this user; grant that, or use "
	    "--prefix or, for a file, --skip FUNCTION");
}

void
export_report_hidden_indexes(void)
{
	kvctl_shortfall("search indexes and their aliases are not exported, "
			"because only an administrator may read them; --skip "
			"MODULE accepts that");
}

void
export_note_skipped_indexes(const struct kvctl *kvctl, int database)
{
	if (!import_takes_indexes(kvctl) &&
	    stored_indexes_may_exist(*kvctl->node, database))
		kvctl_note("search indexes and their aliases are not "
			   "exported, because of the key range or --skip");
}

enum exit_code
export_redis_run(const struct kvctl *kvctl)
{
	const struct frame_request hello = {.opcode = FRAME_OPCODE_INFO};
	struct redis_address address;
	struct export_run run = {.kvctl = kvctl,
	    .address = &address,
	    .follows = arguments_has(kvctl->arguments, OPTION_FOLLOW)};
	struct redis_export_options options = {
	    .address = &address, .on_refused = on_refused};
	struct frame_reply reply;
	struct error err;
	enum exit_code code;

	if (redis_login_take(
		kvctl->arguments, kvctl->words[0], &address, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (take_options(kvctl, &address, &options, &err) != STATUS_OK) {
		redis_address_deinit(&address);
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	}
	/* This request also finds out which user the node accepts. */
	code = node_client_ask(kvctl, &hello, &reply);
	if (code == EXIT_DONE)
		code = shard_selection_refuse(kvctl,
		    "an export to a running Redis needs a single shard; export "
		    "an RDB file instead: replace the URL by FILE.rdb");
	if (code == EXIT_DONE) {
		export_note_skipped_indexes(kvctl, options.database);
		/* It outlives a restore, and tracks the history by itself. */
		node_client_nodes(kvctl)->is_bound = false;
		options.nodes = node_client_nodes(kvctl);
		options.is_closed = is_closed(&address);
		run.options = &options;
		run.export = redis_export_create(&options);
		code = work(&run);
		redis_export_close(run.export);
	}
	redis_address_deinit(&address);
	return code;
}
