#include "workers/indexer/search/highlight/text_style.h"

#include "common/base/text.h"

#define DEFAULT_EXTRACT_COUNT 3
#define DEFAULT_EXTRACT_WORDS 20

/* Finds a TEXT field by the name or path under which its values are stored. */
static const struct index_field *
find_stored(const struct query *query, struct slice identifier)
{
	const struct index_definition *definition = query->definition;

	(void)budget_yield(query->budget, definition->field_count);
	for (size_t i = 0; i < definition->field_count; i++)
		if (definition->fields[i].type == FIELD_TEXT &&
		    slice_equal(definition->fields[i].identifier, identifier))
			return &definition->fields[i];
	return NULL;
}

static void
merge_style(struct text_style *style, const struct text_style *added)
{
	if (added->tags != NULL)
		style->tags = added->tags;
	if (added->summary != NULL)
		style->summary = added->summary;
}

static void
add_style(struct text_styles *styles, const struct query *query,
    struct arguments names, const struct text_style *added)
{
	const struct index_definition *definition = query->definition;

	if (styles->named == NULL)
		styles->named = budget_new(query->budget,
		    definition->field_count * sizeof(*styles->named));
	if (names.count == 0)
		merge_style(&styles->others, added);
	while (arguments_remain(&names) &&
	    budget_yield(query->budget, definition->field_count)) {
		struct slice name = arguments_take(&names, "FIELDS");
		const struct index_field *field =
		    definition_find_field(definition, name);

		if (field == NULL)
			field = find_stored(query, name);
		if (field != NULL)
			merge_style(&styles->named[field->number], added);
		else
			arguments_fail(&names,
			    "Property `%.*s` is not in schema",
			    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
	}
}

static const struct mark_tags *
parse_tags(
    const struct query *query, struct arguments *args, struct arguments *names)
{
	struct mark_tags *tags = budget_new(query->budget, sizeof(*tags));

	tags->open = slice_of_string("<b>");
	tags->close = slice_of_string("</b>");
	for (;;) {
		if (arguments_accept(args, "FIELDS")) {
			*names = arguments_take_list(args, "FIELDS");
		} else if (arguments_accept(args, "TAGS")) {
			tags->open = arguments_take(args, "TAGS");
			tags->close = arguments_take(args, "TAGS");
		} else {
			return tags;
		}
	}
}

static const struct summary_shape *
parse_summary(
    const struct query *query, struct arguments *args, struct arguments *names)
{
	struct summary_shape *shape = budget_new(query->budget, sizeof(*shape));

	*shape = (struct summary_shape){DEFAULT_EXTRACT_COUNT,
	    DEFAULT_EXTRACT_WORDS, slice_of_string("... ")};
	for (;;) {
		if (arguments_accept(args, "FIELDS"))
			*names = arguments_take_list(args, "FIELDS");
		else if (arguments_accept(args, "FRAGS"))
			shape->extract_count_max =
			    (uint32_t)arguments_take_count(
				args, "FRAGS", 0, UINT32_MAX);
		else if (arguments_accept(args, "LEN"))
			shape->extract_words = (uint32_t)arguments_take_count(
			    args, "LEN", 0, UINT32_MAX);
		else if (arguments_accept(args, "SEPARATOR"))
			shape->separator = arguments_take(args, "SEPARATOR");
		else
			return shape;
	}
}

bool
text_styles_take_option(struct text_styles *styles, const struct query *query,
    struct arguments *args)
{
	struct arguments names = {.err = args->err};
	struct text_style added = {0};

	if (arguments_accept(args, "HIGHLIGHT"))
		added.tags = parse_tags(query, args, &names);
	else if (arguments_accept(args, "SUMMARIZE"))
		added.summary = parse_summary(query, args, &names);
	else
		return false;
	add_style(styles, query, names, &added);
	return true;
}

const struct text_style *
text_styles_find(const struct text_styles *styles, const struct query *query,
    const struct index_field *returned)
{
	struct text_style style = styles->others;

	if (!text_styles_are_set(styles) || returned == NULL)
		return NULL;
	/* RETURN may name a field of the schema as it is stored. */
	style.field = returned == &query->definition->fields[returned->number]
	    ? returned
	    : find_stored(query, returned->identifier);
	if (style.field == NULL || style.field->type != FIELD_TEXT)
		return NULL;
	merge_style(&style, &styles->named[style.field->number]);
	return style.tags == NULL && style.summary == NULL
	    ? NULL
	    : memcpy(budget_new(query->budget, sizeof(style)), &style,
		  sizeof(style));
}
