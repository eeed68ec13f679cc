/*
 * command_writer - runs a file's commands on one target, each at most once, and
 * reports every error with its line.
 *
 * A unit is a command, or a MULTI of the file. A batch of units is one
 * transaction, which also stores the line that it has reached in a key of the
 * node, the record. After a lost connection, and for --continue, the record
 * shows whether a batch has committed. A batch whose commands are all
 * repeatable is simply run again, which also recovers its replies.
 *
 * Failure  UNKNOWN: commands may have run, and the record cannot tell.
 *          OVER_QUOTA and MOVED: as in node_writer.h.
 */
#ifndef KVCTL_MIGRATE_LOADER_COMMAND_WRITER_H
#define KVCTL_MIGRATE_LOADER_COMMAND_WRITER_H

#include "kvctl/migrate/loader/import_position.h"
#include "kvctl/migrate/target/target_set.h"

/* The state that the writers of one import share. */
struct command_job {
	char request[IMPORT_REQUEST_BYTES_MAX]; /* import_request_text() */
	void (*on_error)(void *context, uint64_t line, const struct error *err);
	void *context;
	uint64_t succeeded; /* commands */
	uint64_t aborted; /* units that the node has refused as a whole */
};

struct file_command {
	const struct slice *words;
	size_t count;
	uint64_t line;
	uint8_t database;
	bool is_repeatable;
	bool is_in_multi;
	bool is_alone; /* a node does not run it in a transaction */
	bool is_copy; /* another writer counts it */
};

struct command_record {
	uint64_t done; /* the commands up to this line must not run again */
	uint64_t unanswered; /* the line from which their replies are due */
	uint64_t failed; /* commands */
	uint64_t lost; /* batches whose replies never arrived */
	char request[IMPORT_REQUEST_BYTES_MAX];
};

/* Zeroed, except for the first two. */
struct command_writer {
	struct command_job *job;
	struct import_target *target;

	char key[IMPORT_MARK_KEY_BYTES]; /* "": the user may not write it */
	struct command_record record;
	struct buffer record_text; /* that the node has; empty: none */

	struct buffer bytes; /* the commands that wait, encoded */
	struct command_step *steps; /* one for each */
	size_t count;
	size_t capacity;
	size_t whole_count; /* of those in units that have ended */
};

void command_writer_deinit(struct command_writer *writer);

/* Checks the user's rights, and reads the record of the import `name`. */
enum status command_writer_open(struct command_writer *writer, const char *name,
    struct error *err) MUST_CHECK;

void command_writer_add(
    struct command_writer *writer, const struct file_command *command);

/* Both end the current unit. The first returns true if the batch is full. */
bool command_writer_end_unit(struct command_writer *writer);
void command_writer_discard_unit(struct command_writer *writer);

/* Runs the units, which must all have ended. */
enum status command_writer_flush(
    struct command_writer *writer, struct error *err) MUST_CHECK;

/* Stores `record`, with all replies received. Every later batch updates it. */
enum status command_writer_store_record(
    struct command_writer *writer, struct error *err) MUST_CHECK;

/* Deletes the record from the node, if it has one, and zeroes it. */
enum status command_writer_delete_record(
    struct command_writer *writer, struct error *err) MUST_CHECK;

/* Reports that the replies to the commands of these lines never arrived. */
void command_writer_report_lost(
    struct command_writer *writer, uint64_t first, uint64_t last);

#endif
