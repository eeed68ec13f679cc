#include "frontend/http/message/http_date.h"

#include <string.h>
#include <time.h>

/* The last second of the year 9999: a line has no room for later ones. */
#define SECOND_MAX 253402300799u

void
http_date_update(struct http_date *date, uint64_t wall_ms)
{
	uint64_t second = wall_ms / 1000;
	char line[64];
	time_t time;
	struct tm parts;

	if (second > SECOND_MAX)
		second = SECOND_MAX;
	if (date->line[0] != '\0' && date->second == second)
		return;
	date->second = second;
	time = (time_t)second;
	gmtime_r(&time, &parts);
	/* No worker sets a locale: these are the words of the RFC. */
	strftime(
	    line, sizeof(line), "Date: %a, %d %b %Y %H:%M:%S GMT\r\n", &parts);
	memcpy(date->line, line, HTTP_DATE_BYTES);
}
