/*
 * aging_world - a real engine on a simulated disk, with a clock that the test
 * moves.
 *
 * Sizes are a fortieth of a node's, so a disk of 25 MB stands for one of 1 GB.
 * A compaction takes simulated time in proportion to its input, and a removed
 * table keeps its space for a second, as if a reader had it open. The program
 * must be linked with --wrap=executor_submit.
 */
#ifndef TESTS_SIMULATION_AGING_WORLD_H
#define TESTS_SIMULATION_AGING_WORLD_H

#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "storaged/engine.h"
#include "tests/support/engine/manual_clock.h"
#include "tests/support/engine/store_folders.h"

#define KIB (UINT64_C(1) << 10)
#define MIB (UINT64_C(1) << 20)
#define MINUTE_MS UINT64_C(60000)
#define DAY_MS (1440 * MINUTE_MS)

#define AGING_READERS_HOLD_MS 1000
#define AGING_MEMTABLE_BYTES (256 * KIB)

struct aging_settings {
	uint64_t disk_bytes;
	uint64_t table_bytes;
	uint64_t level1_bytes;
	uint64_t compaction_bytes_per_s;
	enum compression compression;
};

struct aging_world {
	struct aging_settings settings;
	struct manual_clock clock;
	struct rng rng;
	struct store_folders folders;
	struct small_disk *disk;
	struct engine *engine;
	struct batch_builder batch;
	struct batch_origin origin;
	uint64_t sent_bytes;
	uint64_t refusal_count; /* for lack of space */
	uint64_t longest_wait_ms;
	uint64_t replayed_count; /* of sequences, at the last start */
	uint64_t start_read_bytes; /* from files, at the last start */
};

void aging_world_open(struct aging_world *world,
    const struct aging_settings *settings, uint64_t seed);
void aging_world_close(struct aging_world *world);

/* Stops the engine without a flush, and opens it again `pause_ms` later. */
void aging_world_restart(struct aging_world *world, uint64_t pause_ms);

/* Continues as a new writer, like a frontend that has restarted. */
void aging_world_change_writer(struct aging_world *world);

void aging_world_add(struct aging_world *world, const struct command *command);

/* Sends the commands, and retries. The case fails if they wait for 10 s. */
void aging_world_send(struct aging_world *world);

/* Lets time pass, in long strides while the engine has nothing to do. */
void aging_world_run(struct aging_world *world, uint64_t ms);

/* Runs the collector's scan, and applies its deletions. */
void aging_world_collect(struct aging_world *world);

/* Returns a reader of the current state, for the caller to close. */
struct view_reader *aging_world_open_reader(struct aging_world *world);

/* Returns the bytes that all files have been written with. */
uint64_t aging_world_written_bytes(void);

void aging_world_print(const struct aging_world *world);

#endif
