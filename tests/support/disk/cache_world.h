/*
 * cache_world - one store or a cluster of them, each on a small disk, under a
 * manual clock and without threads.
 *
 * The engines and the exchange of reports are real. The world simulates the
 * clients, the log and the evictor, which deletes the oldest keys. Replaced
 * tables keep their space for a second, as they do under idle readers.
 *
 * Link with --wrap=executor_submit. Only one world exists at a time.
 */
#ifndef TESTS_SUPPORT_DISK_CACHE_WORLD_H
#define TESTS_SUPPORT_DISK_CACHE_WORLD_H

#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/engine/quota/usage_page.h"
#include "frontend/core/eviction/report_exchange.h"
#include "storaged/engine.h"
#include "tests/support/engine/manual_clock.h"
#include "tests/support/engine/store_folders.h"

#define WORLD_MEMBERS_MAX 3
#define WORLD_DATABASES 3
#define WORLD_DISK_BYTES (32u << 20)

/* The default of limits.park_timeout. */
#define WORLD_PARK_MS 10000

struct world_member {
	struct store_folders folders;
	struct small_disk *disk;
	struct engine *engine;
	struct usage_reader usage;
	struct report_exchange exchange;
	uint64_t applied_index;
	bool is_stalled; /* its compactions start, but make no progress */
	bool is_down; /* it applies nothing and reports nothing */
};

/* A client that writes new keys to one database. */
struct world_client {
	uint64_t bytes_per_s;
	uint64_t due_bytes;
	bool sets_deadlines;
	uint64_t next_key;
	uint64_t oldest_key; /* with a deadline, if the client sets any */
	uint64_t waited_ms; /* by the current write */
	/* Results: */
	uint64_t written_bytes;
	uint64_t evicted_bytes;
	uint64_t longest_wait_ms;
	uint64_t refusals; /* for lack of space */
};

struct cache_world {
	struct manual_clock clock;
	struct rng rng;
	/* Clients and the evictor use the first member. */
	struct world_member members[WORLD_MEMBERS_MAX];
	unsigned member_count;
	struct world_client clients[WORLD_DATABASES];
	struct batch_builder batch;
	uint64_t batch_count;
	struct buffer *log;
	uint64_t log_count;
};

/* One member is a standalone node. `limits` is as in engine_options.h. */
struct cache_world *cache_world_open(unsigned member_count, const char *limits);
void cache_world_close(struct cache_world *world);

void cache_world_run(struct cache_world *world, uint64_t ms);

/* Runs until a database has been sent `bytes` more; then its client stops. */
void
cache_world_write(struct cache_world *world, unsigned database, uint64_t bytes);

/* Appends an empty entry to the log, as an idle leader does for its clock. */
void cache_world_tick(struct cache_world *world);

/* Another program takes all but `free_bytes` of a member's free space. */
void cache_world_fill_disk(struct world_member *member, uint64_t free_bytes);
void cache_world_free_disk(struct world_member *member);

enum space_state cache_world_space(const struct world_member *member);

#endif
