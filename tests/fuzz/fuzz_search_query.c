/*
 * The first byte selects FT.SEARCH or FT.AGGREGATE, the protocol, and the
 * index's language. Each line after it is an argument. The command must end,
 * and return its memory.
 */
#include "common/base/text.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/search/small_index.h"

/* The clock stands still, and a GROUPBY of lists may take days. */
#define STEPS_MAX 20000U

#define SCHEMA                                                        \
	"SCHEMA $.t AS t TEXT INDEXEMPTY $.g AS g TAG INDEXEMPTY "    \
	"INDEXMISSING "                                               \
	"$.n AS n NUMERIC $.p AS p GEO $n AS hidden NUMERIC NOINDEX " \
	"$.v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2"

static void
fill_shop(struct small_index *shop, const char *definition)
{
	static const char *const documents[] = {
	    "{\"t\":\"folding chairs fold\",\"g\":\"red\",\"n\":1,\"v\":[1,2]}",
	    "{\"t\":[\"a chair\",\"\"],\"g\":[true,\"\"],\"n\":[2.5,-1e300]}",
	    "{\"t\":\"Ünï, a text longer than the prefix in its column\"}",
	    "{\"g\":\"red\",\"n\":0,\"p\":\"1,2\",\"v\":[0,0]}",
	    "{\"n\":\"wrong\"}",
	    "{}",
	    "{\"t\":\" 火车，车上WiFi the\\t\\\"red\\\" e\\\\-mail \"}",
	};

	CHECK(small_index_init(shop, slice_of_string(definition), ' '));
	for (size_t i = 0; i < sizeof(documents) / sizeof(documents[0]); i++)
		small_index_put(shop, slice_of(&"abcdefg"[i], 1),
		    slice_of_string(documents[i]));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const definitions[] = {
	    ("ON JSON " SCHEMA), ("ON JSON LANGUAGE chinese " SCHEMA)};
	static struct small_index shops[2];
	struct search_command command;
	struct small_index *shop;

	if (size == 0)
		return 0;
	shop = &shops[data[0] / 4 % 2];
	if (shop->segment == NULL)
		fill_shop(shop, definitions[shop - shops]);
	small_index_begin(shop, data[0] % 2 == 0 ? &ft_search : &ft_aggregate,
	    slice_of(data + 1, size - 1), 2U + data[0] / 2 % 2, &command);
	for (unsigned steps = 1; !search_command_step(&command); steps++)
		if (steps == STEPS_MAX)
			budget_fail(&command.budget, "too many steps");
	CHECK(budget_is_ok(&command.budget)
		? buffer_size(&command.reply.bytes) > 0
		: command.budget.error.code == STATUS_INVALID);
	search_command_deinit(&command);
	cursors_expire(&shop->cursors, UINT64_MAX);
	CHECK(shop->query_memory.bytes == 0 && shop->cursors.bytes == 0);
	return 0;
}
