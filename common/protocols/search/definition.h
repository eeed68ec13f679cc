/*
 * definition - what FT.CREATE and FT.ALTER have said about an index.
 *
 * The stored form keeps the commands' arguments (../FORMAT.md), so the parser
 * must accept for ever what it has accepted once. Wherever it accepts what
 * version 1 of that form lacks, it must set `needs_v2`.
 *
 * Failure    INVALID, with the whole text of the client's error. VERSION or
 *            CORRUPT for stored bytes that this release cannot read.
 * Ownership  A definition lives in the arena, and borrows the stored bytes.
 * Threads    Pure.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_DEFINITION_H
#define COMMON_PROTOCOLS_SEARCH_DEFINITION_H

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/document/document_path.h"

#define SEARCH_INDEXES_MAX 10000U
#define SEARCH_FIELDS_MAX 1024U
#define SEARCH_PREFIXES_MAX 1024U
#define SEARCH_DIMENSIONS_MAX 4096U
#define SEARCH_NAME_BYTES_MAX 1024U /* of an index, an alias or a field */
#define DEFINITION_BYTES_MAX (256U << 10)

/* Each list has the words of its enum or flags in order, and ends with NULL. */
extern const char *const field_type_names[];
extern const char *const field_flag_names[];
extern const char *const index_option_names[];
extern const char *const vector_type_names[];
extern const char *const vector_metric_names[];
extern const char *const language_names[]; /* the default is first */

#define INDEX_SKIPS_SCAN (1U << 5) /* SKIPINITIALSCAN, in `options` */
#define LANGUAGE_CHINESE 1U /* in language_names; it has no stems */

enum field_type {
	FIELD_TEXT,
	FIELD_TAG,
	FIELD_NUMERIC,
	FIELD_GEO,
	FIELD_VECTOR,
};

enum field_flag {
	FIELD_CASESENSITIVE = 1 << 0,
	FIELD_SORTABLE = 1 << 1,
	FIELD_UNF = 1 << 2,
	FIELD_NOSTEM = 1 << 3,
	FIELD_NOINDEX = 1 << 4,
	FIELD_WITHSUFFIXTRIE = 1 << 5,
	FIELD_INDEXEMPTY = 1 << 6,
	FIELD_INDEXMISSING = 1 << 7,
};

enum vector_type {
	VECTOR_FLOAT32,
	VECTOR_FLOAT64,
	VECTOR_FLOAT16,
	VECTOR_BFLOAT16,
	VECTOR_INT8,
	VECTOR_UINT8,
};

enum vector_metric {
	VECTOR_L2,
	VECTOR_IP,
	VECTOR_COSINE,
};

struct vector_shape {
	enum vector_type type;
	enum vector_metric metric;
	unsigned dimensions;
	bool is_hnsw;
};

struct index_field {
	struct slice identifier; /* the field of a hash, or a path */
	struct slice name;
	struct document_path path; /* of a JSON index */
	unsigned number; /* its position in the schema */
	bool is_added; /* by FT.ALTER */
	enum field_type type;
	unsigned flags;
	uint8_t separator; /* of tags; 0: none */
	double weight;
	struct vector_shape vector;
	/* Only FT.INFO uses these. */
	uint32_t hnsw_m;
	uint32_t hnsw_ef_construction;
	uint32_t hnsw_ef_runtime;
};

struct filter_property {
	struct slice name;
	bool is_key;
	struct index_field field; /* which need not be in the schema */
};

/* FILTER. Its names keep the meaning that FT.CREATE gave them. */
struct index_filter {
	bool is_given;
	struct slice text;
	const struct expression *root;
	struct filter_property *properties; /* by their slots */
	unsigned property_count;
};

struct index_definition {
	bool needs_v2; /* and so the format feature SEARCH_V2 */
	bool is_json;
	const struct slice *prefixes; /* at least one, which may be empty */
	size_t prefix_count;
	struct index_filter filter;
	bool has_own_stop_words;
	const struct slice *stop_words;
	size_t stop_word_count;
	unsigned language; /* in language_names */
	struct index_field *fields;
	size_t field_count;
	/* If set, definition_find_field() raises it past each field found. */
	unsigned *field_end;
	unsigned options; /* a bit for each of index_option_names */
	double score;
};

/*
 * Adds a command to a stored definition, and checks the result. For FT.CREATE,
 * `stored` is empty, and the words are those after the index's name. For
 * FT.ALTER they are those after SCHEMA ADD.
 */
enum status definition_append(struct buffer *stored, const struct slice *words,
    size_t count, struct error *err) MUST_CHECK;

enum status definition_decode(struct slice stored, struct arena *memory,
    struct index_definition *out, struct error *err) MUST_CHECK;

/*
 * Sets a field's path from its identifier. As in Redis, `$name` means `$.name`,
 * and not the member `$name` that it means to the JSON commands.
 */
enum status definition_parse_path(struct index_field *field,
    struct arena *memory, struct error *err) MUST_CHECK;

/* Returns true if FT.ALTER makes `stored` from `earlier`, or leaves it so. */
bool definition_extends(struct slice stored, struct slice earlier);

/* Visits each form that a readable definition may have had before FT.ALTER. */
void definition_visit_earlier(struct slice stored,
    void (*visit)(void *context, struct slice earlier), void *context);

/* Returns NULL if no field has this name. */
const struct index_field *definition_find_field(
    const struct index_definition *definition, struct slice name);

#endif
