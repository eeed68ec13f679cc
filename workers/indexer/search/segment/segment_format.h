/* segment_format - the entries of a segment. See ../FORMAT.md, "Segments". */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_FORMAT_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_FORMAT_H

#include "common/codec/integer.h"
#include "common/base/limits.h"

/* Changes with the layout, the rules for words, or the codes of vectors. */
#define SEGMENT_VERSION 2
#define SEGMENT_DOCUMENTS_MAX 65536U

/* The name of an entry is its kind, a field in two bytes, and a suffix. */
#define ENTRY_HEAD_BYTES 3U
#define ENTRY_SUFFIX_BYTES_MAX (KEY_BYTES_MAX - ENTRY_HEAD_BYTES)

enum segment_entry_kind {
	SEGMENT_BYTE_CODES = 'b',
	SEGMENT_CENTER = 'c',
	SEGMENT_DOCUMENT_KEYS = 'd',
	SEGMENT_IGNORED = 'e',
	SEGMENT_FAILURE = 'f',
	SEGMENT_POINTS = 'g',
	SEGMENT_HEADER = 'h',
	SEGMENT_LENGTHS = 'l',
	SEGMENT_MISSING = 'm',
	SEGMENT_NUMBERS = 'n',
	SEGMENT_NUMBER_COLUMN = 'o',
	SEGMENT_TEXT_COLUMN = 'p',
	SEGMENT_LEAST_SEQUENCES = 'q',
	SEGMENT_STEM = 's',
	SEGMENT_TERM = 't',
	SEGMENT_SEVERAL_NUMBERS = 'u',
	SEGMENT_BIT_CODES = 'v',
	SEGMENT_RECORDS = 'z', /* sorts last */
};

/* As a field, this has the deadlines as numbers, and a column of sequences. */
#define SEGMENT_OWN_FIELD 0xffffU

/* The items of lists. Each begins with a document's number. */
#define POSTING_BYTES 2U
#define OCCURRENCE_BYTES 5U /* and a word's position */
#define NUMBER_ITEM_BYTES 10U /* and number_to_order() */
#define POINT_ITEM_BYTES 18U /* and that of the longitude and latitude */

#define POINT_BLOCK_DOCUMENTS 1024U
#define SEQUENCE_BLOCK_DOCUMENTS 64U /* a word of a doc_set */

struct entry_name {
	enum segment_entry_kind kind;
	unsigned field;
	struct slice suffix;
};

/* Makes a suffix that sorts like the number. */
static inline struct slice
entry_number_suffix(uint8_t suffix[2], unsigned number)
{
	suffix[0] = (uint8_t)(number >> 8);
	suffix[1] = (uint8_t)number;
	return slice_of(suffix, 2);
}

/* Returns the document and the position in one number, which sorts by both. */
static inline uint64_t
occurrence_load(const uint8_t *item)
{
	return (uint64_t)u16_load(item) << 32 | u32_load(item + 1) >> 8;
}

/* Maps doubles to integers in the same order. No number gives 0. */
static inline uint64_t
number_to_order(double number)
{
	uint64_t bits;

	number += 0.0; /* turns -0 into 0 */
	memcpy(&bits, &number, sizeof(bits));
	return bits >> 63 != 0 ? ~bits : bits | UINT64_C(1) << 63;
}

static inline double
number_from_order(uint64_t order)
{
	uint64_t bits = order >> 63 != 0 ? order ^ UINT64_C(1) << 63 : ~order;
	double number;

	memcpy(&number, &bits, sizeof(number));
	return number;
}

#endif
