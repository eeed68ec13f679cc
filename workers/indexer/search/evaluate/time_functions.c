/*
 * The functions of times, which are seconds since 1970 in UTC. As in Redis, a
 * value that is no time gives a missing result.
 */
#include <math.h>
#include <time.h>

#include "common/base/text.h"
#include "workers/indexer/search/evaluate/functions.h"
#include "workers/indexer/search/evaluate/time_parser.h"

/* Some 30 million years, which fit in a struct tm. */
#define SECONDS_MAX 1e15
#define MINUTE_SECONDS 60
#define HOUR_SECONDS 3600
#define DAY_SECONDS 86400
#define CALENDAR_STEPS 32U
/* The longest conversion, %c, has 30 bytes. */
#define CONVERSION_BYTES_MAX 64

struct moment {
	time_t seconds;
	struct tm parts;
};

static bool
read_moment(
    struct scope *scope, const struct row_value *value, struct moment *out)
{
	double seconds;

	if (!scope->spend(scope, CALENDAR_STEPS, 0) ||
	    !row_value_to_number(value, &seconds) ||
	    !(fabs(seconds) < SECONDS_MAX))
		return false;
	out->seconds = (time_t)seconds;
	return gmtime_r(&out->seconds, &out->parts) != NULL;
}

static bool
take_any(struct slice *text, const char *bytes, char *out)
{
	if (text->size == 0 || text->data[0] == 0 ||
	    strchr(bytes, text->data[0]) == NULL)
		return false;
	*out = (char)text->data[0];
	*text = text_behind(*text, 1);
	return true;
}

/*
 * Consumes what follows a percent sign. The C library gets only conversions
 * that are listed here: a width could be huge, and its %s uses the local zone.
 */
static void
append_conversion(struct scope *scope, const struct moment *moment,
    struct slice *format, struct buffer *out)
{
	char text[CONVERSION_BYTES_MAX];
	char conversion[] = {'%', 0, 0, 0};
	size_t letter = take_any(format, "-_0^", &conversion[1]) ? 2 : 1;

	(void)scope->spend(scope, CALENDAR_STEPS, 0);
	if (text_take(format, "s"))
		scope_append(scope, out,
		    field_format_number((double)moment->seconds, text));
	else if (take_any(format, "aAbBcCdDeFgGhHIjklmMnpPrRStTuUVwWxXyYzZ%",
		     &conversion[letter]))
		scope_append(scope, out,
		    slice_of(text,
			strftime(
			    text, sizeof(text), conversion, &moment->parts)));
	else
		scope_fail(scope, "ERR timefmt has no conversion `%%%.*s`",
		    TEXT_SHOWN(*format, 1));
}

struct row_value
function_timefmt(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct slice format = count > 1 ? scope_text(scope, &values[1])
					: slice_of_string("%FT%TZ");
	struct slice plain = SLICE_EMPTY;
	struct buffer text = {0};
	struct moment moment;

	if (!read_moment(scope, values, &moment))
		return row_value_missing();
	while (scope->spend(scope, 1, 0) && text_cut(&format, '%', &plain)) {
		scope_append(scope, &text, plain);
		append_conversion(scope, &moment, &format, &text);
	}
	scope_append(scope, &text, plain);
	return row_value_of_text(scope_finish(scope, &text));
}

struct row_value
function_parsetime(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct slice text = scope_text(scope, &values[0]);
	struct slice format = scope_text(scope, &values[1]);
	int64_t seconds;

	if (!scope->spend(scope, CALENDAR_STEPS + format.size, 0))
		return row_value_missing();
	switch (time_parse(text, &format, &seconds)) {
	case TIME_PARSED:
		return row_value_of_number((double)seconds);
	case TIME_BAD_FORMAT:
		scope_fail(scope, "ERR parsetime has no conversion `%%%.*s`",
		    TEXT_SHOWN(format, 1));
		break;
	case TIME_MISMATCH:
		break;
	}
	return row_value_missing();
}

/* As in Redis, a time before 1970 has no parts. */
static bool
read_parts(
    struct scope *scope, const struct row_value *value, struct moment *out)
{
	return read_moment(scope, value, out) && out->seconds >= 0;
}

static struct row_value
round_down(struct scope *scope, const struct row_value *value, time_t unit)
{
	struct moment moment;

	return read_parts(scope, value, &moment)
	    ? row_value_of_number(
		  (double)(moment.seconds - moment.seconds % unit))
	    : row_value_missing();
}

struct row_value
function_minute(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return round_down(scope, values, MINUTE_SECONDS);
}

struct row_value
function_hour(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return round_down(scope, values, HOUR_SECONDS);
}

struct row_value
function_day(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return round_down(scope, values, DAY_SECONDS);
}

struct row_value
function_month(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct moment moment;
	time_t days;

	if (!read_parts(scope, values, &moment))
		return row_value_missing();
	days = moment.seconds / DAY_SECONDS - (moment.parts.tm_mday - 1);
	return row_value_of_number((double)days * DAY_SECONDS);
}

struct row_value
function_dayofweek(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct moment moment;

	return read_parts(scope, values, &moment)
	    ? row_value_of_number(moment.parts.tm_wday)
	    : row_value_missing();
}

struct row_value
function_dayofmonth(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct moment moment;

	return read_parts(scope, values, &moment)
	    ? row_value_of_number(moment.parts.tm_mday)
	    : row_value_missing();
}

struct row_value
function_dayofyear(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct moment moment;

	return read_parts(scope, values, &moment)
	    ? row_value_of_number(moment.parts.tm_yday)
	    : row_value_missing();
}

struct row_value
function_monthofyear(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct moment moment;

	return read_parts(scope, values, &moment)
	    ? row_value_of_number(moment.parts.tm_mon)
	    : row_value_missing();
}

struct row_value
function_year(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct moment moment;

	return read_parts(scope, values, &moment)
	    ? row_value_of_number(moment.parts.tm_year + TIME_BASE_YEAR)
	    : row_value_missing();
}
