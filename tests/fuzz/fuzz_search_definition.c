/*
 * The first line has FT.CREATE's arguments, and the rest is a document, which
 * must be indexed or counted as a failure. The whole input is also decoded as a
 * stored definition, and as a request to the indexer.
 */
#include "common/base/text.h"
#include "common/engine/document/document_compact.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/search/small_index.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct small_index index;
	struct slice input = slice_of(data, size);
	struct index_definition definition;
	struct search_requests requests;
	struct buffer json = {0};
	struct arena memory = {0};
	struct slice words;
	struct error err;

	(void)!definition_decode(input, &memory, &definition, &err);
	(void)search_requests_decode(input, &memory, &requests);
	arena_deinit(&memory);
	if (size == 0 || !text_cut(&input, '\n', &words) ||
	    !small_index_init(&index, words, ' '))
		return 0;
	if (document_compact(input, &json, &err) == STATUS_OK) {
		small_index_put(&index, words, buffer_slice(&json));
		CHECK(segment_live_count(index.segment) == 1);
	}
	buffer_deinit(&json);
	small_index_deinit(&index);
	return 0;
}
