#include "common/engine/types/value_parts.h"

#include "common/base/check.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/tree_record.h"
#include "common/engine/types/type_encoding.h"

#define TRAILER_BYTES_MAX 80u

/* Drops a malformed tail, and separates the trailer from the elements. */
static void
find_end(struct value_parts *parts, bool may_have_trailer)
{
	struct packed rest = parts->rest;
	struct slice *elements = &parts->rest.elements;
	const uint8_t *last = elements->data;
	const uint8_t *end = last;
	struct element element;

	while (packed_next(&rest, &element)) {
		last = end;
		end = rest.elements.data;
	}
	if (may_have_trailer && end != elements->data &&
	    type_layout(rest.type)->has_trailer &&
	    type_encoding(rest.type)->is_trailer(&element)) {
		parts->trailer = slice_of(last, (size_t)(end - last));
		end = last;
	}
	elements->size = (size_t)(end - elements->data);
}

void
value_parts_init(
    struct value_parts *parts, struct packed value, size_t bytes_max)
{
	value_parts_init_chunk(parts, value, bytes_max, true, true);
}

void
value_parts_init_chunk(struct value_parts *parts, struct packed chunk,
    size_t bytes_max, bool is_first, bool is_last)
{
	*parts = (struct value_parts){
	    .rest = chunk, .bytes_max = bytes_max, .is_begun = !is_first};
	/* The size of the slice ends the iteration, not the count. */
	parts->rest.count = UINT32_MAX;
	find_end(parts, is_last);
}

/*
 * Adds elements up to the limit. The first may exceed it if `may_be_large`.
 * Only a REPLACE can have both records and other elements.
 */
static void
add_elements(struct value_parts *parts, size_t bytes_max, bool may_be_large,
    struct buffer *mutation)
{
	bool takes_records =
	    (int)elements_mutation_op(buffer_slice(mutation)) != ORDERED_PUT;
	struct packed next = parts->rest;
	struct slice taken = slice_of(next.elements.data, 0);
	struct element element;

	for (; packed_next(&next, &element); may_be_large = false) {
		bool is_record = element_is_record(next.type, &element);
		size_t size = (size_t)(next.elements.data - taken.data);

		if ((buffer_size(mutation) + size > bytes_max &&
			!may_be_large) ||
		    (is_record && !takes_records))
			break;
		taken.size = size;
		parts->rest = next;
		if (is_record)
			continue;
		parts->last = element;
		parts->count++;
	}
	buffer_append_slice(mutation, taken);
}

/* Appends the trailer that follows from the elements returned so far. */
static void
derive_trailer(const struct value_parts *parts, struct buffer *out)
{
	type_encoding(parts->rest.type)
	    ->derive_trailer(
		parts->count > 0 ? &parts->last : NULL, parts->count, out);
}

static bool
must_restore_trailer(const struct value_parts *parts)
{
	struct buffer derived = {0};
	bool differs;

	if (parts->trailer.size == 0)
		return false;
	derive_trailer(parts, &derived);
	differs = !slice_equal(buffer_slice(&derived), parts->trailer);
	buffer_deinit(&derived);
	return differs;
}

/* A REPLACE must leave a valid value, so it includes a trailer. */
static void
encode_first(struct value_parts *parts, struct buffer *mutation)
{
	bool has_trailer = type_layout(parts->rest.type)->has_trailer;

	elements_begin_value(mutation, parts->rest.type, false);
	add_elements(parts,
	    parts->bytes_max - (has_trailer ? TRAILER_BYTES_MAX : 0),
	    !has_trailer, mutation);
	parts->is_over = parts->rest.elements.size == 0;
	if (parts->is_over && parts->trailer.size > 0)
		buffer_append_slice(mutation, parts->trailer);
	else if (has_trailer)
		derive_trailer(parts, mutation);
}

static void
encode_trailer(struct value_parts *parts, struct buffer *mutation)
{
	struct element trailer;

	CHECK(element_take(&parts->trailer, parts->rest.type, &trailer));
	type_encoding(parts->rest.type)->restore_trailer(&trailer, mutation);
	parts->is_over = true;
}

static void
begin_next(const struct value_parts *parts, struct buffer *mutation)
{
	struct packed rest = parts->rest;
	struct element next;

	if (packed_next(&rest, &next) && element_is_record(rest.type, &next))
		elements_begin_records(mutation, rest.type);
	else
		elements_begin_value(mutation, rest.type, true);
}

bool
value_parts_next(struct value_parts *parts, struct buffer *mutation)
{
	if (parts->is_over)
		return false;
	if (!parts->is_begun) {
		parts->is_begun = true;
		encode_first(parts, mutation);
	} else if (parts->rest.elements.size > 0) {
		begin_next(parts, mutation);
		add_elements(parts, parts->bytes_max, true, mutation);
		parts->is_over = parts->rest.elements.size == 0 &&
		    !must_restore_trailer(parts);
	} else {
		encode_trailer(parts, mutation);
	}
	return true;
}
