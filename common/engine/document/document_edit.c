#include "common/engine/document/document_edit.h"

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/document/document_names.h"
#include "common/engine/document/document_number.h"

#define WORD_BITS 64U

struct rewrite {
	struct document_editor *editor;
	struct document_printer *printer;
	unsigned nesting; /* of the edits in progress */
	enum status status;
	struct error *err;
};

static void
copy_range(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end);

bool
document_edit_suits(enum document_operation operation, struct slice value)
{
	static const unsigned kinds[] = {
	    [DOCUMENT_REPLACE] = DOCUMENT_ANY,
	    [DOCUMENT_MERGE] = DOCUMENT_ANY,
	    [DOCUMENT_DELETE] = DOCUMENT_ANY,
	    [DOCUMENT_CLEAR] = DOCUMENT_CONTAINER | DOCUMENT_NUMBER,
	    [DOCUMENT_TOGGLE] = DOCUMENT_BOOLEAN,
	    [DOCUMENT_ADD] = DOCUMENT_NUMBER,
	    [DOCUMENT_MULTIPLY] = DOCUMENT_NUMBER,
	    [DOCUMENT_CONCATENATE] = DOCUMENT_STRING,
	    [DOCUMENT_ADD_MEMBER] = DOCUMENT_OBJECT,
	    [DOCUMENT_APPEND] = DOCUMENT_ARRAY,
	    [DOCUMENT_INSERT] = DOCUMENT_ARRAY,
	    [DOCUMENT_POP] = DOCUMENT_ARRAY,
	    [DOCUMENT_TRIM] = DOCUMENT_ARRAY,
	};

	return (document_kind(value) & kinds[operation]) != 0;
}

struct slice
document_edit_range(
    const struct document_edit *edit, struct slice array, int64_t *count)
{
	struct document_cursor cursor = document_items(array);
	bool pops = edit->operation == DOCUMENT_POP;
	int64_t length = document_count(array);
	int64_t first = document_clamp(edit->index, length, length - pops);
	int64_t last =
	    pops ? first : document_clamp(edit->last, length, length - 1);
	const uint8_t *start;

	(void)document_advance(&cursor, first);
	start = cursor.at;
	*count = document_advance(&cursor, last - first + 1);
	/* The cursor has also passed the comma before the next element. */
	return document_between(
	    start, cursor.at - (*count > 0 && cursor.at < cursor.end));
}

/* Marks */

void
document_editor_init(struct document_editor *editor, struct slice document,
    const struct document_edit *edit, struct document_budget *budget)
{
	*editor = (struct document_editor){
	    .document = document, .edit = *edit, .budget = budget};
}

void
document_editor_deinit(struct document_editor *editor)
{
	mem_free(editor->marks);
}

static bool
is_cleared(struct slice value)
{
	return document_kind(value) == DOCUMENT_NUMBER
	    ? document_to_double(value) == 0
	    : document_inside(value).size == 0;
}

void
document_mark(
    struct document_editor *editor, const struct document_match *match)
{
	enum document_operation operation = editor->edit.operation;
	const uint8_t *start =
	    operation == DOCUMENT_DELETE ? match->item : match->value.data;
	size_t offset = (size_t)(start - editor->document.data);

	if (!document_edit_suits(operation, match->value) ||
	    ((operation == DOCUMENT_CLEAR || operation == DOCUMENT_POP) &&
		is_cleared(match->value)))
		return;
	if (editor->marks == NULL)
		editor->marks = mem_new_array(
		    editor->document.size / WORD_BITS + 1, sizeof(uint64_t));
	editor->marks[offset / WORD_BITS] |= (uint64_t)1 << offset % WORD_BITS;
	if (match->depth > editor->depth)
		editor->depth = match->depth;
}

/* Returns the first mark from `at` on, or `end`. */
static const uint8_t *
next_mark(
    const struct document_editor *editor, const uint8_t *at, const uint8_t *end)
{
	const uint8_t *base = editor->document.data;
	size_t offset = (size_t)(at - base);
	size_t limit = (size_t)(end - base);

	while (editor->marks != NULL && offset < limit) {
		uint64_t word =
		    editor->marks[offset / WORD_BITS] >> offset % WORD_BITS;

		if (word != 0) {
			offset += (size_t)__builtin_ctzll(word);
			return offset < limit ? base + offset : end;
		}
		offset += WORD_BITS - offset % WORD_BITS;
	}
	return end;
}

