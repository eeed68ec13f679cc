#include "common/engine/apply/hashes/large_buckets.h"

#include "common/base/arena_mark.h"
#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/base/limits.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/members.h"
#include "common/engine/apply/hashes/bucket_order.h"
#include "common/engine/apply/hashes/bucket_resize.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/collections/large_nodes.h"
#include "common/engine/apply/collections/part_prefetch.h"
#include "common/engine/apply/write_set.h"

/* A cut leaves room for more elements. Part of the format. */
#define CUT_PIECE_BYTES (VALUE_BYTES_MAX / 2)

/* A smaller bucket is not worth a second pass. Part of the format. */
#define UNCHARGED_REMOVAL_BYTES_MIN (64u << 10)

/*
 * The charge for a bucket that is searched but not copied: a fixed size, and a
 * share of its own. That bounds the time. Part of the format.
 */
#define SEARCH_BYTES 1024u
#define SEARCH_SHARE 64u

static struct part_id
part_of(const struct bucket_change *change, uint32_t bucket)
{
	return (struct part_id){change->large.version, bucket};
}

enum status
large_buckets_read(const struct bucket_change *change, uint32_t bucket,
    struct slice *value, struct error *err)
{
	return large_part_read(
	    change->step->evaluation, part_of(change, bucket), value, err);
}

/* The cuts must outlast the rewinds of the step's memory. */
void
large_buckets_add_cut(struct bucket_change *change, uint32_t cut)
{
	change->large.cuts = bucket_cuts_add(change->large.cuts, cut,
	    write_set_memory(change->step->evaluation->writes));
}

void
large_buckets_remove_cut(struct bucket_change *change, uint32_t cut)
{
	if (UNLIKELY(change->large.cuts.size > 0))
		change->large.cuts = bucket_cuts_remove(change->large.cuts, cut,
		    write_set_memory(change->step->evaluation->writes));
}

/* Returns false, and writes nothing, if all elements have the same hash. */
static __attribute__((noinline)) bool
cut_bucket(struct bucket_change *change, uint32_t bucket, struct packed value)
{
	const size_t old_cut_bytes = change->large.cuts.size;
	struct bucket_change sparse = *change;
	const struct bucket_element *sorted;
	size_t size = 0;
	uint32_t count;
	uint64_t end;

	if (bucket < large_sparse_end(&change->large))
		return false;
	end = large_bucket_after(&change->large, bucket);
	/* An element's sparse bucket is the last possible cut before it. */
	sparse.large.sparse_buckets = BUCKETS_MAX;
	sorted = large_buckets_sort(&sparse, value, &count);
	for (uint32_t i = 0; i < count; i++) {
		size_t more = element_size(value.type, &sorted[i].element);
		uint32_t cut = sorted[i].bucket;

		/* A damaged bucket may have elements of other buckets. */
		if (cut < bucket || cut >= end)
			continue;
		if (size > 0 && size + more > CUT_PIECE_BYTES &&
		    cut > sorted[i - 1].bucket) {
			large_buckets_add_cut(change, cut);
			size = 0;
		}
		size += more;
	}
	if (change->large.cuts.size == old_cut_bytes)
		return false;
	large_buckets_distribute(change, value, bucket, end);
	return true;
}

static bool
needs_cut(const struct bucket_change *change, size_t size)
{
	return UNLIKELY(size > VALUE_BYTES_MAX) &&
	    change->step->evaluation->has_v4_limits;
}

void
large_buckets_write(struct bucket_change *change, uint32_t bucket,
    struct slice value, bool was_there)
{
	if (needs_cut(change, value.size) &&
	    cut_bucket(change, bucket, large_buckets_open(change, value)))
		return;
	if (value.size > 0) {
		large_part_put(change->step, part_of(change, bucket),
		    change->large.type, value);
		return;
	}
	large_buckets_remove_cut(change, bucket);
	if (was_there)
		large_part_delete(change->step, part_of(change, bucket));
}

void
large_buckets_edit(struct bucket_change *change, uint32_t bucket,
    const struct inline_value *value)
{
	const struct row_edit *edit = value->edit;
	struct row_header header;

	if (value->count == 0) {
		large_buckets_write(
		    change, bucket, SLICE_EMPTY, edit->row.size > 0);
		return;
	}
	header = row_header_packed(value->encoding, value->count);
	if (needs_cut(change, header.size + row_edit_size(edit)))
		large_buckets_write(change, bucket,
		    row_edit_pack(edit, value->encoding, value->count,
			change->step->memory),
		    true);
	else
		large_part_edit(change->step, part_of(change, bucket),
		    change->large.type, header, edit);
}

