#include "common/engine/lsm/table/table_stream.h"

#include "common/base/arithmetic.h"
#include "common/os/file.h"
#include "common/os/file_system.h"
#include "common/os/pages.h"

/*
 * It is asked for in such pieces, while less than that lies ahead: on a busy
 * disk a read stands behind writes of some megabytes.
 */
#define WINDOW_BYTES (UINT64_C(1) << 20)
#define LOOK_BYTES (WINDOW_BYTES / 4)

/* What finding the first entry of a table takes. */
#define FIRST_BYTES (UINT64_C(64) << 10)

/* Whether most of it has to come from the disk. */
static bool
is_missing(const uint8_t *pages, size_t size)
{
	return pages_missing_bytes(pages, size) > size / 2;
}

/* Asks for the next window. */
static void
ask(struct table_stream *stream)
{
	const uint8_t *pages = stream->map + stream->ahead;
	uint64_t size = stream->end - stream->ahead;

	size = u64_min(size, WINDOW_BYTES);
	stream->is_cold = stream->is_cold || is_missing(pages, (size_t)size);
	pages_prefetch(pages, (size_t)size);
	stream->ahead += size;
}

static void
give_back(struct table_stream *stream, uint64_t until)
{
	uint64_t size = until - stream->behind;
	struct error ignored;
	struct file *file;

	/* Many may be streamed at once: none keeps a descriptor. */
	if (stream->is_cold &&
	    file_open(file_system_real(), stream->path, &file, &ignored) ==
		STATUS_OK) {
		file_leave_pages(
		    (void *)(uintptr_t)(stream->map + stream->behind),
		    (size_t)size);
		file_forget_pages(file, stream->behind, size);
		file_close(file);
	}
	stream->behind = until;
}

void
table_stream_begin(struct table_stream *stream, const char *path,
    const uint8_t *map, uint64_t end)
{
	*stream = (struct table_stream){.path = path, .map = map, .end = end};
	if (end > 0)
		pages_prefetch(
		    map, (size_t)(end < FIRST_BYTES ? end : FIRST_BYTES));
}

void
table_stream_reach(struct table_stream *stream, uint64_t here)
{
	struct table_stream *next = stream->next;

	if (here < stream->look_at)
		return;
	here = pages_round_down(here);
	stream->look_at = here + LOOK_BYTES;
	stream->ahead = u64_max(stream->ahead, here);
	if (here > stream->behind + WINDOW_BYTES)
		give_back(stream, here);
	while (
	    stream->ahead < stream->end && stream->ahead - here < WINDOW_BYTES)
		ask(stream);
	if (next != NULL && next->ahead == 0 && next->end > 0 &&
	    stream->end - here < WINDOW_BYTES)
		ask(next);
}
