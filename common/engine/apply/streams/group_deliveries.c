/* Applies XREADGROUP, XCLAIM and XAUTOCLAIM. */
#include "common/base/arithmetic.h"
#include "common/engine/apply/streams/group_value.h"

/* Pending ids are read from the tree in chunks of this many. */
#define CHUNK_IDS 16u

struct delivery {
	struct group_work *work;
	struct group_record consumer;
	struct stream_summary stream; /* for new entries */
	uint64_t count; /* of the entries that were returned */
	bool is_active; /* the consumer has become the owner of an entry */
	struct stream_id ids[CHUNK_IDS];
	uint32_t id_count;
	uint32_t next_id;
	struct slice items; /* that release_owner() has not passed */
};

static void
add_item(struct group_work *work, enum group_item item, struct stream_id id,
    struct slice fields)
{
	buffer_append_byte(&work->items, (uint8_t)item);
	stream_entry_append(&work->items, id, fields);
}

static size_t
buffered_bytes(const struct group_work *work)
{
	return buffer_size(&work->items) + buffer_size(&work->edits.row);
}

static bool
wants_more(const struct delivery *delivery)
{
	const struct group_work *work = delivery->work;

	return (work->change.count <= 0 ||
		   delivery->count < (uint64_t)work->change.count) &&
	    buffered_bytes(work) < DELIVERY_BYTES_MAX;
}

static struct group_record
pending_of(const struct group_work *work, struct stream_id id)
{
	return (struct group_record){.kind = RECORD_PENDING,
	    .group = work->change.group,
	    .consumer = work->change.consumer,
	    .id = id};
}

/* Writes a pending entry for the consumer. `owner` is NULL for a new one. */
static void
assign(struct group_work *work, struct group_record pending,
    const struct slice *owner)
{
	pending.consumer = work->change.consumer;
	record_edits_put(&work->edits, &pending);
	if (owner != NULL && slice_equal(*owner, pending.consumer))
		return;
	pending.kind = RECORD_OWNED;
	record_edits_put(&work->edits, &pending);
	if (owner == NULL)
		return;
	pending.consumer = *owner;
	record_edits_delete(&work->edits, &pending);
}

/* XREADGROUP with > */

static bool
deliver_entry(void *context, uint64_t rank, const struct element *entry)
{
	struct delivery *delivery = context;
	struct group_work *work = delivery->work;
	struct stream_id id = stream_id_load(entry->member.data);
	struct group_record pending = pending_of(work, id);

	stream_group_advance(&delivery->stream, &work->group, id);
	add_item(work, ITEM_ENTRY, id, entry->value);
	delivery->count++;
	if (!group_has_option(work, GROUP_NO_ACK)) {
		pending.delivered_ms = work->now_ms;
		pending.delivery_count = 1;
		assign(work, pending, NULL);
	}
	return wants_more(delivery);
}

/* Takes an entry that was delivered again from its previous owner. */
static bool
release_owner(void *context, uint64_t rank, const struct element *element)
{
	struct delivery *delivery = context;
	struct group_work *work = delivery->work;
	struct slice items = delivery->items;
	struct group_record pending;
	struct stream_id id;
	struct slice fields;
	int order = -1;
	uint8_t kind;

	if (!group_record_open(element, &pending))
		return false;
	/* The delivered entries and the pending ones are in the same order. */
	while (order < 0) {
		delivery->items = items;
		if (!u8_take(&items, &kind) ||
		    !stream_entry_take(&items, &id, &fields))
			return false;
		order = stream_id_compare(id, pending.id);
	}
	pending.kind = RECORD_OWNED;
	if (order == 0 && !slice_equal(pending.consumer, work->change.consumer))
		record_edits_delete(&work->edits, &pending);
	return true;
}

static enum status
read_new(struct delivery *delivery, struct error *err)
{
	struct group_work *work = delivery->work;
	const struct tree *tree = &work->value->tree;
	struct group_record first = pending_of(work, work->group.id);
	struct tree_range range;

	if (stream_groups_undelivered(tree, &work->group, &range, err) !=
	    STATUS_OK)
		return err->code;
	if (range.from == range.end)
		return STATUS_OK;
	if (stream_summary_find(tree, &delivery->stream, err) != STATUS_OK ||
	    tree_visit(tree, &range, deliver_entry, delivery, err) != STATUS_OK)
		return err->code;
	record_edits_put(&work->edits, &work->group);
	if (group_has_option(work, GROUP_NO_ACK))
		return STATUS_OK;
	delivery->is_active = true;
	/* After XGROUP SETID or XCLAIM FORCE, new entries may be pending. */
	(void)stream_id_next(&first.id);
	if (stream_groups_from(tree, &first, &range, err) != STATUS_OK)
		return err->code;
	delivery->items = buffer_slice(&work->items);
	return range.from == range.end
	    ? STATUS_OK
	    : tree_visit(tree, &range, release_owner, delivery, err);
}

