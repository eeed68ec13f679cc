/*
 * grpc - as much of a gRPC client as bench_coordination needs: calls over
 * HTTP/2 without TLS, each with one request message.
 *
 * Response headers are skipped, so an error shows as a call that ends without a
 * message. A general library would cost more CPU time than etcd can spare.
 *
 * Failure  A failed call, a reset stream or a GOAWAY ends the program.
 * Limits   The server's flow control is ignored, so requests in flight must
 *          stay below its initial window of 64 KiB. Only one call at a time may
 *          have a reply that spans several frames.
 */
#ifndef TESTS_BENCH_COORDINATION_GRPC_H
#define TESTS_BENCH_COORDINATION_GRPC_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"

struct grpc {
	struct buffer *output; /* borrowed */
	struct buffer messages; /* received, and not yet taken */
	uint32_t next_stream;
	uint64_t unacknowledged_bytes; /* since the last WINDOW_UPDATE */
	uint64_t message_count;
	uint64_t ended_count;
};

/* Appends the connection's preface. */
void grpc_init(struct grpc *grpc, struct buffer *output);
void grpc_deinit(struct grpc *grpc);

/* `path` is "/package.Service/Method". A stream stays open for replies. */
void grpc_call(
    struct grpc *grpc, const char *path, struct slice message, bool is_stream);

/* Consumes all complete frames, and passes each message to `on_message`. */
void grpc_receive(struct grpc *grpc, struct buffer *input,
    void (*on_message)(void *context, struct slice message), void *context);

#endif
