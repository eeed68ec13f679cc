/*
 * rdb_input - a sliding window over an RDB file that is larger than memory, or
 * is still being received.
 *
 * Consumed bytes leave the front of the window, and are added to the checksum.
 *
 * Failure    Input stops at the end of the file or at a read error. `err`
 *            distinguishes the two.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_INPUT_H
#define COMMON_PROTOCOLS_RDB_RDB_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* Zeroed except for `context` and `read`. */
struct rdb_input {
	void *context;
	/* Reads up to `size` bytes: how many is in *got, 0 only at the end. */
	enum status (*read)(void *context, uint8_t *bytes, size_t size,
	    size_t *got, struct error *err);
	struct buffer window;
	uint64_t passed; /* bytes before the window ... */
	uint64_t sum; /* ... and their checksum */
	bool is_over; /* no input follows the window ... */
	bool is_short; /* ... and more was wanted */
	struct error err;
};

void rdb_input_deinit(struct rdb_input *input);

/*
 * Reads until *rest, which is the end of the window, has `size` bytes; false if
 * there are fewer.
 */
bool rdb_input_fill(struct rdb_input *input, struct slice *rest, size_t size);

/* Drops what comes before *rest, so that `passed` and `sum` are up to there. */
void rdb_input_pass(struct rdb_input *input, struct slice *rest);

#endif