struct bucket_row
bucket_row_begin(const struct bucket_change *change, size_t size_max)
{
	uint8_t *bytes =
	    arena_new(change->step->memory, PACKED_HEAD_BYTES_MAX + size_max);

	return (struct bucket_row){.bytes = bytes + PACKED_HEAD_BYTES_MAX};
}

void
bucket_row_add(const struct bucket_change *change, struct bucket_row *row,
    const struct element *element)
{
	row->size +=
	    element_store(row->bytes + row->size, change->large.type, element);
	row->count++;
}

void
bucket_row_add_all(struct bucket_row *row, const struct packed *elements)
{
	if (elements->elements.size > 0)
		memcpy(row->bytes + row->size, elements->elements.data,
		    elements->elements.size);
	row->size += elements->elements.size;
	row->count += elements->count;
}

static struct slice
bucket_row_finish(
    const struct bucket_change *change, const struct bucket_row *row)
{
	return packed_finish(
	    row->bytes, row->size, change->large.type, row->count);
}

struct slice
bucket_row_encode(const struct bucket_change *change, enum value_type encoding,
    const struct bucket_row *row)
{
	const struct packed bucket = {
	    encoding, row->count, slice_of(row->bytes, row->size)};

	if (encoding == VALUE_TIMED_HASH &&
	    hash_fields_next_deadline(bucket, 0) == 0)
		return hash_fields_convert(
		    bucket, VALUE_HASH, 0, change->step->memory);
	return packed_finish(row->bytes, row->size, encoding, row->count);
}

void
large_buckets_distribute(struct bucket_change *change, struct packed value,
    uint64_t start, uint64_t end)
{
	uint32_t count;
	const struct bucket_element *sorted =
	    large_buckets_sort(change, value, &count);

	for (uint32_t i = 0; i < count;) {
		uint32_t bucket = sorted[i].bucket;
		struct bucket_row row;
		size_t size = 0;
		uint32_t next = i;

		for (; next < count && sorted[next].bucket == bucket; next++)
			size += element_size(value.type, &sorted[next].element);
		row = bucket_row_begin(change, size);
		for (; i < next; i++)
			bucket_row_add(change, &row, &sorted[i].element);
		/* The strays of a damaged bucket must not replace another. */
		if (bucket >= start && bucket < end)
			large_buckets_write(change, bucket,
			    bucket_row_encode(change, value.type, &row), false);
	}
}

void
large_buckets_make(struct bucket_change *change, struct packed value)
{
	change->large.count = value.count;
	change->large.bytes = value.elements.size;
	change->large.buckets = large_buckets(value.count, value.elements.size);
	large_buckets_distribute(change, value, 0, UINT64_MAX);
}

/*
 * Whether a bucket would get more than it may have. That is seen before memory
 * is taken for it.
 */
static bool
is_overfull(
    const struct bucket_change *change, struct slice value, struct slice list)
{
	size_t size = list.size + PACKED_HEAD_BYTES_MAX;
	struct element element;
	struct element found;
	struct packed named;
	struct packed rest;

	if (value.size + size <= VALUE_BYTES_MAX || !elements_add_bytes(list))
		return false;
	rest = large_buckets_open(change, value);
	named = elements_named(list);
	while (packed_next(&rest, &element))
		if (!packed_find(&named, element.member, &found))
			size += element_size(rest.type, &element);
	return size > VALUE_BYTES_MAX;
}

/*
 * Returns the old bytes of a bucket that count as rewritten. An HDEL of a few
 * huge values must not be refused for the size of those values.
 */
