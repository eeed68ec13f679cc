/* Frames are specified in RFC 9113, and header fields in RFC 7541. */
#include "tests/bench/coordination/grpc.h"

#include <err.h>
#include <string.h>

#define PREFACE "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
#define FRAME_HEADER_BYTES 9
#define MESSAGE_HEADER_BYTES 5
#define WINDOW_BYTES (1u << 30)

enum frame_type {
	TYPE_DATA = 0,
	TYPE_HEADERS = 1,
	TYPE_RST_STREAM = 3,
	TYPE_SETTINGS = 4,
	TYPE_PING = 6,
	TYPE_GOAWAY = 7,
	TYPE_WINDOW_UPDATE = 8
};

#define FLAG_ACK 0x01
#define FLAG_END_STREAM 0x01
#define FLAG_END_HEADERS 0x04
#define SETTING_INITIAL_WINDOW_SIZE 4

static void
append_number(struct buffer *out, uint64_t number, unsigned size)
{
	while (size-- > 0)
		buffer_append_byte(out, (uint8_t)(number >> 8 * size));
}

static size_t
load_number(const uint8_t *bytes, unsigned size)
{
	size_t number = 0;

	for (unsigned i = 0; i < size; i++)
		number = number << 8 | bytes[i];
	return number;
}

static void
begin_frame(struct grpc *grpc, enum frame_type type, uint8_t flags,
    uint32_t stream, size_t size)
{
	append_number(grpc->output, size, 3);
	buffer_append_byte(grpc->output, (uint8_t)type);
	buffer_append_byte(grpc->output, flags);
	append_number(grpc->output, stream, 4);
}

static void
widen_window(struct grpc *grpc, uint32_t stream, uint64_t bytes)
{
	begin_frame(grpc, TYPE_WINDOW_UPDATE, 0, stream, 4);
	append_number(grpc->output, bytes, 4);
}

void
grpc_init(struct grpc *grpc, struct buffer *output)
{
	*grpc = (struct grpc){.output = output, .next_stream = 1};
	buffer_append_slice(output, slice_of_string(PREFACE));
	begin_frame(grpc, TYPE_SETTINGS, 0, 0, 6);
	append_number(output, SETTING_INITIAL_WINDOW_SIZE, 2);
	append_number(output, WINDOW_BYTES, 4);
	widen_window(grpc, 0, WINDOW_BYTES);
}

void
grpc_deinit(struct grpc *grpc)
{
	buffer_deinit(&grpc->messages);
}

void
grpc_call(
    struct grpc *grpc, const char *path, struct slice message, bool is_stream)
{
	const char *const fields[][2] = {{":method", "POST"},
	    {":scheme", "http"}, {":path", path}, {":authority", "localhost"},
	    {"content-type", "application/grpc"}, {"te", "trailers"}};
	struct buffer block = {0};

	/* Literal fields, whose lengths fit in one byte. */
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		buffer_printf(&block, "%c%c%s%c%s", 0,
		    (int)strlen(fields[i][0]), fields[i][0],
		    (int)strlen(fields[i][1]), fields[i][1]);
	begin_frame(grpc, TYPE_HEADERS, FLAG_END_HEADERS, grpc->next_stream,
	    buffer_size(&block));
	buffer_append_slice(grpc->output, buffer_slice(&block));
	buffer_deinit(&block);
	begin_frame(grpc, TYPE_DATA, is_stream ? 0 : FLAG_END_STREAM,
	    grpc->next_stream, MESSAGE_HEADER_BYTES + message.size);
	append_number(grpc->output, message.size, MESSAGE_HEADER_BYTES);
	buffer_append_slice(grpc->output, message);
	grpc->next_stream += 2;
}

static void
take_data(struct grpc *grpc, uint32_t stream, struct slice payload)
{
	buffer_append_slice(&grpc->messages, payload);
	grpc->unacknowledged_bytes += payload.size;
	if (grpc->unacknowledged_bytes < WINDOW_BYTES / 2)
		return;
	widen_window(grpc, 0, grpc->unacknowledged_bytes);
	widen_window(grpc, stream, grpc->unacknowledged_bytes);
	grpc->unacknowledged_bytes = 0;
}

static void
take_frame(struct grpc *grpc, const uint8_t *header, struct slice payload)
{
	enum frame_type type = header[3];
	uint8_t flags = header[4];

	if (type == TYPE_DATA) {
		take_data(grpc, (uint32_t)load_number(header + 5, 4), payload);
	} else if (type == TYPE_HEADERS && (flags & FLAG_END_STREAM) != 0) {
		if (++grpc->ended_count > grpc->message_count)
			errx(1, "a gRPC call has failed");
	} else if (type == TYPE_PING && (flags & FLAG_ACK) == 0) {
		begin_frame(grpc, TYPE_PING, FLAG_ACK, 0, payload.size);
		buffer_append_slice(grpc->output, payload);
	} else if (type == TYPE_SETTINGS && (flags & FLAG_ACK) == 0) {
		begin_frame(grpc, TYPE_SETTINGS, FLAG_ACK, 0, 0);
	} else if (type == TYPE_RST_STREAM || type == TYPE_GOAWAY) {
		errx(1, "the gRPC server has reset a stream or the connection");
	}
}

/* Returns the size of the first item, with its header; 0 if it is partial. */
static size_t
whole_size(
    const struct buffer *buffer, size_t header_bytes, unsigned length_bytes)
{
	struct slice bytes = buffer_slice(buffer);
	size_t size;

	if (bytes.size < header_bytes)
		return 0;
	size = header_bytes + load_number(bytes.data, length_bytes);
	return size <= bytes.size ? size : 0;
}

void
grpc_receive(struct grpc *grpc, struct buffer *input,
    void (*on_message)(void *context, struct slice message), void *context)
{
	size_t size;

	while ((size = whole_size(input, FRAME_HEADER_BYTES, 3)) != 0) {
		const uint8_t *start = buffer_slice(input).data;

		take_frame(grpc, start,
		    slice_of(
			start + FRAME_HEADER_BYTES, size - FRAME_HEADER_BYTES));
		buffer_consume(input, size);
		/* The first byte, which would mark compression, is 0. */
		while ((size = whole_size(&grpc->messages, MESSAGE_HEADER_BYTES,
			    MESSAGE_HEADER_BYTES)) != 0) {
			start = buffer_slice(&grpc->messages).data;
			grpc->message_count++;
			on_message(context,
			    slice_of(start + MESSAGE_HEADER_BYTES,
				size - MESSAGE_HEADER_BYTES));
			buffer_consume(&grpc->messages, size);
		}
	}
}
