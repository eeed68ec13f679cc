/*
 * table_lookup - point reads: from the hash of a key to its verified entry.
 *
 * A verified entry with the right key proves a hit, however the lookup came to
 * it. A miss depends on the index line and on the other keys that the line led
 * to, so those are verified then.
 */
#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/attributes.h"
#include "common/engine/lsm/record/string_part.h"
#include "common/engine/lsm/table/point_index.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_reader_private.h"
#include "common/os/pages.h"

/* A page fault also maps the resident pages of this aligned window. */
#define FAULT_WINDOW_BYTES (64u << 10)

/* Callers extend a range to the start of its first piece. */
#define LOOK_BYTES_MAX (TABLE_READER_LOOK_BYTES + TABLE_PIECE_BYTES)
/* So often nothing is missing before a table counts as warm. */
#define COLD_COUNT 64

/*
 * Reading a part takes a second lookup and hashes whole pages, so it pays only
 * for a long value, and for a small share of that.
 */
#define PARTED_VALUE_BYTES_MIN (2 * TABLE_PIECE_BYTES)
#define PART_SHARE_DIVISOR 8

struct lookup_call {
	struct table_reader *reader;
	struct slice key;
	struct table_pin *pin;
	struct entry *out;
	enum lookup *found;
};

/* Before the first read of a piece: STATUS_COLD if it is not in memory. */
static enum status
touch_piece(const struct lookup_call *call, struct table_section *section,
    uint64_t offset, uint64_t size, struct error *err)
{
	if (call->pin->misses != NULL &&
	    table_reader_expect(call->reader, call->pin,
		section->offset + offset, size, err) != STATUS_OK)
		return err->code;
	table_section_touch(section, offset, 1);
	return STATUS_OK;
}

/*
 * Before the first read of an entry in a warm table. Returns true if all pages
 * that its fault will map are in memory, and marks them as read. So one system
 * call serves all of them.
 */
static bool
touch_window(const struct lookup_call *call, uint64_t offset)
{
	struct table_reader *reader = call->reader;
	struct table_section *blocks = &reader->sections[TABLE_SECTION_BLOCKS];
	uint64_t lead = (uintptr_t)(blocks->data + offset) % FAULT_WINDOW_BYTES;
	uint64_t start = u64_excess(offset, lead);
	uint64_t end =
	    u64_min(offset + (FAULT_WINDOW_BYTES - lead), blocks->size);

	if (call->pin->misses == NULL || reader->cold_left > 0 ||
	    offset + reader->entry_bytes > end ||
	    pages_missing_bytes(blocks->data + start, (size_t)(end - start)) >
		0)
		return false;
	table_section_touch(blocks, start, end - start);
	return true;
}

/* Before a read across pieces, which may reach into the next window. */
static enum status
touch_pieces(const struct lookup_call *call, uint64_t offset, uint64_t size,
    struct error *err)
{
	struct table_reader *reader = call->reader;
	const struct table_section *blocks =
	    &reader->sections[TABLE_SECTION_BLOCKS];
	uint64_t last = u64_min(offset + size, blocks->size) - 1;

	if (size <= FAULT_WINDOW_BYTES &&
	    !table_section_is_touched(blocks, last))
		(void)touch_window(call, last);
	return table_reader_expect_section(reader, call->pin,
	    TABLE_SECTION_BLOCKS, offset, size, table_reader_is_due(reader),
	    err);
}

static bool
reads_only_part(const struct lookup_call *call)
{
	const struct string_part *part = call->pin->part;
	size_t size = call->out->value.size;

	return part != NULL && size >= PARTED_VALUE_BYTES_MIN &&
	    part->size <= size / PART_SHARE_DIVISOR &&
	    part->offset <= size - part->size;
}

/* A large value has its own checksum, so its entry is verified without it. */
static inline bool
skips_value(const struct lookup_call *call)
{
	if (LIKELY(!block_value_is_large(call->out->value.size)))
		return false;
	if (value_type_has_header(call->out->type))
		return call->pin->skip == TABLE_SKIP_ALL;
	return call->pin->skip != TABLE_SKIP_NONE || reads_only_part(call);
}

