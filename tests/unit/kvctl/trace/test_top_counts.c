#include <stdio.h>

#include "kvctl/cli/amount_text.h"
#include "kvctl/trace/top_counts.h"
#include "tests/support/suite.h"

static void
add(struct top_counts *counts, const char *name, uint64_t requests,
    uint64_t elapsed_us)
{
	struct top_sample sample = {
	    .requests = requests, .elapsed_us = elapsed_us, .bytes = 2};

	top_counts_add(counts, slice_of_string(name), &sample);
}

static void
expect(const struct top_count *count, const char *name, uint64_t requests)
{
	CU_ASSERT_TRUE(slice_equal(count->named.name, slice_of_string(name)));
	CU_ASSERT_EQUAL(count->requests, requests);
	CU_ASSERT_EQUAL(count->bytes, 2 * requests);
}

static void
names_are_sorted_by_what_is_asked(void)
{
	struct top_counts *counts = &(struct top_counts){.has_steps = false};

	add(counts, "get", 1000, 10);
	add(counts, "keys", 2, 500000);
	top_counts_sort(counts, true);
	CU_ASSERT_EQUAL_FATAL(counts->table.count, 2);
	expect(counts->table.all[0], "get", 1000);
	top_counts_sort(counts, false);
	CU_ASSERT_EQUAL_FATAL(counts->table.count, 2);
	expect(counts->table.all[0], "keys", 2);
	/* The entries are found at their new positions. */
	add(counts, "get", 1, 10);
	add(counts, "keys", 1, 10);
	top_counts_sort(counts, true);
	CU_ASSERT_EQUAL_FATAL(counts->table.count, 2);
	expect(counts->table.all[0], "get", 1001);
	expect(counts->table.all[1], "keys", 3);
	name_table_deinit(&counts->table);
	top_counts_sort(counts, true);
	CU_ASSERT_EQUAL(counts->table.count, 0);
	name_table_deinit(&counts->table);
}

static void
names_beyond_the_limit_are_left_out(void)
{
	struct top_counts *counts = &(struct top_counts){.has_steps = false};
	char name[16];

	for (unsigned i = 0; i < TOP_NAMES_MAX + 10; i++) {
		snprintf(name, sizeof(name), "%u", i);
		add(counts, name, 1, 1);
	}
	add(counts, "5", 1, 1);
	top_counts_sort(counts, true);
	CU_ASSERT_EQUAL(counts->table.count, TOP_NAMES_MAX);
	expect(counts->table.all[0], "5", 2);
	name_table_deinit(&counts->table);
}

static void
quantiles_are_right_to_an_eighth(void)
{
	struct top_counts *counts = &(struct top_counts){.has_steps = true};

	for (unsigned i = 1; i <= 10000; i++)
		add(counts, "get", 1, i);
	top_counts_sort(counts, false);
	CU_ASSERT_EQUAL_FATAL(counts->table.count, 1);
	for (unsigned thousandths = 100; thousandths < 1000;
	     thousandths += 100) {
		uint64_t found =
		    top_count_quantile(counts->table.all[0], thousandths);

		CU_ASSERT(found >= 10 * thousandths);
		CU_ASSERT(found <= 10 * thousandths * 9 / 8);
	}
	CU_ASSERT_EQUAL(top_count_quantile(counts->table.all[0], 1000), 10000);
	add(counts, "get", 1, UINT64_C(1) << 40);
	CU_ASSERT_EQUAL(top_count_quantile(counts->table.all[0], 1), 11);
	name_table_deinit(&counts->table);
}

static void
amounts_are_short(void)
{
	static const struct {
		void (*write)(uint64_t amount, char out[AMOUNT_TEXT_BYTES]);
		uint64_t amount;
		const char *text;
	} cases[] = {
	    {amount_text_duration, 0, "0 us"},
	    {amount_text_duration, 999, "999 us"},
	    {amount_text_duration, 1250, "1.2 ms"},
	    {amount_text_duration, 99949, "99.9 ms"},
	    {amount_text_duration, 99950, "100 ms"},
	    {amount_text_duration, 999500, "1.0 s"},
	    {amount_text_count, 0, "0"},
	    {amount_text_count, 999, "999"},
	    {amount_text_count, 1000, "1,000"},
	    {amount_text_count, 12345678, "12,345,678"},
	    {amount_text_size, 1023, "1023 B"},
	    {amount_text_size, 1024, "1.0 KiB"},
	    {amount_text_size, 16u << 20, "16.0 MiB"},
	    {amount_text_size, UINT64_MAX, "16777216.0 TiB"},
	};
	char text[AMOUNT_TEXT_BYTES];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		cases[i].write(cases[i].amount, text);
		CU_ASSERT_STRING_EQUAL(text, cases[i].text);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(names_are_sorted_by_what_is_asked),
	    SUITE_CASE(names_beyond_the_limit_are_left_out),
	    SUITE_CASE(quantiles_are_right_to_an_eighth),
	    SUITE_CASE(amounts_are_short),
	};

	return suite_run("top_counts", cases, SUITE_COUNT(cases), argc, argv);
}
