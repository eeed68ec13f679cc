/*
 * sp_connection - one connection of an nng ipc:// socket, handled directly on
 * the event loop.
 *
 * nng passes each message through its own threads, which costs more than the
 * message itself. Its wire format is simple, and specified ("SP over IPC").
 * Each side first sends 0, 'S', 'P', 0, its protocol as u16 and two zeroes.
 * Each message then consists of a 1, the size of the rest as u64, the request
 * number as u32 with its highest bit set, which the reply repeats, and the
 * body. All integers are big-endian.
 *
 * Failure    on_lost is called once, with the reason for the disconnect.
 * Ownership  The connection owns the descriptor. A body is borrowed for the
 *            duration of on_message, unless the owner swaps in another buffer.
 * Threads    All on the loop's thread.
 */
#ifndef COMMON_IPC_SP_CONNECTION_H
#define COMMON_IPC_SP_CONNECTION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define SP_NUMBER_MAX 0x7fffffffu

struct loop;
struct sp_connection;

enum sp_protocol {
	SP_REQUESTER = 0x30,
	SP_REPLIER = 0x31,
};

/*
 * Callbacks never come from inside a call. They may do everything, closing
 * included.
 */
struct sp_connection_options {
	enum sp_protocol protocol; /* ours; the peer is to have the other */
	size_t body_bytes_max;
	/* The peer has introduced itself. May be NULL. */
	void (*on_open)(void *context);
	void (*on_message)(void *context, uint32_t number, struct buffer *body);
	void (*on_lost)(void *context, const char *reason);
	void *context;
};

/* `fd` is connected and does not block. */
struct sp_connection *sp_connection_create(
    struct loop *loop, int fd, const struct sp_connection_options *options);

/* Sends one message, whose body is `head` and `rest`. */
void sp_connection_send(struct sp_connection *connection, uint32_t number,
    struct slice head, struct slice rest);

/*
 * The same without a copy of `rest`, which must stay unchanged until the next
 * message is sent or received, or the connection is lost or closed.
 */
void sp_connection_lend(struct sp_connection *connection, uint32_t number,
    struct slice head, struct slice rest);

/*
 * Sends from a signal handler, and only a few bytes. Disconnects a peer that
 * has not read what it was sent before.
 */
void sp_connection_send_at_once(struct sp_connection *connection,
    uint32_t number, struct slice head, struct slice rest);

/* Between the two no message comes; it may have been read already. */
void sp_connection_pause(struct sp_connection *connection);
void sp_connection_resume(struct sp_connection *connection);

/* Returns true if the peer has hung up, even before on_lost is called. */
bool sp_connection_has_ended(const struct sp_connection *connection);

/* Discards unsent output. Accepts NULL. */
void sp_connection_close(struct sp_connection *connection);

#endif
