#include "kvctl/migrate/formats/import_item.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/base64.h"
#include "common/codec/decimal.h"
#include "common/base/limits.h"
#include "common/engine/types/json/elements_json.h"
#include "config/value.h"
#include "kvctl/cli/time_text.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

#define TIME_BYTES_MAX 64

static const struct {
	const char *name;
	enum import_field field;
} fields[] = {
    {"key", IMPORT_KEY},
    {"value", IMPORT_VALUE},
    {"deadline_ms", IMPORT_DEADLINE_MS},
    {"db", IMPORT_DB},
    {"sequence", IMPORT_IGNORED},
    {"ttl_ms", IMPORT_TTL_MS},
    {"key_b64", IMPORT_KEY_B64},
    {"value_b64", IMPORT_VALUE_B64},
    {"ttl", IMPORT_TTL},
    {"deadline", IMPORT_DEADLINE},
    {"database", IMPORT_DB},
    {"etag", IMPORT_IGNORED},
    {"found", IMPORT_IGNORED},
    {"kind", IMPORT_KIND},
};

enum import_found
import_cut(const struct import_text *text, struct error *err)
{
	if (!text->is_whole)
		return IMPORT_MORE;
	error_set(err, STATUS_INVALID,
	    "the file ends in the middle of an entry; it may be truncated");
	return IMPORT_BROKEN;
}

void
import_set_deadline(struct frame_request *request, uint64_t deadline_ms)
{
	if (deadline_ms == 0)
		return;
	request->flags |= FRAME_TTL_IS_DEADLINE;
	request->ttl_ms = deadline_ms < TIME_MS_MAX ? deadline_ms : TIME_MS_MAX;
}

/* Takes an integer; tools with floating-point columns write it as 3.0. */
static bool
take_integer(struct slice text, int64_t *out)
{
	struct slice whole;

	(void)text_cut(&text, '.', &whole);
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] != '0')
			return false;
	return decimal_parse(whole, out);
}

static enum status
set_deadline_ms(struct frame_request *put, struct slice text, struct error *err)
{
	int64_t number = 0;

	if (text.size > 0 && (!take_integer(text, &number) || number <= 0))
		return error_set(err, STATUS_INVALID,
		    "deadline_ms is neither null nor milliseconds since 1970");
	import_set_deadline(put, (uint64_t)number);
	return STATUS_OK;
}

/* How commands and spreadsheets say that there is none. */
static bool
is_never(struct slice text)
{
	return text.size == 0 || slice_equal(text, slice_of_string("-1")) ||
	    slice_equal(text, slice_of_string("never")) ||
	    slice_equal(text, slice_of_string("null"));
}

/* A time to live, or a moment, becomes the deadline. */
static enum status
set_time(struct frame_request *put, enum import_field field, struct slice text,
    uint64_t now_ms, struct error *err)
{
	bool is_moment = field == IMPORT_DEADLINE;
	char string[TIME_BYTES_MAX];
	uint64_t time_ms;

	if (is_never(text))
		return STATUS_OK;
	if (text.size + sizeof("ms") > TIME_BYTES_MAX ||
	    memchr(text.data, 0, text.size) != NULL)
		return error_set(err, STATUS_INVALID,
		    is_moment ? "invalid deadline: write 2026-12-21T10:00:05Z, "
				"or never"
			      : "invalid time to live: write 90, 90s, 1h30m or "
				"never");
	snprintf(string, sizeof(string), "%.*s%s", (int)text.size,
	    (const char *)text.data, field == IMPORT_TTL_MS ? "ms" : "");
	if (is_moment) {
		if (time_text_parse(string, now_ms, &time_ms, err) != STATUS_OK)
			return error_wrap(err, "deadline");
		import_set_deadline(put, time_ms > 0 ? time_ms : 1);
		return STATUS_OK;
	}
	if (value_parse_seconds(string, &time_ms, err) != STATUS_OK)
		return error_wrap(err, "time to live");
	if (time_ms == 0)
		return error_set(err, STATUS_INVALID,
		    "the time to live is 0: write never, or leave it empty, "
		    "for a key that does not expire");
	import_set_deadline(put,
	    time_ms < FRAME_TTL_MS_MAX ? now_ms + time_ms : FRAME_TTL_MS_MAX);
	return STATUS_OK;
}

