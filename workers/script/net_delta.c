/*
 * The difference between a large collection in the snapshot and in the overlay.
 * Its cost depends on what the scripts changed, not on the collection's size.
 *
 * For hashes, sets and sorted sets, the written buckets are compared with their
 * old versions. Lists and streams have a delta only if just their ends changed.
 * No command of a delta empties the collection, which would lose its deadline.
 */
#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/tree_splice.h"
#include "workers/script/mutation_writer.h"
#include "workers/script/net_change.h"
#include "workers/script/overlay_private.h"

/* The parts of a collection that the overlay has written or deleted. */
struct written_parts {
	uint64_t node_count;
	uint64_t bytes;
};

/* The elements at both ends of a list that may have been pushed. */
struct list_ends {
	uint64_t left;
	uint64_t right;
};

/* One direction of the comparison of buckets. */
struct comparison {
	struct buckets from; /* has the elements to report */
	struct buckets to;
	bool compares_values;
	bool is_timed; /* differences are reported with their deadlines */
	struct buffer from_bucket;
	struct buffer to_bucket;
	struct buffer other_bucket;
	struct arena copies;
	struct buffer differences; /* an array of struct element */
	enum status status;
	struct error *err;
};

static bool
is_node(uint32_t part)
{
	return part % 2 != 0;
}

static void
visit_parts(const struct net_change *change,
    void (*visit)(void *context, const struct overlay_key *key), void *context)
{
	uint64_t version = change->after.large.version;
	const struct large_key start = large_bucket_key(version, 0);
	const struct large_key end = large_owner_key(version + 1);
	const struct key_range range = {
	    large_key_slice(&start), large_key_slice(&end)};

	overlay_index_visit(
	    change->overlay, ELEMENTS_DATABASE, &range, visit, context);
}

static void
count_part(void *context, const struct overlay_key *key)
{
	struct written_parts *parts = context;
	uint32_t number;

	if (!large_bucket_take(key->name, &number))
		return;
	parts->node_count += is_node(number);
	parts->bytes += overlay_key_value(key).size;
}

/* Returns false unless an element of the snapshot is left between the ends. */
static bool
find_list_ends(const struct net_change *change, struct list_ends *out)
{
	const struct list_past *before = &change->before.large.past;
	const struct list_past *after = &change->after.large.past;

	out->left = after->pushed_left - before->pushed_left;
	out->right = after->pushed_right - before->pushed_right;
	return after->middle == before->middle &&
	    out->left + out->right < change->after.large.count;
}

bool
net_delta_estimate(const struct net_change *change, uint64_t *cost_bytes)
{
	const struct large *before = &change->before.large;
	const struct large *after = &change->after.large;
	struct written_parts parts = {0};
	struct list_ends ends;

	visit_parts(change, count_part, &parts);
	/* An element is carried by a command, and then written to its part. */
	*cost_bytes = 2 * parts.bytes;
	if (after->type == VALUE_LIST) {
		if (!find_list_ends(change, &ends))
			return false;
		*cost_bytes +=
		    (ends.left + ends.right) * (after->bytes / after->count);
		return true;
	}
	if (!large_has_buckets(after->type))
		return !change->key->has_middle_edit && !change->key->is_copied;
	/* Each changed leaf rewrites its path from the root. */
	*cost_bytes +=
	    parts.node_count * after->level * TREE_NODE_BYTES_MAX / 2;
	if (before->bytes > after->bytes)
		*cost_bytes += before->bytes - after->bytes;
	return true;
}

/* Hashes, sets and sorted sets */

/* The buckets of a sorted set are those of a hash from members to scores. */
static struct buckets
hash_of(const struct buckets *buckets)
{
	struct buckets hash = *buckets;

	if (hash.large.type == VALUE_SORTED_SET)
		hash.large.type = VALUE_HASH;
	return hash;
}

