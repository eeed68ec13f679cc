#include "frontend/http/message/http_request.h"

#include <strings.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "frontend/http/message/http_path.h"

#define RAW_TYPE "application/octet-stream"
#define JSON_TYPE "application/json"
#define EVENTS_TYPE "text/event-stream"

/* Takes what is before `separator`, or all, off the front; also in quotes. */
static struct slice
take_until(struct slice *text, char separator)
{
	struct slice part;

	(void)text_cut(text, separator, &part);
	return text_trim(part);
}

bool
http_request_is_raw(const struct http_request *request)
{
	struct slice type = request->fields[HTTP_FIELD_CONTENT_TYPE];

	return slice_is_word(take_until(&type, ';'), RAW_TYPE) ||
	    http_path_is_raw(request->target);
}

bool
http_request_is_merge_patch(const struct http_request *request)
{
	struct slice type = request->fields[HTTP_FIELD_CONTENT_TYPE];

	return slice_is_word(
	    take_until(&type, ';'), "application/merge-patch+json");
}

/* The weight of a media range, in thousandths; 1000 if none is given. */
static unsigned
weight_of(struct slice parameters)
{
	while (parameters.size > 0) {
		struct slice parameter = take_until(&parameters, ';');
		unsigned weight = 0;
		unsigned unit = 1000;

		if (parameter.size < 3 || (parameter.data[0] | 0x20) != 'q' ||
		    parameter.data[1] != '=')
			continue;
		for (size_t i = 2; i < parameter.size; i++) {
			uint8_t byte = parameter.data[i];

			if (byte == '.')
				continue;
			if (byte < '0' || byte > '9')
				break;
			weight += (unsigned)(byte - '0') * unit;
			unit /= 10;
		}
		return weight;
	}
	return 1000;
}

bool
http_request_wants_raw(const struct http_request *request)
{
	struct slice ranges = request->fields[HTTP_FIELD_ACCEPT];
	unsigned raw = 0;
	unsigned json = 0;

	if (ranges.size < strlen(RAW_TYPE))
		return false;
	while (ranges.size > 0) {
		struct slice range = take_until(&ranges, ',');
		struct slice type = take_until(&range, ';');

		if (slice_is_word(type, RAW_TYPE))
			raw = weight_of(range);
		else if (slice_is_word(type, JSON_TYPE))
			json = weight_of(range);
	}
	return raw > json;
}

bool
http_request_wants_events(const struct http_request *request)
{
	struct slice ranges = request->fields[HTTP_FIELD_ACCEPT];

	while (ranges.size > 0) {
		struct slice range = take_until(&ranges, ',');

		if (slice_is_word(take_until(&range, ';'), EVENTS_TYPE))
			return weight_of(range) > 0;
	}
	return false;
}

static bool
has_accept_parameter(const struct http_request *request, const char *parameter)
{
	struct slice parameters = request->fields[HTTP_FIELD_ACCEPT];

	while (parameters.size > 0)
		if (slice_is_word(take_until(&parameters, ';'), parameter))
			return true;
	return false;
}

bool
http_request_has_login_form(const struct http_request *request)
{
	return has_accept_parameter(request, "login=form");
}

bool
http_request_declines_redirects(const struct http_request *request)
{
	return has_accept_parameter(request, "redirect=none");
}

bool
http_request_only_inspects(const struct http_request *request)
{
	return request->verb == HTTP_VERB_HEAD ||
	    has_accept_parameter(request, "touch=none");
}

bool
http_request_is_foreign(const struct http_request *request)
{
	static const char tls[] = "https://";
	struct slice origin = request->fields[HTTP_FIELD_ORIGIN];
	struct slice host = request->fields[HTTP_FIELD_HOST];
	const uint8_t *end;
	const char *port;

	/* A browser knows, whatever Host a proxy has put in its place. */
	if (origin.data == NULL ||
	    slice_is_word(
		request->fields[HTTP_FIELD_SEC_FETCH_SITE], "same-origin"))
		return false;
	/* The origin is a scheme, "://", and what the page's host line says. */
	end = memmem(origin.data, origin.size, "://", 3);
	if (end == NULL || host.size == 0)
		return true;
	port = origin.size >= strlen(tls) &&
		strncasecmp((const char *)origin.data, tls, strlen(tls)) == 0
	    ? ":443"
	    : ":80";
	origin = text_behind(origin, (size_t)(end + 3 - origin.data));
	/* Without the port that the scheme has by itself. */
	(void)text_take_suffix(&origin, port);
	(void)text_take_suffix(&host, port);
	return origin.size != host.size ||
	    strncasecmp((const char *)origin.data, (const char *)host.data,
		host.size) != 0;
}

bool
http_request_is_cross_site(const struct http_request *request)
{
	struct slice site = request->fields[HTTP_FIELD_SEC_FETCH_SITE];

	return http_request_is_foreign(request) ||
	    slice_is_word(site, "cross-site") ||
	    slice_is_word(site, "same-site");
}

bool
http_request_is_from_program(const struct http_request *request)
{
	struct slice field = request->fields[HTTP_FIELD_AUTHORIZATION];

	/* A proxy may add the token, so a browser's own marks count too. */
	return slice_is_word(take_until(&field, ' '), "bearer") &&
	    !slice_is_word(request->fields[HTTP_FIELD_SEC_FETCH_SITE], "none");
}
