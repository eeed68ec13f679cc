/*
 * redis_files - finds the RDB file and the AOF in the working directory, and
 * describes their contents and their age.
 *
 * Failure  STATUS_SHUTDOWN: SIGTERM or SIGINT has arrived. An unreadable file
 *          is not a failure; its stamp replaces its digest.
 */
#ifndef WORKERS_LAUNCHER_REDIS_FILES_H
#define WORKERS_LAUNCHER_REDIS_FILES_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "workers/launcher/translation.h"

#define NS_PER_MS INT64_C(1000000)
#define NS_PER_SECOND INT64_C(1000000000)

enum source_kind {
	SOURCE_RDB,
	SOURCE_AOF,
	SOURCE_KINDS,
};

/* The RDB file, or all files of the AOF. Times are nanoseconds since 1970. */
struct source {
	const char *path; /* NULL: there is none */
	uint64_t stamp; /* changes whenever a file is written or copied */
	int64_t modified_ns; /* of the newest file */
	/* The AOF of Redis 6, if it is newer than the directory at `path`. */
	const char *newer_file;

	/* Set by redis_files_read(). */
	uint64_t digest;
	uint64_t older_digest; /* by file_digest.older_sum */
	int64_t created_ns; /* as stated in the newest RDB part; 0: unknown */
	/* The modification time of an RDB file that contradicts it; or 0. */
	int64_t copied_ns;
	bool is_own; /* all its data was exported from the store */
};

/* Fills the fields that need no file to be read. */
void redis_files_find(
    const struct translation *translation, struct source out[SOURCE_KINDS]);

/*
 * Fills all fields. `store_id` is NULL without a store. With `is_old_store`,
 * exports that name no store also count as its own.
 */
enum status redis_files_read(const struct translation *translation,
    const char *store_id, bool is_old_store, struct source out[SOURCE_KINDS],
    struct error *err) MUST_CHECK;

static inline int64_t
redis_files_time_ns(struct timespec time)
{
	return (int64_t)((uint64_t)time.tv_sec * NS_PER_SECOND +
	    (uint64_t)time.tv_nsec);
}

#endif
