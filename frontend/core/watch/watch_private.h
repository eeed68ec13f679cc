/* watch_private - a watcher, for the files that implement watch.h. */
#ifndef FRONTEND_CORE_WATCH_WATCH_PRIVATE_H
#define FRONTEND_CORE_WATCH_WATCH_PRIVATE_H

#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/watch/watch.h"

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
	int slot; /* of its keys: watch_scope.h */
	bool is_everywhere;
	bool keys_only;
	bool has_system_keys;
	struct buffer prefix;
	struct buffer end; /* upper bound of its keys; empty: none */
	struct feed_reader *reader; /* NULL: to be opened at `place` */
	bool has_place;
	bool lacks_history; /* `place` is in this node's store */
	struct watch_cursor place; /* after the last group consumed */
	uint64_t question; /* the read barrier that covers `place` */
	uint64_t told_ms;
	uint64_t reported_sequence; /* of the last cursor sent */
	bool is_in_group;
	bool owes_place; /* after the group's sent events */
	bool is_denied;
	struct type_filter types; /* of its user, at the last check */
	bool has_change; /* taken from the feed, and not yet passed */
	struct change change;
	struct cold_wait cold;
	enum turn turn;
	uint64_t round; /* in which it entered `turn` */
	TAILQ_ENTRY(watcher) link;
};

#endif
