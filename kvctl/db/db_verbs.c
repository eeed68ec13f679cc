/* The verbs of kvctl that read a data directory by themselves. */
#include "kvctl/db/db_verbs.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include <jansson.h>

#include "common/base/check.h"
#include "common/os/owner.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/db/cluster_log.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/progress.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_check.h"
#include "storaged/inspect/db_repair.h"
#include "storaged/inspect/offline_store.h"

#define PROGRESS_MS 200

#define LOG_ADVICE                                                           \
	"the replicated log cannot be repaired: remove this node from its "  \
	"cluster, and add it again with an empty data directory. Keep this " \
	"directory until the node has caught up"

#define SALVAGE_ADVICE \
	"a batch of writes cannot be applied: run kvctl db salvage %s\n"

/* What the callbacks of a verb share. */
struct output {
	json_t *findings; /* NULL: they are printed as lines */
	uint64_t next_ms; /* when progress is shown again */
};

static void
print_line(const char *word, const char *text)
{
	printf("%-8s ", word);
	output_escaped(slice_of_string(text));
	putchar('\n');
}

static void
on_finding(void *context, bool is_damage, const char *text)
{
	struct output *output = context;

	progress_clear();
	if (output->findings == NULL) {
		print_line(is_damage ? "damaged" : "note", text);
		return;
	}
	json_array_append_new(output->findings,
	    json_pack("{s:b, s:s}", "damaged", is_damage, "text", text));
}

static void
on_progress(void *context, uint64_t done, uint64_t total)
{
	struct output *output = context;
	uint64_t now_ms = moment_ms();

	if (!isatty(STDERR_FILENO) || now_ms < output->next_ms || total == 0)
		return;
	output->next_ms = now_ms + PROGRESS_MS;
	(void)progress_take_line();
	fprintf(stderr, "\r%3u %% of %.1f MB\033[K",
	    (unsigned)(100 * ((double)done / (double)total)),
	    (double)total / 1e6);
}

static void
print_report(const char *path, const struct db_check_report *report)
{
	printf("%s: %s: %zu tables, %" PRIu64 " bytes, %" PRIu64
	       " entries up to sequence %" PRIu64 "; %" PRIu64
	       " batches in the journal up to %" PRIu64 "\n",
	    path, report->damage_count == 0 ? "sound" : "damaged",
	    report->table_count, report->table_bytes, report->entry_count,
	    report->recovery_sequence, report->record_count,
	    report->last_sequence);
	if (report->is_log_damaged)
		puts(LOG_ADVICE);
	else if (report->has_fatal_batch)
		printf(SALVAGE_ADVICE, path);
	else if (report->damage_count > 0)
		printf("run kvctl db repair %s to see what can be recovered\n",
		    path);
}

static void
print_report_json(const struct db_check_report *report, json_t *findings)
{
	json_t *object = json_pack("{s:b, s:I, s:I, s:I, s:I, s:I, s:I, s:I}",
	    "sound", report->damage_count == 0, "tables",
	    (json_int_t)report->table_count, "damaged_tables",
	    (json_int_t)report->damaged_tables, "table_bytes",
	    (json_int_t)report->table_bytes, "entries",
	    (json_int_t)report->entry_count, "recovery_sequence",
	    (json_int_t)report->recovery_sequence, "journal_batches",
	    (json_int_t)report->record_count, "last_sequence",
	    (json_int_t)report->last_sequence);

	CHECK(object != NULL);
	json_object_set_new(object, "findings", findings);
	output_json(object);
}

