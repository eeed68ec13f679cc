/*
 * type_rdb - the table of operations of each type for RDB files and DUMP
 * payloads.
 *
 * Redis refuses a payload of a newer RDB version than its own, and accepts all
 * older ones. So each value is written in the oldest form that preserves it.
 * Streams are in dump_stream.c. The other types share type_rdb.c. rdb_value.c
 * lists the many forms that are only read.
 *
 * A string or an opaque value is passed as a struct packed with a count of 0,
 * whose `elements` are the whole inline value.
 */
#ifndef COMMON_PROTOCOLS_RDB_TYPE_RDB_H
#define COMMON_PROTOCOLS_RDB_TYPE_RDB_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/value_type.h"
#include "common/protocols/rdb/rdb_types.h"

/* RDB versions, by the release of Redis that introduced them. */
#define RDB_VERSION_2_6 6
#define RDB_VERSION_4_0 8 /* binary scores, and modules */
#define RDB_VERSION_5_0 9 /* streams */
#define RDB_VERSION_7_0 10 /* counters of deleted stream entries */
#define RDB_VERSION_7_2 11 /* the active-time of consumers */
#define RDB_VERSION_7_4 12 /* deadlines of hash fields */

/* The data that follows each member. */
enum rdb_element_value {
	RDB_ELEMENT_NO_VALUE,
	RDB_ELEMENT_STRING,
	RDB_ELEMENT_SCORE,
};

struct type_rdb {
	/*
	 * Appends the RDB type and the value, and returns the RDB version that
	 * they need. Omits metadata that needs more than `version_max`.
	 */
	uint8_t (*append)(
	    struct packed value, uint8_t version_max, struct buffer *out);
	/*
	 * Appends a part of a value, after its type and its count, and without
	 * deadlines. NULL for a stream.
	 */
	void (*append_part)(struct packed part, struct buffer *out);
	/* The oldest form that is written. */
	enum rdb_type number;
	uint8_t version;
	enum rdb_element_value element_value;
};

/* Like append_part(), for RDB_HASH_TIMED with this earliest deadline. */
void type_rdb_append_timed_fields(
    struct packed part, uint64_t first_ms, struct buffer *out);

#define TYPE(type, number, module, name) \
	extern const struct type_rdb module##_rdb;
ELEMENT_ENCODINGS(TYPE)
#undef TYPE

/* The type must be one that type_rdb_open() or rdb_value.h has returned. */
const struct type_rdb *type_rdb(enum value_type type);

/* Opens an inline value for its table. Returns false unless it is known. */
bool
type_rdb_open(enum value_type type, struct slice value, struct packed *out);

#endif
