#include "frontend/core/store/element_edit.h"

#include "common/base/check.h"
#include "common/os/random.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/stream_groups.h"
#include "frontend/core/store/entity_tags.h"

struct planner {
	const struct element_edit *edit;
	struct value_tree value;
	struct edit_plan *plan;
};

void
edit_plan_deinit(struct edit_plan *plan)
{
	for (size_t i = 0; i < EDIT_COMMANDS_MAX; i++)
		buffer_deinit(&plan->mutations[i]);
	*plan = (struct edit_plan){0};
}

static enum status
refuse_edit(struct planner *planner, enum edit_verdict verdict)
{
	planner->plan->verdict = verdict;
	return STATUS_OK;
}

static struct buffer *
next_mutation(struct planner *planner)
{
	CHECK(planner->plan->count < EDIT_COMMANDS_MAX);
	return &planner->plan->mutations[planner->plan->count++];
}

/* Adds a mutation of a list, a sorted set or a stream, with one element. */
static void
add_ordered(struct planner *planner, struct ordered_change change,
    struct slice member, struct slice value)
{
	struct buffer *mutation = next_mutation(planner);

	change.type = planner->edit->type;
	ordered_begin(mutation, &change);
	ordered_add(mutation, change.type, member, value);
}

/* Hashes, sets and sorted sets */

static void
put_member(struct planner *planner, uint64_t deadline_ms)
{
	const struct element_edit *edit = planner->edit;
	struct buffer *mutation;

	if (edit->type == VALUE_SORTED_SET) {
		add_ordered(planner, (struct ordered_change){.op = ORDERED_PUT},
		    edit->new.member, edit->new.value);
		return;
	}
	mutation = next_mutation(planner);
	if (deadline_ms == 0)
		elements_begin(mutation, ELEMENTS_PUT, edit->type);
	else
		field_change_begin(mutation,
		    &(struct field_change){.op = ELEMENTS_SET_FIELDS,
			.flags = FIELD_ABSOLUTE,
			.time_ms = deadline_ms});
	elements_add(mutation, edit->new.member, edit->new.value);
}

static void
remove_member(struct planner *planner)
{
	static const uint8_t ignored_score[SCORE_BYTES];
	const struct element_edit *edit = planner->edit;
	struct buffer *mutation;

	if (edit->type == VALUE_SORTED_SET) {
		add_ordered(planner,
		    (struct ordered_change){.op = ORDERED_REMOVE},
		    edit->old.member, slice_of(ignored_score, SCORE_BYTES));
		return;
	}
	mutation = next_mutation(planner);
	elements_begin(mutation, ELEMENTS_REMOVE, edit->type);
	elements_add(mutation, edit->old.member, SLICE_EMPTY);
}

static bool
has_old_value(const struct element_edit *edit, struct slice value)
{
	if (!edit->old.has_value)
		return true;
	return edit->type == VALUE_SORTED_SET
	    ? score_load(value) == score_load(edit->old.value)
	    : slice_equal(value, edit->old.value);
}

static enum status
plan_member(struct planner *planner, struct error *err)
{
	const struct element_edit *edit = planner->edit;
	const struct value_view *view = &planner->value.view;
	bool has_old = edit->action != EDIT_ADD;
	bool has_new = edit->action != EDIT_REMOVE;
	bool keeps_name = has_old && has_new &&
	    slice_equal(edit->old.member, edit->new.member);
	struct field_expiry expiry = {0};
	struct element element;
	bool found;

	if (has_old) {
		if (value_view_find(view, edit->old.member, &element, &found,
			err) != STATUS_OK)
			return err->code;
		if (!found)
			return refuse_edit(planner, EDIT_GONE);
		if (!has_old_value(edit, element.value))
			return refuse_edit(planner, EDIT_CHANGED);
		if (view->has_deadlines &&
		    value_view_find_expiry(view, edit->old.member, &expiry,
			&found, err) != STATUS_OK)
			return err->code;
	}
	if (has_new && !keeps_name) {
		if (value_view_find(view, edit->new.member, &element, &found,
			err) != STATUS_OK)
			return err->code;
		if (found)
			return refuse_edit(planner, EDIT_EXISTS);
	}
	/* In this order, renaming the only member keeps the key's TTL. */
	if (has_new)
		put_member(planner, expiry.deadline_ms);
	if (has_old && !keeps_name)
		remove_member(planner);
	return STATUS_OK;
}

/* Lists */

