/*
 * subscription_reader - reads the subscription counts of all nodes in place,
 * from the files of this node's TCP workers (subscription_format.h).
 */
#ifndef COMMON_PUBSUB_SUBSCRIPTION_READER_H
#define COMMON_PUBSUB_SUBSCRIPTION_READER_H

#include "common/pubsub/subscriptions.h"

struct subscription_reader;

/* Expects the files of at least `worker_count` workers. Opens none yet. */
struct subscription_reader *
subscription_reader_create(const char *directory, uint64_t worker_count);

/* Accepts NULL. */
void subscription_reader_close(struct subscription_reader *reader);

/*
 * Call before reading. The first call after an invalidation or a release finds
 * the current tables. Returns false if the counts of some worker are missing.
 */
bool subscription_reader_refresh(
    struct subscription_reader *reader, uint64_t now_ms);
void subscription_reader_invalidate(struct subscription_reader *reader);

/* Unlocks the tables. Call it regularly, so that writers can free old ones. */
void subscription_reader_release(struct subscription_reader *reader);

uint64_t subscription_reader_count(const struct subscription_reader *reader,
    enum subscription kind, struct slice name);

/*
 * Iterates over the names that have subscribers, from *position 0 on. A name is
 * borrowed until the next invalidation or release.
 */
bool subscription_reader_next(const struct subscription_reader *reader,
    enum subscription kind, size_t *position, struct slice *name);

#endif
