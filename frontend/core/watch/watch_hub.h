/*
 * watch_hub - the state that the watchers of one worker share: the open feed,
 * the order of their turns, the proofs that they are current, and the mark. It
 * is private to this directory.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_HUB_H
#define FRONTEND_CORE_WATCH_WATCH_HUB_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/engine/reader/key_reader.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/watch/watch.h"
#include "frontend/core/watch/watch_expiries.h"
#include "frontend/core/watch/watch_load.h"
#include "frontend/core/watch/watch_mark.h"
#include "frontend/core/watch/watch_quorum.h"

/* The next step that a watcher waits for. */
enum turn {
	TURN_OWNER, /* its owner to call watcher_next() */
	TURN_FEED, /* new changes, which call on_event */
	TURN_NEXT, /* on_event in the next loop iteration */
	TURN_COUNT,
};

struct watcher {
	struct watch *watch;
	struct session *session; /* NULL: internal, for all changes */
	void (*on_event)(void *context);
	void *context;
	uint8_t database;
	int slot; /* of its keys: watch_scope_slot() */
	bool is_everywhere;
	bool keys_only;
	bool has_system_keys;
	bool is_key;
	bool has_initial_keys;
	const char *command;
	struct buffer prefix;
	struct buffer end; /* upper bound of its keys; empty: none */
	struct feed_reader *reader; /* NULL: to be opened at `place` */
	bool has_place;
	bool lacks_history; /* `place` is in this node's store */
	struct watch_cursor place; /* after the last group consumed */
	struct watch_load load;
	uint64_t barrier; /* that the first event, or a heartbeat, waits for */
	bool owes_heartbeat;
	unsigned unopened_ms; /* for how long it has had no reader */
	uint64_t told_ms;
	uint64_t reported_sequence; /* of the last cursor sent */
	bool is_in_group;
	bool owes_place; /* after the group's sent events */
	bool has_ended;
	struct type_filter types; /* of its user, at the last check */
	bool has_change; /* taken from the feed, and not yet passed */
	struct change change;
	struct cold_wait cold;
	uint64_t read_count; /* of finished reads of the store */
	enum turn turn;
	uint64_t round; /* in which it entered `turn` */
	TAILQ_ENTRY(watcher) link;
};

TAILQ_HEAD(watcher_list, watcher);

struct watch {
	struct front *front;
	struct feed_waiter *waiter; /* owns the feed; NULL: not open */
	struct feed *feed; /* NULL: missing, or no watchers */
	uint64_t looked_ms; /* last check that it is current */
	struct key_reader keys;
	struct buffer value; /* of the last event, read from the store */
	struct watcher_list watchers[TURN_COUNT];
	uint64_t round;
	struct loop_timer *next; /* for TURN_NEXT */
	struct loop_timer *tick;
	unsigned tick_ms; /* its current interval */
	unsigned quick_ticks; /* that are left */
	struct log_limiter log;
	size_t client_count; /* of the watchers with a session */
	struct watch_quorum quorum;
	struct watch_marker marker;
	struct watch_expiries expiries;
};

/* Sets watcher->watch, and schedules the watcher's first turn. */
void watch_hub_add(struct front *front, struct watcher *watcher);
void watch_hub_remove(struct watcher *watcher);

void watch_hub_move(struct watcher *watcher, enum turn turn);

/* Calls the watcher's on_event in the next loop iteration. */
void watch_hub_call_soon(struct watcher *watcher);

/* Gets the feed's last sequence. Returns false if the feed is not written. */
bool watch_hub_is_live(const struct watch *watch, uint64_t *sequence);

/*
 * Returns the history of new cursors; the feed must be open. In a cluster it
 * identifies the log, and is the same on all nodes.
 */
uint64_t watch_hub_history(const struct watch *watch);

#endif