static void
set_list_element(struct planner *planner, uint64_t rank, struct slice element)
{
	add_ordered(planner,
	    (struct ordered_change){.op = ORDERED_SET, .first = (int64_t)rank},
	    element, SLICE_EMPTY);
}

/*
 * No mutation removes by index. A plain LREM is preferred, because a full
 * database admits it. Otherwise LSET first makes the element unique.
 */
static enum status
remove_list_element(struct planner *planner, uint64_t rank, struct error *err)
{
	const struct value_tree *list = &planner->value;
	struct ordered_change removal = {.op = ORDERED_REMOVE};
	struct element element;
	uint8_t marker[16];

	if (list_ref_find_lrem_count(list, &planner->edit->old.ref, rank,
		&removal.first, err) != STATUS_OK ||
	    tree_at(&list->tree, rank, &element, err) != STATUS_OK)
		return err->code;
	if (removal.first == 0) {
		random_fill(marker, sizeof(marker));
		element.member = slice_of(marker, sizeof(marker));
		set_list_element(planner, rank, element.member);
		removal.first = rank < list->tree.count / 2 ? 1 : -1;
	}
	add_ordered(planner, removal, element.member, SLICE_EMPTY);
	return STATUS_OK;
}

static enum status
plan_list(struct planner *planner, struct error *err)
{
	const struct element_edit *edit = planner->edit;
	struct list_location location;

	if (edit->action == EDIT_ADD) {
		add_ordered(planner,
		    (struct ordered_change){
			.op = ORDERED_PUT, .flags = LIST_RIGHT},
		    edit->new.member, SLICE_EMPTY);
		return STATUS_OK;
	}
	if (list_ref_locate(&planner->value, &edit->old.ref,
		edit->action == EDIT_REMOVE, &location, err) != STATUS_OK)
		return err->code;
	if (location.match != LIST_MATCH_FOUND)
		return refuse_edit(planner,
		    location.match == LIST_MATCH_GONE ? EDIT_GONE
						      : EDIT_UNCERTAIN);
	if (edit->action == EDIT_REMOVE)
		return remove_list_element(planner, location.rank, err);
	set_list_element(planner, location.rank, edit->new.member);
	return STATUS_OK;
}

/* Streams */

static void
add_entry_mutation(struct planner *planner, struct ordered_change change,
    const struct edited_element *entry)
{
	uint8_t id[STREAM_ID_BYTES];

	stream_id_store(id, entry->id);
	add_ordered(planner, change, slice_of(id, sizeof(id)), entry->value);
}

static enum status
plan_new_entry(struct planner *planner, struct error *err)
{
	const struct edited_element *entry = &planner->edit->new;
	struct ordered_change change = {.op = ORDERED_PUT};
	struct stream_state state;

	if (stream_state_find(&planner->value.tree, &state, err) != STATUS_OK)
		return err->code;
	if (stream_id_is_zero(entry->id))
		change.flags = STREAM_ANY_ID;
	else if (stream_id_compare(entry->id, state.last) <= 0)
		return refuse_edit(planner, EDIT_ID_TOO_SMALL);
	add_entry_mutation(planner, change, entry);
	return STATUS_OK;
}

static enum status
plan_entry_removal(struct planner *planner, struct error *err)
{
	const struct edited_element *old = &planner->edit->old;
	struct element entry;

	if (stream_find_entry(&planner->value.tree, old->id, &entry, err) !=
	    STATUS_OK)
		return err->code;
	if (entry.value.size == 0)
		return refuse_edit(planner, EDIT_GONE);
	add_entry_mutation(
	    planner, (struct ordered_change){.op = ORDERED_REMOVE}, old);
	return STATUS_OK;
}

static void
add_pending_mutation(struct planner *planner, const struct group_change *change)
{
	struct buffer *mutation = next_mutation(planner);

	group_change_encode(change, mutation);
	stream_entry_append(mutation, planner->edit->old.id, SLICE_EMPTY);
}

static enum status
plan_claim(struct planner *planner, struct error *err)
{
	const struct element_edit *edit = planner->edit;
	struct element entry;

	if (stream_find_entry(
		&planner->value.tree, edit->old.id, &entry, err) != STATUS_OK)
		return err->code;
	/* XCLAIM would drop such an entry from the pending list instead. */
	if (entry.value.size == 0)
		return refuse_edit(planner, EDIT_ENTRY_DELETED);
	group_change_encode(&(struct group_change){.op = ORDERED_CONSUMER,
				.variant = CONSUMER_CREATE,
				.group = edit->group,
				.consumer = edit->new.consumer},
	    next_mutation(planner));
	add_pending_mutation(planner,
	    &(struct group_change){.op = ORDERED_DELIVER,
		.variant = DELIVER_CLAIM,
		.options = GROUP_CONTINUES | GROUP_JUST_ID,
		.group = edit->group,
		.consumer = edit->new.consumer,
		.count = -1,
		.delivered_ms = -1});
	return STATUS_OK;
}