/* Copies the pin's part of a mapped value, and verifies its pages. */
static enum status
copy_part(const struct lookup_call *call, struct error *err)
{
	struct table_reader *reader = call->reader;
	struct table_section *blocks = &reader->sections[TABLE_SECTION_BLOCKS];
	const struct string_part *part = call->pin->part;
	const struct slice value = call->out->value;
	const uint8_t *bytes = value.data + part->offset;
	uint64_t offset = (uint64_t)(bytes - blocks->data);
	uint64_t first = offset / TABLE_PIECE_BYTES;
	uint64_t count = table_piece_count(offset + part->size) - first;
	bool is_due = table_reader_is_due(reader);

	if (table_reader_expect_section(reader, call->pin, TABLE_SECTION_BLOCKS,
		offset, part->size, is_due, err) != STATUS_OK ||
	    table_reader_expect_section(reader, call->pin,
		TABLE_SECTION_PAGE_SUMS, first * TABLE_CHECKSUM_BYTES,
		count * TABLE_CHECKSUM_BYTES, is_due, err) != STATUS_OK)
		return err->code;
	memcpy(part->out, bytes, part->size);
	/* The damage of a page may be in a neighbor, or in its checksum. */
	return table_section_check(blocks, offset, part->size)
	    ? STATUS_OK
	    : table_reader_verify_large(reader, value, err);
}

static __attribute__((noinline)) enum status
match_without_value(
    const struct lookup_call *call, const uint8_t *bytes, struct error *err)
{
	if (table_reader_verify_head(call->reader, bytes, call->out, err) !=
		STATUS_OK ||
	    (reads_only_part(call) && call->pin->part->size > 0 &&
		copy_part(call, err) != STATUS_OK))
		return err->code;
	call->out->value.data = NULL;
	*call->found = LOOKUP_FOUND;
	return STATUS_OK;
}

/* Returns where the copy of a mapped value goes. */
static inline uint8_t *
find_room(struct table_pin *pin, size_t size)
{
	return UNLIKELY(block_value_is_large(size)) && pin->part != NULL &&
		pin->part->size == size
	    ? pin->part->out
	    : table_pin_room(pin, size);
}

/* Compares and verifies the entry that was read from `bytes` in the mapping. */
static inline enum status
match_mapped(
    const struct lookup_call *call, const uint8_t *bytes, struct error *err)
{
	struct entry *out = call->out;
	struct slice mapped = out->value;
	uint8_t *copy;

	if (!slice_equal(out->key, call->key))
		return table_reader_verify_head(call->reader, bytes, out, err);
	if (skips_value(call))
		return match_without_value(call, bytes, err);
	copy = find_room(call->pin, mapped.size);
	memcpy(copy, mapped.data, mapped.size);
	if (table_reader_verify_head(call->reader, bytes, out, err) !=
		STATUS_OK ||
	    (UNLIKELY(block_value_is_large(mapped.size)) &&
		table_reader_verify_large(call->reader, mapped, err) !=
		    STATUS_OK))
		return err->code;
	out->value.data = copy;
	*call->found = LOOKUP_FOUND;
	return STATUS_OK;
}

/* Compares an entry that is in verified memory of the pin. */
static enum status
match_verified(const struct lookup_call *call)
{
	if (slice_equal(call->out->key, call->key))
		*call->found = LOOKUP_FOUND;
	return STATUS_OK;
}

