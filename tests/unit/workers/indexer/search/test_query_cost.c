/* test_query_cost - a query's work follows its answer, and comes in steps. */
#include "common/base/text.h"
#include "common/os/bus_guard.h"
#include "workers/indexer/search/segment/segment_file.h"
#include "tests/support/scratch.h"
#include "tests/support/search/small_index.h"
#include "tests/support/suite.h"

#define DOCUMENTS 20000U
#define STEPS_BETWEEN_READINGS 16384U
#define VECTOR "\nPARAMS\n2\nq\nAA"

static struct small_index shop;
static struct scratch scratch;
static bool (*open_document)(struct source *, struct slice, struct error *);

/* Of the last query: */
static struct buffer reply;
static size_t steps;
static unsigned reads;
static unsigned step_reads_max;
static size_t step_steps_max;

static bool
count_read(struct source *source, struct slice key, struct error *err)
{
	reads++;
	return open_document(source, key, err);
}

static uint64_t
count_reading(const struct clock *clock)
{
	steps += STEPS_BETWEEN_READINGS;
	return 0;
}

static void
put(unsigned number, const char *numbers)
{
	struct buffer json = {0};
	char key[16];

	(void)snprintf(key, sizeof(key), "k%u", number);
	buffer_printf(&json,
	    "{\"t\":\"%064u w%u %s\",\"g\":[\"all\",\"c%u\"],\"n\":%s,"
	    "\"v\":[%u,%u]}",
	    number % 97, number, number % 3 == 0 ? "chair" : "chairs",
	    number % 5000, numbers, number % 100, number % 7);
	small_index_put(&shop, slice_of_string(key),
	    arena_dup(&shop.memory, buffer_slice(&json)));
	buffer_deinit(&json);
}

static void
open_shop(void)
{
	bus_guard_install();
	scratch_init(&scratch);
	CU_ASSERT_FATAL(small_index_init(&shop,
	    slice_of_string(
		"ON JSON SCHEMA $.t AS t TEXT $.g AS g TAG $.n AS n NUMERIC "
		"$.v AS v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2"),
	    ' '));
	segment_pool_init(&shop.pool, scratch.path);
	shop.query_memory.bytes_max = 64U << 20;
	for (unsigned i = 0; i < DOCUMENTS; i++)
		put(i, i < DOCUMENTS / 2 ? "1" : i % 2 == 0 ? "7" : "null");
	open_document = shop.source.open;
	shop.source.open = count_read;
}

static void
close_shop(void)
{
	CU_ASSERT(shop.query_memory.bytes == 0);
	small_index_deinit(&shop);
	scratch_deinit(&scratch);
	buffer_deinit(&reply);
}

static void
write_file(void)
{
	struct error err;
	uint64_t bytes;

	segment_seal(shop.segment);
	ASSERT_OK(segment_write(shop.segment, &bytes, &err), &err);
	segment_use_file(shop.segment, bytes);
}

/* Returns the number of matches. */
static unsigned long
search(const char *lines)
{
	static const struct clock counting = {count_reading, count_reading};
	struct search_command command;
	bool has_ended = false;

	small_index_begin(
	    &shop, &ft_search, slice_of_string(lines), 2, &command);
	command.budget.clock = &counting;
	steps = step_steps_max = reads = step_reads_max = 0;
	while (!has_ended) {
		size_t spent = steps + command.budget.steps;
		unsigned before = reads;

		has_ended = search_command_step(&command);
		spent = steps + command.budget.steps - spent;
		if (spent > step_steps_max)
			step_steps_max = spent;
		if (reads - before > step_reads_max)
			step_reads_max = reads - before;
	}
	ASSERT_OK(command.budget.error.code, &command.budget.error);
	steps += command.budget.steps;
	buffer_replace(&reply, buffer_slice(&command.reply.bytes));
	buffer_append_byte(&reply, '\0');
	search_command_deinit(&command);
	return strtoul(strchr((const char *)reply.data, ':') + 1, NULL, 10);
}

static void
a_first_page_skips_later_writes(void)
{
	open_shop();
	CU_ASSERT(search("*\nNOCONTENT\nLIMIT\n0\n2") == DOCUMENTS);
	CU_ASSERT(strstr((char *)reply.data, "k0\r\n$2\r\nk1\r\n") != NULL);
	CU_ASSERT(steps < DOCUMENTS / 10);
	close_shop();
}

static void
a_required_tag_is_not_scored(void)
{
	size_t counting_steps;

	open_shop();
	CU_ASSERT(search("@g:{all}\nLIMIT\n0\n0") == DOCUMENTS);
	counting_steps = steps;
	CU_ASSERT(search("@g:{all}\nNOCONTENT") == DOCUMENTS);
	CU_ASSERT(steps < counting_steps + DOCUMENTS / 4);
	close_shop();
}

static void
few_documents_are_tested_against_the_column(void)
{
	const char *const query = "@n:[5 +inf] @g:{c8|c9}\nNOCONTENT";
	struct entry_name name = {.kind = SEGMENT_NUMBERS, .field = 2};
	struct map_entry *numbers;
	uint32_t size;

	open_shop();
	numbers = entry_map_find(&shop.segment->entries, &name);
	size = numbers->size;
	numbers->size = 0;
	CU_ASSERT(search(query) == 2);
	numbers->size = size;
	/* The column has only a document's first number. */
	put(8, "[1,9]");
	CU_ASSERT(search(query) == 3);
	write_file();
	CU_ASSERT(search(query) == 3);
	close_shop();
}

