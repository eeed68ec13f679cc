#include "config/memory_plan.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "config/config.h"

#define MIB (UINT64_C(1) << 20)

/* An idle process, and the processes that are not frontends or for scripts. */
#define PROCESS_BYTES (4 * MIB)
#define OTHER_PROCESSES 5

/* Under light load. A backlog of flushes takes working memory. */
#define MEMTABLES 4
#define BACKLOG_MEMTABLES_MIN 2

/* The size of a memtable below the minimum. */
#define SMALL_MEMTABLE_BYTES (2 * MIB)

#define CACHE_BYTES_MIN MIB
#define HISTORY_BYTES_MIN (2 * MIB)

/* The working memory for one hash of a password, with its thread. */
#define PASSWORD_BYTES (132 * MIB)
#define SMALL_PASSWORD_BYTES (18 * MIB)

/* Working memory for the largest value: per frontend, and in the store. */
#define FRONTEND_BYTES_MIN (32 * MIB)
#define STORE_BYTES_MIN (36 * MIB)

/* The sum of a frontend's smallest budgets (memory_budget.def). */
#define FRONTEND_BUDGETS_BYTES_MIN (20 * MIB)

#define SCRIPT_BYTES_MIN (64 * MIB)
#define INDEXER_BYTES_MIN (8 * MIB)

/* Each port gets one more worker for this much memory above the minimum. */
#define AUTO_WORKER_BYTES (256 * MIB)
#define AUTO_WORKERS_MAX 16

struct counts {
	uint64_t frontends;
	uint64_t scripts;
	uint64_t sharders;
	uint64_t caches;
};

static uint64_t
count_port(const struct config *config, enum config_key key, unsigned automatic)
{
	return config_is(config, key, "auto") ? automatic
					      : config_number(config, key);
}

static struct counts
count_workers(const struct config *config, unsigned automatic)
{
	struct counts counts = {
	    .frontends = count_port(config, CONFIG_TCP_WORKERS, automatic),
	    .scripts =
		u64_max(1, config_number(config, CONFIG_SCRIPT_WORKERS))};

	if (!config_address(config, CONFIG_HTTP_ADDR).is_off)
		counts.frontends +=
		    count_port(config, CONFIG_HTTP_WORKERS, automatic);
	counts.sharders = config_is(config, CONFIG_SHARDS_ENABLED, "yes");
	counts.caches = counts.frontends + counts.scripts + 1;
	return counts;
}

/* Returns a size setting, lowered to `room` unless it exceeds its default. */
static uint64_t
fit(const struct config *config, enum config_key key, uint64_t room)
{
	uint64_t bytes = config_number(config, key);
	uint64_t default_bytes = 0;
	struct error err;

	CHECK(value_parse_size(schema_key(key)->fallback, &default_bytes,
		  &err) == STATUS_OK);
	return bytes > default_bytes ? bytes : u64_min(bytes, room);
}

/*
 * Gives the caches a quarter of `spare`, and the history an eighth. The plan
 * must have its memtable size.
 */
static uint64_t
plan_resident(const struct config *config, const struct counts *counts,
    uint64_t spare, struct memory_plan *plan)
{
	plan->cache_bytes = fit(config, CONFIG_CACHE_SIZE,
	    CACHE_BYTES_MIN + spare / 4 / counts->caches);
	plan->history_bytes =
	    fit(config, CONFIG_WATCH_HISTORY, HISTORY_BYTES_MIN + spare / 8);
	return PROCESS_BYTES *
	    (OTHER_PROCESSES + counts->frontends + counts->scripts +
		counts->sharders) +
	    MEMTABLES * plan->memtable_bytes +
	    counts->caches * plan->cache_bytes + plan->history_bytes;
}

static uint64_t
working_minimum(const struct config *config, const struct counts *counts)
{
	uint64_t for_writes = STORE_BYTES_MIN +
	    counts->frontends * FRONTEND_BYTES_MIN +
	    BACKLOG_MEMTABLES_MIN * config_number(config, CONFIG_MAX_MEM_SIZE);

	return u64_max(PASSWORD_BYTES,
	    u64_max(for_writes, counts->scripts * SCRIPT_BYTES_MIN));
}

static uint64_t
minimum_of(const struct config *config, unsigned automatic)
{
	struct counts counts = count_workers(config, automatic);
	struct memory_plan plan = {
	    .memtable_bytes = config_number(config, CONFIG_MAX_MEM_SIZE)};

	return plan_resident(config, &counts, 0, &plan) +
	    working_minimum(config, &counts);
}

