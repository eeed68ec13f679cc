#include "common/net/spool_handover.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/handover/state_coder.h"
#include "common/net/stream.h"
#include "common/net/stream_source.h"

#define CHUNK_BYTES (16u << 10)
#define OFFSET_MAX (SPOOL_BUFFERS_MAX * SPOOL_REGION_BYTES)

struct inherited_output {
	struct stream_source source; /* first */
	struct stream *stream;
	struct spool_range range;
	uint64_t read_bytes;
};

void
spool_range_code(struct spool_range *range, struct state_coder *coder)
{
	struct stat info;

	STATE_NUMBER(coder, range->size, SPOOL_REGION_BYTES);
	if (range->size == 0)
		return;
	STATE_NUMBER(coder, range->offset, OFFSET_MAX);
	range->fd = state_descriptor(coder, range->fd);
	/* The range is freed after use, so the file must be a temporary one. */
	if (coder->is_decoding &&
	    !state_require(coder,
		fstat(range->fd, &info) == 0 && S_ISREG(info.st_mode) &&
		    info.st_nlink == 0)) {
		if (range->fd >= 0)
			close(range->fd);
		range->size = 0;
	}
}

static enum source_state
fill_chunk(struct stream_source *source, struct buffer *chunk)
{
	struct inherited_output *output = (struct inherited_output *)source;
	const struct spool_range *range = &output->range;
	size_t wanted = u64_min(CHUNK_BYTES, range->size - output->read_bytes);
	ssize_t got = pread(range->fd, buffer_reserve(chunk, wanted), wanted,
	    (off_t)(range->offset + output->read_bytes));

	if (got <= 0) {
		stream_close(output->stream);
		return SOURCE_DONE;
	}
	buffer_commit(chunk, (size_t)got);
	output->read_bytes += (uint64_t)got;
	return output->read_bytes < range->size ? SOURCE_READY : SOURCE_DONE;
}

static void
close_output(struct stream_source *source)
{
	struct inherited_output *output = (struct inherited_output *)source;
	const struct spool_range *range = &output->range;

	/* Other connections may keep the file open for much longer. */
	(void)fallocate(range->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
	    (off_t)range->offset, (off_t)range->size);
	close(range->fd);
	mem_free(output);
}

void
spool_range_send(struct stream *stream, const struct spool_range *range)
{
	struct inherited_output *output = mem_new(sizeof(*output));

	*output = (struct inherited_output){
	    .source = {.fill = fill_chunk,
		.close = close_output,
		.memory_bytes = CHUNK_BYTES},
	    .stream = stream,
	    .range = *range,
	};
	stream_source_insert(stream, &output->source, 0);
}

static void
code_input(struct spool_range *range, struct spool_room *room,
    struct state_coder *coder)
{
	STATE_NUMBER(coder, room->reserved, SPOOL_REGION_BYTES);
	STATE_NUMBER(coder, room->capacity, SPOOL_REGION_BYTES);
	spool_range_code(range, coder);
}

void
spool_input_encode(const struct spool_buffer *buffer, struct state_coder *coder)
{
	struct spool_range range = spool_buffer_range(buffer);
	struct spool_room room =
	    buffer != NULL ? spool_buffer_room(buffer) : (struct spool_room){0};

	code_input(&range, &room, coder);
}

struct spool_buffer *
spool_input_decode(struct spool_file *spool, struct state_coder *coder)
{
	struct spool_buffer *buffer = NULL;
	struct spool_range range = {0};
	struct spool_room room = {0};

	code_input(&range, &room, coder);
	if (range.size > 0)
		buffer = spool_buffer_inherit(spool, &range, room);
	(void)state_require(coder, buffer != NULL || range.size == 0);
	return buffer;
}
