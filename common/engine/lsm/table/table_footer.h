/*
 * table_footer - the last bytes of a table, which say where the rest is.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_FOOTER_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_FOOTER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/lsm/table/compression.h"
#include "common/engine/lsm/table/table_format.h"

struct table_extent {
	uint64_t offset;
	uint64_t size;
};

struct table_footer {
	uint64_t number;
	uint8_t store_id[TABLE_STORE_ID_BYTES];
	uint64_t file_size; /* the footer included */
	struct table_extent tail;
	uint64_t tail_checksum;
	struct table_extent sections[TABLE_SECTION_COUNT];
	uint32_t position_bits; /* of a locator */
	uint32_t common_prefix_size; /* of the separators */
	enum compression
	    compression; /* of blocks smaller than their raw bytes */
	/*
	 * For table_checksums.h. It is 0 in versions 1 and 2, which lack those.
	 */
	uint32_t salt;
	bool has_types; /* some value is no string */
	/*
	 * The checksum of the footer, filled in when decoded. It seals the
	 * file: tables of one seal are the same, all bytes of them.
	 */
	uint64_t seal;
};

/* Bytes of the checksum that follows each block, which its record omits. */
static inline uint32_t
table_block_checksum_size(const struct table_footer *footer)
{
	return footer->salt != 0 ? TABLE_CHECKSUM_BYTES : 0;
}

/* Pieces of a section, each with a checksum. */
static inline uint64_t
table_piece_count(uint64_t section_size)
{
	return section_size / TABLE_PIECE_BYTES +
	    (section_size % TABLE_PIECE_BYTES != 0);
}

/* Pieces of all sections whose checksums are in the tail. */
uint64_t table_tail_piece_count(const struct table_footer *footer);

/*
 * Checks the tail, and finds in it the summary and, behind that, the checksums
 * of the pieces. STATUS_CORRUPT if it is damaged.
 */
enum status table_tail_decode(const struct table_footer *footer,
    struct slice tail, struct slice *summary, struct slice *checksums,
    struct error *err) MUST_CHECK;

void table_footer_encode(
    const struct table_footer *footer, uint8_t out[TABLE_FOOTER_BYTES]);

/*
 * Reads the footer of a file of `file_size` bytes. On STATUS_OK every extent
 * lies in the file and the sizes fit together; STATUS_VERSION for a newer
 * format, STATUS_CORRUPT for anything else.
 */
enum status table_footer_decode(const uint8_t bytes[TABLE_FOOTER_BYTES],
    uint64_t file_size, struct table_footer *out, struct error *err) MUST_CHECK;

#endif
