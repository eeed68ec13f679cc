/*
 * table_checksums - the checksums of entries, blocks and index lines that a
 * table has from format version 3 on, for its writer and its readers.
 *
 * A read verifies the bytes that it uses, each time. A page checksum would make
 * it hash 4 KiB for an entry of 100 bytes; these cover only what is read. Each
 * also covers the table's salt and the file offset of the bytes, so
 * bytes from another table or another offset do not pass. The bytes are
 * specified in storaged/FORMAT.md, "Table".
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_CHECKSUMS_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_CHECKSUMS_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/table/table_format.h"

/*
 * `fields` are numbers that the checksum covers beside its bytes. They are
 * mixed in after the hash, since XXH3 with a seed takes more instructions.
 */
static inline uint32_t
table_checksum(
    struct slice bytes, uint32_t salt, uint64_t place, uint64_t fields)
{
	const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
	uint64_t context = (((uint64_t)salt << 32) + place) * odd + fields;

	return (uint32_t)((hash64(bytes) ^ context) * odd >> 32);
}

/*
 * Of the entry at `bytes`: its header, and its first `size` bytes. These end
 * with the key if the value is large, and with the value if it is small.
 */
static inline uint32_t
table_checksum_entry(
    uint32_t salt, uint64_t offset, const uint8_t *bytes, size_t size)
{
	const size_t skipped = TABLE_ENTRY_HEADER_BYTES + TABLE_CHECKSUM_BYTES;
	uint64_t sizes = u64_load(bytes + 6) >> 16;

	return table_checksum(slice_of(bytes + skipped, size - skipped), salt,
	    offset, u64_load(bytes) + sizes * UINT64_C(0xc2b2ae3d27d4eb4f));
}

static inline uint32_t
table_checksum_value(uint32_t salt, uint64_t offset, struct slice value)
{
	return table_checksum(value, salt, offset, 0);
}

/*
 * Of block `number`, which also verifies its record in the block table. The
 * entries of an uncompressed block have their own checksums, so there it
 * covers only the number of entries, the last two bytes.
 */
static inline uint32_t
table_checksum_block(uint32_t salt, uint64_t offset, uint64_t number,
    struct slice stored, uint32_t raw_size)
{
	struct slice covered = stored.size == raw_size
	    ? slice_of(stored.data + stored.size - 2, 2)
	    : stored;

	return table_checksum(covered, salt, offset, number << 32 | raw_size);
}

/* Of a line of the point index; its number takes the place of the offset. */
static inline uint32_t
table_checksum_line(uint32_t salt, uint64_t number, const uint8_t *line)
{
	return table_checksum(
	    slice_of(line, TABLE_LINE_CHECKSUM_OFFSET), salt, number, 0);
}

#endif
