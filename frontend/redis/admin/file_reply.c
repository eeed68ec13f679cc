#include "frontend/redis/admin/file_reply.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/net/stream_source.h"
#include "frontend/core/session/session.h"

#define CHUNK_BYTES (128u << 10)
#define READ_AHEAD_BYTES (2u << 20)
#define DISK_POLL_MS 1
/* Beyond this, the kernel probably evicts the pages before they are read. */
#define DISK_POLLS_MAX 1000

struct file_reply {
	struct stream_source source; /* first */
	struct stream *stream;
	struct loop_timer *timer;
	int fd;
	uint64_t offset;
	uint64_t size_bytes;
	unsigned poll_count; /* for the next chunk */
};

/* Fails with EAGAIN while the kernel reads the disk. */
static ssize_t
read_chunk(struct file_reply *reply, struct buffer *chunk)
{
	size_t wanted = u64_min(CHUNK_BYTES, reply->size_bytes - reply->offset);
	struct iovec room = {buffer_reserve(chunk, wanted), wanted};
	off_t offset = (off_t)reply->offset;
	ssize_t size = preadv2(reply->fd, &room, 1, offset, RWF_NOWAIT);

	if (size > 0)
		return size;
	(void)posix_fadvise(
	    reply->fd, offset, READ_AHEAD_BYTES, POSIX_FADV_WILLNEED);
	if (size < 0 && errno == EAGAIN && reply->poll_count++ < DISK_POLLS_MAX)
		return -1;
	/* Some file systems do not support RWF_NOWAIT. */
	return preadv(reply->fd, &room, 1, offset);
}

static enum source_state
fill_chunk(struct stream_source *source, struct buffer *chunk)
{
	struct file_reply *reply = (struct file_reply *)source;
	ssize_t size = read_chunk(reply, chunk);

	if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
		loop_timer_start(reply->timer, DISK_POLL_MS);
		return SOURCE_WAITING;
	}
	if (size <= 0) {
		log_event(LOG_WARN, "reply_aborted",
		    "reason=\"cannot read the file: %s\"",
		    size < 0 ? strerror(errno) : "it was truncated");
		stream_close(reply->stream);
		return SOURCE_DONE;
	}
	buffer_commit(chunk, (size_t)size);
	reply->offset += (uint64_t)size;
	source->expected_bytes = reply->size_bytes - reply->offset;
	reply->poll_count = 0;
	return reply->offset < reply->size_bytes ? SOURCE_READY : SOURCE_DONE;
}

static void
on_timer(void *context)
{
	struct file_reply *reply = context;

	stream_source_resume(reply->stream, &reply->source);
}

static void
close_reply(struct stream_source *source)
{
	struct file_reply *reply = (struct file_reply *)source;

	loop_timer_close(reply->timer);
	close(reply->fd);
	mem_free(reply);
}

void
file_reply_send(struct session *session, int fd, uint64_t size_bytes)
{
	struct file_reply *reply = mem_new(sizeof(*reply));

	*reply = (struct file_reply){
	    .source = {.fill = fill_chunk,
		.close = close_reply,
		.memory_bytes = CHUNK_BYTES,
		.expected_bytes = size_bytes},
	    .stream = session->stream,
	    .timer = loop_timer_create(session->front->loop, on_timer, reply),
	    .fd = fd,
	    .size_bytes = size_bytes,
	};
	stream_source_insert(reply->stream, &reply->source,
	    buffer_size(stream_output(reply->stream)));
}
