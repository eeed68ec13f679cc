/* test_nearest_vectors - a query reads few documents, even of similar ones. */
#include <stdio.h>

#include "common/base/rng.h"
#include "tests/support/search/small_index.h"
#include "tests/support/suite.h"

#define DOCUMENTS 1000U
#define DIMENSIONS 64U

static struct small_index small;
static bool (*open_document)(struct source *, struct slice, struct error *);
static unsigned read_count;

static bool
count_read(struct source *source, struct slice key, struct error *err)
{
	read_count++;
	return open_document(source, key, err);
}

/* Two templates far from their center, and letters so that a query has them. */
static void
put_document(struct rng *rng, unsigned number)
{
	char text[8 * DIMENSIONS];
	int size = snprintf(text, sizeof(text), "{\"v\":[");
	char key[8];

	for (unsigned i = 0; i < DIMENSIONS; i++)
		size += snprintf(text + size, sizeof(text) - (size_t)size,
		    "%u%s",
		    (number % 2 == 0 ? 'a' : 'A') + (unsigned)rng_below(rng, 6),
		    i + 1 < DIMENSIONS ? "," : "]}");
	(void)snprintf(key, sizeof(key), "%u", number);
	small_index_put(&small, slice_of_string(key),
	    arena_dup(&small.memory, slice_of_string(text)));
}

static unsigned
count_reads(const char *condition)
{
	struct search_command command;
	char vector[DIMENSIONS + 1] = {0};
	char lines[256];

	memset(vector, 'c', DIMENSIONS);
	(void)snprintf(lines, sizeof(lines), "%s\nNOCONTENT\nPARAMS\n2\nq\n%s",
	    condition, vector);
	small_index_begin(
	    &small, &ft_search, slice_of_string(lines), 2, &command);
	read_count = 0;
	while (!search_command_step(&command))
		continue;
	CU_ASSERT(budget_is_ok(&command.budget));
	search_command_deinit(&command);
	return read_count;
}

static void
similar_vectors_are_not_all_read(void)
{
	static const char *const algorithms[] = {"FLAT", "HNSW"};

	for (size_t i = 0; i < SUITE_COUNT(algorithms); i++) {
		struct rng rng = rng_seeded(1);
		char words[128];
		unsigned count;

		memset(&small, 0, sizeof(small));
		(void)snprintf(words, sizeof(words),
		    "ON JSON SCHEMA $.v AS v VECTOR %s 6 TYPE INT8 DIM %u "
		    "DISTANCE_METRIC L2",
		    algorithms[i], DIMENSIONS);
		CU_ASSERT_FATAL(
		    small_index_init(&small, slice_of_string(words), ' '));
		for (unsigned j = 0; j < DOCUMENTS; j++)
			put_document(&rng, j);
		open_document = small.source.open;
		small.source.open = count_read;
		count = count_reads("*=>[KNN 10 @v $q]");
		CU_ASSERT(count >= 10 && count <= 40);
		count = count_reads("@v:[VECTOR_RANGE 150 $q]");
		CU_ASSERT(count >= 1 && count <= 60);
		small_index_deinit(&small);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(similar_vectors_are_not_all_read),
	};

	return suite_run(
	    "nearest_vectors", cases, SUITE_COUNT(cases), argc, argv);
}
