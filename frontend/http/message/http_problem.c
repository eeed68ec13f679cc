#include "frontend/http/message/http_problem.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

static const struct {
	unsigned status;
	const char *title;
} titles[] = {
    {200, "OK"},
    {201, "Created"},
    {204, "No Content"},
    {304, "Not Modified"},
    {307, "Temporary Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {417, "Expectation Failed"},
    {421, "Misdirected Request"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {503, "Service Unavailable"},
    {505, "HTTP Version Not Supported"},
    {507, "Insufficient Storage"},
};

const char *
http_status_title(unsigned status)
{
	for (size_t i = 0; i < sizeof(titles) / sizeof(titles[0]); i++)
		if (titles[i].status == status)
			return titles[i].title;
	return "";
}

bool
http_problem_set_field(struct http_problem *problem, unsigned status,
    const char *field, const char *format, ...)
{
	va_list arguments;

	problem->status = status;
	problem->allow = NULL;
	problem->field = field;
	problem->redirect = NULL;
	problem->error = SLICE_EMPTY;
	problem->limit = 0;
	problem->hides_prompt = false;
	problem->outcome = HTTP_OUTCOME_NONE;
	problem->retry_after_s = status == 503 ? HTTP_RETRY_AFTER_S : 0;
	if (status == 507)
		problem->retry_after_s = HTTP_RETRY_FULL_S;
	va_start(arguments, format);
	vsnprintf(problem->detail, sizeof(problem->detail), format, arguments);
	va_end(arguments);
	return false;
}

bool
http_problem_set_limit(struct http_problem *problem, unsigned status,
    const char *field, const char *what, uint64_t limit)
{
	http_problem_set_field(problem, status, field,
	    "%s exceeds the limit of %" PRIu64 " bytes", what, limit);
	problem->limit = limit;
	return false;
}

void
http_problem_add(struct http_problem *problem, const char *text)
{
	size_t size = strlen(problem->detail);

	snprintf(
	    problem->detail + size, sizeof(problem->detail) - size, "%s", text);
}

void
http_problem_set_error(struct http_problem *problem, const struct error *err)
{
	switch (err->code) {
	case STATUS_BUSY:
	case STATUS_UNAVAILABLE:
	case STATUS_TIMEOUT:
	case STATUS_NOT_LEADER:
	case STATUS_SHUTDOWN:
		http_problem_set(problem, 503, "%s", err->text);
		break;
	case STATUS_LIMITED:
		http_problem_set(problem, 429, "%s", err->text);
		problem->retry_after_s = HTTP_RETRY_AFTER_S;
		break;
	case STATUS_NO_SPACE:
	case STATUS_OVER_QUOTA:
		http_problem_set(problem, 507, "%s", err->text);
		break;
	default:
		http_problem_set(problem, 500, "%s", err->text);
	}
}

bool
http_problem_check_key(
    struct slice key, size_t key_bytes_max, struct http_problem *problem)
{
	if (key.size == 0)
		return http_problem_set_field(
		    problem, 400, "key", "the key is empty");
	if (key.size > key_bytes_max)
		return http_problem_set_limit(
		    problem, 413, "key", "the key", key_bytes_max);
	return true;
}
