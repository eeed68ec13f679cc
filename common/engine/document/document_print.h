/*
 * document_print - appends stored text to a buffer, up to a limit, and adds the
 * blanks of a style.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_PRINT_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_PRINT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Without a style, the text is copied as it is. */
struct document_style {
	struct slice newline; /* before each item, and after the last */
	struct slice indent; /* after that, once for each level */
	struct slice space; /* after each colon */
};

/* The caller sets the first three fields, and zeroes the others. */
struct document_printer {
	struct buffer *out;
	size_t size_max; /* of the whole buffer */
	struct document_style style;
	bool is_full; /* some text did not fit */
	bool has_opened; /* the last token began a container */
	unsigned depth;
};

/* Returns true if `size` more bytes fit. Otherwise the printer is full. */
bool document_print_fits(struct document_printer *printer, size_t size);

/* Prints a part of a document, which must not begin or end inside a string. */
void document_print(struct document_printer *printer, struct slice text);

static inline void
document_print_text(struct document_printer *printer, const char *text)
{
	document_print(printer, slice_of_string(text));
}

#endif
