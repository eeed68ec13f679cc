/*
 * undo_log - records changes of memory, so that they can be reverted.
 *
 * Private to common/engine/apply.
 *
 * Ownership  The memory must stay allocated until the log is cleared.
 */
#ifndef COMMON_ENGINE_APPLY_UNDO_LOG_H
#define COMMON_ENGINE_APPLY_UNDO_LOG_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/base/attributes.h"

/* A record also restores this many bytes at the start of its memory. */
#define UNDO_HEADER_BYTES 8u

/* A zeroed log is empty. */
struct undo_log {
	uint8_t *bytes;
	size_t size;
	size_t capacity;
};

/* A range of `data` that is replaced, which moves the bytes after it. */
struct undo_record {
	uint8_t *data;
	uint8_t header[UNDO_HEADER_BYTES];
	uint32_t size; /* of `data`, before the change */
	uint32_t offset;
	uint32_t removed;
	uint32_t inserted;
};

/* As memcpy(), but without a call for a count, a score, or nothing. */
static inline void
copy_short(uint8_t *to, const uint8_t *from, size_t size)
{
	if (size == sizeof(uint32_t))
		memcpy(to, from, sizeof(uint32_t));
	else if (size == sizeof(uint64_t))
		memcpy(to, from, sizeof(uint64_t));
	else if (size > 0)
		memcpy(to, from, size);
}

void undo_log_grow(struct undo_log *log, size_t more);

/* The removed bytes precede a record, padded to its alignment. */
static inline size_t
undo_padded(size_t removed)
{
	const size_t unit = _Alignof(struct undo_record);

	return (removed + unit - 1) & ~(unit - 1);
}

/* Call before the change. The arguments are those of struct undo_record. */
static inline void
undo_log_add(struct undo_log *log, uint8_t *data, size_t size, size_t offset,
    size_t removed, size_t inserted)
{
	size_t more = undo_padded(removed) + sizeof(struct undo_record);
	struct undo_record *record;
	uint8_t *saved;

	if (UNLIKELY(log->size + more > log->capacity))
		undo_log_grow(log, more);
	saved = log->bytes + log->size;
	log->size += more;
	record = (void *)(saved + undo_padded(removed));
	record->data = data;
	memcpy(record->header, data, UNDO_HEADER_BYTES);
	record->size = (uint32_t)size;
	record->offset = (uint32_t)offset;
	record->removed = (uint32_t)removed;
	record->inserted = (uint32_t)inserted;
	copy_short(saved, data + offset, removed);
}

/* Records a whole structure, of at least UNDO_HEADER_BYTES. */
static inline void
undo_log_save(struct undo_log *log, void *data, uint32_t size)
{
	undo_log_add(log, data, size, 0, size, size);
}

/* Reverts the changes since the log had this size, the last one first. */
void undo_log_revert(struct undo_log *log, size_t size);

/* Empties the log, and frees its memory if that is more than `keep_bytes`. */
void undo_log_clear(struct undo_log *log, size_t keep_bytes);

#endif
