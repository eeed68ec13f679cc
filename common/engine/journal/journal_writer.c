#include "common/engine/journal/journal_writer.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/sync_point.h"
#include "common/engine/journal/journal_work.h"
#include "common/os/clock.h"

#define SLOW_SYNC_MS failure_timeout(SILENCE_OF_WORKER, 500)

#define GATHER_KEEP_BYTES_MAX ((size_t)4 << 20)
/* Copying such a payload costs more than two further writes. */
#define DIRECT_PAYLOAD_BYTES_MIN ((size_t)128 << 10)
#define ZEROES_BYTES ((size_t)1 << 20)

/*
 * A mapped segment is handed to the disk in such pieces while it fills, so
 * that the sync at its end has little left to wait for.
 */
#define WRITE_OUT_BYTES ((uint64_t)4 << 20)

/*
 * Pages are asked for as often, those of the next two pieces. To wake a thread
 * for it takes longer than many puts, so it should not be more often.
 */
#define PREFAULT_BYTES (2 * WRITE_OUT_BYTES)

/*
 * The page cache may keep a file in pieces of this size, each dirty and
 * written as a whole: one that is written before it is full is written twice.
 */
#define PIECE_BYTES ((uint64_t)2 << 20)

void
journal_writer_begin(struct journal_writer *writer, struct file *file,
    const struct journal_segment_header *header)
{
	CHECK(writer->file == NULL && buffer_size(&writer->gather) == 0);
	CHECK(header->size_bytes % JOURNAL_PAGE_BYTES == 0);
	CHECK(header->size_bytes > 0 && header->size_bytes <= UINT32_MAX);
	writer->file = file;
	writer->header = *header;
	writer->base.first_sequence = header->first_sequence;
	writer->base.seed = journal_segment_header_encode(
	    buffer_reserve(&writer->gather, JOURNAL_SEGMENT_HEADER_BYTES),
	    header);
	buffer_commit(&writer->gather, JOURNAL_SEGMENT_HEADER_BYTES);
	writer->end = JOURNAL_SEGMENT_HEADER_BYTES;
	writer->durable = 0;
	writer->written_out = 0;
}

/* Has the pages found that will be written next. */
static void
prefault(struct journal_writer *writer)
{
	uint64_t start = writer->end & ~(WRITE_OUT_BYTES - 1);
	uint64_t end = start + PREFAULT_BYTES;

	start = u64_max(start, writer->prefaulted);
	end = u64_min(end, writer->header.size_bytes);
	if (start >= end)
		return;
	journal_work_prefault(
	    writer->executor, writer->mapping + start, (size_t)(end - start));
	writer->prefaulted = end;
}

/* Has the disk begin with what is complete of it. */
static void
write_out(struct journal_writer *writer)
{
	uint64_t start = writer->written_out;
	uint64_t end = writer->end & ~(PIECE_BYTES - 1);

	if (end <= start)
		return;
	journal_work_write_out(writer->executor, writer->file,
	    writer->mapping + start, start, end - start);
	writer->written_out = end;
}

enum status
journal_writer_map(struct journal_writer *writer, struct error *err)
{
	void *mapping;

	CHECK(writer->mapping == NULL);
	if (file_map(writer->file, (size_t)writer->header.size_bytes, true,
		&mapping, err) != STATUS_OK)
		return err->code;
	writer->mapping = mapping;
	writer->prefaulted = 0;
	prefault(writer);
	return STATUS_OK;
}

bool
journal_writer_fits(const struct journal_writer *writer, uint64_t payload_bytes)
{
	return JOURNAL_RECORD_HEADER_BYTES_MAX + payload_bytes <=
	    journal_writer_room(writer);
}

uint64_t
journal_writer_room(const struct journal_writer *writer)
{
	return writer->header.size_bytes - writer->end;
}

struct journal_position
journal_writer_position(
    const struct journal_writer *writer, uint64_t payload_bytes)
{
	CHECK(payload_bytes <= JOURNAL_PAYLOAD_BYTES_MAX);
	return (struct journal_position){writer->header.number,
	    (uint32_t)writer->end, (uint32_t)payload_bytes};
}

static void
gather(struct journal_writer *writer, struct slice bytes)
{
	buffer_append_slice(&writer->gather, bytes);
	writer->end += bytes.size;
}

/* Writes the payload up to its last page boundary, and gathers the rest. */
static enum status
write_directly(
    struct journal_writer *writer, struct slice payload, struct error *err)
{
	size_t head = JOURNAL_PAGE_BYTES - writer->end % JOURNAL_PAGE_BYTES;
	size_t tail = (payload.size - head) % JOURNAL_PAGE_BYTES;
	struct slice pages =
	    slice_of(payload.data + head, payload.size - head - tail);

	gather(writer, slice_of(payload.data, head));
	if (journal_writer_flush(writer, err) != STATUS_OK ||
	    file_write_at(writer->file, writer->end, pages, err) != STATUS_OK)
		return err->code;
	writer->end += pages.size;
	gather(writer, slice_of(pages.data + pages.size, tail));
	return STATUS_OK;
}

