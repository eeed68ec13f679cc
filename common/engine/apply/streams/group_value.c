#include "common/engine/apply/streams/group_value.h"

#include "common/base/check.h"
#include "common/engine/command/key_space.h"
#include "common/engine/apply/evaluate.h"

/* XGROUP DELCONSUMER buffers the edits for this many pending entries. */
#define DELETED_AT_ONCE 4096

/* XGROUP CREATE and SETID */
static enum status
position_group(struct group_work *work, struct error *err)
{
	struct group_record *group = &work->group;
	struct stream_state state;

	if (stream_state_find(&work->value->tree, &state, err) != STATUS_OK)
		return err->code;
	group->id =
	    group_has_option(work, GROUP_AT_END) ? state.last : work->change.id;
	group->entries_read = work->change.count;
	if (group->entries_read > 0 &&
	    (uint64_t)group->entries_read > state.added)
		group->entries_read = (int64_t)state.added;
	record_edits_put(&work->edits, group);
	return STATUS_OK;
}

static enum status
create_stream(struct ordered *value, struct error *err)
{
	struct buffer row = {0};
	enum status status;

	stream_state_append(&row, &(struct stream_state){0});
	status = ordered_splice(
	    value, &(struct tree_splice){.inserted = buffer_slice(&row)}, err);
	buffer_deinit(&row);
	return status;
}

static enum status
create_group(struct group_work *work, struct error *err)
{
	if (work->status == GROUP_DONE) {
		work->status = GROUP_EXISTS;
		return STATUS_OK;
	}
	if (work->status == GROUP_NO_KEY) {
		if (!group_has_option(work, GROUP_MAKE_STREAM))
			return STATUS_OK;
		if (create_stream(work->value, err) != STATUS_OK)
			return err->code;
	}
	work->status = GROUP_DONE;
	return position_group(work, err);
}

static enum status
destroy_group(struct group_work *work, struct error *err)
{
	const struct tree *tree = &work->value->tree;
	struct group_record list = {.group = work->change.group};
	struct tree_range range;

	for (list.kind = RECORD_CONSUMER; list.kind <= RECORD_OWNED;
	     list.kind++)
		if ((list.kind == RECORD_OWNED
			    ? stream_groups_owned(tree, list.group, &range, err)
			    : stream_groups_list(tree, &list, &range, err)) !=
			STATUS_OK ||
		    ordered_remove(work->value, range.from,
			range.end - range.from, err) != STATUS_OK)
			return err->code;
	record_edits_delete(&work->edits, &work->group);
	work->number = 1;
	return STATUS_OK;
}

static bool
delete_owned(void *context, uint64_t rank, const struct element *element)
{
	struct group_record owned;

	if (group_record_open(element, &owned))
		group_delete_pending(context, owned);
	return true;
}

