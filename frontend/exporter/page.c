#include "frontend/exporter/page.h"

#include "common/base/text.h"
#include "frontend/exporter/exposition.h"
#include "frontend/exporter/health.h"
#include "frontend/exporter/metrics_page.h"
#include "frontend/exporter/status_page.h"
#include "frontend/exporter/status_report.h"

#define PLAIN_TEXT "text/plain; charset=utf-8"

static const struct page pages[] = {
    {PAGE_STATUS, "/", "text/html; charset=utf-8"},
    {PAGE_STYLE, "/status.css", "text/css; charset=utf-8"},
    {PAGE_SCRIPT, "/status.js", "text/javascript; charset=utf-8"},
    {PAGE_REPORT, "/status.json", "application/json"},
    {PAGE_METRICS, "/metrics", EXPOSITION_CONTENT_TYPE},
    {PAGE_ALIVE, "/livez", PLAIN_TEXT},
    {PAGE_READY, "/readyz", PLAIN_TEXT},
};

const struct page *
page_find(struct slice target)
{
	struct slice path;

	(void)text_cut(&target, '?', &path);
	for (size_t i = 0; i < sizeof(pages) / sizeof(pages[0]); i++)
		if (slice_equal(path, slice_of_string(pages[i].path)))
			return &pages[i];
	return NULL;
}

unsigned
page_append(const struct page *page, const struct node_state *node,
    struct slice target, struct buffer *out)
{
	struct health health;

	switch (page->content) {
	case PAGE_STATUS:
		status_page_append(out, node);
		break;
	case PAGE_STYLE:
		buffer_append_slice(out, status_page_style());
		break;
	case PAGE_SCRIPT:
		buffer_append_slice(out, status_page_script());
		break;
	case PAGE_REPORT:
		status_report_append(out, node, target);
		break;
	case PAGE_METRICS:
		metrics_page_append(out, node);
		break;
	case PAGE_ALIVE:
		health_append_alive(out, node);
		break;
	case PAGE_READY:
		health_judge(node, &health);
		health_append(out, &health);
		return health.is_ready ? 200 : 503;
	}
	return 200;
}
