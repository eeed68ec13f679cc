/*
 * import_json - reads entries from JSON in its common layouts.
 *
 * It accepts lines as written by `kvctl export`, `kvctl db dump` and `kvctl
 * scan -o json`; the same objects spread over lines, or in an array; and
 * objects that map keys to values: {"a": "1", "b": "2"}. An array or such an
 * object may be larger than memory. Numbers keep their original text.
 */
#ifndef FRONTEND_KVCTL_FORMATS_IMPORT_JSON_H
#define FRONTEND_KVCTL_FORMATS_IMPORT_JSON_H

#include <jansson.h>

#include "frontend/kvctl/formats/import_item.h"

#define IMPORT_JSON_TOKENS_MAX 2048u

/* The member that an entry for a function library has in place of "key". */
#define IMPORT_JSON_LIBRARY "library"

/* Zeroed but for the time: at the beginning. */
struct import_json {
	struct import_entry entry;
	bool is_library; /* the last item; its key is the name */
	bool in_list;
	bool in_map; /* of keys and values */
	/* The current object's names and values, alternating, as raw text. */
	struct slice tokens[IMPORT_JSON_TOKENS_MAX];
	unsigned count;
	json_t *texts; /* what jansson has made of those with escapes */
};

enum import_found import_json_next(struct import_json *json,
    struct import_text *text, struct frame_request *out, struct error *err);

void import_json_deinit(struct import_json *json);

#endif
