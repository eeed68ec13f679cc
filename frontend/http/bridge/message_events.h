/*
 * message_events - converts the RESP2 messages of a subscriber to server-sent
 * events, in the format of Upstash: "data: message,CHANNEL,TEXT".
 *
 * A message is converted as its bytes arrive, so its size costs no memory.
 *
 * A line break (LF, CR or CRLF) begins another data line of the same event.
 * That line has no space after its colon, because Upstash's client takes each
 * line that begins with "data: " for a message of its own.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_HTTP_BRIDGE_MESSAGE_EVENTS_H
#define FRONTEND_HTTP_BRIDGE_MESSAGE_EVENTS_H

#include "common/base/buffer.h"
#include "common/protocols/resp/resp_reply.h"

/* Zeroed, it is between two messages. */
struct message_events {
	uint64_t items_left; /* of the message, with the current one */
	uint64_t bytes_left; /* of the current string, with its CRLF */
	uint8_t last_byte; /* of that string */
};

/*
 * Consumes input, and appends to `out`. Returns OK after the end of one event,
 * and INCOMPLETE if it needs more input. Anything but an array of strings and
 * integers is MALFORMED, and stays in the input.
 */
enum resp_read message_events_convert(
    struct message_events *events, struct slice *input, struct buffer *out);

#endif
