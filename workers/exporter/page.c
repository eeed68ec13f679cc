#include "workers/exporter/page.h"

#include "common/base/text.h"
#include "common/metrics/exposition.h"
#include "workers/exporter/health.h"
#include "workers/exporter/metrics_page.h"
#include "workers/exporter/status_page.h"
#include "workers/exporter/status_report.h"
#include "frontend/http/web_file.h"

#define PLAIN_TEXT "text/plain; charset=utf-8"

WEB_FILE(web_common_css, "frontend/http/web/common.css")
WEB_FILE(web_common_js, "frontend/http/web/common.js")
WEB_FILE(web_status_css, "workers/exporter/web/status.css")
WEB_FILE(web_status_js, "workers/exporter/web/status.js")

static const struct page pages[] = {
    {PAGE_STATUS, "/", WEB_HTML, NULL},
    {PAGE_FILE, "/common.css", WEB_CSS, web_common_css},
    {PAGE_FILE, "/common.js", WEB_JAVASCRIPT, web_common_js},
    {PAGE_FILE, "/status.css", WEB_CSS, web_status_css},
    {PAGE_FILE, "/status.js", WEB_JAVASCRIPT, web_status_js},
    {PAGE_REPORT, "/status.json", "application/json", NULL},
    {PAGE_METRICS, "/metrics", EXPOSITION_CONTENT_TYPE, NULL},
    {PAGE_ALIVE, "/livez", PLAIN_TEXT, NULL},
    {PAGE_READY, "/readyz", PLAIN_TEXT, NULL},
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

static bool
has_query_parameter(struct slice target, const char *parameter)
{
	struct slice part;

	(void)text_cut(&target, '?', &part);
	return text_has_item(target, '&', slice_of_string(parameter));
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
	case PAGE_FILE:
		buffer_append_slice(out, page->file());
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
		if (has_query_parameter(target, "for=traffic"))
			health_check_traffic(node, &health);
		else
			health_judge(node, &health);
		health_append(out, &health);
		return health.is_ready ? 200 : 503;
	}
	return 200;
}
