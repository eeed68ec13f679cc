#include "common/protocols/binary/frame_event.h"

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/protocols/binary/frame_format.h"

void
frame_event_append(struct buffer *out, const struct frame_event *event)
{
	size_t mark = buffer_size(out);

	u32_append(out, 0);
	buffer_append_byte(out, event->kind);
	buffer_append_byte(out, event->type);
	buffer_append_byte(out, event->has_value ? FRAME_EVENT_HAS_VALUE : 0);
	u64_append(out, event->sequence);
	u64_append(out, event->ttl_ms);
	sized_append(out, event->place);
	sized_append(out, event->cause);
	sized_append(out, event->key);
	sized_append(out, event->value);
	buffer_append_byte(out, event->database);
	u32_store(out->data + out->start + mark,
	    (uint32_t)(buffer_size(out) - mark - sizeof(uint32_t)));
}

bool
frame_event_next(struct slice *list, struct frame_event *out)
{
	struct slice bytes;
	uint8_t bits;

	*out = (struct frame_event){0};
	if (!sized_take(list, &bytes) || !u8_take(&bytes, &out->kind) ||
	    !u8_take(&bytes, &out->type) || !u8_take(&bytes, &bits) ||
	    !u64_take(&bytes, &out->sequence) ||
	    !u64_take(&bytes, &out->ttl_ms))
		return false;
	out->has_value = bits & FRAME_EVENT_HAS_VALUE;
	return sized_take(&bytes, &out->place) &&
	    sized_take(&bytes, &out->cause) && sized_take(&bytes, &out->key) &&
	    sized_take(&bytes, &out->value) && u8_take(&bytes, &out->database);
}
