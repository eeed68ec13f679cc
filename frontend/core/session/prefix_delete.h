/*
 * prefix_delete - deletes all keys that begin with a prefix, in steps.
 *
 * Each step scans a page of keys and sends one atomic group of deletions. So
 * the count is exact even with concurrent writes, each key has its own change
 * event, and other requests are served in between. A key that is written
 * meanwhile may remain.
 *
 * Failure    The first group that is not applied ends the deletion. Earlier
 *            groups stay applied, and are counted. If the shard's slots change,
 *            the deletion ends with WRITE_UNKNOWN: keys may have been missed.
 * Ownership  Once started, it may be closed in or after on_done(), or after the
 *            write client was closed.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_PREFIX_DELETE_H
#define FRONTEND_CORE_SESSION_PREFIX_DELETE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/command/key_space.h"

struct key_reader;
struct prefix_delete;
struct session;
struct write_result;

/* Copies the prefix, which must not be empty. */
struct prefix_delete *
prefix_delete_create(uint8_t database, struct slice prefix);

/* Accepts NULL. */
void prefix_delete_close(struct prefix_delete *deletion);

/* Returns the range of the keys that are left. */
struct key_range prefix_delete_range(const struct prefix_delete *deletion);

/* Returns the number of keys that were deleted or counted so far. */
uint64_t prefix_delete_count(const struct prefix_delete *deletion);

/* For a dry run: counts one page of keys, and sets *is_end after the last. */
enum status prefix_delete_count_page(struct prefix_delete *deletion,
    struct key_reader *reader, bool *is_end, struct error *err) MUST_CHECK;

/*
 * Deletes the keys in later loop iterations, as a request of the session that
 * is answered with ANSWER_SUBMITTED. on_done() must fill the reply.
 */
void prefix_delete_start(struct prefix_delete *deletion,
    struct session *session, struct key_reader *reader,
    void (*on_done)(struct session *session, uint32_t reply_number,
	const struct write_result *result));

#endif
