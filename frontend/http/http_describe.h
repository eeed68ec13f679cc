/*
 * http_describe - an HTTP request as the equivalent Redis command, for MONITOR
 * and traces.
 */
#ifndef FRONTEND_HTTP_HTTP_DESCRIBE_H
#define FRONTEND_HTTP_HTTP_DESCRIBE_H

#include <stdbool.h>

struct http_call;
struct trace_words;

/*
 * Adds the words of a read, or the command and key of a write that was refused.
 * Returns false if the request concerns no data.
 */
bool
http_describe_call(const struct http_call *call, struct trace_words *words);

#endif
