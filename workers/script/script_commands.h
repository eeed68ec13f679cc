/*
 * script_commands - runs the Redis commands of a script or a transaction.
 *
 * This is redis.call(): it looks the command up, checks the ACL, and calls the
 * handler of frontend/redis/commands with the overlay as its store. Errors have
 * the texts of Redis 7.0.
 *
 * Ownership  Arguments are borrowed until the next script begins.
 */
#ifndef WORKERS_SCRIPT_SCRIPT_COMMANDS_H
#define WORKERS_SCRIPT_SCRIPT_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "workers/script/script_slots.h"

/* ACL denials beyond this size are not reported for ACL LOG. */
#define SCRIPT_REFUSALS_BYTES_MAX (64u << 10)
/* The size of all pub/sub messages that one round may publish. */
#define SCRIPT_PUBLISHED_BYTES_MAX (32u << 20)
/* Calls beyond this size are counted for MONITOR, but not listed. */
#define SCRIPT_CALLED_BYTES_MAX (2u << 20)

#define SCRIPT_ERROR_SIZE \
	"the script's writes and reply exceed the batch size limit of 64 MiB"
#define SCRIPT_ERROR_TIME "the script was killed: it exceeded its time limit"

struct call_stats;
struct lookups;
struct overlay;
struct scan_cursor_store;
struct resp_staging;
struct script_commands;
struct subscription_reader;
struct tcp_server;
struct user;

struct script_commands *
script_commands_create(struct overlay *overlay, const struct tcp_server *server,
    struct lookups *lookups, struct subscription_reader *subscriptions);
void script_commands_close(struct script_commands *commands);

/* The client of the next script. */
struct script_client {
	const struct user *user; /* NULL: all commands are allowed */
	uint8_t database;
	bool only_reads;
	bool is_multi; /* the commands are not called by Lua */
	bool is_exec; /* nor is it a single command */
	bool is_resp3; /* for replies to commands; redis.setresp() changes it */
	bool is_no_touch; /* CLIENT NO-TOUCH */
	struct script_slots slots;
	/* Notes for the frontend are appended to these: script_message.h. */
	struct buffer *refusals;
	struct buffer *published;
	struct buffer *called; /* NULL unless MONITOR is active */
	const struct scan_cursor_store *cursors;
	uint32_t called_count;
	uint32_t left_out; /* calls that `called` has no room for */
};

void script_commands_begin(
    struct script_commands *commands, struct script_client *client);

/*
 * Limits that Redis does not have. A request (a script, or a MULTI with all its
 * scripts) that hits one and also writes must not be applied, whatever it made
 * of the error. script_commands_run() notes the limits that commands hit.
 */

/* Another request begins; `staging` is its initial state, and is copied. */
void script_commands_reset(
    struct script_commands *commands, const struct resp_staging *staging);

/*
 * The request is one command, and the round may end after it. A large STORE is
 * then left to storaged alone: overlay_write_unevaluated().
 */
void script_commands_allow_skipping(struct script_commands *commands);

/* Returns true if the request has made use of that, so the round must end. */
bool script_commands_has_skipped(const struct script_commands *commands);
void
script_commands_hit_limit(struct script_commands *commands, const char *why);

/* Makes any limit refuse the request, as a MULTI needs. */
void script_commands_assume_effects(struct script_commands *commands);

/* The request is refused even if it has not written. */
void script_commands_abort(struct script_commands *commands, const char *why);

/* Why the request is refused, or NULL. Borrowed until the reset. */
const char *script_commands_refusal(const struct script_commands *commands);

/* Appends a SCRIPT_BUILD if the request was aborted to wait for a build. */
void script_commands_note_build(
    struct script_commands *commands, struct buffer *notes);

/* The client that script_commands_begin() was given. */
struct script_client *script_commands_client(struct script_commands *commands);

/* The counts of the commands that have run. Borrowed. */
struct call_stats *script_commands_stats(struct script_commands *commands);

/* Runs one command, its name first, and appends the reply. */
void script_commands_run(struct script_commands *commands,
    const struct slice *arguments, uint32_t count, struct buffer *out);

/* Checks the ACL for a command. Returns false if there is no such command. */
bool script_commands_check(struct script_commands *commands,
    const struct slice *arguments, uint32_t count, bool *may);

/* Frees the memory that a large command has left. */
void script_commands_trim(struct script_commands *commands);

#endif
