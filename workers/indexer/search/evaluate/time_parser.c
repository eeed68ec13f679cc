#include "workers/indexer/search/evaluate/time_parser.h"

#include <time.h>

#include "common/base/text.h"

#define SHORT_NAME_BYTES 3U
#define HALF_DAY_HOURS 12
/* As in POSIX, a year of two digits is from 1969 to 2068. */
#define SHORT_YEAR_PIVOT 69

enum part {
	PART_YEAR,
	PART_SHORT_YEAR,
	PART_MONTH,
	PART_DAY,
	PART_YEAR_DAY,
	PART_WEEKDAY, /* which the date implies */
	PART_HOUR,
	PART_CLOCK_HOUR,
	PART_HALF_DAY,
	PART_MINUTE,
	PART_SECOND,
	PART_EPOCH,
	PART_ZONE_MINUTES,
	PART_COUNT,
};

struct time_parser {
	struct slice rest;
	int64_t parts[PART_COUNT];
	bool has[PART_COUNT];
};

static const char *const months[] = {"january", "february", "march", "april",
    "may", "june", "july", "august", "september", "october", "november",
    "december", NULL};
static const char *const weekdays[] = {"sunday", "monday", "tuesday",
    "wednesday", "thursday", "friday", "saturday", NULL};
static const char *const half_days[] = {"am", "pm", NULL};
static const char *const utc_names[] = {"utc", "gmt", "z", NULL};

/* Each is a number up to `most`, one of some names, or another format. */
static const struct conversion {
	const char *letters;
	enum part part;
	int64_t least;
	int64_t most;
	const char *const *names;
	const char *format;
} conversions[] = {
    {"Y", PART_YEAR, .most = 9999},
    {"y", PART_SHORT_YEAR, .most = 99},
    {"m", PART_MONTH, .least = 1, .most = 12},
    {"bBh", PART_MONTH, .least = 1, .names = months},
    {"de", PART_DAY, .least = 1, .most = 31},
    {"j", PART_YEAR_DAY, .least = 1, .most = 366},
    {"uw", PART_WEEKDAY, .most = 7},
    {"aA", PART_WEEKDAY, .names = weekdays},
    {"Hk", PART_HOUR, .most = 23},
    {"Il", PART_CLOCK_HOUR, .least = 1, .most = 12},
    {"pP", PART_HALF_DAY, .names = half_days},
    {"M", PART_MINUTE, .most = 59},
    {"S", PART_SECOND, .most = 61},
    {"s", PART_EPOCH, .most = 999999999999999},
    {"F", .format = "%Y-%m-%d"},
    {"Dx", .format = "%m/%d/%y"},
    {"TX", .format = "%H:%M:%S"},
    {"R", .format = "%H:%M"},
    {"r", .format = "%I:%M:%S %p"},
    {"c", .format = "%a %b %e %H:%M:%S %Y"},
    {"nt", .format = " "},
};

static enum time_result
parse_format(struct time_parser *parser, struct slice *format);

static void
skip_blanks(struct slice *text)
{
	while (text->size > 0 && isspace(text->data[0]))
		*text = text_behind(*text, 1);
}

/* Takes no more digits than `most` has, so that `%Y%m%d` needs no separator. */
static bool
take_number(struct slice *text, int64_t most, int64_t *out)
{
	size_t size = 0;

	*out = 0;
	for (int64_t left = most;
	     left > 0 && size < text->size && isdigit(text->data[size]);
	     left /= 10)
		*out = *out * 10 + text->data[size++] - '0';
	*text = text_behind(*text, size);
	return size > 0 && *out <= most;
}

/* Takes a whole name or its abbreviation, in any case. */
static bool
take_name(struct slice *text, const char *const *names, int64_t *out)
{
	for (*out = 0; names[*out] != NULL; (*out)++) {
		const char *name = names[*out];
		size_t size = 0;

		while (size < text->size && name[size] != 0 &&
		    tolower(text->data[size]) == name[size])
			size++;
		if (name[size] != 0 && size < SHORT_NAME_BYTES)
			continue;
		*text = text_behind(
		    *text, name[size] == 0 ? size : SHORT_NAME_BYTES);
		return true;
	}
	return false;
}

