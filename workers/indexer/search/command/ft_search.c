/* FT.SEARCH */
#include <stdlib.h>

#include "common/base/text.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/indexer/search/command/search_command.h"
#include "workers/indexer/search/highlight/highlighter.h"
#include "workers/indexer/search/match/hits.h"
#include "workers/indexer/search/query/parse_ranges.h"
#include "workers/indexer/search/query/query_parser.h"
#include "workers/indexer/search/reply/sort_key.h"

#define DEFAULT_COUNT 10
#define COMPARISON_STEPS 4U

/* A value that each result has: a distance, a field, or its key. */
struct output {
	struct slice name;
	const struct query_vector *distance;
	const struct index_field *field;
	const struct text_style *style; /* of the field, or NULL */
	bool is_key;
	struct output *next;
};

struct search {
	struct query_page page;
	bool has_content;
	bool has_scores;
	bool has_sort_keys;
	bool has_return;
	struct arguments returned;
	bool is_sorted;
	struct slice sort_name;
	struct hit_order order;
	struct output *outputs;
	struct output **last_output;
	size_t output_count;
	struct text_styles styles;
	struct highlighter highlighter;
	struct hits hits;
	uint64_t hit_count;
	size_t item_count;
};

static void
add_filter(struct query *query, struct query_node *node)
{
	node->next = query->filters;
	query->filters = node;
}

static int
compare_keys(const void *a, const void *b, void *budget)
{
	(void)budget_yield(budget, COMPARISON_STEPS);
	return query_compare_keys(a, b);
}

static void
parse_keys(struct query *query, struct arguments list)
{
	struct query_node *node = query_node_create(query, NODE_KEYS, NULL);
	struct slice *keys =
	    budget_new(query->budget, list.count * sizeof(*keys));

	memcpy(keys, list.next, list.count * sizeof(*keys));
	qsort_r(keys, list.count, sizeof(*keys), compare_keys, query->budget);
	node->keys.sorted = keys;
	node->keys.count = list.count;
	add_filter(query, node);
}

