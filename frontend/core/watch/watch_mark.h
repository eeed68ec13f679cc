/*
 * watch_mark - the entry WATCHED_KEY, by which the store remembers that clients
 * watch it.
 *
 * While the entry exists, every node keeps its change feed, and the leader
 * reports expired keys (frontend/core/expiry/expiries.h). Each worker with a
 * watching client renews the entry hourly, and the leader deletes it a day
 * after the last renewal. So a store that is not watched pays nothing.
 *
 * The value is the time of the write in milliseconds since 1970 (u64), and an
 * enum watch_mark_kind (u8). A reader ignores further bytes.
 *
 * Failure    If the entry cannot be written, as on a full disk, watches start
 *            without it. The write is retried, and then gives them a gap,
 *            also where they have resumed at another worker.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_MARK_H
#define FRONTEND_CORE_WATCH_WATCH_MARK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/session/session.h"

struct change;

#define WATCH_MARK_BYTES 9u

/* These numbers are stored. */
enum watch_mark_kind {
	WATCH_MARK_FIRST, /* the store was not watched before */
	WATCH_MARK_RENEWED,
	WATCH_MARK_LATE, /* watches may have missed an expiry */
};

struct watch_mark {
	uint64_t sequence; /* of the entry; 0: there is none */
	uint64_t time_ms;
	uint64_t age_ms;
	enum watch_mark_kind kind;
};

/* Keeps the entry for the clients of one worker. */
struct watch_marker {
	struct write_waiter waiter; /* first */
	struct front *front;
	void (*on_change)(void *context); /* watches may be able to start */
	void *context;
	struct key_reader keys;
	struct cold_wait cold;
	uint64_t read_count;
	uint64_t next_check_ms;
	bool is_marked; /* at the last check */
	bool has_failed; /* the last check, or its write */
	bool owes_gap;
	bool is_writing;
	enum watch_mark_kind written_kind;
	uint64_t written_ms;
};

/* Reads the entry from a refreshed reader. STATUS_COLD: it is not in memory. */
enum status watch_mark_read(struct key_reader *keys, struct watch_mark *out,
    struct error *err) MUST_CHECK;

/* Returns true if the entry exists, but no client has watched for a day. */
bool watch_mark_has_lapsed(const struct watch_mark *mark);

/* Returns a command that deletes the entry, unless it was renewed since. */
struct command watch_mark_deletion(const struct watch_mark *mark);

/* Returns a command that rewrites the entry without extending its life. */
struct command watch_mark_touch(
    const struct watch_mark *mark, uint8_t value[WATCH_MARK_BYTES]);

/*
 * For a change of SYSTEM_DATABASE: returns true if clients' watches may miss an
 * expiry near it.
 */
bool watch_mark_is_gap(const struct change *change);

void watch_marker_init(struct watch_marker *marker, struct front *front,
    void (*on_change)(void *context), void *context);

/* Call after the write client is closed. */
void watch_marker_deinit(struct watch_marker *marker);

/* Writes or renews the entry if that is due. Call it while clients watch. */
void watch_marker_renew(struct watch_marker *marker);

/* Gives all watchers a gap, unless the entry has changed since it was read. */
void watch_marker_announce_gap(
    struct watch_marker *marker, const struct watch_mark *mark);

/* Returns true if a watch may start now. Otherwise try again at on_change. */
bool watch_marker_admit(struct watch_marker *marker);

#endif
