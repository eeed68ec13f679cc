#include "frontend/http/message/http_path.h"

#include <string.h>
#include <strings.h>

#include "common/base/text.h"

struct slice
http_path_origin_form(struct slice target)
{
	static const char scheme[] = "http://";
	const uint8_t *slash;

	if (target.size < sizeof(scheme) - 1 || target.data[0] == '/' ||
	    strncasecmp(
		(const char *)target.data, scheme, sizeof(scheme) - 1) != 0)
		return target;
	target = text_behind(target, sizeof(scheme) - 1);
	slash = target.size == 0 ? NULL : memchr(target.data, '/', target.size);
	if (slash == NULL)
		return slice_of("/", 1);
	return text_behind(target, (size_t)(slash - target.data));
}

bool
http_path_is_command(struct slice target)
{
	return slice_starts_with(
	    http_path_origin_form(target), slice_of_string("/-/command"));
}

bool
http_path_cut_raw(struct slice *path, struct slice *database)
{
	struct slice rest = *path;
	struct slice number = {0};

	*database = number;
	if (!text_take(&rest, "/-/") ||
	    (text_take(&rest, "db/") && !text_cut(&rest, '/', &number)) ||
	    !text_take(&rest, "raw/"))
		return false;
	*path = rest;
	*database = number;
	return true;
}

bool
http_path_is_raw(struct slice target)
{
	struct slice path = http_path_origin_form(target);
	struct slice database;

	return http_path_cut_raw(&path, &database);
}
