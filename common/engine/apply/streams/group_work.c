#include "common/engine/apply/streams/group_work.h"

enum status
group_flush(struct group_work *work, struct error *err)
{
	name_table_deinit(&work->seen_ids);
	work->seen_ids = (struct name_table){0};
	return record_edits_flush(&work->edits, work->value, &work->mark, err);
}

enum status
group_next_id(struct group_work *work, struct stream_id *id, bool *has_id,
    struct error *err)
{
	const struct slice name = slice_of(id, sizeof(*id));
	struct slice fields;

	*has_id = work->value->result == GROUP_APPLIED &&
	    stream_entry_take(&work->change.ids, id, &fields);
	if (!*has_id)
		return STATUS_OK;
	if (work->seen_ids.count > 0 &&
	    name_table_find(&work->seen_ids, 0, name) != NULL &&
	    group_flush(work, err) != STATUS_OK)
		return err->code;
	if (work->change.ids.size > 0)
		(void)name_table_add(
		    &work->seen_ids, 0, name, sizeof(struct named));
	return STATUS_OK;
}

void
group_delete_pending(struct group_work *work, struct group_record pending)
{
	pending.kind = RECORD_PENDING;
	record_edits_delete(&work->edits, &pending);
	pending.kind = RECORD_OWNED;
	record_edits_delete(&work->edits, &pending);
}