static enum status
plan_pending(struct planner *planner, struct error *err)
{
	const struct element_edit *edit = planner->edit;
	const struct tree *stream = &planner->value.tree;
	struct group_record group = {
	    .kind = RECORD_GROUP, .group = edit->group};
	struct group_record pending = {
	    .kind = RECORD_PENDING, .group = edit->group, .id = edit->old.id};
	bool found;

	if (stream_groups_find(stream, &group, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return refuse_edit(planner, EDIT_NO_GROUP);
	if (stream_groups_find(stream, &pending, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return refuse_edit(planner, EDIT_NOT_PENDING);
	if (!slice_equal(pending.consumer, edit->old.consumer) ||
	    pending.delivery_count != edit->old.deliveries)
		return refuse_edit(planner, EDIT_REDELIVERED);
	if (edit->action == EDIT_CLAIM)
		return plan_claim(planner, err);
	add_pending_mutation(planner,
	    &(struct group_change){.op = ORDERED_ACK, .group = edit->group});
	return STATUS_OK;
}

/* All types */

static enum status
plan_mutations(struct planner *planner, struct error *err)
{
	const struct element_edit *edit = planner->edit;

	if (edit->type != VALUE_LIST && edit->type != VALUE_STREAM)
		return plan_member(planner, err);
	(void)value_tree_open(&planner->value);
	if (edit->type == VALUE_LIST)
		return plan_list(planner, err);
	if (edit->action == EDIT_ADD)
		return plan_new_entry(planner, err);
	return edit->action == EDIT_REMOVE ? plan_entry_removal(planner, err)
					   : plan_pending(planner, err);
}

static void
make_commands(
    struct planner *planner, const struct entity_tags *tags, uint64_t tag)
{
	struct edit_plan *plan = planner->plan;

	for (size_t i = 0; i < plan->count; i++) {
		struct slice mutation = buffer_slice(&plan->mutations[i]);

		if (!elements_fit(mutation)) {
			plan->verdict = EDIT_TOO_LARGE;
			return;
		}
		plan->commands[i] = (struct command){.op = COMMAND_ELEMENTS,
		    .database = planner->edit->database,
		    .key = planner->edit->key,
		    .value = mutation,
		    .delta = elements_rules(mutation)};
	}
	plan->commands[0].flags = COMMAND_IF_SEQUENCE;
	plan->commands[0].sequence = tag;
	entity_tags_require(tags, &plan->commands[0]);
}

static enum status
plan_entry(struct planner *planner, const struct tcp_store *store,
    struct entity_tags *tags, struct tcp_entry *entry, struct error *err)
{
	uint64_t tag = entry->sequence;

	entry->value = arena_dup(&planner->value.memory, entry->value);
	/* The tag is read first: a field that expires later then changes it. */
	if (entry->type == VALUE_HASH &&
	    entity_tags_read(tags, &entry->value, &tag, err) != STATUS_OK)
		return err->code;
	if (!value_view_open(store, entry, &planner->value.view))
		return error_set(err, STATUS_CORRUPT,
		    "the value is damaged, or written by a later release");
	if (plan_mutations(planner, err) != STATUS_OK)
		return err->code;
	if (planner->plan->verdict == EDIT_ACCEPTED)
		make_commands(planner, tags, tag);
	return STATUS_OK;
}

enum status
element_edit_plan(const struct element_edit *edit,
    const struct tcp_store *store, struct entity_tags *tags,
    struct edit_plan *plan, struct error *err)
{
	struct planner planner = {.edit = edit, .plan = plan};
	struct tcp_entry entry;
	enum status status;
	bool found;

	edit_plan_deinit(plan);
	if (store->ask(store->context, edit->database, edit->key, &entry,
		&found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return refuse_edit(&planner, EDIT_NO_KEY);
	if (entry.type != edit->type)
		return refuse_edit(&planner, EDIT_WRONG_TYPE);
	status = plan_entry(&planner, store, tags, &entry, err);
	value_tree_close(&planner.value);
	return status;
}
