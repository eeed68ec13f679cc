#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <utime.h>

#include "common/ipc/index_status.h"
#include "workers/indexer/index_report.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define INDEXES 10000

static struct scratch scratch;
static struct index_figures figures[INDEXES];

static void
begin(void)
{
	static char names[INDEXES][8];

	scratch_init(&scratch);
	CU_ASSERT_EQUAL(mkdir(scratch_path(&scratch, STORE_INDEX), 0700), 0);
	for (unsigned i = 0; i < INDEXES; i++) {
		snprintf(names[i], sizeof(names[i]), "%04u", i);
		figures[i] = (struct index_figures){
		    .name = slice_of_string(names[i]), .documents = 1};
	}
}

/* Returns how often a report has the text, or -1 if it is unknown. */
static int
count_in(const char *name, const char *text)
{
	struct buffer file = {0};
	int count = 0;

	if (!index_status_read(scratch.path, name, &file))
		return -1;
	for (size_t i = 0; i < file.end; i++)
		count +=
		    slice_starts_with(slice_of(file.data + i, file.end - i),
			slice_of_string(text));
	buffer_deinit(&file);
	return count;
}

static bool
has_sample(const char *text)
{
	return count_in(INDEX_STATUS_METRICS, text) == 1;
}

static void
unhealthy_indexes_are_named_among_many(void)
{
	begin();
	figures[9999].error = "disk full";
	figures[9998].lag_ms = 7000;
	figures[9997].failures = 3;
	figures[9996].is_reconciling = true;
	figures[9996].progress = 0.5;
	index_report_publish(scratch.path, figures, INDEXES);
	CU_ASSERT(has_sample("stalled{db=\"0\",index=\"9999\"} 1\n"));
	CU_ASSERT(has_sample("lag_seconds{db=\"0\",index=\"9998\"} 7\n"));
	CU_ASSERT(has_sample("failed_documents{db=\"0\",index=\"9997\"} 3\n"));
	CU_ASSERT(has_sample("building{db=\"0\",index=\"9996\"} 1\n"));
	CU_ASSERT(has_sample("index_documents{index=\"%others\"} 9900\n"));
	CU_ASSERT_EQUAL(count_in(INDEX_STATUS_METRICS, "stalled{"), 101);
	CU_ASSERT_EQUAL(count_in(INDEX_STATUS_LIST, "ready"), INDEXES - 3);
	CU_ASSERT_EQUAL(count_in(INDEX_STATUS_SUMMARY, "ready"), 20 - 3);
	CU_ASSERT_EQUAL(count_in(INDEX_STATUS_SUMMARY, "50 % done"), 1);
	CU_ASSERT_EQUAL(count_in(INDEX_STATUS_PROBLEM, "2 of 10000"), 1);
	scratch_deinit(&scratch);
}

static void
the_shared_series_hides_no_problem(void)
{
	begin();
	for (unsigned i = 0; i < 150; i++)
		figures[i].error = "disk full";
	figures[200].lag_ms = 7000;
	figures[201].lag_ms = 9000;
	index_report_publish(scratch.path, figures, INDEXES);
	CU_ASSERT(has_sample("stalled{index=\"%others\"} 50\n"));
	CU_ASSERT(has_sample("lag_seconds{index=\"%others\"} 9\n"));
	scratch_deinit(&scratch);
}

static void
a_report_of_no_indexes_holds_until_the_next_one_fails(void)
{
	static const struct utimbuf long_ago = {0};

	begin();
	index_report_publish(scratch.path, NULL, 0);
	CU_ASSERT_EQUAL(
	    utime(scratch_path(&scratch, INDEX_STATUS_LIST), &long_ago), 0);
	CU_ASSERT(has_sample("kvstore_indexes 0\n"));
	CU_ASSERT_EQUAL(
	    remove(scratch_path(&scratch, INDEX_STATUS_PROBLEM)), 0);
	CU_ASSERT_EQUAL(
	    mkdir(scratch_path(&scratch, INDEX_STATUS_PROBLEM), 0700), 0);
	index_report_publish(scratch.path, figures, 1);
	CU_ASSERT_EQUAL(count_in(INDEX_STATUS_METRICS, "kvstore_indexes"), -1);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(unhealthy_indexes_are_named_among_many),
	    SUITE_CASE(the_shared_series_hides_no_problem),
	    SUITE_CASE(a_report_of_no_indexes_holds_until_the_next_one_fails),
	};

	return suite_run("index_report", cases, SUITE_COUNT(cases), argc, argv);
}