static size_t
charged_bytes(
    const struct bucket_change *change, struct slice old, struct slice mutation)
{
	struct element element;
	struct members names;
	struct packed rest;
	size_t size = old.size;
	uint32_t count = 0;
	bool is_new;

	if (LIKELY(size < UNCHARGED_REMOVAL_BYTES_MIN) ||
	    !change->step->evaluation->has_v4_limits ||
	    elements_mutation_op(mutation) != ELEMENTS_REMOVE)
		return size;
	for (rest = elements_named(mutation); packed_next(&rest, &element);)
		count++;
	members_init(&names, change->step->memory, count);
	for (rest = elements_named(mutation); packed_next(&rest, &element);)
		(void)members_add(&names, element.member, &is_new);
	for (rest = large_buckets_open(change, old);
	     packed_next(&rest, &element);)
		if (members_find(&names, element.member) != MEMBER_NONE)
			size -= element_size(rest.type, &element);
	return size;
}

size_t
large_buckets_edit_cost(const struct bucket_change *change, uint32_t bucket,
    struct slice old, const struct inline_value *value)
{
	const struct evaluation *evaluation = change->step->evaluation;
	size_t size = value != NULL ? inline_value_size(value) : old.size;
	size_t uncopied =
	    SEARCH_BYTES + size / SEARCH_SHARE + u64_excess(size, old.size);

	if (LIKELY(size <= uncopied) || !evaluation->has_v4_limits)
		return size;
	if (value == NULL)
		return uncopied;
	/* Each change of the header length is a copy, and may alternate. */
	if (size - row_edit_size(value->edit) <
	    old.size - value->edit->row.size)
		return size;
	return large_part_is_group_copy(evaluation, part_of(change, bucket))
	    ? uncopied
	    : size;
}

enum status
large_buckets_change_one(struct bucket_change *change, uint32_t bucket,
    struct slice list, struct elements_edit *edit, enum group_result *result,
    struct error *err)
{
	struct step *step = change->step;
	struct packed before;
	struct slice old;
	bool overflows;

	if (large_buckets_read(change, bucket, &old, err) != STATUS_OK)
		return err->code;
	overflows = is_overfull(change, old, list);
	if (overflows && !step->evaluation->has_v4_limits) {
		step->reply.reason = ELEMENTS_TOO_LARGE;
		*result = GROUP_REFUSED;
		return STATUS_OK;
	}
	/* Like a split, a cut is not charged for the elements that it moves. */
	*result = step_expand(step,
	    elements_result_bytes_max(
		list, overflows ? 0 : charged_bytes(change, old, list)));
	if (*result != GROUP_APPLIED)
		return STATUS_OK;
	if (elements_plan(list, change->large.type, old.size > 0 ? &old : NULL,
		step->memory, edit) != ELEMENTS_APPLIED) {
		step->reply.reason = edit->reason;
		*result = GROUP_REFUSED;
		return STATUS_OK;
	}
	if (!edit->is_change)
		return STATUS_OK;
	before = large_buckets_open(change, old);
	change->large.count += edit->count - (uint64_t)before.count;
	change->removed_count += u64_excess(before.count, edit->count);
	change->large.bytes +=
	    (edit->count > 0 ? row_edit_size(&edit->change) : 0) -
	    (uint64_t)before.elements.size;
	large_buckets_edit(change, bucket,
	    &(struct inline_value){
		change->large.type, edit->count, &edit->change});
	return STATUS_OK;
}

struct bucket_element *
large_buckets_sort(
    const struct bucket_change *change, struct packed rest, uint32_t *count)
{
	struct packed named = rest;
	struct element element;
	struct bucket_element *sorted;
	struct bucket_place *places;
	struct element *elements;

	for (*count = 0; packed_next(&named, &element); ++*count)
		continue;
	sorted = arena_new(
	    change->step->memory, (*count + (size_t)1) * sizeof(*sorted));
	elements = mem_resize(
	    NULL, (*count + (size_t)1) * (sizeof(*elements) + sizeof(*places)));
	places = (struct bucket_place *)(elements + *count);
	for (uint32_t i = 0; i < *count && packed_next(&rest, &elements[i]);
	     i++)
		places[i] = (struct bucket_place){
		    large_bucket_of(&change->large, elements[i].member), i};
	bucket_order_sort(places, *count);
	for (uint32_t i = 0; i < *count; i++)
		sorted[i] = (struct bucket_element){
		    places[i].bucket, elements[places[i].number]};
	mem_free(elements);
	return sorted;
}

void
large_buckets_reply(
    struct bucket_replies *replies, bool reads, struct slice reply)
{
	struct packed packed = {0};
	uint64_t count = 0;

