#include <unistd.h>

#include "common/health/health_page.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
page_shows_a_worker_from_its_first_heartbeat_until_its_stop(void)
{
	struct health_record record;
	struct health_page *page;
	struct scratch scratch;

	scratch_init(&scratch);
	CU_ASSERT_FALSE(health_page_read(scratch.path, "tcp-0", &record));
	page = health_page_open(scratch.path, "tcp-0");
	CU_ASSERT_FALSE(health_page_read(scratch.path, "tcp-0", &record));
	health_page_note_progress(page, 77);
	CU_ASSERT_TRUE_FATAL(health_page_read(scratch.path, "tcp-0", &record));
	CU_ASSERT_EQUAL(record.progress_ms, 77);
	CU_ASSERT_EQUAL(record.pid, (uint64_t)getpid());
	health_page_note_stop(page);
	CU_ASSERT_FALSE(health_page_read(scratch.path, "tcp-0", &record));
	health_page_close(page);
	scratch_deinit(&scratch);
}

static void
next_process_clears_the_figures(void)
{
	struct health_record record;
	struct scratch scratch;

	scratch_init(&scratch);
	for (unsigned i = 0; i < 2; i++) {
		struct health_page *page =
		    health_page_open(scratch.path, "tcp-0");

		health_page_note_progress(page, 1);
		CU_ASSERT_TRUE_FATAL(
		    health_page_read(scratch.path, "tcp-0", &record));
		CU_ASSERT_EQUAL(record.classes[HEALTH_WRITES].waited_ms, 0);
		health_page_set_figures(page, HEALTH_WRITES,
		    &(struct health_figures){.waited_ms = 9000});
		health_page_close(page);
	}
	CU_ASSERT_EQUAL(
	    truncate(scratch_path(&scratch, "tcp-0.health.1"), 20), 0);
	CU_ASSERT_FALSE(health_page_read(scratch.path, "tcp-0", &record));
	scratch_deinit(&scratch);
}

static void
worker_runs_without_a_page(void)
{
	struct health_page *page = health_page_open("/nowhere", "tcp-0");

	CU_ASSERT_PTR_NULL(page);
	health_page_note_progress(page, 1);
	health_page_set_figures(
	    page, HEALTH_READS, &(struct health_figures){0});
	health_page_note_stop(page);
	health_page_close(page);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		page_shows_a_worker_from_its_first_heartbeat_until_its_stop),
	    SUITE_CASE(next_process_clears_the_figures),
	    SUITE_CASE(worker_runs_without_a_page),
	};

	return suite_run("health_page", cases, SUITE_COUNT(cases), argc, argv);
}
