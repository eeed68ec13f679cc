/*
 * stream_source - a part of a stream's output that is produced while it is
 * sent.
 *
 * The owner inserts a source at an offset of the output, and continues to
 * append later replies to the output as usual. When all bytes before a source
 * have been sent, the stream asks it for one chunk after the other, each when
 * the socket has taken the previous one, and at most once per loop iteration. A
 * reply of any size thus needs the memory of one chunk, and other connections
 * are served between its chunks.
 *
 * Ownership  The stream closes each inserted source exactly once, at the latest
 *            before on_closed. It calls a source only from the event loop,
 *            never from inside a call of the owner.
 */
#ifndef COMMON_NET_STREAM_SOURCE_H
#define COMMON_NET_STREAM_SOURCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"

/*
 * While a source is being sent, on_drained is called as soon as at most this
 * many other bytes wait.
 */
#define SOURCE_DRAINED_BYTES (32u << 10)

struct stream;

enum source_state {
	SOURCE_READY, /* fill() can be called */
	SOURCE_WAITING, /* until stream_source_resume() */
	SOURCE_DONE, /* the last chunk has been produced */
};

struct stream_source {
	/*
	 * Appends the next bytes, if any, to the empty chunk, and returns the
	 * new state. May close the stream.
	 */
	enum source_state (*fill)(
	    struct stream_source *source, struct buffer *chunk);
	void (*close)(struct stream_source *source);
	/* The source's own memory, which counts as waiting output. */
	size_t memory_bytes;
	/* About how much it will produce, if known; fill() counts it down. */
	uint64_t expected_bytes;
	/* Only the stream uses these fields. */
	enum source_state state;
	size_t gap_bytes; /* of output between the previous source and this */
	uint64_t filled_ns;
	STAILQ_ENTRY(stream_source) link;
};

/*
 * Inserts a source after the first `offset` bytes of stream_output(). The
 * offset must not be before an earlier source, and those bytes can no longer be
 * taken back.
 */
void stream_source_insert(
    struct stream *stream, struct stream_source *source, size_t offset);

/*
 * For a last fill(): calls write(), which uses stream_output() in place of the
 * chunk, and may insert further sources. It sees none of the later output.
 */
void stream_source_expand(
    struct stream *stream, void (*write)(void *context), void *context);

/* Returns the sum of the sources' `memory_bytes`. */
size_t stream_source_bytes(const struct stream *stream);

/* The output that the kernel has not taken, wherever it is. */
struct stream_backlog {
	uint64_t bytes; /* also in the spool, and expected of sources */
	size_t source_count;
};

struct stream_backlog stream_backlog(const struct stream *stream);

/* Continues with a source that has returned SOURCE_WAITING. */
void stream_source_resume(struct stream *stream, struct stream_source *source);

#endif
