/*
 * test_query_pauses - a costly query pauses often, whatever makes it costly,
 * and what happens during the pauses does not change its reply.
 */
#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/os/bus_guard.h"
#include "common/os/fiber.h"
#include "workers/indexer/search/segment/segment_file.h"
#include "tests/support/scratch.h"
#include "tests/support/search/small_index.h"
#include "tests/support/suite.h"

#define DOCUMENTS 3000U
#define LONG_WORDS 20000U
/* A query reads the clock twice after each fixed amount of work. */
#define SLICE_READINGS_MAX 8U

/* A command with an argument on each line. Its middle is repeated. */
struct costly_query {
	const struct command_type *type;
	const char *start;
	const char *middle;
	unsigned count;
	const char *end;
};

struct run {
	const struct costly_query *query;
	struct buffer text;
	struct slice *words;
	size_t word_count;
	struct search_command command;
	bool is_parsed;
};

#define VECTOR "\nPARAMS\n2\nq\nAA\nDIALECT\n2"
#define SCORES "\nNOCONTENT\nWITHSCORES\nDIALECT\n2"

static const struct costly_query queries[] = {
    {&ft_search, "", "%%%w17x%%%|", 10, "chair" SCORES},
    {&ft_search, "%%%w17x%%%", "", 0, SCORES},
    {&ft_search, "w'*1*?*7'", "", 0, "\nLIMIT\n0\n0\nDIALECT\n2"},
    {&ft_search, "", "w1*|*17|*99*|", 10, "chair" SCORES},
    {&ft_search, "", "chair|", 500, "w7" SCORES "\nSCORER\nDISMAX"},
    {&ft_search, "@g:{", "all|c1*|", 200, "c7}" SCORES},
    {&ft_search, "", "(w* chair)|", 8, "w7\nSLOP\n1" SCORES},
    {&ft_search, "", "\"w1 chairs\"|", 2000, "w7" SCORES},
    {&ft_search, "", "@n:[5 2000]|", 2000, "w7" SCORES},
    {&ft_search, "", "@p:[1 1 90 km]|", 300, "w7" SCORES},
    {&ft_search, "", "@v:[VECTOR_RANGE 4000 $q]|", 100, "w7\nNOCONTENT" VECTOR},
    {&ft_search, "w*=>[KNN 2000 @v $q]\nSORTBY\nt", "", 0, VECTOR},
    {&ft_search, "", "@n:[0 0] ", 30000, "absent\nLIMIT\n0\n0"},
    {&ft_search, "*\nINKEYS\n50001", "\nk7", 50000, "\nk8\nNOCONTENT"},
    {&ft_search, "@g:{long} ~(", "%%x17%%|", 5,
	"x5)\nRETURN\n1\nt\nHIGHLIGHT\nDIALECT\n2"},
    {&ft_search, "@g:{long} x*\nRETURN\n2\nt\nn\nSUMMARIZE", "", 0, ""},
    {&ft_aggregate, "@g:{long}\nLOAD\n1\nt",
	"\nAPPLY\nstrlen(upper(@t))\nAS\nx", 30, ""},
    {&ft_aggregate, "@g:{long}\nLOAD\n1\nt\nAPPLY\nsplit(@t,' ')\nAS\nx", "", 0,
	"\nGROUPBY\n0\nREDUCE\nTOLIST\n1\n@x"},
    {&ft_aggregate, "@g:{long}\nAPPLY\n", "contains(@t,'1')+", 100, "1"},
    {&ft_tagvals, "g", "", 0, ""},
};

static struct small_index shop;
static struct scratch scratch;
static unsigned reading_count;

static void
put(const char *text, const char *tag)
{
	unsigned number = shop.segment->document_count;
	struct buffer json = {0};
	char key[16];

	(void)snprintf(key, sizeof(key), "k%u", number);
	buffer_printf(&json,
	    "{\"t\":\"w%u %s\",\"g\":[\"%s\",\"c%u\",\"d%u\"],\"n\":%u,"
	    "\"p\":\"1.%u,1\",\"v\":[%u,%u]}",
	    number, text, tag, number, number, number, number, number % 100,
	    number % 7);
	small_index_put(&shop, slice_of_string(key),
	    arena_dup(&shop.memory, buffer_slice(&json)));
	buffer_deinit(&json);
}

static void
open_shop(void)
{
	struct buffer text = {0};

	bus_guard_install();
	scratch_init(&scratch);
	memset(&shop, 0, sizeof(shop));
	CU_ASSERT_FATAL(small_index_init(&shop,
	    slice_of_string("ON JSON SCHEMA $.t AS t TEXT $.g AS g TAG $.n AS "
			    "n NUMERIC $.p AS p GEO $.v AS v VECTOR FLAT 6 "
			    "TYPE INT8 DIM 2 DISTANCE_METRIC L2"),
	    ' '));
	segment_pool_init(&shop.pool, scratch.path);
	shop.query_memory.bytes_max = 64U << 20;
	for (unsigned i = 0; i < DOCUMENTS; i++)
		put(i % 3 == 0 ? "chair" : "chairs", "all");
	for (unsigned i = 0; i < LONG_WORDS; i++)
		buffer_printf(&text, "x%u ", i);
	buffer_append_byte(&text, '\0');
	put((const char *)text.data, "long");
	buffer_deinit(&text);
}

