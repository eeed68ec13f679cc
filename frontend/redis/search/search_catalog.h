/*
 * search_catalog - reads indexes and aliases from the store, and checks who may
 * use them. It knows no protocol.
 *
 * The caller refreshes the reader. A read may block on the disk, unless the
 * caller sets `never_blocks`. It then fails with STATUS_COLD.
 *
 * Ownership  Results live in the catalog's arena, until it is deinitialized.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SEARCH_SEARCH_CATALOG_H
#define FRONTEND_REDIS_SEARCH_SEARCH_CATALOG_H

#include "common/base/arena.h"
#include "common/base/status.h"
#include "common/protocols/search/catalog_key.h"

struct key_reader;
struct user;

/* The caller sets the fields before `memory`, and zeroes that. */
struct search_catalog {
	struct key_reader *reader;
	uint8_t database;
	bool never_blocks;
	struct arena memory;
};

struct catalog_entry {
	struct slice name;
	struct slice key; /* in the system database */
	struct slice value;
	uint64_t sequence; /* 0: there is no such entry */
};

/* The last count of one kind, for search_catalog_check_room(). Zeroed: none. */
struct catalog_count {
	uint64_t count;
	uint64_t sequence; /* of the store */
};

void search_catalog_deinit(struct search_catalog *catalog);

enum status
search_catalog_find(struct search_catalog *catalog, enum catalog_kind kind,
    struct slice name, struct catalog_entry *out, struct error *err) MUST_CHECK;

/* Finds an index by its name or by an alias. */
enum status search_catalog_resolve(struct search_catalog *catalog,
    struct slice name, struct catalog_entry *out, struct error *err) MUST_CHECK;

/* The entry is borrowed for the length of the call. */
typedef void
search_catalog_visit_fn(void *context, const struct catalog_entry *entry);

/* Visits the database's entries of one kind, in the order of their names. */
enum status search_catalog_list(struct search_catalog *catalog,
    enum catalog_kind kind, search_catalog_visit_fn *visit, void *context,
    struct error *err) MUST_CHECK;

/* INVALID if all databases together have SEARCH_INDEXES_MAX of this kind. */
enum status search_catalog_check_room(struct search_catalog *catalog,
    enum catalog_kind kind, struct catalog_count *last,
    struct error *err) MUST_CHECK;

/* INVALID if other shards have keys of the database, or are getting some. */
enum status search_catalog_check_whole(
    const struct search_catalog *catalog, struct error *err) MUST_CHECK;

/*
 * Returns true if the user has the rights (KEY_READ, KEY_WRITE) on all keys
 * that a stored definition covers.
 */
bool search_catalog_allows(const struct search_catalog *catalog,
    const struct user *user, struct slice definition, unsigned rights);

#endif
