/*
 * store - a store of the C library: its settings, its connection, and what the
 * last call did. kvstore.h has what users are promised.
 */
#ifndef COMMON_CLIENT_LIBRARY_STORE_H
#define COMMON_CLIENT_LIBRARY_STORE_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/client/failover.h"
#include "common/client/library/kvstore.h"

struct frame_reply;
struct frame_request;

struct kvstore {
	struct failover nodes; /* the strings of its options are owned here */
	unsigned database;
	bool is_local;
	uint8_t read_flags; /* its consistency */
	struct kvstore_result result;
	struct error err; /* whose text the result has */
	struct buffer value; /* so has this */
};

/*
 * Sends a request and waits for its reply, which is borrowed until the next
 * call. The result has its status and error, and else is empty. Without a
 * request (NULL) it only connects.
 */
enum kvstore_status store_call(struct kvstore *store,
    const struct frame_request *request, struct frame_reply *reply);

/*
 * Whether the request, which may be NULL, can be sent for this database as the
 * settings are; if not, that is the store's result.
 */
enum kvstore_status store_check(struct kvstore *store, unsigned database,
    const struct frame_request *request);

/* Makes this the result, which is else empty; returns the status. */
enum kvstore_status store_set_result(
    struct kvstore *store, enum kvstore_status status, const char *text);

/* Replaces the content by the bytes and a NUL, and returns where they are. */
struct kvstore_bytes store_keep(struct buffer *buffer, struct slice bytes);

#endif
