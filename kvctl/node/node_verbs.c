/* The verbs of kvctl that speak to the supervisor. */
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "common/base/version.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cluster/cluster_advice.h"
#include "kvctl/connect/control.h"
#include "kvctl/db/unfinished_import.h"
#include "kvctl/node/backup_claim.h"
#include "kvctl/cli/connections_text.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/connect/crash_report.h"
#include "kvctl/connect/remote_facts.h"
#include "kvctl/node/facts_source.h"
#include "kvctl/node/limit_verbs.h"
#include "kvctl/node/password_report.h"
#include "kvctl/node/refused_files.h"
#include "kvctl/shard/local_shard.h"
#include "common/protocols/status/node_facts.h"

/* Former workers may take their time to end, and new ones to start. */
#define RELOAD_TIMEOUT_MS 120000

static double
seconds_of(const json_t *object, const char *name)
{
	return (double)field_number(object, name) / 1000;
}

/* DONE and *out the answer, which the caller releases. */
static enum exit_code
ask(const struct kvctl *kvctl, const char *request, json_t **out)
{
	struct error err;

	return control_ask(kvctl, request, out, &err) == STATUS_OK
	    ? EXIT_DONE
	    : kvctl_fail(&err);
}

/* Prints the answer without the mark that says it is one. */
static void
print_json(json_t *answer)
{
	json_object_del(answer, "ok");
	output_json(answer);
}

static void
print_workers(const json_t *answer)
{
	json_t *worker;
	size_t i;

	printf("%-14s %-10s %8s %9s %10s  %s\n", "WORKER", "STATE", "PID",
	    "RESTARTS", "UP", "LAST EXIT");
	json_array_foreach(json_object_get(answer, "workers"), i, worker)
	{
		const json_t *former = json_object_get(worker, "former");
		const json_t *shown =
		    field_is(former, "state", "ready") ? former : worker;

		printf("%-14s %-10s %8lld %9lld %9.1fs  %s",
		    field_text(worker, "name"), field_text(shown, "state"),
		    field_number(shown, "pid"),
		    field_number(worker, "restarts"),
		    seconds_of(shown, "uptime_ms"),
		    field_text(worker, "last_exit"));
		if (shown == former)
			printf(" (its replacement is %s)",
			    field_text(worker, "state"));
		putchar('\n');
	}
}

static void
add_archive(json_t *status, const json_t *archive)
{
	char time[TIME_TEXT_BYTES];

	time_text_format(
	    (uint64_t)field_number(archive, "complete_s") * 1000, time);
	json_object_set_new(status, "archive",
	    json_pack("{s:s, s:b, s:I, s:s}", "complete_to", time, "uploaded",
		field_is_true(archive, "uploaded"), "checked_s",
		(json_int_t)field_number(archive, "checked_s"), "trouble",
		field_text(archive, "trouble")));
}

static void
add_warnings(json_t *status, const json_t *facts)
{
	const json_t *cluster = node_facts_need_cluster(facts)
	    ? json_object_get(facts, "cluster")
	    : NULL;
	const char *refusal = node_facts_write_refusal(facts);
	json_t *warnings = limit_warnings(
	    json_object_get(json_object_get(facts, "store"), "databases"),
	    cluster);
	struct buffer line = {0};

	refused_files_add_warnings(status, warnings);
	password_report_add_warnings(status, warnings);
	if (!field_is(facts, "index_problem", ""))
		json_array_append(
		    warnings, json_object_get(facts, "index_problem"));
	json_object_set_new(status, "warnings", warnings);
	json_object_set_new(
	    status, "token_warning", password_report_describe_token(status));
	if (refusal[0] != '\0')
		json_object_set_new(status, "write_refusal",
		    json_sprintf("NOT TAKEN: %s", refusal));
	cluster_advise_on_quorum_size(cluster, &line);
	if (buffer_size(&line) > 0)
		json_object_set_new(status, "quorum_warning",
		    json_stringn(
			(const char *)line.data, buffer_size(&line) - 1));
	buffer_deinit(&line);
}

/* Extends the supervisor's status by the other facts, and returns it. */
static json_t *
extend_status(const json_t *facts)
{
	static const char *const copied[] = {"store", "backup_targets",
	    "writes", "state", "crash_loop", "requests", "password",
	    "open_users", "next_token", "migration"};
	const json_t *archive = json_object_get(facts, "archive");
	json_t *status = json_object_get(facts, "server");

	/* Nothing is set for a missing member. */
	for (size_t i = 0; i < sizeof(copied) / sizeof(copied[0]); i++)
		json_object_set(
		    status, copied[i], json_object_get(facts, copied[i]));
	if (archive != NULL)
		add_archive(status, archive);
	add_warnings(status, facts);
	return status;
}

/* The text is borrowed from the extended status. */
static const char *
describe_writes(const json_t *facts)
{
	const json_t *status = json_object_get(facts, "server");

	return field_is(status, "write_refusal", "")
	    ? node_facts_describe_writes(facts)
	    : field_text(status, "write_refusal");
}

