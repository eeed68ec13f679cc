/*
 * feed_writer - the writing side of feed_reader.h, used by `storaged`.
 *
 * A change is written when its command is applied, and published by
 * feed_writer_publish() once readers of the store can see it. A new incarnation
 * takes over the ring and, as it replays, continues after the last published
 * change. A kill therefore leaves no gap.
 *
 * Failure  Never affects the store. Without memory for a ring there is no feed.
 * Threads  Belongs to the thread that applies.
 */
#ifndef COMMON_ENGINE_FEED_FEED_WRITER_H
#define COMMON_ENGINE_FEED_FEED_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/feed/change.h"

struct feed_writer;

struct feed_writer_options {
	const char *folder; /* the runtime directory's shard-N */
	const char *name; /* NULL: the feed that clients watch */
	const uint8_t *store_id; /* 16 bytes */
	size_t bytes; /* of the ring */
};

/*
 * Opens the ring as a new incarnation that continues after `sequence`. If the
 * ring does not reach that far, all earlier changes are discarded.
 */
enum status feed_writer_open(const struct feed_writer_options *options,
    uint64_t sequence, struct feed_writer **out, struct error *err) MUST_CHECK;

/* The file stays. NULL is allowed. */
void feed_writer_close(struct feed_writer *writer);

/*
 * Checks for listeners; call it about every 100 ms. Fails if there is a
 * listener but no memory for a ring.
 */
enum status feed_writer_tick(
    struct feed_writer *writer, uint64_t now_ms, struct error *err) MUST_CHECK;

/*
 * Makes the feed live for the changes after `sequence`, also if no reader
 * listens yet. Fails if there is no memory for a ring.
 */
enum status feed_writer_start(struct feed_writer *writer, uint64_t sequence,
    uint64_t now_ms, struct error *err) MUST_CHECK;

/* Whether changes are to be added. */
bool feed_writer_is_live(const struct feed_writer *writer);

/*
 * Adds one, unless the ring has had its sequence before. `is_last` follows from
 * feed_writer_end_group().
 */
void feed_writer_add(struct feed_writer *writer, const struct change *change);

/*
 * Makes every reader see a gap when the next changes are published, unless the
 * ring has had `sequence` before.
 */
void feed_writer_add_gap(struct feed_writer *writer, uint64_t sequence);

/* Marks the changes added since the last call as one atomic group. */
void feed_writer_end_group(struct feed_writer *writer);

/* Publishes the changes up to `sequence`, which never falls; wakes readers. */
void feed_writer_publish(
    struct feed_writer *writer, uint64_t sequence, uint64_t now_ms);

#endif
