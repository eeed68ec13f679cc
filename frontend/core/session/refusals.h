/*
 * refusals - the ACL denials of this process. ACL LOG merges those of all
 * processes of the port.
 *
 * A repeated denial only increments a count. No secret is kept.
 *
 * Limits     REFUSALS_MAX. The oldest is evicted first.
 */
#ifndef FRONTEND_CORE_SESSION_REFUSALS_H
#define FRONTEND_CORE_SESSION_REFUSALS_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/log/log.h"
#include "common/net/stream.h"
#include "common/protocols/access/rights.h"
#include "common/protocols/access/user.h"

#define REFUSALS_MAX 128u
#define REFUSAL_OBJECT_BYTES_MAX 64u

enum refusal_context {
	REFUSED_ALONE,
	REFUSED_IN_MULTI,
	REFUSED_IN_SCRIPT,
};

struct refusal {
	enum access access; /* the missing permission */
	enum refusal_context context;
	char name[USER_NAME_BYTES_MAX + 1];
	char object[REFUSAL_OBJECT_BYTES_MAX]; /* command, or key prefix */
	size_t object_size;
	char peer[STREAM_PEER_BYTES_MAX]; /* of the most recent client */
	uint64_t session; /* that client's connection number */
	uint64_t count;
	uint64_t last_ns; /* on the loop's clock */
};

struct identity;

/* Zeroed: none. */
struct refusals {
	struct refusal all[REFUSALS_MAX]; /* the newest first */
	size_t count;
	struct log_limiter limiter;
};

/*
 * Records a denial, unless it must still be checked against the cluster's
 * latest state. `name` need not be that of an existing user.
 */
void refusals_note(const struct identity *identity, enum access access,
    enum refusal_context context, struct slice object, struct slice name);

/*
 * Appends all that there are, for refusals_join(). `number_base` is added to
 * the numbers of connections.
 */
void refusals_encode(
    const struct refusals *refusals, uint64_t number_base, struct buffer *out);

/* Merges concatenated encoded logs into one. */
void refusals_join(struct refusals *refusals, struct slice encoded);

#endif
