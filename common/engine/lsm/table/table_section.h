/*
 * table_section - a mapped section of a table, and the checksums of its pieces.
 *
 * A section has a checksum for each piece of TABLE_PIECE_BYTES. Mapped bytes
 * can change at any time, because the kernel reads an evicted page from the
 * disk again. So a check holds only for the bytes that were read before it,
 * and no result of a check is remembered. The checksums of the blocks' pieces
 * are not checked themselves: with a wrong one, a page does not pass.
 *
 * Ownership  The section owns its map of touched pieces and its copies of
 *            pieces, and borrows the rest.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_SECTION_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_SECTION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/lsm/table/cached_block.h"
#include "common/engine/lsm/table/table_format.h"

struct table_section {
	const uint8_t *data;
	uint64_t size;
	uint64_t offset; /* in the file, for errors */
	const uint8_t *checksums; /* 32 bits for each piece */
	uint64_t *touched; /* a bit for each piece that was read before */
	uint64_t damaged; /* the last piece that failed a check */
	/*
	 * Verified copies of pieces: in the cache, or the last two without one.
	 */
	struct block_cache *cache; /* borrowed; may be NULL */
	uint64_t cache_id;
	struct table_block_list cached;
	struct table_block *copies[2];
	uint64_t table_number;
	enum table_section_id id;
};

void table_section_init(struct table_section *section, enum table_section_id id,
    uint64_t table_number, uint64_t offset, struct slice bytes,
    const uint8_t *checksums);
void table_section_deinit(struct table_section *section);

/* Keeps the copies of table_section_verify() in `cache`, which is borrowed. */
void table_section_use_cache(
    struct table_section *section, struct block_cache *cache);

/* Hashes each piece that overlaps `size` bytes at `offset`, which must fit. */
bool table_section_check(
    struct table_section *section, uint64_t offset, uint64_t size) MUST_CHECK;

/*
 * Returns true if those bytes are intact now. A piece of which only a part is
 * needed is hashed once and copied, and then compared with the copy, which is
 * much cheaper for small records.
 */
bool table_section_verify(
    struct table_section *section, uint64_t offset, uint64_t size) MUST_CHECK;

/*
 * Checks bytes that were read from the file, of whole pieces from `offset` on.
 */
bool table_section_check_copy(struct table_section *section, uint64_t offset,
    struct slice bytes) MUST_CHECK;

/* A hint: a piece that was read before is probably still in memory. */
static inline bool
table_section_is_touched(const struct table_section *section, uint64_t offset)
{
	uint64_t piece = offset / TABLE_PIECE_BYTES;

	return (section->touched[piece / 64] >> (piece % 64) & 1) != 0;
}

/* Marks the pieces of `size` bytes from `offset`, which must fit, as read. */
void table_section_touch(
    struct table_section *section, uint64_t offset, uint64_t size);

/* STATUS_CORRUPT, naming the section and where it failed a check. */
enum status
table_section_error(const struct table_section *section, struct error *err);

#endif
