/*
 * import_contents - a summary of an RDB file, including the parts that are not
 * imported.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_CONTENTS_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_CONTENTS_H

#include <stdint.h>
#include <stdio.h>

#include <jansson.h>

#include "common/base/status.h"
#include "common/base/limits.h"
#include "common/engine/types/value_type.h"
#include "common/protocols/rdb/rdb_file.h"
#include "common/protocols/search/redisearch_rdb.h"

#define IMPORT_TYPES_MAX 16u
#define IMPORT_EXAMPLE_BYTES 60
#define IMPORT_WRITER_BYTES 80

struct import_lost_keys {
	uint64_t count;
	uint8_t first[IMPORT_EXAMPLE_BYTES]; /* its beginning */
	size_t first_size;
};

struct import_contents {
	unsigned version; /* of the format */
	char writer[IMPORT_WRITER_BYTES]; /* "redis-ver 7.0.15", or "" */
	uint64_t size; /* of the RDB part ... */
	bool has_commands; /* ... which is followed by others, as in an AOF */
	int stream_database; /* selected after a replica's full sync */
	uint64_t keys[DATABASE_MAX + 1][VALUE_TYPE_MAX + 1];
	bool has_field_deadlines;
	uint64_t libraries; /* of functions */
	uint64_t indexes;

	/* Keys and others that do not come along. */
	struct import_lost_type {
		char name[RDB_TYPE_NAME_BYTES];
		struct import_lost_keys keys;
	} modules[IMPORT_TYPES_MAX + 1], /* each up to one without keys */
	    types[IMPORT_TYPES_MAX + 1];
	struct import_lost_keys member_deadlines; /* the members are imported */
	struct import_lost_keys flags; /* and so are these keys */
	uint64_t lost_libraries; /* whose code is unavailable */
	uint64_t module_data; /* that belongs to no key */
	struct redisearch_losses lost_indexes; /* a part of that */

	/* These are only named. Redis itself may drop them at any time. */
	uint64_t cached_scripts;
	struct import_lost_keys producers; /* streams with recent XADD IDMP */
	char unknown_field[RDB_FIELD_NAME_BYTES];
};

void import_lost_keys_add(struct import_lost_keys *keys, struct slice key);

/* Counts the current key of a file, whose value was skipped. */
void import_contents_add_skipped(
    struct import_contents *contents, const struct rdb_file *file);

/*
 * For people, as lines: all of it, or what does not come along; and for
 * programs.
 */
void import_contents_print(const struct import_contents *contents);
void import_contents_print_losses(
    const struct import_contents *contents, FILE *file);
json_t *import_contents_json(const struct import_contents *contents);

/*
 * Returns INVALID if anything is not imported whose loss the user has not
 * accepted. `skipped` is the value of --skip, or NULL. The error names the
 * losses, and the value of --skip that accepts them.
 */
enum status import_contents_check_losses(const struct import_contents *contents,
    const char *skipped, struct error *err) MUST_CHECK;

#endif