/* Edits */

static uint8_t
last_byte(const struct document_printer *printer)
{
	struct slice text = buffer_slice(printer->out);

	return text.size > 0 ? text.data[text.size - 1] : 0;
}

/* Prints the comma and the name that precede a new item, as far as needed. */
static void
begin_item(struct document_printer *printer, struct slice name)
{
	uint8_t last = last_byte(printer);

	if (last != '[' && last != '{' && last != ',')
		document_print_text(printer, ",");
	if (name.size > 0) {
		document_print(printer, name);
		document_print_text(printer, ":");
	}
}

/* Removes one comma beside an omitted item, and returns where to continue. */
static const uint8_t *
close_gap(
    struct document_printer *printer, const uint8_t *after, const uint8_t *end)
{
	if (after < end && *after == ',')
		return after + 1;
	if (last_byte(printer) == ',')
		printer->out->end--;
	return after;
}

static void
merge(struct rewrite *rewrite, struct slice target, struct slice patch);

static void
merge_member(struct rewrite *rewrite, struct slice name, struct slice target,
    struct slice patch)
{
	if (document_kind(patch) == DOCUMENT_NULL)
		return;
	begin_item(rewrite->printer, name);
	merge(rewrite, target, patch);
}

static void
merge(struct rewrite *rewrite, struct slice target, struct slice patch)
{
	struct document_budget *budget = rewrite->editor->budget;
	struct document_printer *printer = rewrite->printer;
	struct document_cursor cursor = document_items(target);
	struct document_names names;
	struct document_item item;
	struct slice change;

	if (document_kind(patch) != DOCUMENT_OBJECT) {
		document_print(printer, patch);
		return;
	}
	/* Indexing and reading the patch takes four passes over it. */
	if (!document_spend(budget, target.size + 4 * patch.size))
		return;
	document_names_init(&names, patch);
	document_print_text(printer, "{");
	while (cursor.has_names && document_next(&cursor, &item)) {
		if (document_names_take(&names, item.name, &change)) {
			merge_member(rewrite, item.name, item.value, change);
		} else {
			begin_item(printer, item.name);
			document_print(printer, item.value);
		}
	}
	for (cursor = document_items(patch); document_next(&cursor, &item);)
		if (document_names_take(&names, item.name, &change))
			merge_member(rewrite, item.name, SLICE_EMPTY, change);
	document_print_text(printer, "}");
	document_names_deinit(&names);
}

static void
calculate(struct rewrite *rewrite, struct slice number)
{
	const struct document_edit *edit = &rewrite->editor->edit;
	struct document_number result;
	struct slice text;

	rewrite->status = document_calculate(number, edit->operand,
	    edit->operation == DOCUMENT_MULTIPLY, &result, rewrite->err);
	if (rewrite->status != STATUS_OK)
		return;
	text = slice_of(result.text, result.size);
	if (!document_is_integer(text))
		(void)document_spend(rewrite->editor->budget,
		    DOCUMENT_DOUBLE_BYTES + edit->operand.size);
	document_print(rewrite->printer, text);
}

static void
insert_items(struct rewrite *rewrite, struct slice container)
{
	const struct document_edit *edit = &rewrite->editor->edit;
	struct document_cursor cursor = document_items(container);
	int64_t index = edit->index < 0
	    ? edit->index + document_count(container)
	    : edit->index;

	if (edit->operation != DOCUMENT_INSERT) {
		cursor.at = cursor.end;
	} else if (document_advance(&cursor, index) != index) {
		rewrite->status = error_set(
		    rewrite->err, STATUS_INVALID, "index out of bounds");
		return;
	}
	copy_range(rewrite, container.data + 1, cursor.at);
	begin_item(rewrite->printer, edit->name);
	document_print(rewrite->printer, edit->operand);
	if (cursor.at < cursor.end)
		document_print_text(rewrite->printer, ",");
	copy_range(rewrite, cursor.at, cursor.end);
}

static void
remove_elements(struct rewrite *rewrite, struct slice array)
{
	const struct document_edit *edit = &rewrite->editor->edit;
	const uint8_t *end = document_end(array) - 1;
	int64_t count;
	struct slice range = document_edit_range(edit, array, &count);

	if (edit->operation == DOCUMENT_TRIM) {
		copy_range(rewrite, range.data, document_end(range));
		return;
	}
	copy_range(rewrite, array.data + 1, range.data);
	copy_range(rewrite,
	    close_gap(rewrite->printer, document_end(range), end), end);
}

