#include "workers/exporter/page.h"
#include "workers/exporter/status_page.h"
#include "tests/support/suite.h"
#include "tests/unit/workers/exporter/node_fixture.h"

/* With its style and script a visitor on a slow line waits for no more. */
#define PAGE_BYTES_MAX 60000

static void
page_loads_nothing_from_elsewhere(void)
{
	/* A namespace of XML is a name, and nothing is loaded from there. */
	static const char *const parts[] = {
	    "https:", "src=\"/", "href=\"/", "url(", "@import", "innerHTML"};
	static const char *const files[] = {
	    "/common.css", "/common.js", "/status.css", "/status.js"};
	struct node_fixture fixture;
	struct buffer out = {0};

	fixture_init(&fixture);
	status_page_append(&out, &fixture.state);
	for (size_t i = 0; i < SUITE_COUNT(files); i++)
		buffer_append_slice(
		    &out, page_find(slice_of_string(files[i]))->file());
	for (size_t i = 0; i < SUITE_COUNT(parts); i++)
		CU_ASSERT_FALSE(text_has(&out, parts[i]));
	CU_ASSERT_TRUE(buffer_size(&out) < PAGE_BYTES_MAX);
	buffer_deinit(&out);
	fixture_deinit(&fixture);
}

static void
who_runs_no_scripts_reads_what_readyz_says(void)
{
	struct node_fixture fixture;
	struct buffer out = {0};

	fixture_init(&fixture);
	error_set(
	    &fixture.state.store.view_error, STATUS_IO, "<table> & \"3\"");
	status_page_append(&out, &fixture.state);
	CU_ASSERT_TRUE(text_has(&out, "<noscript><pre>\nnot ready\n"));
	CU_ASSERT_TRUE(text_has(&out, "\n[-] reads: &lt;table> &amp; \"3\"\n"));
	buffer_deinit(&out);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(page_loads_nothing_from_elsewhere),
	    SUITE_CASE(who_runs_no_scripts_reads_what_readyz_says),
	};

	return suite_run("status_page", cases, SUITE_COUNT(cases), argc, argv);
}
