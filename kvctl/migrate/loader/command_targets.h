/*
 * command_targets - the writers of a file of commands, one for each target, and
 * the rules by which their records let an import begin or resume.
 */
#ifndef KVCTL_MIGRATE_LOADER_COMMAND_TARGETS_H
#define KVCTL_MIGRATE_LOADER_COMMAND_TARGETS_H

#include "kvctl/migrate/loader/command_writer.h"
#include "kvctl/migrate/loader/import_run.h"

/* Zeroed, except for the options and the job's callback. */
struct command_targets {
	const struct import_options *options;
	struct command_job job;
	struct command_writer *writers; /* NULL in a dry run */
	bool is_resumable; /* all of them have a record */
	uint64_t earlier_failures; /* commands of the interrupted run */
};

#define FOR_EACH_WRITER(writer, all)                                           \
	for (struct command_writer *writer = (all)->writers; writer != NULL && \
	     writer < (all)->writers + (all)->options->targets->count;         \
	     writer++)

void command_targets_deinit(struct command_targets *targets);

/*
 * Resumes with --continue, or else starts, and deletes what --replace names.
 * Refuses if a command that is not repeatable could run twice. `survey` has the
 * counts of a first pass over the file, or is NULL.
 */
enum status command_targets_begin(struct command_targets *targets,
    const struct import_counts *survey, struct error *err) MUST_CHECK;

enum status command_targets_flush(
    struct command_targets *targets, struct error *err) MUST_CHECK;

/* Flushes, and records that no command up to this line may run again. */
enum status command_targets_settle(struct command_targets *targets,
    uint64_t line, struct error *err) MUST_CHECK;

/*
 * Keeps the records of a run that has stopped early, with this status, or else
 * deletes them. Returns true if --continue can do the rest.
 */
bool command_targets_end(
    struct command_targets *targets, enum status status, bool has_rest);

#endif
