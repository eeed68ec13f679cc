/*
 * adoption - puts another replica's tables in the place of a store's own.
 *
 * A checkpoint of the other one was copied to a folder: its first manifest,
 * and its tables, which have got numbers of this store there
 * (common/engine/lsm/table/table_renumber.h). They are linked in beside the
 * tables that are current, and a new manifest, switched to by a rename, says
 * that they are the store. The next opening does the rest, as after any crash:
 * readers go on in the view they have until there is a new one, and tables
 * that no manifest names are removed then.
 *
 * Durability  On STATUS_OK the store is the other's; after a crash at any
 *             point it is either the old one or the new one.
 * Failure     With a refusal nothing has changed, and the store may be opened
 *             as it was. Any status but OK: which it is nobody knows, and the
 *             next opening finds out.
 * Threads     Any; nobody has the store open.
 */
#ifndef STORAGED_ADOPTION_ADOPTION_H
#define STORAGED_ADOPTION_ADOPTION_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/os/file_system.h"
#include "common/os/path.h"

struct shard_config;

/* A table, as it is called where it came from, and here. */
struct adopted_table {
	uint64_t source_number;
	uint64_t seal; /* see common/engine/lsm/table/table_renumber.h */
	uint64_t number;
};

struct adoption {
	const char *folder;
	const uint8_t *source_id; /* 16 bytes: of the store it was made from */
	/* All that its manifest names, by source_number. */
	const struct adopted_table *tables;
	size_t table_count;
	/* Of the replicated log, the last entry in it. */
	uint64_t applied_index;
	uint64_t applied_term;
	uint64_t sequence_min; /* readers have been shown as much */
};

enum status adoption_perform(const struct shard_config *config,
    const struct adoption *adoption, struct error *refusal,
    struct error *err) MUST_CHECK;

/*
 * Puts a replica's store that cannot be opened out of the way, so that the node
 * begins with an empty one: what the store held, the replicated log and the
 * other replicas have. The shard's folder is renamed, to `out`: nothing is
 * removed until somebody has looked into it. CONFLICT if there is one of that
 * name already: a store that is damaged again is not to take the place of what
 * may be the last of the first one.
 */
enum status
adoption_put_aside(struct file_system *fs, const char *data_directory,
    unsigned shard, char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/*
 * The same for one that has other entries than the majority, as the replicator
 * has noted in the file "diverged" (replicator/FORMAT.md). It goes into a data
 * directory of its own, `out`, once for each time. NOT_FOUND if there is
 * nothing to be done.
 */
enum status
adoption_put_diverged_aside(struct file_system *fs, const char *data_directory,
    unsigned shard, char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

#endif
