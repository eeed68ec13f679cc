/*
 * write_gate - pauses the writes of a Redis, and then makes it refuse them.
 *
 * A Redis that cannot or must not pause refuses writes from the start. One that
 * does not allow CONFIG pauses them for an hour instead. A node only pauses.
 *
 * Ownership  The source is borrowed.
 */
#ifndef FRONTEND_KVCTL_MIGRATION_WRITE_GATE_H
#define FRONTEND_KVCTL_MIGRATION_WRITE_GATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct redis_source;

/* A pause ends after this time unless it is renewed. */
#define WRITE_GATE_HOLD_MS 5000

/* Zeroed but for `source`, `was_refusing` and `must_not_pause`: open. */
struct write_gate {
	struct redis_source *source;
	uint64_t closed_ms; /* by the monotonic clock; 0: it is open */
	uint64_t renewed_ms;
	bool has_waiting; /* writes, which can be let go */
	bool is_refusing;
	bool was_refusing; /* since an earlier cutover, which is not undone */
	bool must_not_pause; /* because Sentinel would fail over */
	bool is_long; /* it waits for an hour */
};

/* Starts or renews the pause. Call it at least once a second. */
enum status
write_gate_hold(struct write_gate *gate, struct error *err) MUST_CHECK;

/* No write is taken from now on, whatever becomes of us. */
enum status
write_gate_shut(struct write_gate *gate, struct error *err) MUST_CHECK;

/* Those that wait are refused, if the gate is shut. */
enum status
write_gate_let_go(struct write_gate *gate, struct error *err) MUST_CHECK;

/* Restores the source's settings, and lets paused writes continue. */
enum status
write_gate_open(struct write_gate *gate, struct error *err) MUST_CHECK;

#endif
