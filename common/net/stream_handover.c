#include "common/net/stream_handover.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/handover/state_coder.h"
#include "common/net/net_private.h"
#include "common/net/spool_handover.h"
#include "common/net/stream_spool.h"

/* The operator's connections may use some of the reserved descriptors. */
#define FDS_BEYOND_END 8

#define TOTAL_BYTES_MAX (UINT64_MAX / 2)

struct stream_state_record {
	int fd;
	bool has_begun;
	uint64_t active_ms;
	uint64_t consumed_bytes;
	uint64_t sent_bytes;
	struct slice input;
	struct spool_range spooled; /* precedes `output` */
	struct slice output;
};

bool
stream_is_passable(const struct stream *stream)
{
	return stream->state == STREAM_OPEN && stream->cipher == NULL &&
	    !stream->has_ended;
}

struct spool_buffer *
stream_spooled_input(const struct stream *stream)
{
	return stream_input_is_spooled(stream) ? stream->spooled_input : NULL;
}

bool
stream_adopt_spooled_input(struct stream *stream, struct spool_buffer *input)
{
	if (buffer_size(&stream->kept) > 0)
		return false;
	stream->spooled_input = input;
	stream->spooled_input_offset = stream->received_bytes;
	stream->received_bytes += spool_buffer_size(input);
	stream->wants_turn = true;
	return true;
}

bool
stream_has_deferred_output(const struct stream *stream)
{
	return stream_has_sources(stream);
}

static void
code_record(struct stream_state_record *record, struct state_coder *coder)
{
	record->has_begun = state_flag(coder, record->has_begun);
	record->active_ms = state_past(coder, record->active_ms);
	STATE_NUMBER(coder, record->consumed_bytes, TOTAL_BYTES_MAX);
	STATE_NUMBER(coder, record->sent_bytes, TOTAL_BYTES_MAX);
	record->input = state_bytes(coder, record->input, SIZE_MAX);
	record->output = state_bytes(coder, record->output, SIZE_MAX);
	record->fd = state_descriptor(coder, record->fd);
	spool_range_code(&record->spooled, coder);
}

void
stream_encode(struct stream *stream, struct state_coder *coder)
{
	struct stream_state_record record;
	struct slice input;

	read_ahead_inline(stream);
	input = stream_input(stream);
	record = (struct stream_state_record){
	    .fd = stream->fd,
	    .has_begun = stream->has_begun,
	    .active_ms = stream->active_ms,
	    .consumed_bytes = stream->received_bytes - input.size,
	    .sent_bytes = stream->sent_bytes,
	    .input = stream_input_is_spooled(stream) ? SLICE_EMPTY : input,
	    .spooled = spool_buffer_range(stream->spooled_output),
	    .output = buffer_slice(&stream->output),
	};

	CHECK(
	    stream_is_passable(stream) && !stream_has_deferred_output(stream));
	code_record(&record, coder);
}

void
stream_close_passed(struct stream *stream)
{
	if (stream->spooled_output != NULL) {
		stream->net->spooled_output_bytes -=
		    spool_buffer_size(stream->spooled_output);
		spool_buffer_mark_passed(stream->spooled_output);
		spool_buffer_close(stream->spooled_output);
		stream->spooled_output = NULL;
	}
	spool_buffer_mark_passed(stream->ahead.bytes);
	stream_close(stream);
}

/* Any other descriptor could block the loop, or fail to be watched. */
static bool
is_usable(const struct net *net, int fd)
{
	int type = 0;
	socklen_t size = sizeof(type);

	return fd < net->fd_end + FDS_BEYOND_END &&
	    getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 &&
	    type == SOCK_STREAM && (fcntl(fd, F_GETFL) & O_NONBLOCK) != 0;
}

struct stream *
stream_decode(struct net *net, struct state_coder *coder,
    const struct stream_handlers *handlers)
{
	struct stream_state_record record = {0};
	struct stream *stream;

	code_record(&record, coder);
	if (record.fd < 0)
		return NULL;
	if (!state_require(coder, is_usable(net, record.fd))) {
		close(record.fd);
		if (record.spooled.size > 0)
			close(record.spooled.fd);
		return NULL;
	}
	stream = stream_create(net, record.fd, handlers, NULL);
	stream->has_begun = record.has_begun;
	stream->active_ms = record.active_ms;
	stream->received_bytes = record.consumed_bytes;
	stream->sent_bytes = record.sent_bytes;
	stream_unread(stream, record.input);
	if (record.output.size > 0)
		buffer_append_slice(&stream->output, record.output);
	if (record.spooled.size > 0)
		spool_range_send(stream, &record.spooled);
	return stream;
}

void
stream_set_context(struct stream *stream, void *context)
{
	stream->context = context;
}

void
stream_unread(struct stream *stream, struct slice bytes)
{
	struct buffer input = {0};

	if (bytes.size == 0)
		return;
	buffer_append_slice(&input, bytes);
	buffer_append_slice(&input, buffer_slice(&stream->kept));
	buffer_deinit(&stream->kept);
	stream->kept = input;
	stream->received_bytes += bytes.size;
	stream->wants_turn = true;
}

void
stream_set_number(struct stream *stream, uint64_t number)
{
	/* The new number is not needed, and CLIENT ID would show the gap. */
	stream->net->last_number -= stream->number == stream->net->last_number;
	stream->number = number;
}

uint64_t
net_last_number(const struct net *net)
{
	return net->last_number;
}

void
net_set_last_number(struct net *net, uint64_t number)
{
	net->last_number = number;
}
