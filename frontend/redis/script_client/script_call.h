/*
 * script_call - a script that a session waits for.
 *
 * Private to this directory.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_CALL_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_CALL_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "frontend/core/store/reads.h"
#include "frontend/redis/commands/scripts/script_text.h"

struct batch_builder;
struct resp;
struct script_request;
struct write_result;

/* The values that value_builder.h has staged for a call. */
struct staged_values {
	struct buffer keys; /* of the values and their receipts */
	struct buffer reserved; /* reservation_key_add() */
	unsigned build_count;
	unsigned conflict_count;
	bool has_lacked_space; /* a short disk has ended a build */
};

struct script_call {
	TAILQ_ENTRY(script_call) link;
	struct script_call_pool *pool;
	struct resp *resp;
	uint32_t reply_number; /* in the session */
	uint64_t number; /* in order of submission */
	uint64_t script; /* for script_history.h */
	struct buffer request; /* encoded */
	struct buffer reply;
	struct buffer
	    notes; /* script_publication_take(), script_called_take() */
	/* Names under which script texts are to be stored. */
	struct buffer new_names;
	const struct batch_builder *system_writes; /* of a MULTI, or NULL */
	enum consistency consistency; /* of its reads; never the default */
	bool skips_texts; /* the disk had no room for them */
	bool is_lua; /* and not a MULTI or a single command */
	bool only_reads; /* by its commands */
	bool is_paid; /* struct drain_write */
	bool runs_alone;
	bool is_slow; /* it was slow in some attempt */
	unsigned defeats; /* conflicts with other writers */
	unsigned sequencer_defeats; /* those of them in a sequencer's round */
	uint64_t ticket; /* of the keys that it has reserved, or TICKET_NONE */
	unsigned reserved; /* how often it has reserved keys */
	unsigned losses; /* workers that died while they had it */
	uint64_t sent_ms; /* when its last run began */
	uint64_t due_ms;
	struct staged_values staged;
};

TAILQ_HEAD(script_calls, script_call);

/* Finished calls, kept to reuse their memory. */
struct script_call_pool {
	struct script_calls calls;
	uint32_t count;
};

/* Fails with INVALID unless the call fits into one message to a worker. */
enum status script_call_check_size(const struct script_request *script,
    const struct slice *arguments, struct error *err) MUST_CHECK;

/* Copies everything. */
struct script_call *
script_call_new(struct script_call_pool *pool, struct resp *resp,
    const struct script_request *script, const struct slice *arguments);
void script_call_free(struct script_call *call);
void script_calls_free(struct script_calls *calls);
void script_call_pool_deinit(struct script_call_pool *pool);

/* Returns true if the call's reply is the next one due in its session. */
bool script_call_is_oldest(const struct script_call *call);

/*
 * Gives the session its reply or error, and frees the call, which must be the
 * oldest of its session.
 */
void script_call_deliver(
    struct script_call *call, const struct write_result *result);

/* Calls script_call_deliver() for each call of the list. */
void script_calls_deliver(
    struct script_calls *calls, const struct write_result *result);

/* Returns the result of a write that was not applied. It borrows `err`. */
struct write_result script_call_refusal(const struct error *err);

/* Fails the calls with `err`. They have changed nothing. */
void script_calls_fail(struct script_calls *calls, const struct error *err);

/*
 * Records the script's ACL denials, but not again on a retry after a conflict.
 * The same list carries other notes, such as cursors, under other numbers.
 */
void script_call_note_refusals(
    const struct script_call *call, struct slice refusals);

#endif
