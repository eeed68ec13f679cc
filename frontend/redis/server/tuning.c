#include "frontend/redis/server/tuning.h"

#include "common/base/word.h"
#include "common/handover/state_coder.h"

#define NAME_BYTES_MAX 64

#define FLAG(name, initial)                            \
	{                                              \
		name, TUNING_FLAG, initial, 0, 1, NULL \
	}
#define INTEGER(name, initial, min, max)                      \
	{                                                     \
		name, TUNING_INTEGER, initial, min, max, NULL \
	}
#define COUNT(name, initial, old_name)                                \
	{                                                             \
		name, TUNING_INTEGER, initial, 0, INT64_MAX, old_name \
	}
#define MEMORY(name, initial, old_name)                              \
	{                                                            \
		name, TUNING_MEMORY, initial, 0, INT64_MAX, old_name \
	}

/* The initial values are Redis's defaults. */
static const struct tuning_parameter parameters[] = {
    INTEGER("active-defrag-cycle-max", 25, 1, 99),
    INTEGER("active-defrag-cycle-min", 1, 1, 99),
    MEMORY("active-defrag-ignore-bytes", 100 << 20, NULL),
    COUNT("active-defrag-max-scan-fields", 1000, NULL),
    INTEGER("active-defrag-threshold-lower", 10, 0, 1000),
    INTEGER("active-defrag-threshold-upper", 100, 0, 1000),
    INTEGER("active-expire-effort", 1, 1, 10),
    FLAG("activedefrag", 0),
    FLAG("activerehashing", 1),
    FLAG("aof-load-truncated", 1),
    FLAG("aof-rewrite-incremental-fsync", 1),
    FLAG("aof-use-rdb-preamble", 1),
    MEMORY("auto-aof-rewrite-min-size", 64 << 20, NULL),
    INTEGER("auto-aof-rewrite-percentage", 100, 0, INT32_MAX),
    FLAG("dynamic-hz", 1),
    COUNT("hash-max-listpack-entries", 512, "hash-max-ziplist-entries"),
    MEMORY("hash-max-listpack-value", 64, "hash-max-ziplist-value"),
    MEMORY("hll-sparse-max-bytes", 3000, NULL),
    INTEGER("hz", 10, 0, INT32_MAX),
    FLAG("jemalloc-bg-thread", 1),
    FLAG("lazyfree-lazy-eviction", 0),
    FLAG("lazyfree-lazy-expire", 0),
    FLAG("lazyfree-lazy-server-del", 0),
    FLAG("lazyfree-lazy-user-del", 0),
    FLAG("lazyfree-lazy-user-flush", 0),
    INTEGER("lfu-decay-time", 1, 0, INT32_MAX),
    INTEGER("lfu-log-factor", 10, 0, INT32_MAX),
    INTEGER("list-compress-depth", 0, 0, INT32_MAX),
    {"list-max-listpack-size", TUNING_INTEGER, -2, INT32_MIN, INT32_MAX,
	"list-max-ziplist-size"},
    INTEGER("maxmemory-eviction-tenacity", 10, 0, 100),
    INTEGER("maxmemory-samples", 5, 1, INT32_MAX),
    FLAG("no-appendfsync-on-rewrite", 0),
    FLAG("rdb-save-incremental-fsync", 1),
    FLAG("rdbcompression", 1),
    MEMORY("repl-backlog-size", 1 << 20, NULL),
    COUNT("repl-backlog-ttl", 3600, NULL),
    FLAG("repl-diskless-sync", 1),
    INTEGER("repl-diskless-sync-delay", 5, 0, INT32_MAX),
    {"replica-lazy-flush", TUNING_FLAG, 0, 0, 1, "slave-lazy-flush"},
    COUNT("set-max-intset-entries", 512, NULL),
    COUNT("set-max-listpack-entries", 128, NULL),
    MEMORY("set-max-listpack-value", 64, NULL),
    FLAG("stop-writes-on-bgsave-error", 1),
    MEMORY("stream-node-max-bytes", 4096, NULL),
    COUNT("stream-node-max-entries", 100, NULL),
    COUNT("zset-max-listpack-entries", 128, "zset-max-ziplist-entries"),
    MEMORY("zset-max-listpack-value", 64, "zset-max-ziplist-value"),
};

#define PARAMETERS (sizeof(parameters) / sizeof(parameters[0]))

_Static_assert(PARAMETERS <= TUNING_PARAMETERS_MAX, "each has a value");

const struct tuning_parameter *
tuning_at(size_t index)
{
	return index < PARAMETERS ? &parameters[index] : NULL;
}

const struct tuning_parameter *
tuning_find(struct slice name)
{
	for (size_t i = 0; i < PARAMETERS; i++)
		if (slice_is_word(name, parameters[i].name) ||
		    (parameters[i].old_name != NULL &&
			slice_is_word(name, parameters[i].old_name)))
			return &parameters[i];
	return NULL;
}

int64_t
tuning_get(
    const struct tuning *tuning, const struct tuning_parameter *parameter)
{
	return tuning->is_set[parameter - parameters]
	    ? tuning->values[parameter - parameters]
	    : parameter->initial;
}

void
tuning_set(struct tuning *tuning, const struct tuning_parameter *parameter,
    int64_t value)
{
	tuning->is_set[parameter - parameters] = true;
	tuning->values[parameter - parameters] = value;
}

static void
encode_values(const struct tuning *tuning, struct state_coder *coder)
{
	for (size_t i = 0; i < PARAMETERS; i++) {
		if (!tuning->is_set[i])
			continue;
		(void)state_flag(coder, true);
		(void)state_bytes(
		    coder, slice_of_string(parameters[i].name), NAME_BYTES_MAX);
		(void)state_number(
		    coder, (uint64_t)tuning->values[i], UINT64_MAX);
	}
	(void)state_flag(coder, false);
}

/* Values are passed by name, because another build may have another table. */
static void
decode_values(struct tuning *tuning, struct state_coder *coder)
{
	while (state_flag(coder, false)) {
		const struct tuning_parameter *parameter = tuning_find(
		    state_bytes(coder, SLICE_EMPTY, NAME_BYTES_MAX));
		int64_t value = (int64_t)state_number(coder, 0, UINT64_MAX);

		if (state_is_restoring(coder) && parameter != NULL &&
		    value >= parameter->min && value <= parameter->max)
			tuning_set(tuning, parameter, value);
	}
}

void
tuning_code(struct tuning *tuning, struct state_coder *coder)
{
	if (coder->is_decoding)
		decode_values(tuning, coder);
	else
		encode_values(tuning, coder);
}
