#include "common/engine/lsm/table/table_block.h"

#include <string.h>

#include "common/base/check.h"
#include "common/engine/lsm/table/table_checksums.h"

static uint64_t
tag_of(const struct entry *entry, bool has_checksum)
{
	return entry_tag(entry) | (has_checksum ? TABLE_TAG_CHECKSUM : 0);
}

size_t
block_entry_size(const struct entry *entry, bool has_checksum)
{
	return (size_t)block_entry_align(block_entry_used_size(
	    tag_of(entry, has_checksum), entry->key.size, entry->value.size));
}

void
block_entry_write(uint8_t *out, const struct entry *entry, bool has_checksum)
{
	uint64_t tag = tag_of(entry, has_checksum);
	size_t header = block_entry_header_size(tag);
	uint8_t *at = out + header + entry->key.size + entry->value.size;
	uint8_t *end = out + block_entry_size(entry, has_checksum);

	u64_store(out, tag);
	u32_store(out + 8, (uint32_t)entry->value.size);
	u16_store(out + 12, (uint16_t)entry->key.size);
	if (has_checksum)
		u32_store(out + TABLE_ENTRY_HEADER_BYTES, 0);
	if (entry->deadline_ms != 0)
		u64_store(out + header - TABLE_ENTRY_DEADLINE_BYTES,
		    entry->deadline_ms);
	memcpy(out + header, entry->key.data, entry->key.size);
	if (entry->value.size > 0)
		memcpy(out + header + entry->key.size, entry->value.data,
		    entry->value.size);
	while (at < end)
		*at++ = 0;
}

void
block_entry_seal(uint8_t *bytes, uint32_t size, uint32_t salt, uint64_t offset)
{
	struct entry entry;
	uint32_t next;
	size_t value_start;

	CHECK(block_entry_read(bytes, size, 0, &entry, &next));
	u32_store(bytes + TABLE_ENTRY_HEADER_BYTES,
	    table_checksum_entry(
		salt, offset, bytes, block_entry_head_size(bytes, &entry)));
	if (!block_value_is_large(entry.value.size))
		return;
	value_start = (size_t)(entry.value.data - bytes);
	u32_store(bytes + value_start + entry.value.size,
	    table_checksum_value(salt, offset + value_start, entry.value));
}

bool
block_view_open(struct slice raw, struct block_view *out)
{
	size_t array_size;

	if (raw.size < 2)
		return false;
	out->data = raw.data;
	out->count = u16_load(raw.data + raw.size - 2);
	array_size = table_block_array_size(out->count);
	if (out->count == 0 || raw.size < array_size)
		return false;
	out->entries_size = (uint32_t)(raw.size - array_size);
	return true;
}

bool
block_view_seek(const struct block_view *view, struct slice key, uint32_t share,
    uint32_t *index, uint32_t *position)
{
	uint32_t low = 0;
	uint32_t high = view->count;
	uint32_t middle = (uint32_t)((uint64_t)view->count * share >> 16);
	uint32_t step = 1;
	struct entry entry;
	uint32_t next;

	/*
	 * From the guess the steps grow until the place lies between two of
	 * them; what is between is then halved.
	 */
	middle = middle < high ? middle : high - 1;
	while (low < high) {
		if (!block_entry_read(view->data, view->entries_size,
			block_view_position(view, middle), &entry, &next))
			return false;
		if (slice_compare(entry.key, key) < 0)
			low = middle + 1;
		else
			high = middle;
		if (low > 0 && high < view->count)
			middle = low + (high - low) / 2;
		else if (low > 0)
			middle = high - low > step ? low + step - 1 : high - 1;
		else
			middle = high > step ? high - step : 0;
		step *= 2;
	}
	*index = low;
	*position = low < view->count ? block_view_position(view, low)
				      : view->entries_size;
	return true;
}
