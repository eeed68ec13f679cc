/*
 * bridge_format - the requests that an HTTP worker sends to a TCP worker
 * (frontend/http/bridge/README.md).
 *
 * A request is a head, any number of commands in RESP, and BRIDGE_END. The
 * replies are BRIDGE_ACCEPTED, one for each command, and an integer:
 * the status of the last command that the worker could not serve, or 0.
 *
 * A head is a byte of enum bridge_start, a u32 size, and the fields of struct
 * bridge_head. Both workers are of one release, so it has no version.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_RESP_BRIDGE_FORMAT_H
#define COMMON_PROTOCOLS_RESP_BRIDGE_FORMAT_H

#include "common/base/buffer.h"
#include "common/protocols/binary/consistency.h"
#include "common/protocols/resp/resp_reply.h"

#define BRIDGE_END ".\r\n"
#define BRIDGE_ACCEPTED "+ACCEPTED\r\n"

/* The code of the error for a MULTI whose condition is not met. */
#define BRIDGE_UNMET "UNMET"

enum bridge_start {
	BRIDGE_START = '@',
	/*
	 * BRIDGE_ACCEPTED is sent before any command runs. So a connection that
	 * ends without it has run nothing.
	 */
	BRIDGE_START_CONFIRMED = '!',
};

/* The state that the watched key must have at MULTI. */
enum bridge_condition {
	BRIDGE_ALWAYS,
	BRIDGE_IF_ABSENT,
	BRIDGE_IF_PRESENT,
	BRIDGE_IF_SEQUENCE,
};

/* Decoded slices are borrowed from the input. */
struct bridge_head {
	bool is_operator;
	bool is_certified;
	struct slice user; /* empty: the client has not logged in */
	struct slice secret; /* of the login, in its stored form */
	struct slice peer;
	uint64_t network;
	enum consistency consistency;
	bool is_resp3;
	/*
	 * The request has SELECT, WATCH and MULTI as commands, which the user
	 * needs the right to. If one fails, these fields stop the later ones.
	 */
	uint8_t database;
	bool is_transaction;
	enum bridge_condition condition;
	uint64_t sequence;
};

/* Appends a head that begins with BRIDGE_START. */
void bridge_head_encode(struct buffer *out, const struct bridge_head *head);

/* Consumes a head. The input is not empty, and stays as it is on failure. */
enum resp_read bridge_head_decode(struct slice *input, struct bridge_head *out);

#endif
