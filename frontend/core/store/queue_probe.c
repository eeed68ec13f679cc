#include "frontend/core/store/queue_probe.h"

#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/stream_groups.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/value_view.h"
#include "common/engine/reader/tcp_reader.h"

/* The key and value by which one worker claims a check for stalled jobs. */
#define LEASE_BYTES_MAX 256u

/* Such a check reads its lease, the active jobs and the marked ones. */
#define STALLED_CHECK_READS_MIN 3u

/* Sets and sorted sets */

static bool
has_named_member(const struct value_view *view, struct slice mutation)
{
	struct packed named = elements_named(mutation);
	struct element element;
	struct element stored;
	struct error ignored;
	bool found = false;

	while (!found && packed_next(&named, &element))
		if (value_view_find(view, element.member, &stored, &found,
			&ignored) != STATUS_OK)
			return false;
	return found;
}

static bool
finds_in_set(struct key_reader *keys, const struct command *command)
{
	const struct tcp_store store = tcp_reader_store(keys);
	struct arena memory = {0};
	struct value_view view;
	struct tcp_entry entry;
	struct error ignored;
	uint64_t seed;
	bool found;

	if (store.get(keys, command->database, command->key, &entry, &found,
		&ignored) != STATUS_OK ||
	    !found || entry.type != VALUE_SET)
		return false;
	if (elements_mutation_op(command->value) == ELEMENTS_POP)
		return elements_popped(command->value, &seed) > 0;
	entry.value = arena_dup(&memory, entry.value);
	found = value_view_open(&store, &entry, &view);
	value_view_block(&view);
	found = found && has_named_member(&view, command->value);
	arena_deinit(&memory);
	return found;
}

/* Lists */

struct list_search {
	struct slice wanted;
	bool is_found;
};

static bool
visit_element(void *context, uint64_t rank, const struct element *element)
{
	struct list_search *search = context;

	search->is_found = slice_equal(element->member, search->wanted);
	return !search->is_found;
}

/* The sender of an LREM has already searched a long list. */
static bool
finds_in_list(const struct tree *tree, const struct ordered_change *change)
{
	const struct tree_range all = {0, tree->count, change->first < 0};
	struct slice elements = change->elements;
	struct list_search search = {0};
	struct list_hints hints;
	struct element element;
	struct error ignored;

	if (!element_take(&elements, VALUE_LIST, &element))
		return false;
	search.wanted = element.member;
	if (element_take(&elements, VALUE_LIST, &element) &&
	    list_hints_take(element.member, &hints))
		return hints.ranks.size > 0;
	return tree_visit(tree, &all, visit_element, &search, &ignored) ==
	    STATUS_OK &&
	    search.is_found;
}

/* Streams */

static bool
has_named_entry(const struct tree *tree, struct slice ids)
{
	struct element entry = {0};
	struct error ignored;
	struct stream_id id;
	struct slice fields;

	while (entry.value.size == 0 && stream_entry_take(&ids, &id, &fields))
		if (stream_find_entry(tree, id, &entry, &ignored) != STATUS_OK)
			return false;
	return entry.value.size > 0;
}

static bool
has_named_pending(const struct tree *tree, const struct group_change *change)
{
	struct group_record record = {
	    .kind = RECORD_PENDING, .group = change->group};
	struct slice ids = change->ids;
	struct error ignored;
	struct slice fields;
	bool found = false;

	while (!found && stream_entry_take(&ids, &record.id, &fields))
		if (stream_groups_find(tree, &record, &found, &ignored) !=
		    STATUS_OK)
			return false;
	return found;
}

static bool
has_any_pending(const struct tree *tree, const struct group_change *change)
{
	const struct group_record record = {
	    .kind = RECORD_PENDING, .group = change->group};
	struct tree_range range;
	struct error ignored;

	return stream_groups_list(tree, &record, &range, &ignored) ==
	    STATUS_OK &&
	    range.from < range.end;
}

static uint64_t
count_undelivered(const struct tree *tree, const struct group_change *change)
{
	struct group_record group = {
	    .kind = RECORD_GROUP, .group = change->group};
	struct tree_range range;
	struct error ignored;
	bool found;

	if (stream_groups_find(tree, &group, &found, &ignored) != STATUS_OK)
		return 0;
	/* A write in flight may create the group. */
	if (!found)
		return stream_count(tree);
	return stream_groups_undelivered(tree, &group, &range, &ignored) ==
		STATUS_OK
	    ? range.end - range.from
	    : 0;
}

static bool
finds_in_stream(const struct tree *tree, const struct ordered_change *ordered)
{
	struct group_record group = {.kind = RECORD_GROUP};
	struct group_change change;
	struct error ignored;
	bool found;

	if (ordered->op == ORDERED_REMOVE)
		return has_named_entry(tree, ordered->elements);
	if (!group_change_open(ordered, &change))
		return false;
	if (change.op == ORDERED_ACK)
		return change.variant == ACK_DELETE_ONLY
		    ? has_named_entry(tree, change.ids)
		    : has_named_pending(tree, &change);
	if (change.variant != DELIVER_READ ||
	    (change.options & GROUP_HISTORY) != 0)
		return has_any_pending(tree, &change);
	group.group = change.group;
	return stream_groups_find(tree, &group, &found, &ignored) ==
	    STATUS_OK &&
	    found && count_undelivered(tree, &change) > 0;
}

