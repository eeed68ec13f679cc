/*
 * write_gate - pauses the writes of a Redis, and then makes it refuse them.
 *
 * A Redis that cannot or must not pause refuses writes from the start. One that
 * does not allow CONFIG pauses them for an hour instead. A node only pauses.
 *
 * Ownership  The source is borrowed.
 */
#ifndef KVCTL_MIGRATE_SOURCE_WRITE_GATE_H
#define KVCTL_MIGRATE_SOURCE_WRITE_GATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "kvctl/migrate/source/source_replicas.h"

/* A pause ends after this time unless it is renewed. */
#define WRITE_GATE_HOLD_MS 5000

/*
 * Zeroed but for `source`, `was_refusing` and `must_not_pause`: open. A gate
 * that is to be shut also needs `replicas`, which the caller frees.
 */
struct write_gate {
	struct redis_source *source;
	struct source_replicas replicas;
	bool has_shut_replicas;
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

/* The source and its replicas refuse writes, also after kvctl has exited. */
enum status
write_gate_shut(struct write_gate *gate, struct error *err) MUST_CHECK;

/* Those that wait are refused, if the gate is shut. */
enum status
write_gate_let_go(struct write_gate *gate, struct error *err) MUST_CHECK;

/* Restores the source's settings, and lets paused writes continue. */
enum status
write_gate_open(struct write_gate *gate, struct error *err) MUST_CHECK;

/* Restores the settings that an earlier run has changed, on replicas too. */
enum status write_gate_restore(struct redis_source *source,
    void (*report)(const char *format, ...) PRINTF_LIKE(1, 2),
    struct error *err) MUST_CHECK;

#endif
