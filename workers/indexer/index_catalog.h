/*
 * index_catalog - the indexes that the store defines, and those that only have
 * segments. The latter are kept for a minute, in case they are defined again.
 *
 * After FT.ALTER the earlier index keeps following the store, as the
 * predecessor of the new one, until that is built.
 */
#ifndef WORKERS_INDEXER_INDEX_CATALOG_H
#define WORKERS_INDEXER_INDEX_CATALOG_H

#include "workers/indexer/routes.h"

struct index_catalog {
	struct index_shared *shared;
	struct name_table indexes; /* of struct index */
	struct name_table names; /* of the defined ones, by database */
	struct routes routes;
	uint64_t hash_seed;
	uint64_t load_count;
	uint64_t start_sequence; /* the first write after this process began */
};

/* Finds the segments in the directory, without reading them. */
void
index_catalog_init(struct index_catalog *catalog, struct index_shared *shared);
void index_catalog_deinit(struct index_catalog *catalog);

/* Returns NULL unless the index has this definition now. */
struct index *index_catalog_find(const struct index_catalog *catalog,
    unsigned database, struct slice name, uint64_t definition_hash);

/* For an index that was found earlier. FT.ALTER does not drop it. */
bool index_catalog_has_dropped(
    const struct index_catalog *catalog, const struct index *index);

/*
 * These read all definitions, or one key of the system database, from the view.
 */
enum status
index_catalog_load(struct index_catalog *catalog, struct error *err) MUST_CHECK;
enum status index_catalog_load_key(struct index_catalog *catalog,
    struct slice key, struct error *err) MUST_CHECK;

/* Makes all keys pending, and discards the segments of another lineage. */
void index_catalog_reconcile(struct index_catalog *catalog);

/* Call once a second while the definitions are known. */
void index_catalog_tick(struct index_catalog *catalog);

#endif