/* Deletes the pending entries of the consumer, and counts them. */
static enum status
delete_consumer_list(struct group_work *work, struct error *err)
{
	const struct group_record list = {.kind = RECORD_OWNED,
	    .group = work->change.group,
	    .consumer = work->change.consumer};
	const struct tree *tree = &work->value->tree;
	struct tree_range range;

	if (stream_groups_list(tree, &list, &range, err) != STATUS_OK)
		return err->code;
	work->number = (int64_t)(range.end - range.from);
	for (int64_t left = work->number;
	     left > 0 && work->value->result == GROUP_APPLIED;
	     left -= DELETED_AT_ONCE) {
		if (range.end - range.from > DELETED_AT_ONCE)
			range.end = range.from + DELETED_AT_ONCE;
		if (tree_visit(tree, &range, delete_owned, work, err) !=
			STATUS_OK ||
		    group_flush(work, err) != STATUS_OK ||
		    stream_groups_list(tree, &list, &range, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* XGROUP CREATECONSUMER and DELCONSUMER */
static enum status
change_consumer(struct group_work *work, struct error *err)
{
	struct group_record consumer = {.kind = RECORD_CONSUMER,
	    .group = work->change.group,
	    .consumer = work->change.consumer,
	    .seen_ms = work->now_ms};
	bool found;

	if (stream_groups_find(&work->value->tree, &consumer, &found, err) !=
	    STATUS_OK)
		return err->code;
	if (work->change.variant == CONSUMER_DELETE) {
		record_edits_delete(&work->edits, &consumer);
		return delete_consumer_list(work, err);
	}
	work->number = !found;
	if (!found)
		record_edits_put(&work->edits, &consumer);
	return STATUS_OK;
}

static enum status
load_records(struct group_work *work, struct error *err)
{
	struct slice rest = work->value->change.elements;
	struct group_record record;

	if (work->value->tree.count == 0)
		return ordered_refuse(work->value, ELEMENTS_ABSENT);
	while (group_record_next(&rest, &record))
		record_edits_put(&work->edits, &record);
	return group_flush(work, err);
}

static enum status
run_operation(struct group_work *work, struct error *err)
{
	const struct group_change *change = &work->change;

	if (change->op == ORDERED_ACK)
		return group_acknowledge(work, err);
	if (change->op == ORDERED_GROUP && change->variant == GROUP_CREATE)
		return create_group(work, err);
	if (work->status != GROUP_DONE ||
	    group_has_option(work, GROUP_CHECK_ONLY))
		return STATUS_OK;
	if (change->op == ORDERED_DELIVER)
		return group_deliver(work, err);
	if (change->op == ORDERED_CONSUMER)
		return change_consumer(work, err);
	return change->variant == GROUP_SET_ID ? position_group(work, err)
					       : destroy_group(work, err);
}

static void
write_result(struct group_work *work)
{
	struct step *step = work->value->step;
	const struct group_outcome outcome = {.status = work->status,
	    .key = key_space_strip(step->evaluation->spaces,
		step->command.database, step->command.key),
	    .group = work->change.group};
	/* XCLAIM is charged for each entry as it claims it. */
	bool is_charged = ordered_counts_once(work->value) &&
	    work->change.op == ORDERED_DELIVER &&
	    work->change.variant == DELIVER_CLAIM;
	struct buffer bytes = {0};

	step->taken->lacks_group = work->status != GROUP_DONE;
	if (work->number != 0)
		ordered_reply_number(work->value, work->number);
	if (work->status == GROUP_DONE && buffer_size(&work->items) == 0)
		return;
	group_outcome_begin(&outcome, &bytes);
	buffer_append_slice(&bytes, buffer_slice(&work->items));
	if (!is_charged)
		ordered_expand(work->value, buffer_size(&bytes));
	if (work->value->result == GROUP_APPLIED)
		ordered_reply_bytes(work->value, buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

static enum status
change_group(struct group_work *work, struct error *err)
{
	struct ordered *value = work->value;
	bool found = false;

	CHECK(group_change_open(&value->change, &work->change));
	work->now_ms = work->change.now_ms != 0
	    ? work->change.now_ms
	    : value->step->evaluation->now_ms;
	work->group = (struct group_record){
	    .kind = RECORD_GROUP, .group = work->change.group};
	/* An acknowledgement depends only on the pending entries. */
	if (work->change.op != ORDERED_ACK &&
	    stream_groups_find(&value->tree, &work->group, &found, err) !=
		STATUS_OK)
		return err->code;
	work->status = found         ? GROUP_DONE
	    : value->tree.count == 0 ? GROUP_NO_KEY
				     : GROUP_NO_GROUP;
	if (run_operation(work, err) != STATUS_OK ||
	    group_flush(work, err) != STATUS_OK)
		return err->code;
	if (value->result == GROUP_APPLIED)
		write_result(work);
	return STATUS_OK;
}

bool
group_value_is_skipped(struct step *step)
{
	struct ordered_change ordered;
	struct group_change change;

	return step->taken->lacks_group &&
	    ordered_open(step->command.value, &ordered) &&
	    group_change_open(&ordered, &change) &&
	    (change.options & GROUP_CONTINUES) != 0;
}

enum status
group_value_change(struct ordered *value, struct error *err)
{
	struct group_work work = {
	    .value = value, .mark = arena_mark(value->step->memory)};
	enum status status = value->change.op == ORDERED_LOAD
	    ? load_records(&work, err)
	    : change_group(&work, err);

	record_edits_deinit(&work.edits);
	name_table_deinit(&work.seen_ids);
	buffer_deinit(&work.items);
	return status;
}
