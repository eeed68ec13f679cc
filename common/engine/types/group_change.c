#include "common/engine/types/group_change.h"

#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/stream_groups.h"

/* XAUTOCLAIM examines this many pending entries for each one of COUNT ... */
#define ATTEMPTS_PER_COUNT 10
/* ... and no more than this. */
#define ATTEMPTS_MAX 100000

void
group_change_encode(const struct group_change *change, struct buffer *mutation)
{
	uint64_t delivered = zigzag_encode(change->delivered_ms);

	ordered_begin(mutation,
	    &(struct ordered_change){.type = VALUE_STREAM,
		.op = change->op,
		.flags = change->variant,
		.first = change->count,
		.second = (int64_t)change->now_ms});
	varint_append(mutation,
	    varint_size(change->options) + varint_size(change->min_idle_ms) +
		varint_size(delivered) + varint_size(change->group.size) +
		change->group.size + change->consumer.size);
	stream_id_store(buffer_reserve(mutation, STREAM_ID_BYTES), change->id);
	buffer_commit(mutation, STREAM_ID_BYTES);
	varint_append(mutation, change->options);
	varint_append(mutation, change->min_idle_ms);
	varint_append(mutation, delivered);
	varint_sized_append(mutation, change->group);
	buffer_append_slice(mutation, change->consumer);
	buffer_append_slice(mutation, change->ids);
}

static bool
are_ids(struct slice rest)
{
	struct element element;

	while (rest.size > 0)
		if (!element_take(&rest, VALUE_STREAM, &element) ||
		    element.value.size > 0)
			return false;
	return true;
}

bool
group_change_open(
    const struct ordered_change *ordered, struct group_change *out)
{
	uint32_t variant_max = ordered->op == ORDERED_DELETE_ACKED ? 0
	    : ordered->op == ORDERED_CONSUMER ? CONSUMER_DELETE
					      : GROUP_DESTROY;
	struct element first;
	uint64_t delivered;
	uint64_t options;

	*out = (struct group_change){.op = ordered->op,
	    .variant = (enum group_variant)ordered->flags,
	    .count = ordered->first,
	    .now_ms = (uint64_t)ordered->second,
	    .ids = ordered->elements};
	if (!group_change_is_op(ordered->op) || ordered->flags > variant_max ||
	    ordered->first < -1 || ordered->second < 0 ||
	    !element_take(&out->ids, VALUE_STREAM, &first) ||
	    !varint_take(&first.value, &options) ||
	    !varint_take(&first.value, &out->min_idle_ms) ||
	    !varint_take(&first.value, &delivered) ||
	    !varint_sized_take(&first.value, &out->group))
		return false;
	out->options = (uint32_t)options;
	out->id = stream_id_load(first.member.data);
	out->delivered_ms = zigzag_decode(delivered);
	out->consumer = first.value;
	return options <= GROUP_OPTIONS_ALL &&
	    out->group.size <= GROUP_NAME_BYTES_MAX &&
	    out->consumer.size <= GROUP_NAME_BYTES_MAX && are_ids(out->ids);
}

bool
group_change_encode_deletion(struct slice mutation, struct buffer *out)
{
	if (elements_list_type(mutation) != VALUE_STREAM ||
	    (int)elements_mutation_op(mutation) != ORDERED_ACK ||
	    elements_list_flags(mutation) == ACK_ONLY)
		return false;
	group_change_encode(
	    &(struct group_change){.op = ORDERED_DELETE_ACKED}, out);
	return true;
}

int64_t
group_autoclaim_attempts(const struct group_change *change)
{
	return change->count < ATTEMPTS_MAX / ATTEMPTS_PER_COUNT
	    ? change->count * ATTEMPTS_PER_COUNT
	    : ATTEMPTS_MAX;
}

void
group_outcome_begin(const struct group_outcome *outcome, struct buffer *out)
{
	buffer_append_byte(out, (uint8_t)outcome->status);
	varint_sized_append(out, outcome->key);
	if (outcome->status != GROUP_DONE)
		buffer_append_slice(out, outcome->group);
}

bool
group_outcome_open(struct slice bytes, struct group_outcome *out)
{
	uint8_t status;

	*out = (struct group_outcome){0};
	if (!u8_take(&bytes, &status) || status > GROUP_EXISTS ||
	    !varint_sized_take(&bytes, &out->key))
		return false;
	out->status = (enum group_status)status;
	*(status == GROUP_DONE ? &out->items : &out->group) = bytes;
	return true;
}
