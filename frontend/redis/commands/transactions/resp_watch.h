/*
 * resp_watch - WATCH: the keys that a client watches until its next EXEC.
 *
 * The sequence of each key's last write is recorded. An EXEC that writes has
 * the store check those sequences, in a group that precedes its own groups and
 * on which they depend. A read-only EXEC compares them with the state that it
 * reads.
 *
 * A hash keeps its sequence when a field expires. So the first deadline of a
 * field in any watched hash is recorded too. The store checks that this field
 * still exists, and the other routes compare the deadline with their time.
 *
 * Limits     WATCHED_KEYS_MAX, WATCHED_BYTES_MAX, and that of the account.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_WATCH_H
#define FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_WATCH_H

#include <stdbool.h>

#include "common/base/status.h"
#include "common/engine/command/batch.h"
#include "frontend/core/worker/request.h"

/* The checks of the keys leave about half of a batch to the transaction. */
#define WATCHED_KEYS_MAX 500000U
#define WATCHED_BYTES_MAX (32U << 20U)

struct resp_call;
struct resp_session;
struct resp_watches;
struct state_coder;
struct tcp_store;

/* Bounds the memory of the long lists of all connections; a constant table. */
struct watch_account {
	/* Returns false after writing the error. */
	bool (*admit)(struct resp_call *call, size_t bytes);
	void (*charge)(struct resp_session *session, size_t bytes);
	void (*release)(struct resp_session *session, size_t bytes);
};

/* Runs WATCH. */
enum answer
resp_watches_add(struct resp_call *call, const struct watch_account *account);

/* Stops watching, as UNWATCH does. */
void resp_watches_end(struct resp_session *session);

/* Frees the session's list, if any. No EXEC may need it any more. */
void resp_watches_free(struct resp_session *session);

/* They, as a worker that runs scripts takes them, and how many. */
struct slice
resp_watches_encoded(const struct resp_watches *watches, uint32_t *count);

/*
 * Returns the slot of the watched keys: a value of common/engine/shard/slot.h.
 */
int resp_watches_slot(const struct resp_watches *watches);

/* Returns the sequence of the first watched key; 0 if it was absent. */
uint64_t resp_watches_first_sequence(const struct resp_watches *watches);

/*
 * From now on the keys, which all existed, only have to exist: other writes to
 * them do not abort the EXEC. No key may be added afterwards.
 */
void resp_watches_require_presence(struct resp_watches *watches);

/* Whether all keys are as they were. */
enum status resp_watches_hold(const struct resp_watches *watches,
    const struct tcp_store *store, bool *holds, struct error *err) MUST_CHECK;

/* Adds a group that checks them to call->batch, if that has room. */
enum status resp_watches_check(const struct resp_watches *watches,
    const struct resp_call *call, bool *has_room, struct error *err) MUST_CHECK;

/* Encodes or decodes the watched keys of a session, if it has any. */
void resp_watches_code(struct resp_session *session,
    const struct watch_account *account, unsigned databases,
    struct state_coder *coder);

#endif
