#include "frontend/redis/bulk/recipe.h"

#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/reader/tcp_store.h"

#define RECIPE_FORMAT 1
#define INPUT_BYTES_MIN (2 + SCORE_BYTES + sizeof(uint32_t))

enum header_field {
	HEADER_FORMAT,
	HEADER_KIND,
	HEADER_DATABASE,
	HEADER_TYPE,
	HEADER_OPERATION,
	HEADER_AGGREGATE,
	HEADER_BYTES,
};

struct recipe
recipe_copy(uint8_t database, const struct set_input *input)
{
	return (struct recipe){.kind = RECIPE_COPY,
	    .database = database,
	    .expression = {
		.type = input->view.type, .inputs = input, .input_count = 1}};
}

bool
recipe_is_removal(const struct recipe *recipe)
{
	return recipe->kind == RECIPE_REMAINDER ||
	    (recipe->mutation.size > 0 &&
		!elements_add_bytes(recipe->mutation));
}

bool
recipe_open_deletion(const struct recipe *recipe, struct group_change *out)
{
	struct ordered_change ordered;

	return ordered_open(recipe->mutation, &ordered) &&
	    ordered.type == VALUE_STREAM && group_change_open(&ordered, out) &&
	    out->op == ORDERED_CONSUMER && out->variant == CONSUMER_DELETE;
}

static void
encode_input(const struct set_input *input, struct buffer *out)
{
	const struct value_view *view = &input->view;
	uint8_t weight[SCORE_BYTES];

	score_store(weight, input->weight);
	buffer_append_byte(out, (uint8_t)view->type);
	buffer_append_byte(out, view->is_large);
	buffer_append(out, weight, sizeof(weight));
	sized_append(out, view->is_large ? view->value : view->packed.elements);
	if (!view->is_large)
		return;
	u64_append(out, view->sequence);
	sized_append(out, view->key);
}

void
recipe_encode(const struct recipe *recipe, struct buffer *out)
{
	const struct set_expression *expression = &recipe->expression;
	const uint8_t header[HEADER_BYTES] = {[HEADER_FORMAT] = RECIPE_FORMAT,
	    [HEADER_KIND] = (uint8_t)recipe->kind,
	    [HEADER_DATABASE] = recipe->database,
	    [HEADER_TYPE] = (uint8_t)expression->type,
	    [HEADER_OPERATION] = (uint8_t)expression->operation,
	    [HEADER_AGGREGATE] = (uint8_t)expression->aggregate};

	buffer_append(out, header, sizeof(header));
	u64_append(out, recipe->from);
	u64_append(out, recipe->end);
	u32_append(out, expression->input_count);
	for (uint32_t i = 0; i < expression->input_count; i++)
		encode_input(&expression->inputs[i], out);
	buffer_append_slice(out, recipe->mutation);
}

static bool
decode_input(
    struct slice *bytes, const struct tcp_store *store, struct set_input *out)
{
	struct tcp_entry entry = {0};
	struct slice weight;
	uint8_t is_large;
	uint8_t type;

	if (!u8_take(bytes, &type) || !value_type_is_collection(type) ||
	    !u8_take(bytes, &is_large) ||
	    !bytes_take(bytes, SCORE_BYTES, &weight) ||
	    !sized_take(bytes, &entry.value))
		return false;
	entry.type = (enum value_type)type;
	out->weight = score_load(weight);
	if (is_large == 0)
		return value_view_of_elements(
		    entry.type, entry.value, &out->view);
	return u64_take(bytes, &entry.sequence) &&
	    sized_take(bytes, &entry.key) &&
	    value_view_open_copy(store, &entry, &out->view) &&
	    out->view.is_large;
}

static bool
are_inputs_valid(const struct recipe *recipe)
{
	const struct set_expression *expression = &recipe->expression;
	const struct value_view *first = &expression->inputs[0].view;

	if (recipe->kind == RECIPE_COPY ||
	    recipe->kind == RECIPE_WITHOUT_CONSUMER)
		return first->type == expression->type;
	if (recipe->kind != RECIPE_EXPRESSION)
		return first->type == VALUE_SORTED_SET &&
		    first->type == expression->type && first->is_large &&
		    recipe->from <= recipe->end && recipe->end <= first->count;
	for (uint32_t i = 0; i < expression->input_count; i++)
		if (expression->inputs[i].view.type != VALUE_SET &&
		    expression->inputs[i].view.type != expression->type)
			return false;
	return expression->type == VALUE_SET ||
	    expression->type == VALUE_SORTED_SET;
}

/* The caller checks each part that it cuts off: elements_check(). */
static bool
is_mutation_valid(const struct recipe *recipe)
{
	struct group_change deletion;
	struct elements_cut cut;

	if (recipe->kind == RECIPE_WITHOUT_CONSUMER)
		return recipe->expression.type == VALUE_STREAM &&
		    recipe_open_deletion(recipe, &deletion);
	return recipe->mutation.size == 0 ||
	    (elements_list_type(recipe->mutation) ==
		    value_type_stored(recipe->expression.type) &&
		elements_cut(recipe->mutation, &cut));
}

bool
recipe_decode(struct slice bytes, const struct tcp_store *store,
    struct arena *memory, struct recipe *out)
{
	struct set_input *inputs;
	struct slice header;
	uint32_t count;

	*out = (struct recipe){0};
	if (!bytes_take(&bytes, HEADER_BYTES, &header) ||
	    header.data[HEADER_FORMAT] != RECIPE_FORMAT ||
	    header.data[HEADER_KIND] > RECIPE_WITHOUT_CONSUMER ||
	    header.data[HEADER_OPERATION] > SET_DIFFERENCE ||
	    header.data[HEADER_AGGREGATE] > SET_AGGREGATE_MAX ||
	    !u64_take(&bytes, &out->from) || !u64_take(&bytes, &out->end) ||
	    !u32_take(&bytes, &count) || count == 0 ||
	    count > bytes.size / INPUT_BYTES_MIN)
		return false;
	inputs = arena_new(memory, count * sizeof(*inputs));
	for (uint32_t i = 0; i < count; i++)
		if (!decode_input(&bytes, store, &inputs[i]))
			return false;
	out->kind = (enum recipe_kind)header.data[HEADER_KIND];
	out->database = header.data[HEADER_DATABASE];
	out->expression = (struct set_expression){
	    .operation = (enum set_operation)header.data[HEADER_OPERATION],
	    .aggregate = (enum set_aggregate)header.data[HEADER_AGGREGATE],
	    .type = (enum value_type)header.data[HEADER_TYPE],
	    .inputs = inputs,
	    .input_count = count};
	out->mutation = bytes;
	return are_inputs_valid(out) && is_mutation_valid(out);
}

enum status
recipe_check_inputs(const struct recipe *recipe, const struct tcp_store *store,
    struct error *err)
{
	for (uint32_t i = 0; i < recipe->expression.input_count; i++) {
		const struct value_view *view =
		    &recipe->expression.inputs[i].view;
		struct tcp_entry entry;
		bool found;

		if (!view->is_large)
			continue;
		if (store->ask(store->context, recipe->database, view->key,
			&entry, &found, err) != STATUS_OK)
			return err->code;
		if (!found || entry.sequence != view->sequence)
			return error_set(
			    err, STATUS_CONFLICT, "an input has changed");
	}
	return STATUS_OK;
}
