/*
 * script_slots - checks the hash slots of a script's keys.
 *
 * The rules are those of Redis Cluster. One call must stay in one slot. So must
 * all calls of a script that has a shebang line, or of a function, unless it
 * has the flag allow-cross-slot-keys. A violation is always counted. It is
 * refused if there are several shards, or by limits.cross_slot.
 *
 * A key of another shard always ends the script without any effect.
 */
#ifndef WORKERS_SCRIPT_SCRIPT_SLOTS_H
#define WORKERS_SCRIPT_SCRIPT_SLOTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct call_stats;
struct resp_call;
struct script_request;
struct slot_table;

struct script_slots {
	/* Of the request's snapshot; NULL unless there are several shards. */
	const struct slot_table *table;
	bool refuses_cross_slot; /* even without a table */
	/* Of the current script: */
	const char *command; /* as which its violation counts; NULL: it has */
	bool is_confined; /* to one slot */
	int slot;
};

/* Returns MOVED if a key belongs to another shard. */
enum status
script_slots_check_keys(const struct script_slots *slots, unsigned database,
    const struct slice *keys, uint32_t count, struct error *err) MUST_CHECK;

/*
 * Starts a script with these flags (script_header.h) and declared keys. Returns
 * INVALID if its flags forbid it to run here.
 */
enum status script_slots_begin(struct script_slots *slots,
    const struct script_request *request, unsigned flags,
    const struct slice *keys, struct error *err) MUST_CHECK;

/*
 * Checks a call of the script, or a command of a MULTI. After CROSS_SLOT the
 * error is the call's reply, and the script may continue. After MOVED the error
 * is the reason to abort the request.
 */
enum status script_slots_check_call(struct script_slots *slots,
    const struct resp_call *call, struct call_stats *stats,
    struct error *err) MUST_CHECK;

#endif
