#include "common/engine/document/document_draft.h"

#include "common/codec/checksum.h"

/* Each of these takes about 5 MiB. */
#define CHANGES_MAX 60000U
#define COPIED_BYTES_MAX (5U << 20)

struct added_member {
	struct added_member *next; /* in its object */
	struct document_item item;
};

struct member_entry {
	uint64_t key;
	struct added_member *member;
};

/* A value that is replaced, or a container that an assignment has entered. */
struct change {
	uint64_t key;
	struct slice replacement; /* may be entered, but is never replaced */
	struct added_member *first_added;
	struct added_member *last_added;
};

static struct change *
add_change(struct document_draft *draft, struct slice value)
{
	return hash_table_add(&draft->changes, document_address_key(value),
	    sizeof(struct change));
}

/* Returns the current text of a value, and marks it as entered. */
static struct slice
enter_value(struct document_draft *draft, struct slice value)
{
	struct slice replacement = add_change(draft, value)->replacement;

	if (replacement.size == 0)
		return value;
	(void)add_change(draft, replacement);
	return replacement;
}

/*
 * Finds an added member of an object. If there is none and `may_add`, adds one
 * with a placeholder as its value.
 */
static bool
find_added(struct document_draft *draft, struct slice object, struct slice name,
    bool may_add, struct document_item *out)
{
	struct member_entry *entry = hash_table_add(&draft->members,
	    document_address_key(object) ^ hash64(name), sizeof(*entry));

	if (entry->member == NULL && may_add) {
		struct change *change = add_change(draft, object);

		entry->member =
		    arena_new(&draft->memory, sizeof(*entry->member));
		*entry->member = (struct added_member){
		    .item = {arena_dup(&draft->memory, name),
			arena_dup(&draft->memory, slice_of_string("null"))}};
		if (change->last_added == NULL)
			change->first_added = entry->member;
		else
			change->last_added->next = entry->member;
		change->last_added = entry->member;
	}
	if (entry->member == NULL)
		return false;
	*out = entry->member->item;
	/* Equal keys and equal names imply the same object. */
	return slice_equal(out->name, name);
}

static bool
is_assignable(const struct document_path *path, struct slice value)
{
	unsigned depth = document_depth(value);

	for (const struct path_segment *segment = path->segments;
	     segment != NULL; segment = segment->next, depth++)
		if (segment->is_recursive || segment->selectors->next != NULL ||
		    !document_index_suits(segment->selectors))
			return false;
	return depth <= DOCUMENT_DEPTH_MAX;
}

bool
document_draft_assign(struct document_draft *draft, struct slice document,
    const struct document_path *path, struct slice value,
    struct document_budget *budget)
{
	struct document_item item = {.value = document};

	if (!is_assignable(path, value))
		return false;
	for (const struct path_segment *segment = path->segments;
	     segment != NULL; segment = segment->next) {
		const struct path_selector *selector = segment->selectors;
		struct slice parent = enter_value(draft, item.value);

		if (document_index_find(
			&draft->index, parent, selector, budget, &item))
			continue;
		if (document_is_exhausted(budget) ||
		    selector->kind != PATH_NAME ||
		    document_kind(parent) != DOCUMENT_OBJECT ||
		    !find_added(draft, parent, selector->name,
			segment->next == NULL, &item))
			return false;
	}
	add_change(draft, item.value)->replacement =
	    arena_dup(&draft->memory, value);
	draft->count++;
	return true;
}

bool
document_draft_is_full(const struct document_draft *draft)
{
	return draft->changes.count > CHANGES_MAX ||
	    draft->memory.size_bytes > COPIED_BYTES_MAX;
}

static const struct change *
find_change(const struct document_draft *draft, struct slice value)
{
	return hash_table_find(&draft->changes, document_address_key(value));
}

static void
print_container(const struct document_draft *draft, struct slice container,
    const struct added_member *added, struct document_budget *budget,
    struct document_printer *printer)
{
	struct document_cursor cursor = document_items(container);
	bool has_items = cursor.at < cursor.end;
	const uint8_t *printed = container.data;
	struct document_item item;

	while (document_next(&cursor, &item) &&
	    document_spend(budget, item.name.size + item.value.size)) {
		if (find_change(draft, item.value) == NULL)
			continue;
		document_print(
		    printer, document_between(printed, item.value.data));
		document_draft_print(draft, item.value, budget, printer);
		printed = document_end(item.value);
	}
	document_print(printer, document_between(printed, cursor.end));
	for (; added != NULL; added = added->next, has_items = true) {
		if (has_items)
			document_print_text(printer, ",");
		document_print(printer, added->item.name);
		document_print_text(printer, ":");
		document_draft_print(draft, added->item.value, budget, printer);
	}
	document_print(printer, slice_of(cursor.end, 1));
}

void
document_draft_print(const struct document_draft *draft, struct slice document,
    struct document_budget *budget, struct document_printer *printer)
{
	const struct change *change = find_change(draft, document);

	if (change != NULL && change->replacement.size > 0)
		document_draft_print(
		    draft, change->replacement, budget, printer);
	else if (change != NULL &&
	    (document_kind(document) & DOCUMENT_CONTAINER) != 0)
		print_container(
		    draft, document, change->first_added, budget, printer);
	else
		document_print(printer, document);
}

void
document_draft_deinit(struct document_draft *draft)
{
	document_index_deinit(&draft->index);
	hash_table_deinit(&draft->changes);
	hash_table_deinit(&draft->members);
	arena_deinit(&draft->memory);
	draft->count = 0;
}