enum exit_code
db_verbs_check(
    const struct kvctl *kvctl, const char *path, enum db_check_depth depth)
{
	struct output output = {0};
	struct db_check_options options = {
	    .depth = depth,
	    .on_finding = on_finding,
	    .on_progress = on_progress,
	    .context = &output,
	};
	struct db_check_report report;
	struct cluster_log log;
	struct data_folder *folder;
	struct error err;
	enum status status;

	if (data_folder_open(path, &folder, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (kvctl->is_json)
		output.findings = json_array();
	cluster_log_attach(&log, folder);
	status = db_check_run(folder, &options, &report, &err);
	data_folder_close(folder);
	progress_clear();
	if (status != STATUS_OK) {
		json_decref(output.findings);
		return kvctl_fail(&err);
	}
	if (kvctl->is_json)
		print_report_json(&report, output.findings);
	else
		print_report(path, &report);
	return report.damage_count == 0 ? EXIT_DONE : EXIT_DAMAGED;
}

enum exit_code
kvctl_db_check(const struct kvctl *kvctl)
{
	return db_verbs_check(kvctl, kvctl->words[0], DB_CHECK_WHOLE);
}

static const char *const repair_words[] = {
    [DB_REPAIR_DAMAGE] = "damaged",
    [DB_REPAIR_LOSE] = "lose",
    [DB_REPAIR_DOUBT] = "doubt",
    [DB_REPAIR_DO] = "do",
};

static void
on_repair_line(void *context, enum db_repair_word word, const char *text)
{
	struct output *output = context;

	if (output->findings == NULL) {
		print_line(repair_words[word], text);
		return;
	}
	json_array_append_new(output->findings,
	    json_pack("{s:s, s:s}", "word", repair_words[word], "text", text));
}

static void
on_remaining_damage(void *context, bool is_damage, const char *text)
{
	if (is_damage)
		on_repair_line(context, DB_REPAIR_DAMAGE, text);
}

/* Damage that a repair leaves. */
struct remaining {
	size_t damage_count;
	bool is_in_log;
	bool has_fatal_batch;
};

/* The repair has already reported the damage that keeps a store closed. */
static enum status
find_fatal_batch(struct data_folder *folder, struct output *output,
    struct remaining *out, struct error *err)
{
	struct fatal_batch fatal;
	struct error found;

	if (offline_store_probe(folder, &fatal, &found) != STATUS_OK)
		return data_folder_is_obstacle(&found, err) ? err->code
							    : STATUS_OK;
	if (fatal.sequence != 0) {
		on_remaining_damage(output, true, fatal.text);
		*out = (struct remaining){
		    .damage_count = 1, .has_fatal_batch = true};
	}
	return STATUS_OK;
}

/* Checks the repaired directory; if nothing was changed, only its replay. */
static enum status
find_remaining(const char *directory, bool was_changed, struct output *output,
    struct remaining *out, struct error *err)
{
	const struct db_check_options options = {
	    .on_finding = on_remaining_damage, .context = output};
	struct db_check_report report;
	struct data_folder *folder;
	struct cluster_log log;
	enum status status;

	if (data_folder_open(directory, &folder, err) != STATUS_OK)
		return err->code;
	cluster_log_attach(&log, folder);
	if (was_changed) {
		status = db_check_run(folder, &options, &report, err);
		*out = (struct remaining){report.damage_count,
		    report.is_log_damaged, report.has_fatal_batch};
	} else {
		status = cluster_log_verify(folder->path, err);
		if (status == STATUS_OK) {
			status = find_fatal_batch(folder, output, out, err);
		} else if (status != STATUS_VERSION) {
			on_remaining_damage(output, true, err->text);
			*out = (struct remaining){
			    .damage_count = 1, .is_in_log = true};
			status = STATUS_OK;
		}
	}
	data_folder_close(folder);
	return status;
}

static void
print_repair(const struct kvctl *kvctl, const struct db_repair_report *report,
    const struct remaining *remaining, bool applied)
{
	const char *directory = kvctl->words[0];

	if (remaining->is_in_log)
		printf("%s: " LOG_ADVICE "\n", directory);
	else if (remaining->has_fatal_batch)
		printf(SALVAGE_ADVICE, directory);
	else if (remaining->damage_count > 0)
		printf("%s: damage remains after the repair\n", directory);
	else if (report->damage_count == 0)
		printf("%s: there is nothing to repair\n", directory);
	else if (!applied)
		printf("%s: nothing was changed; to repair, run kvctl db "
		       "repair %s --apply\n",
		    directory, directory);
	else if (report->moved_to[0] == '\0')
		printf("%s: repaired\n", directory);
	else
		printf("%s: repaired; the replaced files are in %s/%s\n",
		    directory, directory, report->moved_to);
}

enum exit_code
kvctl_db_repair(const struct kvctl *kvctl)
{
	struct output output = {0};
	struct db_repair_options options = {
	    .apply = arguments_has(kvctl->arguments, OPTION_APPLY),
	    .on_line = on_repair_line,
	    .context = &output,
	};
	struct db_repair_report report;
	struct remaining remaining = {0};
	struct data_folder *folder;
	struct error err;
	enum status status;

	/* What it makes is for the server. */
	if ((options.apply &&
		owner_become(kvctl->words[0], &err) != STATUS_OK) ||
	    data_folder_open(kvctl->words[0], &folder, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (kvctl->is_json)
		output.findings = json_array();
	status = db_repair_run(folder, &options, &report, &err);
	data_folder_close(folder);
	if (status == STATUS_OK)
		status = find_remaining(kvctl->words[0],
		    options.apply && report.damage_count > 0, &output,
		    &remaining, &err);
	if (status != STATUS_OK) {
		json_decref(output.findings);
		return kvctl_refuse(&err);
	}
	if (kvctl->is_json)
		output_json(json_pack("{s:b, s:I, s:I, s:I, s:s, s:o}",
		    "applied", options.apply, "damaged",
		    (json_int_t)report.damage_count +
			(json_int_t)remaining.damage_count,
		    "lose", (json_int_t)report.lose_count, "doubt",
		    (json_int_t)report.doubt_count, "moved_to", report.moved_to,
		    "lines", output.findings));
	else
		print_repair(kvctl, &report, &remaining, options.apply);
	if (remaining.damage_count > 0)
		return EXIT_DAMAGED;
	return report.damage_count == 0 || options.apply ? EXIT_DONE
							 : EXIT_DAMAGED;
}
