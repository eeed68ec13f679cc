#include "tests/support/memory/huge_elements.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "common/base/check.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/reader/value_view.h"

#define KEY slice_of_string("huge")
#define TTL_MS 1000000u

/* The result is valid until the next call. */
static struct slice
member_of(struct huge_name name)
{
	static uint8_t bytes[ELEMENT_BYTES_MAX];

	u32_store(bytes + sizeof(bytes) - sizeof(name.number), name.number);
	return slice_of(bytes + sizeof(bytes) - name.size, name.size);
}

void
huge_elements_init(
    struct huge_elements *set, enum value_type type, struct command rules)
{
	*set = (struct huge_elements){
	    .type = type, .store = memory_store_create()};
	set->reads = memory_store_reads(set->store);
	CHECK(batch_builder_add(&set->batch, &rules));
	batch_builder_end_group(&set->batch);
	CHECK(huge_elements_send(set) == GROUP_APPLIED);
}

void
huge_elements_deinit(struct huge_elements *set)
{
	batch_builder_deinit(&set->batch);
	buffer_deinit(&set->head);
	memory_store_close(set->store);
}

static void
encode_mutation(struct huge_elements *set, struct slice member, bool is_put,
    struct buffer *out)
{
	uint8_t score[SCORE_BYTES];

	set->put_count++;
	if (set->type == VALUE_SORTED_SET) {
		ordered_begin(out,
		    &(struct ordered_change){.type = set->type,
			.op = is_put ? ORDERED_PUT : ORDERED_REMOVE});
		score_store(score, set->put_count);
		ordered_add(
		    out, set->type, member, slice_of(score, sizeof(score)));
		return;
	}
	if (is_put && set->type == VALUE_TIMED_HASH)
		field_change_begin(out,
		    &(struct field_change){.op = ELEMENTS_SET_FIELDS,
			.flags = FIELD_ABSOLUTE,
			.time_ms = set->reads.time(set->store).now_ms + TTL_MS +
			    set->put_count});
	else
		elements_begin(out, is_put ? ELEMENTS_PUT : ELEMENTS_REMOVE,
		    value_type_stored(set->type));
	elements_add(out, member, SLICE_EMPTY);
}

static void
add_group(struct huge_elements *set, struct huge_name name, bool is_put)
{
	struct command command = {.op = COMMAND_ELEMENTS, .key = KEY};
	struct buffer mutation = {0};

	encode_mutation(set, member_of(name), is_put, &mutation);
	command.value = buffer_slice(&mutation);
	command.delta = elements_rules(command.value) | ORDERED_RULES;
	CHECK(batch_builder_add(&set->batch, &command));
	batch_builder_end_group(&set->batch);
	buffer_deinit(&mutation);
}

void
huge_elements_put(struct huge_elements *set, struct huge_name name)
{
	add_group(set, name, true);
}

void
huge_elements_remove(struct huge_elements *set, struct huge_name name)
{
	add_group(set, name, false);
}

enum group_result
huge_elements_send(struct huge_elements *set)
{
	struct reply_cursor cursor;
	struct reply_group group;

	set->reply = memory_store_write(set->store, &set->batch);
	cursor = reply_cursor_at_start(&set->reply);
	while (reply_cursor_next_group(&cursor, &group))
		if (group.result != GROUP_APPLIED)
			return group.result;
	return GROUP_APPLIED;
}

static struct value_view
open_view(struct huge_elements *set)
{
	struct value_view view;
	struct tcp_entry entry;
	struct error err;
	bool found;

	CHECK(set->reads.get(set->store, 0, KEY, &entry, &found, &err) ==
	    STATUS_OK);
	CHECK(found);
	buffer_replace(&set->head, entry.value);
	entry.value = buffer_slice(&set->head);
	CHECK(value_view_open(&set->reads, &entry, &view) && view.is_large);
	return view;
}

struct large
huge_elements_head(struct huge_elements *set)
{
	return open_view(set).buckets.large;
}

/* Hashes the zeroes only once, or the search would take minutes. */
struct huge_name
huge_elements_neighbour(struct huge_elements *set, struct huge_name other,
    struct huge_name from, unsigned bits)
{
	uint64_t seed = huge_elements_head(set).seed;
	uint32_t wanted = large_hash(seed, member_of(other));
	XXH3_state_t *zeroes = XXH3_createState();
	XXH3_state_t *state = XXH3_createState();
	uint8_t number[sizeof(from.number)];

	XXH3_64bits_reset_withSeed(zeroes, seed);
	XXH3_64bits_update(
	    zeroes, member_of(from).data, from.size - sizeof(number));
	for (;; from.number++) {
		u32_store(number, from.number);
		XXH3_copyState(state, zeroes);
		XXH3_64bits_update(state, number, sizeof(number));
		if (((uint32_t)XXH3_64bits_digest(state) ^ wanted) >>
			(32 - bits) ==
		    0)
			break;
	}
	XXH3_freeState(state);
	XXH3_freeState(zeroes);
	return from;
}

bool
huge_elements_has(struct huge_elements *set, struct huge_name name)
{
	const struct value_view view = open_view(set);
	struct element element;
	struct error err;
	bool found;

	CHECK(value_view_find(&view, member_of(name), &element, &found, &err) ==
	    STATUS_OK);
	return found;
}

static uint64_t
count_by_pages(const struct value_view *view, bool is_reverse)
{
	struct value_page page = {.next = is_reverse ? VALUE_CURSOR_END : 0};
	struct buffer memory = {0};
	struct element element;
	struct error err;
	uint64_t count = 0;

	while (page.next != (is_reverse ? 0 : VALUE_CURSOR_END)) {
		const struct page_request request = {
		    .cursor = (uint32_t)(page.next - is_reverse),
		    .is_reverse = is_reverse,
		    .count_max = PAGE_FIELDS_MAX,
		    .bytes_max = PAGE_FIELD_BYTES_MAX,
		    .memory = &memory};

		CHECK(
		    value_view_page(view, &request, &page, &err) == STATUS_OK);
		while (value_page_next(&page, &element))
			count++;
	}
	buffer_deinit(&memory);
	return count;
}

uint64_t
huge_elements_count(struct huge_elements *set)
{
	const struct value_view view = open_view(set);

	CHECK(count_by_pages(&view, false) == view.count);
	CHECK(count_by_pages(&view, true) == view.count);
	return view.count;
}