static void
parse_fields(struct query *query, struct arguments list)
{
	if (list.count > 0)
		query->in_fields =
		    budget_new(query->budget, sizeof(*query->in_fields));
	while (arguments_remain(&list) &&
	    budget_yield(query->budget, query->definition->field_count)) {
		struct slice name = arguments_take(&list, "INFIELDS");
		const struct index_field *field =
		    definition_find_field(query->definition, name);

		if (field != NULL)
			field_mask_add(query->in_fields, field->number);
		else
			arguments_fail(&list,
			    "Unknown field `%.*s` in INFIELDS",
			    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
	}
}

static void
parse_option(struct search *search, struct query *query, struct arguments *args)
{
	static const char *const unsupported[] = {"PAYLOAD", "WITHPAYLOADS",
	    "EXPLAINSCORE", "EXPANDER", "FORMAT", NULL};

	if (arguments_accept(args, "LIMIT")) {
		search->page = query_take_page(args);
	} else if (arguments_accept(args, "SORTBY")) {
		search->is_sorted = true;
		search->sort_name = arguments_take(args, "SORTBY");
		search->order.is_descending = !arguments_accept(args, "ASC") &&
		    arguments_accept(args, "DESC");
	} else if (arguments_accept(args, "RETURN")) {
		search->has_return = true;
		search->returned = arguments_take_list(args, "RETURN");
		search->has_content &= search->returned.count > 0;
	} else if (arguments_accept(args, "NOCONTENT")) {
		search->has_content = false;
	} else if (arguments_accept(args, "WITHSCORES")) {
		search->has_scores = true;
	} else if (arguments_accept(args, "WITHSORTKEYS")) {
		search->has_sort_keys = true;
	} else if (arguments_accept(args, "INKEYS")) {
		parse_keys(query, arguments_take_list(args, "INKEYS"));
	} else if (arguments_accept(args, "INFIELDS")) {
		parse_fields(query, arguments_take_list(args, "INFIELDS"));
	} else if (arguments_accept(args, "FILTER")) {
		add_filter(query, parse_filter(query, args));
	} else if (arguments_accept(args, "GEOFILTER")) {
		add_filter(query, parse_geo_filter(query, args));
	} else if (!query_take_option(query, args) &&
	    !text_styles_take_option(&search->styles, query, args)) {
		arguments_refuse(args, unsupported);
	}
}

static void
resolve_order(struct search *search, const struct query *query)
{
	struct hit_order *order = &search->order;
	struct slice *name = &search->sort_name;

	if (definition_find_field(query->definition, *name) == NULL)
		(void)text_take(name, "@");
	order->distance = query_find_distance(query, *name);
	order->field = definition_find_field(query->definition, *name);
	if (order->field == NULL && order->distance == NULL)
		budget_fail(query->budget,
		    "Property `%.*s` not loaded nor in schema",
		    TEXT_SHOWN(*name, ARGUMENT_SHOWN_BYTES));
	else if (order->field != NULL && order->field->type == FIELD_VECTOR)
		budget_fail(query->budget,
		    "ERR SORTBY needs the name of a distance, not of a VECTOR "
		    "field");
}

static bool
has_output(const void *context, struct slice name)
{
	const struct search *search = context;
	const struct output *output = search->outputs;

	while (output != NULL && !slice_equal(output->name, name))
		output = output->next;
	return output != NULL;
}

/* Returns NULL if the name is taken, or after a failure. */
static struct output *
create_output(
    struct search *search, const struct query *query, struct slice name)
{
	struct output *output;

	if (!budget_yield(query->budget, search->output_count++) ||
	    has_output(search, name))
		return NULL;
	output = budget_new(query->budget, sizeof(*output));
	output->name = name;
	*search->last_output = output;
	search->last_output = &output->next;
	return output;
}

static void
add_output(struct search *search, const struct query *query,
    struct slice identifier, struct slice name)
{
	struct output *output = create_output(search, query, name);

	if (output == NULL)
		return;
	output->distance = query_find_distance(query, identifier);
	output->is_key = output->distance == NULL &&
	    slice_equal(identifier, slice_of_string("__key")) &&
	    definition_find_field(query->definition, identifier) == NULL;
	if (output->distance == NULL && !output->is_key)
		output->field = reply_resolve_field(query, identifier);
	output->style = text_styles_find(&search->styles, query, output->field);
}

/* Without RETURN, these take the place of the hash's own fields. */
static void
add_styled_outputs(struct search *search, const struct query *query)
{
	const struct index_definition *definition = query->definition;

	if (definition->is_json && search->has_content)
		budget_fail(query->budget,
		    "ERR HIGHLIGHT or SUMMARIZE of JSON requires RETURN with "
		    "the fields");
	for (size_t i = 0; i < definition->field_count; i++) {
		const struct index_field *field = &definition->fields[i];
		const struct text_style *style =
		    text_styles_find(&search->styles, query, field);
		struct output *output = style != NULL
		    ? create_output(search, query, field->identifier)
		    : NULL;

		if (output != NULL) {
			output->field = field;
			output->style = style;
		}
	}
}

static void
resolve_outputs(struct search *search, const struct query *query)
{
	struct arguments *list = &search->returned;

	search->last_output = &search->outputs;
	while (arguments_remain(list)) {
		struct slice identifier = arguments_take(list, "RETURN");

		add_output(search, query, identifier,
		    arguments_accept(list, "AS") ? arguments_take(list, "AS")
						 : identifier);
	}
	if (search->has_return)
		return;
	for (const struct query_vector *vector = query->distances;
	     vector != NULL; vector = vector->next)
		add_output(search, query, vector->name, vector->name);
	if (search->is_sorted)
		add_output(search, query, search->sort_name, search->sort_name);
	if (text_styles_are_set(&search->styles))
		add_styled_outputs(search, query);
}

static void
parse(struct search_command *command, struct arguments *args)
{
	struct slice text = arguments_take(args, "the query");
	struct search *search = command->state;
	struct query *query = &command->query;

	search->page.end = DEFAULT_COUNT;
	search->has_content = true;
	while (arguments_remain(args) &&
	    budget_yield(query->budget,
		BUDGET_LOOKUP_STEPS + query->definition->field_count))
		parse_option(search, query, args);
	query_parse(query, text);
	if (search->is_sorted)
		resolve_order(search, query);
	resolve_outputs(search, query);
	if (text_styles_are_set(&search->styles))
		highlighter_init(&search->highlighter, query, &command->reply);
	hits_init(&search->hits, query, &command->snapshot,
	    &(struct hits_options){.order = search->order,
		.count_max = search->page.end,
		.needs_scores = search->has_scores});
}

static void
write_field(struct search_command *command, const struct output *output,
    struct doc_ref ref)
{
	struct search *search = command->state;
	struct slice value;
	enum loaded loaded = snapshot_load(&command->snapshot, ref,
	    output->field, query_loads_arrays(&command->query), &value);

	if (loaded == LOADED_NOTHING)
		return;
	if (output->style != NULL)
		highlighter_add_pair(&search->highlighter, output->style,
		    output->name, value, loaded == LOADED_CONTAINER);
	else
		reply_add_pair(&command->reply, output->name, value);
}

static void
write_content(struct search_command *command, const struct hit *hit)
{
	struct search_reply *reply = &command->reply;
	struct search *search = command->state;

	reply_begin_map(reply);
	for (const struct output *output = search->outputs; output != NULL;
	     output = output->next) {
		char memory[FIELD_NUMBER_BYTES];
		double distance;

		if (output->is_key)
			reply_add_pair(reply, output->name,
			    snapshot_key(&command->snapshot, hit->ref));
		else if (output->distance != NULL &&
		    hits_measure(
			&search->hits, hit, output->distance, &distance))
			reply_add_pair(reply, output->name,
			    field_format_number(distance, memory));
		else if (output->field != NULL)
			write_field(command, output, hit->ref);
	}
	if (!search->has_return)
		reply_add_document(reply, &command->query, &command->snapshot,
		    hit->ref, has_output, search);
	reply_end_map(reply);
}

/* RESP3 names each part of a result. RESP2 lists the parts of all results. */
static void
begin_part(struct search_command *command, const char *name)
{
	struct search *search = command->state;

	if (command->reply.protocol == 3)
		resp_write_simple(&command->reply.bytes, name);
	else
		search->item_count++;
}

static void
write_result(struct search_command *command, const struct hit *hit)
{
	struct buffer *out = &command->reply.bytes;
	unsigned protocol = command->reply.protocol;
	struct search *search = command->state;

	if (protocol == 3)
		resp_write_map(out, protocol,
		    2U + search->has_scores + search->has_sort_keys +
			search->has_content);
	begin_part(command, "id");
	resp_write_bulk(out, snapshot_key(&command->snapshot, hit->ref));
	if (search->has_scores) {
		begin_part(command, "score");
		resp_write_double(
		    out, protocol, hits_score(&search->hits, hit));
	}
	if (search->has_sort_keys) {
		begin_part(command, "sortkey");
		sort_key_write(&command->reply, &command->snapshot,
		    &search->hits, hit, search->order);
	}
	if (search->has_content) {
		begin_part(command, "extra_attributes");
		write_content(command, hit);
	}
	if (protocol == 3) {
		reply_end_result(out);
		search->item_count++;
	}
	(void)reply_reserve(&command->reply, 0);
}

static bool
step(struct search_command *command)
{
	struct search *search = command->state;
	struct hit hit;

	if (hits_step(&search->hits, &hit) &&
	    ++search->hit_count > search->page.offset)
		write_result(command, &hit);
	if (search->hits.phase != HITS_ENDED)
		return false;
	reply_enclose(&command->reply.bytes, command->reply.protocol,
	    search->item_count, search->hits.total);
	return true;
}

static void
deinit(struct search_command *command)
{
	struct search *search = command->state;

	hits_deinit(&search->hits);
	highlighter_deinit(&search->highlighter);
}

const struct command_type ft_search = {
    sizeof(struct search), true, parse, step, deinit};
