/* test_snapshot - a query keeps its view while the index changes under it. */
#include "common/base/text.h"
#include "common/os/bus_guard.h"
#include "workers/indexer/search/segment/segment_file.h"
#include "workers/indexer/search/segment/segment_records.h"
#include "tests/support/scratch.h"
#include "tests/support/search/small_index.h"
#include "tests/support/suite.h"
#include "common/os/file.h"

static struct small_index shop;
static struct scratch scratch;

static void
put(const char *key, const char *json)
{
	small_index_put(&shop, slice_of_string(key), slice_of_string(json));
}

static void
open_shop(void)
{
	bus_guard_install();
	scratch_init(&scratch);
	CU_ASSERT_FATAL(small_index_init(&shop,
	    slice_of_string(
		"ON JSON SCHEMA $.t AS t TEXT $.n AS n NUMERIC "
		"$.v AS v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2"),
	    ' '));
	segment_pool_init(&shop.pool, scratch.path);
	put("a", "{\"t\":\"red chairs\",\"n\":1}");
	put("b", "{\"t\":\"table\",\"n\":2}");
}

static void
close_shop(void)
{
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
run(struct search_command *command)
{
	while (!search_command_step(command))
		continue;
}

static void
later_writes_and_sealing_are_not_seen(void)
{
	static const char *const queries[] = {"chair\nNOCONTENT",
	    "-table\nNOCONTENT", "\"red chairs\"\nNOCONTENT", "ch*\nNOCONTENT",
	    "@n:[1 1]\nNOCONTENT", "*\nNOCONTENT\nINKEYS\n2\nc\na"};

	for (size_t i = 0; i < 2 * SUITE_COUNT(queries); i++) {
		struct search_command command;

		open_shop();
		small_index_begin(&shop, &ft_search,
		    slice_of_string(queries[i / 2]), 2, &command);
		put("a", "{\"t\":\"table\",\"n\":3}");
		for (int j = 0; j < 100; j++)
			put("c", "{\"t\":\"red chairs\",\"n\":1}");
		if (i % 2 == 1)
			write_file();
		run(&command);
		CU_ASSERT(slice_equal(buffer_slice(&command.reply.bytes),
		    slice_of_string("*2\r\n:1\r\n$1\r\na\r\n")));
		search_command_deinit(&command);
		close_shop();
	}
}

static void
a_hit_with_another_sequence_fails_the_query(void)
{
	struct search_command command;

	open_shop();
	small_index_begin(
	    &shop, &ft_search, slice_of_string("chair"), 2, &command);
	put("a", "{}");
	run(&command);
	CU_ASSERT(command.budget.error.code == STATUS_CONFLICT);
	search_command_deinit(&command);
	close_shop();
}

/* Codes are scanned in the mapping, and verified afterwards. */
static void
damaged_codes_fail_the_query(void)
{
	struct search_command command;
	char path[PATH_BYTES_MAX];
	struct file *file;
	struct error err;

	open_shop();
	put("c", "{\"v\":[1,2]}");
	write_file();
	segment_path(shop.segment, path);
	ASSERT_OK(
	    file_open_writable(file_system_real(), path, &file, &err), &err);
	ASSERT_OK(file_write_at(file, 1500, slice_of_string("x"), &err), &err);
	file_close(file);
	small_index_begin(&shop, &ft_search,
	    slice_of_string("*=>[KNN 1 @v ab]"), 2, &command);
	run(&command);
	CU_ASSERT(
	    command.budget.error.code == STATUS_IO && shop.segment->is_damaged);
	search_command_deinit(&command);
	close_shop();
}

static void
note_document(
    void *context, struct slice key, const struct segment_record *record)
{
	*(unsigned *)context |= 1U << record->doc;
}

static void
the_longest_keys_stay_distinct(void)
{
	static uint8_t bytes[KEY_BYTES_MAX];
	struct key_range range = {.start = slice_of(bytes, sizeof(bytes))};
	struct error err = {0};
	unsigned found = 0;

	open_shop();
	memset(bytes, 'k', sizeof(bytes));
	for (const char *last = "1232"; *last != '\0'; last++) {
		bytes[sizeof(bytes) - 1] = (uint8_t)*last;
		small_index_put(&shop, range.start, slice_of_string("{}"));
	}
	CU_ASSERT(shop.segment->indexed_count == 5);
	write_file();
	segment_scan_records(shop.segment, &range, note_document, &found, &err);
	CU_ASSERT(found == (1U << 4 | 1U << 5));
	close_shop();
}

/* Later releases must read these bytes. */
static void
the_stored_definition_keeps_its_format(void)
{
	static const char stored[] = "\1\3\6SCHEMA\1t\3TAG\2\1n\3GEO";
	struct index_definition definition;
	struct arena memory = {0};
	struct error err;

	ASSERT_OK(definition_decode(
		      slice_of_string(stored), &memory, &definition, &err),
	    &err);
	CU_ASSERT(definition.field_count == 2 &&
	    definition.fields[0].separator == ',' &&
	    definition.fields[1].type == FIELD_GEO);
	arena_deinit(&memory);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(later_writes_and_sealing_are_not_seen),
	    SUITE_CASE(a_hit_with_another_sequence_fails_the_query),
	    SUITE_CASE(damaged_codes_fail_the_query),
	    SUITE_CASE(the_longest_keys_stay_distinct),
	    SUITE_CASE(the_stored_definition_keeps_its_format),
	};

	return suite_run("snapshot", cases, SUITE_COUNT(cases), argc, argv);
}