/* Pending lists */

static bool
collect_id(void *context, uint64_t rank, const struct element *element)
{
	struct delivery *delivery = context;
	struct group_record record;

	if (delivery->id_count == CHUNK_IDS ||
	    !group_record_open(element, &record))
		return false;
	delivery->ids[delivery->id_count++] = record.id;
	return true;
}

/* Consumes the next id of a pending list that is not at its end. */
static enum status
next_listed_id(struct delivery *delivery, struct tree_range *list,
    struct stream_id *out, struct error *err)
{
	struct tree_range chunk = *list;

	if (delivery->next_id == delivery->id_count) {
		delivery->next_id = delivery->id_count = 0;
		if (chunk.end - chunk.from > CHUNK_IDS)
			chunk.end = chunk.from + CHUNK_IDS;
		if (tree_visit(&delivery->work->value->tree, &chunk, collect_id,
			delivery, err) != STATUS_OK)
			return err->code;
	}
	if (delivery->id_count == 0)
		return error_set(
		    err, STATUS_CORRUPT, "a pending list is corrupt");
	*out = delivery->ids[delivery->next_id++];
	list->from++;
	return STATUS_OK;
}

/* XREADGROUP with an id: the consumer's own pending entries. */
static enum status
read_history(struct delivery *delivery, struct error *err)
{
	struct group_work *work = delivery->work;
	const struct tree *tree = &work->value->tree;
	struct group_record pending = pending_of(work, work->change.id);
	struct tree_range list = {0};
	struct element entry;
	bool found;

	add_item(work, ITEM_HISTORY, work->change.id, SLICE_EMPTY);
	pending.kind = RECORD_OWNED;
	if (stream_id_next(&pending.id) &&
	    stream_groups_from(tree, &pending, &list, err) != STATUS_OK)
		return err->code;
	pending.kind = RECORD_PENDING;
	for (; list.from < list.end && wants_more(delivery);
	     delivery->count++) {
		if (next_listed_id(delivery, &list, &pending.id, err) !=
			STATUS_OK ||
		    stream_find_entry(tree, pending.id, &entry, err) !=
			STATUS_OK)
			return err->code;
		add_item(work, entry.value.size > 0 ? ITEM_ENTRY : ITEM_DELETED,
		    pending.id, entry.value);
		if (entry.value.size == 0)
			continue;
		if (stream_groups_find(tree, &pending, &found, err) !=
		    STATUS_OK)
			return err->code;
		pending.delivered_ms = work->now_ms;
		pending.delivery_count += pending.delivery_count < INT64_MAX;
		if (found)
			record_edits_put(&work->edits, &pending);
	}
	return STATUS_OK;
}

/* Claims */

/* The options TIME and IDLE cannot give a time in the future. */
static uint64_t
claim_time(const struct group_work *work)
{
	uint64_t given = (uint64_t)work->change.delivered_ms;

	if (work->change.delivered_ms < 0 || given > work->now_ms)
		return work->now_ms;
	return group_has_option(work, GROUP_IDLE_TIME) ? work->now_ms - given
						       : given;
}

static bool
is_idle(const struct group_work *work, const struct group_record *pending)
{
	uint64_t idle_ms = u64_excess(work->now_ms, pending->delivered_ms);

	return idle_ms >= work->change.min_idle_ms;
}

