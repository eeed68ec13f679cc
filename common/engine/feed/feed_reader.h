/*
 * feed_reader - reads the changes to a store, in log order.
 *
 * `storaged` writes each change into a ring, the file `feed` in the runtime
 * directory (feed_format.h), but only while there is a listener and for a
 * minute afterwards. Each reader keeps its own position and costs the writer
 * nothing. If a reader is too slow, newer changes overwrite its position, and
 * it gets a gap.
 *
 * Every change in the ring is visible in the store: a store reader that is
 * refreshed after a change was read here sees that change or a later one.
 *
 * Failure  Reading is safe whatever the file contains: malformed data is
 *          reported as a gap.
 * Threads  A reader belongs to one thread, except for feed_wait().
 */
#ifndef COMMON_ENGINE_FEED_FEED_READER_H
#define COMMON_ENGINE_FEED_FEED_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/feed/change.h"

struct feed;
struct feed_reader;

/*
 * Opens the ring in `folder`, the runtime directory's shard-N, and listens: the
 * writer notices within some 100 ms. STATUS_NOT_FOUND where there is none yet.
 * One is enough for all readers of a process.
 */
enum status
feed_open(const char *folder, struct feed **out, struct error *err) MUST_CHECK;

/* The same for a ring with another name. */
enum status feed_open_named(const char *folder, const char *name,
    struct feed **out, struct error *err) MUST_CHECK;

/* Returns the 16 bytes by which the writer has named its store (borrowed). */
const uint8_t *feed_store_id(const struct feed *feed);

/* Listens no more. Its readers are closed before. NULL is allowed. */
void feed_close(struct feed *feed);

/* Returns false once the ring file was replaced or removed; reopen the feed. */
bool feed_is_current(const struct feed *feed);

/*
 * Returns true if changes are being written. Sets the sequence up to which all
 * have been, where a client can start before it reads the whole store.
 */
bool feed_is_live(const struct feed *feed, uint64_t *sequence);

/*
 * Returns the id that distinguishes these sequences from those of another store
 * (borrowed). The id does not survive a reboot, and may differ after a gap.
 */
const uint8_t *feed_history(const struct feed *feed);

/*
 * Waits until there may be something that was not there when `seen` was set, by
 * this function; a second at most. For a thread that does nothing else.
 */
void feed_wait(const struct feed *feed, uint32_t *seen);

/*
 * Opens a reader whose first change is the one after `sequence`. Returns false
 * if that position is not in the ring any more, or not yet.
 */
bool feed_reader_open(
    struct feed *feed, uint64_t sequence, struct feed_reader **out);

/* NULL is allowed. */
void feed_reader_close(struct feed_reader *reader);

enum feed_result {
	FEED_CHANGE, /* *out is the next one, borrowed until the next call */
	FEED_NOTHING, /* as yet; *sequence is as far as all is known */
	/*
	 * Changes are missing here, and will be: begin with the whole store, by
	 * a new reader.
	 */
	FEED_GAP,
};

enum feed_result feed_reader_next(
    struct feed_reader *reader, struct change *out, uint64_t *sequence);

#endif
