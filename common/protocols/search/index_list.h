/*
 * index_list - the indexes of a store or of a file, each as a script
 * (index_script.h) with its database.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_INDEX_LIST_H
#define COMMON_PROTOCOLS_SEARCH_INDEX_LIST_H

#include "common/base/buffer.h"
#include "common/base/status.h"

struct listed_index {
	uint8_t database;
	uint8_t is_module_data; /* RediSearch has saved it */
	struct slice name;
	struct slice script;
};

/* Zeroed, it is empty. */
struct index_list {
	struct buffer bytes; /* for index_list_next() */
	uint64_t count;
	struct buffer aliases; /* of the catalog, for the indexes that follow */
};

void index_list_deinit(struct index_list *list);

void index_list_add(struct index_list *list, const struct listed_index *index);

/* The same for a script from a file. The name is empty if that is corrupt. */
void index_list_add_script(
    struct index_list *list, uint8_t database, struct slice script);

/*
 * Adds an entry of a store's catalog (../schema/catalog_key.h). Entries must
 * come in the order of their keys. Returns CORRUPT for a malformed definition.
 */
enum status index_list_add_stored(struct index_list *list, struct slice key,
    struct slice value, struct error *err) MUST_CHECK;

/* Consumes the first index of a list's bytes. Returns false at the end. */
bool index_list_next(struct slice *bytes, struct listed_index *out);

/* Returns the script of the index with that name and database, or none. */
struct slice
index_list_find(const struct index_list *list, const struct listed_index *like);

#endif
