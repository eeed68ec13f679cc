/*
 * evaluate - what the commands of a batch do, one after the other.
 *
 * Groups and replies are here, the meaning of every command in step.c.
 */
#ifndef COMMON_ENGINE_APPLY_EVALUATE_H
#define COMMON_ENGINE_APPLY_EVALUATE_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/apply/evaluation.h"

struct apply_need;
struct apply_store;
struct batch;
struct buffer;

/*
 * Ends what may fail: has the store make room for what the batch writes, and
 * keep the batch.
 */
enum status
evaluate_end(const struct apply_store *store, const struct batch *batch,
    const struct apply_need *need, struct error *err) MUST_CHECK;

/*
 * Evaluates a batch of which some command reads the store, writes what it does
 * to the store and its reply to `reply`, which is empty. On failure nothing has
 * been written.
 */
enum status evaluate_reading(const struct evaluation *evaluation,
    struct buffer *reply, struct error *err) MUST_CHECK;

/*
 * The same for a batch that reads nothing. No group of it can fail, except a
 * single command on a foreign key.
 */
enum status evaluate_plain(const struct evaluation *evaluation,
    struct buffer *reply, struct error *err) MUST_CHECK;

#endif
