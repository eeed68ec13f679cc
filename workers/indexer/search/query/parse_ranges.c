#include "workers/indexer/search/query/parse_ranges.h"

#include <math.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "workers/indexer/search/source/field_values.h"
#include "workers/indexer/search/vector/vector_value.h"

#define CIRCLE_NUMBERS 3 /* longitude, latitude and radius */

/* These tune a graph, and mean nothing for a scan. */
static const char *const vector_hints[] = {"EF_RUNTIME", "EPSILON",
    "HYBRID_POLICY", "BATCH_SIZE", "SHARD_K_RATIO", NULL};

static struct query_node *
create_numbers(struct query *query, const struct index_field *field,
    uint64_t least, uint64_t most)
{
	struct query_node *node = query_node_create(query, NODE_NUMBERS, NULL);

	node->field = field;
	node->range = (struct order_range){least, most};
	return node;
}

static struct query_node *
parse_numbers(struct lexer *lexer, const struct index_field *field)
{
	bool is_open = lexer_accept(lexer, "(");
	uint64_t least = number_to_order(lexer_take_number(lexer)) + is_open;
	uint64_t most = least;

	if (is_open || !lexer_accept(lexer, "]")) {
		(void)lexer_accept(lexer, ",");
		is_open = lexer_accept(lexer, "(");
		most = number_to_order(lexer_take_number(lexer)) - is_open;
		lexer_expect(lexer, "]");
	}
	return create_numbers(lexer->query, field, least, most);
}

/* Returns the text of an error, or NULL. */
static const char *
set_circle(struct query *query, struct query_node *node,
    const double numbers[CIRCLE_NUMBERS], struct slice unit_name)
{
	static const char *const units[] = {"m", "km", "mi", "ft", NULL};
	static const double metres[] = {1, 1000, 1609.34, 0.3048};
	struct geo_area *circle = budget_new(query->budget, sizeof(*circle));
	int unit = arguments_find_word(unit_name, units);

	node->circle = circle;
	if (unit < 0)
		return "Invalid GeoFilter unit (use m, km, mi or ft)";
	circle->middle.longitude = numbers[0];
	circle->middle.latitude = numbers[1];
	circle->radius = numbers[2] * metres[unit];
	return point_is_valid(circle->middle) && circle->radius >= 0
	    ? NULL
	    : "Invalid GeoFilter longitude, latitude or radius";
}

static struct query_node *
parse_circle(struct lexer *lexer, const struct index_field *field)
{
	struct query_node *node =
	    query_node_create(lexer->query, NODE_CIRCLE, NULL);
	double numbers[CIRCLE_NUMBERS];
	const char *problem;
	struct slice start;

	for (size_t i = 0; i < CIRCLE_NUMBERS; i++) {
		numbers[i] = lexer_take_number(lexer);
		(void)lexer_accept(lexer, ",");
	}
	start = lexer->rest;
	node->field = field;
	problem =
	    set_circle(lexer->query, node, numbers, lexer_take_value(lexer));
	if (problem != NULL) {
		lexer->rest = start;
		lexer_fail(lexer, problem);
		return NULL;
	}
	lexer_expect(lexer, "]");
	return node;
}

static struct query_vector *
parse_vector(
    struct lexer *lexer, const struct index_field *field, double radius)
{
	const struct vector_shape *shape = &field->vector;
	struct query_budget *budget = lexer->query->budget;
	struct query_vector *vector = budget_new(budget, sizeof(*vector));
	struct slice blob = lexer_take_value(lexer);
	const char *problem;

	vector->field = field;
	vector->radius = radius;
	vector->exact = budget_new(budget, shape->dimensions * sizeof(double));
	vector->prepared =
	    budget_new(budget, shape->dimensions * sizeof(double));
	problem = vector_from_blob(shape, blob, vector->exact);
	if (blob.size != vector_blob_bytes(shape))
		budget_fail(budget,
		    "Error parsing vector similarity query: query vector blob "
		    "size (%zu) does not match index's expected size (%zu).",
		    blob.size, vector_blob_bytes(shape));
	else if (problem != NULL)
		budget_fail(budget, "Error parsing vector similarity query: %s",
		    problem);
	else
		vector_prepare(shape, vector->exact, vector->prepared);
	return vector;
}

