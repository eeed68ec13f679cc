/*
 * aging_bounds - what a store may keep, in terms of its live data and its
 * settings. No bound depends on its age.
 */
#ifndef TESTS_SIMULATION_AGING_BOUNDS_H
#define TESTS_SIMULATION_AGING_BOUNDS_H

#include "tests/simulation/aging_world.h"

/* The resources of the process without a store. */
struct process_use {
	uint64_t heap_bytes;
	uint64_t mapping_count;
	uint64_t descriptor_count;
};

struct process_use aging_measure_process(void);

struct aging_limits {
	struct process_use base;
	uint64_t capacity_bytes; /* the live data never exceeds this by much */
	uint64_t model_bytes; /* of heap, for the test's own use */
};

/*
 * Checks the bounds that hold at any time, and with `is_rested` also those
 * after ten minutes without writes. Returns the size of the compacted data.
 */
uint64_t aging_check_bounds(struct aging_world *world,
    const struct aging_limits *limits, bool is_rested);

/* Checks the work of the last start. */
void aging_check_start(const struct aging_world *world);

#endif
