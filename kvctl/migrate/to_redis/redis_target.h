/*
 * redis_target - writes to the target of an export: Redis 4.0 or later, Valkey
 * or KeyDB.
 *
 * Writes are idempotent, and are queued in a transaction that commits only if
 * the mark is unchanged. So an export that was replaced can do no harm.
 *
 * Each transaction also stores the server's count of writes (write_count.h) in
 * the mark. A count that differs from it shows that clients have written, and
 * ends this export and later ones.
 *
 * Failure    UNAVAILABLE: the connection or the mark is lost, or the error is
 *            temporary. INVALID: the server refuses, or another client wrote
 *            the mark or any key. Queued writes may have been applied; close
 *            the target.
 * Ownership  Keys are borrowed until redis_target_settle(); replies until the
 *            next call.
 */
#ifndef KVCTL_MIGRATE_TO_REDIS_REDIS_TARGET_H
#define KVCTL_MIGRATE_TO_REDIS_REDIS_TARGET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/value_type.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/spool/spool.h"
#include "kvctl/migrate/to_redis/export_progress.h"

struct redis_address;

/* Whether other clients have written to the server. */
enum client_writes {
	CLIENTS_SILENT,
	CLIENTS_WROTE,
	CLIENTS_UNKNOWN, /* there is no count to compare with */
};

/* Zeroed except for the fields up to `context`, it is closed. */
struct redis_target {
	uint32_t process; /* identifies this export in the mark */
	bool admits_clients; /* their writes do not end the export */
	bool is_partial; /* some keys are not the export's */
	unsigned mark_database;
	struct buffer mark_key; /* the caller's */
	/* Gets each key whose value the server cannot store. */
	void (*on_refused)(void *context, unsigned database, struct slice key,
	    struct slice reason);
	void *context;

	/* These outlast a connection. */
	bool knows_writes;
	uint32_t counted_run; /* the run to which `writes` belongs */
	uint64_t writes; /* the server's count, unless clients have written */

	struct redis_client *client; /* NULL: closed */
	char replication_id[REPLICATION_ID_BYTES + 1];
	uint32_t run; /* as in struct export_owner */
	bool is_promoted; /* it was a replica of the last connection's server */
	uint64_t found_writes; /* by redis_target_read_mark() */
	bool has_watches; /* on keys besides the mark */
	bool skips_watches; /* for one transaction, after an abort */
	bool has_absttl; /* an option of RESTORE since Redis 5 */
	bool has_json;
	bool deletes_documents; /* in redis_target_delete_movable() */
	bool expires_fields; /* otherwise a hash must have no field deadlines */
	uint8_t rdb_version; /* the newest that dumps may have */
	unsigned database; /* the selected one */
	struct buffer position; /* the last one saved, without its owner */
	struct buffer mark; /* the last one written on this connection */
	struct slice *awaited; /* one for each command of the transaction */
	uint32_t awaited_count;
	struct buffer dump;
};

/* Close the target after a failure, too. */
enum status redis_target_open(struct redis_target *target,
    const struct redis_address *address, uint64_t timeout_ms,
    struct error *err) MUST_CHECK;
void redis_target_close(struct redis_target *target);

/* Selects the database of the next calls, while nothing is queued. */
enum status redis_target_select(struct redis_target *target, unsigned database,
    struct error *err) MUST_CHECK;

/* Adds a command to the transaction. The caller queues it on the result. */
struct redis_client *redis_target_queue(struct redis_target *target);

/* Stores an inline value, for which value_is_known() must hold. */
void redis_target_put(struct redis_target *target, struct slice key,
    enum value_type type, struct slice value, uint64_t deadline_ms);
void redis_target_delete(struct redis_target *target, struct slice key);

#define TARGET_LACKS_FIELD_EXPIRY \
	"deadlines of hash fields need Redis 7.4 or Valkey 9"

void redis_target_expire_field(struct redis_target *target, struct slice key,
    struct slice field, uint64_t deadline_ms);

/* Queues an XSETID, with the counters if the target has them. */
void redis_target_set_stream(struct redis_target *target, struct slice key,
    const struct redis_reply *xinfo);

/* Replaces `to` with `from`, or deletes it if `from` does not exist. */
void redis_target_rename(
    struct redis_target *target, struct slice from, struct slice to);

/* Sends what is queued, if that is worth while. */
enum status
redis_target_push(struct redis_target *target, struct error *err) MUST_CHECK;

/*
 * Waits until all that was queued is there, or refused. Returns BUSY, with
 * nothing applied, if a key of redis_target_protect() has expired meanwhile.
 * The same writes can then be queued again.
 */
enum status
redis_target_settle(struct redis_target *target, struct error *err) MUST_CHECK;

/* -- While nothing is queued. -- */

/* Whether it still is there, and the mark is what was written last. */
enum status
redis_target_check(struct redis_target *target, struct error *err) MUST_CHECK;

/*
 * Fails if clients have written, and makes the next transaction fail if one
 * writes a key of this list (frame_request.h) in the selected database.
 */
enum status redis_target_protect(struct redis_target *target, struct slice keys,
    struct error *err) MUST_CHECK;

/*
 * Reads the mark, which is a nil if there is none. Sets *clients by the writes
 * since this export's last transaction, or else since the mark was written.
 */
enum status redis_target_read_mark(struct redis_target *target,
    const struct redis_reply **out, enum client_writes *clients,
    struct error *err) MUST_CHECK;

/* Continues from the count of writes that redis_target_read_mark() has seen. */
void redis_target_accept_writes(struct redis_target *target);

/* Fails with the message for CLIENTS_WROTE or CLIENTS_UNKNOWN. */
enum status redis_target_refuse_writes(const struct redis_target *target,
    enum client_writes clients, struct error *err) MUST_CHECK;

/*
 * Writes an encoded position as the mark, or removes the mark if the text is
 * empty. The first call replaces any mark, and must precede all other writes.
 */
enum status redis_target_write_mark(struct redis_target *target,
    struct slice text, struct error *err) MUST_CHECK;

/*
 * Queues the deletion of a list of keys, and adds their number to *count. Keeps
 * the keys that no node can store, such as those of unknown modules.
 */
enum status redis_target_delete_movable(struct redis_target *target,
    struct slice keys, uint64_t *count, struct error *err) MUST_CHECK;

#endif