const char *
kvctl_node_trouble(json_t *facts)
{
	(void)extend_status(facts);
	return node_facts_refuse_writes(facts) ? describe_writes(facts) : "";
}

static void
print_store(const json_t *store)
{
	const json_t *scrub = json_object_get(store, "scrub");
	long long round_bytes = field_number(scrub, "round_bytes");
	long long tables = field_number(store, "tables");
	long long rounds = field_number(scrub, "rounds");
	long long damaged = field_number(scrub, "damaged_tables");

	printf("store      %lld table%s of %lld bytes, up to sequence %lld\n",
	    tables, amount_text_plural(tables),
	    field_number(store, "table_bytes"),
	    field_number(store, "sequence"));
	printf("scrub      %lld round%s", rounds, amount_text_plural(rounds));
	if (round_bytes > 0)
		printf(", %lld %% of the next",
		    100 * field_number(scrub, "done_bytes") / round_bytes);
	printf(
	    ", %lld damaged table%s\n", damaged, amount_text_plural(damaged));
	if (field_text(scrub, "damage")[0] != '\0')
		printf("DAMAGE     %s\n", field_text(scrub, "damage"));
}

/* Prints who may connect. */
static void
print_access(const json_t *answer)
{
	static const struct {
		const char *word;
		const char *text;
	} texts[] = {
	    {"local", "this host only"},
	    {"open", "any host, without authentication"},
	    {"users", "authenticated users"},
	    {"optional", ", TLS optional"},
	    {"required", ", TLS required from other hosts"},
	};
	const char *words[] = {
	    field_text(answer, "access"), field_text(answer, "tls")};

	if (words[0][0] == '\0')
		return;
	printf("access     ");
	for (size_t i = 0; i < 2; i++)
		for (size_t j = 0; j < sizeof(texts) / sizeof(texts[0]); j++)
			if (strcmp(words[i], texts[j].word) == 0)
				printf("%s", texts[j].text);
	if (!field_is(answer, "open_users", ""))
		printf("; other hosts need no secret as: %s",
		    field_text(answer, "open_users"));
	putchar('\n');
}

static void
print_archive(const json_t *archive)
{
	uint64_t checked_s = (uint64_t)field_number(archive, "checked_s");
	char checked[TIME_TEXT_BYTES] = "never";

	if (checked_s > 0)
		time_text_format(checked_s * 1000, checked);
	printf("archive    complete up to %s%s\n",
	    field_text(archive, "complete_to"),
	    field_is_true(archive, "uploaded") ? " in the bucket" : "");
	if (field_is_true(archive, "uploaded"))
		printf("           last check of the bucket: %s\n", checked);
	if (field_text(archive, "trouble")[0] != '\0')
		printf("ARCHIVE    %s\n", field_text(archive, "trouble"));
}

static void
print_backup_target(const json_t *target)
{
	char claim[BACKUP_CLAIM_BYTES];

	if (backup_claim_format(target, claim))
		printf(
		    "backup     %s %s\n", field_text(target, "target"), claim);
	if (field_text(target, "problem")[0] != '\0')
		printf("BACKUP     %s: %s\n", field_text(target, "target"),
		    field_text(target, "problem"));
}

static void
print_list(const json_t *answer, const char *name, const char *text)
{
	const json_t *list = json_object_get(answer, name);
	const json_t *item;
	size_t i;

	if (json_array_size(list) == 0)
		return;
	printf("%s", text);
	json_array_foreach(list, i, item)
	{
		printf("%s%s", i == 0 ? " " : ", ", json_string_value(item));
	}
	putchar('\n');
}

static void
print_status(const json_t *answer, const char *writes_text)
{
	const json_t *archive = json_object_get(answer, "archive");
	const json_t *store = json_object_get(answer, "store");
	const json_t *listener;
	const json_t *target;
	const json_t *warning;
	const char *class;
	size_t i;

	printf("node       %s, %s for %.1f s, version %s\n",
	    field_text(answer, "node_id"), field_text(answer, "state"),
	    seconds_of(answer, "uptime_ms"), field_text(answer, "version"));
	if (writes_text[0] != '\0')
		printf("writes     %s\n", writes_text);
	if (!field_is(answer, "migration", ""))
		printf("MIGRATION  %s\n", field_text(answer, "migration"));
	json_object_foreach(json_object_get(answer, "requests"), class, warning)
	    printf("FAULT      %s: %s\n", class, json_string_value(warning));
	if (field_text(answer, "crash_loop")[0] != '\0')
		printf("CRASH LOOP %s\n", field_text(answer, "crash_loop"));
	json_array_foreach(json_object_get(answer, "warnings"), i, warning)
	    printf("WARNING    %s\n", json_string_value(warning));
	if (!field_is(answer, "token_warning", ""))
		printf("WARNING    %s\n", field_text(answer, "token_warning"));
	if (!field_is(answer, "quorum_warning", ""))
		printf("WARNING    %s\n", field_text(answer, "quorum_warning"));
	print_list(answer, "pending_restart",
	    "PENDING    a restart of the server applies:");
	print_access(answer);
	printf("data       %s\n", field_text(answer, "data_dir"));
	printf("runtime    %s\n", field_text(answer, "runtime_dir"));
	json_array_foreach(json_object_get(answer, "listeners"), i, listener)
	    printf("%-10s %s\n", field_text(listener, "role"),
		field_text(listener, "address"));
	if (store != NULL)
		print_store(store);
	if (archive != NULL)
		print_archive(archive);
	json_array_foreach(json_object_get(answer, "backup_targets"), i, target)
	    print_backup_target(target);
	limit_print_databases(json_object_get(store, "databases"));
	putchar('\n');
	print_workers(answer);
}

