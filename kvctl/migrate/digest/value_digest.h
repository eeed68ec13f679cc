/*
 * value_digest - compares a value on two servers by a digest of their replies.
 *
 * The digest ignores the order of a hash or a set, the encoding of a
 * HyperLogLog, and the digits of a score. Of a consumer group it covers the
 * name, the last delivered id, and the pending entries with their owners. A
 * source does not replicate all changes of times, counters and idle consumers.
 * For documents, see document_digest.h.
 */
#ifndef KVCTL_MIGRATE_DIGEST_VALUE_DIGEST_H
#define KVCTL_MIGRATE_DIGEST_VALUE_DIGEST_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/client/redis/redis_reply.h"

/* The replies to TYPE. */
enum value_kind {
	KIND_NONE,
	KIND_STRING,
	KIND_LIST,
	KIND_SET,
	KIND_ZSET,
	KIND_HASH,
	KIND_STREAM,
	KIND_JSON,
	KIND_OTHER, /* another module's */
	KIND_COUNT,
};

enum value_kind value_kind_of(struct slice type);
const char *value_kind_name(enum value_kind kind);

enum value_read {
	READ_LENGTH,
	READ_SUMMARY, /* the length, or the list of a stream's groups */
	READ_ELEMENTS,
	READ_ALL, /* with field deadlines, or consumer groups (Redis 6.0) */
	READ_COUNT,
};

/* Returns the command for redis_client_send_on(). */
const char *value_kind_command(enum value_kind kind, enum value_read read);

/* `is_held`: the reply is the node's, whose field deadlines are delayed. */
uint64_t value_digest(enum value_kind kind, enum value_read read,
    const struct redis_reply *reply, bool is_held);

#endif
