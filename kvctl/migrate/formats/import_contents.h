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

#define IMPORT_MODULES_MAX 16u
#define IMPORT_WRITER_BYTES 80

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
	struct import_module {
		char name[RDB_MODULE_NAME_BYTES];
		uint64_t keys;
	} modules[IMPORT_MODULES_MAX + 1]; /* up to one without keys */
	uint64_t lost_libraries; /* whose code is unavailable */
	uint64_t module_data; /* that belongs to no key */
	struct redisearch_losses lost_indexes; /* a part of that */
};

void
import_contents_add_module(struct import_contents *contents, const char *name);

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
