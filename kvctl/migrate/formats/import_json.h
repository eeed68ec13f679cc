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
#define IMPORT_JSON_EXPIRED_MS 1

/*
 * The first and the last line of an export end with these blanks, which every
 * other reader of JSON ignores. A single line needs no FIRST and no LAST.
 */
#define IMPORT_JSON_FIRST " \t}"
#define IMPORT_JSON_LAST "\t }"
#define IMPORT_JSON_LAST_OF_STORE "\t\t}" /* the export has all its data */

/* An expired key, which is the last line of an export that has no other. */
#define IMPORT_JSON_FILLER_KEY "kvctl:export:end"

/* Returns true if the item is such an entry. */
bool import_json_is_index(const struct frame_request *item);

/* Initially zeroed, except for the time, `is_partial` and `whole_bytes_max`. */
struct import_json {
	struct import_entry entry;
	bool is_partial; /* an export may lack its last line */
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
	bool has_entries;
	bool in_export; /* its last line is still to come */
	bool has_cut_export; /* another one began before that line */
	bool has_whole_store;
	/* The current object's names and values, alternating, as raw text. */
	struct slice tokens[IMPORT_JSON_TOKENS_MAX];
	unsigned count;
	json_t *texts; /* what jansson has made of those with escapes */
};

enum import_found import_json_next(struct import_json *json,
    struct import_text *text, struct frame_request *out, struct error *err);

/* The text has ended: returns NOTHING, or BROKEN if it is truncated. */
enum import_found
import_json_end(const struct import_json *json, struct error *err);

/*
 * Returns the text that a token stands for; that of null has no data. A string
 * with escapes is decoded into the array *texts, which is created if need be.
 */
enum status import_json_read_text(json_t **texts, struct slice token,
    struct slice *out, struct error *err) MUST_CHECK;

void import_json_deinit(struct import_json *json);

#endif