/* Returns false if the key has no value of the mutation's type. */
static bool
load_tree(struct key_reader *keys, const struct command *command,
    struct value_tree *out)
{
	struct error ignored;

	return value_tree_load(keys, command->database, command->key, out,
		   &ignored) == STATUS_OK &&
	    out->tree.count > 0 &&
	    out->view.type == elements_list_type(command->value);
}

bool
queue_probe_finds(struct key_reader *keys, const struct command *command)
{
	struct ordered_change change;
	struct value_tree value;
	bool found;

	if (!value_type_is_ordered(elements_list_type(command->value)))
		return finds_in_set(keys, command);
	if (!load_tree(keys, command, &value) ||
	    !ordered_open(command->value, &change))
		found = false;
	else if (change.type == VALUE_STREAM)
		found = finds_in_stream(&value.tree, &change);
	else if (change.op == ORDERED_TAKE)
		found = change.first > 0;
	else if (change.type == VALUE_LIST)
		found = finds_in_list(&value.tree, &change);
	else
		found = has_named_member(&value.view, command->value);
	value_tree_close(&value);
	return found;
}

bool
queue_probe_open_delivery(
    const struct command *command, struct group_change *out)
{
	struct ordered_change ordered;

	return command->op == COMMAND_ELEMENTS &&
	    elements_list_type(command->value) == VALUE_STREAM &&
	    ordered_open(command->value, &ordered) &&
	    ordered.op == ORDERED_DELIVER && group_change_open(&ordered, out);
}

uint64_t
queue_probe_count_undelivered(struct key_reader *keys,
    const struct command *command, const struct group_change *change)
{
	struct value_tree value;
	uint64_t count = load_tree(keys, command, &value)
	    ? count_undelivered(&value.tree, change)
	    : 0;

	value_tree_close(&value);
	return count;
}

/* Checks for stalled jobs */

/* The parts of a script's commit that a check for stalled jobs would have. */
struct stalled_check {
	uint8_t database;
	struct command lease; /* the first string with a deadline; or zeroed */
	uint64_t read_count;
	bool spans_databases;
	uint64_t mark_count; /* members that it adds to sets */
	uint64_t mark_bytes;
	struct slice first_mark;
};

static void
add_to_stalled_check(struct stalled_check *check, const struct command *command)
{
	struct element element;
	struct packed marks;

	if (command->database == SYSTEM_DATABASE)
		return;
	if (check->read_count == 0)
		check->database = command->database;
	check->spans_databases |= command->database != check->database;
	check->read_count += command->op == COMMAND_CHECK;
	if (command_is(command->op, COMMAND_PUTS) && command->expiry_ms != 0 &&
	    check->lease.key.size == 0)
		check->lease = *command;
	if (command->op != COMMAND_ELEMENTS ||
	    elements_list_type(command->value) != VALUE_SET ||
	    elements_mutation_op(command->value) != ELEMENTS_PUT)
		return;
	marks = elements_named(command->value);
	while (packed_next(&marks, &element))
		if (check->mark_count++ == 0)
			check->first_mark = element.member;
	check->mark_bytes += command_size(command);
}

/* Returns true if the key has a list that the marks can have come from. */
static bool
has_marked_list(struct key_reader *keys, const struct command *read,
    const struct stalled_check *check)
{
	const struct tree_range first = {0, 1, false};
	struct list_search search = {.wanted = check->first_mark};
	struct value_tree value;
	struct error ignored;
	bool found = value_tree_load(keys, read->database, read->key, &value,
			 &ignored) == STATUS_OK &&
	    value.tree.count >= check->mark_count &&
	    value.view.type == VALUE_LIST &&
	    tree_visit(&value.tree, &first, visit_element, &search, &ignored) ==
		STATUS_OK &&
	    search.is_found;

	value_tree_close(&value);
	return found;
}

uint64_t
queue_probe_stalled_check_bytes(
    struct key_reader *keys, struct batch_cursor commands)
{
	struct stalled_check check = {0};
	struct batch_cursor rest = commands;
	struct command command;
	bool is_lease_free = false;
	bool has_list = false;
	bool group_end;

	while (batch_cursor_next(&rest, &command, &group_end))
		add_to_stalled_check(&check, &command);
	if (check.lease.key.size == 0 || check.spans_databases ||
	    check.lease.key.size + check.lease.value.size > LEASE_BYTES_MAX ||
	    check.read_count < STALLED_CHECK_READS_MIN)
		return 0;
	while (batch_cursor_next(&commands, &command, &group_end)) {
		if (command.op != COMMAND_CHECK)
			continue;
		if ((command.flags & COMMAND_IF_ABSENT) != 0)
			is_lease_free |=
			    slice_equal(command.key, check.lease.key);
		else if (check.mark_count > 0 && !has_list)
			has_list = has_marked_list(keys, &command, &check);
	}
	if (!is_lease_free)
		return 0;
	return command_size(&check.lease) + (has_list ? check.mark_bytes : 0);
}
