#include "replicator/pubsub/inbox.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/handover/state_coder.h"

struct inbox_item {
	struct pubsub_message message; /* its events follow the item */
	uint64_t arrived_ms;
	TAILQ_ENTRY(inbox_item) link;
};

void
inbox_init(struct inbox *inbox)
{
	*inbox = (struct inbox){0};
	TAILQ_INIT(&inbox->items);
}

static void
drop(struct inbox *inbox, struct inbox_item *item)
{
	TAILQ_REMOVE(&inbox->items, item, link);
	inbox->bytes -= sizeof(*item) + item->message.events.size;
	mem_free(item);
}

void
inbox_deinit(struct inbox *inbox)
{
	struct inbox_item *item;

	while ((item = TAILQ_FIRST(&inbox->items)) != NULL)
		drop(inbox, item);
}

/* Returns the number of events that precede the message in its run. */
static uint64_t
place_of(const struct pubsub_message *message)
{
	return message->messages + message->changes;
}

/* A table is of the moment before the events that begin where it does. */
static bool
is_before(const struct pubsub_message *a, const struct pubsub_message *b)
{
	if (a->run != b->run)
		return false;
	return place_of(a) < place_of(b) ||
	    (place_of(a) == place_of(b) && a->step == PUBSUB_TABLE);
}

void
inbox_add(
    struct inbox *inbox, const struct pubsub_message *message, uint64_t now_ms)
{
	struct inbox_item *item;
	struct inbox_item *before;
	const struct inbox_item *next;
	uint8_t *events;

	/* One may be larger than that, if it is alone. */
	if (message->run == inbox->previous_run ||
	    (inbox->bytes > 0 &&
		inbox->bytes + message->events.size > INBOX_BYTES_MAX))
		return;
	item = mem_new(sizeof(*item) + message->events.size);
	events = (uint8_t *)(item + 1);
	if (message->events.size > 0)
		memcpy(events, message->events.data, message->events.size);
	item->message = *message;
	item->message.events = slice_of(events, message->events.size);
	item->arrived_ms = now_ms;
	inbox->bytes += sizeof(*item) + message->events.size;
	before = TAILQ_LAST(&inbox->items, inbox_items);
	while (before != NULL && is_before(message, &before->message))
		before = TAILQ_PREV(before, inbox_items, link);
	if (before == NULL)
		TAILQ_INSERT_HEAD(&inbox->items, item, link);
	else
		TAILQ_INSERT_AFTER(&inbox->items, before, item, link);
	/* Otherwise a new subscriber could get this one, and miss the next. */
	next = TAILQ_NEXT(item, link);
	if (next != NULL)
		item->message.arrived_ns = next->message.arrived_ns;
}

/* Skips to the message. Earlier events were missed or will never arrive. */
static void
skip_to(struct inbox *inbox, const struct pubsub_message *message)
{
	if (message->run != inbox->run) {
		/* On first contact, the number missed is unknown. */
		if (inbox->run != 0)
			inbox->lost += message->messages;
		inbox->previous_run = inbox->run;
		inbox->run = message->run;
		/* A run starts with no subscriptions. */
		inbox->has_table = message->changes == 0;
	} else {
		inbox->lost += message->messages - inbox->messages;
		inbox->has_table &= message->changes == inbox->changes;
	}
	inbox->messages = message->messages;
	inbox->changes = message->changes;
}

enum inbox_turn
inbox_next(
    struct inbox *inbox, uint64_t now_ms, const struct pubsub_message **out)
{
	struct inbox_item *item;

	while ((item = TAILQ_FIRST(&inbox->items)) != NULL) {
		const struct pubsub_message *message = &item->message;
		uint64_t place = inbox->messages + inbox->changes;

		if (message->run == inbox->run && place_of(message) < place) {
			drop(inbox, item);
			continue;
		}
		if (message->run == inbox->run && place_of(message) > place &&
		    now_ms - item->arrived_ms < INBOX_GAP_MS)
			return INBOX_GAP;
		if (message->run != inbox->run || place_of(message) > place)
			skip_to(inbox, message);
		*out = message;
		return INBOX_READY;
	}
	return INBOX_EMPTY;
}

void
inbox_take(struct inbox *inbox)
{
	struct inbox_item *item = TAILQ_FIRST(&inbox->items);

	inbox->messages += item->message.message_count;
	inbox->changes += item->message.change_count;
	inbox->has_table |= item->message.step == PUBSUB_TABLE;
	drop(inbox, item);
}

void
inbox_code(struct inbox *inbox, struct state_coder *coder)
{
	const struct inbox_item *item = TAILQ_FIRST(&inbox->items);

	STATE_NUMBER(coder, inbox->run, UINT64_MAX);
	STATE_NUMBER(coder, inbox->previous_run, UINT64_MAX);
	STATE_NUMBER(coder, inbox->messages, UINT64_MAX);
	STATE_NUMBER(coder, inbox->changes, UINT64_MAX);
	STATE_NUMBER(coder, inbox->lost, UINT64_MAX);
	inbox->has_table = state_flag(coder, inbox->has_table);
	while (state_flag(coder, item != NULL)) {
		struct pubsub_message message = {0};

		if (item != NULL)
			message = item->message;
		pubsub_message_code(&message, coder);
		/* The wait for missing events begins again. */
		if (item != NULL)
			item = TAILQ_NEXT(item, link);
		else if (state_is_restoring(coder))
			inbox_add(inbox, &message, coder->batch->now_ms);
	}
}