static enum status
claim_id(struct delivery *delivery, struct stream_id id, struct error *err)
{
	struct group_work *work = delivery->work;
	bool is_auto = work->change.variant == DELIVER_AUTOCLAIM;
	bool is_just_id = group_has_option(work, GROUP_JUST_ID);
	struct group_record pending = pending_of(work, id);
	uint8_t name[GROUP_NAME_BYTES_MAX];
	struct slice owner = {name, 0};
	struct element entry;
	bool found;

	pending.delivery_count = 1;
	if (stream_groups_find(&work->value->tree, &pending, &found, err) !=
	    STATUS_OK)
		return err->code;
	if (found) {
		owner.size = pending.consumer.size;
		pending.consumer.data =
		    memcpy(name, pending.consumer.data, owner.size);
	}
	if (stream_find_entry(&work->value->tree, id, &entry, err) != STATUS_OK)
		return err->code;
	if (found && entry.value.size == 0) {
		group_delete_pending(work, pending);
		if (is_auto)
			add_item(work, ITEM_DELETED, id, SLICE_EMPTY);
		delivery->count += is_auto;
	}
	if (entry.value.size == 0 ||
	    !(found ? is_idle(work, &pending)
		    : group_has_option(work, GROUP_FORCE)))
		return STATUS_OK;
	pending.delivered_ms = claim_time(work);
	if (!is_auto && work->change.count >= 0)
		pending.delivery_count = (uint64_t)work->change.count;
	else if (!is_just_id && pending.delivery_count < INT64_MAX)
		pending.delivery_count++;
	assign(work, pending, found ? &owner : NULL);
	add_item(work, is_just_id ? ITEM_ID : ITEM_ENTRY, id,
	    is_just_id ? SLICE_EMPTY : entry.value);
	delivery->count++;
	delivery->is_active = true;
	return STATUS_OK;
}

/* Returns what XCLAIM is charged for before its edits are applied. */
static size_t
charged_bytes(const struct group_work *work)
{
	return ordered_counts_once(work->value) ? buffer_size(&work->items)
						: buffered_bytes(work);
}

static enum status
claim_named(struct delivery *delivery, struct error *err)
{
	struct group_work *work = delivery->work;

	if (stream_id_compare(work->change.id, work->group.id) > 0) {
		work->group.id = work->change.id;
		record_edits_put(&work->edits, &work->group);
	}
	for (;;) {
		struct stream_id id;
		size_t before;
		bool has_id;

		if (group_next_id(work, &id, &has_id, err) != STATUS_OK)
			return err->code;
		if (!has_id)
			return STATUS_OK;
		before = charged_bytes(work);
		if (claim_id(delivery, id, err) != STATUS_OK)
			return err->code;
		/* The batch's limit bounds the memory for large entries. */
		ordered_expand(work->value, charged_bytes(work) - before);
	}
}

static enum status
claim_idle(struct delivery *delivery, struct error *err)
{
	struct group_work *work = delivery->work;
	const struct group_record first = pending_of(work, work->change.id);
	int64_t attempts = group_autoclaim_attempts(&work->change);
	struct stream_id id = {0};
	struct tree_range list;

	if (stream_groups_from(&work->value->tree, &first, &list, err) !=
	    STATUS_OK)
		return err->code;
	for (; list.from < list.end && attempts > 0 && wants_more(delivery);
	     attempts--)
		if (next_listed_id(delivery, &list, &id, err) != STATUS_OK ||
		    claim_id(delivery, id, err) != STATUS_OK)
			return err->code;
	id = (struct stream_id){0};
	if (list.from < list.end &&
	    next_listed_id(delivery, &list, &id, err) != STATUS_OK)
		return err->code;
	add_item(work, ITEM_CURSOR, id, SLICE_EMPTY);
	return STATUS_OK;
}

/* Updates the consumer's times, but rarely for a poll that found nothing. */
static void
touch_consumer(struct delivery *delivery, bool is_stored)
{
	struct group_work *work = delivery->work;
	struct group_record *consumer = &delivery->consumer;
	uint64_t now_ms = work->now_ms;
	bool is_recent = delivery->count > 0
	    ? consumer->seen_ms == now_ms
	    : consumer->seen_ms + CONSUMER_SEEN_REFRESH_MS > now_ms;

	if (is_stored && is_recent &&
	    (!delivery->is_active || consumer->active_ms == now_ms))
		return;
	consumer->seen_ms = now_ms;
	if (delivery->is_active)
		consumer->active_ms = now_ms;
	record_edits_put(&work->edits, consumer);
}

enum status
group_deliver(struct group_work *work, struct error *err)
{
	struct delivery delivery = {.work = work,
	    .consumer = {.kind = RECORD_CONSUMER,
		.group = work->change.group,
		.consumer = work->change.consumer}};
	enum status status;
	bool found;

	if (stream_groups_find(&work->value->tree, &delivery.consumer, &found,
		err) != STATUS_OK)
		return err->code;
	if (work->change.variant == DELIVER_CLAIM)
		status = claim_named(&delivery, err);
	else if (work->change.variant == DELIVER_AUTOCLAIM)
		status = claim_idle(&delivery, err);
	else if (group_has_option(work, GROUP_HISTORY))
		status = read_history(&delivery, err);
	else
		status = read_new(&delivery, err);
	touch_consumer(&delivery, found);
	return status;
}
