#include "storaged/apply/member_scores.h"

#include <stdlib.h>

#include "common/base/check.h"
#include "common/types/sorted_set.h"
#include "storaged/apply/evaluate.h"
#include "storaged/apply/large_buckets.h"
#include "storaged/apply/large_entries.h"

/* Up to this many members of a bucket are searched without the table. */
#define FEW 4

struct bucket_change
member_scores_hash(const struct ordered *value)
{
	struct bucket_change change = {
	    .step = value->step, .large = value->large};

	change.large.type = VALUE_HASH;
	change.large.count = value->tree.count;
	change.large.bytes = value->bytes + value->tree.count;
	return change;
}

/* Notes the scores of elements in a row, of the set or of its hash. */
static void
note_scores(
    struct member_scores *scores, enum value_type type, struct slice elements)
{
	struct element element;

	while (element_take(&elements, type, &element)) {
		uint32_t number =
		    members_find(&scores->members, element.member);
		struct member_score *found;

		if (number == MEMBER_NONE)
			continue;
		found = &scores->list[number];
		found->was_there = found->is_there = true;
		found->old = found->score = score_load(element.value);
	}
}

static int
compare_buckets(const void *a, const void *b)
{
	const struct member_score *x = *(struct member_score *const *)a;
	const struct member_score *y = *(struct member_score *const *)b;

	if (x->bucket != y->bucket)
		return x->bucket < y->bucket ? -1 : 1;
	return x < y ? -1 : x > y;
}

static uint32_t
bucket_of(const struct bucket_change *hash, const struct member_score *member)
{
	return large_bucket(
	    hash->large.buckets, large_hash(hash->large.seed, member->member));
}

/* All members in the order of their buckets. */
static struct member_score **
sort(const struct bucket_change *hash, const struct member_scores *scores)
{
	uint32_t count = scores->members.count;
	struct member_score **sorted = arena_new(
	    hash->step->memory, (count + (size_t)1) * sizeof(*sorted));

	for (uint32_t i = 0; i < count; i++) {
		sorted[i] = &scores->list[i];
		sorted[i]->bucket = bucket_of(hash, sorted[i]);
	}
	if (count > 1)
		qsort(sorted, count, sizeof(struct member_score *),
		    compare_buckets);
	return sorted;
}

static enum status
find_in_hash(
    struct ordered *value, struct member_scores *scores, struct error *err)
{
	const struct bucket_change hash = member_scores_hash(value);
	struct member_score *const *sorted = sort(&hash, scores);
	uint32_t count = scores->members.count;

	for (uint32_t i = 0; i < count; i++) {
		struct packed bucket;
		struct slice key;
		struct slice found;

		if (i > 0 && sorted[i]->bucket == sorted[i - 1]->bucket)
			continue;
		if (large_buckets_read(&hash, sorted[i]->bucket, &key, &found,
			err) != STATUS_OK)
			return err->code;
		if (packed_open(found, &bucket))
			note_scores(scores, VALUE_HASH, bucket.elements);
	}
	return STATUS_OK;
}

/* The fast path for one member, as most commands have. */
static enum status
find_one_in_hash(
    struct ordered *value, struct member_scores *scores, struct error *err)
{
	const struct bucket_change hash = member_scores_hash(value);
	struct member_score *member = scores->list;
	struct element element;
	struct packed bucket;