enum status
journal_writer_append(struct journal_writer *writer, uint64_t first_sequence,
    uint64_t count, struct slice payload, uint64_t durable_bytes,
    struct error *err)
{
	struct journal_record_header record = {
	    .count = count,
	    .first_sequence = first_sequence,
	    .durable_bytes = (uint32_t)durable_bytes,
	};
	uint8_t *bytes =
	    buffer_reserve(&writer->gather, JOURNAL_RECORD_HEADER_BYTES_MAX);
	size_t size = journal_record_header_encode(
	    bytes, &record, payload, &writer->base, writer->end);

	CHECK(size + payload.size <= journal_writer_room(writer));
	buffer_commit(&writer->gather, size);
	writer->end += size;
	if (payload.size >= DIRECT_PAYLOAD_BYTES_MIN && writer->mapping == NULL)
		return write_directly(writer, payload, err);
	gather(writer, payload);
	return STATUS_OK;
}

/* Fills up what is gathered with zeroes to the end of its last page. */
static void
pad_page(struct journal_writer *writer)
{
	size_t rest = (size_t)(writer->end % JOURNAL_PAGE_BYTES);
	size_t pad = rest == 0 ? 0 : JOURNAL_PAGE_BYTES - rest;

	memset(buffer_reserve(&writer->gather, pad), 0, pad);
	buffer_commit(&writer->gather, pad);
}

static enum status
flush_mapped(struct journal_writer *writer, struct error *err)
{
	uint64_t start = writer->end - buffer_size(&writer->gather);
	struct slice bytes;

	/*
	 * Zeroes behind the last record, as with whole pages; in a page that
	 * was begun before they are there already.
	 */
	if (start % JOURNAL_PAGE_BYTES == 0 ||
	    start / JOURNAL_PAGE_BYTES != writer->end / JOURNAL_PAGE_BYTES)
		pad_page(writer);
	bytes = buffer_slice(&writer->gather);
	if (file_write_mapped(
		writer->file, writer->mapping, start, bytes, err) != STATUS_OK)
		return err->code;
	buffer_clear(&writer->gather, GATHER_KEEP_BYTES_MAX);
	if (writer->end - writer->written_out >= WRITE_OUT_BYTES) {
		prefault(writer);
		write_out(writer);
	}
	return STATUS_OK;
}

enum status
journal_writer_flush(struct journal_writer *writer, struct error *err)
{
	size_t size = buffer_size(&writer->gather);

	if (size == 0)
		return STATUS_OK;
	if (writer->mapping != NULL)
		return flush_mapped(writer, err);
	/*
	 * Whole pages: the kernel then need not read the old bytes of a page
	 * in a recycled segment, and behind the last record stand zeroes, so
	 * that recovery can tell a clean end from a torn one.
	 */
	pad_page(writer);
	if (file_write_at(writer->file, writer->end - size,
		buffer_slice(&writer->gather), err) != STATUS_OK)
		return err->code;
	buffer_clear(&writer->gather, GATHER_KEEP_BYTES_MAX);
	return STATUS_OK;
}

static void
log_if_slow(struct journal_writer *writer, uint64_t begun_ms)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	uint64_t suppressed;

	if (now_ms - begun_ms >= SLOW_SYNC_MS &&
	    log_slow_limiter_pass(
		&writer->slow_syncs, now_ms, now_ms - begun_ms, &suppressed))
		log_event(LOG_WARN, "slow_sync",
		    "duration_ms=%" PRIu64 " bytes=%" PRIu64
		    " suppressed=%" PRIu64
		    " text=\"writes have waited for the disk\"",
		    now_ms - begun_ms, writer->end - writer->durable,
		    suppressed);
}

enum status
journal_writer_sync(struct journal_writer *writer, struct error *err)
{
	uint64_t begun_ms = clock_monotonic_ms(&clock_system);

	CHECK(buffer_size(&writer->gather) == 0);
	/*
	 * As what is written out by pieces: or the sync would interrupt all
	 * processors for each page that is still mapped.
	 */
	if (writer->mapping != NULL)
		file_leave_pages(writer->mapping, (size_t)writer->end);
	sync_point("journal_sync");
	if (file_sync(writer->file, err) != STATUS_OK)
		return err->code;
	log_if_slow(writer, begun_ms);
	writer->durable = writer->end;
	return STATUS_OK;
}

enum status
journal_writer_fill(struct journal_writer *writer, struct error *err)
{
	CHECK(buffer_size(&writer->gather) == 0);
	return journal_write_zeroes(
	    writer->file, writer->end, writer->header.size_bytes, err);
}

enum status
journal_write_zeroes(
    struct file *file, uint64_t start, uint64_t end, struct error *err)
{
	/* Not const: so it takes no room in the program. */
	static uint8_t zeroes[ZEROES_BYTES];
	enum status status = STATUS_OK;

	while (start < end && status == STATUS_OK) {
		uint64_t size = end - start;

		size = u64_min(size, ZEROES_BYTES);
		status = file_write_at(
		    file, start, slice_of(zeroes, (size_t)size), err);
		start += size;
	}
	return status;
}

void
journal_writer_deinit(struct journal_writer *writer)
{
	file_unmap(writer->mapping, (size_t)writer->header.size_bytes);
	file_close(writer->file);
	buffer_deinit(&writer->gather);
	*writer = (struct journal_writer){0};
}
