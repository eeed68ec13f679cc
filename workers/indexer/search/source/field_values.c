#include "workers/indexer/search/source/field_values.h"

#include <math.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/real.h"
#include "common/engine/document/document_select.h"
#include "common/engine/document/document_value.h"
#include "workers/indexer/search/text/words.h"
#include "workers/indexer/search/vector/vector_value.h"

/* A path may cost a few passes for each level of a typical document. */
#define PATH_STEPS_MIN 4096
#define PATH_STEPS_PER_BYTE 4
#define PATH_TOO_COSTLY "the path takes too many steps in this document"

/* Returns what is left of the path's budget. */
static struct document_budget
select_within_budget(const struct source *source,
    const struct index_field *field, document_visitor *visit, void *context)
{
	struct document_budget budget = {.steps = PATH_STEPS_MIN +
		PATH_STEPS_PER_BYTE * (int64_t)source->json.size};

	document_select(source->json, &field->path, &budget, visit, context);
	return budget;
}

/* Returns false if the path is too costly. */
static bool
select_matches(const struct source *source, const struct index_field *field,
    document_visitor *visit, void *context)
{
	const struct document_budget budget =
	    select_within_budget(source, field, visit, context);

	return !document_is_exhausted(&budget);
}

struct visit {
	const struct index_field *field;
	field_visitor *visit;
	void *context;
	size_t match_count;
	struct buffer unescaped;
	const char *problem;
};

static const char *
visit_scalar(struct visit *visit, struct slice json, bool is_first_match)
{
	enum document_kind kind = document_kind(json);
	enum field_type type = visit->field->type;
	struct field_value value = {
	    json, is_first_match && kind != DOCUMENT_BOOLEAN};

	if (kind == DOCUMENT_NULL)
		return NULL;
	if (type == FIELD_NUMERIC) {
		if (kind != DOCUMENT_NUMBER)
			return "the value is not a JSON number";
	} else if (kind == DOCUMENT_STRING) {
		value.text = document_inside(json);
		if (memchr(json.data, '\\', json.size) != NULL) {
			buffer_clear(&visit->unescaped, SIZE_MAX);
			document_unescape(json, &visit->unescaped);
			value.text = buffer_slice(&visit->unescaped);
		}
	} else if (kind != DOCUMENT_BOOLEAN || type != FIELD_TAG) {
		return "the value is not a JSON string";
	}
	return visit->visit(visit->context, &value);
}

static bool
visit_match(void *context, const struct document_match *match)
{
	struct document_cursor items = document_items(match->value);
	struct visit *visit = context;
	struct document_item item;

	if (document_kind(match->value) != DOCUMENT_ARRAY)
		visit->problem =
		    visit_scalar(visit, match->value, visit->match_count == 0);
	while (visit->problem == NULL && document_next(&items, &item))
		visit->problem = visit_scalar(visit, item.value, false);
	visit->match_count++;
	return visit->problem == NULL;
}

const char *
field_visit(struct source *source, const struct index_field *field,
    field_visitor *visit, void *context, struct error *err)
{
	struct visit state = {
	    .field = field, .visit = visit, .context = context};
	struct field_value value = {.is_loaded_form = true};

	if (!source->is_json)
		return source->find_field(
			   source, field->identifier, &value.text, err)
		    ? visit(context, &value)
		    : NULL;
	if (!select_matches(source, field, visit_match, &state))
		state.problem = PATH_TOO_COSTLY;
	buffer_deinit(&state.unescaped);
	return state.problem;
}

struct only_match {
	struct slice value;
	size_t count;
};

static bool
note_only_match(void *context, const struct document_match *match)
{
	struct only_match *only = context;

	if (document_kind(match->value) == DOCUMENT_NULL)
		return true;
	only->value = match->value;
	return ++only->count == 1;
}

/* Redis reads [[1, 2], [3, 4]] as two vectors. */
static bool
has_inner_array(struct slice value)
{
	return slice_starts_with(value, slice_of_string("[["));
}

