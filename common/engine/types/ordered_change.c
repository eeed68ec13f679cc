#include "common/engine/types/ordered_change.h"

#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/type_encoding.h"

/*
 * The first byte of a mutation: the operation, and the type in the high bits.
 */
#define HEAD_OP 0x0fu
#define HEAD_TYPE_SHIFT 4

void
ordered_begin(struct buffer *mutation, const struct ordered_change *change)
{
	buffer_append_byte(mutation,
	    (uint8_t)(change->op | (unsigned)change->type << HEAD_TYPE_SHIFT));
	varint_append(mutation, change->flags);
	varint_append(mutation, zigzag_encode(change->first));
	varint_append(mutation, zigzag_encode(change->second));
}

void
ordered_add(struct buffer *mutation, enum value_type type, struct slice member,
    struct slice value)
{
	const struct element element = {member, value};

	element_append(mutation, type, &element);
}

/* Returns false if an element is malformed. */
static bool
count_elements(enum value_type type, struct slice rest, uint64_t *count)
{
	struct element element;

	for (*count = 0; rest.size > 0; ++*count)
		if (!element_take(&rest, type, &element))
			return false;
	return true;
}

bool
ordered_decode(struct slice mutation, struct ordered_change *out)
{
	uint64_t flags;
	uint64_t first;
	uint64_t second;
	uint8_t head;

	if (!u8_take(&mutation, &head) || !varint_take(&mutation, &flags) ||
	    flags > ORDERED_FLAGS_MAX || !varint_take(&mutation, &first) ||
	    !varint_take(&mutation, &second))
		return false;
	*out = (struct ordered_change){
	    .type = (enum value_type)(head >> HEAD_TYPE_SHIFT),
	    .op = (enum ordered_op)(head & HEAD_OP),
	    .flags = (uint32_t)flags,
	    .first = zigzag_decode(first),
	    .second = zigzag_decode(second),
	    .elements = mutation};
	return true;
}

bool
ordered_open(struct slice mutation, struct ordered_change *out)
{
	const struct type_encoding *encoding;
	const struct mutation_op *op;
	uint64_t count;

	if (!ordered_decode(mutation, out))
		return false;
	encoding = type_encoding(out->type);
	op = &encoding->ops[out->op];
	return value_type_is_ordered(out->type) && op->command.name != NULL &&
	    count_elements(out->type, out->elements, &count) &&
	    count >= op->elements_min && count <= op->elements_max &&
	    (encoding->is_valid == NULL || encoding->is_valid(out, count));
}

bool
ordered_fits(struct slice mutation)
{
	struct ordered_change change;
	struct element element;

	return ordered_open(mutation, &change) &&
	    element_take(&change.elements, change.type, &element) &&
	    change.elements.size <=
	    type_encoding(change.type)->ops[change.op].extra_bytes_max;
}

bool
ordered_adds(const struct ordered_change *change)
{
	/* The variant 0 of these operations creates a group or a consumer. */
	bool has_creation =
	    change->op == ORDERED_GROUP || change->op == ORDERED_CONSUMER;

	return change->op == ORDERED_PUT || change->op == ORDERED_SET ||
	    change->op == ORDERED_INSERT || change->op == ORDERED_REPLACE ||
	    change->op == ORDERED_LOAD || (has_creation && change->flags == 0);
}

bool
ordered_fix_time(struct slice mutation, uint64_t now_ms, struct buffer *out)
{
	const struct type_encoding *encoding =
	    type_encoding(elements_list_type(mutation));
	struct ordered_change change;

	return encoding->fix_time != NULL &&
	    ordered_decode(mutation, &change) &&
	    encoding->fix_time(&change, now_ms, out);
}
