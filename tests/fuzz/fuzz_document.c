/*
 * The input is JSON. jansson must agree on whether it is valid, and on its
 * value. Stored text must survive compacting and indenting unchanged.
 */
#include <jansson.h>

#include "common/base/text.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_print.h"
#include "common/engine/document/document_value.h"
#include "tests/fuzz/fuzz.h"

static json_t *
load(struct slice text, json_error_t *error)
{
	(void)text_take(&text, "\ufeff");
	return json_loadb((const char *)text.data, text.size,
	    JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, error);
}

static void
check_round_trip(struct slice stored)
{
	struct buffer indented = {0};
	struct buffer again = {0};
	struct document_printer printer = {.out = &indented,
	    .size_max = SIZE_MAX,
	    .style = {slice_of_string("\r\n"), slice_of_string("\t"),
		slice_of_string(" ")}};
	struct error err;

	CHECK(document_value_at(stored.data, document_end(stored)).size ==
	    stored.size);
	document_print(&printer, stored);
	CHECK(document_compact(buffer_slice(&indented), &again, &err) ==
	    STATUS_OK);
	CHECK(slice_equal(stored, buffer_slice(&again)));
	buffer_deinit(&indented);
	buffer_deinit(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	struct buffer stored = {0};
	json_error_t error;
	json_t *expected = load(input, &error);
	struct error err;

	if (document_compact(input, &stored, &err) == STATUS_OK) {
		json_t *found = load(buffer_slice(&stored), NULL);

		CHECK(expected != NULL ? json_equal(expected, found)
				       : json_error_code(&error) ==
			    json_error_null_byte_in_key);
		check_round_trip(buffer_slice(&stored));
		json_decref(found);
	} else {
		/* jansson ignores a NUL after a number or a word. */
		CHECK(expected == NULL || memchr(data, 0, size) != NULL ||
		    strstr(err.text, DOCUMENT_ERROR_DEPTH) != NULL);
	}
	json_decref(expected);
	buffer_deinit(&stored);
	return 0;
}
