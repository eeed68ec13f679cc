/*
 * http_console - serves the files of the console (web/README.md), which are
 * built into the program. They contain no data, and need no login.
 */
#ifndef FRONTEND_HTTP_HTTP_CONSOLE_H
#define FRONTEND_HTTP_HTTP_CONSOLE_H

#include <stdbool.h>

#include "common/base/slice.h"

struct http_problem;
struct http_reply;

/*
 * Responds with a file, or with the page if `name` is empty. Returns false, and
 * sets the problem, if there is no such file.
 */
bool http_console_reply(struct slice name, const struct http_reply *reply,
    struct http_problem *problem);

#endif
