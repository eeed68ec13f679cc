/*
 * file_digest - a checksum of the data in an RDB file or a file of an AOF.
 *
 * The order of keys and of unordered elements, their encodings and the
 * auxiliary fields do not count. So a file keeps its digest when Redis loads it
 * and saves it again. Commands and malformed files count byte by byte.
 *
 * Failure  STATUS_SHUTDOWN: SIGTERM or SIGINT has arrived.
 */
#ifndef WORKERS_LAUNCHER_FILE_DIGEST_H
#define WORKERS_LAUNCHER_FILE_DIGEST_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/store/store_identity.h"

#define FILE_DIGEST_ID_BYTES (2 * STORE_ID_BYTES + 1)

struct file_digest {
	uint64_t sum; /* 0 for an empty file */
	/* As recorded before 0.6.0, when a document counted by its size. */
	uint64_t older_sum;
	int64_t created_s; /* when Redis began its RDB part; 0: unknown */
	bool is_rdb; /* a whole RDB file, with no commands after it */
	bool is_export; /* and by kvstore, not by Redis */
	char store_id[FILE_DIGEST_ID_BYTES]; /* of an export; "" before 0.5.0 */
};

enum status file_digest_read(
    const char *path, struct file_digest *out, struct error *err) MUST_CHECK;

/*
 * Checks if two RDB files have the same keys and values at `now_ms`. Ignores
 * what the replay of an AOF does not reproduce exactly: deadlines of keys and
 * fields, consumer groups, and the registers of a HyperLogLog.
 */
enum status file_digest_compare(const char *first, const char *second,
    uint64_t now_ms, bool *is_equal, struct error *err) MUST_CHECK;

#endif
