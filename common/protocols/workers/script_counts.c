#include "common/protocols/workers/script_counts.h"

#include "common/codec/append.h"
#include "common/protocols/workers/script_message.h"

#define HEADER_BYTES (1 + sizeof(uint32_t))

void
script_count_add(struct buffer *notes, const struct script_count *count)
{
	uint8_t *bytes = buffer_reserve(
	    notes, HEADER_BYTES + 1 + 3 * (size_t)VARINT_BYTES_MAX);
	size_t size = HEADER_BYTES;

	bytes[size++] = (uint8_t)count->kind;
	size += varint_store(bytes + size, count->count);
	size += varint_store(bytes + size, count->failed);
	size += varint_store(bytes + size, count->elapsed_ns);
	bytes[0] = SCRIPT_COUNTS;
	u32_store(
	    bytes + 1, (uint32_t)(size - HEADER_BYTES + count->name.size));
	buffer_commit(notes, size);
	buffer_append_slice(notes, count->name);
}

bool
script_count_next(struct slice *notes, struct script_count *out)
{
	struct script_refusal note;
	uint8_t kind;

	while (script_refusal_take(notes, &note)) {
		if (note.access != SCRIPT_COUNTS ||
		    !u8_take(&note.object, &kind) ||
		    kind > SCRIPT_COUNT_RANGE_DELETIONS ||
		    !varint_take(&note.object, &out->count) ||
		    !varint_take(&note.object, &out->failed) ||
		    !varint_take(&note.object, &out->elapsed_ns) ||
		    out->failed > out->count)
			continue;
		out->kind = (enum script_count_kind)kind;
		out->name = note.object;
		return true;
	}
	return false;
}
