#include "common/engine/types/key_query.h"

#include <math.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/codec/integer.h"

/* The first byte of a query. Its second has the flags of the range. */
#define HEAD_KIND 0x0fU
#define HEAD_BACKWARDS 0x10U
#define HEAD_LIMIT 0x20U
#define HEAD_REQUIRED 0x40U
#define HEAD_MAX 0x7fU
#define RANGE_FLAGS_MAX (2U * ZSET_TO_END - 1U)

/* The first byte of an answer. */
#define ANSWER_KEY 0x01U
#define ANSWER_WRONG_TYPE 0x02U
#define ANSWER_MEMBER 0x04U
#define ANSWER_UNREADABLE 0x08U
#define ANSWER_HEAD_MAX 0x0fU

_Static_assert(2 + 4 * VARINT_BYTES_MAX + 2 * (2 + SCORE_BYTES) +
	    KEY_QUERY_MEMBER_BYTES_MAX <=
	KEY_QUERY_BYTES_MAX,
    "the longest query fits");

static bool
has_range(enum key_query_kind kind)
{
	return kind == KEY_QUERY_COUNT || kind == KEY_QUERY_RANGE;
}

/* Answering */

static enum status
answer_member(const struct key_query *query,
    const struct key_query_source *source, struct key_answer *out,
    struct error *err)
{
	uint8_t score[SCORE_BYTES];
	const struct tree_target target = {
	    {query->member, slice_of(score, sizeof(score))}, TREE_BY_BOTH,
	    false};
	struct tree_position place;
	struct element element;

	if (source->find(source->context, query->member, &element,
		&out->has_member, err) != STATUS_OK)
		return err->code;
	if (!out->has_member)
		return STATUS_OK;
	if (element.value.size != SCORE_BYTES)
		return tree_fail(err);
	out->score = score_load(element.value);
	if (query->kind == KEY_QUERY_SCORE)
		return STATUS_OK;
	score_store(score, out->score);
	if (tree_find(source->tree, &target, &place, err) != STATUS_OK)
		return err->code;
	out->number = query->range.is_backwards
	    ? source->tree->count - 1 - place.rank
	    : place.rank;
	return STATUS_OK;
}

static enum status
answer_range(const struct key_query *query,
    const struct key_query_source *source, struct key_answer *out,
    struct error *err)
{
	struct tree_copy copy = {
	    .bytes = source->memory, .capacity = KEY_ANSWER_ELEMENT_BYTES_MAX};

	if (sorted_set_find_range(
		source->tree, &query->range, &out->ranks, err) != STATUS_OK)
		return err->code;
	out->number = out->ranks.end - out->ranks.from;
	if (query->kind == KEY_QUERY_COUNT)
		return STATUS_OK;
	if (out->number <= KEY_ANSWER_ELEMENTS_MAX &&
	    tree_copy(source->tree, &out->ranks, &copy, err) != STATUS_OK)
		return err->code;
	out->is_too_long = !copy.fits;
	if (copy.fits)
		out->elements = slice_of(copy.bytes, copy.size);
	return STATUS_OK;
}

enum status
key_query_answer(const struct key_query *query,
    const struct key_query_source *source, struct key_answer *out,
    struct error *err)
{
	*out = (struct key_answer){.has_key = source->tree->count > 0};
	return has_range(query->kind) ? answer_range(query, source, out, err)
				      : answer_member(query, source, out, err);
}

uint64_t
key_query_elements_max(const struct key_query *query)
{
	const struct sorted_set_range *range = &query->range;
	uint64_t most = range->has_limit ? range->limit : UINT64_MAX;

	if (query->kind != KEY_QUERY_RANGE)
		return 0;
	/* Ranks from different ends may be any distance apart. */
	if (!sorted_set_range_is_by_rank(range) ||
	    (range->first >= 0 && range->last < 0))
		return most;
	if (range->first < 0 && range->last >= 0)
		return u64_min(most, (uint64_t)range->last + 1);
	return range->first > range->last
	    ? 0
	    : u64_min(most, (uint64_t)(range->last - range->first) + 1);
}

/* Encoding */

static uint8_t *
put_bytes(uint8_t *to, struct slice bytes)
{
	if (bytes.size > 0)
		memcpy(to, bytes.data, bytes.size);
	return to + bytes.size;
}

static uint8_t *
put_range(uint8_t *to, const struct sorted_set_range *range)
{
	*to++ = (uint8_t)range->flags;
	to += varint_store(to, range->offset);
	if (range->has_limit)
		to += varint_store(to, range->limit);
	if (sorted_set_range_is_by_rank(range)) {
		to += varint_store(to, zigzag_encode(range->first));
		return to + varint_store(to, zigzag_encode(range->last));
	}
	to += element_store(to, VALUE_SORTED_SET, &range->from);
	return to + element_store(to, VALUE_SORTED_SET, &range->to);
}

