/*
 * import_rdb - converts an RDB file of Redis or a compatible server to
 * writes.
 *
 * A large value takes several consecutive writes. If it turns out to be invalid
 * partway through, the last write deletes the key.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_RDB_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_RDB_H

#include <stdbool.h>
#include <stdint.h>

#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/migrate/formats/import_item.h"
#include "common/protocols/rdb/rdb_file.h"

struct import_rdb;
struct index_list;

struct import_rdb_options {
	/*
	 * Hash fields that have expired by then are left out. With 0 their
	 * deadlines are held instead (kvctl/migrate/target/deadline.h).
	 */
	uint64_t now_ms;
	bool is_at_once; /* each value is one write, as a condition needs */
	/* Selects the keys whose losses count; NULL: all. 0: no deadline. */
	bool (*has_key)(const void *context, uint64_t database,
	    struct slice key, uint64_t deadline_ms);
	const void *context;
	bool is_keys_only; /* only the losses of keys count */
	struct index_list *indexes; /* gets the search indexes; may be NULL */
};

/* Whether there is such a file, by its beginning. */
bool import_rdb_detect(const char *path);

/* Gets the bytes from `read`, as in rdb_input.h. */
struct import_rdb *
import_rdb_create(enum status (*read)(void *context, uint8_t *bytes,
		      size_t size, size_t *got, struct error *err),
    void *context, const struct import_rdb_options *options);

/* NULL is allowed. */
void import_rdb_close(struct import_rdb *rdb);

/* NOTHING: that was all. */
enum import_found import_rdb_next(
    struct import_rdb *rdb, struct frame_request *out, struct error *err);

/* Its line is where the key begins that was found last, or the damage. */
struct import_offset import_rdb_place(const struct import_rdb *rdb);

/* Returns true if the file says that it has only a part of a store. */
bool import_rdb_is_part(const struct import_rdb *rdb);

/* Returns a summary of the file's contents read so far. */
const struct import_contents *import_rdb_contents(struct import_rdb *rdb);

#endif
