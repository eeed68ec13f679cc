#include "common/protocols/binary/frame_export.h"

#include "common/codec/append.h"
#include "common/codec/integer.h"

void
frame_export_append(struct buffer *out, const struct frame_export_item *item)
{
	const uint8_t head[] = {item->kind, item->database, item->type};

	buffer_append(out, head, sizeof(head));
	u64_append(out, item->deadline_ms);
	sized_append(out, item->key);
	sized_append(out, item->value);
}

bool
frame_export_next(struct slice *list, struct frame_export_item *out)
{
	return u8_take(list, &out->kind) && u8_take(list, &out->database) &&
	    u8_take(list, &out->type) && u64_take(list, &out->deadline_ms) &&
	    sized_take(list, &out->key) && sized_take(list, &out->value);
}
