/*
 * shard_config - the configuration of an engine's modules: the resolved options
 * that the engine was opened with, and the paths of its files.
 *
 * Ownership  The engine's. It is filled in while the engine opens, and neither
 *            changes nor moves afterwards. Modules borrow it.
 */
#ifndef STORAGED_OPTIONS_SHARD_CONFIG_H
#define STORAGED_OPTIONS_SHARD_CONFIG_H

#include <stddef.h>

#include "common/base/status.h"
#include "common/engine/journal/journal.h"
#include "common/os/path.h"
#include "storaged/options/engine_options.h"

/* Memtables that may wait to be flushed, if there is memory for them. */
#define FROZEN_COUNT_MAX 8

struct shard_config {
	struct engine_options options; /* with the defaults filled in */
	char directory[PATH_BYTES_MAX]; /* DATA/shard-N */
	char runtime_directory[PATH_BYTES_MAX]; /* RUNTIME/shard-N */
	char journal_directory[PATH_BYTES_MAX];
	struct journal_options journal;
	size_t large_memtable_bytes; /* see write_load.h; at least the grown */
	size_t frozen_count_max; /* memtables that may wait to be flushed */
};

/* Fills in defaults and names. Looks at no file. */
void shard_config_init(
    struct shard_config *config, const struct engine_options *options);

/*
 * Reduces the sizes that do not fit on the disk or in the runtime directory.
 * The latter is often small: in a container, /dev/shm has 64 MiB by default.
 * Both directories must exist.
 */
enum status
shard_config_fit(struct shard_config *config, struct error *err) MUST_CHECK;

/* Returns how many journal segments to keep for reuse, at that size. */
unsigned shard_config_count_spares(
    const struct shard_config *config, size_t memtable_bytes);

#endif
