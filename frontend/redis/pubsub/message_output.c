#include "frontend/redis/pubsub/message_output.h"

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/net/stream_shared.h"
#include "frontend/core/session/session.h"
#include "common/protocols/resp/resp_writer.h"

/* Sharing a smaller text would save little, and cost more system calls. */
#define COPIED_BYTES_MAX (64U << 10U)

struct large_text {
	size_t offset; /* in the output's bytes */
	struct shared_bytes *shared;
};

void
message_output_deinit(struct message_output *output)
{
	for (size_t i = 0; i < output->text_count; i++)
		shared_bytes_release(output->texts[i].shared);
	mem_free(output->texts);
	buffer_deinit(&output->bytes);
	*output = (struct message_output){0};
}

static void
add_large_text(
    struct message_output *output, size_t offset, struct shared_bytes *shared)
{
	output->texts = array_grow(
	    output->texts, output->text_count, sizeof(*output->texts));
	output->texts[output->text_count++] =
	    (struct large_text){offset, shared_bytes_retain(shared)};
}

void
message_output_add_text(struct message_output *output, struct slice text,
    struct shared_bytes **shared)
{
	if (text.size <= COPIED_BYTES_MAX) {
		resp_write_bulk(&output->bytes, text);
		return;
	}
	if (*shared == NULL)
		*shared = shared_bytes_create(text);
	buffer_printf(&output->bytes, "$%zu\r\n", text.size);
	add_large_text(output, buffer_size(&output->bytes), *shared);
	buffer_append_slice(&output->bytes, slice_of_string("\r\n"));
}

void
message_output_append(
    struct message_output *output, const struct message_output *more)
{
	for (size_t i = 0; i < more->text_count; i++)
		add_large_text(output,
		    buffer_size(&output->bytes) + more->texts[i].offset,
		    more->texts[i].shared);
	buffer_append_slice(&output->bytes, buffer_slice(&more->bytes));
}

static void
push_shared(struct session *session, struct shared_bytes *shared)
{
	struct front *front = session->front;
	size_t before = net_shared_bytes(front->net);

	if (session->stream == NULL || stream_is_ending(session->stream))
		return;
	stream_append_shared(session->stream, shared);
	front->event_bytes += net_shared_bytes(front->net) - before;
}

bool
message_output_push(
    const struct message_output *output, struct session *session)
{
	struct slice bytes = buffer_slice(&output->bytes);
	size_t start = 0;

	for (size_t i = 0; i < output->text_count; i++) {
		size_t end = output->texts[i].offset;

		if (!session_push(
			session, slice_of(bytes.data + start, end - start)))
			return false;
		push_shared(session, output->texts[i].shared);
		start = end;
	}
	return session_push(
	    session, slice_of(bytes.data + start, bytes.size - start));
}
