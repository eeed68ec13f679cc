#include "replicator/pubsub/outbox.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/handover/state_coder.h"

void
outbox_init(struct outbox *outbox)
{
	*outbox = (struct outbox){0};
	STAILQ_INIT(&outbox->items);
}

/* Returns 0 for NULL. */
static size_t
item_bytes(const struct outbox_item *item)
{
	return item != NULL ? sizeof(*item) + item->message.events.size : 0;
}

static void
drop_oldest(struct outbox *outbox)
{
	struct outbox_item *item = STAILQ_FIRST(&outbox->items);

	STAILQ_REMOVE_HEAD(&outbox->items, link);
	outbox->bytes -= item_bytes(item);
	if (outbox->exempt == item)
		outbox->exempt = NULL;
	mem_free(item);
}

void
outbox_deinit(struct outbox *outbox)
{
	while (!STAILQ_EMPTY(&outbox->items))
		drop_oldest(outbox);
}

void
outbox_add(struct outbox *outbox, const struct pubsub_message *message,
    uint64_t now_ms)
{
	size_t bytes = sizeof(struct outbox_item) + message->events.size;
	struct outbox_item *item;

	if (message->message_count == 0 && message->change_count == 0)
		return;
	item = mem_resize(NULL, bytes);
	*item = (struct outbox_item){.message = *message, .sent_ms = now_ms};
	if (message->events.size > 0)
		memcpy(item + 1, message->events.data, message->events.size);
	item->message.events = slice_of(item + 1, message->events.size);
	outbox->bytes += bytes;
	STAILQ_INSERT_TAIL(&outbox->items, item, link);
	for (;;) {
		if (bytes >= item_bytes(outbox->exempt))
			outbox->exempt = item;
		if (outbox->bytes - item_bytes(outbox->exempt) <=
		    OUTBOX_BYTES_MAX)
			return;
		drop_oldest(outbox);
	}
}

void
outbox_expire(struct outbox *outbox, uint64_t now_ms)
{
	while (!STAILQ_EMPTY(&outbox->items) &&
	    now_ms - STAILQ_FIRST(&outbox->items)->sent_ms >= OUTBOX_MS)
		drop_oldest(outbox);
}

const struct outbox_item *
outbox_find(const struct outbox *outbox, const struct pubsub_message *request)
{
	const struct outbox_item *item;

	STAILQ_FOREACH(item, &outbox->items, link)
		if (item->message.run == request->run &&
		    item->message.messages == request->messages &&
		    item->message.changes == request->changes)
			break;
	return item;
}

void
outbox_code(struct outbox *outbox, struct state_coder *coder)
{
	const struct outbox_item *item =
	    coder->is_decoding ? NULL : STAILQ_FIRST(&outbox->items);

	while (state_flag(coder, item != NULL)) {
		struct outbox_item copy = {0};

		if (item != NULL)
			copy = *item;
		pubsub_message_code(&copy.message, coder);
		copy.sent_ms = state_past(coder, copy.sent_ms);
		if (item != NULL)
			item = STAILQ_NEXT(item, link);
		else if (state_is_restoring(coder))
			outbox_add(outbox, &copy.message, copy.sent_ms);
	}
}
