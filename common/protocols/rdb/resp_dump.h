/*
 * resp_dump - the payload of Redis's DUMP and RESTORE: an RDB object, followed
 * by its version and a 64-bit CRC.
 *
 * A value is written for the oldest Redis that can represent all of it:
 * strings, lists, sets and hashes for 2.6, sorted sets for 4.0, streams for
 * 5.0, or 7.0 if they have lost entries. The version of a payload also says
 * whose type numbers it has (rdb_types.h).
 */
#ifndef COMMON_PROTOCOLS_RDB_RESP_DUMP_H
#define COMMON_PROTOCOLS_RDB_RESP_DUMP_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/value_type.h"

#define RESP_DUMP_ANY_VERSION UINT8_MAX
#define RESP_DUMP_FOOTER_BYTES 10u /* version and CRC */

/*
 * Omits the metadata that a reader of RDB `version_max` would refuse. Returns
 * false, and appends nothing, unless value_is_known().
 */
bool resp_dump_encode(uint8_t version_max, enum value_type type,
    struct slice value, struct buffer *out);

/* Makes the checksum of a dump of `size` bytes, more than it takes, right. */
void resp_dump_sign(uint8_t *dump, size_t size);

/* The dump must have at least RESP_DUMP_FOOTER_BYTES. */
unsigned resp_dump_version(struct slice dump);

/*
 * Appends a string or an inline opaque value, of at most `bytes_max`, or the
 * mutation that makes a collection (elements.h). The text of an error is that
 * of Redis. LIMITED: Redis would take the value, but it is too large.
 */
enum status resp_dump_decode(struct slice dump, size_t bytes_max,
    enum value_type *type, struct buffer *out, struct error *err) MUST_CHECK;

/*
 * If a valid dump is of a hash with field deadlines, appends a dump with those
 * delayed by `hold_ms`, as in rdb_value.h, and returns true.
 */
bool
resp_dump_hold_fields(struct slice dump, uint64_t hold_ms, struct buffer *out);

#endif
