#include "kvctl/cli/time_text.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "config/value.h"

#define MS_PER_S 1000
#define AGO " ago"

void
time_text_format(uint64_t time_ms, char out[TIME_TEXT_BYTES])
{
	time_t time_s = (time_t)(time_ms / MS_PER_S);
	struct tm tm = {0};
	size_t size;

	(void)gmtime_r(&time_s, &tm);
	size = strftime(out, TIME_TEXT_BYTES, "%Y-%m-%dT%H:%M:%S", &tm);
	snprintf(out + size, TIME_TEXT_BYTES - size, ".%03uZ",
	    (unsigned)(time_ms % MS_PER_S));
}

/* ".25", if it is there, as milliseconds. */
static unsigned
take_fraction(const char **text)
{
	unsigned unit = MS_PER_S;
	unsigned ms = 0;

	if (**text != '.' && **text != ',')
		return 0;
	for (++*text; isdigit((unsigned char)**text); ++*text) {
		unit /= 10;
		ms += unit * (unsigned)(**text - '0');
	}
	return ms;
}

/* "Z", "UTC", "+01:00", "+0100", "+01"; false: there is none. */
static bool
take_zone(const char **text, long *ahead_s)
{
	const char *rest = *text + strspn(*text, " ");
	bool is_utc = strcmp(rest, "UTC") == 0;
	struct tm tm = {0};

	rest = is_utc ? rest + strlen(rest) : strptime(rest, "%z", &tm);
	if (rest == NULL)
		return false;
	*text = rest;
	*ahead_s = tm.tm_gmtoff;
	return true;
}

static bool
parse_date(const char *text, uint64_t *out_ms)
{
	static const char *const forms[] = {"%Y-%m-%dT%H:%M:%S",
	    "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H-%M-%S", "%Y-%m-%dT%H:%M",
	    "%Y-%m-%d %H:%M", "%Y-%m-%d"};

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		struct tm tm = {.tm_isdst = -1};
		const char *rest = strptime(text, forms[i], &tm);
		int day = tm.tm_mday;
		unsigned ms;
		long ahead_s;
		time_t time_s;

		if (rest == NULL)
			continue;
		ms = take_fraction(&rest);
		time_s = take_zone(&rest, &ahead_s) ? timegm(&tm) - ahead_s
						    : mktime(&tm);
		/* There is no 31st of February. */
		if (*rest != '\0' || tm.tm_mday != day || time_s < 0)
			continue;
		*out_ms = (uint64_t)time_s * MS_PER_S + ms;
		return true;
	}
	return false;
}

static bool
parse_ago(const char *text, uint64_t now_ms, uint64_t *out_ms)
{
	size_t size = strlen(text);
	char duration[64];
	struct error ignored;
	uint64_t ago_ms;

	if (size <= strlen(AGO) || size >= sizeof(duration) ||
	    strcmp(text + size - strlen(AGO), AGO) != 0)
		return false;
	snprintf(duration, sizeof(duration), "%.*s", (int)(size - strlen(AGO)),
	    text);
	if (value_parse_duration(duration, &ago_ms, &ignored) != STATUS_OK ||
	    ago_ms > now_ms)
		return false;
	*out_ms = now_ms - ago_ms;
	return true;
}

static bool
parse_unix(const char *text, uint64_t *out_ms)
{
	size_t digits = strspn(text, "0123456789");
	unsigned long long time_s;
	const char *rest = text + digits;

	/* Fewer are a year, or a slip. */
	if (digits < 9 || digits > 11 || sscanf(text, "%llu", &time_s) != 1)
		return false;
	*out_ms = time_s * MS_PER_S + take_fraction(&rest);
	return *rest == '\0';
}

enum status
time_text_parse(
    const char *text, uint64_t now_ms, uint64_t *out_ms, struct error *err)
{
	if (strcmp(text, "now") == 0) {
		*out_ms = now_ms;
		return STATUS_OK;
	}
	if (parse_date(text, out_ms) || parse_ago(text, now_ms, out_ms) ||
	    parse_unix(text, out_ms))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "invalid time \"%.60s\": use \"2026-12-21 10:00:05\", "
	    "2026-12-21T10:00:05Z, or \"10m ago\"",
	    text);
}