static void
a_scored_pattern_is_expanded_once(void)
{
	open_shop();
	for (int is_file = 0; is_file <= 1; is_file++) {
		size_t counting_steps;

		if (is_file)
			write_file();
		CU_ASSERT(search("%w1999x%\nLIMIT\n0\n0") == 11);
		counting_steps = steps;
		CU_ASSERT(search("%w1999x%\nNOCONTENT") == 11);
		CU_ASSERT(steps < counting_steps * 3 / 2);
		CU_ASSERT(search("w1999*\nNOCONTENT") == 11);
		CU_ASSERT(steps < DOCUMENTS);
		CU_ASSERT(search("w*\nNOCONTENT") == DOCUMENTS);
	}
	close_shop();
}

static void
scores_do_not_depend_on_spare_memory(void)
{
	const char *const query = "w19* | (chair @g:{c3|all}) | w7\nNOCONTENT\n"
				  "WITHSCORES\nLIMIT\n0\n50";
	struct buffer first = {0};
	size_t first_steps;

	open_shop();
	CU_ASSERT(search(query) == DOCUMENTS);
	buffer_replace(&first, buffer_slice(&reply));
	first_steps = steps;
	shop.query_memory.bytes_max = 128U << 10;
	CU_ASSERT(search(query) == DOCUMENTS);
	CU_ASSERT(slice_equal(buffer_slice(&first), buffer_slice(&reply)));
	CU_ASSERT(steps != first_steps);
	buffer_deinit(&first);
	close_shop();
}

static void
a_step_reads_one_document(void)
{
	static const char *const queries[] = {
	    "@v:[VECTOR_RANGE 4000 $q]=>{$YIELD_DISTANCE_AS: d}\nSORTBY\nd\n"
	    "NOCONTENT" VECTOR,
	    "w1* ~(chair @v:[VECTOR_RANGE 4000 $q])\nSORTBY\nt\nWITHSCORES\n"
	    "NOCONTENT" VECTOR,
	    "*=>[KNN 500 @v $q]\nSORTBY\nt\nNOCONTENT" VECTOR,
	    "*\nSORTBY\nt\nDESC\nNOCONTENT"};

	open_shop();
	for (size_t i = 0; i < SUITE_COUNT(queries); i++) {
		CU_ASSERT(search(queries[i]) >= 500);
		CU_ASSERT(reads >= 500 && step_reads_max == 1);
	}
	close_shop();
}

static void
a_long_result_is_sorted_in_pieces(void)
{
	const char *at;

	open_shop();
	CU_ASSERT(search("*\nNOCONTENT\nSORTBY\ng\nDESC\nLIMIT\n0\n99999") ==
	    DOCUMENTS);
	CU_ASSERT(step_steps_max < 7 * DOCUMENTS);
	at = (const char *)reply.data;
	for (unsigned i = DOCUMENTS; i-- > 0 && (at = strchr(at, 'k')) != NULL;)
		CU_ASSERT_FATAL(strtoul(++at, NULL, 10) == i);
	CU_ASSERT(at != NULL);
	close_shop();
}

static void
near_common_words_are_matched_in_windows(void)
{
	struct buffer json = {0};

	open_shop();
	for (unsigned i = 0; i < 100; i++) {
		char key[16];

		(void)snprintf(key, sizeof(key), "long%u", i);
		buffer_replace(&json, slice_of_string("{\"t\":\""));
		for (unsigned j = 0; j < (i == 51 ? 49000 : 3000); j++)
			buffer_printf(&json, "aa ab x bb x ");
		buffer_printf(&json, "%s\"}", i % 10 == 0 ? "aa bb" : "");
		small_index_put(&shop, slice_of_string(key),
		    arena_dup(&shop.memory, buffer_slice(&json)));
	}
	buffer_deinit(&json);
	shop.query_memory.bytes_max = 4U << 20;
	CU_ASSERT(search("a* b*\nSLOP\n0\nNOCONTENT") == 10);
	CU_ASSERT(step_steps_max < steps / 10);
	CU_ASSERT(search("a* b*\nSLOP\n1\nLIMIT\n0\n0") == 100);
	close_shop();
}

static void
several_ranges_are_decided_in_passes(void)
{
	unsigned expected = 0;

	open_shop();
	for (int i = 0; i < (int)DOCUMENTS; i++) {
		int x = i % 100 - 'A';
		int y = i % 7 - 'A';

		expected += x * x + y * y > 3700 && x * x + y * y <= 4000;
	}
	CU_ASSERT(
	    search("@v:[VECTOR_RANGE 4000 $q] -@v:[VECTOR_RANGE 3700 $q]\n"
		   "NOCONTENT\nDIALECT\n2" VECTOR) == expected);
	CU_ASSERT(expected > 1000 && reads > 0 && reads < expected);
	close_shop();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_first_page_skips_later_writes),
	    SUITE_CASE(a_required_tag_is_not_scored),
	    SUITE_CASE(few_documents_are_tested_against_the_column),
	    SUITE_CASE(a_scored_pattern_is_expanded_once),
	    SUITE_CASE(scores_do_not_depend_on_spare_memory),
	    SUITE_CASE(a_step_reads_one_document),
	    SUITE_CASE(a_long_result_is_sorted_in_pieces),
	    SUITE_CASE(near_common_words_are_matched_in_windows),
	    SUITE_CASE(several_ranges_are_decided_in_passes),
	};

	return suite_run("query_cost", cases, SUITE_COUNT(cases), argc, argv);
}
