/*
 * memtable_pin - keeps the writer from recycling the versions that are visible
 * at a sequence, or at any later one.
 *
 * A reader's oldest pin is a lock on the memtable's file, from the offset that
 * equals its sequence. So readers share no writable memory, none can change the
 * pins of another, and those of a dead process are gone. A pin affects only its
 * own memtable, which at worst fills up like one that recycles nothing.
 *
 * A pin protects a sequence that is loaded after the pin was taken, or that
 * another pin still protects. Other reads may fail (memtable_reader.h).
 *
 * Failure    If the kernel refuses a lock, the pin protects nothing.
 * Ownership  A zeroed pin is not held. Release it before its reader is closed.
 * Threads    The pins of one reader belong to one thread at a time.
 */
#ifndef COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_PIN_H
#define COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_PIN_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/sync_point.h"

struct memtable_reader;

struct memtable_pin {
	struct memtable_reader *memtable; /* NULL: the pin is not held */
	uint64_t sequence;
	TAILQ_ENTRY(memtable_pin) link;
};

/* Does nothing if `memtable` is NULL, or if its reader needs no pins. */
void memtable_pin_take(struct memtable_pin *pin,
    struct memtable_reader *memtable, uint64_t sequence);

/* Moves a held pin to a later sequence, or to one that is still protected. */
void memtable_pin_advance(struct memtable_pin *pin, uint64_t sequence);

/* Accepts a pin that is not held. */
void memtable_pin_release(struct memtable_pin *pin);

/* Tests disable the pins, to show that reads are safe without them. */
static inline bool
memtable_pins_are_disabled(void)
{
	return sync_point_skips("memtable-pin");
}

#endif
