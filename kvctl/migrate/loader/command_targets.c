#include "kvctl/migrate/loader/command_targets.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/command/import_keys.h"
#include "common/os/random.h"
#include "kvctl/migrate/formats/import_input.h"
#include "kvctl/migrate/loader/import_replace.h"

/* Fewer repeatable commands are not worth a record. */
#define RECORDED_COMMANDS_MIN 4000
#define NAME_BYTES (sizeof(IMPORT_COMMANDS_PREFIX) + 16)

void
command_targets_deinit(struct command_targets *targets)
{
	FOR_EACH_WRITER(writer, targets)
		command_writer_deinit(writer);
	mem_free(targets->writers);
}

enum status
command_targets_flush(struct command_targets *targets, struct error *err)
{
	FOR_EACH_WRITER(writer, targets)
		if (command_writer_flush(writer, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
command_targets_settle(
    struct command_targets *targets, uint64_t line, struct error *err)
{
	if (command_targets_flush(targets, err) != STATUS_OK)
		return err->code;
	FOR_EACH_WRITER(writer, targets) {
		if (!targets->is_resumable || writer->record.done > line)
			continue;
		writer->record.done = line;
		if (command_writer_store_record(writer, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* A named file has the same name in every run, until it is changed. */
static void
name_import(const struct import_options *options,
    const struct import_position *position, char out[NAME_BYTES])
{
	uint64_t facts[] = {0, position->size_bytes, position->time_ns};
	struct stat info;

	if (position->size_bytes > 0 && fstat(options->input->fd, &info) == 0)
		facts[0] = info.st_ino;
	else
		random_fill(facts, sizeof(facts));
	snprintf(out, NAME_BYTES, IMPORT_COMMANDS_PREFIX "%016" PRIx64,
	    checksum64(slice_of(facts, sizeof(facts)), 0));
}

static enum status
open_writers(struct command_targets *targets,
    const struct import_position *position, struct error *err)
{
	struct target_set *set = targets->options->targets;
	char *request = targets->job.request;
	char name[NAME_BYTES];

	snprintf(request, IMPORT_REQUEST_BYTES_MAX, "%.440s%s%s",
	    position->request,
	    position->encoding[0] != '\0' ? " --encoding=" : "",
	    position->encoding);
	for (char *at = request; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	name_import(targets->options, position, name);
	targets->writers = mem_new_array(set->count, sizeof(*targets->writers));
	FOR_EACH_WRITER(writer, targets) {
		writer->job = &targets->job;
		writer->target = &set->targets[writer - targets->writers];
		if (command_writer_open(writer, name, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
resume(struct command_targets *targets, struct error *err)
{
	FOR_EACH_WRITER(writer, targets)
		if (import_request_compare(writer->record.request,
			targets->job.request, err) != STATUS_OK)
			return err->code;
	FOR_EACH_WRITER(writer, targets) {
		const struct command_record *record = &writer->record;

		targets->earlier_failures += record->failed;
		if (record->lost > 0)
			kvctl_shortfall(
			    "an earlier run has lost the replies to "
			    "some commands, which may have failed");
		if (record->unanswered > 0)
			command_writer_report_lost(
			    writer, record->unanswered, record->done);
	}
	targets->is_resumable = true;
	return STATUS_OK;
}

/* Refuses to run a command twice, unless that is harmless. */
static enum status
check_start(const struct command_targets *targets,
    const struct import_counts *survey, struct error *err)
{
	if (!survey->has_unrepeatable || targets->options->replacement != NULL)
		return STATUS_OK;
	if (targets->options->goes_on)
		return error_set(err, STATUS_INVALID,
		    "this store has no record of an interrupted import of this "
		    "file, so it is unknown which commands have run; without "
		    "--continue, all of them run");
	FOR_EACH_WRITER(writer, targets)
		if (writer->record.done > 0)
			return error_set(err, STATUS_INVALID,
			    "an interrupted import has run some of the file's "
			    "commands; --continue runs the rest. To run all "
			    "again, delete the key %s",
			    writer->key);
	return STATUS_OK;
}

static enum status
start(struct command_targets *targets, bool keeps_records, struct error *err)
{
	const struct import_options *options = targets->options;

	FOR_EACH_WRITER(writer, targets) {
		keeps_records &= writer->key[0] != '\0';
		if (command_writer_delete_record(writer, err) != STATUS_OK)
			return err->code;
	}
	if (options->replacement != NULL &&
	    import_replace_run(options->kvctl, options->targets,
		options->replacement, err) != STATUS_OK)
		return err->code;
	targets->is_resumable = keeps_records;
	return command_targets_settle(targets, 0, err);
}

enum status
command_targets_begin(struct command_targets *targets,
    const struct import_counts *survey, struct error *err)
{
	struct import_position position;
	bool has_records = true;

	import_position_init(&position, targets->options);
	if (open_writers(targets, &position, err) != STATUS_OK)
		return err->code;
	if (survey == NULL)
		return STATUS_OK;
	FOR_EACH_WRITER(writer, targets)
		has_records &= buffer_size(&writer->record_text) > 0;
	if (has_records && targets->options->goes_on)
		return resume(targets, err);
	if (check_start(targets, survey, err) != STATUS_OK)
		return err->code;
	/* Releases before 0.8.0 kept one for a file of commands too. */
	import_position_remove(&position);
	return start(targets,
	    position.size_bytes > 0 &&
		(survey->has_unrepeatable ||
		    survey->written >= RECORDED_COMMANDS_MIN),
	    err);
}

bool
command_targets_end(
    struct command_targets *targets, enum status status, bool has_rest)
{
	/* A resumed import would skip the keys that were evicted. */
	bool can_resume = has_rest && targets->is_resumable &&
	    !target_set_has_eviction(targets->options->targets);
	struct error err;

	/* The node is unreachable, or the record is no longer this run's. */
	if (failover_is_passing(status) || status == STATUS_SHUTDOWN ||
	    status == STATUS_MOVED)
		return can_resume;
	FOR_EACH_WRITER(writer, targets) {
		/* Otherwise the next run reports the last replies as lost. */
		if (can_resume)
			(void)!command_writer_store_record(writer, &err);
		else if (command_writer_delete_record(writer, &err) !=
		    STATUS_OK)
			kvctl_warn("cannot delete the key %s, which will "
				   "expire: %s",
			    writer->key, err.text);
	}
	return can_resume;
}
