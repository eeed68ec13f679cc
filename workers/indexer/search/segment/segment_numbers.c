#include "workers/indexer/search/segment/segment_numbers.h"

#include <math.h>

#include "workers/indexer/search/segment/segment_columns.h"

/* A degree of latitude is a little longer. */
#define DEGREE_METRES_MIN 111000.0
/* Reading one number from its column takes as long as scanning this many. */
#define PROBE_COST_NUMBERS 128U

void
segment_add_number(struct segment *segment, unsigned field, uint64_t order)
{
	struct entry_name name = {.kind = SEGMENT_NUMBERS, .field = field};
	uint8_t *item = segment_append(segment, &name, NUMBER_ITEM_BYTES);

	u16_store(item, (uint16_t)(segment->document_count - 1));
	u64_store(item + POSTING_BYTES, order);
}

void
segment_note_several_numbers(struct segment *segment, unsigned field)
{
	struct entry_name name = {
	    .kind = SEGMENT_SEVERAL_NUMBERS, .field = field};

	if (entry_map_find(&segment->entries, &name) == NULL)
		(void)segment_append(segment, &name, 1);
}

void
segment_add_point(
    struct segment *segment, unsigned field, struct geo_point point)
{
	uint32_t doc = segment->document_count - 1;
	uint8_t suffix[2];
	struct entry_name name = {SEGMENT_POINTS, field,
	    entry_number_suffix(suffix, doc / POINT_BLOCK_DOCUMENTS)};
	uint8_t *item = segment_append(segment, &name, POINT_ITEM_BYTES);

	u16_store(item, (uint16_t)doc);
	u64_store(item + POSTING_BYTES, number_to_order(point.longitude));
	u64_store(item + NUMBER_ITEM_BYTES, number_to_order(point.latitude));
}

struct number_scan {
	struct order_range range;
	const struct doc_set *within;
	struct doc_set *out;
	uint64_t next;
};

static bool
visit_numbers(void *context, struct slice suffix, struct slice list)
{
	struct number_scan *scan = context;
	const struct order_range range = scan->range;
	uint64_t next = scan->next;
	struct slice item;

	while (bytes_take(&list, NUMBER_ITEM_BYTES, &item)) {
		uint64_t order = u64_load(item.data + POSTING_BYTES);

		if (order > range.most)
			next = order < next ? order : next;
		else if (order >= range.least)
			doc_set_add_within(
			    scan->out, u16_load(item.data), scan->within);
	}
	scan->next = next;
	return next == UINT64_MAX;
}

uint64_t
segment_match_numbers(struct segment *segment, unsigned field,
    struct order_range range, const struct doc_set *within, struct doc_set *out,
    struct error *err)
{
	struct number_scan scan = {range, within, out, UINT64_MAX};
	struct entry_name name = {.kind = SEGMENT_NUMBERS, .field = field};
	uint64_t least = htobe64(range.least);

	/* In memory the numbers are one list, which is not sorted yet. */
	if (segment->file_bytes == 0) {
		(void)visit_numbers(
		    &scan, name.suffix, segment_get(segment, &name, err));
	} else {
		name.suffix = slice_of(&least, sizeof(least));
		segment_scan(segment, &name, visit_numbers, &scan, err);
	}
	return scan.next;
}

void
segment_match_field_numbers(struct segment *segment,
    const struct index_field *field, struct order_range range,
    const struct doc_set *within, struct doc_set *out, struct error *err)
{
	struct entry_name several = {
	    .kind = SEGMENT_SEVERAL_NUMBERS, .field = field->number};
	struct column column = column_of_field(field);

	/* A NOINDEX field has a column too, but matches nothing. */
	if (doc_set_count(within) * PROBE_COST_NUMBERS >
		segment->document_count ||
	    (field->flags & FIELD_NOINDEX) != 0 ||
	    segment_get(segment, &several, err).size > 0) {
		(void)segment_match_numbers(
		    segment, field->number, range, within, out, err);
		return;
	}
	for (uint32_t doc = 0; doc_set_find(within, &doc); doc++) {
		uint64_t order = column_get_integer(&column, segment, doc, err);

		if (order != 0 && order >= range.least && order <= range.most)
			doc_set_add_within(out, doc, within);
	}
	column_deinit(&column);
}

void
segment_match_points(struct segment *segment, unsigned field,
    const struct geo_area *circle, const struct doc_set *within,
    struct doc_set *out, struct error *err)
{
	double degrees = circle->radius / DEGREE_METRES_MIN;
	uint32_t first = 0;

	while (doc_set_find(within, &first)) {
		unsigned block = first / POINT_BLOCK_DOCUMENTS;
		struct slice list = segment_get_numbered(
		    segment, SEGMENT_POINTS, field, block, err);
		struct slice item;

		while (bytes_take(&list, POINT_ITEM_BYTES, &item)) {
			struct geo_point point = {
			    number_from_order(
				u64_load(item.data + POSTING_BYTES)),
			    number_from_order(
				u64_load(item.data + NUMBER_ITEM_BYTES))};

			if (doc_set_has(within, u16_load(item.data)) &&
			    fabs(point.latitude - circle->middle.latitude) <=
				degrees &&
			    geo_distance(circle->middle, point) <=
				circle->radius)
				doc_set_add_within(
				    out, u16_load(item.data), within);
		}
		first = (block + 1) * POINT_BLOCK_DOCUMENTS;
	}
}

bool
point_is_valid(struct geo_point point)
{
	return fabs(point.longitude) <= GEO_LONGITUDE_MAX &&
	    fabs(point.latitude) <= GEO_LATITUDE_MAX;
}