static void
close_shop(void)
{
	CU_ASSERT(shop.query_memory.bytes == 0);
	CU_ASSERT(shop.query_memory.paused_bytes == 0);
	small_index_deinit(&shop);
	scratch_deinit(&scratch);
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

static void
run_init(struct run *run, const struct costly_query *query)
{
	struct slice rest;

	*run = (struct run){.query = query};
	buffer_printf(&run->text, "%s", query->start);
	for (unsigned i = 0; i < query->count; i++)
		buffer_printf(&run->text, "%s", query->middle);
	buffer_printf(&run->text, "%s", query->end);
	rest = buffer_slice(&run->text);
	run->words = mem_new_array(4 * query->count + 32, sizeof(*run->words));
	while (rest.size > 0)
		(void)text_cut(&rest, '\n', &run->words[run->word_count++]);
}

static void
run_deinit(struct run *run)
{
	search_command_deinit(&run->command);
	mem_free(run->words);
	buffer_deinit(&run->text);
}

static void
run_to_end(void *context)
{
	struct run *run = context;

	small_index_begin_words(&shop, run->query->type, run->words,
	    run->word_count, 2, &run->command);
	run->is_parsed = true;
	while (!search_command_step(&run->command))
		if (run->command.setup.turn != NULL &&
		    run->command.budget.must_pause)
			fiber_pause(run->command.setup.turn->fiber);
}

static bool
is_scratch_clean(void)
{
	static const struct match_scratch zeroes;

	return memcmp(&shop.scratch, &zeroes,
		   offsetof(struct match_scratch, typed_counts)) == 0;
}

/* Does what other queries and indexing may do during a pause. */
static void
disturb(unsigned pause_count)
{
	static const struct costly_query other = {
	    &ft_search, "w29*|w3", "", 0, "\nWITHSCORES\nLIMIT\n0\n1"};
	struct run run;

	CU_ASSERT(is_scratch_clean());
	run_init(&run, &other);
	run_to_end(&run);
	run_deinit(&run);
	if (shop.segment->file_bytes == 0)
		put("chair w17", "all");
	if (pause_count == 4 && shop.segment->file_bytes == 0)
		write_file();
	if (shop.segment->reader != NULL)
		segment_pool_close(shop.segment);
}

static uint64_t
count_reading(const struct clock *clock)
{
	reading_count++;
	return 0;
}

/* The clock stands still at 0, so the query pauses whenever it can. */
static bool
start_paused(struct run *run, struct command_turn *turn)
{
	static const struct clock counting = {count_reading, count_reading};
	bool has_ended;

	shop.turn = turn;
	shop.clock = &counting;
	has_ended = fiber_start(turn->fiber, run_to_end, run);
	shop.turn = NULL;
	shop.clock = NULL;
	return has_ended;
}

static void
check_query(const struct costly_query *query, struct command_turn *turn)
{
	unsigned pause_count = 0;
	uint64_t readings_max = 0;
	struct run plain, paused;
	bool has_ended;

	run_init(&plain, query);
	run_init(&paused, query);
	run_to_end(&plain);
	ASSERT_OK(plain.command.budget.error.code, &plain.command.budget.error);
	has_ended = start_paused(&paused, turn);
	CU_ASSERT(!has_ended);
	while (!has_ended) {
		if (paused.is_parsed && ++pause_count < 40)
			disturb(pause_count);
		shop.source.json = slice_of_string("{}");
		reading_count = 0;
		has_ended = fiber_resume(turn->fiber);
		readings_max = u64_max(readings_max, reading_count);
	}
	printf("%s%s: %u pauses, at most %u readings apart\n", query->start,
	    query->middle, pause_count, (unsigned)readings_max);
	CU_ASSERT(readings_max <= SLICE_READINGS_MAX);
	CU_ASSERT(budget_is_ok(&paused.command.budget));
	CU_ASSERT(slice_equal(buffer_slice(&plain.command.reply.bytes),
	    buffer_slice(&paused.command.reply.bytes)));
	run_deinit(&plain);
	run_deinit(&paused);
}

static void
pauses_are_frequent_and_change_no_reply(void)
{
	struct command_turn turn = {fiber_create(), 0};

	for (size_t i = 0; i < SUITE_COUNT(queries); i++) {
		open_shop();
		/* The segment gets its file during the first run. */
		check_query(&queries[i], &turn);
		check_query(&queries[i], &turn);
		close_shop();
	}
	fiber_close(turn.fiber);
}

static void
a_paused_query_can_be_ended(void)
{
	struct command_turn turn = {fiber_create(), 0};

	open_shop();
	for (size_t i = 0; i < SUITE_COUNT(queries); i++) {
		struct run run;
		bool has_ended;

		run_init(&run, &queries[i]);
		has_ended = start_paused(&run, &turn);
		CU_ASSERT_FATAL(!has_ended);
		for (unsigned j = 0; j < i && !has_ended; j++)
			has_ended = fiber_resume(turn.fiber);
		budget_fail(&run.command.budget, "ended");
		while (!has_ended)
			has_ended = fiber_resume(turn.fiber);
		run_deinit(&run);
		CU_ASSERT(is_scratch_clean());
	}
	close_shop();
	fiber_close(turn.fiber);
}

static void
pauses_leave_half_of_the_memory_to_other_queries(void)
{
	struct query_memory memory = {.bytes_max = 1000};
	struct query_budget first = {.shared = &memory};
	struct query_budget second = {.shared = &memory};

	CU_ASSERT(budget_charge_pause(&first, 400));
	CU_ASSERT(!budget_charge_pause(&second, 200));
	CU_ASSERT(second.error.code == STATUS_LIMITED);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(pauses_are_frequent_and_change_no_reply),
	    SUITE_CASE(a_paused_query_can_be_ended),
	    SUITE_CASE(pauses_leave_half_of_the_memory_to_other_queries),
	};

	return suite_run("query_pauses", cases, SUITE_COUNT(cases), argc, argv);
}
