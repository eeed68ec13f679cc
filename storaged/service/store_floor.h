/*
 * store_floor - raises a standalone store to the floor
 * (common/engine/command/format_floor.h) just before its first write.
 *
 * Until then a new store stays empty, so that its node can still join a
 * cluster. A replica is raised through its log instead.
 *
 * Failure  If the raise is refused, the writes are refused for the same reason,
 *          and the next ones try again.
 */
#ifndef STORAGED_SERVICE_STORE_FLOOR_H
#define STORAGED_SERVICE_STORE_FLOOR_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/status.h"
#include "common/engine/command/format_floor.h"

struct engine;
struct engine_request;

struct store_floor {
	bool is_due; /* the next write raises the store */
	enum apply_version version; /* of the rules that it then gets */
};

struct store_floor store_floor_make(const struct engine *engine);

/* Like engine_write(), but raises the store first if that is due. */
enum status store_floor_write(struct store_floor *floor, struct engine *engine,
    struct engine_request *requests, size_t count,
    struct error *err) MUST_CHECK;

#endif
