/*
 * target_stream - the part of a replication stream that one target gets. It
 * batches the commands, and commits each batch with the target's mark.
 *
 * A unit is a command or a MULTI of the source. A batch has only whole units.
 */
#ifndef KVCTL_MIGRATE_TARGET_TARGET_STREAM_H
#define KVCTL_MIGRATE_TARGET_TARGET_STREAM_H

#include "kvctl/migrate/target/command_batch.h"
#include "kvctl/migrate/target/edit_script.h"
#include "kvctl/migrate/target/target_set.h"

/* The state of the whole stream, which its applier updates. */
struct stream_state {
	uint64_t position; /* after the last whole unit */
	int database; /* that the source has selected there */
	bool is_in_multi;
	uint64_t *losses_left; /* as in stream_applier.h */
	char script_digest[EDIT_SCRIPT_DIGEST_BYTES + 1]; /* of edit_script */
	/* For the next marks: */
	char id[REPLICATION_ID_BYTES + 1];
	uint64_t safe_ms;
	bool holds_fields;
};

struct target_stream {
	const struct stream_state *state;
	struct import_target *target;
	struct command_batch batch;
	int selected; /* the node's database after the batch */
	int known_database; /* the highest that the node is known to have */
	bool is_mark_due; /* even if no command waits */
	uint64_t split_count; /* for the mark after the batch */
	uint64_t written; /* commands */
};

/* `database` is the node's number for the one that the source has selected. */
void target_stream_init(struct target_stream *stream,
    const struct stream_state *state, struct import_target *target,
    int database);

void target_stream_deinit(struct target_stream *stream);

/* Returns true if an earlier run has applied the current unit here. */
static inline bool
target_stream_is_ahead(const struct target_stream *stream)
{
	return stream->target->writer.mark.position > stream->state->position;
}

/* Selects the node's database for the next commands. */
enum status target_stream_select(
    struct target_stream *stream, int database, struct error *err) MUST_CHECK;

/* Adds a command to the current unit, unless the target is ahead. */
void target_stream_add(
    struct target_stream *stream, const struct slice *words, size_t count);

/* Ends a unit at the state's position. Returns true if the batch is full. */
bool target_stream_end_unit(struct target_stream *stream);

/* Commits all whole units. */
enum status
target_stream_flush(struct target_stream *stream, struct error *err) MUST_CHECK;

/* Returns true if --max-errors allows the loss of `count` commands. */
bool target_stream_accepts_loss(const struct target_stream *stream,
    uint32_t count, const struct error *err);

#endif
