/*
 * The first line is the body of PUT /-/indexes/NAME, the second that of
 * POST /-/query, and the rest is a document. The query's words run on that
 * index, and their reply must become valid JSON. The rest is also converted as
 * a reply, which may be malformed.
 */
#include "common/base/text.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_value.h"
#include "frontend/http/writes/http_json.h"
#include "frontend/http/bridge/command_body.h"
#include "common/protocols/search/json_hits.h"
#include "common/protocols/search/json_query.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/search/small_index.h"

/* The clock stands still, so no query times out. */
#define STEPS_MAX 20000U

static bool
create_index(void *index, const struct slice *words, uint32_t count,
    struct http_problem *problem)
{
	return small_index_init_words(index, words, count);
}

/* Returns false if the reply is malformed. */
static bool
convert_hits(struct slice reply, const struct json_query *query)
{
	struct buffer text = {0};
	struct buffer compact = {0};
	struct error err;
	bool is_converted =
	    json_hits_append(&text, reply, buffer_slice(&query->format));

	/* A hit adds three levels to a document that may be at the limit. */
	CHECK(!is_converted ||
	    document_compact(buffer_slice(&text), &compact, &err) ==
		STATUS_OK ||
	    strstr(err.text, DOCUMENT_ERROR_DEPTH) != NULL);
	buffer_deinit(&compact);
	buffer_deinit(&text);
	return is_converted;
}

static void
run_query(struct small_index *index, const struct json_query *query)
{
	struct search_command command;

	/* The indexer gets the words after the name of the index. */
	small_index_begin_words(
	    index, &ft_search, query->words + 2, query->count - 2, 2, &command);
	for (unsigned steps = 1; !search_command_step(&command); steps++)
		if (steps == STEPS_MAX)
			budget_fail(&command.budget, "too many steps");
	if (budget_is_ok(&command.budget))
		CHECK(convert_hits(buffer_slice(&command.reply.bytes), query));
	search_command_deinit(&command);
}

/* An index that was not created has a zeroed definition, as in the route. */
static void
build_query(struct small_index *index, struct slice body, struct slice reply)
{
	struct http_problem problem;
	json_t *object = http_json_load(body, SIZE_MAX, &problem);
	struct json_query query = {0};
	struct error err;

	if (object == NULL)
		return;
	if (json_query_build(object, &index->definition, &query, &err) ==
	    STATUS_OK) {
		(void)convert_hits(reply, &query);
		if (index->segment != NULL)
			run_query(index, &query);
	} else {
		CHECK(err.code == STATUS_INVALID);
	}
	json_query_deinit(&query);
	json_decref(object);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	struct small_index index = {0};
	struct http_problem problem;
	struct buffer json = {0};
	struct slice definition;
	struct slice query;
	struct error err;

	if (size == 0 || !text_cut(&input, '\n', &definition) ||
	    !text_cut(&input, '\n', &query))
		return 0;
	(void)command_body_decode(
	    definition, false, create_index, NULL, &index, &problem);
	if (index.segment != NULL &&
	    document_compact(input, &json, &err) == STATUS_OK) {
		small_index_put(
		    &index, slice_of_string("a"), buffer_slice(&json));
		small_index_put(
		    &index, slice_of_string("\xff"), buffer_slice(&json));
	}
	build_query(&index, query, input);
	if (index.segment != NULL)
		small_index_deinit(&index);
	buffer_deinit(&json);
	return 0;
}
