#include "frontend/http/http_console.h"

#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/web_file.h"

#define WEB "frontend/http/web/"

WEB_FILE(web_console_html, WEB "console.html")
WEB_FILE(web_common_css, WEB "common.css")
WEB_FILE(web_common_js, WEB "common.js")
WEB_FILE(web_console_css, WEB "console.css")
WEB_FILE(web_console_js, WEB "console.js")
WEB_FILE(web_activity_js, WEB "activity.js")
WEB_FILE(web_api_js, WEB "api.js")
WEB_FILE(web_bytes_js, WEB "bytes.js")
WEB_FILE(web_changes_js, WEB "changes.js")
WEB_FILE(web_edits_js, WEB "edits.js")
WEB_FILE(web_element_view_js, WEB "element_view.js")
WEB_FILE(web_focus_js, WEB "focus.js")
WEB_FILE(web_forms_js, WEB "forms.js")
WEB_FILE(web_group_view_js, WEB "group_view.js")
WEB_FILE(web_json_format_js, WEB "json_format.js")
WEB_FILE(web_key_list_js, WEB "key_list.js")
WEB_FILE(web_key_view_js, WEB "key_view.js")
WEB_FILE(web_list_place_js, WEB "list_place.js")
WEB_FILE(web_pager_js, WEB "pager.js")
WEB_FILE(web_pages_js, WEB "pages.js")
WEB_FILE(web_query_view_js, WEB "query_view.js")
WEB_FILE(web_recent_map_js, WEB "recent_map.js")
WEB_FILE(web_row_dialogs_js, WEB "row_dialogs.js")
WEB_FILE(web_shard_bar_js, WEB "shard_bar.js")
WEB_FILE(web_size_view_js, WEB "size_view.js")
WEB_FILE(web_trace_js, WEB "trace.js")
WEB_FILE(web_value_view_js, WEB "value_view.js")
WEB_FILE(web_values_js, WEB "values.js")

static const struct {
	const char *name;
	const char *content_type;
	struct slice (*bytes)(void);
} files[] = {
    {"", WEB_HTML, web_console_html},
    {"common.css", WEB_CSS, web_common_css},
    {"common.js", WEB_JAVASCRIPT, web_common_js},
    {"console.css", WEB_CSS, web_console_css},
    {"console.js", WEB_JAVASCRIPT, web_console_js},
    {"activity.js", WEB_JAVASCRIPT, web_activity_js},
    {"api.js", WEB_JAVASCRIPT, web_api_js},
    {"bytes.js", WEB_JAVASCRIPT, web_bytes_js},
    {"changes.js", WEB_JAVASCRIPT, web_changes_js},
    {"edits.js", WEB_JAVASCRIPT, web_edits_js},
    {"element_view.js", WEB_JAVASCRIPT, web_element_view_js},
    {"focus.js", WEB_JAVASCRIPT, web_focus_js},
    {"forms.js", WEB_JAVASCRIPT, web_forms_js},
    {"group_view.js", WEB_JAVASCRIPT, web_group_view_js},
    {"json_format.js", WEB_JAVASCRIPT, web_json_format_js},
    {"key_list.js", WEB_JAVASCRIPT, web_key_list_js},
    {"key_view.js", WEB_JAVASCRIPT, web_key_view_js},
    {"list_place.js", WEB_JAVASCRIPT, web_list_place_js},
    {"pager.js", WEB_JAVASCRIPT, web_pager_js},
    {"pages.js", WEB_JAVASCRIPT, web_pages_js},
    {"query_view.js", WEB_JAVASCRIPT, web_query_view_js},
    {"recent_map.js", WEB_JAVASCRIPT, web_recent_map_js},
    {"row_dialogs.js", WEB_JAVASCRIPT, web_row_dialogs_js},
    {"shard_bar.js", WEB_JAVASCRIPT, web_shard_bar_js},
    {"size_view.js", WEB_JAVASCRIPT, web_size_view_js},
    {"trace.js", WEB_JAVASCRIPT, web_trace_js},
    {"value_view.js", WEB_JAVASCRIPT, web_value_view_js},
    {"values.js", WEB_JAVASCRIPT, web_values_js},
};

bool
http_console_reply(struct slice name, const struct http_reply *reply,
    struct http_problem *problem)
{
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		if (slice_equal(name, slice_of_string(files[i].name))) {
			http_reply_console(
			    reply, files[i].content_type, files[i].bytes());
			return true;
		}
	}
	return http_problem_set(problem, 404, "the console has no such file");
}