/* Takes a name of UTC, or an offset such as +02, +0200 or -02:30. */
static bool
take_zone(struct slice *text, int64_t *out)
{
	int64_t minutes = 0;
	int64_t hours;
	bool is_west;

	*out = 0;
	if (take_name(text, utc_names, &hours))
		return true;
	is_west = text_take(text, "-");
	if ((!is_west && !text_take(text, "+")) ||
	    !take_number(text, 24, &hours))
		return false;
	if ((text_take(text, ":") ||
		(text->size > 0 && isdigit(text->data[0]))) &&
	    !take_number(text, 59, &minutes))
		return false;
	*out = (is_west ? -1 : 1) * (hours * 60 + minutes);
	return true;
}

static bool
take_part(struct time_parser *parser, const struct conversion *conversion)
{
	int64_t *out = &parser->parts[conversion->part];

	parser->has[conversion->part] = true;
	if (conversion->names == NULL)
		return take_number(&parser->rest, conversion->most, out) &&
		    *out >= conversion->least;
	if (!take_name(&parser->rest, conversion->names, out))
		return false;
	*out += conversion->least;
	return true;
}

static enum time_result
parse_conversion(struct time_parser *parser, uint8_t letter)
{
	skip_blanks(&parser->rest);
	if (letter == 'z' || letter == 'Z')
		return take_zone(
			   &parser->rest, &parser->parts[PART_ZONE_MINUTES])
		    ? TIME_PARSED
		    : TIME_MISMATCH;
	for (size_t i = 0; i < sizeof(conversions) / sizeof(conversions[0]);
	     i++) {
		const struct conversion *conversion = &conversions[i];
		struct slice format;

		if (letter == 0 || strchr(conversion->letters, letter) == NULL)
			continue;
		if (conversion->format == NULL)
			return take_part(parser, conversion) ? TIME_PARSED
							     : TIME_MISMATCH;
		format = slice_of_string(conversion->format);
		return parse_format(parser, &format);
	}
	return TIME_BAD_FORMAT;
}

static enum time_result
parse_format(struct time_parser *parser, struct slice *format)
{
	for (; format->size > 0; *format = text_behind(*format, 1)) {
		uint8_t byte = format->data[0];

		if (isspace(byte)) {
			skip_blanks(&parser->rest);
		} else if (text_take(format, "%") &&
		    !slice_starts_with(*format, slice_of_string("%"))) {
			enum time_result result;

			(void)text_take(format, "-");
			result = format->size > 0
			    ? parse_conversion(parser, format->data[0])
			    : TIME_BAD_FORMAT;
			if (result != TIME_PARSED)
				return result;
		} else if (parser->rest.size > 0 &&
		    parser->rest.data[0] == byte) {
			parser->rest = text_behind(parser->rest, 1);
		} else {
			return TIME_MISMATCH;
		}
	}
	return TIME_PARSED;
}

static int64_t
to_seconds(const struct time_parser *parser)
{
	const int64_t *parts = parser->parts;
	struct tm date = {.tm_year = (int)parts[PART_YEAR] - TIME_BASE_YEAR,
	    .tm_mon = (int)parts[PART_MONTH] - 1,
	    .tm_mday = (int)parts[PART_DAY],
	    .tm_hour = (int)parts[PART_HOUR],
	    .tm_min = (int)(parts[PART_MINUTE] - parts[PART_ZONE_MINUTES]),
	    .tm_sec = (int)parts[PART_SECOND]};

	if (parser->has[PART_EPOCH])
		return parts[PART_EPOCH];
	if (parser->has[PART_SHORT_YEAR])
		date.tm_year = (int)parts[PART_SHORT_YEAR] +
		    (parts[PART_SHORT_YEAR] < SHORT_YEAR_PIVOT ? 100 : 0);
	if (parser->has[PART_YEAR_DAY] && !parser->has[PART_MONTH])
		date.tm_mday = (int)parts[PART_YEAR_DAY];
	if (parser->has[PART_CLOCK_HOUR])
		date.tm_hour = (int)(parts[PART_CLOCK_HOUR] % HALF_DAY_HOURS +
		    parts[PART_HALF_DAY] * HALF_DAY_HOURS);
	return timegm(&date);
}

enum time_result
time_parse(struct slice text, struct slice *format, int64_t *seconds)
{
	struct time_parser parser = {.rest = text,
	    .parts = {[PART_YEAR] = 1970, [PART_MONTH] = 1, [PART_DAY] = 1}};
	enum time_result result = parse_format(&parser, format);

	if (result == TIME_PARSED)
		*seconds = to_seconds(&parser);
	return result;
}
