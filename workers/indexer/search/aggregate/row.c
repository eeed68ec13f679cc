#include "workers/indexer/search/aggregate/row.h"

#include <math.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/indexer/search/text/words.h"

#define SCORE_NAME "__score"

_Static_assert(
    SEGMENT_DOCUMENTS_MAX - 1 <= UINT16_MAX && PROPERTIES_MAX <= UINT16_MAX,
    "struct value_source has 16 bits for each");

static struct row_value
get_property(struct scope *scope, unsigned slot)
{
	return row_get((struct row *)scope, slot);
}

static bool
spend_budget(struct scope *scope, size_t steps, size_t bytes)
{
	struct row *row = (struct row *)scope;

	row->kept_bytes += bytes;
	return (bytes == 0 || budget_charge(row->query->budget, bytes)) &&
	    budget_yield(row->query->budget, steps);
}

void
row_init(struct row *row, const struct query *query, struct hits *hits)
{
	*row = (struct row){.scope = {.get = get_property,
				.spend = spend_budget,
				.err = &query->budget->error},
	    .query = query,
	    .hits = hits};
}

void
row_deinit(struct row *row)
{
	for (unsigned i = 0; i < row->count; i++)
		column_deinit(&row->properties[i].column);
	mem_free(row->properties);
	arena_deinit(&row->scope.memory);
}

static struct property *
find_visible(const struct row *row, struct slice name)
{
	(void)budget_spend(row->query->budget, row->count);
	for (unsigned i = 0; i < row->count; i++)
		if (row->properties[i].is_visible &&
		    slice_equal(row->properties[i].name, name))
			return &row->properties[i];
	return NULL;
}

unsigned
row_define(struct row *row, struct slice name)
{
	struct property *old = find_visible(row, name);

	if (row->count == PROPERTIES_MAX) {
		budget_fail(row->query->budget,
		    "ERR an aggregation has at most %u properties",
		    PROPERTIES_MAX);
		return 0;
	}
	if (old != NULL)
		old->is_visible = false;
	row->properties =
	    array_grow(row->properties, row->count, sizeof(*row->properties));
	row->properties[row->count] =
	    (struct property){.name = name, .is_visible = true};
	return row->count++;
}

static unsigned
add_unbound(struct row *row, struct slice identifier, struct slice name)
{
	unsigned slot = row_define(row, name);

	row->properties[slot].origin = PROPERTY_UNBOUND;
	row->properties[slot].identifier = identifier;
	return slot;
}

void
row_load(struct row *row, struct slice identifier, struct slice name)
{
	unsigned slot = add_unbound(row, identifier, name);

	row->properties[slot].is_listed = true;
}