static enum status
set_text(struct slice text, struct slice *out, struct error *err)
{
	if (text.data == NULL)
		return error_set(err, STATUS_INVALID,
		    "key and value must be strings, not null");
	*out = text;
	return STATUS_OK;
}

static enum status
set_bytes(struct slice text, struct buffer *bytes, struct slice *out,
    struct error *err)
{
	buffer_clear(bytes, SIZE_MAX);
	if (!base64_decode(bytes, text))
		return error_set(err, STATUS_INVALID,
		    "key_b64 or value_b64 is not valid base64 with padding");
	*out = buffer_slice(bytes);
	return STATUS_OK;
}

enum import_field
import_field_find(struct slice name)
{
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		if (slice_is_word(name, fields[i].name))
			return fields[i].field;
	return elements_json_find(name) != NULL ? IMPORT_ELEMENTS
						: IMPORT_UNKNOWN;
}

const char *
import_field_name(enum import_field field)
{
	size_t i = 0;

	while (fields[i].field != field)
		i++;
	return fields[i].name;
}

enum status
import_entry_set(struct import_entry *entry, enum import_field field,
    struct slice text, struct frame_request *put, struct error *err)
{
	switch (field) {
	case IMPORT_KEY:
		return set_text(text, &put->key, err);
	case IMPORT_KEY_B64:
		return set_bytes(text, &entry->key, &put->key, err);
	case IMPORT_VALUE:
		return set_text(text, &put->value, err);
	case IMPORT_VALUE_B64:
		return set_bytes(text, &entry->value, &put->value, err);
	case IMPORT_TTL:
	case IMPORT_TTL_MS:
	case IMPORT_DEADLINE:
		return set_time(put, field, text, entry->now_ms, err);
	case IMPORT_DEADLINE_MS:
		return set_deadline_ms(put, text, err);
	case IMPORT_DB:
		return import_set_database(put, text, err);
	case IMPORT_KIND:
		return error_set(err, STATUS_INVALID,
		    "this is output of kvctl db dump --raw, which includes old "
		    "versions; dump without --raw");
	default:
		return STATUS_OK;
	}
}

void
import_entry_deinit(struct import_entry *entry)
{
	buffer_deinit(&entry->key);
	buffer_deinit(&entry->value);
}

enum status
import_set_database(
    struct frame_request *request, struct slice text, struct error *err)
{
	int64_t number;

	if (!take_integer(text, &number) || number < 0 || number > DATABASE_MAX)
		return error_set(err, STATUS_INVALID,
		    "the database must be a number from 0 to %u", DATABASE_MAX);
	request->database = (uint8_t)number;
	return STATUS_OK;
}

enum status
import_check_key(uint64_t size, struct error *err)
{
	if (size == 0)
		return error_set(err, STATUS_INVALID,
		    "the key is empty; a key has 1 to %u bytes", KEY_BYTES_MAX);
	return size <= KEY_BYTES_MAX
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "the key has %" PRIu64 " bytes; a key has 1 to %u", size,
		  KEY_BYTES_MAX);
}

enum status
import_check(const struct frame_request *request, struct error *err)
{
	if (import_check_key(request->key.size, err) != STATUS_OK)
		return err->code;
	if (request->opcode != FRAME_OPCODE_ELEMENTS &&
	    request->value.size > VALUE_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "the value has %zu bytes; a value has at most %u",
		    request->value.size, VALUE_BYTES_MAX);
	return STATUS_OK;
}
