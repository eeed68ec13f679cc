#include "common/engine/apply/sorted_sets/member_scores.h"

#include "common/base/check.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/apply/hashes/bucket_merge.h"
#include "common/engine/apply/hashes/bucket_order.h"
#include "common/engine/apply/hashes/bucket_resize.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/collections/large_nodes.h"
#include "common/engine/apply/collections/part_prefetch.h"

/* Up to this many members of a bucket are searched without the table. */
#define FEW 4

/* The numbers of buckets are even. */
#define NO_BUCKET 1u

void
member_scores_hash(const struct ordered *value, struct bucket_change *out)
{
	out->step = value->step;
	out->splits = 0;
	out->removed_count = 0;
	out->large = value->large;
	out->large.type = VALUE_HASH;
	out->large.count = value->tree.count;
	out->large.bytes = value->bytes + value->tree.count;
}

static void
note_score(struct member_score *member, struct slice score,
    struct slice elements, uint32_t bucket)
{
	member->was_there = member->is_there = true;
	member->old = member->score = score_load(score);
	/* A damaged set may have the member twice, or in another bucket. */
	if (score.size == SCORE_BYTES && member->bucket == bucket &&
	    member->offset == 0)
		member->offset = (uint32_t)(score.data - elements.data);
}

/* Notes the scores that are among the elements of the root or of a bucket. */
static void
note_scores(struct member_scores *scores, const struct packed *elements,
    uint32_t bucket)
{
	struct slice rest = elements->elements;
	struct element element;

	if (scores->members.count == 1) {
		if (packed_find(elements, scores->list->member, &element))
			note_score(scores->list, element.value, rest, bucket);
		return;
	}
	while (element_take(&rest, elements->type, &element)) {
		uint32_t number =
		    members_find(&scores->members, element.member);

		if (number != MEMBER_NONE)
			note_score(&scores->list[number], element.value,
			    elements->elements, bucket);
	}
}

/* Sets scores->sorted. */
static void
sort(const struct ordered *value, struct member_scores *scores)
{
	const struct large *large = &value->large;
	uint32_t count = scores->members.count;
	struct bucket_place *places =
	    arena_new(value->step->memory, count * sizeof(*places));

	for (uint32_t i = 0; i < count; i++) {
		struct member_score *member = &scores->list[i];

		member->bucket = large_bucket_of(large, member->member);
		places[i] = (struct bucket_place){member->bucket, i};
	}
	bucket_order_sort(places, count);
	for (uint32_t i = 0; i < count; i++)
		scores->sorted[i] = &scores->list[places[i].number];
}

static enum status
read_bucket(const struct ordered *value, uint32_t bucket, struct packed *out,
    struct error *err)
{
	struct slice bytes;

	if (large_part_read(value->step->evaluation,
		(struct part_id){value->large.version, bucket}, &bytes,
		err) != STATUS_OK)
		return err->code;
	if (!packed_open(bytes, out))
		*out = (struct packed){0};
	out->type = VALUE_HASH;
	return STATUS_OK;
}

static enum status
find_in_hash(
    struct ordered *value, struct member_scores *scores, struct error *err)
{
	struct member_score *const *sorted = scores->sorted;

	for (uint32_t i = 0; i < scores->members.count; i++) {
		struct packed bucket;

		if (i > 0 && sorted[i]->bucket == sorted[i - 1]->bucket)
			continue;
		if (read_bucket(value, sorted[i]->bucket, &bucket, err) !=
		    STATUS_OK)
			return err->code;
		note_scores(scores, &bucket, sorted[i]->bucket);
	}
	return STATUS_OK;
}

/* Makes a table of the members in a row. */
static void
begin(struct ordered *value, struct slice elements, struct member_scores *out)
{
	struct arena *memory = value->step->memory;
	struct slice rest = elements;
	struct element element;
	uint32_t count = 0;
	bool is_new;

	for (; rest.size > 0 && element_take(&rest, VALUE_SORTED_SET, &element);
	     count++)
		continue;
	members_init(&out->members, memory, count);
	out->list = arena_new(memory,
	    count * (sizeof(*out->list) + sizeof(struct member_score *)));
	out->sorted = (struct member_score **)(out->list + count);
	while (elements.size > 0 &&
	    element_take(&elements, VALUE_SORTED_SET, &element)) {
		uint32_t number =
		    members_add(&out->members, element.member, &is_new);

		if (is_new)
			out->list[number] =
			    (struct member_score){.member = element.member};
	}
}

enum status
member_scores_find(struct ordered *value, struct slice elements,
    struct member_scores *out, struct error *err)
{
	begin(value, elements, out);
	if (value->was_large)
		sort(value, out);
	if (value->tree.level > 0) {
		if (out->members.count > 1)
			part_prefetch_buckets(value->step->evaluation,
			    &value->large,
			    (struct packed){
				VALUE_SORTED_SET, UINT32_MAX, elements});
		return find_in_hash(value, out, err);
	}
	note_scores(out,
	    &(struct packed){VALUE_SORTED_SET, UINT32_MAX, value->tree.root},
	    NO_BUCKET);
	return STATUS_OK;
}

enum status
member_scores_get(struct ordered *value, struct slice member,
    struct element *out, bool *found, struct error *err)
{
	struct packed elements = {
	    VALUE_SORTED_SET, UINT32_MAX, value->tree.root};

	if (value->tree.level > 0 &&
	    read_bucket(value, large_bucket_of(&value->large, member),
		&elements, err) != STATUS_OK) {
		value->nodes.has_failed = true;
		return err->code;
	}
	*found = packed_find(&elements, member, out);
	return STATUS_OK;
}

/* Writing */

