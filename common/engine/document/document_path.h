/*
 * document_path - parses a JSONPath, or a legacy path, which lacks the `$`.
 *
 * Ownership  A path lives in the caller's arena, and does not borrow its text.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_PATH_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_PATH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define DOCUMENT_PATH_BYTES_MAX (64U << 10)

enum path_selector_kind {
	PATH_NAME,
	PATH_INDEX,
	PATH_SLICE,
	PATH_ALL,
	PATH_FILTER,
};

/* Chooses among the items of one container. */
struct path_selector {
	enum path_selector_kind kind;
	union {
		struct slice name; /* a string of stored text */
		struct {
			int64_t start; /* or the index */
			int64_t end;
			int64_t step;
		};
		struct path_test *filter;
	};
	struct path_selector *next; /* in a union */
};

struct path_segment {
	struct path_selector *selectors;
	bool is_recursive; /* `..` */
	struct path_segment *next;
};

/* A literal, or a path from `@` or `$`. */
struct path_operand {
	struct slice literal; /* stored text; empty for a path */
	struct path_segment *segments;
	bool is_from_root;
};

enum path_test_kind {
	PATH_OR,
	PATH_AND,
	PATH_EXISTS,
	PATH_COMPARES,
	PATH_MATCHES, /* `=~` */
};

struct path_test {
	enum path_test_kind kind;
	bool is_negated;
	unsigned orders; /* that satisfy a comparison: enum document_order */
	struct path_operand left;
	struct path_operand right;
	struct path_test *terms; /* of OR and AND */
	struct path_test *next; /* term */
};

struct document_path {
	struct path_segment *segments; /* NULL for the root */
	bool is_legacy;
	bool has_regex;
	/* Shared by many paths on one document, if the caller sets it. */
	struct document_index *index;
};

/* Returns true for the two spellings of the root, without parsing. */
static inline bool
document_path_is_root(struct slice text)
{
	return text.size == 1 && (text.data[0] == '$' || text.data[0] == '.');
}

/* INVALID, with the offset, for a path that is wrong or not supported. */
enum status document_path_parse(struct slice text, struct arena *memory,
    struct document_path *out, struct error *err) MUST_CHECK;

/*
 * Appends a path with a leading `$`, so that JSON.GET returns an array of all
 * its matches. Sets *is_singular if it can have at most one. Fails like
 * document_path_parse().
 */
enum status document_path_normalize(struct slice text, struct buffer *out,
    bool *is_singular, struct error *err) MUST_CHECK;

/*
 * Removes the last segment of a path that has only single names and indexes,
 * and returns its selector. Returns NULL for any other path, and for the root.
 */
const struct path_selector *document_path_pop(struct document_path *path);

#endif