struct slice
key_query_encode(
    const struct key_query *query, uint8_t bytes[KEY_QUERY_BYTES_MAX])
{
	const struct sorted_set_range *range = &query->range;
	const uint8_t *end;

	CHECK(query->member.size + range->from.member.size +
		range->to.member.size <=
	    KEY_QUERY_MEMBER_BYTES_MAX);
	bytes[0] =
	    (uint8_t)(query->kind | (range->is_backwards ? HEAD_BACKWARDS : 0) |
		(range->has_limit ? HEAD_LIMIT : 0) |
		(query->is_required ? HEAD_REQUIRED : 0));
	end = has_range(query->kind) ? put_range(bytes + 1, range)
				     : put_bytes(bytes + 1, query->member);
	return slice_of(bytes, (size_t)(end - bytes));
}

static bool
take_rank(struct slice *bytes, int64_t *out)
{
	uint64_t number;

	if (!varint_take(bytes, &number))
		return false;
	*out = zigzag_decode(number);
	return true;
}

static bool
take_bound(struct slice *bytes, struct element *out)
{
	return element_take(bytes, VALUE_SORTED_SET, out) &&
	    !isnan(score_load(out->value));
}

static bool
take_range(struct slice *bytes, struct sorted_set_range *out)
{
	uint8_t flags;

	if (!u8_take(bytes, &flags) || flags > RANGE_FLAGS_MAX ||
	    !varint_take(bytes, &out->offset) ||
	    (out->has_limit && !varint_take(bytes, &out->limit)))
		return false;
	out->flags = flags;
	return sorted_set_range_is_by_rank(out)
	    ? take_rank(bytes, &out->first) && take_rank(bytes, &out->last)
	    : take_bound(bytes, &out->from) && take_bound(bytes, &out->to);
}

bool
key_query_decode(struct slice bytes, struct key_query *out)
{
	uint8_t head;

	if (bytes.size > KEY_QUERY_BYTES_MAX || !u8_take(&bytes, &head) ||
	    head > HEAD_MAX)
		return false;
	*out =
	    (struct key_query){.kind = (enum key_query_kind)(head & HEAD_KIND),
		.is_required = (head & HEAD_REQUIRED) != 0,
		.range.is_backwards = (head & HEAD_BACKWARDS) != 0,
		.range.has_limit = (head & HEAD_LIMIT) != 0};
	if (has_range(out->kind))
		return take_range(&bytes, &out->range) && bytes.size == 0;
	out->member = bytes;
	if (out->range.has_limit ||
	    (out->range.is_backwards && out->kind != KEY_QUERY_RANK))
		return false;
	return out->kind == KEY_QUERY_SCORE || out->kind == KEY_QUERY_RANK ||
	    (out->kind == KEY_QUERY_DEADLINE && bytes.size == 0);
}

struct slice
key_answer_encode(const struct key_answer *answer, uint8_t *bytes)
{
	uint8_t *to = bytes;

	*to++ = (uint8_t)((answer->has_key ? ANSWER_KEY : 0) |
	    (answer->is_wrong_type ? ANSWER_WRONG_TYPE : 0) |
	    (answer->has_member ? ANSWER_MEMBER : 0) |
	    (answer->is_unreadable ? ANSWER_UNREADABLE : 0));
	to += varint_store(to, answer->number);
	to += varint_store(to, answer->ttl_ms);
	if (answer->has_member) {
		score_store(to, answer->score);
		to += SCORE_BYTES;
	}
	to = put_bytes(to, answer->elements);
	return slice_of(bytes, (size_t)(to - bytes));
}

bool
key_answer_decode(struct slice bytes, struct key_answer *out)
{
	struct slice score;
	uint8_t head;

	if (!u8_take(&bytes, &head) || head > ANSWER_HEAD_MAX)
		return false;
	*out = (struct key_answer){.has_key = (head & ANSWER_KEY) != 0,
	    .is_wrong_type = (head & ANSWER_WRONG_TYPE) != 0,
	    .has_member = (head & ANSWER_MEMBER) != 0,
	    .is_unreadable = (head & ANSWER_UNREADABLE) != 0};
	if (!varint_take(&bytes, &out->number) ||
	    !varint_take(&bytes, &out->ttl_ms) ||
	    (out->has_member && !bytes_take(&bytes, SCORE_BYTES, &score)))
		return false;
	if (out->has_member)
		out->score = score_load(score);
	out->elements = bytes;
	return bytes.size <= KEY_ANSWER_ELEMENT_BYTES_MAX;
}
