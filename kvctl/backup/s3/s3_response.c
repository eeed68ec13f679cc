#include "kvctl/backup/s3/s3_response.h"

#include <string.h>
#include <strings.h>
#include <time.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "kvctl/backup/s3/s3_text.h"

void
s3_response_init(struct s3_response *response)
{
	*response = (struct s3_response){0};
	http_parser_init(&response->parser, HTTP_RESPONSE);
	response->parser.data = response;
}

void
s3_response_deinit(struct s3_response *response)
{
	buffer_deinit(&response->body);
	buffer_deinit(&response->name);
	buffer_deinit(&response->value);
}

static uint64_t
parse_date(struct slice value)
{
	struct tm tm = {0};
	char text[64];

	text_copy(text, sizeof(text), value);
	return strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &tm) != NULL &&
		tm.tm_year >= 70
	    ? (uint64_t)timegm(&tm)
	    : 0;
}

static bool
is_compression(struct slice encoding)
{
	static const char *const names[] = {
	    "gzip", "x-gzip", "deflate", "br", "zstd", NULL};

	return text_starts_with_any(encoding, names);
}

/* Decodes "bytes FIRST-LAST/SIZE". */
static void
parse_range(struct s3_response *response, struct slice value)
{
	struct slice first_text;
	struct slice last_text;
	int64_t first;
	int64_t size;

	if (!text_take(&value, "bytes ") ||
	    !text_cut(&value, '-', &first_text) ||
	    !text_cut(&value, '/', &last_text) ||
	    !decimal_parse(first_text, &first) ||
	    !decimal_parse(value, &size) || first >= size)
		return;
	response->has_range = true;
	response->range_first = (uint64_t)first;
	response->object_size = (uint64_t)size;
}

static void
decode_header(struct s3_response *response)
{
	struct slice value = text_trim(buffer_slice(&response->value));
	char name[32];

	text_copy(name, sizeof(name), buffer_slice(&response->name));
	if (strcasecmp(name, "date") == 0)
		response->date_s = parse_date(value);
	else if (strcasecmp(name, "x-amz-bucket-region") == 0)
		s3_copy_printable(
		    response->region, sizeof(response->region), value);
	else if (strcasecmp(name, "x-amz-server-side-encryption") == 0)
		text_copy(response->sse, sizeof(response->sse), value);
	else if (strcasecmp(name, "etag") == 0)
		text_copy(response->version, sizeof(response->version), value);
	else if (strcasecmp(name, "content-range") == 0)
		parse_range(response, value);
	else if (strcasecmp(name, "content-encoding") == 0)
		response->is_compressed = is_compression(value);
}

/* An interim response, such as 100 Continue, precedes the real one. */
static bool
is_interim(const struct s3_response *response)
{
	return response->parser.status_code / 100 == 1;
}

static void
finish_header(struct s3_response *response)
{
	if (!is_interim(response))
		decode_header(response);
	buffer_clear(&response->name, SIZE_MAX);
	buffer_clear(&response->value, SIZE_MAX);
	response->is_in_value = false;
}

/* http_parser limits the size of the headers. */
static int
on_name(http_parser *parser, const char *bytes, size_t size)
{
	struct s3_response *response = parser->data;

	if (response->is_in_value)
		finish_header(response);
	buffer_append(&response->name, bytes, size);
	return 0;
}

static int
on_value(http_parser *parser, const char *bytes, size_t size)
{
	struct s3_response *response = parser->data;

	response->is_in_value = true;
	buffer_append(&response->value, bytes, size);
	return 0;
}

static int
on_headers_complete(http_parser *parser)
{
	struct s3_response *response = parser->data;

	finish_header(response);
	if (is_interim(response))
		return 0;
	if (!response->has_range && (parser->flags & F_CONTENTLENGTH) != 0)
		response->object_size = parser->content_length;
	response->status = parser->status_code;
	return parser->status_code == 0 ? -1 : 0;
}

static int
on_body(http_parser *parser, const char *bytes, size_t size)
{
	struct s3_response *response = parser->data;

	if (response->status == 0)
		return -1;
	buffer_append(&response->body, bytes, size);
	return 0;
}

static int
on_complete(http_parser *parser)
{
	struct s3_response *response = parser->data;

	if (response->status == 0)
		return 0;
	response->is_complete = true;
	response->keeps_alive = http_should_keep_alive(parser) != 0;
	http_parser_pause(parser, 1);
	return 0;
}

static const http_parser_settings settings = {
    .on_header_field = on_name,
    .on_header_value = on_value,
    .on_headers_complete = on_headers_complete,
    .on_body = on_body,
    .on_message_complete = on_complete,
};

void
s3_response_end(struct s3_response *response)
{
	if (!response->is_complete)
		(void)http_parser_execute(&response->parser, &settings, "", 0);
}

enum status
s3_response_feed(
    struct s3_response *response, struct slice bytes, struct error *err)
{
	size_t used = 0;

	if (bytes.size > 0 && !response->is_complete)
		used = http_parser_execute(&response->parser, &settings,
		    (const char *)bytes.data, bytes.size);
	if (response->is_complete) {
		response->keeps_alive &= used == bytes.size;
		return STATUS_OK;
	}
	if (HTTP_PARSER_ERRNO(&response->parser) == HPE_OK &&
	    !response->parser.upgrade)
		return STATUS_OK;
	return error_set(err, STATUS_UNAVAILABLE,
	    "the reply is not valid HTTP; check the scheme and port of "
	    "AWS_ENDPOINT_URL");
}
