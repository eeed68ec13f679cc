/*
 * request - converts the arguments of kvstore.h to the binary protocol, and a
 * write's result to the form of kvstore.h.
 *
 * Single calls and requests in a batch share this code.
 */
#ifndef COMMON_CLIENT_LIBRARY_REQUEST_H
#define COMMON_CLIENT_LIBRARY_REQUEST_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/client/library/kvstore.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

static inline struct slice
request_slice(struct kvstore_bytes bytes)
{
	return slice_of(bytes.data, bytes.size);
}

/* A request on a key, which has no other fields. */
static inline struct frame_request
request_on(enum frame_opcode opcode, struct kvstore_bytes key)
{
	return (struct frame_request){
	    .opcode = opcode, .key = request_slice(key)};
}

struct frame_request request_increment(struct kvstore_bytes key, int64_t delta);
struct frame_request request_expire(struct kvstore_bytes key, uint64_t ttl_ms);
struct frame_request
request_delete_range(struct kvstore_bytes start, struct kvstore_bytes end);
struct frame_request request_put(
    struct kvstore_bytes key, struct kvstore_bytes value, uint64_t ttl_ms);

/* `request` is a PUT, a DELETE or a CHECK. */
void request_set_condition(struct frame_request *request, uint64_t condition);

/*
 * Checks the sizes against the format's limits, so that an oversized request is
 * never sent. The node enforces any lower limits.
 */
enum kvstore_status
request_check(const struct frame_request *request, const char **why);

/* Fills in what the write has done, its status too. */
void request_take_result(const struct frame_request *request,
    const struct frame_result *result, struct kvstore_result *out);

/* Fills in why it was refused, but for the text; returns the status. */
enum kvstore_status request_take_failure(
    const struct frame_failure *failure, struct kvstore_result *out);

#endif
