#include "common/engine/apply/undo_log.h"

#include "common/base/mem.h"

#define CAPACITY_MIN 2048u

void
undo_log_grow(struct undo_log *log, size_t more)
{
	log->capacity = 2 * log->capacity + more + CAPACITY_MIN;
	log->bytes = mem_resize(log->bytes, log->capacity);
}

void
undo_log_revert(struct undo_log *log, size_t size)
{
	while (log->size > size) {
		const struct undo_record *record =
		    (void *)(log->bytes + log->size - sizeof(*record));
		uint8_t *start = record->data + record->offset;

		log->size -= undo_padded(record->removed) + sizeof(*record);
		memmove(start + record->removed, start + record->inserted,
		    record->size - record->offset - record->removed);
		memcpy(start, log->bytes + log->size, record->removed);
		memcpy(record->data, record->header, UNDO_HEADER_BYTES);
	}
}

void
undo_log_clear(struct undo_log *log, size_t keep_bytes)
{
	log->size = 0;
	if (log->capacity <= keep_bytes)
		return;
	mem_free(log->bytes);
	*log = (struct undo_log){0};
}
