/*
 * resp_transaction - the commands between MULTI and EXEC.
 *
 * Commands are checked and copied as they arrive. EXEC runs all of them on one
 * route, which multi_route.h chooses:
 *
 *   read         if none writes. All handlers run on one snapshot.
 *                The indexer runs FT queries (../search/search_queries.h).
 *   write        as one batch: resp_transaction_batch.c.
 *   transaction  in a script worker: resp_transaction_worker.c.
 *
 * Local commands, such as INFO, CLIENT and SELECT, touch no data. On every
 * route they run in the frontend, in order, while the reply to EXEC is built.
 * So they have no effect if the transaction is discarded.
 *
 * Failure    A command that cannot be queued gets an error reply, and EXEC then
 *            refuses the transaction.
 * Ownership  Keeps the pointers in the call of EXEC, except its output, until
 *            the transaction is closed.
 * Limits     The size limit of a request, and BATCH_COMMANDS_MAX commands.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_TRANSACTION_H
#define FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_TRANSACTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/command/batch.h"
#include "frontend/core/worker/request.h"
#include "frontend/redis/commands/resp_table.h"

struct multi_facts;
struct reply_cursor;
struct reply_group;
struct resp_call;
struct resp_session;
struct resp_transaction;
struct resp_watches;
struct script_request;

/* Starts with the session's database and protocol. */
struct resp_transaction *
resp_transaction_create(const struct resp_session *session);

/* Accepts NULL. */
void resp_transaction_close(struct resp_transaction *transaction);

/* Returns the size of the queued commands. */
size_t resp_transaction_bytes(const struct resp_transaction *transaction);

/* Returns them: for each a u32 count, and that many sized arguments. */
struct slice
resp_transaction_queued(const struct resp_transaction *transaction);

/* Returns the database of the next command that is queued. */
uint8_t resp_transaction_database(const struct resp_transaction *transaction);

/* Drops the queue after a command was refused. EXEC will refuse too. */
void resp_transaction_break(struct resp_transaction *transaction);
bool resp_transaction_is_broken(const struct resp_transaction *transaction);

/* Queues a command, and writes QUEUED or an error. */
void resp_transaction_queue(
    struct resp_transaction *transaction, struct resp_call *call);

/* Returns what the queued commands, and their last encoding, have shown. */
const struct multi_facts *
resp_transaction_facts(const struct resp_transaction *transaction);

/*
 * Local commands may change the connection's settings. If there are any, the
 * client's next request must wait for the reply to EXEC.
 */
bool
resp_transaction_has_local_commands(const struct resp_transaction *transaction);

bool resp_transaction_publishes(const struct resp_transaction *transaction);

/* Calls `on_call` for each queued command, with a copy of `call`. */
void resp_transaction_show(struct resp_transaction *transaction,
    const struct resp_call *call,
    void (*on_call)(void *context, const struct resp_call *call),
    void *context);

/* As resp_have_keys(), for all queued commands. */
bool resp_transaction_has_keys(
    struct resp_transaction *transaction, const struct resp_call *call);

/* Frees the transaction, the watched keys and the name of a connection. */
void resp_session_deinit(struct resp_session *session);

/* The read route */

/*
 * Runs the commands, and writes the reply to EXEC. Returns DONE if one has
 * published a message, and otherwise REPLIED: it may run again.
 */
enum answer resp_transaction_run(
    struct resp_transaction *transaction, const struct resp_call *call);

/* The write route */

/*
 * Returns true if the results of the batch have all that this read needs. A
 * transaction with any other read cannot take the write route.
 */
bool resp_transaction_has_result(const struct resp_call *read);

/*
 * Adds the groups, possibly none, to call->batch. With `watches` the first
 * group checks the watched keys, and the others depend on it. Returns INVALID
 * if the batch is full or a command hits a limit; the caller then rewinds it.
 * The encoding may add to resp_transaction_facts().
 */
enum status resp_transaction_encode(struct resp_transaction *transaction,
    const struct resp_call *call, const struct resp_watches *watches,
    struct error *err) MUST_CHECK;

/* Returns true if the transaction was encoded with watched keys. */
bool resp_transaction_was_watched(const struct resp_transaction *transaction);

/*
 * Fails with the cause if a command has hit a limit in the store, which has
 * then applied nothing of the transaction. The arguments are as below.
 */
enum status resp_transaction_check_limits(struct resp_transaction *transaction,
    const struct reply_group *group, const struct reply_cursor *cursor,
    struct error *err) MUST_CHECK;

/*
 * Starts the reply to EXEC. `group` is the result of the first group, and
 * `cursor` is at its commands. Returns false if the reply is complete, because
 * a watched key has changed.
 */
bool resp_transaction_begin(struct resp_transaction *transaction,
    const struct reply_group *group, const struct reply_cursor *cursor,
    struct buffer *out);

/* Writes the reply of the next command. Returns false after the last one. */
bool
resp_transaction_next(struct resp_transaction *transaction, struct buffer *out);

/* The transaction route */

/*
 * Builds the request for a script worker, without the watched keys. Returns the
 * writes that must be added to the worker's commit, or NULL. Both borrow from
 * the transaction.
 */
const struct batch_builder *
resp_transaction_request(struct resp_transaction *transaction,
    const struct resp_call *exec, struct script_request *request);

/*
 * Starts the reply to EXEC from the worker's `reply`, which it borrows. Returns
 * false if the reply is complete. Otherwise call splice_copy(), which copies
 * the worker's replies up to the next local command, and splice_run() for that
 * command, until splice_copy() returns false.
 */
bool resp_transaction_splice_begin(struct resp_transaction *transaction,
    struct slice reply, struct buffer *out);
bool resp_transaction_splice_copy(
    struct resp_transaction *transaction, struct buffer *out);
void resp_transaction_splice_run(
    struct resp_transaction *transaction, struct buffer *out);

uint32_t resp_transaction_count(const struct resp_transaction *transaction);

/*
 * Returns false if the reply to a read-only EXEC, which begins at `mark`, is
 * too large. It has then been replaced with an error.
 */
bool resp_transaction_check_reply(const struct resp_call *call, size_t mark);

#endif
