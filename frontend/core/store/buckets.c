#include "frontend/core/store/buckets.h"

#include "common/codec/integer.h"
#include "common/types/chunked_string.h"
#include "common/types/hash_fields.h"

/* Elements being collected, after the space reserved for their header. */
struct gathering {
	enum value_type type;
	uint32_t count;
	struct buffer *out;
};

/* Buckets to prefetch when one of them is not in memory. */
#define ASK_MAX 1024

/* Empty buckets that a random pick passes over. */
#define PICK_BUCKETS_MAX 2048

enum status
buckets_count_live(struct buckets *buckets, struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = buckets, .get = buckets_get_node};
	struct large *large = &buckets->large;
	uint64_t expired;

	if (!large_has_deadlines(large) || large->deadlines.counted_ms != 0)
		return STATUS_OK;
	if (hash_count_expired(large, &nodes, buckets->now_ms, &expired, err) !=
	    STATUS_OK)
		return err->code;
	large->count -= expired;
	large->deadlines.counted_ms = buckets->now_ms;
	return STATUS_OK;
}

enum status
buckets_visit_next_expiring(struct buckets *buckets, tree_visitor *visit,
    void *context, struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = buckets, .get = buckets_get_node};
	const struct large *large = &buckets->large;
	const struct tree tree = large_deadline_tree(large, &nodes);
	struct tree_range next = {0};

	if (hash_count_expired(
		large, &nodes, buckets->now_ms, &next.from, err) != STATUS_OK)
		return err->code;
	next.end = next.from + 1;
	return next.from == tree.count
	    ? STATUS_OK
	    : tree_visit(&tree, &next, visit, context, err);
}

enum status
buckets_open(const struct buckets *buckets, uint32_t bucket, struct packed *out,
    struct error *err)
{
	struct large_key key = large_bucket_key(buckets->large.version, bucket);
	struct slice value;
	bool found;

	*out = (struct packed){.type = buckets->large.type};
	if (buckets->get(buckets->context, large_key_slice(&key), &value,
		&found, err) != STATUS_OK)
		return err->code;
	if (found &&
	    (!packed_open(value, out) ||
		(out->type != buckets->large.type &&
		    value_type_stored(out->type) != buckets->large.type)))
		return error_set(err, STATUS_CORRUPT,
		    "some elements of the value cannot be read");
	return STATUS_OK;
}

enum status
buckets_find(const struct buckets *buckets, struct slice member,
    struct element *out, bool *found, struct error *err)
{
	const struct large *large = &buckets->large;
	struct packed packed;

	if (buckets_open(buckets,
		large_bucket(large->buckets, large_hash(large->seed, member)),
		&packed, err) != STATUS_OK)
		return err->code;
	*found = LIKELY(packed.type != VALUE_TIMED_HASH)
	    ? packed_find(&packed, member, out)
	    : packed_find_live(&packed, member, buckets->now_ms, out);
	return STATUS_OK;
}

void
buckets_prefetch(const struct buckets *buckets, uint64_t bucket)
{
	struct packed packed;
	struct error ignored;

	for (unsigned i = 0; i < ASK_MAX && bucket <= UINT32_MAX; i++) {
		bucket =
		    large_bucket_end(buckets->large.buckets, (uint32_t)bucket);
		if (bucket <= UINT32_MAX)
			(void)!buckets_open(
			    buckets, (uint32_t)bucket, &packed, &ignored);
	}
}

bool
buckets_pick_in(struct packed packed, struct rng *rng, struct element *out)
{
	uint64_t passed = packed.count == 0 ? 0 : rng_below(rng, packed.count);
	bool found;

	do
		found = packed_next(&packed, out);
	while (found && passed-- > 0);
	return found;
}

static bool
pick_live(
    struct packed fields, uint64_t now_ms, struct rng *rng, struct element *out)
{
	struct element field;
	uint64_t seen = 0;

	while (packed_next_live(&fields, now_ms, &field))
		if (rng_below(rng, ++seen) == 0)
			*out = field;
	return seen > 0;
}

enum status
buckets_pick(const struct buckets *buckets, struct rng *rng,
    struct element *out, bool *found, struct error *err)
{
	uint32_t count = buckets->large.buckets;
	uint32_t bucket = large_bucket(count, (uint32_t)(rng_next(rng) >> 32));
	/* Any number of buckets may have only expired fields. */
	uint32_t looks_max =
	    large_has_deadlines(&buckets->large) ? count : PICK_BUCKETS_MAX;

	*found = false;
	for (uint32_t i = 0; i < looks_max && !*found; i++) {
		struct packed packed;

		if (buckets_open(buckets, bucket, &packed, err) != STATUS_OK)
			return err->code;
		*found = packed.type == VALUE_TIMED_HASH
		    ? pick_live(packed, buckets->now_ms, rng, out)
		    : buckets_pick_in(packed, rng, out);
		bucket = (uint32_t)large_bucket_end(count, bucket);
	}
	return STATUS_OK;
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
	size_t size = element_size(gathering->type, element);

	(void)element_store(
	    buffer_reserve(gathering->out, size), gathering->type, element);
	buffer_commit(gathering->out, size);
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
	const struct large *large = &buckets->large;

	for (uint64_t at = 0; at <= UINT32_MAX;
	     at = large_bucket_end(large->buckets, (uint32_t)at)) {
		struct packed packed;

		if (buckets_open(buckets, (uint32_t)at, &packed, err) !=
		    STATUS_OK) {
			if (err->code == STATUS_COLD)
				buckets_prefetch(buckets, at);
			return err->code;
		}
		if (large_has_deadlines(large)) {
			gathering->count += hash_fields_append(gathering->out,
			    gathering->type, packed, buckets->now_ms);
			continue;
		}
		buffer_append_slice(gathering->out, packed.elements);
		gathering->count += packed.count;
	}
	return STATUS_OK;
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

static enum status
gather_string(
    const struct buckets *buckets, struct buffer *out, struct error *err)
{
	const struct chunked_string string = {.version = buckets->large.version,
	    .size = (size_t)buckets->large.bytes,
	    .context = buckets->context,
	    .get = buckets->get};

	return chunked_string_append(&string, out, err);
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
	return buckets->large.type == VALUE_CHUNKED_STRING
	    ? gather_string(buckets, out, err)
	    : gather_collection(buckets, out, err);
}

void
buckets_gather_inline(
    const struct buckets *buckets, struct slice value, struct buffer *out)
{
	struct gathering gathering = begin_gathering(
	    buckets->keeps_deadlines ? VALUE_TIMED_HASH : VALUE_HASH,
	    value.size, out);
	struct packed fields = {0};

	(void)packed_open(value, &fields);
	gathering.count =
	    hash_fields_append(out, gathering.type, fields, buckets->now_ms);
	finish_gathering(&gathering);
}