/* REFUSED unless all that it is there for is served. */
enum exit_code
kvctl_status(const struct kvctl *kvctl)
{
	bool is_local = !remote_facts_are_wanted();
	json_t *facts;
	enum exit_code code = facts_source_ask_server(kvctl, &facts);
	struct crash_record crash;
	bool is_looping = is_local && crash_report_find(kvctl, &crash);
	json_t *status;

	if (code != EXIT_DONE)
		return is_looping ? kvctl_say(code, "%s", crash.report) : code;
	if (is_looping)
		json_object_set_new(
		    facts, "crash_loop", json_string(crash.report));
	if (is_local)
		facts_source_complete(kvctl, facts);
	/* Only then is a frontend asked, since it may hang. */
	if (is_local &&
	    field_is_true(json_object_get(facts, "store"), "has_fences"))
		json_object_set_new(
		    facts, "migration", unfinished_import_find_refusal(kvctl));
	status = extend_status(facts);
	/* Its state stays ready, because scripts wait for that to repair it. */
	if (node_facts_has_worker(facts, "sharder") &&
	    local_shard_add_refusal(kvctl, json_object_get(status, "warnings")))
		code = EXIT_REFUSED;
	if (!field_is(status, "state", "ready"))
		code = EXIT_REFUSED;
	if (kvctl->is_json)
		output_json(json_incref(status));
	else
		print_status(status, describe_writes(facts));
	json_decref(facts);
	return code;
}

enum exit_code
kvctl_worker_list(const struct kvctl *kvctl)
{
	json_t *facts;
	enum exit_code code = facts_source_ask_server(kvctl, &facts);
	const json_t *server;

	if (code != EXIT_DONE)
		return code;
	server = json_object_get(facts, "server");
	if (kvctl->is_json)
		output_json(json_pack(
		    "{s:O*}", "workers", json_object_get(server, "workers")));
	else
		print_workers(server);
	json_decref(facts);
	return code;
}

static bool
has_item(const json_t *answer, const char *name, const char *wanted)
{
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(answer, name), i, item)
	{
		if (strcmp(json_string_value(item), wanted) == 0)
			return true;
	}
	return false;
}

static void
report_pending(const json_t *answer)
{
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(answer, "wait"), i, item)
	{
		kvctl_shortfall("the change of %s takes effect only when the "
				"server is restarted",
		    json_string_value(item));
	}
}

enum exit_code
kvctl_reload(const struct kvctl *kvctl)
{
	bool is_dry = arguments_has(kvctl->arguments, OPTION_DRY_RUN);
	struct kvctl patient = *kvctl;
	json_t *answer;
	enum exit_code code;

	if (!arguments_has(kvctl->arguments, OPTION_TIMEOUT))
		patient.timeout_ms = RELOAD_TIMEOUT_MS;
	code = ask(&patient, is_dry ? "reload dry" : "reload", &answer);
	if (code != EXIT_DONE)
		return code;
	if (has_item(answer, "changed", "auth.access"))
		kvctl_user_note(kvctl);
	if (!is_dry)
		report_pending(answer);
	if (kvctl->is_json) {
		print_json(answer);
		return code;
	}
	print_list(answer, "changed", "changed:");
	print_list(answer, "wait", "changed, pending a restart of the server:");
	print_list(
	    answer, "workers", is_dry ? "would be restarted:" : "restarted:");
	if (json_array_size(json_object_get(answer, "workers")) > 0)
		connections_text_print(
		    stdout, "", json_object_get(answer, "connections"), is_dry);
	print_list(answer, "reconfigured",
	    is_dry ? "would be reconfigured:" : "reconfigured:");
	print_list(answer, "missing",
	    "not found, so the node could not be started again:");
	if (json_array_size(json_object_get(answer, "changed")) == 0 &&
	    json_array_size(json_object_get(answer, "wait")) == 0 &&
	    json_array_size(json_object_get(answer, "reconfigured")) == 0 &&
	    json_array_size(json_object_get(answer, "workers")) == 0)
		printf("nothing has changed\n");
	json_decref(answer);
	return code;
}
