#include "frontend/core/store/tcp_elements.h"

#include <inttypes.h>

#include "common/command/key_space.h"
#include "common/types/hash_fields.h"

static enum status
get(void *context, struct slice key, struct slice *value, bool *found,
    struct error *err)
{
	const struct tcp_store *store = context;
	struct tcp_entry entry = {0};

	if (store->ask(store->context, ELEMENTS_DATABASE, key, &entry, found,
		err) != STATUS_OK)
		return err->code;
	*value = entry.value;
	return STATUS_OK;
}

/* Opens a hash with field deadlines, and sets the time that it is read at. */
static __attribute__((noinline)) bool
open_timed(
    const struct tcp_store *store, struct slice value, struct buckets *out)
{
	if (!large_open(value, &out->large))
		return false;
	out->now_ms = out->large.deadlines.counted_ms != 0
	    ? out->large.deadlines.counted_ms
	    : store->time(store->context).now_ms;
	return true;
}

bool
tcp_elements_open(const struct tcp_store *store, const struct tcp_entry *entry,
    struct buckets *out)
{
	out->context = (void *)(uintptr_t)store;
	out->get = get;
	out->now_ms = 0;
	out->keeps_deadlines = false;
	if (UNLIKELY(hash_has_deadlines(entry->type, entry->value)))
		return open_timed(store, entry->value, out);
	return entry->type != VALUE_STRING &&
	    large_open(entry->value, &out->large);
}

enum status
tcp_elements_open_string(const struct tcp_store *store,
    const struct tcp_entry *entry, struct chunked_string *out,
    struct error *err)
{
	out->context = (void *)(uintptr_t)store;
	out->get = get;
	return chunked_string_open(entry->value, out, err);
}

enum status
tcp_elements_complete_string(const struct tcp_store *store,
    struct tcp_entry *entry, struct buffer *memory, struct error *err)
{
	struct chunked_string string;

	/* A scan of keys only returns no metadata. */
	if (entry->type != VALUE_CHUNKED_STRING || entry->value.size == 0)
		return STATUS_OK;
	buffer_clear(memory, SIZE_MAX);
	if (tcp_elements_open_string(store, entry, &string, err) != STATUS_OK ||
	    chunked_string_append(&string, memory, err) != STATUS_OK)
		return err->code;
	entry->type = VALUE_STRING;
	entry->value = buffer_slice(memory);
	return STATUS_OK;
}

size_t
tcp_elements_size(const struct tcp_store *store, const struct tcp_entry *entry)
{
	struct buckets buckets;

	return tcp_elements_open(store, entry, &buckets)
	    ? large_packed_size(&buckets.large)
	    : entry->value.size;
}

static enum status
complete(const struct tcp_store *store, struct tcp_entry *entry,
    size_t bytes_max, bool keeps_deadlines, struct buffer *memory,
    struct error *err)
{
	struct buckets buckets;
	bool is_large = tcp_elements_open(store, entry, &buckets);

	if (entry->type == VALUE_CHUNKED_STRING)
		return tcp_elements_complete_string(store, entry, memory, err);
	buckets.keeps_deadlines = keeps_deadlines;
	if (!is_large && hash_has_deadlines(entry->type, entry->value)) {
		buckets.now_ms = store->time(store->context).now_ms;
		buffer_clear(memory, bytes_max);
		buckets_gather_inline(&buckets, entry->value, memory);
		entry->value = buffer_slice(memory);
	}
	if (!is_large)
		return STATUS_OK;
	if (buckets.large.bytes > bytes_max)
		return error_set(err, STATUS_LIMITED,
		    "the value has %" PRIu64 " bytes in %" PRIu64
		    " elements, but a whole value is returned only up to %zu "
		    "bytes: read its elements with HSCAN or SSCAN",
		    buckets.large.bytes, buckets.large.count, bytes_max);
	buffer_clear(memory, bytes_max);
	if (buckets_gather(&buckets, memory, err) != STATUS_OK)
		return err->code;
	entry->value = buffer_slice(memory);
	return STATUS_OK;
}

enum status
tcp_elements_complete(const struct tcp_store *store, struct tcp_entry *entry,
    size_t bytes_max, struct buffer *memory, struct error *err)
{
	return complete(store, entry, bytes_max, false, memory, err);
}

enum status
tcp_elements_complete_timed(const struct tcp_store *store,
    struct tcp_entry *entry, size_t bytes_max, struct buffer *memory,
    struct error *err)
{
	return complete(store, entry, bytes_max, true, memory, err);
}