	if (large_buckets_read(&hash, bucket_of(&hash, member), &scores->place,
		&scores->bucket, err) != STATUS_OK)
		return err->code;
	scores->bucket = arena_dup(value->step->memory, scores->bucket);
	if (packed_open(scores->bucket, &bucket) &&
	    packed_find(&bucket, member->member, &element)) {
		member->was_there = member->is_there = true;
		member->old = member->score = score_load(element.value);
		if (element.value.size == SCORE_BYTES)
			scores->stored_score =
			    (uint8_t *)(uintptr_t)element.value.data;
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
	out->place = out->bucket = SLICE_EMPTY;
	out->stored_score = NULL;
	members_init(&out->members, memory, count);
	out->list = arena_new(memory, (count + (size_t)1) * sizeof(*out->list));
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
	if (value->tree.level > 0)
		return out->members.count == 1
		    ? find_one_in_hash(value, out, err)
		    : find_in_hash(value, out, err);
	note_scores(out, VALUE_SORTED_SET, value->tree.root);
	return STATUS_OK;
}

/* Writing */

static void
add(const struct bucket_change *hash, struct bucket_row *row,
    const struct member_score *member)
{
	uint8_t score[SCORE_BYTES];
	const struct element element = {
	    member->member, slice_of(score, sizeof(score))};

	score_store(score, member->score);
	bucket_row_add(hash, row, &element);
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

/*
 * Consumes `rest` up to and including the next of `members`, and returns that
 * member. `kept` is cut to the elements before it. Returns NULL, and leaves
 * `kept` whole, if there is none.
 */
static const struct member_score *
pass_others(const struct member_scores *scores,
    struct member_score *const *members, uint32_t count, struct packed *rest,
    struct packed *kept)
{
	struct element element;

	while (rest->count > 0) {
		const struct packed before = *rest;
		const struct member_score *found;

		if (!element_take(&rest->elements, VALUE_HASH, &element))
			break;
		rest->count--;
		found = find_among(scores, members, count, element.member);
		if (found == NULL)
			continue;
		kept->elements.size -= before.elements.size;
		kept->count -= before.count;
		return found;
	}
	return NULL;
}

/* Writes the bucket where these members belong. */
static enum status
write_bucket(const struct bucket_change *hash,
    const struct member_scores *scores, struct member_score *const *members,
    uint32_t count, struct error *err)
{
	struct packed old = {0};
	struct bucket_row row;
	size_t size = 0;
	uint32_t due = 0;
	struct slice key = scores->place;
	struct slice bytes = scores->bucket;

	if (key.size == 0 &&
	    large_buckets_read(hash, members[0]->bucket, &key, &bytes, err) !=
		STATUS_OK)
		return err->code;
	(void)packed_open(bytes, &old);
	for (uint32_t i = 0; i < count; i++) {
		size += members[i]->member.size + VARINT_BYTES_MAX + 1 +
		    SCORE_BYTES;
		due += members[i]->was_there;
	}
	row = bucket_row_begin(hash, old.elements.size + size);
	/* Unchanged elements are copied as they are. */
	while (old.count > 0) {
		const struct member_score *found = NULL;
		struct packed kept = old;

		if (due > 0)
			found =
			    pass_others(scores, members, count, &old, &kept);
		bucket_row_add_all(&row, &kept);
		if (found == NULL)
			break;
		due--;
		if (found->is_there)
			add(hash, &row, found);
	}
	for (uint32_t i = 0; i < count; i++)
		if (members[i]->is_there && !members[i]->was_there)
			add(hash, &row, members[i]);
	large_buckets_write(
	    hash, key, bucket_row_finish(hash, &row), bytes.size > 0);
	return STATUS_OK;
}

static bool
is_changed(const struct member_score *member)
{
	return member->is_there != member->was_there ||
	    (member->is_there && member->score != member->old);
}

static enum status
write_buckets(struct ordered *value, struct bucket_change *hash,
    const struct member_scores *scores, struct error *err)
{
	struct member_score *const *sorted = sort(hash, scores);
	const struct arena_mark mark = arena_mark(value->step->memory);
	uint32_t count = scores->members.count;

	for (uint32_t i = 0; i < count && value->result == GROUP_APPLIED;) {
		uint32_t first = i;
		bool changes = false;

		for (; i < count && sorted[i]->bucket == sorted[first]->bucket;
		     i++)
			changes |= is_changed(sorted[i]);
		if (!changes)
			continue;
		ordered_expand(value, BUCKET_BYTES);
		if (write_bucket(hash, scores, &sorted[first], i - first,
			err) != STATUS_OK)
			return err->code;
		arena_rewind(value->step->memory, &mark);
	}
	return value->result == GROUP_APPLIED ? large_buckets_fit(hash, err)
					      : STATUS_OK;
}

/* A new score of a single member is stored over the old one. */
static enum status
overwrite_score(struct ordered *value, struct bucket_change *hash,
    const struct member_scores *scores, struct error *err)
{
	ordered_expand(value, BUCKET_BYTES);
	score_store(scores->stored_score, scores->list->score);
	large_buckets_write(hash, scores->place, scores->bucket, true);
	return value->result == GROUP_APPLIED ? large_buckets_fit(hash, err)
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
	struct bucket_change hash = member_scores_hash(value);
	enum status status;

	if (ordered_is_small(value) || value->tree.count == 0)
		return STATUS_OK;
	if (!value->was_large)
		status = make(value, &hash, err);
	else if (scores->stored_score != NULL && scores->list->is_there)
		status = overwrite_score(value, &hash, scores, err);
	else
		status = write_buckets(value, &hash, scores, err);
	if (status != STATUS_OK)
		return status;
	value->large.seed = hash.large.seed;
	value->large.buckets = hash.large.buckets;
	return STATUS_OK;
}