	if (!reads) {
		(void)varint_take(&reply, &count);
		replies->count += count;
	} else if (packed_open(reply, &packed)) {
		buffer_append_slice(&replies->elements, packed.elements);
		replies->element_count += packed.count;
	}
}

struct slice
large_buckets_finish(const struct bucket_change *change,
    const struct bucket_replies *replies, bool reads)
{
	struct slice elements = buffer_slice(&replies->elements);
	struct bucket_row row =
	    bucket_row_begin(change, elements.size + VARINT_BYTES_MAX);

	if (!reads)
		return slice_of(
		    row.bytes, varint_store(row.bytes, replies->count));
	if (elements.size > 0)
		memcpy(row.bytes, elements.data, elements.size);
	row.size = elements.size;
	row.count = replies->element_count;
	return bucket_row_finish(change, &row);
}

/*
 * Applies the part for one bucket, or for several after a split: two large
 * elements may not fit in one.
 */
static enum status
change_part(struct bucket_change *change, uint32_t bucket, struct slice part,
    struct elements_edit *edit, enum group_result *result, struct error *err)
{
	if (large_buckets_change_one(change, bucket, part, edit, result, err) !=
	    STATUS_OK)
		return err->code;
	if (!bucket_resize_may_double(change, *result))
		return STATUS_OK;
	*result = GROUP_APPLIED;
	if (bucket_resize_double(change, err) != STATUS_OK ||
	    large_buckets_change(change, part, result, err) != STATUS_OK)
		return err->code;
	edit->is_change = change->step->reply.affected;
	edit->reply = change->step->reply.old;
	return STATUS_OK;
}

/* Applies the elements of a mutation bucket by bucket. */
static enum status
change_sorted(struct bucket_change *change, struct slice list,
    struct bucket_replies *replies, enum group_result *result,
    struct error *err)
{
	enum elements_op op = elements_mutation_op(list);
	struct buffer part = {0};
	enum status status = STATUS_OK;
	uint32_t count;
	const struct bucket_element *sorted =
	    large_buckets_sort(change, elements_named(list), &count);
	const struct arena_mark mark = arena_mark(change->step->memory);

	for (uint32_t i = 0;
	     i < count && status == STATUS_OK && *result == GROUP_APPLIED;) {
		uint32_t bucket = sorted[i].bucket;
		struct elements_edit edit;

		buffer_clear(&part, SIZE_MAX);
		elements_begin(&part, op, change->large.type);
		for (; i < count && sorted[i].bucket == bucket; i++)
			elements_add(&part, sorted[i].element.member,
			    sorted[i].element.value);
		status = change_part(
		    change, bucket, buffer_slice(&part), &edit, result, err);
		if (status == STATUS_OK && *result == GROUP_APPLIED) {
			change->step->reply.affected |= edit.is_change;
			large_buckets_reply(
			    replies, op == ELEMENTS_READ, edit.reply);
		}
		arena_rewind(change->step->memory, &mark);
	}
	buffer_deinit(&part);
	return status;
}

/* Returns true, and the bucket, if the mutation has just one element. */
static bool
find_only_bucket(
    const struct bucket_change *change, struct slice list, uint32_t *bucket)
{
	struct packed named = elements_named(list);
	struct element element;

	if (!packed_next(&named, &element) || named.elements.size > 0)
		return false;
	*bucket = large_bucket_of(&change->large, element.member);
	return true;
}

enum status
large_buckets_change(struct bucket_change *change, struct slice list,
    enum group_result *result, struct error *err)
{
	struct reply_command *reply = &change->step->reply;
	struct bucket_replies replies = {0};
	enum status status;
	uint32_t bucket;

	if (find_only_bucket(change, list, &bucket)) {
		struct elements_edit edit;

		status = change_part(change, bucket, list, &edit, result, err);
		if (status == STATUS_OK && *result == GROUP_APPLIED) {
			reply->affected |= edit.is_change;
			reply->old = edit.reply;
			return STATUS_OK;
		}
	} else {
		part_prefetch_buckets(change->step->evaluation, &change->large,
		    elements_named(list));
		status = change_sorted(change, list, &replies, result, err);
	}
	reply->old = large_buckets_finish(
	    change, &replies, elements_mutation_op(list) == ELEMENTS_READ);
	buffer_deinit(&replies.elements);
	return status;
}