static struct query_node *
parse_vector_range(struct lexer *lexer, const struct index_field *field)
{
	struct query_node *node =
	    query_node_create(lexer->query, NODE_VECTOR_RANGE, NULL);
	double radius;

	if (!lexer_require(lexer, field, FIELD_VECTOR, 0))
		return NULL;
	radius = lexer_take_number(lexer);
	/* Only an inner product above 1 gives a negative distance. */
	if (radius < 0 && field->vector.metric != VECTOR_IP)
		lexer_fail(lexer, "Negative radius");
	node->vector = parse_vector(lexer, field, radius);
	node->vector->number = lexer->query->range_count++;
	lexer_expect(lexer, "]");
	return node;
}

struct query_node *
parse_range(struct lexer *lexer, const struct index_field *field)
{
	if (lexer_accept_word(lexer, "VECTOR_RANGE"))
		return parse_vector_range(lexer, field);
	if (field->type == FIELD_GEO)
		return parse_circle(lexer, field);
	return lexer_require(lexer, field, FIELD_NUMERIC, 0)
	    ? parse_numbers(lexer, field)
	    : NULL;
}

struct query_node *
parse_comparison(struct lexer *lexer, const struct index_field *field)
{
	bool is_unequal = lexer_accept(lexer, "!=");
	bool is_less = !is_unequal && lexer_accept(lexer, "<");
	bool is_greater = !is_unequal && !is_less && lexer_accept(lexer, ">");
	bool is_open = (is_less || is_greater) && !lexer_accept(lexer, "=");
	struct query_node *node;
	uint64_t order;

	if (!is_unequal && !is_less && !is_greater)
		lexer_expect(lexer, "==");
	if (!lexer_require(lexer, field, FIELD_NUMERIC, 0))
		return NULL;
	order = number_to_order(lexer_take_number(lexer));
	node =
	    create_numbers(lexer->query, field, is_less ? 0 : order + is_open,
		is_greater ? UINT64_MAX : order - is_open);
	/* As in Redis, != also matches the documents that lack the field. */
	return is_unequal ? query_node_create(lexer->query, NODE_NOT, node)
			  : node;
}

