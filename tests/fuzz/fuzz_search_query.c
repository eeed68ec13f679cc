/*
 * The first byte selects FT.SEARCH or FT.AGGREGATE, and the protocol. Each line
 * after it is an argument. The command must end, and return its memory.
 */
#include "common/base/text.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/search/small_index.h"

static struct small_index shop;

static void
fill_shop(void)
{
	static const char *const documents[] = {
	    "{\"t\":\"folding chairs fold\",\"g\":\"red\",\"n\":1,\"v\":[1,2]}",
	    "{\"t\":[\"a chair\",\"\"],\"g\":[true,\"\"],\"n\":[2.5,-1e300]}",
	    "{\"t\":\"Ünï, a text longer than the prefix in its column\"}",
	    "{\"g\":\"red\",\"n\":0,\"p\":\"1,2\",\"v\":[0,0]}",
	    "{\"n\":\"wrong\"}",
	    "{}",
	};

	CHECK(small_index_init(&shop,
	    slice_of_string(
		"ON JSON SCHEMA $.t AS t TEXT INDEXEMPTY "
		"$.g AS g TAG INDEXEMPTY INDEXMISSING $.n AS n NUMERIC $.p AS "
		"p GEO "
		"$.v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2"),
	    ' '));
	for (size_t i = 0; i < sizeof(documents) / sizeof(documents[0]); i++)
		small_index_put(&shop, slice_of(&"abcdef"[i], 1),
		    slice_of_string(documents[i]));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct search_command command;

	if (shop.segment == NULL)
		fill_shop();
	if (size == 0)
		return 0;
	small_index_begin(&shop, data[0] % 2 == 0 ? &ft_search : &ft_aggregate,
	    slice_of(data + 1, size - 1), 2U + data[0] / 2 % 2, &command);
	while (!search_command_step(&command))
		continue;
	CHECK(budget_is_ok(&command.budget)
		? buffer_size(&command.reply.bytes) > 0
		: command.budget.error.code == STATUS_INVALID);
	search_command_deinit(&command);
	cursors_expire(&shop.cursors, UINT64_MAX);
	CHECK(shop.query_memory.bytes == 0 && shop.cursors.bytes == 0);
	return 0;
}
