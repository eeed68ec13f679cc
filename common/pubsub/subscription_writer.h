/*
 * subscription_writer - keeps a copy of a TCP worker's subscription counts in
 * its file (subscription_format.h).
 *
 * Failure  Without space the file has no table, which readers detect.
 *          subscription_writer_maintain() retries.
 * Limits   A table takes at most half of the directory's free space.
 */
#ifndef COMMON_PUBSUB_SUBSCRIPTION_WRITER_H
#define COMMON_PUBSUB_SUBSCRIPTION_WRITER_H

#include "common/base/status.h"
#include "common/pubsub/subscriptions.h"

struct subscription_writer;

/* Call before entering the sandbox. `source` is borrowed until the close. */
enum status subscription_writer_create(const char *directory,
    const char *worker, const struct subscriptions *source,
    struct subscription_writer **out, struct error *err) MUST_CHECK;

/* Accepts NULL. */
void subscription_writer_close(struct subscription_writer *writer);

/* Call once the source has the subscribers of the worker's predecessor. */
void
subscription_writer_start(struct subscription_writer *writer, uint64_t now_ms);

/* Freezes the counts, which stay valid until the successor has started. */
void
subscription_writer_pass(struct subscription_writer *writer, uint64_t now_ms);

/* Call before each change of the source. */
void subscription_writer_set(struct subscription_writer *writer,
    enum subscription kind, struct slice name, enum subscriber whose,
    uint64_t count);

/* Frees unused space. Returns false if it has to be called again later. */
bool subscription_writer_maintain(struct subscription_writer *writer);

#endif
