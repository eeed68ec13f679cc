#include "common/net/stream_shared.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/net/net_private.h"

/* One TLS record. A thousand slow readers hold 16 MiB in their chunks. */
#define CHUNK_BYTES (16U << 10U)

struct shared_bytes {
	size_t reference_count;
	size_t source_count; /* the references of streams */
	size_t size;
	uint8_t data[];
};

struct shared_source {
	struct stream_source source; /* first */
	struct stream *stream;
	struct shared_bytes *shared; /* NULL once the stream is closed */
	size_t offset; /* of the next chunk */
	bool is_repeated; /* the next shared source has the same bytes */
};

struct shared_bytes *
shared_bytes_create(struct slice bytes)
{
	struct shared_bytes *shared =
	    mem_resize(NULL, sizeof(*shared) + bytes.size);

	*shared =
	    (struct shared_bytes){.reference_count = 1, .size = bytes.size};
	memcpy(shared->data, bytes.data, bytes.size);
	return shared;
}

struct shared_bytes *
shared_bytes_retain(struct shared_bytes *shared)
{
	shared->reference_count++;
	return shared;
}

void
shared_bytes_release(struct shared_bytes *shared)
{
	if (shared != NULL && --shared->reference_count == 0)
		mem_free(shared);
}

static void
drop_reference(struct shared_source *output)
{
	struct shared_bytes *shared = output->shared;
	struct stream *stream = output->stream;

	if (shared == NULL)
		return;
	if (!output->is_repeated)
		stream->shared_bytes -= shared->size;
	if (--shared->source_count == 0) {
		stream->net->shared_bytes -= shared->size;
		if (stream->net->newest_shared == shared)
			stream->net->newest_shared = NULL;
	}
	if (stream->last_shared == output)
		stream->last_shared = NULL;
	shared_bytes_release(shared);
	output->shared = NULL;
	output->source.state = SOURCE_DONE;
}

static enum source_state
fill_chunk(struct stream_source *source, struct buffer *chunk)
{
	struct shared_source *output = (struct shared_source *)source;
	const struct shared_bytes *shared = output->shared;
	size_t size = u64_min(CHUNK_BYTES, shared->size - output->offset);

	buffer_append(chunk, shared->data + output->offset, size);
	output->offset += size;
	return output->offset < shared->size ? SOURCE_READY : SOURCE_DONE;
}

static void
close_source(struct stream_source *source)
{
	drop_reference((struct shared_source *)source);
	mem_free(source);
}

void
stream_append_shared(struct stream *stream, struct shared_bytes *shared)
{
	struct shared_source *output = mem_new(sizeof(*output));
	struct shared_source *last = stream->last_shared;

	CHECK(stream->state == STREAM_OPEN);
	*output = (struct shared_source){
	    .source = {.fill = fill_chunk,
		.close = close_source,
		.memory_bytes = sizeof(*output)},
	    .stream = stream,
	    .shared = shared_bytes_retain(shared),
	};
	if (last != NULL && last->shared == shared)
		last->is_repeated = true;
	else
		stream->shared_bytes += shared->size;
	if (shared->source_count++ == 0)
		stream->net->shared_bytes += shared->size;
	stream->last_shared = output;
	stream->net->newest_shared = shared;
	stream_source_insert(
	    stream, &output->source, buffer_size(&stream->output));
}

bool
source_is_shared(const struct stream_source *source)
{
	return source->fill == fill_chunk;
}

bool
sources_are_shared(const struct stream *stream)
{
	const struct stream_source *source;

	STAILQ_FOREACH(source, &stream->sources, link)
		if (!source_is_shared(source))
			return false;
	return true;
}

void
shared_sources_release(struct stream *stream)
{
	struct stream_source *source;

	STAILQ_FOREACH(source, &stream->sources, link)
		if (source_is_shared(source))
			drop_reference((struct shared_source *)source);
}

size_t
stream_shared_bytes(const struct stream *stream)
{
	return stream->shared_bytes;
}

size_t
stream_shared_backlog(const struct stream *stream)
{
	const struct shared_source *last = stream->last_shared;

	return last != NULL && last->shared == stream->net->newest_shared
	    ? stream->shared_bytes - last->shared->size
	    : stream->shared_bytes;
}

size_t
net_shared_bytes(const struct net *net)
{
	return net->shared_bytes;
}
