#include "config/place.h"

#include <string.h>

/* Enough for a file's name, a line, a column and a setting's name. */
#define KEPT_BYTES_MIN 64

enum status
place_prepend(struct error *err, const char *place)
{
	size_t room = sizeof(err->text) - sizeof(": ");
	size_t cause_size = strlen(err->text);
	size_t size = strlen(place);
	struct error cause = *err;
	size_t kept = KEPT_BYTES_MIN;

	if (cause_size + kept < room)
		kept = room - cause_size;
	if (size > kept)
		place += size - kept;
	return error_set(err, cause.code, "%s: %s", place, cause.text);
}
