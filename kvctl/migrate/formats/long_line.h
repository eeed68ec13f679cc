/*
 * long_line - maps input that may not fit in memory, so that a parser can read
 * it like any other text.
 *
 * A regular file is mapped up to its end. Other input is copied to a temporary
 * file up to the end of the current line.
 */
#ifndef KVCTL_MIGRATE_FORMATS_LONG_LINE_H
#define KVCTL_MIGRATE_FORMATS_LONG_LINE_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

/* Zeroed, nothing is mapped. */
struct long_line {
	void *mapping;
	size_t mapped_bytes;
	struct slice rest; /* the caller consumes it */
	bool is_last; /* the input ends with it */
};

/*
 * `text` has the last bytes that were read from `fd`. They become the beginning
 * of out->rest, and `text` gets the bytes that were read after its end.
 * UNAVAILABLE: nothing has changed, because the input cannot be mapped.
 */
enum status long_line_map(int fd, struct buffer *text, struct long_line *out,
    struct error *err) MUST_CHECK;

void long_line_unmap(struct long_line *line);

#endif