const char *
field_read_vector(struct source *source, const struct index_field *field,
    double *out, bool *found, struct error *err)
{
	struct only_match only = {0};

	*found = false;
	if (!source->is_json) {
		*found = source->find_field(
		    source, field->identifier, &only.value, err);
		return *found
		    ? vector_from_blob(&field->vector, only.value, out)
		    : NULL;
	}
	if (!select_matches(source, field, note_only_match, &only))
		return PATH_TOO_COSTLY;
	if (only.count > 1 || has_inner_array(only.value))
		return "several vectors in a field are not supported";
	*found = only.count == 1;
	return *found ? vector_from_json(&field->vector, only.value, out)
		      : NULL;
}

struct load {
	struct buffer *out;
	size_t bytes_max;
	enum loaded found;
};

/* Booleans are numbers in a reply, as in Redis. */
static bool
load_first(void *context, const struct document_match *match)
{
	enum document_kind kind = document_kind(match->value);
	struct load *load = context;

	if (kind == DOCUMENT_NULL)
		return false;
	load->found = (kind & (DOCUMENT_NUMBER | DOCUMENT_BOOLEAN)) != 0
	    ? LOADED_NUMBER
	    : kind == DOCUMENT_STRING ? LOADED_TEXT
				      : LOADED_CONTAINER;
	if (kind == DOCUMENT_STRING)
		document_unescape(match->value, load->out);
	else if (kind == DOCUMENT_BOOLEAN)
		buffer_append_byte(
		    load->out, match->value.data[0] == 't' ? '1' : '0');
	else
		buffer_append_slice(load->out, match->value);
	return false;
}

static bool
load_next(void *context, const struct document_match *match)
{
	struct load *load = context;

	buffer_append_byte(
	    load->out, load->found != LOADED_NOTHING ? ',' : '[');
	buffer_append_slice(load->out, match->value);
	load->found = LOADED_CONTAINER;
	return buffer_size(load->out) <= load->bytes_max;
}

enum loaded
field_load(struct source *source, const struct index_field *field,
    bool as_array, size_t bytes_max, struct buffer *out, struct error *err)
{
	struct load load = {.out = out, .bytes_max = bytes_max};
	struct document_budget budget;
	struct slice value;

	buffer_clear(out, SIZE_MAX);
	if (!source->is_json) {
		if (!source->find_field(source, field->identifier, &value, err))
			return LOADED_NOTHING;
		load.found = LOADED_TEXT;
		buffer_append_slice(out, value);
		return load.found;
	}
	budget = select_within_budget(
	    source, field, as_array ? load_next : load_first, &load);
	if (budget.regex_problem != NULL)
		error_set(err, STATUS_INVALID, "ERR the regular expression %s",
		    budget.regex_problem);
	else if (document_is_exhausted(&budget))
		error_set(err, STATUS_INVALID, "ERR " PATH_TOO_COSTLY);
	else if (as_array)
		buffer_append_byte(out, ']');
	return load.found;
}

bool
field_parse_number(struct slice text, double *out)
{
	int64_t integer;

	if (!decimal_parse(text, &integer))
		return real_parse(text, out);
	*out = (double)integer;
	return true;
}

struct slice
field_format_number(double number, char text[FIELD_NUMBER_BYTES])
{
	if (isnan(number))
		return slice_of_string("nan");
	if (fabs(number) < 0x1p63 && number == floor(number))
		return slice_of(text, decimal_format((int64_t)number, text));
	return slice_of(
	    text, (size_t)snprintf(text, FIELD_NUMBER_BYTES, "%.12g", number));
}

bool
field_parse_point(struct slice text, struct geo_point *out)
{
	struct slice latitude = words_trim(text);
	struct slice longitude;

	if (!text_cut(&latitude, ',', &longitude)) {
		latitude = longitude;
		(void)text_cut(&latitude, ' ', &longitude);
	}
	return field_parse_number(words_trim(longitude), &out->longitude) &&
	    field_parse_number(words_trim(latitude), &out->latitude);
}
