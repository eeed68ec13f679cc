/*
 * rdb_module - the values of Redis modules in an RDB file or a DUMP.
 *
 * Such a value is an ID, which has the name of its type and an encoding, and a
 * sequence of tagged parts. So it can be skipped without its module. The values
 * of our own modules (common/engine/types/value_module.h) have one part, a
 * string.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_MODULE_H
#define COMMON_PROTOCOLS_RDB_RDB_MODULE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/types/value_type.h"
#include "common/protocols/rdb/rdb.h"

#define RDB_MODULE_NAME_BYTES 10 /* with the NUL */

void rdb_module_name(uint64_t id, char out[RDB_MODULE_NAME_BYTES]);

/* Returns the ID with which the values of an opaque type are written. */
uint64_t rdb_module_id(enum value_type type);

/* Returns false unless one of our modules reads the values with this ID. */
bool rdb_module_find(uint64_t id, enum value_type *out);

/* Appends the ID and the parts of a value for which value_is_known() holds. */
void rdb_module_append(struct buffer *out, struct slice value);

/*
 * A placeholder stands for a value of the RDB type `number` that could not be
 * read. It is a module's value without parts, so any reader can skip it.
 */
void rdb_module_append_placeholder(struct buffer *out, uint8_t number);
bool rdb_module_is_placeholder(uint64_t id, uint8_t *number);

/*
 * Reads the parts after an ID that rdb_module_find() accepts, and appends the
 * inline value. One of over `bytes_max` sets rdb->large_bytes, as a string
 * does. One that its module refuses sets *refusal; the input can be read on in
 * both cases. Returns false on malformed input.
 */
bool rdb_module_take(struct rdb *rdb, uint64_t id, size_t bytes_max,
    struct buffer *out, struct error *refusal);

/* The same for only the string that the module has saved, without tags. */
bool rdb_module_take_saved(struct rdb *rdb, uint64_t id, size_t bytes_max,
    struct buffer *out, struct error *refusal);

/* Skips the parts of any module. Returns false on malformed input. */
bool rdb_module_skip(struct rdb *rdb);

/* Reads the parts of another module's data in order. */
struct rdb_module_reader {
	struct rdb *rdb;
	char name[RDB_MODULE_NAME_BYTES];
	unsigned encoding;
	/* A part was not as expected. All further ones read as 0, or empty. */
	bool has_failed;
	uint64_t next; /* the tag of the next part */
};

void rdb_module_reader_init(
    struct rdb_module_reader *reader, struct rdb *rdb, uint64_t id);
uint64_t rdb_module_take_integer(struct rdb_module_reader *reader);
double rdb_module_take_double(struct rdb_module_reader *reader);

/* Replaces `out`. A string of over `bytes_max` is a failure. */
void rdb_module_take_string(
    struct rdb_module_reader *reader, size_t bytes_max, struct buffer *out);

/* Returns true if all parts were taken without a failure. */
bool rdb_module_is_complete(const struct rdb_module_reader *reader);

/*
 * Skips the remaining parts. *is_empty says whether all of those, if any, are
 * counts of zero. Returns false on malformed input.
 */
bool rdb_module_skip_rest(struct rdb_module_reader *reader, bool *is_empty);

#endif
