/*
 * import_json - reads entries from JSON in its common layouts.
 *
 * It accepts lines as written by `kvctl export`, `kvctl db dump` and `kvctl
 * scan -o json`; the same objects spread over lines, or in an array; and
 * objects that map keys to values: {"a": "1", "b": "2"}. An array or such an
 * object may be larger than memory. Numbers keep their original text.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_JSON_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_JSON_H

#include <jansson.h>

#include "kvctl/migrate/formats/import_item.h"
#include "common/engine/types/json/json_parts.h"
#include "common/protocols/binary/frame_request.h"

#define IMPORT_JSON_TOKENS_MAX 2048u

/* The member that an entry for a function library has in place of "key". */
#define IMPORT_JSON_LIBRARY "library"

/*
 * The entry for a search index has a key with this prefix, this deadline, and a
 * script as its value. Releases before 0.7.0 skip it as an expired key.
 */
#define IMPORT_JSON_INDEX_PREFIX "kvctl:index:"
#define IMPORT_JSON_INDEX_DEADLINE_MS 1

/* Returns true if the item is such an entry. */
bool import_json_is_index(const struct frame_request *item);

/* Zeroed but for the time and `whole_bytes_max`: at the beginning. */
struct import_json {
	struct import_entry entry;
	/*
	 * A collection with more text takes several items, until parts.has_more
	 * is false. The text must stay in place for them. 0: no limit.
	 */
	size_t whole_bytes_max;
	struct json_parts parts;
	struct frame_request large; /* their key, database and deadline */
	bool goes_on; /* the last item was one of them, but not the first */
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
