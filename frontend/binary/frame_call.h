/*
 * frame_call - what each operation of the binary protocol does here.
 *
 * Requests come decoded from common/protocols/binary; what a call is,
 * tcp_call.h says. PROTOCOL.md specifies the replies.
 *
 * Failure    Whatever goes wrong becomes a reply that says so.
 * Ownership  A call borrows everything; what it needs later it copies.
 */
#ifndef FRONTEND_BINARY_FRAME_CALL_H
#define FRONTEND_BINARY_FRAME_CALL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/call/tcp_call.h"
#include "common/protocols/binary/frame.h"

struct batch_builder;
struct command;
struct entity_tags;
struct frame_pending;
struct frame_request;
struct front;
struct tcp_store;
struct usage_page;

struct frame_call {
	const struct frame_request *request;
	struct front *front; /* for a redirect */
	const struct tcp_server *server;
	const char *user; /* who asks */
	struct type_filter types; /* of that user */
	const struct usage_page *usage; /* NULL: no database has a limit */
	struct entity_tags *tags; /* NULL: every tag is a sequence */
	const struct tcp_store *store; /* READ */
	struct tcp_task *task; /* READ; deinit it when it is done */
	struct batch_builder *batch; /* WRITE */
	struct frame_pending *pending; /* WRITE */
	struct buffer *out;
};

/* With what a request is to be called. */
enum request_class frame_call_class(const struct frame_request *request);

/* The command that a write request, or one in its list, stands for. */
struct command
frame_call_command(const struct frame_request *request, uint8_t database);

/*
 * ANSWER_DENIED, without a reply, means that a value has failed the call's type
 * filter.
 */
enum answer frame_call_run(struct frame_call *call);

/* Replies with a failure; `index` is that of the command in a list. */
enum answer frame_call_refuse(const struct frame_call *call,
    enum frame_status status, uint32_t index, const char *text);

/* Writes the failure of a read. */
void frame_read_fail(const struct frame_request *request,
    const struct error *err, struct buffer *out);

#endif
