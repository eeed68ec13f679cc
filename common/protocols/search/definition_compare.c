#include "common/protocols/search/definition_compare.h"

#include <math.h>
#include <strings.h>

/* RediSearch keeps some numbers as floats, and FT.INFO may round them. */
#define RELATIVE_ERROR_MAX 1e-6

static bool
is_near(double a, double b)
{
	return a == b || fabs(a - b) <= RELATIVE_ERROR_MAX * fabs(a);
}

/* RediSearch adds UNF by itself to sortable fields of these kinds. */
static unsigned
compared_flags(const struct index_field *field, bool is_json)
{
	unsigned ignored = FIELD_WITHSUFFIXTRIE;

	if (is_json || field->type == FIELD_NUMERIC ||
	    (field->flags & FIELD_CASESENSITIVE) != 0)
		ignored |= FIELD_UNF;
	return field->flags & ~ignored;
}

static bool
is_same_field(
    const struct index_field *a, const struct index_field *b, bool is_json)
{
	return slice_equal(a->identifier, b->identifier) &&
	    slice_equal(a->name, b->name) && a->type == b->type &&
	    compared_flags(a, is_json) == compared_flags(b, is_json) &&
	    a->separator == b->separator && is_near(a->weight, b->weight) &&
	    a->vector.type == b->vector.type &&
	    a->vector.metric == b->vector.metric &&
	    a->vector.dimensions == b->vector.dimensions &&
	    a->vector.is_hnsw == b->vector.is_hnsw;
}

static bool
is_same_stop_word(struct slice a, struct slice b)
{
	return a.size == b.size &&
	    (a.size == 0 ||
		strncasecmp(
		    (const char *)a.data, (const char *)b.data, a.size) == 0);
}

static bool
has_all(const struct slice *have, size_t have_count, const struct slice *wanted,
    size_t wanted_count, bool (*is_same)(struct slice a, struct slice b))
{
	for (size_t i = 0; i < wanted_count; i++) {
		size_t at = 0;

		while (at < have_count && !is_same(have[at], wanted[i]))
			at++;
		if (at == have_count)
			return false;
	}
	return true;
}

/* Prefixes and stop words are sets: RediSearch does not keep their order. */
static bool
has_words_of(const struct index_definition *a, const struct index_definition *b)
{
	return has_all(a->prefixes, a->prefix_count, b->prefixes,
		   b->prefix_count, slice_equal) &&
	    has_all(a->stop_words, a->stop_word_count, b->stop_words,
		b->stop_word_count, is_same_stop_word);
}

bool
definition_starts_with(
    const struct index_definition *whole, const struct index_definition *start)
{
	if (whole->field_count < start->field_count ||
	    whole->is_json != start->is_json ||
	    !slice_equal(whole->filter.text, start->filter.text) ||
	    whole->language != start->language ||
	    whole->has_own_stop_words != start->has_own_stop_words ||
	    !is_near(whole->score, start->score))
		return false;
	for (size_t i = 0; i < start->field_count; i++)
		if (!is_same_field(
			&whole->fields[i], &start->fields[i], start->is_json))
			return false;
	return has_words_of(whole, start) && has_words_of(start, whole);
}
