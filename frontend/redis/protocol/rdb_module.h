/*
 * rdb_module - the values of Redis modules in an RDB file or a DUMP.
 *
 * Such a value is an ID, which has the name of its type and an encoding, and a
 * sequence of tagged parts. So it can be skipped without its module. The values
 * of our own modules (common/types/value_module.h) have one part, a string.
 */
#ifndef FRONTEND_REDIS_PROTOCOL_RDB_MODULE_H
#define FRONTEND_REDIS_PROTOCOL_RDB_MODULE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/types/value_type.h"
#include "frontend/redis/protocol/rdb.h"

#define RDB_MODULE_NAME_BYTES 10 /* with the NUL */

void rdb_module_name(uint64_t id, char out[RDB_MODULE_NAME_BYTES]);

/* Returns false unless one of our modules reads the values with this ID. */
bool rdb_module_find(uint64_t id, enum value_type *out);

/* Appends the ID and the parts of a value for which value_is_known() holds. */
void rdb_module_append(struct buffer *out, struct slice value);

/*
 * Reads the parts after an ID that rdb_module_find() accepts, and appends the
 * inline value. One of over `bytes_max` sets rdb->large_bytes, as a string
 * does. One that its module refuses sets *refusal; the input can be read on in
 * both cases. Returns false on malformed input.
 */
bool rdb_module_take(struct rdb *rdb, uint64_t id, size_t bytes_max,
    struct buffer *out, struct error *refusal);

/* Skips the parts of any module. Returns false on malformed input. */
bool rdb_module_skip(struct rdb *rdb);

/* The same. *is_empty says whether all parts, if any, are counts of zero. */
bool rdb_module_skip_data(struct rdb *rdb, bool *is_empty);

#endif