/* In a table without compression, where a locator is an offset in the file. */
static enum status
match_at_offset(
    const struct lookup_call *call, uint64_t offset, struct error *err)
{
	struct table_reader *reader = call->reader;
	struct table_section *blocks = &reader->sections[TABLE_SECTION_BLOCKS];
	const uint8_t *bytes = blocks->data + offset;
	uint64_t size = blocks->size - offset;
	uint32_t next;

	if (UNLIKELY(offset >= blocks->size))
		return error_set(err, STATUS_CORRUPT, "locator out of bounds");
	if (UNLIKELY(reader->cold_left > 0)) {
		bool is_read;

		if (table_reader_get_cold(reader, offset, call->pin, call->out,
			&is_read, err) != STATUS_OK)
			return err->code;
		if (is_read)
			return match_verified(call);
	}
	table_reader_fetch(reader, bytes);
	if (UNLIKELY(!table_section_is_touched(blocks, offset)) &&
	    !touch_window(call, offset) &&
	    touch_piece(call, blocks, offset, reader->entry_bytes, err) !=
		STATUS_OK)
		return err->code;
	if (table_reader_crosses(offset, reader->entry_bytes) &&
	    touch_pieces(call, offset, reader->entry_bytes, err) != STATUS_OK)
		return err->code;
	if (size > TABLE_BLOCK_RAW_BYTES_MAX)
		size = TABLE_BLOCK_RAW_BYTES_MAX;
	if (!block_entry_read(bytes, (uint32_t)size, 0, call->out, &next))
		return error_set(
		    err, STATUS_CORRUPT, "malformed entry at %" PRIu64, offset);
	if (next > reader->entry_bytes && table_reader_crosses(offset, next) &&
	    !skips_value(call) &&
	    touch_pieces(call, offset, next, err) != STATUS_OK)
		return err->code;
	return match_mapped(call, bytes, err);
}

/* In a table with compression, where a locator is a block and a position. */
static enum status
match_in_block(
    const struct lookup_call *call, uint32_t locator, struct error *err)
{
	uint32_t bits = call->reader->footer.position_bits;
	uint64_t number = locator >> bits;
	uint32_t position =
	    (locator & ((UINT32_C(1) << bits) - 1)) * TABLE_ENTRY_ALIGN;
	struct open_block block;
	uint32_t next;

	if (table_reader_block(call->reader, number, call->pin, &block, err) !=
	    STATUS_OK)
		return err->code;
	if (!block_entry_read(block.view.data, block.view.entries_size,
		position, call->out, &next))
		return table_reader_block_error(number, "malformed entry", err);
	return block.is_mapped
	    ? match_mapped(call, block.view.data + position, err)
	    : match_verified(call);
}

static enum status
verify_line(struct table_reader *reader, uint64_t number, struct error *err)
{
	struct table_section *index = &reader->sections[TABLE_SECTION_INDEX];
	const uint8_t *line = index->data + number * TABLE_LINE_BYTES;
	uint32_t salt = reader->footer.salt;

	if (UNLIKELY(salt == 0))
		return table_section_verify(
			   index, number * TABLE_LINE_BYTES, TABLE_LINE_BYTES)
		    ? STATUS_OK
		    : table_section_error(index, err);
	return table_checksum_line(salt, number, line) ==
		u32_load(line + TABLE_LINE_CHECKSUM_OFFSET)
	    ? STATUS_OK
	    : table_reader_mismatch(reader, "point index", line, err);
}

enum status
table_reader_get(struct table_reader *reader, struct slice key, uint64_t hash,
    struct table_pin *pin, struct entry *out, enum lookup *found,
    struct error *err)
{
	const struct lookup_call call = {reader, key, pin, out, found};
	struct table_section *index = &reader->sections[TABLE_SECTION_INDEX];
	uint64_t number = point_index_home(hash, reader->line_count);

	*found = LOOKUP_ABSENT;
	for (uint64_t i = 0; i < reader->line_count; i++) {
		uint64_t offset = number * TABLE_LINE_BYTES;
		const uint8_t *line = index->data + offset;
		struct point_matches matches;
		bool has_overflowed;
		unsigned slot;

		if (UNLIKELY(!table_section_is_touched(index, offset)) &&
		    touch_piece(&call, index,
			offset - offset % TABLE_PIECE_BYTES, TABLE_PIECE_BYTES,
			err) != STATUS_OK)
			return table_reader_wrap(reader, err);
		matches =
		    point_index_match(line, point_index_fingerprint(hash));
		while (point_index_next(&matches, &slot)) {
			uint32_t locator = point_index_locator(line, slot);
			enum status status = table_reader_in_place(reader)
			    ? match_at_offset(&call,
				  (uint64_t)locator * TABLE_ENTRY_ALIGN, err)
			    : match_in_block(&call, locator, err);

			if (status != STATUS_OK)
				return table_reader_wrap(reader, err);
			if (*found == LOOKUP_FOUND) {
				out->key = key;
				return STATUS_OK;
			}
		}
		has_overflowed =
		    point_index_overflowed(line, point_index_mark(hash));
		if (verify_line(reader, number, err) != STATUS_OK)
			return table_reader_wrap(reader, err);
		if (!has_overflowed)
			return STATUS_OK;
		number = number + 1 == reader->line_count ? 0 : number + 1;
	}
	return STATUS_OK;
}

