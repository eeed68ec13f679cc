#include "common/engine/document/document_print.h"

#include "common/base/text.h"
#include "common/engine/document/document_value.h"

bool
document_print_fits(struct document_printer *printer, size_t size)
{
	printer->is_full |=
	    buffer_size(printer->out) + size > printer->size_max;
	return !printer->is_full;
}

static void
append(struct document_printer *printer, struct slice bytes)
{
	if (document_print_fits(printer, bytes.size))
		buffer_append_slice(printer->out, bytes);
}

static void
begin_line(struct document_printer *printer)
{
	struct slice indent = printer->style.indent;

	append(printer, printer->style.newline);
	for (unsigned i = 0; indent.size > 0 && i < printer->depth; i++)
		append(printer, indent);
}

/* Prints the first token of the text, and returns its size. */
static size_t
print_token(struct document_printer *printer, struct slice text)
{
	uint8_t first = text.data[0];
	bool opens = first == '[' || first == '{';
	bool closes = first == ']' || first == '}';
	struct slice token = opens || closes || first == ',' || first == ':'
	    ? slice_of(text.data, 1)
	    : document_value_at(text.data, document_end(text));

	if (closes && printer->depth > 0)
		printer->depth--;
	/* An empty container stays on one line. */
	if (closes != printer->has_opened)
		begin_line(printer);
	append(printer, token);
	printer->has_opened = opens;
	printer->depth += opens;
	if (first == ',')
		begin_line(printer);
	if (first == ':')
		append(printer, printer->style.space);
	return token.size;
}

void
document_print(struct document_printer *printer, struct slice text)
{
	const struct document_style *style = &printer->style;

	if (style->newline.size + style->indent.size + style->space.size == 0) {
		append(printer, text);
		return;
	}
	while (text.size > 0 && !printer->is_full)
		text = text_behind(text, print_token(printer, text));
}
