/*
 * field_values - the values that a field has in the open document of a source.
 *
 * A `problem` is the reason why a document cannot be indexed: a static string,
 * or NULL. It depends on the document alone, so all nodes agree on it.
 */
#ifndef WORKERS_INDEXER_SEARCH_SOURCE_FIELD_VALUES_H
#define WORKERS_INDEXER_SEARCH_SOURCE_FIELD_VALUES_H

#include "common/codec/geo.h"
#include "common/protocols/search/definition.h"
#include "workers/indexer/search/source/source.h"

#define FIELD_NUMBER_BYTES 32

struct field_value {
	struct slice text; /* of a JSON string: unescaped */
	bool is_loaded_form; /* field_load() gives this text, too */
};

/* Returns a problem, which ends the visit. */
typedef const char *
field_visitor(void *context, const struct field_value *value);

/* Visits the values other than null, and returns the first problem. */
const char *field_visit(struct source *source, const struct index_field *field,
    field_visitor *visit, void *context, struct error *err);

/* Returns a problem. Sets *found, and if that is true, the vector. */
const char *
field_read_vector(struct source *source, const struct index_field *field,
    double *out, bool *found, struct error *err);

enum loaded {
	LOADED_NOTHING,
	LOADED_TEXT,
	LOADED_NUMBER, /* of JSON */
	LOADED_CONTAINER, /* the text of a JSON array or object */
};

/*
 * Replaces `out` with what a reply shows. For JSON that is the first match, or
 * an array of all of them, cut off after `bytes_max`.
 */
enum loaded field_load(struct source *source, const struct index_field *field,
    bool as_array, size_t bytes_max, struct buffer *out, struct error *err);

/* Returns false for NaN, and for text that is not a number. */
bool field_parse_number(struct slice text, double *out);

/* Formats an integer with all its digits, and any other number with 12. */
struct slice field_format_number(double number, char text[FIELD_NUMBER_BYTES]);

/* Parses `longitude,latitude`, or the two with a blank. Checks no range. */
bool field_parse_point(struct slice text, struct geo_point *out);

/* Returns true if the field's values sort in lower case. */
static inline bool
field_sorts_folded(const struct index_field *field)
{
	return (field->flags & (FIELD_UNF | FIELD_CASESENSITIVE)) == 0;
}

#endif
