#include "common/engine/types/packed.h"

#include <string.h>

#include "common/base/arena.h"
#include "common/codec/integer.h"

/* Decodes the sizes that are stored, and fills in the fixed ones. */
static bool
sizes_take(struct slice *rest, enum value_type type, uint64_t *member_size,
    uint64_t *value_size)
{
	const struct type_layout *layout = type_layout(type);

	*member_size = layout->member_bytes;
	*value_size = layout->value_bytes;
	return value_type_is_collection(type) &&
	    (!layout->has_member_size || varint_take(rest, member_size)) &&
	    (!layout->has_value_size || varint_take(rest, value_size));
}

bool
element_take_any(
    struct slice *elements, enum value_type type, struct element *out)
{
	struct slice rest = *elements;
	uint64_t member_size;
	uint64_t value_size;

	if (!sizes_take(&rest, type, &member_size, &value_size) ||
	    member_size > rest.size || value_size > rest.size - member_size)
		return false;
	out->member = slice_of(rest.data, (size_t)member_size);
	out->value = slice_of(rest.data + member_size, (size_t)value_size);
	rest.data += member_size + value_size;
	rest.size -= (size_t)(member_size + value_size);
	*elements = rest;
	return true;
}

static inline bool
find_in(struct slice rest, enum value_type type, uint32_t count,
    struct slice member, struct element *out)
{
	struct element element;

	for (; count > 0 && element_take(&rest, type, &element); count--)
		if (member_equal(element.member, member)) {
			*out = element;
			return true;
		}
	return false;
}

bool
packed_find(
    const struct packed *packed, struct slice member, struct element *out)
{
	/* A constant type lets the compiler specialize the loop. */
	if (packed->type == VALUE_HASH)
		return find_in(
		    packed->elements, VALUE_HASH, packed->count, member, out);
	if (packed->type == VALUE_SET)
		return find_in(
		    packed->elements, VALUE_SET, packed->count, member, out);
	return find_in(
	    packed->elements, packed->type, packed->count, member, out);
}

size_t
element_size(enum value_type type, const struct element *element)
{
	const struct type_layout *layout = type_layout(type);
	size_t size = element->member.size;

	if (layout->has_member_size)
		size += varint_size(element->member.size);
	if (layout->has_value_size)
		size += varint_size(element->value.size);
	return element_has_value(type) ? size + element->value.size : size;
}

size_t
element_store(
    uint8_t *bytes, enum value_type type, const struct element *element)
{
	const struct type_layout *layout = type_layout(type);
	size_t size = 0;

	if (layout->has_member_size)
		size += varint_store(bytes, element->member.size);
	if (layout->has_value_size)
		size += varint_store(bytes + size, element->value.size);
	if (element->member.size > 0)
		memcpy(
		    bytes + size, element->member.data, element->member.size);
	size += element->member.size;
	if (!element_has_value(type))
		return size;
	if (element->value.size > 0)
		memcpy(bytes + size, element->value.data, element->value.size);
	return size + element->value.size;
}

void
element_append(
    struct buffer *out, enum value_type type, const struct element *element)
{
	uint8_t *bytes = buffer_reserve(out, element_size(type, element));

	buffer_commit(out, element_store(bytes, type, element));
}

struct slice
packed_finish(
    uint8_t *elements, size_t size, enum value_type type, uint32_t count)
{
	size_t head_size = 1 + varint_size(count);

	if (count == 0)
		return SLICE_EMPTY;
	elements -= head_size;
	elements[0] = (uint8_t)type;
	(void)varint_store(elements + 1, count);
	return slice_of(elements, head_size + size);
}

struct slice
packed_make(enum value_type type, uint32_t count, struct slice elements,
    struct arena *memory)
{
	uint8_t *bytes =
	    arena_new(memory, PACKED_HEAD_BYTES_MAX + elements.size);

	bytes += PACKED_HEAD_BYTES_MAX;
	if (elements.size > 0)
		memcpy(bytes, elements.data, elements.size);
	return packed_finish(bytes, elements.size, type, count);
}
