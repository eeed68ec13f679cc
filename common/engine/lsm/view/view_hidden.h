/*
 * view_hidden - estimates how much of a table is hidden by newer tables.
 *
 * The sample is drawn by bytes and not by entries, so that a few huge values
 * weigh as much as they take on the disk. A table without hidden entries always
 * gets an estimate of 0.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_HIDDEN_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_HIDDEN_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

struct rng;
struct view;

/*
 * Draws `count` entries of the table at `index` of the description, spread over
 * the whole file. *hidden_count is the number of values among them that the
 * view has overwritten or deleted. Deadlines play no part.
 */
enum status view_count_hidden(struct view *view, size_t index, unsigned count,
    struct rng *rng, unsigned *hidden_count, struct error *err) MUST_CHECK;

#endif
