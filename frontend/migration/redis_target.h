/*
 * redis_target - a Redis (4.0 and later, Valkey, KeyDB) that is made to have
 * what a node has, key by key.
 *
 * Writes are queued, and sent many at a time, in a transaction that holds only
 * while the mark has what was last written there: so of two who do so the later
 * one goes on, and the other does no harm. Each write says what the key has
 * now, so it can be repeated.
 *
 * Failure    UNAVAILABLE: the connection or the mark is lost, or the server
 *            takes nothing now, as while it loads or has no memory. INVALID: it
 *            refuses what is asked of it, such as a login, or somebody else has
 *            written the mark. Then what was queued may be there or not, and
 *            the target can only be closed.
 * Ownership  Keys are borrowed until redis_target_settle(); replies until the
 *            next call.
 * Threads    None inside.
 */
#ifndef FRONTEND_MIGRATION_REDIS_TARGET_H
#define FRONTEND_MIGRATION_REDIS_TARGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/types/value_type.h"
#include "frontend/migration/redis_server.h"

struct redis_address;
struct redis_target;

/* A key whose value the server cannot have, and why. */
struct redis_refusal {
	unsigned database;
	struct slice key;
	struct slice text;
};

/* The mark is a key of this database. */
enum status redis_target_open(const struct redis_address *address,
    uint64_t timeout_ms, unsigned database, struct slice key,
    struct redis_target **out, struct error *err) MUST_CHECK;

/* By what replicas know it; borrowed. */
const char *redis_target_replication_id(const struct redis_target *target);

/* NULL is allowed. */
void redis_target_close(struct redis_target *target);

/*
 * Finds out whether there is such a database: to be done before a key of it is
 * written, while nothing is queued.
 */
enum status redis_target_enter(struct redis_target *target, unsigned database,
    struct error *err) MUST_CHECK;

/* Has the key have this value; a list as common/types/packed.h has it. */
void redis_target_put(struct redis_target *target, unsigned database,
    struct slice key, enum value_type type, struct slice value,
    uint64_t deadline_ms);
void redis_target_delete(
    struct redis_target *target, unsigned database, struct slice key);

/* A hash with field deadlines may be written only if this returns true. */
bool redis_target_expires_fields(const struct redis_target *target);
#define TARGET_LACKS_FIELD_EXPIRY \
	"deadlines of hash fields need Redis 7.4 or Valkey 9"

void redis_target_expire_field(struct redis_target *target, unsigned database,
    struct slice key, struct slice field, uint64_t deadline_ms);

/* Queues an XSETID, with the counters if the target has them. */
void redis_target_set_stream(struct redis_target *target, unsigned database,
    struct slice key, const struct redis_reply *xinfo);

/* Replaces `to` with `from`, or deletes it if `from` does not exist. */
void redis_target_rename(struct redis_target *target, unsigned database,
    struct slice from, struct slice to);

/* Queues any other command. */
void redis_target_do(struct redis_target *target, unsigned database,
    const struct slice *words, size_t count);

/* Sends what is queued, if that is worth while. */
enum status
redis_target_push(struct redis_target *target, struct error *err) MUST_CHECK;

/* Waits until all that was queued is there, or refused. */
enum status redis_target_settle(struct redis_target *target,
    void (*on_refused)(void *context, const struct redis_refusal *refusal),
    void *context, struct error *err) MUST_CHECK;

/* -- While nothing is queued. -- */

/* The connection, for commands on no database. Borrowed until it closes. */
struct redis_client *redis_target_client(struct redis_target *target);

/* Whether it still is there, and the mark is what was written last. */
enum status
redis_target_check(struct redis_target *target, struct error *err) MUST_CHECK;

/* Replaces *out by what the mark has; false: there is none. */
enum status redis_target_read_mark(struct redis_target *target,
    struct buffer *out, bool *found, struct error *err) MUST_CHECK;

/*
 * Writes the mark, or removes it if the text is empty. The first call replaces
 * any mark, and must precede all other writes.
 */
enum status redis_target_write_mark(struct redis_target *target,
    struct slice text, struct error *err) MUST_CHECK;

/*
 * Takes those off a list of keys whose values no node can have, such as those
 * of modules: that they are not there says nothing.
 */
enum status redis_target_leave_movable(struct redis_target *target,
    unsigned database, struct buffer *list, struct error *err) MUST_CHECK;

enum status redis_target_databases(struct redis_target *target,
    struct redis_databases *out, struct error *err) MUST_CHECK;

/* As redis_server_scan() has it. */
enum status redis_target_scan(struct redis_target *target, unsigned database,
    struct slice prefix, uint64_t *cursor, struct buffer *list,
    struct error *err) MUST_CHECK;

/* Reads how many keys the server has evicted since it started. */
enum status redis_target_evicted_keys(
    struct redis_target *target, uint64_t *out, struct error *err) MUST_CHECK;

#endif
