#include "workers/exporter/status_page.h"

#include "workers/exporter/health.h"
#include "frontend/http/web_file.h"

WEB_FILE(web_document, "workers/exporter/web/index.html")

static void
escaped_append(struct buffer *out, struct slice text)
{
	for (size_t i = 0; i < text.size; i++) {
		if (text.data[i] == '<')
			buffer_printf(out, "&lt;");
		else if (text.data[i] == '&')
			buffer_printf(out, "&amp;");
		else
			buffer_append_byte(out, text.data[i]);
	}
}

void
status_page_append(struct buffer *out, const struct node_state *node)
{
	struct buffer text = {0};
	struct health health;

	health_judge(node, &health);
	health_append(&text, &health);
	buffer_append_slice(out, web_document());
	buffer_printf(out, "<noscript><pre>\n");
	escaped_append(out, buffer_slice(&text));
	buffer_printf(out, "</pre></noscript>\n</body>\n</html>\n");
	buffer_deinit(&text);
}