static void
add(struct bucket_merge *merge, const struct member_score *member)
{
	uint8_t score[SCORE_BYTES];
	const struct element element = {
	    member->member, slice_of(score, sizeof(score))};

	score_store(score, member->score);
	bucket_merge_add(merge, &element);
}

/* Whether the member is one of those; a few are compared one by one. */
static const struct member_score *
find_among(const struct member_scores *scores,
    struct member_score *const *members, uint32_t count, struct slice member)
{
	uint32_t number;

	if (count <= FEW) {
		for (uint32_t i = 0; i < count; i++)
			if (slice_equal(members[i]->member, member))
				return members[i];
		return NULL;
	}
	number = members_find(&scores->members, member);
	return number == MEMBER_NONE ? NULL : &scores->list[number];
}

/* Edits the bucket where these members belong. */
static enum status
write_bucket(struct bucket_change *hash, const struct member_scores *scores,
    struct member_score *const *members, uint32_t count, struct error *err)
{
	struct bucket_merge merge;
	struct element element;
	size_t size = 0;
	uint32_t due = 0;

	for (uint32_t i = 0; i < count; i++) {
		size += members[i]->member.size + VARINT_BYTES_MAX + 1 +
		    SCORE_BYTES;
		due += members[i]->was_there;
	}
	if (bucket_merge_begin(&merge, hash, members[0]->bucket, size, err) !=
	    STATUS_OK)
		return err->code;
	while (due > 0 && bucket_merge_next(&merge, &element)) {
		const struct member_score *found =
		    find_among(scores, members, count, element.member);

		if (found == NULL)
			continue;
		due--;
		bucket_merge_remove(&merge);
		if (found->is_there)
			add(&merge, found);
	}
	for (uint32_t i = 0; i < count; i++)
		if (members[i]->is_there && !members[i]->was_there) {
			bucket_merge_skip_rest(&merge);
			add(&merge, members[i]);
		}
	bucket_merge_finish(&merge);
	return STATUS_OK;
}

/* Stores a member's new score over the old one. */
static enum status
overwrite_score(const struct ordered *value, struct bucket_change *hash,
    const struct member_score *member, struct error *err)
{
	uint8_t score[SCORE_BYTES];
	struct packed bucket;

	if (read_bucket(value, member->bucket, &bucket, err) != STATUS_OK)
		return err->code;
	if (bucket.elements.size < member->offset + (size_t)SCORE_BYTES)
		return tree_fail(err);
	score_store(score, member->score);
	large_buckets_edit(hash, member->bucket,
	    &(struct inline_value){VALUE_HASH, bucket.count,
		&(struct row_edit){bucket.elements, member->offset,
		    sizeof(score), slice_of(score, sizeof(score))}});
	return STATUS_OK;
}

static enum status
write_buckets(struct ordered *value, struct bucket_change *hash,
    const struct member_scores *scores, struct error *err)
{
	struct member_score *const *sorted = scores->sorted;
	const struct arena_mark mark = arena_mark(value->step->memory);
	uint32_t count = scores->members.count;

	for (uint32_t i = 0; i < count && value->result == GROUP_APPLIED;) {
		uint32_t first = i;
		bool changes = false;

		for (; i < count && sorted[i]->bucket == sorted[first]->bucket;
		     i++)
			changes |= member_score_is_changed(sorted[i]);
		if (!changes)
			continue;
		ordered_expand(value, BUCKET_BYTES);
		if ((i - first == 1 && sorted[first]->is_there &&
				sorted[first]->offset > 0
			    ? overwrite_score(value, hash, sorted[first], err)
			    : write_bucket(hash, scores, &sorted[first],
				  i - first, err)) != STATUS_OK)
			return err->code;
		if (i < count)
			arena_rewind(value->step->memory, &mark);
	}
	return value->result == GROUP_APPLIED ? bucket_resize_fit(hash, err)
					      : STATUS_OK;
}

/* Elements of the tree in a row, as the hash has them. */
struct copy {
	const struct bucket_change *hash;
	struct bucket_row row;
};

static bool
copy_element(void *context, uint64_t rank, const struct element *element)
{
	struct copy *copy = context;

	bucket_row_add(copy->hash, &copy->row, element);
	return true;
}

/* All members of a set that has become large go into a hash. */
static enum status
make(struct ordered *value, struct bucket_change *hash, struct error *err)
{
	const struct tree_range all = {.end = value->tree.count};
	struct copy copy = {
	    hash, bucket_row_begin(hash, (size_t)hash->large.bytes)};

	if (tree_visit(&value->tree, &all, copy_element, &copy, err) !=
	    STATUS_OK)
		return err->code;
	ordered_expand(value, copy.row.size);
	hash->large.seed = value->step->evaluation->seed;
	large_buckets_make(hash,
	    (struct packed){VALUE_HASH, copy.row.count,
		slice_of(copy.row.bytes, copy.row.size)});
	return STATUS_OK;
}

enum status
member_scores_write(struct ordered *value, const struct member_scores *scores,
    struct error *err)
{
	struct bucket_change hash;

	if (ordered_is_small(value) || value->tree.count == 0)
		return STATUS_OK;
	member_scores_hash(value, &hash);
	if ((value->was_large ? write_buckets(value, &hash, scores, err)
			      : make(value, &hash, err)) != STATUS_OK)
		return err->code;
	if (UNLIKELY(value->step->expansion->is_strict) &&
	    !value->step->evaluation->has_v4_limits &&
	    value->result == GROUP_APPLIED &&
	    bucket_resize_separate(&hash, err) != STATUS_OK)
		return err->code;
	value->large.seed = hash.large.seed;
	value->large.buckets = hash.large.buckets;
	value->large.cuts = hash.large.cuts;
	return STATUS_OK;
}
