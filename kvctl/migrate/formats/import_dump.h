/*
 * import_dump - reads the output of `etcdctl get -w json` and of `consul kv
 * export`, one key at a time, so that a dump may be larger than memory.
 *
 * Failure  BROKEN with CONFLICT: the dump is intact, but a key has a lease or
 *          flags, which a node cannot store, or may have a session that the
 *          dump does not show, and --skip does not accept that.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_DUMP_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_DUMP_H

#include <jansson.h>

#include "kvctl/migrate/formats/import_item.h"

/* Zeroed, except for the fields up to `context`. */
struct import_dump {
	bool is_consul;
	bool skips_leased; /* such keys are left out */
	bool skips_flags; /* keys are imported without them */
	bool skips_sessions; /* that the dump does not show */
	bool is_partial; /* the dump may lack keys or values */
	/* Selects the keys whose lease and flags matter. NULL: all. */
	bool (*has_key)(const void *context, uint64_t database,
	    struct slice key, uint64_t deadline_ms);
	const void *context;

	uint64_t leased; /* keys that were left out */
	uint64_t flagged; /* keys whose flags were dropped */

	enum {
		DUMP_OUTSIDE,
		DUMP_IN_RESPONSE, /* of etcd */
		DUMP_IN_KEYS,
	} state;
	struct etcd_response {
		uint64_t keys;
		uint64_t values; /* that are not empty */
		int64_t count; /* of the keys that matched the request */
		bool has_more;
	} response;
	bool has_keys;
	struct buffer tenant; /* Consul's partition and namespace of those */
	struct import_entry entry;
	json_t *texts;
};

/*
 * Detects the format of a text that begins with a bracket or a brace. Returns
 * UNKNOWN if that takes more text.
 */
enum import_form import_dump_detect(struct slice text);

enum import_found import_dump_next(struct import_dump *dump,
    struct import_text *text, struct frame_request *out, struct error *err);

/* The text has ended: returns NOTHING, or BROKEN if the dump has not. */
enum import_found
import_dump_end(const struct import_dump *dump, struct error *err);

void import_dump_deinit(struct import_dump *dump);

#endif
