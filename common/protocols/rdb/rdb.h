/*
 * rdb - sizes and strings as an RDB file has them, and so a DUMP.
 *
 * Strings are written as they are, or as the integers that they say; they are
 * read compressed, too.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_H
#define COMMON_PROTOCOLS_RDB_RDB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct rdb_input;

void rdb_append_size(struct buffer *out, uint64_t size);
void rdb_append_string(struct buffer *out, struct slice string);

/* Like rdb_append_string(), but never as an integer: for internal data. */
void rdb_append_bytes(struct buffer *out, struct slice bytes);

/* The input that remains to be read. */
struct rdb {
	struct slice rest; /* of it in memory */
	struct rdb_input *input; /* from where more comes; NULL: that is all */
	uint64_t
	    large_bytes; /* of a string that was passed over; 0: none was */
};

/* The result of reading the next item of a sequence. */
enum rdb_found {
	RDB_ITEM,
	RDB_END,
	RDB_WRONG, /* malformed input */
};

/* All of these return false on malformed input. */
bool rdb_take_size(struct rdb *rdb, uint64_t *out);
bool rdb_skip_sizes(struct rdb *rdb, unsigned count);

/* Returns true if the input continues with these bytes, and takes none. */
bool rdb_continues_with(struct rdb *rdb, struct slice bytes);

/* Takes some bytes, which are borrowed until the next call. */
bool rdb_take_bytes(struct rdb *rdb, size_t size, struct slice *out);
bool rdb_skip_bytes(struct rdb *rdb, uint64_t size);

/* Appends the string; one over `bytes_max` is passed over. */
bool rdb_take_string(struct rdb *rdb, size_t bytes_max, struct buffer *out);
bool rdb_skip_string(struct rdb *rdb);

#endif
