#include "common/engine/lsm/table/table_section.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/table/table_footer.h"

static const char *const names[TABLE_SECTION_COUNT] = {
    [TABLE_SECTION_BLOCKS] = "blocks",
    [TABLE_SECTION_RANGES] = "range tombstones",
    [TABLE_SECTION_KEYS] = "separator keys",
    [TABLE_SECTION_SEPARATORS] = "separators",
    [TABLE_SECTION_BLOCK_TABLE] = "block table",
    [TABLE_SECTION_INDEX] = "point index",
    [TABLE_SECTION_PAGE_SUMS] = "page checksums",
};

void
table_section_init(struct table_section *section, enum table_section_id id,
    uint64_t table_number, uint64_t offset, struct slice bytes,
    const uint8_t *checksums)
{
	*section = (struct table_section){
	    .data = bytes.data,
	    .size = bytes.size,
	    .offset = offset,
	    .checksums = checksums,
	    .touched = mem_new_array(table_piece_count(bytes.size) / 64 + 1, 8),
	    .table_number = table_number,
	    .id = id,
	};
}

static void
release_copy(struct table_section *section, uint64_t slot)
{
	table_block_release(section->copies[slot]);
	section->copies[slot] = NULL;
}

void
table_section_deinit(struct table_section *section)
{
	release_copy(section, 0);
	release_copy(section, 1);
	if (section->cache != NULL)
		block_cache_forget(section->cache, &section->cached);
	mem_free(section->touched);
	*section = (struct table_section){0};
}

void
table_section_use_cache(
    struct table_section *section, struct block_cache *cache)
{
	section->cache = cache;
	section->cache_id = block_cache_reader_id(cache);
}

void
table_section_touch(
    struct table_section *section, uint64_t offset, uint64_t size)
{
	for (uint64_t piece = offset / TABLE_PIECE_BYTES;
	     piece * TABLE_PIECE_BYTES < offset + size; piece++)
		section->touched[piece / 64] |= UINT64_C(1) << (piece % 64);
}

static size_t
piece_size(const struct table_section *section, uint64_t piece)
{
	uint64_t left = section->size - piece * TABLE_PIECE_BYTES;

	return left < TABLE_PIECE_BYTES ? (size_t)left : TABLE_PIECE_BYTES;
}

/* Returns true if `bytes` are those that were written as this piece. */
static bool
check_piece(struct table_section *section, uint64_t piece, const uint8_t *bytes)
{
	uint32_t sum = checksum32(slice_of(bytes, piece_size(section, piece)),
	    table_seed(section->table_number, section->id, piece));

	if (sum == u32_load(section->checksums + 4 * piece))
		return true;
	section->damaged = piece;
	return false;
}

bool
table_section_check(
    struct table_section *section, uint64_t offset, uint64_t size)
{
	CHECK(size <= section->size);
	CHECK(offset <= section->size - size);
	if (size == 0)
		return true;
	for (uint64_t piece = offset / TABLE_PIECE_BYTES;
	     piece <= (offset + size - 1) / TABLE_PIECE_BYTES; piece++) {
		if (!check_piece(section, piece,
			section->data + piece * TABLE_PIECE_BYTES))
			return false;
	}
	return true;
}

/*
 * Returns the verified bytes of a piece, borrowed until the next call; NULL if
 * the piece is damaged. The section holds the copy while mapped bytes are read,
 * so a jump of the bus guard leaks nothing.
 */
static const uint8_t *
verified_copy(struct table_section *section, uint64_t piece)
{
	struct table_block **slot = &section->copies[piece % 2];
	struct table_block *copy = *slot;

	if (copy != NULL && copy->size > 0 && copy->number == piece)
		return copy->data;
	if (section->cache != NULL) {
		table_block_release(copy);
		copy = *slot = block_cache_find(
		    section->cache, section->cache_id, (uint32_t)piece);
		if (copy != NULL)
			return copy->data;
	}
	if (copy == NULL)
		copy = *slot = table_block_create(TABLE_PIECE_BYTES);
	copy->size = 0;
	memcpy(copy->data, section->data + piece * TABLE_PIECE_BYTES,
	    piece_size(section, piece));
	if (!check_piece(section, piece, copy->data))
		return NULL;
	copy->size = piece_size(section, piece);
	copy->number = (uint32_t)piece;
	if (section->cache != NULL)
		block_cache_add(section->cache, copy, section->cache_id,
		    (uint32_t)piece, &section->cached);
	return copy->data;
}

/* Of `size` bytes from `start` in one piece. */
static bool
verify_part(
    struct table_section *section, uint64_t piece, size_t start, size_t size)
{
	const uint8_t *mapped = section->data + piece * TABLE_PIECE_BYTES;
	const uint8_t *copy;
	bool is_intact;

	if (size == TABLE_PIECE_BYTES)
		return check_piece(section, piece, mapped);
	copy = verified_copy(section, piece);
	is_intact =
	    copy != NULL && memcmp(mapped + start, copy + start, size) == 0;
	if (!is_intact)
		section->damaged = piece;
	/* The cache's budget bounds the copies only while they are not held. */
	if (section->cache != NULL)
		release_copy(section, piece % 2);
	return is_intact;
}

bool
table_section_verify(
    struct table_section *section, uint64_t offset, uint64_t size)
{
	CHECK(size <= section->size);
	CHECK(offset <= section->size - size);
	while (size > 0) {
		size_t start = (size_t)(offset % TABLE_PIECE_BYTES);
		size_t part = TABLE_PIECE_BYTES - start;

		if (part > size)
			part = (size_t)size;
		if (!verify_part(
			section, offset / TABLE_PIECE_BYTES, start, part))
			return false;
		offset += part;
		size -= part;
	}
	return true;
}

bool
table_section_check_copy(
    struct table_section *section, uint64_t offset, struct slice bytes)
{
	uint64_t first = offset / TABLE_PIECE_BYTES;
	uint64_t count = table_piece_count(bytes.size);

	CHECK(offset % TABLE_PIECE_BYTES == 0);
	for (uint64_t i = 0; i < count; i++) {
		if (!check_piece(
			section, first + i, bytes.data + i * TABLE_PIECE_BYTES))
			return false;
	}
	return true;
}

enum status
table_section_error(const struct table_section *section, struct error *err)
{
	return error_set(err, STATUS_CORRUPT,
	    "%s: checksum mismatch at offset %" PRIu64, names[section->id],
	    section->offset + section->damaged * TABLE_PIECE_BYTES);
}
