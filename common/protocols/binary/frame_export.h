/*
 * frame_export - the items in the replies to EXPORT.
 *
 * Layout: frontend/binary/PROTOCOL.md, "Exporting".
 *
 * Ownership  A decoded item borrows its slices from the frame.
 */
#ifndef COMMON_PROTOCOLS_BINARY_FRAME_EXPORT_H
#define COMMON_PROTOCOLS_BINARY_FRAME_EXPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* A larger collection is sent in parts. */
#define FRAME_EXPORT_WHOLE_BYTES_MAX (1u << 20)

enum frame_export_kind {
	FRAME_EXPORT_END = 0,
	FRAME_EXPORT_VALUE = 1, /* a key with its whole value */
	FRAME_EXPORT_LARGE = 2, /* a key whose elements follow in passes */
	FRAME_EXPORT_PART = 3,
	FRAME_EXPORT_PASS_END = 4,
	FRAME_EXPORT_FORBIDDEN = 5, /* a database that is left out */
};

struct frame_export_item {
	uint8_t kind; /* enum frame_export_kind */
	uint8_t database;
	uint8_t type; /* enum value_type; of LARGE, the elements' encoding */
	uint64_t deadline_ms; /* since 1970; 0: none */
	struct slice key;
	struct slice value;
};

void
frame_export_append(struct buffer *out, const struct frame_export_item *item);

/* Consumes the first item of a list. Returns false if it is truncated. */
bool frame_export_next(struct slice *list, struct frame_export_item *out);

#endif
