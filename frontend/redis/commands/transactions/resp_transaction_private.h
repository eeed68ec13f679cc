/*
 * resp_transaction_private - the state of a MULTI. resp_transaction.c queues
 * its commands and runs the read route, resp_transaction_batch.c the write
 * route, and resp_transaction_worker.c the route through a script worker.
 * write_intent.c asks whether it writes. A MULTI takes only one route, so each
 * has its own file; together they would fill a file to its limit.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_TRANSACTION_PRIVATE_H
#define FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_TRANSACTION_PRIVATE_H

#include "common/engine/command/reply.h"
#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "common/engine/reader/tcp_store.h"

/* Commands with at most this many arguments need no allocation. */
#define INLINE_ARGUMENTS 4

/* Where the reply of a command comes from; continues enum pending_form. */
enum step_form {
	STEP_RUN = PENDING_FORMS, /* its handler, which runs after the commit */
	STEP_QUERY, /* the same, with the batch's answer: resp_query.h */
	STEP_TEXT, /* `texts`: the reply was known before the commit */
	STEP_WORKER, /* the reply of the script worker */
};

/* A queued command. */
struct step {
	uint32_t offset; /* of its arguments in `queued` */
	uint32_t text; /* offset of its reply in `texts` */
	/* Its groups in the batch, or its commands in the worker's request. */
	uint32_t result_count;
	uint16_t row; /* in resp_commands */
	uint8_t form; /* enum step_form or, for a write, enum pending_form */
	/* As the preceding SELECT and HELLO commands leave them: */
	uint8_t database;
	bool is_resp3;
};

/* The result of a group, and the position after it in the batch's reply. */
struct step_result {
	struct reply_group group;
	struct reply_cursor cursor;
};

struct resp_transaction {
	/* encoded as in common/protocols/workers/script_message.h */
	struct buffer queued;
	struct step *steps;
	uint32_t count;
	size_t capacity;
	uint8_t first_database;
	uint8_t next_database;
	bool next_is_resp3;
	int slot; /* of all keys so far: resp_slots.h */
	bool is_broken;

	/* Properties of the queued commands: */
	struct multi_facts facts;
	bool has_write_intent; /* write_intent.h */
	bool publishes;
	bool has_frontend_steps;
	bool has_extended_steps; /* script_request.is_extended */

	/* Of the current command: */
	struct slice *arguments;
	struct slice inline_arguments[INLINE_ARGUMENTS];
	uint32_t arguments_max; /* of any command */

	/* From EXEC on: */
	struct resp_call call; /* the template for each command */
	const struct tcp_store *store; /* the frontend's */
	struct buffer texts;
	uint32_t next_step;
	uint32_t run_count;

	/* The write route: */
	bool has_watch_group; /* the first group checks the watched keys */
	struct tcp_store past; /* the values in the results of the batch */
	struct step_result next_group;
	struct step_result first_group; /* of the current command */
	struct step_result current_group;
	uint32_t lookup_count; /* by the current command, in its groups */

	/* The transaction route: */
	struct buffer request; /* `queued`, rewritten for the worker */
	struct batch_builder system_writes;
	struct slice worker_replies; /* not yet copied to the client */
};

/* Returns true if the command writes to the store with these arguments. */
bool transaction_step_writes(const struct resp_call *call);

/* Returns true if the frontend runs the command on every route. */
bool transaction_step_is_local(const struct resp_call *call);

/* Makes `call` the queued command. Its arguments last until the next load. */
void transaction_step_load(struct resp_transaction *transaction,
    const struct step *step, struct resp_call *call);

/* Makes `reply` the reply of the step. */
void transaction_step_set_reply(struct resp_transaction *transaction,
    struct step *step, struct slice reply);

/* Prepares for replies; `exec` is the call of EXEC. */
void transaction_start(
    struct resp_transaction *transaction, const struct resp_call *exec);

/* Writes the reply of the next step: a STEP_RUN, STEP_QUERY or STEP_TEXT. */
void transaction_run_step(struct resp_transaction *transaction,
    const struct tcp_store *store, struct buffer *out);

#endif