static void
refuse_property(const struct row *row, struct slice name)
{
	budget_fail(row->query->budget,
	    "Property `%.*s` not loaded nor in pipeline",
	    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
}

unsigned
row_refer(struct row *row, struct slice name)
{
	const struct property *found;

	(void)budget_yield(row->query->budget, 0);
	found = find_visible(row, name);
	if (found != NULL)
		return (unsigned)(found - row->properties);
	if (row->is_grouped)
		refuse_property(row, name);
	return add_unbound(row, name, name);
}

static unsigned
bind_property(void *context, struct slice name)
{
	return row_refer(context, name);
}

const struct expression *
row_parse_expression(struct row *row, struct slice text)
{
	struct query_budget *budget = row->query->budget;
	size_t before = budget->memory.size_bytes;
	const struct expression *expression = expression_parse(
	    text, &budget->memory, bind_property, row, &budget->error);

	(void)budget_charge(budget, budget->memory.size_bytes - before);
	(void)budget_yield(budget, text.size);
	return expression;
}

/* A number that LOAD returns keeps its spelling, which a column lacks. */
static bool
has_column(const struct row *row, const struct property *property)
{
	if (property->field->type == FIELD_NUMERIC)
		return !property->is_listed && !row->loads_all;
	return property->field->type != FIELD_VECTOR;
}

/* Without LOAD, Redis has only the form in which it sorts a hash's field. */
static bool
is_folded(const struct row *row, const struct property *property)
{
	const struct index_field *field = property->field;

	return !property->is_listed && !row->loads_all &&
	    !row->query->definition->is_json &&
	    (field->type == FIELD_TEXT || field->type == FIELD_TAG) &&
	    (field->flags & FIELD_SORTABLE) != 0 && field_sorts_folded(field);
}

static enum property_origin
find_origin(struct row *row, struct property *property)
{
	const struct query *query = row->query;
	struct slice name = property->identifier;

	property->distance = query_find_distance(query, name);
	if (property->distance != NULL)
		return PROPERTY_DISTANCE;
	property->field = definition_find_field(query->definition, name);
	if (property->field != NULL) {
		if (has_column(row, property))
			property->column = column_of_field(property->field);
		return PROPERTY_FIELD;
	}
	if (slice_equal(name, slice_of_string("__key")))
		return PROPERTY_KEY;
	if (slice_equal(name, slice_of_string(SCORE_NAME)))
		return PROPERTY_SCORE;
	if (!property->is_listed && !row->loads_all)
		refuse_property(row, name);
	property->field = reply_resolve_field(query, name);
	return property->field != NULL ? PROPERTY_FIELD : PROPERTY_NOTHING;
}

bool
row_bind(struct row *row, bool adds_scores)
{
	bool needs_scores = false;

	for (const struct query_vector *vector = row->query->distances;
	     vector != NULL && !row->is_grouped; vector = vector->next)
		(void)row_refer(row, vector->name);
	if (adds_scores && !row->is_grouped)
		(void)row_refer(row, slice_of_string(SCORE_NAME));
	for (unsigned i = 0; i < row->count; i++) {
		struct property *property = &row->properties[i];

		if (property->origin == PROPERTY_UNBOUND)
			property->origin = find_origin(row, property);
		needs_scores |= property->origin == PROPERTY_SCORE;
	}
	return needs_scores;
}

void
row_clear(struct row *row)
{
	for (unsigned i = 0; i < row->count; i++)
		row->properties[i].value = (struct row_value){0};
	row_refund_copies(row);
	budget_refund(row->query->budget, row->kept_bytes);
	row->kept_bytes = 0;
	arena_clear(&row->scope.memory);
	(void)budget_spend(
	    row->query->budget, BUDGET_LOOKUP_STEPS + row->count);
}

void
row_refund_copies(struct row *row)
{
	budget_refund(row->query->budget, row->lent_bytes);
	row->lent_bytes = 0;
}

static struct row_value
load_from_store(struct row *row, const struct property *property)
{
	struct slice text = SLICE_EMPTY;
	enum loaded loaded = snapshot_load(
	    row->hits->snapshot, row->hit.ref, property->field, false, &text);

	return row_value_of_field(
	    property->field, loaded, scope_keep(&row->scope, text));
}

static struct row_value
load_field(struct row *row, struct property *property)
{
	struct segment *segment =
	    snapshot_segment(row->hits->snapshot, row->hit.ref);
	struct error *err = &row->query->budget->error;
	struct column *column = &property->column;
	uint32_t doc = row->hit.ref.doc;
	struct column_cell cell;

	if (column->kind == SEGMENT_NUMBER_COLUMN) {
		uint64_t order = column_get_integer(column, segment, doc, err);

		return order != 0
		    ? row_value_of_number(number_from_order(order))
		    : row_value_missing();
	}
	if (column->kind == SEGMENT_TEXT_COLUMN &&
	    column_get_cell(column, segment, doc, &cell, err) &&
	    cell.is_loaded_form && !cell.is_cut)
		return row_value_of_text(scope_keep(&row->scope, cell.text));
	return load_from_store(row, property);
}

static struct row_value
fold(struct row *row, struct row_value value)
{
	struct buffer folded = {0};

	words_fold(value.text, &folded);
	value.text = scope_keep(&row->scope, buffer_slice(&folded));
	buffer_deinit(&folded);
	return value;
}

static struct row_value
load(struct row *row, struct property *property)
{
	double distance;

	if (property->origin == PROPERTY_FIELD)
		return is_folded(row, property)
		    ? fold(row, load_field(row, property))
		    : load_field(row, property);
	if (property->origin == PROPERTY_KEY)
		return row_value_of_text(scope_keep(&row->scope,
		    snapshot_key(row->hits->snapshot, row->hit.ref)));
	if (property->origin == PROPERTY_SCORE)
		return row_value_of_number(hits_score(row->hits, &row->hit));
	if (property->origin == PROPERTY_DISTANCE &&
	    hits_measure(row->hits, &row->hit, property->distance, &distance))
		return row_value_of_number(distance);
	return row_value_missing();
}

static struct value_source
find_source(const struct row *row, unsigned slot)
{
	if (row->properties[slot].origin != PROPERTY_FIELD ||
	    !query_loads_arrays(row->query))
		return (struct value_source){0};
	return (struct value_source){.part = row->hit.ref.part,
	    .doc = (uint16_t)row->hit.ref.doc,
	    .property = (uint16_t)(slot + 1)};
}

struct row_value
row_get(struct row *row, unsigned slot)
{
	struct property *property = &row->properties[slot];

	if (property->value.kind == ROW_UNLOADED) {
		property->value = load(row, property);
		property->value.source = find_source(row, slot);
	}
	if (property->value.text.size == 0)
		return property->value;
	/* The caller may copy the value, and do so for thousands of keys. */
	row->lent_bytes += property->value.text.size;
	return budget_charge(row->query->budget, property->value.text.size) &&
		budget_yield(
		    row->query->budget, 1 + property->value.text.size / 16)
	    ? property->value
	    : row_value_missing();
}

/* Two zeroes end a text, so a zero within it is followed by a one. */
static void
append_sortable(struct buffer *out, const struct row_value *value)
{
	/* The sign of NaN depends on the processor. */
	uint64_t order = htobe64(
	    number_to_order(isnan(value->number) ? NAN : value->number));

	if (value->kind == ROW_NUMBER) {
		buffer_append(out, &order, sizeof(order));
		return;
	}
	for (size_t i = 0; i < value->text.size; i++) {
		buffer_append_byte(out, value->text.data[i]);
		if (value->text.data[i] == 0)
			buffer_append_byte(out, 1);
	}
	buffer_append(out, "\0", 2);
}

/* A missing value is last in both directions. Lists sort by their elements. */
static void
append_order(struct buffer *out, struct row_value value, bool is_descending)
{
	size_t start = buffer_size(out) + 1;
	struct row_value element;

	buffer_append_byte(out, (uint8_t)value.kind);
	if (value.kind != ROW_LIST) {
		append_sortable(out, &value);
	} else {
		while (row_value_take_element(&value, &element)) {
			buffer_append_byte(out, (uint8_t)element.kind);
			append_sortable(out, &element);
		}
		buffer_append_byte(out, 0);
	}
	for (size_t i = out->start + start; is_descending && i < out->end; i++)
		out->data[i] = (uint8_t)~out->data[i];
}

void
row_append_order(struct row *row, const struct sort_key *keys, size_t count,
    struct buffer *out)
{
	uint64_t position[] = {
	    htobe64(row->position.rank), htobe64(row->position.sequence)};
	struct buffer folded = {0};

	for (size_t i = 0; i < count; i++) {
		const struct index_field *field =
		    row->properties[keys[i].slot].field;
		struct row_value value = row_get(row, keys[i].slot);

		if (value.kind == ROW_TEXT && field != NULL &&
		    field_sorts_folded(field)) {
			buffer_clear(&folded, SIZE_MAX);
			words_fold(value.text, &folded);
			value.text = buffer_slice(&folded);
		}
		append_order(out, value, keys[i].is_descending);
	}
	buffer_append(out, position, sizeof(position));
	buffer_deinit(&folded);
}

static bool
has_property(const void *context, struct slice name)
{
	return find_visible(context, name) != NULL;
}

/* Returns a value with a source as the array of its field's matches. */
static struct row_value
show_matches(struct row *row, struct row_value value)
{
	struct value_source source = value.source;
	struct slice matches;

	if (source.property == 0)
		return value;
	return budget_yield(row->query->budget, BUDGET_LOOKUP_STEPS) &&
		snapshot_load(row->hits->snapshot,
		    (struct doc_ref){source.part, source.doc},
		    row->properties[source.property - 1].field, true,
		    &matches) != LOADED_NOTHING
	    ? row_value_of_text(matches)
	    : row_value_missing();
}

static struct row_value
get_shown(struct row *row, unsigned slot)
{
	const struct property *property = &row->properties[slot];
	struct row_value value = property->value;

	/* The first match is not read if no step has needed it. */
	if (value.kind == ROW_UNLOADED)
		value.source = find_source(row, slot);
	if (value.source.property == 0 ||
	    (property->is_of_group && value.kind == ROW_MISSING))
		return row_get(row, slot);
	return show_matches(row, value);
}

/* Writes RESP2, from which RESP3 differs only in its null. */
static void
write_value(struct row *row, struct search_reply *reply, struct row_value value)
{
	char memory[FIELD_NUMBER_BYTES];
	struct row_value element;
	size_t count = 0;

	if (value.kind == ROW_MISSING) {
		resp_write_null(&reply->bytes, 2);
	} else if (value.kind != ROW_LIST) {
		resp_write_bulk(
		    &reply->bytes, row_value_to_text(&value, memory));
	} else {
		for (struct row_value rest = value;
		     row_value_take_element(&rest, &element);)
			count++;
		resp_write_array(&reply->bytes, count);
		while (row_value_take_element(&value, &element)) {
			element = show_matches(row, element);
			if (!reply_reserve(reply, element.text.size))
				return;
			write_value(row, reply, element);
		}
	}
}

void
row_write(struct row *row, struct search_reply *reply)
{
	for (unsigned i = 0; i < row->count; i++) {
		const struct property *property = &row->properties[i];
		struct row_value value;

		if (!property->is_visible)
			continue;
		value = get_shown(row, i);
		if ((value.kind == ROW_MISSING && !property->is_of_group) ||
		    !reply_reserve(
			reply, property->name.size + value.text.size))
			continue;
		resp_write_bulk(&reply->bytes, property->name);
		write_value(row, reply, value);
		reply->pair_count++;
	}
	if (row->loads_all && !row->is_grouped)
		reply_add_document(reply, row->query, row->hits->snapshot,
		    row->hit.ref, has_property, row);
}
