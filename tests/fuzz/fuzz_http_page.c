/*
 * Queries of the routes that read page by page, and cursors of collections. A
 * walk from any cursor stays within its collection, and the cursor that it
 * returns continues it.
 */
#include "frontend/core/store/element_walk.h"
#include "frontend/http/message/http_page.h"
#include "tests/fuzz/fuzz.h"

#define ELEMENTS 4u

static bool
visit_one(void *context, const struct walked_element *walked)
{
	uint64_t *rank = context;

	*rank = walked->rank;
	return false;
}

static void
check_cursor(struct value_tree *value, struct slice cursor)
{
	uint64_t rank = 0;
	struct element_walk walk = {
	    .cursor = cursor, .visit = visit_one, .context = &rank};
	struct page_bounds first = {0};
	struct page_bounds second = {0};
	struct error err;

	if (element_walk_run(value, &walk, &first, &err) != STATUS_OK)
		CHECK(err.code == STATUS_INVALID);
	CHECK(first.position <= ELEMENTS && rank < ELEMENTS);
	walk.cursor = buffer_slice(&first.next);
	if (walk.cursor.size > 0) {
		CHECK(
		    element_walk_run(value, &walk, &second, &err) == STATUS_OK);
		CHECK(rank == first.position + 1);
	}
	page_bounds_deinit(&first);
	page_bounds_deinit(&second);
}

static void
check_type(enum value_type type, struct slice cursor)
{
	static const uint8_t score[SCORE_BYTES];
	struct value_tree value = {0};
	struct buffer row = {0};

	for (uint8_t i = 0; i < ELEMENTS; i++) {
		const uint8_t member[STREAM_ID_BYTES] = {i};
		struct element element = {
		    .member = slice_of(member, sizeof(member))};

		if (element_has_value(type))
			element.value = slice_of(score, sizeof(score));
		element_append(&row, type, &element);
	}
	if (type == VALUE_STREAM)
		stream_state_append(&row, &(struct stream_state){0});
	CHECK(value_view_of_elements(type, buffer_slice(&row), &value.view));
	check_cursor(&value, cursor);
	buffer_deinit(&row);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	for (unsigned route = 0; route < HTTP_PAGE_ROUTES; route++) {
		struct http_page_query query = {
		    .route = (enum http_page_route)route};
		struct http_problem problem = {0};
		struct buffer scratch = {0};

		if (http_page_parse(
			slice_of(data, size), &scratch, &query, &problem))
			CHECK(query.limit <= HTTP_PAGE_COUNT_MAX &&
			    query.cursor.size <= size / 2);
		else
			CHECK(problem.status == 400 || problem.status == 414);
		arena_deinit(&query.memory);
		buffer_deinit(&scratch);
	}
	for (unsigned type = VALUE_HASH; type <= VALUE_STREAM; type++)
		check_type((enum value_type)type, slice_of(data, size));
	return 0;
}