static bool
adds_items(enum document_operation operation)
{
	return operation == DOCUMENT_ADD_MEMBER ||
	    operation == DOCUMENT_APPEND || operation == DOCUMENT_INSERT;
}

static void
edit_container(struct rewrite *rewrite, struct slice container)
{
	enum document_operation operation = rewrite->editor->edit.operation;

	document_print(rewrite->printer, slice_of(container.data, 1));
	rewrite->nesting++;
	if (adds_items(operation))
		insert_items(rewrite, container);
	else if (operation != DOCUMENT_CLEAR)
		remove_elements(rewrite, container);
	rewrite->nesting--;
	document_print(
	    rewrite->printer, text_behind(container, container.size - 1));
}

static void
edit_value(struct rewrite *rewrite, struct slice value)
{
	const struct document_edit *edit = &rewrite->editor->edit;
	struct document_printer *printer = rewrite->printer;

	switch (edit->operation) {
	case DOCUMENT_REPLACE:
		document_print(printer, edit->operand);
		break;
	case DOCUMENT_MERGE:
		merge(rewrite, value, edit->operand);
		break;
	case DOCUMENT_TOGGLE:
		document_print_text(
		    printer, value.data[0] == 't' ? "false" : "true");
		break;
	case DOCUMENT_ADD:
	case DOCUMENT_MULTIPLY:
		calculate(rewrite, value);
		break;
	case DOCUMENT_CONCATENATE:
		document_print(printer, slice_of(value.data, value.size - 1));
		document_print(printer, text_behind(edit->operand, 1));
		break;
	default:
		/* Of the other operations, only CLEAR suits a number. */
		if (document_kind(value) == DOCUMENT_NUMBER)
			document_print_text(printer, "0");
		else
			edit_container(rewrite, value);
	}
}

/* Edits the marked value at `at`, and returns where to continue. */
static const uint8_t *
edit_at(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end)
{
	struct document_editor *editor = rewrite->editor;
	struct slice value = at == editor->document.data
	    ? editor->document
	    : document_value_at(at, end);

	at = document_end(value);
	editor->edit_count++;
	(void)document_spend(editor->budget, value.size);
	if (editor->edit.operation == DOCUMENT_DELETE) {
		/* The mark of a member is at its name. */
		if (at < end && *at == ':')
			at = document_end(document_value_at(at + 1, end));
		return close_gap(rewrite->printer, at, end);
	}
	/* In damaged text, a value can end elsewhere than the path saw it. */
	if (rewrite->nesting > DOCUMENT_DEPTH_MAX ||
	    !document_edit_suits(editor->edit.operation, value))
		rewrite->status = error_set(rewrite->err, STATUS_INVALID,
		    "the stored text is not JSON");
	else
		edit_value(rewrite, value);
	return at;
}

static void
copy_range(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end)
{
	while (at < end && rewrite->status == STATUS_OK &&
	    !rewrite->printer->is_full &&
	    !document_is_exhausted(rewrite->editor->budget)) {
		const uint8_t *mark = next_mark(rewrite->editor, at, end);

		document_print(rewrite->printer, document_between(at, mark));
		at = mark < end ? edit_at(rewrite, mark, end) : end;
	}
}

enum status
document_rewrite(struct document_editor *editor, struct slice value,
    struct document_printer *printer, struct error *err)
{
	struct rewrite rewrite = {editor, printer, 0, STATUS_OK, err};
	unsigned depth = editor->depth + adds_items(editor->edit.operation) +
	    document_depth(editor->edit.operand);

	if (depth > DOCUMENT_DEPTH_MAX)
		return error_set(err, STATUS_INVALID, DOCUMENT_ERROR_DEPTH);
	if (document_spend(editor->budget, value.size))
		copy_range(&rewrite, value.data, document_end(value));
	return rewrite.status;
}

void
document_merge_into_nothing(struct slice patch, struct document_budget *budget,
    struct document_printer *printer)
{
	struct document_editor editor = {.budget = budget};
	struct rewrite rewrite = {.editor = &editor, .printer = printer};

	merge(&rewrite, SLICE_EMPTY, patch);
}

bool
document_patch_may_delete(struct slice text)
{
	return text.size > 0 &&
	    memmem(text.data, text.size, "null", strlen("null")) != NULL;
}