/* Opens a copy of the bucket, because the next lookup invalidates it. */
static enum status
copy_bucket(const struct comparison *comparison, const struct buckets *buckets,
    uint32_t bucket, struct buffer *copy, struct packed *out)
{
	if (buckets_open(buckets, bucket, out, comparison->err) != STATUS_OK)
		return comparison->err->code;
	buffer_clear(copy, SIZE_MAX);
	if (comparison->is_timed) {
		(void)hash_fields_append(copy, VALUE_TIMED_HASH, *out, 0);
		out->type = VALUE_TIMED_HASH;
	} else {
		buffer_append_slice(copy, out->elements);
	}
	out->elements = buffer_slice(copy);
	return STATUS_OK;
}

/* A split or a join may have moved the member to another bucket. */
static enum status
find_moved(struct comparison *comparison, struct slice member,
    struct element *out, bool *found)
{
	const struct large *large = &comparison->to.large;
	struct packed bucket;

	if (copy_bucket(comparison, &comparison->to,
		large_bucket_of(large, member), &comparison->other_bucket,
		&bucket) != STATUS_OK)
		return comparison->err->code;
	*found = packed_find(&bucket, member, out);
	return STATUS_OK;
}

static enum status
compare_bucket(struct comparison *comparison, uint32_t bucket)
{
	struct error *err = comparison->err;
	struct element element;
	struct element other;
	struct packed from;
	struct packed to;

	if (copy_bucket(comparison, &comparison->from, bucket,
		&comparison->from_bucket, &from) != STATUS_OK ||
	    copy_bucket(comparison, &comparison->to, bucket,
		&comparison->to_bucket, &to) != STATUS_OK)
		return err->code;
	while (packed_next(&from, &element)) {
		bool found = packed_find(&to, element.member, &other);

		if (!found &&
		    find_moved(comparison, element.member, &other, &found) !=
			STATUS_OK)
			return err->code;
		if (found &&
		    (!comparison->compares_values ||
			slice_equal(element.value, other.value)))
			continue;
		element.member = arena_dup(&comparison->copies, element.member);
		element.value = arena_dup(&comparison->copies, element.value);
		buffer_append(
		    &comparison->differences, &element, sizeof(element));
	}
	if (comparison->copies.size_bytes > BATCH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
	return STATUS_OK;
}

static void
on_part(void *context, const struct overlay_key *key)
{
	struct comparison *comparison = context;
	uint32_t number;

	if (comparison->status == STATUS_OK &&
	    large_bucket_take(key->name, &number) && !is_node(number))
		comparison->status = compare_bucket(comparison, number);
}

/* Adds the new and changed elements, or the removed ones. */
static enum status
add_differences(const struct net_change *change, bool removes,
    struct mutation_writer *writer, struct error *err)
{
	enum value_type type = change->after.large.type;
	struct comparison comparison = {
	    .from = hash_of(removes ? &change->before : &change->after),
	    .to = hash_of(removes ? &change->after : &change->before),
	    .compares_values = !removes,
	    .is_timed = large_has_deadlines(&change->before.large) ||
		large_has_deadlines(&change->after.large),
	    .err = err};
	struct buffer *header = mutation_writer_begin(writer);
	struct element *elements;
	size_t count;

	visit_parts(change, on_part, &comparison);
	elements = (void *)comparison.differences.data;
	count = buffer_size(&comparison.differences) / sizeof(*elements);
	if (type == VALUE_SORTED_SET) {
		/* In this order each leaf is rewritten once. */
		sorted_set_sort(elements, count);
		ordered_begin(header,
		    &(struct ordered_change){.type = type,
			.op = removes ? ORDERED_REMOVE : ORDERED_PUT});
	} else if (comparison.is_timed && !removes) {
		elements_begin(header, ELEMENTS_PUT, VALUE_TIMED_HASH);
	} else {
		elements_begin(
		    header, removes ? ELEMENTS_REMOVE : ELEMENTS_PUT, type);
	}
	for (size_t i = 0; i < count; i++)
		mutation_writer_add(writer, &elements[i]);
	buffer_deinit(&comparison.from_bucket);
	buffer_deinit(&comparison.to_bucket);
	buffer_deinit(&comparison.other_bucket);
	buffer_deinit(&comparison.differences);
	arena_deinit(&comparison.copies);
	return comparison.status;
}

/* Lists and streams */

static bool
add_element(void *context, uint64_t rank, const struct element *element)
{
	struct mutation_writer *writer = context;

	mutation_writer_add(writer, element);
	return writer->has_room;
}

static enum status
add_pushes(const struct tree *tree, const struct tree_range *range,
    uint32_t flags, struct mutation_writer *writer, struct error *err)
{
	if (range->from == range->end)
		return STATUS_OK;
	ordered_begin(mutation_writer_begin(writer),
	    &(struct ordered_change){
		.type = tree->type, .op = ORDERED_PUT, .flags = flags});
	return tree_visit(tree, range, add_element, writer, err);
}

static void
add_trim(const struct ordered_change *trim, struct mutation_writer *writer)
{
	struct buffer mutation = {0};

	ordered_begin(&mutation, trim);
	mutation_writer_add_whole(writer, buffer_slice(&mutation));
	buffer_deinit(&mutation);
}

/* LTRIM to the elements that are surely old, then LPUSH and RPUSH. */
static enum status
add_list_delta(const struct net_change *change, const struct tree *list,
    struct mutation_writer *writer, struct error *err)
{
	const struct large *before = &change->before.large;
	uint64_t popped =
	    change->after.large.past.popped_left - before->past.popped_left;
	struct list_ends ends;
	uint64_t kept;

	(void)find_list_ends(change, &ends);
	kept = list->count - ends.left - ends.right;
	if (kept < before->count)
		add_trim(&(struct ordered_change){.type = VALUE_LIST,
			     .op = ORDERED_CUT,
			     .first = (int64_t)popped,
			     .second = (int64_t)(popped + kept - 1)},
		    writer);
	if (add_pushes(list,
		&(struct tree_range){.end = ends.left, .is_backwards = true}, 0,
		writer, err) != STATUS_OK)
		return err->code;
	return add_pushes(list,
	    &(struct tree_range){.from = ends.left + kept, .end = list->count},
	    LIST_RIGHT, writer, err);
}

/* XADD of the new entries, XTRIM, and XSETID if some were added and trimmed. */
static enum status
add_stream_delta(const struct net_change *change, const struct tree *stream,
    struct mutation_writer *writer, struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = (void *)(uintptr_t)&change->before,
	    .get = buckets_get_node};
	const struct tree old = large_tree(&change->before.large, &nodes);
	struct tree_range added = {.end = stream_count(stream)};
	struct stream_state before;
	struct stream_state after;
	struct buffer mutation = {0};
	uint64_t added_count;

	if (stream_state_find(&old, &before, err) != STATUS_OK ||
	    stream_state_find(stream, &after, err) != STATUS_OK)
		return err->code;
	added_count = after.added - before.added;
	added.from = added_count < added.end ? added.end - added_count : 0;
	if (add_pushes(stream, &added, 0, writer, err) != STATUS_OK)
		return err->code;
	if (added.from < stream_count(&old))
		add_trim(&(struct ordered_change){.type = stream->type,
			     .op = ORDERED_CUT,
			     .flags = STREAM_BY_COUNT,
			     .first = (int64_t)added.end},
		    writer);
	if (added_count > added.end) {
		stream_state_restore(&after, &mutation);
		mutation_writer_add_whole(writer, buffer_slice(&mutation));
		buffer_deinit(&mutation);
	}
	return STATUS_OK;
}

enum status
net_delta_add(const struct net_change *change, struct mutation_writer *writer,
    struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = (void *)(uintptr_t)&change->after,
	    .get = buckets_get_node};
	struct tree tree;

	if (large_has_buckets(change->after.large.type))
		return add_differences(change, false, writer, err) == STATUS_OK
		    ? add_differences(change, true, writer, err)
		    : err->code;
	tree = large_tree(&change->after.large, &nodes);
	return tree.type == VALUE_LIST
	    ? add_list_delta(change, &tree, writer, err)
	    : add_stream_delta(change, &tree, writer, err);
}
