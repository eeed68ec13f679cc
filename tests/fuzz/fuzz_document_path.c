/*
 * The input is three lines: a path, an operand, and a stored document that may
 * be damaged. Each edit is applied. No access may go out of bounds, and an
 * intact document must stay intact.
 */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_compare.h"
#include "common/engine/document/document_draft.h"
#include "common/engine/document/document_edit.h"
#include "tests/fuzz/fuzz.h"

#define STEPS_MAX 10000
#define OUTPUT_BYTES_MAX 65536

static bool
is_stored_text(struct slice text)
{
	struct buffer stored = {0};
	struct error err;
	bool is_same = document_compact(text, &stored, &err) == STATUS_OK &&
	    slice_equal(text, buffer_slice(&stored));

	buffer_deinit(&stored);
	return is_same;
}

static bool
read_match(void *context, const struct document_match *match)
{
	struct document_budget budget = {.steps = STEPS_MAX};
	struct buffer text = {0};
	struct document_printer printer = {.out = &text,
	    .size_max = OUTPUT_BYTES_MAX,
	    .style.indent = slice_of_string(" ")};

	document_print(&printer, match->value);
	(void)document_equal(*(struct slice *)context, match->value, &budget);
	if (document_kind(match->value) == DOCUMENT_STRING)
		document_unescape(match->value, &text);
	buffer_deinit(&text);
	return true;
}

static bool
mark_match(void *context, const struct document_match *match)
{
	document_mark(context, match);
	return true;
}

static void
apply(struct slice document, const struct document_path *path,
    const struct document_edit *edit)
{
	struct document_budget budget = {.steps = STEPS_MAX};
	struct buffer result = {0};
	struct document_printer printer = {
	    .out = &result, .size_max = OUTPUT_BYTES_MAX};
	struct document_editor editor;
	struct error err;

	document_editor_init(&editor, document, edit, &budget);
	document_select(document, path, &budget, mark_match, &editor);
	if (document_rewrite(&editor, document, &printer, &err) == STATUS_OK &&
	    !printer.is_full && !document_is_exhausted(&budget) &&
	    is_stored_text(document))
		CHECK(
		    edit->operation == DOCUMENT_DELETE && path->segments == NULL
			? buffer_size(&result) == 0
			: is_stored_text(buffer_slice(&result)));
	document_editor_deinit(&editor);
	buffer_deinit(&result);
}

static void
apply_all(struct slice document, const struct document_path *path,
    struct slice operand)
{
	for (unsigned i = 0; i <= DOCUMENT_TRIM; i++) {
		struct document_edit edit = {.operation = i,
		    .operand = operand,
		    .index = (int64_t)(document.size % 7) - 3,
		    .last = (int64_t)(operand.size % 7) - 3};

		/* The name must be new, and the operand of the right kind. */
		if (i == DOCUMENT_ADD_MEMBER) {
			edit.name = slice_of_string("\"~\"");
			if (memchr(document.data, '~', document.size) != NULL)
				continue;
		}
		if (i < DOCUMENT_ADD || i > DOCUMENT_CONCATENATE ||
		    document_edit_suits(i, operand))
			apply(document, path, &edit);
	}
}

static void
assign_twice(struct slice document, const struct document_path *path,
    struct slice operand)
{
	struct document_budget budget = {.steps = STEPS_MAX};
	struct document_draft draft = {0};
	struct buffer result = {0};
	struct document_printer printer = {
	    .out = &result, .size_max = OUTPUT_BYTES_MAX};

	for (int i = 0; i < 2; i++)
		(void)document_draft_assign(
		    &draft, document, path, operand, &budget);
	document_draft_print(&draft, document, &budget, &printer);
	CHECK(printer.is_full || document_is_exhausted(&budget) ||
	    !is_stored_text(document) || is_stored_text(buffer_slice(&result)));
	document_draft_deinit(&draft);
	buffer_deinit(&result);
}

/* Repeats the items of a document until it is large enough for an index. */
static void
assign_in_large(struct slice document, const struct document_path *path,
    struct slice operand)
{
	struct buffer large = {0};

	if (document.size < 2)
		return;
	buffer_append_byte(&large, document.data[0]);
	while (buffer_size(&large) < DOCUMENT_INDEX_BYTES_MIN) {
		buffer_append_slice(&large, document_inside(document));
		buffer_append_byte(&large, ',');
	}
	buffer_append_slice(&large, text_behind(document, 1));
	assign_twice(buffer_slice(&large), path, operand);
	buffer_deinit(&large);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice document = slice_of(data, size);
	struct document_budget budget = {.steps = STEPS_MAX};
	struct arena memory = {0};
	struct document_path path;
	struct slice operand;
	struct slice text;
	struct error err;
	uint8_t *copy;

	(void)text_cut(&document, '\n', &text);
	(void)text_cut(&document, '\n', &operand);
	copy = fuzz_copy(text);
	if (document_path_parse(
		slice_of(copy, text.size), &memory, &path, &err) == STATUS_OK) {
		document_select(document, &path, &budget, read_match, &operand);
		if (is_stored_text(operand)) {
			apply_all(document, &path, operand);
			assign_twice(document, &path, operand);
			assign_in_large(document, &path, operand);
		}
	}
	mem_free(copy);
	arena_deinit(&memory);
	return 0;
}