static void
name_distance(
    struct query *query, struct query_vector *vector, struct slice name)
{
	if (name.size == 0 || vector->name.size > 0)
		budget_fail(
		    query->budget, "ERR a distance needs exactly one name");
	else if (definition_find_field(query->definition, name) != NULL ||
	    query_find_distance(query, name) != NULL)
		budget_fail(query->budget,
		    "Property `%.*s` already exists in schema",
		    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
	if (!budget_is_ok(query->budget))
		return;
	vector->name = budget_copy(query->budget, name);
	vector->next = query->distances;
	query->distances = vector;
}

static void
skip_hint(struct lexer *lexer, struct slice name, bool has_vector)
{
	if (!has_vector || arguments_find_word(name, vector_hints) < 0)
		budget_fail(lexer->query->budget,
		    "ERR the attribute $%.*s is not supported here",
		    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
	(void)lexer_take_value(lexer);
}

void
parse_nearest(struct lexer *lexer)
{
	struct query *query = lexer->query;
	const struct index_field *field;
	double count;

	if (!lexer_accept_word(lexer, "KNN"))
		lexer_fail(lexer, "Syntax error");
	count = lexer_take_number(lexer);
	if (count < 0 || count > QUERY_RESULTS_MAX || count != floor(count)) {
		budget_fail(query->budget,
		    "ERR KNN takes an integer from 0 to %u", QUERY_RESULTS_MAX);
		return;
	}
	query->nearest_count = (uint64_t)count;
	lexer_expect(lexer, "@");
	field = lexer_take_field(lexer);
	if (!lexer_require(lexer, field, FIELD_VECTOR, 0))
		return;
	query->nearest = parse_vector(lexer, field, INFINITY);
	while (!lexer_accept(lexer, "]") && budget_is_ok(query->budget))
		if (lexer_accept_word(lexer, "AS"))
			name_distance(
			    query, query->nearest, lexer_take_value(lexer));
		else
			skip_hint(lexer, lexer_take_name(lexer), true);
	parse_attributes(lexer, NULL, query->nearest);
	if (query->nearest->name.size == 0) {
		buffer_replace(&lexer->token, slice_of_string("__"));
		buffer_append_slice(&lexer->token, field->name);
		buffer_append_slice(&lexer->token, slice_of_string("_score"));
		name_distance(
		    query, query->nearest, buffer_slice(&lexer->token));
	}
}

/* With -1, the command's SLOP holds. */
static void
take_slop(struct lexer *lexer, struct nearness *out)
{
	double slop = lexer_take_number(lexer);

	if (slop < -1 || slop > INT32_MAX || slop != floor(slop)) {
		lexer_fail(lexer, "Invalid $slop");
		return;
	}
	out->has_slop = slop >= 0;
	out->slop = out->has_slop ? (uint32_t)slop : 0;
}

static bool
take_boolean(struct lexer *lexer)
{
	static const char *const words[] = {"false", "true", "0", "1", NULL};
	int position = arguments_find_word(lexer_take_value(lexer), words);

	if (position < 0)
		lexer_fail(lexer, "Invalid $inorder");
	return position % 2 == 1;
}

static void
parse_attribute(
    struct lexer *lexer, struct query_node *node, struct query_vector *vector)
{
	struct slice name = lexer_take_name(lexer);
	struct nearness unused;
	struct nearness *nearness = node != NULL ? &node->nearness : &unused;

	lexer_expect(lexer, ":");
	if (slice_is_word(name, "weight")) {
		double weight = lexer_take_number(lexer);

		if (weight < 0 || !isfinite(weight))
			lexer_fail(lexer, "Invalid $weight");
		if (node != NULL)
			node->weight *= weight;
	} else if (slice_is_word(name, "slop")) {
		take_slop(lexer, nearness);
	} else if (slice_is_word(name, "inorder")) {
		nearness->is_ordered = take_boolean(lexer);
	} else if (vector != NULL && slice_is_word(name, "yield_distance_as")) {
		name_distance(lexer->query, vector, lexer_take_value(lexer));
	} else {
		skip_hint(lexer, name, vector != NULL);
	}
}

void
parse_attributes(
    struct lexer *lexer, struct query_node *node, struct query_vector *vector)
{
	struct slice start = lexer->rest;

	if (!lexer_accept(lexer, "=>") || !lexer_accept(lexer, "{")) {
		lexer->rest = start;
		return;
	}
	while (lexer_accept(lexer, "$")) {
		parse_attribute(lexer, node, vector);
		(void)lexer_accept(lexer, ";");
	}
	lexer_expect(lexer, "}");
}

static double
parse_number(struct arguments *args, const char *option, struct slice text)
{
	double number = 0;

	if (!field_parse_number(text, &number))
		arguments_fail(args,
		    "Bad arguments for %s: `%.*s` is not a number", option,
		    TEXT_SHOWN(text, ARGUMENT_SHOWN_BYTES));
	return number;
}

static uint64_t
take_bound(struct arguments *args, bool is_upper)
{
	struct slice text = arguments_take(args, "FILTER");
	bool is_open = text_take(&text, "(");
	uint64_t order = number_to_order(parse_number(args, "FILTER", text));

	return is_upper ? order - is_open : order + is_open;
}

static const struct index_field *
take_field(const struct query *query, struct arguments *args,
    const char *option, enum field_type type)
{
	struct slice name = arguments_take(args, option);
	const struct index_field *field =
	    definition_find_field(query->definition, name);

	if (field == NULL || field->type != type)
		arguments_fail(args,
		    "Bad arguments for %s: `%.*s` is not a %s field", option,
		    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES),
		    field_type_names[type]);
	return field;
}

struct query_node *
parse_filter(struct query *query, struct arguments *args)
{
	const struct index_field *field =
	    take_field(query, args, "FILTER", FIELD_NUMERIC);
	uint64_t least = take_bound(args, false);

	return create_numbers(query, field, least, take_bound(args, true));
}

struct query_node *
parse_geo_filter(struct query *query, struct arguments *args)
{
	struct query_node *node = query_node_create(query, NODE_CIRCLE, NULL);
	double numbers[CIRCLE_NUMBERS];
	const char *problem;

	node->field = take_field(query, args, "GEOFILTER", FIELD_GEO);
	for (size_t i = 0; i < CIRCLE_NUMBERS; i++)
		numbers[i] = parse_number(
		    args, "GEOFILTER", arguments_take(args, "GEOFILTER"));
	problem =
	    set_circle(query, node, numbers, arguments_take(args, "GEOFILTER"));
	if (problem != NULL)
		arguments_fail(args, "%s", problem);
	return node;
}
