/*
 * memory_plan - divides `memory.limit` among the workers of a node.
 *
 * The idle processes, the memtables, the caches and the history of changes are
 * resident. The rest is working memory. Each kind of load may use all of it:
 * writes, replies, scripts, or logins. The frontends share it equally, and so
 * do the script workers. Each worker derives its budgets from its share
 * (common/base/memory_budget.h).
 *
 * A size that the configuration raises above its default is used as it is.
 * Otherwise the plan lowers it if memory is short.
 *
 * Below the minimum, memtables are small and the node runs, but the largest
 * values and scripts may exceed the limit.
 */
#ifndef CONFIG_MEMORY_PLAN_H
#define CONFIG_MEMORY_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct config;

struct memory_plan {
	uint64_t minimum_bytes; /* the lowest limit that fits every load */
	uint64_t working_bytes;
	uint64_t frontend_bytes; /* the share of each frontend */
	uint64_t script_bytes; /* the share of each script worker */
	uint64_t indexer_bytes;
	uint64_t memtable_bytes; /* memory.max_mem_size */
	uint64_t cache_bytes; /* memory.cache_size */
	uint64_t history_bytes; /* watch.history */
	uint64_t park_bytes; /* limits.park_size */
	uint64_t client_bytes; /* limits.client_memory */
	unsigned password_hashes; /* that the node computes at a time */
	bool has_small_hashes; /* new hashes take 16 MiB instead of 128 */
	uint64_t password_bytes_max; /* for verifying one stored hash */
};

/* The supervisor determines these once, at startup. */
struct node_resources {
	uint64_t memory_bytes; /* `memory.limit`, or the inherited limit */
	unsigned processors;
	unsigned auto_workers; /* of a port whose setting is "auto" */
};

/* `inherited_bytes` is the memory that the server may use. */
struct node_resources memory_plan_resources(
    const struct config *config, uint64_t inherited_bytes, unsigned processors);

struct memory_plan memory_plan_make(
    const struct config *config, const struct node_resources *resources);

/* Refuses an explicit `memory.limit` that the smallest budgets exceed. */
enum status
memory_plan_check(const struct config *config, struct error *err) MUST_CHECK;

#endif
