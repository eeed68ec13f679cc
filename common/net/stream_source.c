#include "common/net/stream_source.h"

#include "common/base/check.h"
#include "common/net/net_private.h"

/* Output that precedes a source is sent in chunks of this size. */
#define GAP_CHUNK_BYTES (64u << 10)

void
stream_source_insert(
    struct stream *stream, struct stream_source *source, size_t offset)
{
	CHECK(offset >= stream->gap_bytes);
	CHECK(offset <= buffer_size(&stream->output));
	source->state = SOURCE_READY;
	source->gap_bytes = offset - stream->gap_bytes;
	source->filled_ns = 0;
	stream->gap_bytes = offset;
	stream->source_bytes += source->memory_bytes;
	STAILQ_INSERT_TAIL(&stream->sources, source, link);
	net_queue(stream->net, stream);
}

void
stream_source_expand(
    struct stream *stream, void (*write)(void *context), void *context)
{
	STAILQ_HEAD(, stream_source) later = STAILQ_HEAD_INITIALIZER(later);
	struct stream_source *source = STAILQ_FIRST(&stream->sources);
	struct buffer later_output = stream->output;
	size_t later_gap_bytes = stream->gap_bytes;

	STAILQ_REMOVE_HEAD(&stream->sources, link);
	STAILQ_CONCAT(&later, &stream->sources);
	stream->output = stream->chunk;
	stream->chunk = (struct buffer){0};
	stream->gap_bytes = 0;
	write(context);
	if (stream_has_sources(stream)) {
		size_t size = buffer_size(&stream->output);

		if (!STAILQ_EMPTY(&later)) {
			STAILQ_FIRST(&later)->gap_bytes +=
			    size - stream->gap_bytes;
			stream->gap_bytes = size;
		}
		buffer_append_slice(
		    &stream->output, buffer_slice(&later_output));
		buffer_deinit(&later_output);
	} else {
		stream->chunk = stream->output;
		stream->output = later_output;
	}
	stream->gap_bytes += later_gap_bytes;
	STAILQ_INSERT_HEAD(&stream->sources, source, link);
	STAILQ_CONCAT(&stream->sources, &later);
}

size_t
stream_source_bytes(const struct stream *stream)
{
	return stream->source_bytes;
}

struct stream_backlog
stream_backlog(const struct stream *stream)
{
	struct stream_backlog backlog = {.bytes = stream_output_end(stream) -
		stream_sent_bytes(stream) + stream->shared_bytes};
	const struct stream_source *source;

	STAILQ_FOREACH(source, &stream->sources, link) {
		backlog.bytes += source->expected_bytes;
		backlog.source_count++;
	}
	return backlog;
}

void
stream_source_resume(struct stream *stream, struct stream_source *source)
{
	if (source->state != SOURCE_WAITING)
		return;
	source->state = SOURCE_READY;
	net_queue(stream->net, stream);
}

static void
fill_from_gap(struct stream *stream, struct stream_source *source)
{
	size_t size = source->gap_bytes < GAP_CHUNK_BYTES ? source->gap_bytes
							  : GAP_CHUNK_BYTES;

	buffer_append(&stream->chunk, buffer_slice(&stream->output).data, size);
	buffer_consume(&stream->output, size);
	source->gap_bytes -= size;
	stream->gap_bytes -= size;
}

static void
close_first(struct stream *stream)
{
	struct stream_source *source = STAILQ_FIRST(&stream->sources);

	STAILQ_REMOVE_HEAD(&stream->sources, link);
	stream->source_bytes -= source->memory_bytes;
	stream->spools_sources &= stream_has_sources(stream);
	buffer_deinit(&stream->chunk);
	source->close(source);
}

/*
 * Shared bytes are sent as fast as the socket takes them. At one chunk for each
 * loop iteration, a publisher would outrun its subscribers.
 */
struct buffer *
sources_output(struct stream *stream)
{
	while (buffer_size(&stream->chunk) == 0) {
		struct stream_source *source = STAILQ_FIRST(&stream->sources);

		if (source == NULL)
			return &stream->output;
		if (source->gap_bytes > 0)
			fill_from_gap(stream, source);
		else if (!source_is_shared(source))
			break;
		else if (source->state == SOURCE_DONE)
			close_first(stream);
		else
			source->state = source->fill(source, &stream->chunk);
	}
	return &stream->chunk;
}

void
sources_advance(struct stream *stream)
{
	struct stream_source *source = STAILQ_FIRST(&stream->sources);
	struct loop *loop = stream->net->loop;

	if (source->state == SOURCE_WAITING)
		return;
	net_queue(stream->net, stream);
	/* The peer is not silent: it waits for this process. */
	stream->active_ms = loop_now_ms(loop);
	if (source->state == SOURCE_DONE) {
		close_first(stream);
	} else if (source->filled_ns != loop_now_ns(loop)) {
		source->filled_ns = loop_now_ns(loop);
		source->state = source->fill(source, &stream->chunk);
	}
}

void
sources_close(struct stream *stream)
{
	while (stream_has_sources(stream))
		close_first(stream);
}
