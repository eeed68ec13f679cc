#include "workers/indexer/search/evaluate/document_filter.h"

#include "common/base/mem.h"
#include "common/os/progress.h"
#include "workers/indexer/search/evaluate/evaluator.h"

#define STEPS_BETWEEN_REPORTS ((size_t)1 << 20)
#define LOOKUP_STEPS 1024U

struct filtering {
	struct scope scope;
	struct error failure; /* of the expression or the source */
	const struct index_filter *filter;
	struct source *source;
	struct slice key;
	struct row_value *values;
	size_t steps;
	size_t bytes;
};

static bool
is_too_costly(const struct filtering *state)
{
	return state->steps > FILTER_STEPS_MAX ||
	    state->bytes > FILTER_BYTES_MAX;
}

static bool
count_work(struct scope *scope, size_t steps, size_t bytes)
{
	struct filtering *state = (struct filtering *)scope;

	if (state->steps % STEPS_BETWEEN_REPORTS + steps >=
	    STEPS_BETWEEN_REPORTS)
		progress_report_now();
	state->steps += steps;
	state->bytes += bytes;
	if (is_too_costly(state))
		scope_fail(scope, "too costly");
	return state->failure.code == STATUS_OK;
}

static struct row_value
load_field(struct filtering *state, const struct index_field *field)
{
	struct buffer text = {0};
	enum loaded loaded = field_load(state->source, field, false,
	    FILTER_BYTES_MAX, &text, &state->failure);

	(void)count_work(&state->scope, LOOKUP_STEPS + state->source->json.size,
	    buffer_size(&text));
	return row_value_of_field(
	    field, loaded, scope_finish(&state->scope, &text));
}

static struct row_value
get_property(struct scope *scope, unsigned slot)
{
	struct filtering *state = (struct filtering *)scope;
	const struct filter_property *property =
	    &state->filter->properties[slot];
	struct row_value *value = &state->values[slot];

	if (value->kind == ROW_UNLOADED)
		*value = property->is_key ? row_value_of_text(state->key)
					  : load_field(state, &property->field);
	return *value;
}

const char *
document_filter_test(const struct index_filter *filter, struct source *source,
    struct slice key, bool *passes, struct error *err)
{
	struct filtering state = {.scope = {.get = get_property,
				      .spend = count_work,
				      .err = &state.failure},
	    .filter = filter,
	    .source = source,
	    .key = key,
	    .values = mem_new_array(
		filter->property_count + 1, sizeof(struct row_value))};
	struct row_value result = evaluator_run(filter->root, &state.scope);

	*passes = row_value_is_true(&result);
	arena_deinit(&state.scope.memory);
	mem_free(state.values);
	if (state.failure.code == STATUS_INVALID)
		return is_too_costly(&state)
		    ? "the expression takes too many steps or too much memory"
		    : "the expression fails on the values of this document";
	if (state.failure.code != STATUS_OK)
		*err = state.failure;
	return NULL;
}
