#include "frontend/core/watch/watch_load.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/reader/tcp_store.h"

#define PAGE_KEYS_MAX 256u
#define PAGE_STEPS_MAX 2048u

void
watch_load_begin(
    struct watch_load *load, struct slice prefix, struct slice suffix)
{
	watch_load_end(load);
	load->is_running = true;
	buffer_append_slice(&load->next_key, prefix);
	buffer_append_slice(&load->next_key, suffix);
}

void
watch_load_end(struct watch_load *load)
{
	buffer_deinit(&load->next_key);
	buffer_deinit(&load->page);
	buffer_deinit(&load->page_end);
	*load = (struct watch_load){0};
}

static void
add_key(void *context, const struct tcp_entry *entry)
{
	sized_append(context, entry->key);
}

static bool
is_past(const struct buffer *key, struct slice end)
{
	return end.size > 0 && slice_compare(buffer_slice(key), end) >= 0;
}

enum status
watch_load_read_page(struct watch_load *load, const struct tcp_store *store,
    const struct tcp_range *keys, struct error *err)
{
	const struct tcp_range range = {.database = keys->database,
	    .start = buffer_slice(&load->next_key),
	    .end = keys->end,
	    .keys_only = true,
	    .steps_max = PAGE_STEPS_MAX,
	    .entries_max = PAGE_KEYS_MAX,
	    .bytes_max = WATCH_LOAD_PAGE_BYTES};
	bool is_end = is_past(&load->next_key, range.end);

	buffer_clear(&load->page, WATCH_LOAD_PAGE_BYTES);
	buffer_clear(&load->page_end, 0);
	if (!is_end &&
	    store->scan(store->context, &range, add_key, &load->page,
		&load->page_end, &is_end, err) != STATUS_OK)
		return err->code;
	load->is_last_page = is_end || is_past(&load->page_end, range.end);
	return STATUS_OK;
}

bool
watch_load_peek(struct watch_load *load, struct slice *key)
{
	struct slice rest = buffer_slice(&load->page);
	struct slice page_end = buffer_slice(&load->page_end);

	if (sized_take(&rest, key))
		return true;
	if (!load->is_last_page &&
	    slice_compare(page_end, buffer_slice(&load->next_key)) > 0)
		buffer_replace(&load->next_key, page_end);
	return false;
}

struct slice
watch_load_pop(struct watch_load *load)
{
	struct slice rest = buffer_slice(&load->page);
	struct slice key;

	CHECK(sized_take(&rest, &key));
	buffer_replace(&load->next_key, key);
	buffer_append_byte(&load->next_key, 0);
	buffer_consume(&load->page, buffer_size(&load->page) - rest.size);
	return slice_of(buffer_slice(&load->next_key).data, key.size);
}

bool
watch_load_is_before(const struct watch_load *load, struct slice key)
{
	return load->is_running && !load->is_last_page &&
	    slice_compare(key, buffer_slice(&load->next_key)) >= 0;
}
