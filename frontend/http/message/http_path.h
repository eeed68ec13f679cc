/*
 * http_path - checks of a target that are needed before it is parsed.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_PATH_H
#define FRONTEND_HTTP_MESSAGE_HTTP_PATH_H

#include <stdbool.h>

#include "common/base/slice.h"

/* Cuts off the scheme and host of a target as proxies get it. */
struct slice http_path_origin_form(struct slice target);

/* Returns true if the target is /-/command, or is below it. */
bool http_path_is_command(struct slice target);

/*
 * Removes "/-/raw/" or "/-/db/N/raw/" from the start of a path, and returns
 * true if it had one. *database gets N, unchecked, or else has no data.
 */
bool http_path_cut_raw(struct slice *path, struct slice *database);

/* Returns true if the target is below one of those. */
bool http_path_is_raw(struct slice target);

#endif
