#include "frontend/core/store/collection_view.h"

#include "common/types/hash_fields.h"
#include "frontend/core/store/tcp_elements.h"

/* After a cache miss, this many buckets are requested from the disk at once. */
#define READ_AHEAD_BUCKETS 1024U

struct chunk_writer {
	enum value_type type;
	struct buffer *chunk;
	uint32_t count;
};

bool
collection_view_open(const struct tcp_store *store,
    const struct tcp_entry *entry, struct collection_view *out)
{
	struct slice value = entry->value;
	enum value_type type = value_type_stored(entry->type);

	if (hash_has_deadlines(type, value))
		type = VALUE_TIMED_HASH;

	*out = (struct collection_view){.key = entry->key,
	    .sequence = entry->sequence,
	    .deadline_ms = entry->deadline_ms,
	    .type = type,
	    .value = value,
	    .packed.type = type};
	if (value.size == 0)
		return true;
	out->is_large = tcp_elements_open(store, entry, &out->buckets);
	if (out->is_large) {
		out->count = out->buckets.large.count;
		out->bytes = out->buckets.large.bytes;
		/* A copy includes expired fields, which a clock may revive. */
		out->buckets.now_ms = 0;
		out->buckets.keeps_deadlines = true;
		return out->buckets.large.type == value_type_stored(type);
	}
	if (!packed_open(value, &out->packed))
		return false;
	out->count = out->packed.count;
	out->bytes = out->packed.elements.size;
	return out->packed.type == type;
}

bool
collection_view_of_elements(
    enum value_type type, struct slice elements, struct collection_view *out)
{
	struct slice rest = elements;
	struct element element;
	uint32_t count = 0;

	while (element_take(&rest, type, &element))
		count++;
	*out = (struct collection_view){.type = type,
	    .count = count,
	    .bytes = elements.size,
	    .packed = {type, count, elements}};
	return rest.size == 0;
}

/* The cursor counts bytes of inline elements, ranks, or hashes of members. */
struct collection_cursor
collection_view_all(const struct collection_view *view)
{
	if (!view->is_large)
		return (struct collection_cursor){.end = view->bytes};
	if (value_type_is_ordered(view->type))
		return (struct collection_cursor){.end = view->count};
	return (struct collection_cursor){.end = (uint64_t)UINT32_MAX + 1};
}

static bool
append_element(void *context, uint64_t rank, const struct element *element)
{
	struct chunk_writer *writer = context;
	size_t size = element_size(writer->type, element);

	(void)element_store(
	    buffer_reserve(writer->chunk, size), writer->type, element);
	buffer_commit(writer->chunk, size);
	writer->count++;
	return buffer_size(writer->chunk) < CHUNK_BYTES;
}

static enum status
read_inline(const struct collection_view *view,
    struct collection_cursor *cursor, uint32_t count_max, struct buffer *chunk,
    struct error *err)
{
	const uint8_t *first = view->packed.elements.data + cursor->next;
	struct slice rest = slice_of(first, cursor->end - cursor->next);
	struct element element;

	for (uint32_t i = 0; i < count_max && rest.size > 0 &&
	     (size_t)(rest.data - first) < CHUNK_BYTES;
	     i++)
		if (!element_take(&rest, view->type, &element))
			return error_set(err, STATUS_CORRUPT,
			    "some elements of the value cannot be read");
	buffer_append(chunk, first, (size_t)(rest.data - first));
	cursor->next += buffer_size(chunk);
	return STATUS_OK;
}

static enum status
read_tree(const struct collection_view *view, struct collection_cursor *cursor,
    uint32_t count_max, struct buffer *chunk, struct error *err)
{
	struct buckets buckets = view->buckets;
	const struct tree_nodes nodes = {
	    .context = &buckets, .get = buckets_get_node};
	const struct tree tree = large_tree(&buckets.large, &nodes);
	struct tree_range range = {.from = cursor->next, .end = cursor->end};
	struct chunk_writer writer = {.type = view->type, .chunk = chunk};

	if (range.end - range.from > count_max)
		range.end = range.from + count_max;
	if (tree_visit(&tree, &range, append_element, &writer, err) !=
	    STATUS_OK)
		return err->code;
	if (writer.count == 0)
		return error_set(
		    err, STATUS_CORRUPT, "some elements of the value are lost");
	cursor->next += writer.count;
	return STATUS_OK;
}

static void
read_ahead(const struct buckets *buckets, uint64_t hash)
{
	struct packed ignored;
	struct error err;

	for (uint32_t i = 0; i < READ_AHEAD_BUCKETS && hash <= UINT32_MAX;
	     i++) {
		(void)!buckets_open(buckets, (uint32_t)hash, &ignored, &err);
		hash = large_bucket_end(buckets->large.buckets, (uint32_t)hash);
	}
}

static enum status
read_buckets(const struct buckets *buckets, struct collection_cursor *cursor,
    uint32_t count_max, struct buffer *chunk, struct error *err)
{
	uint64_t hash = cursor->next;
	uint64_t count = 0;

	while (hash < cursor->end && count < count_max &&
	    buffer_size(chunk) < CHUNK_BYTES) {
		struct packed bucket;

		if (buckets_open(buckets, (uint32_t)hash, &bucket, err) !=
		    STATUS_OK) {
			if (err->code == STATUS_COLD)
				read_ahead(buckets, hash);
			return err->code;
		}
		if (large_has_deadlines(&buckets->large))
			(void)hash_fields_append(
			    chunk, VALUE_TIMED_HASH, bucket, 0);
		else
			buffer_append_slice(chunk, bucket.elements);
		/* An empty bucket costs a lookup too. */
		count += bucket.count > 0 ? bucket.count : 1;
		hash = large_bucket_end(buckets->large.buckets, (uint32_t)hash);
	}
	cursor->next = hash;
	return STATUS_OK;
}

enum status
collection_view_read(const struct collection_view *view,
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

enum status
collection_view_find(const struct collection_view *view, struct slice member,
    struct element *out, bool *found, struct error *err)
{
	struct buckets buckets = view->buckets;
	struct packed elements = view->packed;

	if (view->is_large && view->type == VALUE_SET)
		return buckets_find(&buckets, member, out, found, err);
	if (view->is_large && buckets.large.level > 0) {
		/* The buckets of a sorted set map its members to scores. */
		buckets.large.type = VALUE_HASH;
		return buckets_find(&buckets, member, out, found, err);
	}
	if (view->is_large)
		elements = (struct packed){
		    view->type, (uint32_t)view->count, buckets.large.root};
	*found = packed_find(&elements, member, out);
	return STATUS_OK;
}
