/* Applies XACK, and the first half of XACKDEL and XDELEX. */
#include "common/base/limits.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/streams/group_filter.h"
#include "common/engine/apply/streams/group_value.h"

/* Removes an id from the group's pending list, and sets *found. */
static enum status
remove_pending(struct group_work *work, struct slice group, struct stream_id id,
    bool *found, struct error *err)
{
	struct group_record pending = {
	    .kind = RECORD_PENDING, .group = group, .id = id};

	if (stream_groups_find(&work->value->tree, &pending, found, err) !=
	    STATUS_OK)
		return err->code;
	if (*found)
		group_delete_pending(work, pending);
	return STATUS_OK;
}

/* Checks whether a group still needs an entry, or with DELREF releases it. */
static enum status
visit_reference(struct group_work *work, const struct group_record *group,
    struct stream_id id, bool *is_needed, struct error *err)
{
	struct group_record pending = {
	    .kind = RECORD_PENDING, .group = group->group, .id = id};
	bool found;

	if (group_has_option(work, GROUP_DELETE_REFERENCES))
		return remove_pending(work, group->group, id, &found, err);
	if (stream_groups_find(&work->value->tree, &pending, &found, err) !=
	    STATUS_OK)
		return err->code;
	/* The lookup does not see the acknowledgement of this mutation. */
	if (work->change.variant == ACK_AND_DELETE &&
	    slice_equal(group->group, work->change.group))
		found = false;
	*is_needed = found || stream_id_compare(group->id, id) < 0;
	return STATUS_OK;
}

static bool
charge_group(void *context, uint64_t rank, const struct element *element)
{
	struct ordered *value = context;
	struct group_record group;

	if (group_record_open(element, &group))
		ordered_expand(value, group_filter_charge(&group));
	return value->result == GROUP_APPLIED;
}

/*
 * Without FEATURE_APPLY_V2, each id is charged for the groups up to the first
 * that needs it, which come to `size`. A failed command keeps the charges that
 * fitted, so at the limit the groups are charged one by one.
 */
static enum status
charge_groups(struct ordered *value, const struct group_filter *filter,
    uint64_t size, struct error *err)
{
	if (value->step->expansion->bytes + size > BATCH_EXPANSION_BYTES_MAX)
		return tree_visit(
		    &value->tree, &filter->groups, charge_group, value, err);
	if (size > 0)
		ordered_expand(value, (size_t)size);
	return STATUS_OK;
}

/* Applies DELREF or ACKED to an id in all groups. */
static enum status
visit_references(struct group_work *work, struct group_filter *filter,
    struct stream_id id, bool *is_needed, struct error *err)
{
	const bool charges_work = work->value->step->evaluation->is_apply_v2;
	const struct group_candidate *candidate = NULL;
	uint8_t name[GROUP_NAME_BYTES_MAX];
	struct group_record group;

	*is_needed = false;
	for (size_t cursor = 0; !*is_needed;) {
		if (group_filter_next(filter, id, &cursor, &candidate, err) !=
		    STATUS_OK)
			return err->code;
		if (charges_work && filter->work_bytes > 0)
			ordered_expand(work->value, (size_t)filter->work_bytes);
		filter->work_bytes = 0;
		if (candidate == NULL)
			break;
		if (stream_groups_at(&work->value->tree, candidate->rank,
			&group, err) != STATUS_OK)
			return err->code;
		group.group.data =
		    memcpy(name, group.group.data, group.group.size);
		if (charges_work)
			ordered_expand(
			    work->value, group_filter_charge(&group));
		if (visit_reference(work, &group, id, is_needed, err) !=
		    STATUS_OK)
			return err->code;
	}
	if (charges_work)
		return STATUS_OK;
	return charge_groups(work->value, filter,
	    candidate != NULL ? candidate->charge_bytes : filter->charge_bytes,
	    err);
}

/* Decides whether XACKDEL or XDELEX deletes an entry. */
static enum status
choose_deletion(struct group_work *work, struct group_filter *filter,
    struct stream_id id, struct name_table *chosen, enum group_deletion *out,
    struct error *err)
{
	const struct slice name = slice_of(&id, sizeof(id));
	bool is_ack = work->change.variant == ACK_AND_DELETE;
	struct element entry;
	bool is_needed;
	bool found = true;

	*out = DELETION_ABSENT;
	if (is_ack &&
	    remove_pending(work, work->change.group, id, &found, err) !=
		STATUS_OK)
		return err->code;
	if (!found)
		return STATUS_OK;
	if (visit_references(work, filter, id, &is_needed, err) != STATUS_OK ||
	    stream_find_entry(&work->value->tree, id, &entry, err) != STATUS_OK)
		return err->code;
	found =
	    entry.value.size > 0 && name_table_find(chosen, 0, name) == NULL;
	if (is_needed)
		*out = DELETION_REFERENCED;
	else if (found || is_ack)
		*out = DELETION_DONE;
	if (found && !is_needed)
		(void)name_table_add(chosen, 0, name, sizeof(struct named));
	return STATUS_OK;
}

/* Leaves the chosen ids for the ORDERED_DELETE_ACKED that follows. */
static void
pass_on(const struct name_table *chosen, const struct ordered *value)
{
	struct taken *taken = value->step->taken;
	struct buffer row = {0};

	for (size_t i = 0; i < chosen->count; i++) {
		const struct named *named = chosen->all[i];
		struct stream_id id;

		memcpy(&id, named->name.data, sizeof(id));
		stream_entry_append(&row, id, SLICE_EMPTY);
	}
	arena_clear(&taken->memory);
	taken->type = value->change.type;
	taken->elements = arena_dup(&taken->memory, buffer_slice(&row));
	buffer_deinit(&row);
}

static enum status
acknowledge_ids(struct group_work *work, struct group_filter *filter,
    struct name_table *chosen, struct error *err)
{
	for (;;) {
		enum group_deletion deletion;
		struct stream_id id;
		bool found;

		if (group_next_id(work, &id, &found, err) != STATUS_OK)
			return err->code;
		if (!found)
			return STATUS_OK;
		if (work->change.variant == ACK_ONLY) {
			if (remove_pending(work, work->change.group, id, &found,
				err) != STATUS_OK)
				return err->code;
			work->number += found;
			continue;
		}
		if (choose_deletion(work, filter, id, chosen, &deletion, err) !=
		    STATUS_OK)
			return err->code;
		buffer_append_byte(&work->items, (uint8_t)deletion);
	}
}

enum status
group_acknowledge(struct group_work *work, struct error *err)
{
	struct name_table chosen = {0};
	struct group_filter filter = {0}; /* KEEPREF visits no group */
	enum status status = STATUS_OK;

	if (group_has_option(work, GROUP_DELETE_REFERENCES | GROUP_IF_ACKED))
		status = group_filter_init(&filter, &work->value->tree,
		    work->change.ids,
		    !group_has_option(work, GROUP_DELETE_REFERENCES), err);
	if (status == STATUS_OK)
		status = acknowledge_ids(work, &filter, &chosen, err);
	group_filter_deinit(&filter);
	/* Without a group nothing is pending, which is not an error. */
	work->status = GROUP_DONE;
	if (work->change.variant != ACK_ONLY)
		pass_on(&chosen, work->value);
	name_table_deinit(&chosen);
	return status;
}
