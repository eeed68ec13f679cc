/*
 * watch - delivers the store's changes to this worker's watchers: clients of
 * the watch API, and internal users such as CLIENT TRACKING.
 *
 * Each watcher has its own cursor ("place") in the change feed
 * (common/engine/feed/feed_reader.h), and pulls one event at a time when it has
 * room for it. So a slow watcher uses no memory. One that is so slow that the
 * feed has dropped its position gets a gap event, and continues from the
 * present.
 *
 * Events are never ahead of reads: a request made after an event sees that
 * change or a later one. The client's right to read the watched keys, which it
 * needs to start, is checked again for each event. An event has no value if the
 * client may not read values of that type.
 *
 * A client's watcher also has these guarantees:
 *
 *   - Its first event and each heartbeat prove that the node is current. If
 *     that cannot be proved, the watcher ends (watch_quorum.h).
 *   - It gets every expiry or a gap, and its cursor is valid on the other nodes
 *     (watch_mark.h). If expiries are overdue, it ends (watch_expiries.h).
 *   - It can begin with the present keys (watch_load.h).
 *
 * Threads    All on the loop's thread, except one that waits for the feed.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_H
#define FRONTEND_CORE_WATCH_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/feed/change.h"
#include "frontend/core/watch/watch_cursor.h"

struct front;
struct session;
struct state_coder;
struct watch; /* front->watch: opens the feed when the first one asks */
struct watcher;

enum watch_event_kind {
	/*
	 * A cursor only: no watched key has changed up to it. A watch starts
	 * with this event, and it is repeated as a heartbeat.
	 */
	WATCH_CURSOR,
	/*
	 * Changes before this cursor were missed; all later ones are delivered.
	 * A client that keeps a copy must reload it.
	 */
	WATCH_GAP,
	WATCH_CHANGE,
	/* The client must clear its copy: the present keys follow, as puts. */
	WATCH_RESET,
	/* The client now has all keys, as they are at this cursor. */
	WATCH_SYNCED,
	WATCH_END, /* no other event comes */
};

/* Why a watcher has ended. Unless FORBIDDEN, the client should resume. */
enum watch_end {
	WATCH_END_NONE,
	WATCH_END_FORBIDDEN,
	WATCH_END_FOREIGN, /* another shard has some of the keys */
	WATCH_END_STALE, /* the node may lack changes */
	WATCH_END_OVERDUE, /* expiries cannot be reported */
	WATCH_END_NO_HISTORY, /* the node has no feed */
	WATCH_END_UNREADABLE, /* the present keys cannot be listed */
};

struct watch_event {
	enum watch_event_kind kind;
	/* False within a group, all of which took effect at once. */
	bool has_place;
	bool is_heartbeat; /* a WATCH_CURSOR, with all changes up to now */
	enum watch_end end;
	struct watch_cursor place;
	/*
	 * A deleted range is clipped to the watched keys. Its database is
	 * SYSTEM_DATABASE if it was deleted in all databases. A value that the
	 * feed lacks is the current one from the store, if it has at most
	 * WATCH_VALUE_BYTES_MAX. Otherwise the client has to fetch it.
	 */
	struct change change;
};

#define WATCH_VALUE_BYTES_MAX (1u << 20)

/* After this many changes of other keys, a client soon gets a newer cursor. */
#define WATCH_CURSOR_LAG_MAX 4096u

/* Returns the Redis command equivalent to the change, in lower case. */
const char *watch_cause(const struct change *change);

/* Returns the time that a put has left to live: at least 1, or 0 if none. */
uint64_t watch_ttl_ms(struct front *front, const struct change *change);

/* Returns the name of an event for clients, such as "put" or "gap". */
const char *watch_event_name(const struct watch_event *event);

/* Returns the error message. */
const char *watch_end_text(enum watch_end end);

struct watcher_options {
	struct front *front; /* if there is no session */
	uint8_t database;
	bool is_everywhere; /* in all databases that clients have */
	bool is_local; /* the client wants only the keys of this shard */
	/*
	 * Values are neither read nor sent, and idle cursors are sent sooner.
	 */
	bool keys_only;
	/*
	 * Without a session: also the changes of SYSTEM_DATABASE (change.h).
	 * For other watchers, a handover of slots is a gap.
	 */
	bool has_system_keys;
	struct slice prefix; /* of the watched keys; copied */
	bool is_key; /* only the key `prefix` is watched */
	/* Without a cursor, and instead of a gap: WATCH_RESET. */
	bool has_initial_keys;
	/* The session's request has just passed its read barrier. */
	bool follows_read;
	const char *command; /* as in rights_watch() */
	const struct watch_cursor *after; /* NULL: from now on */
	/* Instead of `after`, if not 0: a sequence of this node's store. */
	uint64_t after_sequence;
	/*
	 * Signals that there may be an event. Called from the event loop: once
	 * at the start, and once after each watcher_next() that found none.
	 */
	void (*on_event)(void *context);
	void *context;
};

/*
 * Creates a watcher for the client of `session`, which must outlive it. If
 * `session` is NULL, the watcher is the worker's own, and gets the changes of
 * all databases as they are in the feed.
 */
struct watcher *
watcher_create(struct session *session, const struct watcher_options *options);

/* NULL is allowed. */
void watcher_close(struct watcher *watcher);

/*
 * Takes the next event; false: none is there. A value that was read from the
 * store is borrowed until the next call for any watcher, the rest until the
 * next call for this one.
 */
bool watcher_next(struct watcher *watcher, struct watch_event *out);

/* Makes a heartbeat follow the changes that are committed by now. */
void watcher_request_heartbeat(struct watcher *watcher);

/*
 * Gets the cursor up to which the watcher has had all its events. Returns false
 * if that is not known yet, or if the watcher is within a group.
 */
bool watcher_place(const struct watcher *watcher, struct watch_cursor *out);

/* Returns true if it has had only a part of a group. Accepts NULL. */
bool watcher_is_in_group(const struct watcher *watcher);

/*
 * Encodes a watcher, or decodes one if `watcher` is NULL, and returns it. The
 * decoded watcher continues after the last complete group. `callbacks` has the
 * options front, has_system_keys, on_event and context.
 */
struct watcher *watcher_code(struct watcher *watcher, struct session *session,
    const struct watcher_options *callbacks, struct state_coder *coder);

/* Returns true if the leader fails to report expiries. Accepts NULL. */
bool watch_needs_reporter(const struct watch *watch);

/* For front_port.c: after all sessions. NULL is allowed. */
void watch_close(struct watch *watch);

#endif
