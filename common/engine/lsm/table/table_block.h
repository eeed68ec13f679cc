/*
 * table_block - entries packed into the raw bytes of one block.
 *
 * Reading checks every size against the block's bounds: a block whose
 * checksum is right may still have been written wrong.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_BLOCK_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_BLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/lsm/record/entry_tag.h"
#include "common/engine/lsm/table/table_format.h"

/* The raw bytes of a block, and where in them the entries end. */
struct block_view {
	const uint8_t *data;
	uint32_t entries_size;
	uint32_t count;
};

/* Bytes that `entry` takes in a block, without its place in the array. */
size_t block_entry_size(const struct entry *entry, bool has_checksum);

/* Writes `entry` into block_entry_size() bytes, with zeroes as checksums. */
void
block_entry_write(uint8_t *out, const struct entry *entry, bool has_checksum);

/*
 * Fills in the checksums of the entry at `bytes`, which will be at `offset` of
 * the file, and has at most `size` bytes.
 */
void
block_entry_seal(uint8_t *bytes, uint32_t size, uint32_t salt, uint64_t offset);

/* Finds the entries in raw bytes; false if there cannot be any. */
bool block_view_open(struct slice raw, struct block_view *out) MUST_CHECK;

/*
 * The number of the first entry whose key is >= `key`, view->count if there is
 * none; its position goes to *position. The search begins where `share`
 * 65536ths of the entries lie before it. False if the block is malformed.
 */
bool block_view_seek(const struct block_view *view, struct slice key,
    uint32_t share, uint32_t *index, uint32_t *position) MUST_CHECK;

/* Bytes before the key of an entry with this tag. */
static inline uint32_t
block_entry_header_size(uint64_t tag)
{
	return TABLE_ENTRY_HEADER_BYTES +
	    ((tag & TABLE_TAG_CHECKSUM) != 0 ? TABLE_CHECKSUM_BYTES : 0u) +
	    ((tag & ENTRY_TAG_DEADLINE) != 0 ? TABLE_ENTRY_DEADLINE_BYTES : 0u);
}

static inline bool
block_value_is_large(size_t value_size)
{
	return value_size > TABLE_SMALL_VALUE_BYTES_MAX;
}

/* Bytes of an entry with this tag and these sizes, without its padding. */
static inline uint64_t
block_entry_used_size(uint64_t tag, size_t key_size, size_t value_size)
{
	uint64_t size =
	    (uint64_t)block_entry_header_size(tag) + key_size + value_size;

	if (UNLIKELY(block_value_is_large(value_size)) &&
	    (tag & TABLE_TAG_CHECKSUM) != 0)
		size += TABLE_CHECKSUM_BYTES;
	return size;
}

static inline uint64_t
block_entry_align(uint64_t size)
{
	return (size + TABLE_ENTRY_ALIGN - 1) &
	    ~(uint64_t)(TABLE_ENTRY_ALIGN - 1);
}

/*
 * The size of the head of `entry`, which was read from `bytes`. The head is the
 * header, the key, and the value unless that is large.
 */
static inline size_t
block_entry_head_size(const uint8_t *bytes, const struct entry *entry)
{
	return (size_t)(entry->value.data - bytes) +
	    (block_value_is_large(entry->value.size) ? 0 : entry->value.size);
}

/* Where entry `index` begins. */
static inline uint32_t
block_view_position(const struct block_view *view, uint32_t index)
{
	return (uint32_t)u16_load(view->data + view->entries_size + 2 * index) *
	    TABLE_ENTRY_ALIGN;
}

/*
 * Reads the entry at `position` of bytes of which `size` may be entries, and
 * sets *next to where the following one begins. False if it is malformed.
 */
static inline bool MUST_CHECK
block_entry_read(const uint8_t *data, uint32_t size, uint32_t position,
    struct entry *out, uint32_t *next)
{
	const uint8_t *bytes = data + position;
	uint64_t header = TABLE_ENTRY_HEADER_BYTES;
	uint64_t end;
	uint64_t tag;
	uint32_t value_size;
	uint16_t key_size;

	if (UNLIKELY(position > size || size - position < header))
		return false;
	tag = u64_load(bytes);
	value_size = u32_load(bytes + 8);
	key_size = u16_load(bytes + 12);
	header = block_entry_header_size(tag);
	end = position + block_entry_used_size(tag, key_size, value_size);
	if (UNLIKELY(end > size || key_size == 0 ||
		value_size > TABLE_VALUE_BYTES_MAX))
		return false;
	out->key = slice_of(bytes + header, key_size);
	out->value = slice_of(bytes + header + key_size, value_size);
	out->deadline_ms = (tag & ENTRY_TAG_DEADLINE) != 0
	    ? u64_load(bytes + header - TABLE_ENTRY_DEADLINE_BYTES)
	    : 0;
	*next = (uint32_t)block_entry_align(end);
	return entry_tag_take(tag & ~(uint64_t)TABLE_TAG_CHECKSUM, out);
}

#endif
