#include "common/engine/reader/value_chunks.h"

#include "common/base/arithmetic.h"
#include "common/engine/types/hash_fields.h"

struct chunk_writer {
	enum value_type type;
	struct buffer *chunk;
	uint32_t count;
};

/* The cursor counts bytes of inline elements, ranks, or hashes of members. */
struct collection_cursor
value_chunks_all(const struct value_view *view)
{
	if (!view->is_large)
		return (struct collection_cursor){.end = view->bytes};
	if (value_type_is_ordered(view->type))
		return (struct collection_cursor){.end = view->count};
	return (struct collection_cursor){.end = VALUE_CURSOR_END};
}

static bool
append_element(void *context, uint64_t rank, const struct element *element)
{
	struct chunk_writer *writer = context;

	element_append(writer->chunk, writer->type, element);
	writer->count++;
	return buffer_size(writer->chunk) < CHUNK_BYTES;
}

static enum status
read_inline(const struct value_view *view, struct collection_cursor *cursor,
    uint32_t count_max, struct buffer *chunk, struct error *err)
{
	const uint8_t *first = view->packed.elements.data + cursor->next;
	struct slice rest = slice_of(first, cursor->end - cursor->next);
	struct element element;
	struct slice taken;

	for (uint32_t i = 0; i < count_max && rest.size > 0 &&
	     (size_t)(rest.data - first) < CHUNK_BYTES;
	     i++)
		if (!element_take(&rest, view->type, &element))
			return error_set(err, STATUS_CORRUPT,
			    "some elements of the value cannot be read");
	taken = slice_of(first, (size_t)(rest.data - first));
	if (view->type == VALUE_TIMED_HASH)
		(void)hash_fields_append(chunk, VALUE_TIMED_HASH,
		    (struct packed){VALUE_TIMED_HASH, UINT32_MAX, taken},
		    view->buckets.now_ms & FIELD_TIME_RESOLVES_HELD);
	else
		buffer_append_slice(chunk, taken);
	cursor->next += taken.size;
	return STATUS_OK;
}

static enum status
read_tree(const struct value_view *view, struct collection_cursor *cursor,
    uint32_t count_max, struct buffer *chunk, struct error *err)
{
	struct value_tree value = {.view = *view};
	struct tree_range range = {.from = cursor->next, .end = cursor->end};
	struct chunk_writer writer = {.type = view->type, .chunk = chunk};

	if (range.end - range.from > count_max)
		range.end = range.from + count_max;
	if (tree_visit(value_tree_open(&value), &range, append_element, &writer,
		err) != STATUS_OK)
		return err->code;
	if (writer.count == 0)
		return error_set(
		    err, STATUS_CORRUPT, "some elements of the value are lost");
	cursor->next += writer.count;
	return STATUS_OK;
}

static enum status
read_buckets(const struct buckets *buckets, struct collection_cursor *cursor,
    uint32_t count_max, struct buffer *chunk, struct error *err)
{
	struct buffer memory = {0};
	enum status status = STATUS_OK;
	uint64_t hash = cursor->next;
	uint64_t count = 0;

	while (hash < cursor->end && count < count_max &&
	    buffer_size(chunk) < CHUNK_BYTES) {
		const struct page_request request = {.cursor = (uint32_t)hash,
		    .count_max = (uint32_t)(count_max - count),
		    .bytes_max = CHUNK_BYTES - buffer_size(chunk),
		    .memory = &memory};
		struct bucket_page page;

		status = buckets_read_page(buckets, &request, &page, err);
		if (status != STATUS_OK)
			break;
		if (large_has_deadlines(&buckets->large))
			(void)hash_fields_append(chunk, VALUE_TIMED_HASH,
			    page.elements,
			    buckets->now_ms & FIELD_TIME_RESOLVES_HELD);
		else
			buffer_append_slice(chunk, page.elements.elements);
		/* An empty bucket costs a lookup too. */
		count += u64_max(page.elements.count, page.lookups);
		hash = page.next;
	}
	if (status == STATUS_COLD)
		buckets_prefetch(buckets, (uint32_t)hash);
	if (status == STATUS_OK)
		cursor->next = hash;
	buffer_deinit(&memory);
	return status;
}

enum status
value_chunks_read(const struct value_view *view,
    struct collection_cursor *cursor, uint32_t count_max, struct buffer *chunk,
    struct error *err)
{
	buffer_clear(chunk, 2 * (size_t)CHUNK_BYTES);
	if (collection_cursor_is_done(*cursor))
		return STATUS_OK;
	if (!view->is_large)
		return read_inline(view, cursor, count_max, chunk, err);
	if (value_type_is_ordered(view->type))
		return read_tree(view, cursor, count_max, chunk, err);
	return read_buckets(&view->buckets, cursor, count_max, chunk, err);
}

void
value_chunks_drop_expired(const struct tcp_store *store, struct buffer *chunk)
{
	struct buffer live = {0};

	(void)hash_fields_append(&live, VALUE_TIMED_HASH,
	    (struct packed){VALUE_TIMED_HASH, UINT32_MAX, buffer_slice(chunk)},
	    store->time(store->context).now_ms);
	buffer_deinit(chunk);
	*chunk = live;
}
