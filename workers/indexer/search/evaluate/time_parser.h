/*
 * time_parser - reads a time by a format of strptime(3), without week numbers.
 *
 * The C library's own function depends on the local zone, and is not safe on
 * every date that a client can spell.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_EVALUATE_TIME_PARSER_H
#define WORKERS_INDEXER_SEARCH_EVALUATE_TIME_PARSER_H

#include <stdint.h>

#include "common/base/slice.h"

#define TIME_BASE_YEAR 1900 /* of struct tm */

enum time_result {
	TIME_PARSED,
	TIME_MISMATCH,
	TIME_BAD_FORMAT, /* *format then begins with the unknown conversion */
};

/*
 * Sets the seconds since 1970. Parts that the format lacks are those of
 * 1970-01-01T00:00:00Z. Text after the end of the format is ignored.
 */
enum time_result
time_parse(struct slice text, struct slice *format, int64_t *seconds);

#endif
