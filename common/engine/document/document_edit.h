/*
 * document_edit - copies a document, and changes the marked values on the way.
 *
 * A mark is one bit at the offset of a value. So marks need no sorting, and a
 * value is edited once, however often a path matches it. An edit of an array
 * also edits the marked values among the elements that it keeps.
 *
 * Ownership  An editor borrows the document and the operand.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_EDIT_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_EDIT_H

#include "common/engine/document/document_print.h"
#include "common/engine/document/document_select.h"

enum document_operation {
	DOCUMENT_REPLACE, /* by the operand */
	DOCUMENT_MERGE, /* with the operand, as in RFC 7396 */
	DOCUMENT_DELETE,
	DOCUMENT_CLEAR, /* empties a container, or sets a number to 0 */
	DOCUMENT_TOGGLE,
	DOCUMENT_ADD,
	DOCUMENT_MULTIPLY,
	DOCUMENT_CONCATENATE, /* appends a string to a string */
	DOCUMENT_ADD_MEMBER, /* `name` and the operand; the name must be new */
	/* For these two, the operand is elements with commas between them. */
	DOCUMENT_APPEND,
	DOCUMENT_INSERT, /* before `index` */
	DOCUMENT_POP, /* the element at `index`, or the nearest one */
	DOCUMENT_TRIM, /* keeps the elements from `index` to `last` */
};

/* A negative index counts from the end. */
struct document_edit {
	enum document_operation operation;
	struct slice operand; /* stored text */
	struct slice name;
	int64_t index;
	int64_t last;
};

struct document_editor {
	struct slice document;
	struct document_edit edit;
	struct document_budget *budget;
	uint64_t *marks; /* NULL if nothing is marked */
	unsigned depth; /* of the deepest marked value */
	int64_t edit_count; /* the values that document_rewrite() has edited */
};

/* Returns true if the operation applies to values of that kind. */
bool document_edit_suits(enum document_operation operation, struct slice value);

/* Returns the elements of an array that a POP removes, or a TRIM keeps. */
struct slice document_edit_range(
    const struct document_edit *edit, struct slice array, int64_t *count);

void document_editor_init(struct document_editor *editor, struct slice document,
    const struct document_edit *edit, struct document_budget *budget);
void document_editor_deinit(struct document_editor *editor);

/* Marks a match, unless it is of the wrong kind, or has nothing to remove. */
void document_mark(
    struct document_editor *editor, const struct document_match *match);

/*
 * Prints the document, or one of its values, with the edits. The printer has no
 * style, and may become full. A deleted root leaves no text. INVALID if an edit
 * is impossible; the output is then incomplete.
 */
enum status document_rewrite(struct document_editor *editor, struct slice value,
    struct document_printer *printer, struct error *err) MUST_CHECK;

/* Prints a patch as merged into nothing, which drops its null members. */
void document_merge_into_nothing(struct slice patch,
    struct document_budget *budget, struct document_printer *printer);

/*
 * Returns false if the text of a merge patch certainly has no null. It then
 * needs no DROPNULLS, which a node of release 0.7.0 refuses.
 */
bool document_patch_may_delete(struct slice text);

#endif
