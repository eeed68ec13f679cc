/*
 * stream_search - finds the streams that have consumer groups.
 *
 * The store has no index of such streams, and the write path does nothing for
 * metrics. So the first pass scans all keys. Each later pass scans only the
 * memtables and the tables that have writes after the previous pass began. A
 * store that has never had a group is not scanned at all.
 *
 * Failure    A pass that cannot read a table retries at the same key.
 * Limits     GROUP_STATS_MAX streams. If more were found, another full pass
 *            begins after there is room again.
 * Threads    Waits for the disk, so it belongs on a thread without clients.
 */
#ifndef WORKERS_EXPORTER_STREAM_SEARCH_H
#define WORKERS_EXPORTER_STREAM_SEARCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/codec/name_table.h"

struct key_reader;

/* Zeroed, it has found nothing. */
struct stream_search {
	/* By database and key. The owner removes those without groups. */
	struct name_table streams;
	bool has_overflow; /* a stream was left out, for lack of room */
	uint64_t incarnation; /* of storaged */
	uint64_t slots_version; /* 0 while no stream can be hidden */
	bool is_searched; /* the full pass has ended */
	uint64_t searched_sequence; /* the writes up to it were searched */
	bool is_running; /* a pass has begun, and not ended */
	uint64_t pass_sequence; /* of the store when the pass began */
	struct buffer cursor; /* the stored key at which the pass continues */
	uint64_t pass_ms; /* the time that the pass has taken */
	uint64_t next_pass_ms; /* monotonic */
	uint64_t next_full_pass_ms;
};

void stream_search_deinit(struct stream_search *search);

/* Searches for a fraction of a second, if a pass is due. Refresh before. */
enum status stream_search_step(struct stream_search *search,
    struct key_reader *keys, struct error *err) MUST_CHECK;

/* Returns true if a full pass has ended, and no stream was left out. */
bool stream_search_is_complete(const struct stream_search *search);

#endif
