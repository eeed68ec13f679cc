/*
 * import_commands - reads commands of the Redis protocol: arrays of bulk
 * strings, as for `redis-cli --pipe`, and lines such as SET a 1.
 *
 * It checks their names and their numbers of arguments, and leaves the rest to
 * the node. Commands without any effect on a store, such as PING, are skipped.
 *
 * Ownership  The input text may move only after IMPORT_MORE.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_COMMANDS_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_COMMANDS_H

#include "common/protocols/commands/key_spec.h"
#include "common/protocols/resp/resp_parser.h"
#include "kvctl/migrate/formats/import_item.h"

enum import_command_kind {
	IMPORT_COMMAND_OTHER,
	IMPORT_COMMAND_SELECT,
	IMPORT_COMMAND_MULTI,
	IMPORT_COMMAND_EXEC,
	IMPORT_COMMAND_DISCARD,
};

struct import_command {
	const struct slice *words; /* borrowed until the next call */
	size_t count;
	enum import_command_kind kind;
	struct resp_keys keys;
	uint8_t database; /* that SELECT names */
	/* A second run of such commands, in order, changes nothing. */
	bool is_repeatable;
};

struct import_commands {
	struct resp_parser parser;
	bool has_quit;
};

void import_commands_init(struct import_commands *commands);
void import_commands_deinit(struct import_commands *commands);

/* command_set_find(), in any case. */
int import_command_find(struct slice name);

enum import_found import_commands_next(struct import_commands *commands,
    struct import_text *text, struct import_command *out, struct error *err);

#endif
