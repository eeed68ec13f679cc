/*
 * import_commands - converts commands of the Redis protocol to writes: arrays
 * of bulk strings, as for `redis-cli --pipe`, and lines such as SET a 1.
 *
 * Idempotent commands are accepted, because after a failure an import resends
 * whatever may have been lost. So are commands that add elements: see
 * import_rows.h. So are those that create or extend a search index.
 *
 * Ownership  The input text may move only after IMPORT_MORE.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_COMMANDS_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_COMMANDS_H

#include "kvctl/migrate/formats/import_item.h"
#include "kvctl/migrate/formats/import_rows.h"
#include "kvctl/migrate/indexes/index_changes.h"
#include "common/protocols/resp/resp_parser.h"

struct import_commands {
	struct resp_parser parser;
	uint64_t now_ms; /* from when times to live count */
	uint8_t database; /* as SELECT set it */
	uint32_t next; /* argument of a command on several keys; 0: none */
	size_t size; /* of that command */
	struct buffer document; /* the value of the latest JSON.SET */
	struct import_rows rows;
	struct index_changes index_change; /* the last item, if it is one */
};

void import_commands_init(struct import_commands *commands, uint64_t now_ms);
void import_commands_deinit(struct import_commands *commands);

/* command_set_find(), in any case. */
int import_command_find(struct slice name);

enum import_found import_commands_next(struct import_commands *commands,
    struct import_text *text, struct frame_request *out, struct error *err);

#endif