/* Returns the lowest limit that the smallest budgets fit. */
static uint64_t
lowest_limit(const struct config *config)
{
	struct counts counts = count_workers(config, 1);
	struct memory_plan plan = {
	    .memtable_bytes =
		fit(config, CONFIG_MAX_MEM_SIZE, SMALL_MEMTABLE_BYTES)};

	return plan_resident(config, &counts, 0, &plan) +
	    counts.frontends * FRONTEND_BUDGETS_BYTES_MIN;
}

/*
 * New hashes take at most half of the working memory, because clients log in
 * while others write. A stored hash may take all `free_bytes`, or its user
 * could not log in.
 */
static void
plan_passwords(
    uint64_t free_bytes, unsigned processors, struct memory_plan *plan)
{
	uint64_t room = free_bytes / 2;
	uint64_t hashes;

	plan->has_small_hashes = room < PASSWORD_BYTES;
	hashes = room /
	    (plan->has_small_hashes ? SMALL_PASSWORD_BYTES : PASSWORD_BYTES);
	plan->password_hashes =
	    (unsigned)u64_min(u64_max(1, hashes), u64_max(2, processors));
	plan->password_bytes_max = u64_max(free_bytes, SMALL_PASSWORD_BYTES);
}

/* Half of the processors are for the other port, storaged, and the host. */
struct node_resources
memory_plan_resources(
    const struct config *config, uint64_t inherited_bytes, unsigned processors)
{
	uint64_t limit = config_is(config, CONFIG_MEMORY_LIMIT, "auto")
	    ? inherited_bytes
	    : config_number(config, CONFIG_MEMORY_LIMIT);
	uint64_t by_memory =
	    1 + u64_excess(limit, minimum_of(config, 1)) / AUTO_WORKER_BYTES;

	return (struct node_resources){.memory_bytes = limit,
	    .processors = processors,
	    .auto_workers = (unsigned)u64_min(u64_max(1, processors / 2),
		u64_min(by_memory, AUTO_WORKERS_MAX))};
}

struct memory_plan
memory_plan_make(
    const struct config *config, const struct node_resources *resources)
{
	struct counts counts = count_workers(config, resources->auto_workers);
	uint64_t limit = resources->memory_bytes;
	struct memory_plan plan = {
	    .minimum_bytes = minimum_of(config, resources->auto_workers)};
	uint64_t resident;

	plan.memtable_bytes = fit(config, CONFIG_MAX_MEM_SIZE,
	    limit < plan.minimum_bytes ? SMALL_MEMTABLE_BYTES : UINT64_MAX);
	resident = plan_resident(
	    config, &counts, u64_excess(limit, plan.minimum_bytes), &plan);
	/* Large caches and memtables must not starve scripts. */
	if (config_is(config, CONFIG_MEMORY_LIMIT, "auto"))
		resident = u64_min(resident, limit / 2);
	plan.working_bytes = u64_max(u64_excess(limit, resident),
	    counts.frontends * FRONTEND_BUDGETS_BYTES_MIN);
	plan.frontend_bytes = plan.working_bytes / counts.frontends;
	plan.script_bytes = plan.working_bytes / counts.scripts;
	/* Indexing accompanies writes, so it gets only a part. */
	plan.indexer_bytes = u64_max(INDEXER_BYTES_MIN, plan.working_bytes / 6);
	plan.park_bytes =
	    fit(config, CONFIG_PARK_SIZE_MAX, plan.frontend_bytes / 8);
	plan.client_bytes =
	    fit(config, CONFIG_CLIENT_MEMORY, plan.frontend_bytes / 2);
	plan_passwords(
	    u64_excess(limit, resident), resources->processors, &plan);
	return plan;
}

enum status
memory_plan_check(const struct config *config, struct error *err)
{
	uint64_t minimum = lowest_limit(config);
	char name[CONFIG_NAME_BYTES_MAX];

	if (config_is(config, CONFIG_MEMORY_LIMIT, "auto") ||
	    config_number(config, CONFIG_MEMORY_LIMIT) >= minimum)
		return STATUS_OK;
	config_name(config, CONFIG_MEMORY_LIMIT, name);
	return error_set(err, STATUS_INVALID,
	    "%s is %s, but these settings need at least %" PRIu64
	    "MiB; raise it, or lower memory.max_mem_size, memory.cache_size "
	    "or the numbers of workers",
	    name, config_text(config, CONFIG_MEMORY_LIMIT),
	    (minimum + MIB - 1) / MIB);
}
