/* FT.TAGVALS: the tags that live documents have, in order. */
#include "common/base/text.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/indexer/search/command/search_command.h"
#include "workers/indexer/search/match/top_list.h"

/* Of a name table's arrays, and of malloc(). */
#define TAG_OVERHEAD_BYTES 48U

struct tag_listing {
	const struct index_field *field;
	uint32_t part;
	struct slice tag; /* of the list that is visited next */
	struct name_table seen;
	struct top_list sorted; /* of slices */
};

static int
compare_tags(const void *a, const void *b, void *context)
{
	return query_compare_keys(a, b);
}

static void
parse(struct search_command *command, struct arguments *args)
{
	struct slice name = arguments_take(args, "the field");
	struct tag_listing *listing = command->state;

	listing->sorted = (struct top_list){.budget = &command->budget,
	    .item_bytes = sizeof(struct slice),
	    .count_max = SIZE_MAX,
	    .compare = compare_tags};
	listing->field = definition_find_field(command->query.definition, name);
	if (listing->field == NULL)
		arguments_fail(args, "No such field `%.*s`",
		    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
	else if (listing->field->type != FIELD_TAG ||
	    (listing->field->flags & FIELD_NOINDEX) != 0)
		arguments_fail(args, "Not a tag field that is indexed");
}

static bool
has_live_document(struct slice list, const struct doc_set *live)
{
	uint16_t doc;

	while (u16_take(&list, &doc))
		if (doc_set_has(live, doc))
			return true;
	return false;
}

static bool
is_new_tag(void *context, struct slice tag)
{
	struct search_command *command = context;
	struct tag_listing *listing = command->state;

	listing->tag = tag;
	return budget_spend(&command->budget, BUDGET_LOOKUP_STEPS) &&
	    name_table_find(&listing->seen, 0, tag) == NULL;
}

static void
visit_tag(void *context, struct slice list)
{
	struct search_command *command = context;
	struct tag_listing *listing = command->state;
	struct slice tag = listing->tag;
	struct named *added;

	if (has_live_document(
		list, command->snapshot.parts[listing->part].live) &&
	    budget_charge(&command->budget,
		sizeof(*added) + tag.size + TAG_OVERHEAD_BYTES)) {
		added = name_table_add(&listing->seen, 0, tag, sizeof(*added));
		(void)top_list_offer(&listing->sorted, &added->name);
	}
}

static void
pause_scan(void *context)
{
	(void)budget_yield(&((struct search_command *)context)->budget, 0);
}

static bool
step(struct search_command *command)
{
	struct tag_listing *listing = command->state;
	struct search_reply *reply = &command->reply;
	struct segment_selection tags = {
	    {.kind = SEGMENT_TERM, .field = listing->field->number}, is_new_tag,
	    visit_tag, command, &command->budget.must_pause, pause_scan};
	const struct slice *tag;

	if (listing->part < command->snapshot.part_count) {
		segment_select(command->snapshot.parts[listing->part].segment,
		    &tags, &command->budget.error);
		listing->part++;
		return false;
	}
	if (listing->sorted.yielded == 0)
		resp_write_set(
		    &reply->bytes, reply->protocol, listing->sorted.count);
	tag = top_list_next(&listing->sorted);
	if (tag != NULL && reply_reserve(reply, tag->size))
		resp_write_bulk(&reply->bytes, *tag);
	return tag == NULL;
}

static void
deinit(struct search_command *command)
{
	struct tag_listing *listing = command->state;

	name_table_deinit(&listing->seen);
	top_list_deinit(&listing->sorted);
}

const struct command_type ft_tagvals = {
    sizeof(struct tag_listing), true, parse, step, deinit};
