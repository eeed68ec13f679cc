/*
 * edit_commands - the commands that keep the record of edited documents in step
 * with the stream. Most are calls of edit_script.h.
 */
#ifndef KVCTL_MIGRATE_STREAM_EDIT_COMMANDS_H
#define KVCTL_MIGRATE_STREAM_EDIT_COMMANDS_H

#include "kvctl/migrate/stream/edit_support.h"
#include "kvctl/migrate/stream/edited_documents.h"

struct edit_output {
	struct edited_documents *edited;
	const struct target_set *targets;
	unsigned database; /* of the node */
	enum edit_mode mode;
	enum edit_support support;
	const char *script_digest;
	/* Queues a command for the target that has the key. */
	enum status (*add)(void *context, unsigned database, struct slice key,
	    const struct slice *words, size_t count, struct error *err);
	void *context;
};

/* Adds what replaces a command for which json_command_edits() is true. */
enum status edit_commands_replay(const struct edit_output *output,
    const struct slice *words, size_t count, struct error *err) MUST_CHECK;

/* Adds what must precede any other command, if it may use a recorded key. */
enum status edit_commands_prepare(const struct edit_output *output,
    const struct slice *words, size_t count, struct error *err) MUST_CHECK;

#endif
