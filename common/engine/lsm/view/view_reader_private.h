/*
 * view_reader_private - the state of a reader. view_reader.c keeps it current.
 * view_history.c reads at earlier states, and view_changes.c compares the
 * states of two readers. Those are separate modules with their own interfaces,
 * which most users of a reader do not need.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_READER_PRIVATE_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_READER_PRIVATE_H

#include "common/engine/lsm/memtable/memtable_pin.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/path.h"

struct view_reader {
	struct slot_table *slots; /* first; retained; NULL: there is none */
	char runtime[PATH_BYTES_MAX];
	char tables[PATH_BYTES_MAX];
	unsigned shard;
	const struct clock *clock; /* borrowed */
	bool goes_by_store_clock;
	struct block_cache *cache;
	struct control *control; /* NULL until there is one */
	struct view *view; /* kept after a failure, to share with */
	struct table_misses *misses; /* of lookups; NULL: they wait */
	uint64_t view_number; /* of `view` under `control`; 0: neither */
	struct control_state state; /* at the last refresh */
	uint64_t shards_sequence; /* the word for which `slots` is current */
	uint64_t shards_version;
	struct fence_set *fences; /* retained; NULL: there is none */
	uint64_t fences_sequence; /* of their entry; 0: there is none */
	bool shows_held; /* view_reader_show_held() */
	uint64_t adopted_count;
	uint64_t now_ms; /* 0: not asked for since the refresh */
	bool is_fresh; /* the last refresh succeeded */
	struct memtable_reader *to_pin; /* of `view`; NULL: it needs no pin */
	struct memtable_pin pin;
	bool is_pin_used; /* by a refresh, since it was advanced */
	void (*on_pin)(void *context);
	void *on_pin_context;
	/* The last failure to open a view, and until when it stands. */
	struct error failure;
	uint64_t failed_number; /* 0: none */
	uint64_t retry_ns;
};

#endif
