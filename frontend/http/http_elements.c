#include "frontend/http/http_elements.h"

#include <inttypes.h>

#include "common/lsm/view/view_reader.h"
#include "common/types/hash_fields.h"
#include "common/types/json/type_json.h"
#include "frontend/core/store/buckets.h"
#include "frontend/core/store/key_reader.h"

static bool
is_large(const struct entry *entry, struct large *out)
{
	return entry->type != VALUE_STRING && large_open(entry->value, out);
}

/* Reads the clock only for a hash with field deadlines. */
static uint64_t
field_time(struct key_reader *reader, const struct entry *entry)
{
	return hash_has_deadlines(entry->type, entry->value)
	    ? view_reader_now_ms(reader->view)
	    : 0;
}

bool
http_elements_have_expired(struct key_reader *reader, const struct entry *entry)
{
	return hash_has_deadlines(entry->type, entry->value) &&
	    hash_first_deadline(entry->value) <=
	    view_reader_now_ms(reader->view);
}

size_t
http_elements_size(const struct entry *entry)
{
	struct large large;

	return is_large(entry, &large) ? large_packed_size(&large)
				       : entry->value.size;
}

enum status
http_elements_complete(struct key_reader *reader, struct entry *entry,
    struct buffer *memory, struct error *err)
{
	struct buckets buckets = {.context = reader,
	    .get = key_reader_get_elements,
	    .now_ms = field_time(reader, entry),
	    .keeps_deadlines = true};

	if (!is_large(entry, &buckets.large)) {
		if (!hash_has_deadlines(entry->type, entry->value))
			return STATUS_OK;
		buffer_clear(memory, HTTP_ELEMENTS_BYTES_MAX);
		buckets_gather_inline(&buckets, entry->value, memory);
		entry->value = buffer_slice(memory);
		return STATUS_OK;
	}
	if (buckets.large.bytes > HTTP_ELEMENTS_BYTES_MAX)
		return error_set(err, STATUS_LIMITED,
		    "the %s has %" PRIu64 " bytes in %" PRIu64
		    " elements, but a whole value is returned only up to %u "
		    "bytes: read %s",
		    value_type_name(entry->type), buckets.large.bytes,
		    buckets.large.count, HTTP_ELEMENTS_BYTES_MAX,
		    type_json(entry->type)->read_hint);
	buffer_clear(memory, HTTP_ELEMENTS_BYTES_MAX);
	if (buckets_gather(&buckets, memory, err) != STATUS_OK)
		return err->code;
	entry->type = value_type_visible(entry->type);
	entry->value = buffer_slice(memory);
	return STATUS_OK;
}

enum status
http_elements_find(struct key_reader *reader, const struct entry *entry,
    struct slice member, struct element *out, bool *found, struct error *err)
{
	struct buckets buckets = {.context = reader,
	    .get = key_reader_get_elements,
	    .now_ms = field_time(reader, entry)};
	struct packed packed;

	if (is_large(entry, &buckets.large))
		return buckets_find(&buckets, member, out, found, err);
	if (!packed_open(entry->value, &packed))
		return error_set(err, STATUS_CORRUPT,
		    "the %s is damaged, or written by a later release",
		    value_type_name(entry->type));
	*found = packed_find_live(&packed, member, buckets.now_ms, out);
	return STATUS_OK;
}