/* Prefetching what a read will touch */

bool
table_reader_look(
    struct table_reader *reader, const uint8_t *pages, uint64_t size)
{
	size_t size_bytes =
	    size < LOOK_BYTES_MAX ? (size_t)size : LOOK_BYTES_MAX;
	bool is_there = pages_missing_bytes(pages, size_bytes) == 0;

	if (!is_there)
		reader->cold_left = COLD_COUNT;
	else if (reader->cold_left > 0 && --reader->cold_left == 0)
		table_reader_leave_file(reader);
	return is_there;
}

void
table_reader_bring(struct table_reader *reader, uint64_t offset, uint64_t size)
{
	uint64_t end = reader->sections[TABLE_SECTION_BLOCKS].size;
	uint64_t start = offset - offset % TABLE_PIECE_BYTES;
	const uint8_t *pages;

	if (offset >= end)
		return;
	pages = reader->map + start;
	if (size < end - offset)
		end = offset + size;
	if (table_reader_look(reader, pages, end - start))
		return;
	/* Advice: where it fails, there is a wait for each page. */
	pages_prefetch(pages, (size_t)(end - start));
}

void
table_reader_read_through(
    struct table_reader *reader, struct table_reader *before)
{
	table_stream_begin(&reader->stream, reader->path, reader->map,
	    reader->sections[TABLE_SECTION_BLOCKS].size);
	if (before != NULL)
		before->stream.next = &reader->stream;
	for (unsigned i = 0; i < TABLE_SECTION_COUNT; i++) {
		const struct table_extent *extent = &reader->footer.sections[i];

		/* The point index is for lookups. */
		if (i == TABLE_SECTION_BLOCKS || i == TABLE_SECTION_INDEX ||
		    extent->size == 0)
			continue;
		pages_prefetch(
		    reader->map + extent->offset, (size_t)extent->size);
	}
}

void
table_reader_prefetch(const struct table_reader *reader, uint64_t hash)
{
	__builtin_prefetch(reader->sections[TABLE_SECTION_INDEX].data +
	    point_index_home(hash, reader->line_count) * TABLE_LINE_BYTES);
}

struct slice
table_reader_guess_entry(const struct table_reader *reader, uint64_t hash)
{
	const uint8_t *line = reader->sections[TABLE_SECTION_INDEX].data +
	    point_index_home(hash, reader->line_count) * TABLE_LINE_BYTES;
	struct point_matches matches;
	uint64_t offset;
	unsigned slot;

	/*
	 * Elsewhere the way to an entry leads through its block. In a cold
	 * table, reading the line could wait for the disk.
	 */
	if (!table_reader_in_place(reader) || reader->line_count == 0 ||
	    reader->cold_left > 0)
		return SLICE_EMPTY;
	matches = point_index_match(line, point_index_fingerprint(hash));
	if (!point_index_next(&matches, &slot))
		return SLICE_EMPTY;
	offset = (uint64_t)point_index_locator(line, slot) * TABLE_ENTRY_ALIGN;
	if (offset >= reader->sections[TABLE_SECTION_BLOCKS].size)
		return SLICE_EMPTY;
	return slice_of(reader->map + offset - offset % TABLE_LINE_BYTES,
	    offset % TABLE_LINE_BYTES +
		u64_min(reader->entry_bytes, TABLE_READER_FETCH_BYTES_MAX) + 1);
}
