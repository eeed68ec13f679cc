/*
 * web_file - builds the HTML, CSS and JavaScript of a page into the program.
 *
 * The object file must depend on the embedded files in its module.mk.
 */
#ifndef FRONTEND_HTTP_WEB_FILE_H
#define FRONTEND_HTTP_WEB_FILE_H

#include <stdint.h>

#include "common/base/slice.h"

#define WEB_HTML "text/html; charset=utf-8"
#define WEB_CSS "text/css; charset=utf-8"
#define WEB_JAVASCRIPT "text/javascript; charset=utf-8"

/* The labels are local to the object file, so they have no entry in the GOT. */
#define WEB_LOCAL __attribute__((visibility("hidden")))

/* Defines `static struct slice name(void)`, which returns the file's bytes. */
#define WEB_FILE(name, path)                                                   \
	__asm__(".pushsection .rodata\n" #name "_start:\n"                     \
		".incbin \"" path "\"\n" #name "_end:\n"                       \
		".popsection");                                                \
	extern const uint8_t name##_start[] WEB_LOCAL, name##_end[] WEB_LOCAL; \
	static struct slice name(void)                                         \
	{                                                                      \
		return slice_of(                                               \
		    name##_start, (size_t)(name##_end - name##_start));        \
	}

#endif
