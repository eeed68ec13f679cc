/* kvctl db salvage: copies a store without the batches that crash storaged. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "common/codec/decimal.h"
#include "kvctl/backup/restore/restore_target.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/db/cluster_log.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/inspect/affected_writes.h"
#include "storaged/inspect/db_salvage.h"
#include "storaged/inspect/offline_store.h"

struct salvage {
	const struct kvctl *kvctl;
	struct data_folder *folder;
	bool has_unlisted; /* a fatal batch that --skip does not name */
};

static void
skip_batch(struct number_list *skipped, uint64_t sequence)
{
	number_list_add(skipped, sequence);
	number_list_sort(skipped);
}

static enum status
parse_skipped(const char *text, struct number_list *out, struct error *err)
{
	while (text != NULL) {
		size_t size = strcspn(text, ",");
		int64_t number;

		if (!decimal_parse(slice_of(text, size), &number) || number < 1)
			return error_set(err, STATUS_INVALID,
			    "--skip must be batch numbers, separated by "
			    "commas");
		skip_batch(out, (uint64_t)number);
		text = text[size] == ',' ? text + size + 1 : NULL;
	}
	return STATUS_OK;
}

/* Adds fatal batches to the skipped ones, until the replay completes. */
static enum status
find_fatal_batches(struct salvage *salvage, struct error *err)
{
	struct number_list *skipped = &salvage->folder->skipped;
	struct fatal_batch fatal;

	while (offline_store_probe(salvage->folder, &fatal, err) == STATUS_OK) {
		if (fatal.sequence == 0)
			return STATUS_OK;
		if (number_list_has(skipped, fatal.sequence))
			return error_set(err, STATUS_CONFLICT,
			    "the replay dies at batch %" PRIu64
			    " even without its writes",
			    fatal.sequence);
		if (salvage->kvctl->is_json)
			output_json(json_pack("{s:s, s:I, s:s}", "word",
			    "fatal", "batch", (json_int_t)fatal.sequence,
			    "text", fatal.text));
		else
			printf("fatal    %s\n", fatal.text);
		salvage->has_unlisted = true;
		skip_batch(skipped, fatal.sequence);
	}
	return err->code;
}

static void
print_write_json(void *context, const struct affected_write *write)
{
	const struct command *command = &write->command;
	json_t *object = json_pack("{s:s, s:I, s:i, s:s}", "word",
	    write->is_skipped ? "lose" : "doubt", "batch",
	    (json_int_t)write->batch_sequence, "db", (int)command->database,
	    "operation", command_word(command->op));

	output_set(object, "key", command->key);
	if (command_is(command->op, COMMAND_HAS_VALUE))
		output_set(object, "value", command->value);
	if (command_is(command->op, COMMAND_HAS_DELTA))
		json_object_set_new(
		    object, "delta", json_integer(command->delta));
	output_json(object);
}

static void
print_write(void *context, const struct affected_write *write)
{
	const struct command *command = &write->command;

	printf("%-8s batch %" PRIu64 ", db %u: %s ",
	    write->is_skipped ? "lose" : "doubt", write->batch_sequence,
	    command->database, command_word(command->op));
	output_escaped(command->key);
	if (command->op == COMMAND_DELETE_RANGE) {
		putchar('\t');
		output_escaped(command->value);
	}
	putchar('\n');
}

static enum status
print_plan(struct salvage *salvage, struct error *err)
{
	struct affected_writes affected = {.on_write = salvage->kvctl->is_json
		? print_write_json
		: print_write};
	enum status status = find_fatal_batches(salvage, err);

	if (status == STATUS_OK)
		status = db_salvage_list(salvage->folder, &affected, err);
	affected_writes_deinit(&affected);
	/* No copy may be made if the list of its losses is incomplete. */
	if (status == STATUS_OK && (fflush(stdout) != 0 || ferror(stdout)))
		return error_set(
		    err, STATUS_IO, "cannot write to standard output");
	return status;
}

static enum exit_code
print_next_step(const struct salvage *salvage)
{
	const struct number_list *skipped = &salvage->folder->skipped;

	fprintf(stderr,
	    "kvctl: nothing was written; for a copy without these batches, run "
	    "kvctl db salvage %s NEW_DIR --skip",
	    salvage->kvctl->words[0]);
	for (size_t i = 0; i < skipped->count; i++)
		fprintf(stderr, "%c%" PRIu64, i == 0 ? ' ' : ',',
		    skipped->numbers[i]);
	fputc('\n', stderr);
	return EXIT_DAMAGED;
}

static enum status
write_copy(
    const struct data_folder *folder, const char *path, struct error *err)
{
	struct restore_target target = {.path = path};

	if (backup_folder_check_path(path, err) != STATUS_OK ||
	    restore_target_open(&target, err) != STATUS_OK)
		return err->code;
	if (restore_target_sweep(path, NULL, NULL, err) == STATUS_OK &&
	    db_salvage_copy(folder, path, err) == STATUS_OK &&
	    restore_target_finish(&target, err) == STATUS_OK)
		return STATUS_OK;
	(void)restore_target_abandon(&target);
	return err->code;
}

static enum exit_code
run_salvage(struct salvage *salvage)
{
	const struct kvctl *kvctl = salvage->kvctl;
	struct data_folder *folder = salvage->folder;
	bool has_target = kvctl->word_count > 1;
	struct error err;

	if (parse_skipped(kvctl->arguments->options[OPTION_SKIP],
		&folder->skipped, &err) != STATUS_OK ||
	    print_plan(salvage, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (folder->skipped.count == 0 && !has_target)
		return kvctl_say(EXIT_DONE,
		    "kvctl can apply every batch; if storaged cannot, pass the "
		    "batch that its log names to --skip");
	if (salvage->has_unlisted || !has_target)
		return print_next_step(salvage);
	if (write_copy(folder, kvctl->words[1], &err) != STATUS_OK)
		return kvctl_refuse(&err);
	return kvctl_say(EXIT_DONE,
	    "%s is a standalone store without the writes marked \"lose\". "
	    "After its start, a cluster needs kvctl cluster found, and a shard "
	    "kvctl shard rejoin",
	    kvctl->words[1]);
}

enum exit_code
kvctl_db_salvage(const struct kvctl *kvctl)
{
	struct salvage salvage = {.kvctl = kvctl};
	struct cluster_log log;
	enum exit_code code;
	struct error err;

	if (data_folder_open(kvctl->words[0], &salvage.folder, &err) !=
	    STATUS_OK)
		return kvctl_refuse(&err);
	cluster_log_attach(&log, salvage.folder);
	code = run_salvage(&salvage);
	data_folder_close(salvage.folder);
	return code;
}
