/*
 * script_round - runs the scripts and transactions of one message
 * (common/protocols/workers/script_message.h), and encodes their replies and
 * commits.
 *
 * A round is a group commit for optimistic transactions. Its scripts run in
 * order on one overlay, so each reads the writes of the earlier ones, and they
 * do not conflict with each other. The frontend submits the commits.
 *
 * Ownership  The store and the server's settings are borrowed.
 */
#ifndef WORKERS_SCRIPT_SCRIPT_ROUND_H
#define WORKERS_SCRIPT_SCRIPT_ROUND_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct cursor_cache;
struct key_reader;
struct script_round;
struct subscription_reader;
struct tcp_server;
struct tcp_store;
struct usage_page;

enum script_round_kind {
	SCRIPT_ROUND_ALONE,
	SCRIPT_ROUND_FIRST, /* the next round may continue it */
	SCRIPT_ROUND_NEXT, /* likewise, and it reads the writes of the last */
};

enum script_round_result {
	SCRIPT_ROUND_DONE,
	SCRIPT_ROUND_SLOW, /* the reply covers only the slow script */
	SCRIPT_ROUND_REFUSED, /* it cannot continue the last one; no reply */
};

struct script_round *script_round_create(const struct tcp_store *store,
    const struct tcp_server *server, struct subscription_reader *subscriptions);
void script_round_close(struct script_round *round);

/* Applies a changed memory budget to the rounds that follow. */
void script_round_read_budget(struct script_round *round);

/*
 * Runs the scripts of a checked request, which has at least one, and appends
 * the reply to an empty buffer.
 */
enum script_round_result
script_round_run(struct script_round *round, struct slice scripts,
    enum script_round_kind kind, uint64_t now_ms, struct buffer *reply);

/* Applies to the rounds that follow: overlay_set_disk_short(). */
void script_round_set_shortage(struct script_round *round, bool is_disk_short,
    const struct usage_page *usage);

/* See script_cursors_set_cache(). */
void script_round_set_cursors(
    struct script_round *round, struct cursor_cache *cache);

/* Borrows the store's reader, to note the scripts that meet unreadable data. */
void script_round_watch_reads(
    struct script_round *round, const struct key_reader *reader);

/* For a signal handler: marks the current script slow; returns its number. */
uint32_t script_round_mark_slow(struct script_round *round);

/* For a signal handler: aborts the current script. */
void script_round_stop(struct script_round *round);

#endif
