#include "common/engine/reader/buckets.h"

#include "common/engine/types/hash_fields.h"
#include "common/engine/reader/sparse_scan.h"

/* Elements being collected, after the space reserved for their header. */
struct gathering {
	enum value_type type;
	uint32_t count;
	struct buffer *out;
};

/* Buckets to prefetch when one of them is not in memory. */
#define ASK_MAX 1024

enum status
buckets_open(const struct buckets *buckets, uint32_t bucket, struct packed *out,
    struct error *err)
{
	struct large_key key = large_bucket_key(buckets->large.version, bucket);
	enum value_type type = type_layout(buckets->large.type)->bucket_type;
	struct slice value;
	bool found;

	*out = (struct packed){.type = type};
	if (buckets->get(buckets->context, large_key_slice(&key), &value,
		&found, err) != STATUS_OK)
		return err->code;
	if (found &&
	    (!packed_open(value, out) ||
		(out->type != type && value_type_stored(out->type) != type)))
		return error_set(err, STATUS_CORRUPT,
		    "some elements of the value cannot be read");
	return STATUS_OK;
}

enum status
buckets_read_page(const struct buckets *buckets,
    const struct page_request *request, struct bucket_page *out,
    struct error *err)
{
	uint32_t bucket;

	if (request->cursor < large_sparse_end(&buckets->large))
		return sparse_scan_page(buckets, request, out, err);
	bucket = large_bucket_at(&buckets->large, request->cursor);
	out->next = request->is_reverse
	    ? bucket
	    : large_bucket_after(&buckets->large, bucket);
	out->lookups = 1;
	return buckets_open(buckets, bucket, &out->elements, err);
}

void
buckets_prefetch(const struct buckets *buckets, uint32_t cursor)
{
	uint64_t bucket = large_bucket_at(&buckets->large, cursor);
	struct packed packed;
	struct error ignored;

	if (cursor < large_sparse_end(&buckets->large)) {
		sparse_scan_prefetch(buckets, cursor);
		return;
	}
	for (unsigned i = 0; i < ASK_MAX && bucket <= UINT32_MAX; i++) {
		bucket = large_bucket_after(&buckets->large, (uint32_t)bucket);
		if (bucket <= UINT32_MAX)
			(void)!buckets_open(
			    buckets, (uint32_t)bucket, &packed, &ignored);
	}
}

enum status
buckets_get_node(
    void *context, uint32_t number, struct slice *node, struct error *err)
{
	const struct buckets *buckets = context;
	struct large_key key = large_node_key(buckets->large.version, number);
	bool found;

	if (buckets->get(buckets->context, large_key_slice(&key), node, &found,
		err) != STATUS_OK)
		return err->code;
	return found ? STATUS_OK
		     : error_set(err, STATUS_CORRUPT,
			   "some elements of the value are lost");
}

static bool
gather_element(void *context, uint64_t rank, const struct element *element)
{
	struct gathering *gathering = context;

	element_append(gathering->out, gathering->type, element);
	gathering->count++;
	return true;
}

/* Those of a tree, in their order. */
static enum status
gather_nodes(const struct buckets *buckets, struct gathering *gathering,
    struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = (void *)(uintptr_t)buckets, .get = buckets_get_node};
	struct tree tree = large_tree(&buckets->large, &nodes);
	const struct tree_range all = {.end = tree.count};
	struct arena memory = {0};
	enum status status;

	/* These are borrowed until the next look. */
	tree.root = arena_dup(&memory, tree.root);
	tree.first.row = arena_dup(&memory, tree.first.row);
	tree.last.row = arena_dup(&memory, tree.last.row);
	status = tree_visit(&tree, &all, gather_element, gathering, err);
	arena_deinit(&memory);
	return status;
}

static enum status
gather_buckets(const struct buckets *buckets, struct gathering *gathering,
    struct error *err)
{
	struct buffer memory = {0};
	struct page_request request = {.count_max = PAGE_FIELDS_MAX,
	    .bytes_max = PAGE_FIELD_BYTES_MAX,
	    .memory = &memory};
	struct bucket_page page = {0};
	enum status status = STATUS_OK;
	struct buckets kept = *buckets;
	struct buffer cuts = {0};

	/* The cuts are borrowed only until the next lookup. */
	buffer_append_slice(&cuts, buckets->large.cuts);
	kept.large.cuts = buffer_slice(&cuts);
	while (page.next <= UINT32_MAX) {
		request.cursor = (uint32_t)page.next;
		status = buckets_read_page(&kept, &request, &page, err);
		if (status != STATUS_OK)
			break;
		if (large_has_deadlines(&buckets->large)) {
			gathering->count += hash_fields_append(gathering->out,
			    gathering->type, page.elements, buckets->now_ms);
			continue;
		}
		buffer_append_slice(gathering->out, page.elements.elements);
		gathering->count += page.elements.count;
	}
	if (status == STATUS_COLD)
		buckets_prefetch(&kept, request.cursor);
	buffer_deinit(&cuts);
	buffer_deinit(&memory);
	return status;
}

/* Reserves room for the header, which is known last. */
static struct gathering
begin_gathering(enum value_type type, size_t size, struct buffer *out)
{
	(void)buffer_reserve(out, PACKED_HEAD_BYTES_MAX + size);
	buffer_commit(out, PACKED_HEAD_BYTES_MAX);
	return (struct gathering){.type = type, .out = out};
}

static void
finish_gathering(const struct gathering *gathering)
{
	struct buffer *out = gathering->out;
	struct slice all =
	    packed_finish(out->data + out->start + PACKED_HEAD_BYTES_MAX,
		buffer_size(out) - PACKED_HEAD_BYTES_MAX, gathering->type,
		gathering->count);

	out->start = all.size == 0 ? out->end : (size_t)(all.data - out->data);
}

struct chunked_string
buckets_string(const struct buckets *buckets)
{
	return (struct chunked_string){.version = buckets->large.version,
	    .size = (size_t)buckets->large.bytes,
	    .is_detached = buckets->large.is_detached,
	    .context = buckets->context,
	    .get = buckets->get};
}

static enum status
gather_collection(
    const struct buckets *buckets, struct buffer *out, struct error *err)
{
	const struct large *large = &buckets->large;
	bool is_timed = buckets->keeps_deadlines && large_has_deadlines(large);
	struct gathering gathering =
	    begin_gathering(is_timed ? VALUE_TIMED_HASH : large->type,
		(size_t)large->bytes, out);

	if ((value_type_is_ordered(large->type)
		    ? gather_nodes
		    : gather_buckets)(buckets, &gathering, err) != STATUS_OK)
		return err->code;
	finish_gathering(&gathering);
	return STATUS_OK;
}

enum status
buckets_gather(
    const struct buckets *buckets, struct buffer *out, struct error *err)
{
	const struct chunked_string string = buckets_string(buckets);

	return value_type_is_bytes(buckets->large.type)
	    ? chunked_string_append(&string, out, err)
	    : gather_collection(buckets, out, err);
}

void
buckets_gather_inline(
    const struct buckets *buckets, struct packed fields, struct buffer *out)
{
	struct gathering gathering = begin_gathering(
	    buckets->keeps_deadlines ? VALUE_TIMED_HASH : VALUE_HASH,
	    fields.elements.size, out);

	gathering.count =
	    hash_fields_append(out, gathering.type, fields, buckets->now_ms);
	finish_gathering(&gathering);
}
